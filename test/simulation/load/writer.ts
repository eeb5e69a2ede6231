/**
 * A client that never stops. It does not wait for answers and repeats nothing, so the cluster gets the same rate whatever happens to it. Most of its
 * keys are new and ascending, as those of a queue or a time series are: a walk through a partition always finds more rows ahead of it.
 */
import { DataType } from "../../../src/crdt/index.js";
import type {
  Action,
  KeyWrite,
  Operation,
  OperationOptions,
  Outcome,
} from "../../../src/replication/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/seeded-random.js";
import {
  deleteOf,
  getOf,
  putOf,
  type RunningNode,
  type SimulatedCluster,
} from "../../../src/simulator/index.js";
import { BUCKET } from "../../../src/simulator/plan/operations.js";
import { oneOf } from "../steady-clients.js";

const VALUE = "v".repeat(100);
const HOT_KEYS = 8;
/** A queue's entry is deleted so many entries after it was put. */
const QUEUE_LENGTH = 20;
const CLEARED_AT = 100;
const TTL_MS = 2_000;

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
  overwrites: (count) => putOf(`hot${count % HOT_KEYS}`, `v${count}`),
  counter: () => update(DataType.counter, "hits", { kind: "increment", amount: 1 }),
  reads: (count) => getOf(`hot${count % HOT_KEYS}`),
} satisfies Record<string, (count: number) => Operation>;

type Habit = keyof typeof HABITS;

export class Writer {
  readonly habits: readonly Habit[];
  /** The keys of the series whose puts were acknowledged, in that order. Nothing overwrites or removes them. */
  readonly acknowledged: string[] = [];
  /** Hears of the failures of calls that begin while it is set. */
  onFailure: ((what: string) => void) | undefined;
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  readonly #everyMs: number;
  readonly #nodes: () => readonly RunningNode[];
  readonly #counts = new Map<Habit, number>();
  /** The keys of the queue whose deletes were acknowledged after their puts. */
  readonly #deleted: string[] = [];
  readonly #queued = new Set<string>();
  #increments = 0;
  #sent = 0;
  #isOn = true;

  /** @param nodes those that it may ask now */
  constructor(
    cluster: SimulatedCluster,
    random: SeededRandom,
    perSecond: number,
    nodes: () => readonly RunningNode[],
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#everyMs = 1_000 / perSecond;
    this.#nodes = nodes;
    const all = Object.keys(HABITS) as Habit[];
    this.habits = all.filter((habit) => habit === "series" || random.chance(0.4));
    this.#goOn();
  }

  stop(): void {
    this.#isOn = false;
  }

  /** Throws unless the first replica of each key holds what was acknowledged. */
  check(): void {
    const cluster = this.#cluster;
    const isHeld = (key: string): boolean =>
      cluster.held(cluster.replicasOf(key)[0] ?? "", key).includes(VALUE);
    const lost = this.acknowledged.find((key) => !isHeld(key));
    if (lost !== undefined) throw new Error(`${lost} is lost`);
    const back = this.#deleted.find(isHeld);
    if (back !== undefined) throw new Error(`${back} is back`);
    const address = { type: DataType.counter, bucket: BUCKET, key: Buffer.from("hits") };
    const read = cluster.execute(oneOf(this.#random, this.#nodes()), { kind: "get", address, element: [] });
    const hits = read.kind === "counter" ? Number(read.value) : 0;
    if (hits < this.#increments || hits > (this.#counts.get("counter") ?? 0))
      throw new Error(`the counter shows ${hits} after ${this.#increments} acknowledged increments`);
  }

  #goOn(): void {
    if (!this.#isOn) return;
    const nodes = this.#nodes();
    if (nodes.length > 0) this.#ask(oneOf(this.#random, nodes), oneOf(this.#random, this.habits));
    this.#cluster.world.time.schedule(this.#everyMs * this.#random.between(0.5, 1.5), () => this.#goOn());
  }

  #ask(node: RunningNode, habit: Habit): void {
    const count = this.#counts.get(habit) ?? 0;
    this.#counts.set(habit, count + 1);
    const operation = HABITS[habit](count);
    const options: Partial<OperationOptions> = {
      requestId: `f${(++this.#sent).toString(16).padStart(31, "0")}`,
      isSloppy: operation.kind === "put" && this.#random.chance(0.2),
    };
    const key = "address" in operation ? operation.address.key.toString() : "";
    const [onFailure, wasQueued] = [this.onFailure, this.#queued.delete(key)];
    this.#cluster.submit(node, operation, options, (outcome: Outcome) => {
      if (outcome.kind === "failed") onFailure?.(`${habit} at ${node.member.nodeId}: ${outcome.message}`);
      else if (habit === "series") this.acknowledged.push(key);
      else if (habit === "counter") this.#increments++;
      else if (habit === "queue" && operation.kind === "put") this.#queued.add(key);
      else if (wasQueued) this.#deleted.push(key);
    });
  }
}
