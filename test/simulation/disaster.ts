/**
 * A small cluster that loses more than it is built for: any number of disks and members, in the middle of copies and moves. The seeds of
 * `atoll sim` never do that, because most of their promises would not hold. These still must:
 *
 * - Once the dead are removed, all other nodes become ready, and all show the same. Each takes writes and changes of the layout, and purges the
 *   tombstones that are not ahead of its clock.
 * - A put or delete that began after the last loss and was acknowledged stays.
 * - So do the writes from before all losses, where one replica of their partition has lasted unharmed.
 */
import type { LayoutRequest } from "../../src/node/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { SeededRandom } from "../../src/runtime/simulated/index.js";
import {
  deleteOf,
  putOf,
  type RunningNode,
  SimulatedCluster,
  type Typed,
} from "../../src/simulator/index.js";
import { type LayoutEdit, type LayoutView, viewOf } from "../../src/topology/index.js";
import { rowsOf } from "./inspected.js";
import { change } from "./moving.js";

const SHAPES = [
  ...[2, 3, 3, 4, 5].map((nodesPerRegion) => ({ regions: ["eu"], nodesPerRegion })),
  { regions: ["eu", "us"], nodesPerRegion: 2 },
  { regions: ["eu", "us", "ap"], nodesPerRegion: 1 },
];
/** With these, a partition takes some seconds to copy. */
const SMALL_PAGES = { "copy-page-entries": 3, "catch-up-page-rows": 3, "catch-up-page-pointers": 4 };
const EARLY_ROWS = 40;
const VALUE = "x".repeat(1_000);
const SHORT_LOGS = { requestIdWindowMs: 5_000, maxHintWindowMs: 10_000 };
const PAUSES_MS = [50, 300, 700, 1_500, 4_000, 9_000];
const WRITE_EVERY_MS = 200;
const REMOVED_WITHIN_MS = 60_000;
const READY_WITHIN_MS = 200_000;
/** Rows that only a repaired store has reach the others in this time. */
const SPREAD_MS = 30_000;

interface Key {
  readonly name: string;
  readonly type: Typed;
  /** Undefined for a key that all replicas had before the first event. */
  readonly putAtMs: number | undefined;
  /** Undefined while the last write is not acknowledged. */
  isThere: boolean | undefined;
  context?: Buffer;
}

/** Returns how many keys were bound to a state. Throws if a promise breaks, with the events of the run. */
export function runDisaster(seed: number): number {
  return withKnobs(SMALL_PAGES, () => {
    const disaster = new Disaster(seed);
    try {
      return disaster.run();
    } catch (cause) {
      throw new Error(`seed ${seed}: ${String(cause)}\n${disaster.events.join("; ")}`, { cause });
    }
  });
}

class Disaster {
  readonly events: string[] = [];
  readonly #random: SeededRandom;
  readonly #cluster: SimulatedCluster;
  readonly #keys: Key[] = [];
  readonly #dead = new Set<RunningNode>();
  /** By partition, the members that have held it all along and have lost nothing. */
  readonly #unharmed: Set<number>[];
  readonly #earlyStores = new Map<RunningNode, ReturnType<RunningNode["host"]["disk"]["snapshot"]>>();
  #lastLossMs = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed).split("disaster");
    const shape = this.#pick(SHAPES);
    const options = {
      ...shape,
      replicas: this.#pick([1, 2, 2, 3, 3]),
      partitions: this.#pick([1, 2, 4]),
      waiting: shape.nodesPerRegion > 2 ? this.#pick([[], ["eu-3"]]) : [],
      settings: { catchUpBytesPerSecond: this.#pick([40_000, 200_000]), ...this.#pick([{}, SHORT_LOGS]) },
    };
    this.events.push(JSON.stringify(options));
    this.#cluster = SimulatedCluster.ready({ seed, ...options });
    this.#unharmed = this.#cluster.layout.replicaSets.map((set) => new Set(set));
  }

