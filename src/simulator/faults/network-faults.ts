/** Faults of the links between nodes: they are cut, blocked or slow, or lose their connections. */
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { MessageDisturbance, MessageFaults } from "../cluster/message-faults.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf, pairOf, regionPairsOf } from "./fault.js";

type Direction = "both" | "a-to-b";

/** The latency of a bad connection across an ocean. */
const DELAY_MS_MAX = 1_000;
/** The narrowest line carries less than the heartbeats and clocks of a small cluster, and the widest is full only during bursts. */
const LINE_BYTES_PER_SECOND = { least: 300, most: 30_000 };
/** The lowest limit lets little but heartbeats pass. The highest stops only pages and bursts. */
const PACKET_BYTES = { least: 60, most: 1_500 };

function cut(
  stage: FaultStage,
  fault: PlannedFault,
  pairs: readonly [RunningNode, RunningNode][],
  direction: Direction,
): void {
  for (const [a, b] of pairs) {
    const [from, to] = [a.member.number, b.member.number];
    // Heartbeats cross every link twice a second. So cutting a link that is up always holds something back.
    if (stage.network.isLinked(from, to)) stage.fired(fault);
    stage.network.cut(from, to, direction);
  }
  stage.during(fault.forMs, () => {
    for (const [a, b] of pairs) stage.network.heal(a.member.number, b.member.number);
  });
}

function pairsWith(stage: FaultStage, node: RunningNode): [RunningNode, RunningNode][] {
  return stage.nodes.filter((other) => other !== node).map((other) => [node, other]);
}

/** All pairs between two halves of the nodes. The halves follow the regions as far as possible, or divide them. */
function pairsAcross(stage: FaultStage, { peer, amount }: PlannedFault): [RunningNode, RunningNode][] {
  const { length } = stage.nodes;
  const turned = stage.nodes.map((_, i) => nodeOf(stage, i + peer));
  const isOfOne = (i: number): boolean => (amount < 0.5 ? i < Math.floor(length / 2) : i % 2 === 1);
  const one = turned.filter((_, i) => isOfOne(i));
  const other = turned.filter((_, i) => !isOfOne(i));
  return one.flatMap((a) => other.map((b): [RunningNode, RunningNode] => [a, b]));
}

function ifLinked(stage: FaultStage, fault: PlannedFault, act: (from: number, to: number) => void): void {
  const [a, b] = pairOf(stage, fault);
  const [from, to] = [a.member.number, b.member.number];
  if (!stage.network.isLinked(from, to)) return;
  stage.fired(fault);
  act(from, to);
}

/** The links from a node to one peer, or to all peers. */
function outOf(stage: FaultStage, fault: PlannedFault): [RunningNode, RunningNode][] {
  return fault.amount < 0.5 ? [pairOf(stage, fault)] : pairsWith(stage, nodeOf(stage, fault.node));
}

/** The fault counts as fired if it affected a message. */
function disturb(
  stage: FaultStage,
  fault: PlannedFault,
  disturbance: MessageDisturbance,
  fate: keyof MessageFaults["counts"],
  pairs = outOf(stage, fault),
): void {
  const before = stage.messageFaults.counts[fate];
  for (const [a, b] of pairs)
    stage.messageFaults.disturb(a.member.number, b.member.number, disturbance, fault.forMs);
  stage.during(fault.forMs, () => {
    if (stage.messageFaults.counts[fate] > before) stage.fired(fault);
  });
}

/** Narrows the line from one region to another, and half of the time also the line back. */
function congest(stage: FaultStage, fault: PlannedFault): void {
  const [pair] = regionPairsOf(stage, fault);
  if (pair === undefined) return;
  const { least, most } = LINE_BYTES_PER_SECOND;
  const bytesPerSecond = least * (most / least) ** fault.amount;
  const narrow = (from: string, to: string): void => {
    if (stage.network.hasLimit(from, to)) return;
    const line = stage.network.limitBandwidth(from, to, bytesPerSecond);
    stage.during(fault.forMs, () => {
      if (line.carriedBytes > 0) stage.fired(fault);
      stage.network.liftLimit(from, to);
    });
  };
  const [{ member: one }, { member: other }] = pair;
  narrow(one.region, other.region);
  if (fault.forMs % 2 === 0) narrow(other.region, one.region);
}

/** The fault befalls what is sent to a node, what it sends, or both. */
function loseLargePackets(stage: FaultStage, fault: PlannedFault): void {
  const { least, most } = PACKET_BYTES;
  const bytesMax = least * (most / least) ** fault.amount;
  const out = pairsWith(stage, nodeOf(stage, fault.node));
  const back = out.map(([a, b]): [RunningNode, RunningNode] => [b, a]);
  const pairs = [out, back, [...out, ...back]][fault.peer % 3] ?? [];
  for (const [{ member: from }, { member: to }] of pairs) {
    const limit = stage.network.loseLargePackets(from.number, to.number, bytesMax);
    stage.during(fault.forMs, () => {
      if (limit.hasStalled) stage.fired(fault);
      limit.lift();
    });
  }
}

