/** The risks that come from damage on the disk of a member. */
import type { Member } from "../../../topology/index.js";
import type { ClusterParts, Risk } from "./risk.js";

/** Nothing else shows such a loss: the copies that are made afterwards are equal, and complete. */
export function lossRisks({ nodeId, region }: Member, { reports }: ClusterParts): Risk[] {
  const { rowsLost = 0, soleCopiesDamaged = 0 } = reports.get(nodeId) ?? {};
  if (rowsLost + soleCopiesDamaged === 0) return [];
  const what =
    soleCopiesDamaged > 0
      ? `its store was damaged or emptied, and ${soleCopiesDamaged} partitions had no other copy, so keys may be lost or have older values`
      : `${rowsLost} damaged rows held writes that no other replica had, and its log names up to 20 of them a minute`;
  const message = `${nodeId}: ${what}: compare with a backup, and put back what differs. This is said until the node is restarted`;
  return [{ kind: "RISK_KIND_DATA_LOST", region, nodeId, message }];
}

/** If no replica in reach can heal a row, it waits for all members, even for those that hold nothing (rule 12). */
export function healingRisks({ nodeId, region }: Member, { layout, reports }: ClusterParts): Risk[] {
  const report = reports.get(nodeId);
  if (report === undefined || report.rowsUnhealed === 0) return [];
  const unheard = layout.members
    .map((member) => member.nodeId)
    .filter((other) => other !== nodeId && !report.hears.includes(other));
  const advice =
    unheard.length > 0
      ? `the node waits for ${unheard.join(", ")}: bring back the members that it does not hear, and remove one only if it is lost for good`
      : "the node hears all members: if this lasts, see its log";
  const message = `${nodeId}: damaged rows have not healed (at least ${report.rowsUnhealed}), and may hold up other replicas; ${advice}`;
  return [{ kind: "RISK_KIND_ROWS_DAMAGED", region, nodeId, message }];
}
