/** Faults of processes and machines: they die, sometimes at the worst moments, stand still, and come back. */
import { readMessagesOf } from "../../codec/index.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";

/** How long an armed fault waits for its moment. */
const ARMED_MS = 5_000;
const BACK_AT_ONCE_MS = 60;
/**
 * This long after a dot was minted, it is on most disks, and clients that wait for other regions have no answer yet.
 */
const UNDER_WAY_MS = [40, 85] as const;
/** The longest time between the starts of two nodes. */
const SPREAD_MS_MAX = 300;
/** A start takes some milliseconds, and the first links and batches follow it. A process dies at most so long after it began. */
const STARTING_MS = 40;
const DEATHS_AT_START = 4;

/** The node dies when its dots are durable and no other node knows of them. */
function dieAtMint(stage: FaultStage, fault: PlannedFault): void {
  const victim = nodeOf(stage, fault.node);
  const unwatch = stage.watchMints((node) => {
    if (node !== victim.member.number) return;
    unwatch();
    // The delta is not sent yet, or just on its way.
    const delayMs = fault.amount < 0.5 ? 0 : fault.amount * 4;
    stage.later(delayMs, () => {
      if (stage.keeper.crash(victim, { loseUnsynced: false }, fault.forMs)) stage.fired(fault);
    });
  });
  stage.during(ARMED_MS, unwatch);
}

/**
 * The fault counts as fired if a peer gave up its hints for the node, so that the node needs a full sync when it is
 * back.
 */
function stayAway(stage: FaultStage, fault: PlannedFault): void {
  const node = nodeOf(stage, fault.node);
  if (!stage.keeper.crash(node, { loseUnsynced: false }, fault.forMs)) return;
  stage.during(fault.forMs - 1, () => {
    const isGivenUp = stage.nodes.some(({ api }) =>
      api.hints().some(({ nodeId, expired }) => nodeId === node.member.nodeId && expired > 0),
    );
    if (isGivenUp) stage.fired(fault);
  });
}

/** The next node that gets a write to pass on within its region dies with it. */
function dieAsRelay(stage: FaultStage, fault: PlannedFault): void {
  const unwatch = stage.watchFrames((_from, to, frame) => {
    if (!hasToBeRelayed(frame)) return;
    unwatch();
    const relay = nodeOf(stage, to - 1);
    stage.later(fault.amount < 0.5 ? 0 : fault.amount * 2, () => {
      if (stage.keeper.crash(relay, { loseUnsynced: fault.amount > 0.75 }, fault.forMs)) stage.fired(fault);
    });
  });
  stage.during(ARMED_MS, unwatch);
}

function hasToBeRelayed(frame: Buffer): boolean {
  let isRelayed = false;
  readMessagesOf(["delta"], frame, (delta) => {
    isRelayed ||= delta.isRelayed;
  });
  return isRelayed;
}

/**
 * The links from a relay to the other nodes of its region are blocked while it has a write to pass on. The writer dies,
 * and is back at once.
 */
function outliveWriter(stage: FaultStage, fault: PlannedFault): void {
  const unwatch = stage.watchFrames((from, to, frame) => {
    if (!hasToBeRelayed(frame)) return;
    unwatch();
    const relay = nodeOf(stage, to - 1);
    for (const other of stage.nodes)
      if (other !== relay && other.member.region === relay.member.region)
        stage.network.clog(to, other.member.number, fault.forMs);
    stage.later(0, () => {
      if (stage.keeper.crash(nodeOf(stage, from - 1), { loseUnsynced: false }, BACK_AT_ONCE_MS))
        stage.fired(fault);
    });
  });
  stage.during(ARMED_MS, unwatch);
}

/** A replica is away. The next node that holds a copy for any replica dies before it could bring that home, and is back at once. */
function dieAsFallback(stage: FaultStage, fault: PlannedFault): void {
  stage.keeper.crash(nodeOf(stage, fault.node + 1), { loseUnsynced: false }, fault.forMs);
  const unwatch = stage.watchFrames((from, _to, frame) => {
    let isHeld = false;
    readMessagesOf(["hold-reply"], frame, (reply) => {
      isHeld ||= reply.isHeld;
    });
    if (!isHeld) return;
    unwatch();
    stage.later(0, () => {
      if (stage.keeper.crash(nodeOf(stage, from - 1), { loseUnsynced: false }, BACK_AT_ONCE_MS))
        stage.fired(fault);
    });
  });
  stage.during(fault.forMs, unwatch);
}

/**
 * All nodes die at once, while a write has not been acknowledged to its client yet. They start again together, or one
 * after the other.
 */
function killAll(stage: FaultStage, fault: PlannedFault): void {
  const spreadMs = fault.amount < 0.5 ? 0 : fault.amount * SPREAD_MS_MAX;
  const kill = (): void => {
    for (const [i, node] of stage.nodes.entries())
      if (stage.keeper.crash(node, { loseUnsynced: false }, fault.forMs + i * spreadMs)) stage.fired(fault);
  };
  const unwatch = stage.watchMints(() => {
    unwatch();
    const [least, most] = UNDER_WAY_MS;
    stage.later(least + ((fault.amount * 2) % 1) * (most - least), kill);
  });
  stage.during(ARMED_MS, unwatch);
}