  run(): number {
    this.#writeEarlyRows();
    // A few kinds of events that follow each other closely reach states that an even mix seldom does.
    const kinds = Array.from({ length: this.#pick([3, 4, 8]) }, () =>
      this.#pick(Object.entries(this.#happenings)),
    );
    const pausesMs = PAUSES_MS.slice(0, this.#pick([3, PAUSES_MS.length]));
    for (let left = 2 + this.#random.below(9); left > 0 && this.#living.length > 0; left--) {
      const [name, happen] = this.#pick(kinds);
      const node = this.#pick(this.#living);
      this.#note(node, name);
      happen(node);
      this.#writeFor(this.#pick(pausesMs));
    }
    if (!this.#removeAllDead()) return 0;
    this.#writeFor(8_000);
    this.#waitUntilReady();
    // A rotten row heals only once it is found, and the read that finds it may fail.
    this.#cluster.digests();
    this.#runFor(SPREAD_MS);
    const boundKeys = this.#keys.filter((key) => this.#check(key)).length;
    this.#checkWorking();
    return boundKeys;
  }

  readonly #happenings: Record<string, (node: RunningNode) => void> = {
    "loses its disk": (node) => this.#harm(node, () => node.host.disk.wipe()),
    "loses a table": (node) => this.#harm(node, () => node.host.disk.loseTableNoticed()),
    "is repaired": (node) => this.#harm(node, () => node.host.disk.findDamage()),
    "has rotten records": (node) =>
      this.#harm(node, () => {
        for (let left = 8; left > 0; left--)
          node.host.disk.flipBit((key) => /^[kpr]/.test(key.toString("latin1")));
      }),
    "gets an old store": (node) => {
      const store = this.#earlyStores.get(node);
      if (store !== undefined && node.host.disk.hasMarkSince(store))
        this.#harm(node, () => node.host.disk.rollback(store, "store"));
    },
    dies: (node) => {
      if (this.#living.length === 1) return;
      this.#noteLoss(node);
      this.#bury(node);
    },
    restarts: (node) => {
      this.#cluster.kill(node, true);
      this.#writeFor(this.#pick([1, 4_000]));
      this.#cluster.start(node);
    },
    "is cut off": (node) => {
      this.#cluster.isolate(node.member.nodeId);
      this.#cluster.world.time.schedule(5_000, () => this.#cluster.healAll());
    },
    "removes the dead": (node) => this.#removeDead(node),
    "aborts a move": (node) => this.#change(node, { kind: "abort" }),
    "begins a move": (node) => {
      const { nodeId } = this.#pick(this.#living).member;
      const edit = this.#pick<LayoutEdit>([
        { capacities: new Map([[nodeId, this.#pick([0, 3])]]) },
        { leaving: [nodeId] },
        { replicasPerRegion: this.#pick([1, 2, 3]) },
      ]);
      this.#change(node, { kind: "stage", edit }, () =>
        this.#change(node, { kind: "apply", version: undefined }),
      );
    },
  };

  get #living(): RunningNode[] {
    return this.#cluster.nodes.filter((node) => !this.#dead.has(node));
  }

  /** The latest layout of the living. A later one may be lost with all disks that had it. */
  get #view(): LayoutView {
    const layouts = this.#living.map(({ api }) => api.layout).sort((a, b) => b.version - a.version);
    return viewOf(layouts[0] ?? this.#cluster.layout);
  }

  get #deadMembers(): string[] {
    const view = this.#view;
    return [...this.#dead].flatMap(({ member }) => view.memberByNumber(member.number)?.nodeId ?? []);
  }

  get #nowMs(): number {
    return this.#cluster.world.time.nowMs;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }

  #note({ member }: RunningNode, what: string): void {
    this.events.push(`${Math.round(this.#nowMs)} ${member.nodeId} ${what}`);
  }

  #noteLoss({ member }: RunningNode): void {
    this.#lastLossMs = this.#nowMs;
    for (const members of this.#unharmed) members.delete(member.number);
  }

  #harm(node: RunningNode, damage: () => void): void {
    const view = this.#view;
    this.#noteLoss(node);
    if (view.memberByNumber(node.member.number) === undefined) return this.#bury(node);
    this.#cluster.kill(node, true);
    damage();
    this.#cluster.start(node);
  }

