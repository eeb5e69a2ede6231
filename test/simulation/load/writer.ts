/**
 * A client that never stops. It does not wait for answers and repeats only increments, so the cluster gets about the same rate whatever happens to it. Most of its
 * keys are new and ascending, as those of a queue or a time series are: a walk through a partition always finds more rows ahead of it.
 */
import { VersionVector } from "../../../src/causality/index.js";
import { DataType } from "../../../src/crdt/index.js";
import type {
  Action,
  Failure,
  KeyWrite,
  Operation,
  OperationOptions,
} from "../../../src/replication/index.js";
import { deleteOf, getOf, putOf, type RunningNode } from "../../../src/simulator/index.js";
import { BUCKET } from "../../../src/simulator/plan/operations.js";
import { anyLiveNode, type Scene } from "./scene.js";

const VALUE = "v".repeat(100);
const HOT_KEYS = 8;
/** A queue's entry is deleted so many entries after it was put. */
const QUEUE_LENGTH = 20;
const CLEARED_AT = 100;
const TTL_MS = 2_000;
/** It stands for the largest value, and is larger than a page of a catch-up. */
const LARGE_VALUE = "v".repeat(16 * 1_024);
const LARGE_EVERY = 20;
/** More than a small write takes on a line between regions. */
const WRITE_BYTES = 300;
/** Both are well within the time for which request ids are remembered. */
const REPEATED_AFTER_MS = [2_000, 8_000];

export const GET_HITS: Operation = {
  kind: "get",
  address: { type: DataType.counter, bucket: BUCKET, key: Buffer.from("hits") },
  element: [],
};

function numbered(prefix: string, count: number): string {
  return prefix + String(count).padStart(7, "0");
}

function update(type: DataType, key: string, action: Action): Operation {
  const address = { type, bucket: BUCKET, key: Buffer.from(key) };
  return { kind: "update", address, changes: [{ path: [], action }] };
}

/** Each gives its next operation, from how many it has given. */
const HABITS = {
  series: (count) => putOf(numbered("series", count), VALUE),
  queue: (count) =>
    count % 2 === 0 || count < QUEUE_LENGTH
      ? putOf(numbered("queue", count), VALUE)
      : deleteOf(numbered("queue", count + 1 - QUEUE_LENGTH)),
  cache: (count) => ({ ...putOf(numbered("cache", count), VALUE), ttlMs: TTL_MS }) as Operation,
  members: (count) =>
    update(DataType.set, "members", {
      kind: count % 3 === 2 ? "remove-members" : "add-members",
      members: [Buffer.from(numbered("m", count % 3 === 2 ? count - 2 : count))],
    }),
  clears: (count) =>
    count % CLEARED_AT === CLEARED_AT - 1
      ? update(DataType.set, "cleared", { kind: "clear" })
      : update(DataType.set, "cleared", {
          kind: "add-members",
          members: [Buffer.from(numbered("m", count))],
        }),
  batches: (count) => ({
    kind: "batch",
    writes: ["a", "b"].map((part) => putOf(numbered("{t}batch", count) + part, "v") as KeyWrite),
  }),
  files: (count) => putOf(numbered("file", count), count % LARGE_EVERY === 0 ? LARGE_VALUE : VALUE),
  overwrites: (count) => putOf(`hot${count % HOT_KEYS}`, `v${count}`),
  counter: () => update(DataType.counter, "hits", { kind: "increment", amount: 1 }),
  reads: (count) => getOf(`hot${count % HOT_KEYS}`),
} satisfies Record<string, (count: number) => Operation>;

type Habit = keyof typeof HABITS;

/** A put of the series that was acknowledged. Nothing overwrites or removes it. */
export interface Put {
  readonly key: string;
  /** How many puts of the series were sent before it. */
  readonly count: number;
  readonly partition: number;
  /** Whether copies on other nodes counted for its level. Reads may then miss it for a while. */
  readonly hasCopies: boolean;
  /** The token of its session, if it had one. */
  readonly seen: VersionVector | undefined;
}

export class Writer {
  readonly habits: readonly Habit[];
  /** In the order of their answers. */
  readonly acknowledged: Put[] = [];
  /** The keys of the queue whose deletes were acknowledged after their puts. */
  readonly deleted: string[] = [];
  /** How many increments were acknowledged. */
  increments = 0;
  /** Hears of the failures of calls that begin while it is set. */
  onFailure: ((failure: Failure, call: string) => void) | undefined;
  readonly #scene: Pick<Scene, "cluster" | "nodes" | "random">;
  readonly #perSecond: number;
  readonly #counts = new Map<Habit, number>();
  readonly #queued = new Set<string>();
  #sent = 0;
  #isOn = true;

