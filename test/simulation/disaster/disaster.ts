/**
 * A small cluster that loses more than it is built for: any number of disks and members, in the middle of copies and moves. The seeds of
 * `atoll sim` never do that, because most of their promises would not hold.
 *
 * Once the dead are removed, all other nodes must become ready and show the same. Each takes writes and changes of the layout, and clears away
 * what the disaster has left. Each client checks promises of its own.
 */
import { withKnobs } from "../../../src/runtime/index.js";
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { NodeOwner } from "../../../src/simulator/cluster/cluster-processes.js";
import { type RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import { drawKnobs } from "../../../src/simulator/plan/draw-knobs.js";
import { change } from "../moving.js";
import { Counters, Overwrites, SetMembers } from "./busy-keys.js";
import { Backups, Sessions, Watcher } from "./followers.js";
import { type DiskCopy, FAMILIES, FAMILIES_IN_TURN, isLoss, type Stage } from "./happenings.js";
import { checkLeftovers } from "./leftovers.js";
import { ExpiringKeys, NewKeys } from "./new-keys.js";
import { Operator } from "./operator.js";
import { QuorumKeys } from "./quorum-keys.js";
import { type Client, Scene } from "./scene.js";
import { Users } from "./users.js";

const SHAPES: readonly { regions: string[]; nodesPerRegion: number; cores?: number }[] = [
  ...[2, 3, 3, 4, 5].map((nodesPerRegion) => ({ regions: ["eu"], nodesPerRegion })),
  { regions: ["eu", "us"], nodesPerRegion: 2 },
  { regions: ["eu", "us", "ap"], nodesPerRegion: 1 },
  { regions: ["eu", "us"], nodesPerRegion: 3 },
  ...[3, 4].map((nodesPerRegion) => ({ regions: ["eu"], nodesPerRegion, cores: 2 })),
];
/** With these, a partition takes some seconds to copy. */
const SMALL_PAGES = { "copy-page-entries": 3, "catch-up-page-rows": 3, "catch-up-page-pointers": 4 };
const SHORT_LOGS = { requestIdWindowMs: 5_000, maxHintWindowMs: 10_000 };
const PAUSES_MS = [50, 300, 700, 1_500, 4_000, 9_000];
const WRITE_EVERY_MS = 200;
const REMOVED_WITHIN_MS = 60_000;
const RECOVERY_MS = 40_000;
/** With small pages, a copy from another region takes minutes after a long run. */
const READY_WITHIN_MS = 600_000;
/** Rows that only a repaired store has reach the others within this time after the last announcement, and the next damaged row heals as soon. */
const SPREAD_MS = 30_000;

/** Returns the kinds of clients that had a result which a promise binds. Throws if a promise breaks, with the events of the run. */
export function runDisaster(seed: number): string[] {
  // With these two limits small, a call may fail at rest, and a repaired store takes many minutes to settle.
  const {
    announcements,
    "link-queue-bytes": queueBytes,
    ...knobs
  } = drawKnobs(new SeededRandom(seed).split("knobs"));
  return withKnobs({ ...SMALL_PAGES, ...knobs }, () => {
    const disaster = new Disaster(seed);
    try {
      return disaster.run();
    } catch (cause) {
      throw new Error(`seed ${seed}: ${String(cause)}\n${disaster.operator.events.join("; ")}`, { cause });
    }
  });
}

class Disaster implements Stage {
  readonly scene: Scene;
  readonly operator: Operator;
  readonly copies = new Map<RunningNode, DiskCopy[]>();
  readonly #random: SeededRandom;
  readonly #cluster: SimulatedCluster;
  /** Each loss waits until the cluster has recovered from the one before. */
  readonly #isOneAtATime: boolean;
  readonly #newKeys: NewKeys;
  readonly #clients: Client[];

  constructor(seed: number) {
    this.#random = new SeededRandom(seed).split("disaster");
    this.#isOneAtATime = this.#random.chance(0.3);
    const shape = this.#random.oneOf(SHAPES);
    const options = {
      ...shape,
      replicas: this.#random.oneOf(this.#isOneAtATime ? [2, 3, 3, 3] : [1, 2, 2, 3, 3]),
      partitions: this.#random.oneOf([1, 2, 4]),
      waiting: shape.nodesPerRegion > 2 ? this.#random.oneOf([[], ["eu-3"]]) : [],
      settings: {
        catchUpBytesPerSecond: this.#random.oneOf([40_000, 200_000]),
        fsync: this.#random.oneOf(["always", "always", "always", "interval"] as const),
        ...this.#random.oneOf([{}, SHORT_LOGS]),
        ...this.#random.oneOf([{}, { rowCacheBytes: 0 }]),
      },
    };
    const owner: NodeOwner = {
      ended: () => undefined,
      startFailed: (node, error) => this.operator.failedStarts.set(node, error),
    };
    this.#cluster = SimulatedCluster.ready({ seed, owner, ...options });
    const scene = new Scene(this.#cluster, this.#random, options.settings.fsync === "always");
    this.scene = scene;
    this.operator = new Operator(scene);
    this.operator.events.push(JSON.stringify(options));
    this.#newKeys = new NewKeys(scene);
    // Reads repair rows, and so they hide some faults. Each kind of client is therefore left out of half of the runs.
    const others = [Backups, Watcher, Sessions, Counters, Overwrites, SetMembers, ExpiringKeys, Users].filter(
      () => this.#random.chance(0.5),
    );
    this.#clients = [
      this.#newKeys,
      new QuorumKeys(scene),
      ...others.map((Kind) => new Kind(scene, this.#newKeys)),
    ];
  }

  run(): string[] {
    this.#writeEarlyRows();
    if (this.#random.chance(0.3)) this.#handOver();
    this.#strike();
    if (!this.#removeAllDead()) return [];
    this.writeFor(8_000);
    // Votes that were left behind may have made a member of a newcomer that has given up.
    if (!this.#removeAllDead()) return [];
    this.operator.buryStranded();
    this.#waitUntilReady();
    // A rotten row heals only once it is found, and the read that finds it may fail.
    this.#cluster.digests();
    if (this.scene.hasRot) for (const { api } of this.scene.living) api.repair(true, () => undefined);
    this.#letRowsSpread();
    const difference = this.#cluster.difference();
    if (difference !== undefined) throw new Error(difference);
    if (this.scene.mayHaveLostIncarnations) return [];
    const bound = this.#clients.filter((client) => client.check() > 0);
    this.#checkAlarms();
    // A late join may have left a member that never started. Members that have forgotten their votes would wait for its answer.
    this.#removeAllDead();
    this.#checkWorking();
    checkLeftovers(this.scene);
    return bound.map((client) => client.constructor.name);
  }

  #strike(): void {
    // A few kinds of events that follow each other closely reach states that an even mix seldom does.
    const families = [...(this.#isOneAtATime ? FAMILIES_IN_TURN : FAMILIES), ...FAMILIES].slice(
      0,
      this.#random.oneOf([2, 3, 4, 8]),
    );
    const kinds = families.map((family) => this.#random.oneOf(family));
    const pausesMs = PAUSES_MS.slice(0, this.#random.oneOf([3, PAUSES_MS.length]));
    const events = 2 + this.#random.below(this.#random.oneOf(this.#isOneAtATime ? [3, 9] : [9, 9, 24]));
    for (let left = events; left > 0 && this.scene.living.length > 0; left--) {
      const [name, happen] = this.#random.oneOf(kinds);
      if (this.#isOneAtATime && isLoss(name) && !this.#recover()) return;
      const node = this.#random.oneOf(this.scene.living);
      this.operator.note(node, name);
      this.#copyDisks();
      happen(node, this);
      this.writeFor(this.#random.oneOf(pausesMs));
    }
  }

  /** Waits until the first moment at which all members are ready, if that comes soon. Returns false if the cluster needs a backup. */
  #recover(): boolean {
    if (!this.#removeAllDead()) return false;
    for (const endMs = this.scene.nowMs + RECOVERY_MS; !this.scene.isAllReady && this.scene.nowMs < endMs;)
      this.writeFor(WRITE_EVERY_MS);
    return this.scene.living.length > 0;
  }

  #copyDisks(): void {
    for (const node of this.scene.living)
      this.copies.set(node, [...(this.copies.get(node) ?? []), node.host.disk.snapshot()]);
  }

  /** Returns false if the cluster has refused that, and some partition has no living replica. Then it needs a backup. */
  #removeAllDead(): boolean {
    for (const endMs = this.scene.nowMs + REMOVED_WITHIN_MS; this.scene.nowMs < endMs; this.writeFor(1_000)) {
      if (this.scene.living.length === 0) return false;
      if (this.operator.deadMembers.length === 0) return true;
      this.operator.removeDead(this.#random.oneOf(this.scene.living));
    }
    const isLiving = (number: number): boolean =>
      this.scene.living.some(({ member }) => member.number === number);
    if (this.scene.view.layout.replicaSets.some((set) => !set.some(isLiving))) return false;
    throw new Error(`${this.operator.deadMembers} cannot be removed`);
  }

  /** The first copies of the disks are from before the deletes. */
  #writeEarlyRows(): void {
    this.#newKeys.putEarlyRows();
    this.writeFor(1_000);
    this.#copyDisks();
    this.#newKeys.deleteSomeEarlyRows();
    // With short logs, the writers of these rows are then forgotten.
    for (const node of this.#random.chance(0.3) ? this.#cluster.nodes : []) {
      this.#cluster.stop(node);
      this.#cluster.start(node);
    }
    this.#cluster.runFor(this.#random.oneOf([2_000, 20_000]));
    this.#waitUntilReady();
    for (const client of this.#clients) client.prepare?.();
  }

  /** One node becomes a former owner, whose incarnation goes on. Removals may give it its partitions back. */
  #handOver(): void {
    const node = this.#random.oneOf(this.scene.living);
    this.operator.note(node, "hands its partitions over");
    for (const capacity of [0, 1]) {
      const capacities = new Map(this.scene.living.map(({ member }) => [member.nodeId, 100]));
      this.operator.apply(node, { capacities: capacities.set(node.member.nodeId, capacity) });
      this.writeFor(1_000);
      this.#waitUntilReady();
    }
  }

  readonly writeFor = (ms: number): void => {
    for (
      const endMs = this.scene.nowMs + ms;
      this.scene.nowMs < endMs;
      this.operator.runFor(Math.min(WRITE_EVERY_MS, ms))
    ) {
      const running = this.scene.living.filter(({ isUp }) => isUp);
      if (running.length > 0) for (const client of this.#clients) client.step(this.#random.oneOf(running));
    }
  };

  #waitUntilReady(): void {
    const problems = (): string[] =>
      this.scene.living.flatMap(({ api, member }) => {
        const { layoutVersion, reason, state } = api.status();
        const { moves, version } = this.scene.view.layout;
        if (state === "READY" && layoutVersion === version && moves === undefined) return [];
        return `${member.nodeId} is ${state} in layout ${layoutVersion} with ${moves?.length ?? 0} moves: ${reason}`;
      });
    for (const endMs = this.scene.nowMs + READY_WITHIN_MS; problems().length > 0; this.operator.runFor(1_000))
      if (this.scene.nowMs > endMs) throw new Error(problems().join("; "));
  }

  /** A ready node may still fetch what it has missed, and with small pages a full sync from another region takes a minute. */
  #letRowsSpread(): void {
    const latestMs = this.scene.nowMs + READY_WITHIN_MS;
    const mended = (): number => this.#cluster.total("rows_announced") + this.#cluster.total("rows_healed");
    for (let endMs = this.scene.nowMs + SPREAD_MS; this.scene.nowMs < Math.min(endMs, latestMs);) {
      const before = mended();
      this.operator.runFor(1_000);
      if (mended() > before) endMs = this.scene.nowMs + SPREAD_MS;
      if (this.scene.living.some(({ api }) => api.status().catchUp.partitions > 0))
        endMs = Math.max(endMs, this.scene.nowMs + 1);
    }
  }

  #checkAlarms(): void {
    const { scene } = this;
    if (!scene.hasRot && this.#cluster.total("rows_lost") > 0)
      throw new Error("rows are lost, and none has rotted");
    const isAllKept = scene.partitions.every((partition) => scene.hasUnharmedReplica(partition));
    for (const node of scene.living)
      if ((node.api.counters().sole_copies_damaged ?? 0) > 0 && (isAllKept || !scene.harmed.has(node)))
        throw new Error(`${node.member.nodeId} reports sole copies that it has not lost`);
  }

  #checkWorking(): void {
    const cluster = this.#cluster;
    for (const { member } of this.scene.living) {
      const { nodeId } = member;
      const outcomes = [
        cluster.put(nodeId, nodeId, "v", { consistency: { level: "ALL" } }),
        cluster.delete(nodeId, nodeId),
        change(cluster, nodeId, { kind: "stage", edit: { replicasPerRegion: 2 } }),
      ];
      for (const outcome of outcomes)
        if (outcome.kind === "failed") throw new Error(`${nodeId} refuses: ${outcome.message}`);
    }
  }
}
