/** Whole regions are lost, are given up in one step, are often begun again under the same names, and come back. */
import type { Layout } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { ASK_EVERY_MS, applied, takeIn } from "./operator.js";

/** The share of these faults in which the lost nodes keep running and reach each other. In the others, they lose their power. */
const CUT_OFF_SHARE = 0.6;
/** In one of so many, two regions are lost, and with them the majority of the members. */
const MAJORITY_EVERY = 3;

/** The region of the victim is lost, and sometimes another one with it. */
function loseRegions(stage: FaultStage, fault: PlannedFault): void {
  const { region } = nodeOf(stage, fault.node).member;
  const second =
    fault.peer % MAJORITY_EVERY === 0 ? stage.regions.find((each) => each !== region) : undefined;
  const members = stage.nodes.filter(({ isRemoved }) => !isRemoved);
  const lost = members.filter(({ member }) => member.region === region || member.region === second);
  const others = members.filter((node) => !lost.includes(node));
  if (!lost.includes(nodeOf(stage, fault.node)) || others.length === 0) return;
  for (const node of lost)
    if (fault.amount < CUT_OFF_SHARE) stage.during(fault.forMs, cutOff(stage, node, others));
    else stage.keeper.crash(node, { loseUnsynced: true }, fault.forMs);
  stage.givingUp(lost);
  // Whoever is asked may die before it answers, so the layouts tell when it has happened.
  const forget = stage.watchLayouts((_maker, layout) => {
    if (lost.some((node) => isMember(layout, node))) return;
    forget();
    for (const node of lost) stage.destroyed(node, "removed");
    if (fault.peer % 2 === 1) stage.later(0, () => rebuild(stage, fault, others));
    stage.watchEnds((node, end) => {
      // The lost side may have taken in more nodes.
      const isLeftOut = node.configured.version < layout.version && !isMember(layout, node);
      if (!isLeftOut || end instanceof Error || end.kind !== "removed") return;
      stage.givingUp([node]);
      stage.destroyed(node, "removed");
      stage.fired(fault);
    });
  });
  giveUp(stage, fault, lost, others);
}

/** A new machine begins the victim's region again, under the victim's name. It asks only those who stay. */
function rebuild(stage: FaultStage, fault: PlannedFault, others: readonly RunningNode[]): void {
  const { nodeId, region } = nodeOf(stage, fault.node).member;
  const share = (name: string) => applied({ capacities: new Map([[name, 1]]) });
  takeIn(stage, fault, region, share, { name: nodeId, asked: others });
}

function isMember({ members }: Layout, { member }: RunningNode): boolean {
  return members.some(({ number }) => number === member.number);
}

/** Asks one of the others after the other, for as long as the regions are away. */
function giveUp(
  stage: FaultStage,
  fault: PlannedFault,
  lost: readonly RunningNode[],
  others: readonly RunningNode[],
): void {
  const nodeIds = lost.map(({ member }) => member.nodeId);
  const endMs = stage.time.nowMs + fault.forMs;
  const ask = (attempt: number): void =>
    stage.later(ASK_EVERY_MS, () => {
      if (stage.time.nowMs > endMs) return;
      const asked = others[(fault.peer + attempt) % others.length];
      if (asked?.isUp !== true) return ask(attempt + 1);
      asked.api.changeLayout({ kind: "give-up", nodeIds }, ({ kind }) => {
        if (kind === "failed") ask(attempt + 1);
      });
    });
  ask(0);
}

export const REGION_FAULTS: readonly FaultKind[] = [
  {
    name: "regions-lost",
    family: "process",
    summary:
      "one region, or two with the majority of the members, lose their power or are cut off, are given up in one step, are often begun again under the same names, and come back",
    forMs: [5_000, 12_000],
    isDestructive: true,
    strandsWrites: true,
    // If the lost side has given up members, too, there are two clusters for good.
    isAloneAmong: ["member-given-up"],
    regionsMin: 3,
    inject: loseRegions,
  },
];