export const NETWORK_FAULTS: readonly FaultKind[] = [
  {
    name: "message-drop",
    family: "network",
    summary: "messages of any kind from a node are lost because a queue was full, while the link stays up",
    forMs: [500, 5_000],
    inject: (stage, fault) => disturb(stage, fault, { drop: 0.1 + 0.9 * fault.amount }, "dropped"),
  },
  {
    name: "delta-loss",
    family: "network",
    summary: "live deltas are lost on all links because queues were full, and all other messages arrive",
    forMs: [800, 5_000],
    inject: (stage, fault) => {
      const everywhere = stage.nodes.flatMap((node) => pairsWith(stage, node));
      disturb(stage, fault, { dropDelta: 0.3 + 0.7 * fault.amount }, "dropped", everywhere);
    },
  },
  {
    name: "queues-full",
    family: "network",
    summary: "only heartbeats and clocks pass between a node and the others, because queues were full",
    // This is long enough for a value to expire and to be reclaimed, which needs the clocks of three nodes.
    forMs: [4_000, 9_000],
    aimsAt: "older",
    inject: (stage, fault) => {
      const out = pairsWith(stage, nodeOf(stage, fault.node));
      const both = out.flatMap(([a, b]): [RunningNode, RunningNode][] => [
        [a, b],
        [b, a],
      ]);
      disturb(stage, fault, { drop: 1, sparesState: true }, "dropped", both);
    },
  },
  {
    name: "message-duplicate",
    family: "network",
    summary: "deltas of a node arrive twice, through two relays",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => disturb(stage, fault, { duplicate: 0.3 + 0.7 * fault.amount }, "duplicated"),
  },
  {
    name: "message-reorder",
    family: "network",
    summary: "deltas of a node arrive after later ones",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => disturb(stage, fault, { delay: 0.3 + 0.7 * fault.amount }, "delayed"),
  },
  {
    name: "packet-loss",
    family: "network",
    summary: "packets are lost and sent again, and later data waits for them",
    forMs: [1_000, 6_000],
    inject: (stage, fault) =>
      ifLinked(stage, fault, (from, to) =>
        stage.network.losePackets(from, to, 0.1 + fault.amount * 0.6, fault.forMs),
      ),
  },
  {
    name: "large-packets-lost",
    family: "network",
    summary: "a wrong MTU stalls each link of a node at its first long frame, and new links are made",
    // The longer ones are enough for links to count as flapping.
    forMs: [4_000, 25_000],
    inject: loseLargePackets,
  },
  {
    name: "message-delay",
    family: "network",
    summary: "messages from one node to another take up to 1.5 s longer",
    forMs: [800, 6_000],
    inject: (stage, fault) =>
      ifLinked(stage, fault, (from, to) => {
        const baseMs = 50 + fault.amount * DELAY_MS_MAX;
        stage.network.slow(from, to, { baseMs, jitterMs: baseMs / 2 }, fault.forMs);
      }),
  },
  {
    name: "link-clog",
    family: "network",
    summary: "one direction stalls, then delivers all at once",
    forMs: [700, 2_900],
    inject: (stage, fault) => ifLinked(stage, fault, (from, to) => stage.network.clog(from, to, fault.forMs)),
  },
  {
    name: "line-congested",
    family: "network",
    summary: "all links from one region to another share a few kilobytes a second, and frames queue up",
    forMs: [3_000, 20_000],
    regionsMin: 2,
    inject: congest,
  },
  {
    name: "link-drop",
    family: "network",
    summary: "a connection breaks and loses what was under way",
    forMs: [1, 1],
    inject: (stage, fault) => ifLinked(stage, fault, (from, to) => stage.network.dropLink(from, to)),
  },
  {
    name: "partition-nodes",
    family: "network",
    summary: "two nodes cannot reach each other",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => cut(stage, fault, [pairOf(stage, fault)], "both"),
  },
  {
    name: "partition-nodes-one-way",
    family: "network",
    summary: "a node cannot reach another, which can reach it",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => cut(stage, fault, [pairOf(stage, fault)], "a-to-b"),
  },
  {
    name: "partition-regions",
    family: "network",
    summary: "two regions cannot reach each other",
    forMs: [1_000, 9_000],
    regionsMin: 2,
    inject: (stage, fault) => cut(stage, fault, regionPairsOf(stage, fault), "both"),
  },
  {
    name: "partition-regions-one-way",
    family: "network",
    summary: "a region cannot reach another, which can reach it",
    forMs: [1_000, 9_000],
    regionsMin: 2,
    inject: (stage, fault) => cut(stage, fault, regionPairsOf(stage, fault), "a-to-b"),
  },
  {
    name: "partition-halves",
    family: "network",
    summary: "one half of the nodes cannot reach the other half",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => cut(stage, fault, pairsAcross(stage, fault), "both"),
  },
  {
    name: "isolate-node",
    family: "network",
    summary: "a node loses all its links",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => cut(stage, fault, pairsWith(stage, nodeOf(stage, fault.node)), "both"),
  },
  {
    name: "mute-node",
    family: "network",
    summary: "a node hears all others, and no other node hears it",
    forMs: [1_000, 9_000],
    inject: (stage, fault) => cut(stage, fault, pairsWith(stage, nodeOf(stage, fault.node)), "a-to-b"),
  },
];