/**
 * Processes die while they start, or right after. This hits whichever node starts next, so it also interrupts the starts that other
 * faults cause: after a repair, on a disk that went back, or on an empty one.
 */
function dieAtStart(stage: FaultStage, fault: PlannedFault): void {
  let deaths = 0;
  const unwatch = stage.watchStarts((node) => {
    if (++deaths === DEATHS_AT_START) unwatch();
    // Each death derives another moment from the drawn amount. Most deaths are early, where a start does its work.
    const part = (fault.amount * 7 ** deaths) % 1;
    const crash = { loseUnsynced: fault.amount < 0.3, tearLast: fault.amount > 0.8 };
    stage.later(part ** 2 * STARTING_MS, () => {
      if (stage.keeper.crash(node, crash, BACK_AT_ONCE_MS)) stage.fired(fault);
    });
  });
  stage.during(fault.forMs, unwatch);
  stage.later(fault.forMs / 2, () => {
    if (deaths === 0) stage.keeper.crash(nodeOf(stage, fault.node), { loseUnsynced: false }, BACK_AT_ONCE_MS);
  });
}

export const PROCESS_FAULTS: readonly FaultKind[] = [
  {
    name: "crash",
    family: "process",
    summary: "a process is killed",
    forMs: [100, 7_000],
    inject: (stage, fault) => {
      if (stage.keeper.crash(nodeOf(stage, fault.node), { loseUnsynced: false }, fault.forMs))
        stage.fired(fault);
    },
  },
  {
    name: "all-crash",
    family: "process",
    summary: "all processes are killed at once, while a write is under way",
    forMs: [50, 800],
    inject: killAll,
  },
  {
    name: "crash-loop",
    family: "process",
    summary: "processes die several times while they start, also after other faults",
    forMs: [2_000, 12_000],
    inject: dieAtStart,
  },
  {
    name: "long-absence",
    family: "process",
    summary: "a node is away for longer than hints are kept",
    // Hints are given up after some seconds, and the log is trimmed some seconds later.
    forMs: [14_000, 26_000],
    aimsAt: "farewell",
    inject: stayAway,
  },
  {
    name: "power-cut",
    family: "process",
    summary: "a machine loses its power and everything that was not flushed, and its peers get no notice",
    forMs: [100, 7_000],
    inject: (stage, fault) => {
      if (stage.keeper.crash(nodeOf(stage, fault.node), { loseUnsynced: true }, fault.forMs))
        stage.fired(fault);
    },
  },
  {
    name: "torn-write",
    family: "process",
    summary: "a machine dies in the middle of a write, so that its last batch and its mark are torn",
    forMs: [100, 7_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (stage.keeper.crash(node, { loseUnsynced: false, tearLast: true }, fault.forMs)) stage.fired(fault);
    },
  },
  {
    name: "clean-restart",
    family: "process",
    summary: "a node is stopped cleanly and started again",
    forMs: [100, 3_000],
    inject: (stage, fault) =>
      stage.keeper.restart(nodeOf(stage, fault.node), fault.forMs, () => stage.fired(fault)),
  },
  {
    name: "pause",
    family: "process",
    summary: "a process stands still for a while, as in a long garbage collection",
    forMs: [200, 9_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (!node.isUp) return;
      stage.fired(fault);
      node.host.pause();
      stage.during(fault.forMs, () => node.host.resume());
    },
  },
  {
    name: "slow-node",
    family: "process",
    summary: "each event of a process takes up to 12 ms, as on a machine that swaps",
    forMs: [1_000, 6_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (node.isUp) stage.fired(fault);
      node.host.slowDown(2 + fault.amount * 10, fault.forMs);
    },
  },
  {
    name: "coordinator-dies",
    family: "process",
    summary: "a coordinator dies when its write is durable and has reached few other nodes, or none",
    forMs: [100, 5_000],
    inject: dieAtMint,
  },
  {
    name: "relay-dies",
    family: "process",
    summary: "a relay dies with a write that it should pass on",
    forMs: [100, 5_000],
    regionsMin: 2,
    inject: dieAsRelay,
  },
  {
    name: "relay-stalls",
    family: "process",
    summary: "a relay passes a write on late, after its writer has died and started again",
    forMs: [200, 1_500],
    nodesPerRegionMin: 2,
    regionsMin: 2,
    inject: outliveWriter,
  },
  {
    name: "fallback-dies",
    family: "process",
    summary: "a replica is away, and a fallback dies while it holds a copy for it",
    forMs: [2_000, 7_000],
    nodesPerRegionMin: 2,
    needsFallback: true,
    needsCopies: true,
    inject: dieAsFallback,
  },
];
