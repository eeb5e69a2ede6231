/** Members come back on other machines, and ask to join again. */
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { ASK_EVERY_MS, addressesOn } from "./operator.js";

/** The share of these faults in which the victim comes back without its disk. */
const EMPTY_SHARE = 0.5;
/** Longer than the faults of a run last. A node that nobody has taken in by then starts where it was. */
const UNTIL_CALM_MS = 600_000;

/** The victim moves to another machine, and often a second member does at the same time, with its disk. */
function moveMembers(stage: FaultStage, fault: PlannedFault): void {
  comeBack(stage, fault, nodeOf(stage, fault.node), fault.amount < EMPTY_SHARE);
  if (fault.peer % 2 === 0) comeBack(stage, fault, nodeOf(stage, fault.peer), false);
}

function comeBack(stage: FaultStage, fault: PlannedFault, node: RunningNode, isEmpty: boolean): void {
  if (!stage.keeper.crash(node, { loseUnsynced: false }, UNTIL_CALM_MS)) return;
  if (isEmpty) {
    node.host.disk.wipe();
    stage.destroyed(node, "seen");
  }
  const { api, member } = node;
  const { host, nodeId, number, region, zone } = member;
  const newcomer = { nodeId, region, zone, host, ...addressesOn(`${nodeId}-since-${fault.atMs}`) };
  const isWaiting = (): boolean => node.api === api && !node.isUp && !node.isRemoved;
  const ask = (attempt: number): void => {
    if (!isWaiting()) return;
    stage.later(ASK_EVERY_MS, () => ask(attempt + 1));
    const asked = nodeOf(stage, fault.peer + attempt);
    if (!asked.isUp) return;
    asked.api.changeLayout({ kind: "join", newcomer, number: isEmpty ? undefined : number }, (outcome) => {
      if (outcome.kind === "failed") return;
      const { layout } = outcome;
      const taken = layout.members.find((each) => each.nodeId === nodeId);
      if (taken === undefined) return;
      // It was removed meanwhile, and is a new member under its old name.
      if (taken.number !== number) {
        if (stage.nodes.every((each) => each.member.number !== taken.number)) stage.join(taken, layout);
        return;
      }
      if (!isWaiting()) return;
      node.configured = layout;
      stage.fired(fault);
      stage.keeper.begin(node);
    });
  };
  stage.later(fault.forMs / 2, () => ask(0));
}

export const RETURN_FAULTS: readonly FaultKind[] = [
  {
    name: "member-rejoins",
    family: "process",
    summary:
      "one or two members come back with other addresses, one of them often without its disk, and ask to join",
    forMs: [500, 12_000],
    isDestructive: true,
    inject: moveMembers,
  },
];
