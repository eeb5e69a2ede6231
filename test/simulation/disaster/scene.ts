/** What the events and the clients of a disaster share: the cluster, the random numbers, and what was lost when. */
import type { NodeStatus } from "../../../src/node/index.js";
import type { Operation, OperationOptions, Outcome } from "../../../src/replication/index.js";
import { knob } from "../../../src/runtime/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import { type LayoutView, viewOf } from "../../../src/topology/index.js";

export interface Client {
  /** Called before the first event, when all replicas hold the same. */
  prepare?(): void;
  /** Begins a call at a node that runs, and does not wait for it. */
  step(node: RunningNode): void;
  /** Called once the cluster is at rest. Throws if a promise is broken, and returns how many results were bound by one. */
  check(): number;
}

export class Scene {
  readonly cluster: SimulatedCluster;
  readonly random: SeededRandom;
  readonly dead = new Set<RunningNode>();
  /** The nodes that have lost something. */
  readonly harmed = new Set<RunningNode>();
  /** A row that rots in all its copies is lost, and no clock tells of it. */
  hasRot = false;
  /** A node has begun on an empty disk with its clock behind. Only its peers know then how high its incarnations were. */
  hasLostTime = false;
  /** By partition, the members that have held it all along and have lost nothing. */
  readonly #unharmed: Set<number>[];
  /** By node, the latest version of the layout that it has had. */
  readonly #versions = new Map<RunningNode, number>();
  readonly #flushesAlways: boolean;
  #lastLossMs = 0;
  #lastDisasterMs = 0;

  constructor(cluster: SimulatedCluster, random: SeededRandom, flushesAlways: boolean) {
    this.#flushesAlways = flushesAlways;
    this.cluster = cluster;
    this.random = random;
    this.#unharmed = cluster.layout.replicaSets.map((set) => new Set(set));
  }

  get living(): RunningNode[] {
    return this.cluster.nodes.filter((node) => !this.dead.has(node));
  }

  /** The latest layout of the living. A later one may be lost with all disks that had it. */
  get view(): LayoutView {
    const layouts = this.living.map(({ api }) => api.layout).sort((a, b) => b.version - a.version);
    return viewOf(layouts[0] ?? this.cluster.layout);
  }

  get nowMs(): number {
    return this.cluster.world.time.nowMs;
  }

  get partitions(): number[] {
    return [...this.#unharmed.keys()];
  }

  replicasOf(partition: number): RunningNode[] {
    const { view } = this;
    return this.living.filter(({ member }) => view.isReplica(partition, member.number));
  }

  isAfterAllLosses(atMs: number): boolean {
    return atMs > this.#lastLossMs;
  }

  /** Whether each loss since then has met a cluster that was safe. */
  isAfterAllDisasters(atMs: number): boolean {
    return atMs > this.#lastDisasterMs;
  }

  /** Whether an operator may go on with the next node, as the manual says. */
  get isAllReady(): boolean {
    const { members, version } = this.view.layout;
    const ready = this.living.filter(
      ({ api, isUp }) => isUp && api.layout.version === version && isCaughtUp(api.status()),
    );
    return members.every(({ number }) => ready.some(({ member }) => member.number === number));
  }

  /** Whether each quorum has two disks, and all disks are sound. */
  get #isSafe(): boolean {
    const { view } = this;
    const isSpread = (members: readonly number[]): boolean =>
      members.length > 1 && new Set(members.map((member) => view.machineOf(member))).size === members.length;
    const sets = this.partitions.flatMap((partition) => view.levelSets(partition));
    return !this.hasRot && this.isAllReady && sets.every((set) => isSpread([...set.values()].flat()));
  }

  /** See `hasLostTime`. Nodes that have joined may never have met the earlier incarnations. */
  get mayHaveLostIncarnations(): boolean {
    const first = this.cluster.nodes.slice(0, this.cluster.layout.members.length);
    return this.hasLostTime && first.every((node) => this.harmed.has(node) || this.dead.has(node));
  }

  /** If a seed lets replicas keep the last counters of only a few past incarnations, they cannot tell whether older writes are lost (rule 8). */
  get recallsActors(): boolean {
    return knob("forgotten-actors", Number.POSITIVE_INFINITY) === Number.POSITIVE_INFINITY;
  }

  hasUnharmedReplica(partition: number): boolean {
    return this.#unharmed[partition]?.size !== 0;
  }

  noteLoss(node: RunningNode): void {
    if (!this.#isSafe || this.view.memberByNumber(node.member.number) === undefined)
      this.#lastDisasterMs = this.nowMs;
    this.harmed.add(node);
    this.#lastLossMs = this.nowMs;
    for (const members of this.#unharmed) members.delete(node.member.number);
  }

  /** The node loses what it has not flushed. That can be an acknowledged write, depending on its setting. */
  noteUnflushedLoss(node: RunningNode): void {
    if (!this.#flushesAlways) this.noteLoss(node);
  }

  cutPower(node: RunningNode): void {
    this.noteUnflushedLoss(node);
    this.cluster.kill(node, true);
  }

  noteLayout(): void {
    const { view } = this;
    for (const [partition, members] of this.#unharmed.entries())
      for (const member of members) if (!view.isVoter(partition, member)) members.delete(member);
    for (const node of this.living) {
      const { layout } = node.api;
      const before = Math.min(this.#versions.get(node) ?? 0, view.layout.version);
      const isAlone = (set: readonly number[]): boolean =>
        set.every((member) => member === node.member.number);
      // A node whose store has gone back to a layout with sole copies may lose new writes, too, as the manual says.
      if (layout.version >= before) this.#versions.set(node, layout.version);
      else if (this.harmed.has(node) && layout.replicaSets.some(isAlone)) {
        this.#lastLossMs = this.nowMs;
        this.#lastDisasterMs = this.nowMs;
      }
    }
  }

  /** Begins an operation at any level. It never ends if the node is killed first. */
  submit(
    node: RunningNode,
    operation: Operation,
    options: Partial<OperationOptions>,
    done: (outcome: Outcome) => void,
  ): void {
    const level = this.random.oneOf(["ONE", "LOCAL_QUORUM", "QUORUM"] as const);
    this.cluster.submit(
      node,
      operation,
      { consistency: { level }, isSloppy: this.random.chance(0.1), ...options },
      done,
    );
  }

  /** Runs an operation at `ALL` through any node, and throws unless its outcome is of this kind. */
  demand<Kind extends Outcome["kind"]>(kind: Kind, operation: Operation): Extract<Outcome, { kind: Kind }> {
    const node = this.random.oneOf(this.living);
    const outcome = this.cluster.execute(node, operation, { consistency: { level: "ALL" } });
    if (outcome.kind === kind) return outcome as Extract<Outcome, { kind: Kind }>;
    throw new Error(
      `${node.member.nodeId} refuses a ${operation.kind}: ${outcome.kind === "failed" ? outcome.message : outcome.kind}`,
    );
  }
}

function isCaughtUp({ partitionsUnconfirmed, state }: NodeStatus): boolean {
  return state === "READY" && partitionsUnconfirmed === 0;
}