  #bury(node: RunningNode): void {
    this.#cluster.kill(node);
    this.#dead.add(node);
  }

  #change(node: RunningNode, request: LayoutRequest, then?: () => void): void {
    node.api.changeLayout(request, ({ kind }) => {
      if (kind !== "changed") return;
      this.#note(node, `made layout ${node.api.layout.version} (${request.kind})`);
      then?.();
    });
  }

  #removeDead(node: RunningNode): void {
    const nodeIds = this.#deadMembers;
    if (nodeIds.length === 0) return;
    if (this.#random.chance(0.3)) return this.#change(node, { kind: "give-up", nodeIds });
    const nodeId = this.#pick(nodeIds);
    node.api.removeMember(nodeId, ({ kind }) => {
      if (kind !== "failed") this.#note(node, `removed ${nodeId}`);
    });
  }

  /** Returns false if the cluster has refused that, and some partition has no living replica. Then it needs a backup. */
  #removeAllDead(): boolean {
    for (const endMs = this.#nowMs + REMOVED_WITHIN_MS; this.#nowMs < endMs; this.#writeFor(1_000)) {
      if (this.#living.length === 0) return false;
      if (this.#deadMembers.length === 0) return true;
      this.#removeDead(this.#pick(this.#living));
    }
    const isLiving = (number: number): boolean => this.#living.some(({ member }) => member.number === number);
    if (this.#view.layout.replicaSets.some((set) => !set.some(isLiving))) return false;
    throw new Error(`${this.#deadMembers} cannot be removed`);
  }

  /** The old stores are from before the deletes. */
  #writeEarlyRows(): void {
    const cluster = this.#cluster;
    const consistency = { level: "ALL" } as const;
    for (let row = 0; row < EARLY_ROWS; row++) {
      const key = this.#newKey(undefined);
      if (cluster.put("eu-1", key.name, VALUE, { type: key.type, consistency }).kind !== "failed")
        key.isThere = true;
    }
    for (const node of cluster.nodes) this.#earlyStores.set(node, node.host.disk.snapshot());
    for (const key of this.#keys.slice(0, EARLY_ROWS / 4)) {
      const { kind } = cluster.delete("eu-1", key.name, { type: key.type, consistency });
      key.isThere = kind === "failed" ? undefined : false;
    }
    cluster.runFor(this.#pick([2_000, 20_000]));
  }

  #newKey(putAtMs: number | undefined): Key {
    const type = this.#pick<Typed>(["register", "multi"]);
    const key = { name: `k${this.#keys.length}`, type, putAtMs, isThere: undefined };
    this.#keys.push(key);
    return key;
  }

  #writeFor(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#runFor(Math.min(WRITE_EVERY_MS, ms))) {
      const running = this.#living.filter(({ isUp }) => isUp);
      if (running.length > 0) this.#write(this.#pick(running));
    }
  }

  #write(node: RunningNode): void {
    const recent = this.#keys.filter(({ isThere, putAtMs = 0 }) => isThere && putAtMs > this.#lastLossMs);
    const isDelete = recent.length > 0 && this.#random.chance(0.2);
    const key = isDelete ? this.#pick(recent) : this.#newKey(this.#nowMs);
    const operation = isDelete ? deleteOf(key.name, key.type, key.context) : putOf(key.name, "v", key.type);
    const level = this.#pick(["ONE", "LOCAL_QUORUM", "QUORUM"] as const);
    key.isThere = undefined;
    this.#cluster.submit(
      node,
      operation,
      { consistency: { level }, isSloppy: this.#random.chance(0.1) },
      (outcome) => {
        if (outcome.kind === "written") Object.assign(key, { isThere: !isDelete, context: outcome.context });
      },
    );
  }

  /** Lets time pass, and then does for each node that has ended what its operator would do. */
  #runFor(ms: number): void {
    const cluster = this.#cluster;
    cluster.runFor(ms);
    const view = this.#view;
    for (const [partition, members] of this.#unharmed.entries())
      for (const member of members) if (!view.isVoter(partition, member)) members.delete(member);
    for (const node of this.#living) {
      const [end] = node.ends;
      if (end === undefined) continue;
      this.#note(node, `ends (${end.kind})`);
      if (end.kind === "incarnation-behind") cluster.replace(node);
      else if (end.kind === "removed") this.#bury(node);
      else if (end.kind === "second-history") this.#harm(node, () => node.host.disk.wipe());
      else throw new Error(end.message);
      node.ends.length = 0;
    }
  }

  #waitUntilReady(): void {
    const problems = (): string[] =>
      this.#living.flatMap(({ api, member }) => {
        const { layoutVersion, reason, state } = api.status();
        const { moves, version } = this.#view.layout;
        if (state === "READY" && layoutVersion === version && moves === undefined) return [];
        return `${member.nodeId} is ${state} in layout ${layoutVersion} with ${moves?.length ?? 0} moves: ${reason}`;
      });
    for (const endMs = this.#nowMs + READY_WITHIN_MS; problems().length > 0; this.#runFor(1_000))
      if (this.#nowMs > endMs) throw new Error(problems().join("; "));
  }

  #checkWorking(): void {
    const cluster = this.#cluster;
    for (const { member } of this.#living) {
      const { nodeId } = member;
      const outcomes = [
        cluster.put(nodeId, nodeId, "v", { consistency: { level: "ALL" } }),
        cluster.delete(nodeId, nodeId),
        change(cluster, nodeId, { kind: "stage", edit: { replicasPerRegion: 2 } }),
      ];
      for (const outcome of outcomes)
        if (outcome.kind === "failed") throw new Error(`${nodeId} refuses: ${outcome.message}`);
    }
    // Where all replicas have lost the last dots of a node that holds the partition no longer, rows stay ahead until that node restarts.
    const hasTombstones = (node: RunningNode): boolean =>
      rowsOf(cluster, node).some(({ tombstones, tombstonesAhead }) => tombstones > tombstonesAhead);
    for (const endMs = this.#nowMs + READY_WITHIN_MS; this.#living.some(hasTombstones); cluster.runFor(5_000))
      if (this.#nowMs > endMs) throw new Error("tombstones are never purged");
  }

  /** Returns whether the key was bound to a state. */
  #check({ isThere, name, putAtMs, type }: Key): boolean {
    const partition = this.#cluster.partitionOf(name);
    const isSafe = putAtMs === undefined ? this.#unharmed[partition]?.size !== 0 : putAtMs > this.#lastLossMs;
    const isBound = isSafe && isThere !== undefined;
    const shown = this.#living
      .filter(({ member }) => this.#view.isReplica(partition, member.number))
      .map(({ member }) => this.#cluster.held(member.nodeId, name, type).join());
    const isRight = (value: string): boolean =>
      value === shown[0] && !value.startsWith("!") && (!isBound || isThere === (value !== ""));
    if (shown.length > 0 && shown.every(isRight)) return isBound;
    const values = JSON.stringify(shown.map((value) => value.slice(0, 20)));
    throw new Error(
      `the replicas of partition ${partition} show ${values} for the ${type} ${name}, put at ${putAtMs ?? 0}`,
    );
  }
}
