/** Faults of clocks. A node whose clock is too far off coordinates no writes. No wrong clock may cost a write. */

import { type Layout, viewOf } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import { layoutOn } from "../ledgers/disk-layouts.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { coresOf } from "./host-faults.js";

const STEP_MS_MAX = 4_000;
const DRIFT_PPM_MAX = 60_000;
/** The time that a machine needs to boot until its processes run. */
const BOOT_MS = 150;
const BEHIND_FOR_MS_MAX = 8_000;
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const FAR_OFF_MS = [-YEAR_MS, -HOUR_MS, HOUR_MS, YEAR_MS];

/** Sets the wall clock of a node's machine forward. */
function setForward(stage: FaultStage, node: RunningNode, byMs: number): void {
  for (const { host } of coresOf(stage, node)) host.clock.step(byMs);
}

function setDrift(stage: FaultStage, node: RunningNode, ppm: number): void {
  for (const { host } of coresOf(stage, node)) host.clock.setDriftPpm(ppm);
}

/** Ends the processes of a node's machine. Returns false if the node was down already. */
function reboot(stage: FaultStage, node: RunningNode): boolean {
  if (!node.isUp) return false;
  for (const core of coresOf(stage, node)) stage.keeper.crash(core, { loseUnsynced: false }, BOOT_MS);
  return true;
}

/** The returned function ends the cut. */
function cutMachineOff(stage: FaultStage, node: RunningNode): () => void {
  const cores = coresOf(stage, node);
  const others = stage.nodes.filter((other) => !cores.includes(other));
  const heals = cores.map((core) => cutOff(stage, core, others));
  return () => {
    for (const heal of heals) heal();
  };
}

function step(stage: FaultStage, fault: PlannedFault, sign: 1 | -1): void {
  const node = nodeOf(stage, fault.node);
  setForward(stage, node, sign * Math.round(20 + fault.amount * STEP_MS_MAX));
  if (node.isUp) stage.fired(fault);
}

/**
 * A machine boots with a wrong clock. Until its network is up, which also brings the right time, no other node tells it
 * later stamps.
 */
function bootBehind(stage: FaultStage, fault: PlannedFault): void {
  const node = nodeOf(stage, fault.node);
  if (!reboot(stage, node)) return;
  stage.fired(fault);
  const heal = cutMachineOff(stage, node);
  const stepMs = Math.round(500 + fault.amount * STEP_MS_MAX);
  setForward(stage, node, -stepMs);
  stage.during(fault.forMs, () => {
    setForward(stage, node, stepMs);
    heal();
  });
}

/** A machine boots with a clock that is grossly wrong, and its node starts before the time is set (rule 21). */
function bootFarOff(stage: FaultStage, fault: PlannedFault): void {
  const node = nodeOf(stage, fault.node);
  // A node that is down may be the only one with the latest layout.
  const layouts = stage.nodes.flatMap(({ api, host }) => [api.layout, layoutOn(host.disk) ?? api.layout]);
  if (layouts.some(hasTooFewClocks)) return;
  if (!reboot(stage, node)) return;
  stage.fired(fault);
  let stepMs = FAR_OFF_MS[Math.floor(fault.amount * FAR_OFF_MS.length)] ?? HOUR_MS;
  setForward(stage, node, stepMs);
  const set = (): void => {
    forget();
    setForward(stage, node, -stepMs);
    stepMs = 0;
  };
  const forget = stage.watchLayouts((_maker, layout) => {
    if (hasTooFewClocks(layout)) set();
  });
  stage.during(fault.forMs, set);
}

/**
 * A virtual machine is suspended, and receives nothing. When it wakes, all that its node knows seems recent by the monotonic clock.
 * The wall clock is set `behindForMs` later.
 */
function suspend(stage: FaultStage, fault: PlannedFault, behindForMs: number): void {
  const node = nodeOf(stage, fault.node);
  if (!node.isUp || node.host.isSuspended) return;
  stage.fired(fault);
  const hosts = coresOf(stage, node).map(({ host }) => host);
  const heal = cutMachineOff(stage, node);
  const sinceMs = stage.time.nowMs;
  for (const host of hosts) host.suspend();
  stage.suspended(fault.forMs);
  stage.during(fault.forMs, () => {
    const lostMs = stage.time.nowMs - sinceMs;
    const set = (): void => {
      for (const { clock } of hosts) clock.step(lostMs);
    };
    for (const host of hosts) host.wake();
    heal();
    if (behindForMs === 0) set();
    else stage.later(behindForMs, set);
  });
}

/** Of two machines, neither can tell whose clock is wrong. */
function hasTooFewClocks(layout: Layout): boolean {
  return viewOf(layout).machines.length < 3;
}

export const CLOCK_FAULTS: readonly FaultKind[] = [
  {
    name: "clock-offset",
    family: "clock",
    summary: "wall clocks are up to 450 ms wrong from the start",
    forMs: [1, 1],
    // The offsets are in the plan, because they apply before the first node starts.
    inject: (stage, fault) => {
      if (stage.nodes.some(({ host }) => Math.abs(host.clock.errorMs) > 1)) stage.fired(fault);
    },
  },
  {
    name: "clock-drift",
    family: "clock",
    summary: "both clocks of a node run up to 6% fast or slow",
    forMs: [3_000, 15_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      setDrift(stage, node, (2 * fault.amount - 1) * DRIFT_PPM_MAX);
      if (node.isUp) stage.fired(fault);
      stage.during(fault.forMs, () => setDrift(stage, node, 0));
    },
  },
  {
    name: "clock-step-forward",
    family: "clock",
    summary: "a wall clock jumps up to 4 s ahead",
    forMs: [1, 1],
    inject: (stage, fault) => step(stage, fault, 1),
  },
  {
    name: "clock-step-back",
    family: "clock",
    summary: "a wall clock jumps up to 4 s back",
    forMs: [1, 1],
    inject: (stage, fault) => step(stage, fault, -1),
  },
  {
    name: "boot-behind",
    family: "clock",
    summary:
      "a machine boots with its clock up to 4.5 s behind, and gets the right time later, together with its network",
    forMs: [1_000, 5_000],
    inject: bootBehind,
  },
  {
    name: "boot-far-off",
    family: "clock",
    summary:
      "a machine boots with its clock an hour or a year wrong, and gets the right time within three seconds",
    // After three seconds, a node that has reached too few others goes by its own clock.
    forMs: [1_000, 3_000],
    isAloneAmong: [],
    withCores: "also",
    inject: bootFarOff,
  },
  {
    name: "suspended",
    family: "clock",
    summary: "a virtual machine stands still with its monotonic clock, and wakes with the right time of day",
    forMs: [200, 20_000],
    inject: (stage, fault) => suspend(stage, fault, 0),
  },
  {
    name: "wakes-behind",
    family: "clock",
    summary:
      "a virtual machine stands still with both clocks, and gets the right time up to 8 s after it wakes",
    forMs: [200, 20_000],
    inject: (stage, fault) => suspend(stage, fault, fault.amount * BEHIND_FOR_MS_MAX),
  },
];
