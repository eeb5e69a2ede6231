/**
 * The clients of runs in which no call may fail (`Maintenance`, `Outage`, `Load`). They send requests of all kinds, and keep one watch open. At the end, the counters
 * must hold each increment once, and the watch must have shown the last value of each key.
 */
import { VersionVector } from "../../src/causality/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { Action, Failure, KeyAddress, KeyWrite, Operation } from "../../src/replication/index.js";
import type { ConsistencyLevel } from "../../src/replication/operations/consistency.js";
import type { SeededRandom } from "../../src/runtime/simulated/seeded-random.js";
import {
  deleteOf,
  getOf,
  putOf,
  type RunningNode,
  type SimulatedCluster,
} from "../../src/simulator/index.js";
import { BUCKET } from "../../src/simulator/plan/operations.js";
import { BULK_EVERY_MS, bulkKey, bulkPut } from "./bulk.js";
import { Failover } from "./failover.js";
import { rangeOf, WatchReader } from "./watch-reader.js";

const KEYS = Array.from({ length: 16 }, (_, at) => `k${at}`);
const REQUEST_EVERY_MS = 25;
const AT_ALL = { consistency: { level: "ALL" }, timeoutMs: 20_000 } as const;

interface Run {
  readonly cluster: SimulatedCluster;
  readonly random: SeededRandom;
  readonly timeoutMs: number;
  /** Whether some calls send their retries early. If a replica goes away while a retry asks it, neither attempt may be applied. */
  readonly isImpatient: boolean;
  /** Whether the clients also write large values. They send fewer other requests then, because the run is long. */
  readonly hasBulk: boolean;
  readonly levels: readonly ConsistencyLevel[];
  /** The nodes to which clients send their requests: those for a key, or all. */
  nodesFor(key?: string): readonly RunningNode[];
  /** Whether this refusal is no fault, and the call goes on at another node. */
  isSentAway(node: RunningNode, failure: Failure): boolean;
  /** Whether a call may end with this refusal. */
  isExcused?(failure: Failure): boolean;
  fail(what: string): void;
}

export class SteadyClients {
  succeeded = 0;
  readonly #run: Run;
  readonly #watch: WatchReader;
  /** By key. */
  readonly #sessions = new Map<string, VersionVector>();
  #isAsking = true;
  #rounds = 0;
  #sent = 0;
  #open = 0;
  #increments = 0;

  constructor(run: Run) {
    this.#run = run;
    this.#watch = new WatchReader(run.cluster);
  }

  begin(): void {
    this.#watch.begin(this.#anyNodeId());
    this.#keepAsking();
  }

