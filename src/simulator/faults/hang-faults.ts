/**
 * Faults in which a disk hangs for many seconds while its node runs on. What the node has in memory is then rounds ahead of what it may tell
 * its peers, and the result of a scan comes when much has changed.
 */
import { actorMember } from "../../causality/index.js";
import { readMessagesOf } from "../../codec/index.js";
import type { HangingWork } from "../../runtime/simulated/index.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { loseDisk } from "./host-faults.js";

/** This share of the nodes whose writes hang lose their power in the end. */
const CRASH_SHARE = 0.4;
const RESTART_MS = 200;
/** A disk that stutters hangs for several rounds of anti-entropy at a time. */
const STUTTER_MS = 7_000;
/** In between, it ends the write that has waited, and no later one. */
const BREATH_MS = 0.01;
/** How long a fault waits for a write that suits it. */
const ARMED_MS = 5_000;
/** This share of the losses waits for a write of the victim's own region. */
const NEIGHBOURS_SHARE = 0.7;
/** A replica has acknowledged a delta by then. */
const ACKNOWLEDGED_MS = 30;
/** The replica has to be back before the write times out. */
const BACK_AT_ONCE_MS = 20;

function hang(stage: FaultStage, fault: PlannedFault, work: HangingWork): void {
  const node = nodeOf(stage, fault.node);
  const release = node.host.disk.hang(work);
  if (work === "writes" && fault.amount < CRASH_SHARE)
    stage.later(fault.forMs, () => stage.keeper.crash(node, { loseUnsynced: true }, RESTART_MS));
  stage.during(fault.forMs, () => {
    if (release()) stage.fired(fault);
  });
}

/** Replicas announce rows, close actors and purge tombstones only while all members are there, and so mostly after the other faults. */
function stutterInAftermath(stage: FaultStage, fault: PlannedFault): void {
  const node = nodeOf(stage, fault.node);
  const stutter = (leftMs: number): void => {
    const release = node.host.disk.hang("writes");
    stage.time.schedule(Math.min(leftMs, STUTTER_MS), () => {
      if (leftMs > STUTTER_MS) stage.time.schedule(BREATH_MS, () => stutter(leftMs - STUTTER_MS));
      else if (fault.amount < CRASH_SHARE) stage.keeper.crash(node, { loseUnsynced: false }, RESTART_MS);
      if (release()) stage.fired(fault);
    });
  };
  stage.inAftermath(fault.forMs + RESTART_MS, () => stutter(fault.forMs));
}

/**
 * A coordinator sends a delta while it flushes, and only the victim gets it. That flush hangs, and the victim loses its disk after
 * its acknowledgement. So it is filled again from disks of which none has the write.
 */
function loseDiskAmidFlush(stage: FaultStage, fault: PlannedFault): void {
  const victim = nodeOf(stage, fault.node);
  const others = stage.nodes.filter((node) => node !== victim);
  const neighbours = others.filter(({ member }) => member.region === victim.member.region);
  // A delta from another region arrives after the flush of its writer, but its write may wait for further replicas.
  const writers = neighbours.length > 0 && fault.amount < NEIGHBOURS_SHARE ? neighbours : others;
  for (const from of writers)
    for (const to of others)
      stage.messageFaults.disturb(from.member.number, to.member.number, { dropDelta: 1 }, ARMED_MS);
  const unwatch = stage.watchFrames((from, to, frame) => {
    const writer = writers.find(({ member }) => member.number === from);
    if (writer === undefined || to !== victim.member.number || !hasDeltaOf(from, frame)) return;
    unwatch();
    stage.during(fault.forMs, writer.host.disk.hang("writes"));
    stage.later(ACKNOWLEDGED_MS, () => {
      if (!stage.keeper.crash(victim, { loseUnsynced: false }, BACK_AT_ONCE_MS)) return;
      loseDisk(stage, victim, BACK_AT_ONCE_MS);
      stage.fired(fault);
    });
  });
  stage.during(ARMED_MS, unwatch);
}

/** A relay also sends the deltas of others. */
function hasDeltaOf(member: number, frame: Buffer): boolean {
  let hasIt = false;
  readMessagesOf(["delta"], frame, ({ delta }) => {
    hasIt ||= actorMember(delta.actor) === member;
  });
  return hasIt;
}

export const HANG_FAULTS: readonly FaultKind[] = [
  {
    name: "writes-hang",
    family: "disk",
    summary: "a disk ends no write for up to 20 seconds, and its machine may then lose its power",
    forMs: [2_000, 20_000],
    inject: (stage, fault) => hang(stage, fault, "writes"),
  },
  {
    name: "scans-hang",
    family: "disk",
    summary: "a disk ends no scan for up to 12 seconds, while it goes on writing",
    forMs: [500, 12_000],
    inject: (stage, fault) => hang(stage, fault, "scans"),
  },
  {
    name: "writes-stutter",
    family: "disk",
    summary:
      "after all other faults, a disk ends one write every seven seconds, and its process may then be killed",
    forMs: [7_000, 60_000],
    inject: stutterInAftermath,
  },
  {
    name: "wiped-amid-a-flush",
    family: "disk",
    summary:
      "a replica acknowledges a write, loses its disk and comes back, all while the flush of the coordinator hangs",
    forMs: [300, 1_500],
    isDestructive: true,
    inject: loseDiskAmidFlush,
  },
];
