/** Faults of members: they are removed from the cluster and come back, or give their partitions to others. */
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { ASK_EVERY_MS, applied, operate, takeIn } from "./operator.js";

/** The share of these faults in which the member keeps running, but nobody reaches it. */
const CUT_OFF_SHARE = 0.7;
/** The share in which it also restarts in the meantime. */
const RESTARTED_SHARE = 0.35;
const RESTART_MS = 200;

/** @param isGivenUp as a lost region is, which begins a new epoch */
function removeAndReturn(stage: FaultStage, fault: PlannedFault, isGivenUp: boolean): void {
  const gone = nodeOf(stage, fault.node);
  const others = stage.nodes.filter((node) => node !== gone);
  if (!gone.isUp) return;
  const isCutOff = fault.amount < CUT_OFF_SHARE;
  // No other node gets what the member writes in the meantime.
  if (isCutOff) stage.during(fault.forMs, cutOff(stage, gone, others));
  else stage.keeper.crash(gone, { loseUnsynced: false }, fault.forMs);
  if (fault.amount < RESTARTED_SHARE)
    stage.later(fault.forMs / 2, () => stage.keeper.crash(gone, { loseUnsynced: false }, RESTART_MS));
  removeWhileAway(stage, fault, isGivenUp);
}

/** An operator asks one node after the other to remove the victim, for the duration of the fault. */
export function removeWhileAway(stage: FaultStage, fault: PlannedFault, isGivenUp: boolean): void {
  const gone = nodeOf(stage, fault.node);
  const { nodeId } = gone.member;
  const others = stage.nodes.filter((node) => node !== gone);
  stage.watchEnds((node, end) => {
    if (node !== gone || end instanceof Error || end.kind !== "removed") return;
    stage.destroyed(gone, "removed");
    stage.fired(fault);
  });
  // Whoever is asked may die before it answers, so the layouts tell when it has happened. From then on, partitions may have new
  // replicas, which will never get what only this member has.
  const forget = stage.watchLayouts((_maker, { members }) => {
    if (members.some(({ number }) => number === gone.member.number)) return;
    forget();
    stage.destroyed(gone, "removed");
  });
  const endMs = stage.time.nowMs + fault.forMs;
  const ask = (attempt: number): void =>
    stage.later(ASK_EVERY_MS, () => {
      if (gone.isRemoved || stage.time.nowMs > endMs) return;
      const asked = others[(fault.peer + attempt) % others.length];
      if (asked?.isUp !== true) return ask(attempt + 1);
      // Two operators who each empty a node may have left the only copy of a partition to the victim.
      const isLastCopy = asked.api.layout.replicaSets.some((set) =>
        set.every((member) => member === gone.member.number),
      );
      if (isLastCopy) return ask(attempt + 1);
      const done = ({ kind }: { readonly kind: string }): void => {
        if (kind === "failed") ask(attempt + 1);
      };
      if (isGivenUp) asked.api.changeLayout({ kind: "give-up", nodeIds: [nodeId] }, done);
      else asked.api.removeMember(nodeId, done);
    });
  ask(0);
}

/** The share of moves that the operator aborts half-way. */
const ABORTED_SHARE = 0.25;
/** Of the live deltas, in three quarters of the moves. */
const LOST_DELTAS_SHARE = 0.7;
/** The share of moves that empty a node. The others give it more than its share. */
const EMPTIED_SHARE = 0.7;
/** More than there is time for. */
const CHANGES = 12;

/**
 * An operator changes how much a node takes, and takes that back, again and again. Partitions may still be moving when the faults
 * stop.
 */
function movePartitions(stage: FaultStage, fault: PlannedFault): void {
  const { nodeId } = nodeOf(stage, fault.node).member;
  if (fault.peer % 4 !== 0) loseDeltas(stage, fault);
  if (fault.peer % 2 === 0) delayLayouts(stage, fault, [nodeOf(stage, fault.node)]);
  const other = fault.amount < EMPTIED_SHARE ? 0 : 2;
  const planned = Array.from({ length: CHANGES }, (_, turn) =>
    applied({ capacities: new Map([[nodeId, turn % 2 === 0 ? other : 1]]) }),
  );
  operate(stage, fault, planned.flat(), 0);
  if (fault.amount % (2 * ABORTED_SHARE) < ABORTED_SHARE)
    stage.later(fault.forMs / 4, () => operate(stage, fault, [{ kind: "abort" }], 1));
}

/** In the share of these faults, the member dies that leads the change. */
const LEADER_DIES_SHARE = 0.6;
const LEADER_AWAY_MS = 1_500;

/**
 * Two operators change the cluster at once, and know nothing of each other: one how many copies there are, the other how much two nodes
 * take. Deltas may be lost meanwhile, and layouts come late. In the middle, the member dies that brings the change forward.
 */
function changeCopies(stage: FaultStage, fault: PlannedFault): void {
  const names = [fault.node, fault.node + 1].map((node) => nodeOf(stage, node).member.nodeId);
  // A single copy in all would be lost with the victim's disk.
  const least = stage.regions.length === 1 ? 2 : 1;
  const copies = Array.from({ length: CHANGES }, (_, turn) =>
    applied({ replicasPerRegion: least + ((fault.peer + turn) % (4 - least)) }),
  );
  const capacities = Array.from({ length: CHANGES }, (_, turn) =>
    applied({ capacities: new Map(names.map((name, at) => [name, 1 + ((turn + at) % 2)])) }),
  );
  if (fault.peer % 2 === 0) loseDeltas(stage, fault);
  if (fault.node % 3 === 0) delayLayouts(stage, fault, stage.nodes);
  operate(stage, fault, copies.flat(), 0);
  operate(stage, fault, capacities.flat(), 1);
  if (fault.amount < LEADER_DIES_SHARE)
    stage.later(fault.forMs / 3, () => {
      const leader = stage.nodes.find(({ isUp }) => isUp);
      if (leader !== undefined) stage.keeper.crash(leader, { loseUnsynced: false }, LEADER_AWAY_MS);
    });
}

