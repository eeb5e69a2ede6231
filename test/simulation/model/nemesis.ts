/** Keeps a minority of the replicas behind the others, and tells through which nodes the client may call. */
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import type { Shape } from "./shapes.js";

const FAULTS = [
  "is cut off",
  "is cut off",
  "is cut off",
  "is cut off from one peer",
  "crashes",
  "loses power",
  "stops",
  "misses deltas",
  "misses deltas",
  "hears its peers late",
] as const;

/** No quorum over all regions outlasts this fault, so only a session meets it. */
const REGION_CUT = "is cut off with its region";
const LATE_LAYOUTS = "misses layouts";

type Fault = (typeof FAULTS)[number] | typeof REGION_CUT | typeof LATE_LAYOUTS;

/** The faults that leave a node able to reach a quorum. */
const SERVING: readonly Fault[] = [
  "is cut off from one peer",
  "misses deltas",
  "hears its peers late",
  REGION_CUT,
  LATE_LAYOUTS,
];
/** The simulator ends lost and late messages by time, so these faults last this long, whenever their node counts as recovered. */
const LAG_MS = 3_000;
const LATE = { baseMs: 120, jitterMs: 40 };

export class Nemesis {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  /** How many replicas a quorum can do without. */
  readonly #minority: number;
  readonly #faults: readonly Fault[];
  /** The share of calls that go through any running node, even one that is cut off. */
  readonly #strayShare: number;
  readonly #note: (event: string) => void;
  readonly #victims = new Map<RunningNode, Fault>();
  /** The node that has recovered last in this round, and so is most likely to be behind. */
  #straggler: RunningNode | undefined;

  constructor(
    cluster: SimulatedCluster,
    random: SeededRandom,
    { hasMoves, hasSession, regions, replicas }: Shape,
    note: (event: string) => void,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#minority = Math.floor((regions.length * replicas - 1) / 2);
    this.#faults = [
      ...FAULTS,
      ...(hasSession && regions.length > 1 ? ([REGION_CUT, REGION_CUT] as const) : []),
      ...(hasMoves ? ([LATE_LAYOUTS] as const) : []),
    ];
    this.#strayShare = hasSession ? 0.1 : 0.02;
    this.#note = note;
  }

  /** Begins faults at replicas of a key, unless a minority has them already. */
  strike(keyName: string): void {
    const random = this.#random;
    const replicas = this.#cluster.replicasOf(keyName).map((nodeId) => this.#cluster.node(nodeId));
    this.#straggler = undefined;
    while (this.#victims.size < this.#minority && (this.#victims.size === 0 || random.chance(0.6))) {
      const healthy = replicas.filter((node) => node.isUp && !this.#victims.has(node));
      if (healthy.length === 0) return;
      this.#strike(random.oneOf(healthy), random.oneOf(this.#faults));
    }
  }

  /** All nodes miss most deltas for a while, so that a write is seldom on more replicas than have acknowledged it. */
  thinOutDeltas(): void {
    const { messageFaults, nodes } = this.#cluster;
    this.#note("most deltas are lost");
    for (const from of nodes)
      for (const to of nodes)
        if (from !== to)
          messageFaults.disturb(from.member.number, to.member.number, { dropDelta: 0.6 }, LAG_MS);
  }

  /** Ends most faults. The others last into the next round. */
  relent(): void {
    for (const node of [...this.#victims.keys()]) if (this.#random.chance(0.8)) this.#recover(node);
  }

  recoverAll(): void {
    for (const node of [...this.#victims.keys()]) this.#recover(node);
  }

  /** Draws a node for a call: often the straggler, and seldom one that is cut off. */
  nextNode(): RunningNode {
    const random = this.#random;
    const running = this.#cluster.nodes.filter(({ isUp }) => isUp);
    if (random.chance(this.#strayShare)) return random.oneOf(running);
    const serving = running.filter((node) => this.#serves(node));
    const straggler = serving.find((node) => node === this.#straggler);
    return straggler !== undefined && random.chance(0.75) ? straggler : random.oneOf(serving);
  }

  #serves(node: RunningNode): boolean {
    const fault = this.#victims.get(node);
    return fault === undefined || SERVING.includes(fault);
  }

  #healthy(): RunningNode[] {
    return this.#cluster.nodes.filter((node) => !this.#victims.has(node));
  }

  #strike(node: RunningNode, fault: Fault): void {
    const cluster = this.#cluster;
    const { nodeId, number, region } = node.member;
    const peers = cluster.nodes.filter((peer) => peer !== node).map(({ member }) => member);
    this.#note(`${nodeId} ${fault}`);
    this.#victims.set(node, fault);
    switch (fault) {
      case "is cut off":
        return cluster.isolate(nodeId);
      case "is cut off from one peer":
        return cluster.cut(nodeId, this.#random.oneOf(peers).nodeId);
      case REGION_CUT:
        for (const other of new Set(peers.map((peer) => peer.region)))
          if (other !== region) cluster.cutRegions(region, other);
        return;
      case "crashes":
      case "loses power":
        return cluster.kill(node, fault === "loses power");
      case "stops":
        return cluster.stop(node);
      case "misses deltas":
      case LATE_LAYOUTS: {
        const lost = fault === LATE_LAYOUTS ? { dropLayout: 1 } : { dropDelta: 1 };
        for (const peer of peers) cluster.messageFaults.disturb(peer.number, number, lost, LAG_MS);
        return;
      }
      case "hears its peers late":
        for (const peer of peers) cluster.world.network.slow(peer.number, number, LATE, LAG_MS);
    }
  }

  #recover(node: RunningNode): void {
    const cluster = this.#cluster;
    this.#note(`${node.member.nodeId} recovers`);
    const wasRegionCut = this.#victims.get(node) === REGION_CUT;
    this.#victims.delete(node);
    this.#straggler = node;
    const healthy = this.#healthy();
    for (const { member } of wasRegionCut ? healthy : [node])
      for (const peer of healthy) cluster.world.network.heal(member.number, peer.member.number);
    if (!node.isUp && !node.isRemoved) cluster.start(node);
  }
}
