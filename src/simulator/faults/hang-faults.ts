/**
 * Faults in which a disk hangs for many seconds while its node runs on. What the node has in memory is then rounds ahead of what it may tell
 * its peers, and the result of a scan comes when much has changed.
 */
import type { HangingWork } from "../../runtime/simulated/index.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";

/** This share of the nodes whose writes hang lose their power in the end. */
const CRASH_SHARE = 0.4;
const RESTART_MS = 200;
/** A disk that stutters hangs for several rounds of anti-entropy at a time. */
const STUTTER_MS = 7_000;
/** In between, it ends the write that has waited, and no later one. */
const BREATH_MS = 0.01;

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
];