/** The share of these faults in which a member of the same region leaves for the new one. */
const REPLACED_SHARE = 0.5;
/** The share in which the new node leaves again, and another one comes. */
const TRIAL_SHARE = 0.2;

/**
 * A new node becomes a member and gets its share of the data. Often it takes the place of another one, which hands over what it
 * has and leaves.
 */
function joinNode(stage: FaultStage, fault: PlannedFault): void {
  const { nodeId, region } = nodeOf(stage, fault.node).member;
  if (fault.amount >= 1 - TRIAL_SHARE) return joinOnTrial(stage, fault, region);
  const leaving = fault.amount < REPLACED_SHARE ? [nodeId] : [];
  takeIn(stage, fault, region, (name) => applied({ capacities: new Map([[name, 1]]), leaving }));
}

/** The member with the highest number leaves, and the next one must not get that number. */
function joinOnTrial(stage: FaultStage, fault: PlannedFault, region: string): void {
  const share = (name: string) => applied({ capacities: new Map([[name, 1]]) });
  takeIn(stage, fault, region, (name) => {
    const forget = stage.watchEnds(({ member }, end) => {
      if (member.nodeId !== name || end instanceof Error || end.kind !== "removed") return;
      forget();
      // The time of the fault is a part of the node's name.
      stage.later(0, () => takeIn(stage, { ...fault, atMs: fault.atMs + fault.forMs }, region, share));
    });
    return [...share(name), ...applied({ leaving: [name] })];
  });
}

/** A region begins with one node that copies all data, and then another region leaves. */
function changeRegions(stage: FaultStage, fault: PlannedFault): void {
  const { region } = nodeOf(stage, fault.node).member;
  const leaving = stage.nodes.filter(({ member }) => member.region === region);
  takeIn(stage, fault, `new-${region}`, (name) => [
    ...applied({ capacities: new Map([[name, 1]]) }),
    ...applied({ leaving: leaving.map(({ member }) => member.nodeId) }),
  ]);
}

/** What is lost comes later, by the clocks. Nobody must count on it before. */
function loseDeltas({ messageFaults, nodes }: FaultStage, { forMs }: PlannedFault): void {
  for (const from of nodes)
    for (const to of nodes)
      if (from !== to)
        messageFaults.disturb(from.member.number, to.member.number, { dropDelta: LOST_DELTAS_SHARE }, forMs);
}

/** For so long, a node gets no layout. Then it gets them for a moment. */
const NO_LAYOUT_MS = 1_500;
const LAYOUT_GAP_MS = 600;

/** Some nodes learn each layout late. Meanwhile they coordinate by the one before, and make their own changes of it. */
function delayLayouts(stage: FaultStage, { forMs }: PlannedFault, late: readonly RunningNode[]): void {
  for (let afterMs = 0; afterMs < forMs; afterMs += NO_LAYOUT_MS + LAYOUT_GAP_MS)
    stage.later(afterMs, () => {
      for (const from of stage.nodes)
        for (const to of late)
          stage.messageFaults.disturb(from.member.number, to.member.number, { dropLayout: 1 }, NO_LAYOUT_MS);
    });
}

export const MEMBER_FAULTS: readonly FaultKind[] = [
  {
    name: "partitions-moved",
    family: "process",
    summary:
      "an operator moves the partitions of a node to others and back, or more to it, while live deltas are lost and a node learns layouts late",
    forMs: [6_000, 20_000],
    aimsAt: "trail",
    isForSparse: true,
    inject: movePartitions,
  },
  {
    name: "copies-changed",
    family: "process",
    summary:
      "two operators change the number of copies and the share of nodes at once, and the member dies that leads the change",
    forMs: [6_000, 20_000],
    aimsAt: "trail",
    isForSparse: true,
    inject: changeCopies,
  },
  {
    name: "node-joined",
    family: "process",
    summary:
      "a new node joins and gets its share of the data, often in the place of a member that leaves; or it leaves again, and another one joins",
    forMs: [6_000, 20_000],
    inject: joinNode,
  },
  {
    name: "regions-changed",
    family: "process",
    summary: "a new region joins and copies all data, and then another region leaves",
    forMs: [10_000, 25_000],
    inject: changeRegions,
  },
  {
    name: "member-removed",
    family: "process",
    summary: "a member dies or is cut off from all others, is removed from the cluster, and comes back",
    forMs: [5_000, 12_000],
    isDestructive: true,
    strandsWrites: true,
    // The last member of a region cannot be removed.
    nodesPerRegionMin: 2,
    inject: (stage, fault) => removeAndReturn(stage, fault, false),
  },
  {
    name: "member-given-up",
    family: "process",
    summary:
      "a member dies or is cut off, is given up as lost, with its region if it was the only node there, and comes back",
    forMs: [5_000, 12_000],
    isDestructive: true,
    strandsWrites: true,
    inject: (stage, fault) => removeAndReturn(stage, fault, true),
  },
];