  constructor(scene: Pick<Scene, "cluster" | "nodes" | "random">, perSecond: number) {
    this.#scene = scene;
    this.#perSecond = perSecond;
    const all = Object.keys(HABITS) as Habit[];
    this.habits = all.filter((habit) => habit === "series" || scene.random.chance(0.4));
    this.#goOn();
  }

  get seriesSent(): number {
    return this.#counts.get("series") ?? 0;
  }

  /** Repetitions do not count. */
  get incrementsSent(): number {
    return this.#counts.get("counter") ?? 0;
  }

  /** More than its writes take on a line between regions. */
  get bytesPerSecond(): number {
    const share = this.habits.includes("files") ? 1 / (this.habits.length * LARGE_EVERY) : 0;
    return Math.ceil(this.#perSecond * (WRITE_BYTES + share * LARGE_VALUE.length));
  }

  stop(): void {
    this.#isOn = false;
  }

  /** Throws unless the first replica of each key holds what was acknowledged. */
  check(): void {
    const { cluster, nodes, random } = this.#scene;
    const isHeld = (key: string): boolean =>
      cluster.held(cluster.replicasOf(key)[0] ?? "", key).includes(VALUE);
    const lost = this.acknowledged.find(({ key }) => !isHeld(key));
    if (lost !== undefined) throw new Error(`${lost.key} is lost`);
    const back = this.deleted.find(isHeld);
    if (back !== undefined) throw new Error(`${back} is back`);
    const read = cluster.execute(random.oneOf(nodes), GET_HITS);
    const hits = read.kind === "counter" ? Number(read.value) : 0;
    if (hits < this.increments || hits > this.incrementsSent)
      throw new Error(`the counter shows ${hits}, not ${this.increments} to ${this.incrementsSent}`);
  }

  #goOn(): void {
    if (!this.#isOn) return;
    const { cluster, random } = this.#scene;
    const node = anyLiveNode(this.#scene);
    if (node !== undefined) this.#ask(node, random.oneOf(this.habits));
    cluster.world.time.schedule((1_000 / this.#perSecond) * random.between(0.5, 1.5), () => this.#goOn());
  }

  #ask(node: RunningNode, habit: Habit): void {
    const { cluster, random } = this.#scene;
    const count = this.#counts.get(habit) ?? 0;
    this.#counts.set(habit, count + 1);
    const operation = HABITS[habit](count);
    const options: Partial<OperationOptions> = {
      requestId: `f${(++this.#sent).toString(16).padStart(31, "0")}`,
      isSloppy: operation.kind === "put" && random.chance(0.2),
      session: habit === "series" && random.chance(0.3) ? new VersionVector() : undefined,
    };
    if (habit === "counter") return this.#increment(node, operation, options);
    const key = "address" in operation ? operation.address.key.toString() : "";
    const [onFailure, wasQueued] = [this.onFailure, this.#queued.delete(key)];
    cluster.submit(node, operation, options, (outcome) => {
      if (outcome.kind === "failed") onFailure?.(outcome, `${habit} at ${node.member.nodeId}`);
      if (outcome.kind !== "written") return;
      const hasCopies = outcome.fallbackAcks > 0;
      if (habit === "series")
        this.acknowledged.push({
          key,
          count,
          partition: cluster.partitionOf(key),
          hasCopies,
          seen: outcome.seen,
        });
      else if (habit === "queue" && operation.kind === "put" && !hasCopies) this.#queued.add(key);
      else if (wasQueued) this.deleted.push(key);
    });
  }

  /** An increment that has no good answer after a while is repeated at any node, and so are some that have one. Each must count once. */
  #increment(node: RunningNode, operation: Operation, options: Partial<OperationOptions>): void {
    const { cluster, random } = this.#scene;
    let isCounted = false;
    const send = (to: RunningNode, isRetry: boolean): void => {
      const onFailure = this.onFailure;
      cluster.submit(to, operation, { ...options, isRetry }, (outcome) => {
        if (outcome.kind === "failed") return onFailure?.(outcome, `counter at ${to.member.nodeId}`);
        if (!isCounted) this.increments++;
        isCounted = true;
      });
    };
    send(node, false);
    for (const afterMs of REPEATED_AFTER_MS)
      cluster.world.time.schedule(afterMs, () => {
        const other = this.#isOn && (!isCounted || random.chance(0.1)) && anyLiveNode(this.#scene);
        if (other) send(other, true);
      });
  }
}
