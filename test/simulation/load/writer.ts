/**
 * A client that never stops. It does not wait for answers and repeats nothing, so the cluster gets the same rate whatever happens to it. Most of its
 * keys are new and ascending, as those of a queue or a time series are: a walk through a partition always finds more rows ahead of it.
 */
import { DataType } from "../../../src/crdt/index.js";
import type { Action, Operation, OperationOptions } from "../../../src/replication/index.js";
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
  overwrites: (count) => putOf(`hot${count % HOT_KEYS}`, `v${count}`),
  counter: () => update(DataType.counter, "hits", { kind: "increment", amount: 1 }),
  reads: (count) => getOf(`hot${count % HOT_KEYS}`),
} satisfies Record<string, (count: number) => Operation>;

type Habit = keyof typeof HABITS;

export class Writer {
  readonly habits: readonly Habit[];
  /** The keys of the series whose puts were acknowledged, in that order. Nothing overwrites or removes them. */
  readonly acknowledged: string[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  readonly #everyMs: number;
  readonly #nodes: () => readonly RunningNode[];
  readonly #counts = new Map<Habit, number>();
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
      requestId: (++this.#sent).toString(16).padStart(32, "0"),
      isSloppy: operation.kind === "put" && this.#random.chance(0.2),
    };
    this.#cluster.submit(node, operation, options, ({ kind }) => {
      if (habit === "series" && kind === "written") this.acknowledged.push(numbered("series", count));
    });
  }
}