  end(): void {
    const { cluster, fail } = this.#run;
    this.#isAsking = false;
    this.#keepWatching();
    cluster.waitUntil("all are answered", () => this.#open === 0);
    const counted = KEYS.reduce((sum, key) => sum + this.#counterOf(key), 0);
    if (counted !== this.#increments) fail(`the counters hold ${counted} of ${this.#increments} increments`);
    const last = KEYS.map((key) => [key, cluster.values(this.#anyNodeId(), key, AT_ALL)[0]]);
    this.#watch.waitFor(Object.fromEntries(last));
    this.#watch.close();
  }

  #keepAsking(): void {
    if (!this.#isAsking) return;
    this.#keepWatching();
    const { cluster, hasBulk, random } = this.#run;
    const key = random.oneOf(KEYS);
    this.#ask(key, this.#drawOperation(key));
    if (hasBulk) this.#ask(bulkKey(this.#rounds), bulkPut(this.#rounds));
    this.#rounds++;
    cluster.world.time.schedule(hasBulk ? BULK_EVERY_MS : REQUEST_EVERY_MS, () => this.#keepAsking());
  }

  /** A node that stops or leaves ends its watches. They go on at another one. */
  #keepWatching(): void {
    const watch = this.#watch;
    const reason = watch.failure?.reason;
    if (reason === "DRAINING" || reason === "NOT_READY")
      watch.failure = watch.tryToWatch(this.#anyNodeId(), watch.token) ?? watch.failure;
  }

  #ask(key: string, operation: Operation): void {
    const { cluster, fail, isExcused, isImpatient, isSentAway, levels, nodesFor, random, timeoutMs } =
      this.#run;
    const level = random.oneOf(levels);
    const isPlainPut = operation.kind === "put" && operation.condition === undefined;
    const call = new Failover(cluster, {
      operation,
      options: {
        consistency: { level },
        requestId: (++this.#sent).toString(16).padStart(32, "0"),
        timeoutMs,
        session: random.chance(0.2) ? (this.#sessions.get(key) ?? new VersionVector()) : undefined,
        isSloppy: isPlainPut && level === "LOCAL_QUORUM" && random.chance(0.5),
      },
      patienceMs: random.chance(0.2) && isImpatient ? random.between(0, 300) : timeoutMs / 3,
      pickExcept: (asked) => {
        const others = nodesFor(key).filter((node) => !asked.has(node));
        return others.length === 0 ? undefined : random.oneOf(others);
      },
      isSentAway,
      done: (outcome) => {
        this.#open--;
        if (outcome.kind === "failed" && isExcused?.(outcome) === true) return;
        if (outcome.kind === "failed" && outcome.reason !== "CONDITION_FAILED")
          return fail(`${operation.kind} of ${key} at ${level}; ${call.history.join("; ")}`);
        this.succeeded++;
        this.#increments += incrementsIn(operation);
        if (outcome.kind !== "failed" && outcome.seen !== undefined) this.#sessions.set(key, outcome.seen);
      },
    });
    this.#open++;
    call.begin();
  }

  #drawOperation(key: string): Operation {
    const { cluster, random } = this.#run;
    const update = (type: DataType, action: Action): KeyWrite => ({
      kind: "update",
      address: addressOf(type, key),
      changes: [{ path: [], action }],
    });
    const put = putOf(key, `v${this.#sent}`) as Extract<KeyWrite, { kind: "put" }>;
    const increment = update(DataType.counter, { kind: "increment", amount: 1 });
    const clear = update(DataType.set, { kind: "clear" });
    const members = [Buffer.from(`m${random.below(4)}`)];
    return random.oneOf<Operation>([
      put,
      { ...put, condition: "absent" },
      putOf(key, "w", "multi"),
      getOf(key),
      deleteOf(key),
      increment,
      update(DataType.set, { kind: "add-members", members }),
      update(DataType.set, { kind: "remove-members", members }),
      clear,
      { kind: "batch", writes: [put, increment, clear] },
      { kind: "list", address: addressOf(DataType.set, key), path: [], after: undefined, limit: 10 },
      {
        kind: "range",
        partition: cluster.partitionOf(key),
        range: rangeOf("k"),
        limit: 10,
        isKeysOnly: false,
      },
    ]);
  }

  #counterOf(key: string): number {
    const { cluster } = this.#run;
    const get = { kind: "get", address: addressOf(DataType.counter, key), element: [] } as const;
    const outcome = cluster.execute(cluster.node(this.#anyNodeId()), get, AT_ALL);
    if (outcome.kind === "failed") throw new Error(outcome.message);
    return outcome.kind === "counter" ? Number(outcome.value) : 0;
  }

  #anyNodeId(): string {
    return this.#run.random.oneOf(this.#run.nodesFor()).member.nodeId;
  }
}

function addressOf(type: DataType, key: string): KeyAddress {
  return { type, bucket: BUCKET, key: Buffer.from(key) };
}

function incrementsIn(operation: Operation): number {
  const writes = operation.kind === "batch" ? operation.writes : [operation];
  return writes.filter((write) => write.kind === "update" && write.address.type === DataType.counter).length;
}

/** @param range such as `7` or `1..20` */
export function seedsIn(range: string): number[] {
  const [first = 1, last = first] = range.split("..").map(Number);
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}
