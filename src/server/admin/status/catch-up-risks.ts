/** The risks of nodes that are alive and vote, but still lack writes of other replicas. */
import type { LayoutView, Member } from "../../../topology/index.js";
import type { ClusterParts, Risk } from "./risk.js";

/** A write that a removed member had acknowledged lacks a copy until the others have compared their clocks; see `SurvivingWrites`. */
export function survivorRisks(
  { nodeId, region }: Member,
  view: LayoutView,
  { reports }: ClusterParts,
): Risk[] {
  const { holders = [], partitionsUnconfirmed = 0 } = reports.get(nodeId) ?? {};
  if (partitionsUnconfirmed === 0 && !holders.some((member) => view.wasRemoved(member))) return [];
  const what =
    partitionsUnconfirmed > 0
      ? `${partitionsUnconfirmed} partitions may still lack writes of other replicas, which can be their last copy once a member was removed`
      : "it has not taken in the removal of a member yet";
  const message = `${nodeId}: ${what}: wait before you stop or replace another node`;
  return [{ kind: "RISK_KIND_LAG", region, nodeId, message }];
}

/** A replica acknowledges the writes of each author in order. If a quorum needed it now, new writes would wait for its whole backlog. */
export function backlogRisks({ nodeId, region }: Member, { reports }: ClusterParts): Risk[] {
  const { partitionsUnconfirmed = 0, partitionsWithBacklog = 0 } = reports.get(nodeId) ?? {};
  // After a removal, `survivorRisks` gives the same advice.
  if (partitionsWithBacklog === 0 || partitionsUnconfirmed > 0) return [];
  const message = `${nodeId}: ${partitionsWithBacklog} partitions still fetch a backlog, and writes cannot count on them yet: wait before you stop another node`;
  return [{ kind: "RISK_KIND_LAG", region, nodeId, message }];
}
