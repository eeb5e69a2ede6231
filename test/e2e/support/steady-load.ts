/**
 * YCSB A through one SDK at a steady rate: a call begins when it is due, whether or not those before it have ended. The deadline
 * of the calls bounds how many are under way.
 *
 * Later puts hide what became of earlier ones, so the load also adds 1 to counters, each of which gets a single add. Two clients
 * do that. One of them spares the node that the test is going to kill, and so has no excuse for any failure.
 */
import { setTimeout as delay } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { type Operation, OperationStream, WORKLOADS } from "../../../bench/workload/index.js";
import type { AtollClient, CallOptions } from "../../../src/client/index.js";
import { brokenRegisters, type Call, type Death, failedCalls, miscountedAdds } from "./calls.js";
import { until } from "./polling.js";
import type { Sdk } from "./sdks.js";

const RECORDS = 1_000;
const VALUE_BYTES = 1_000;
/** A value begins with its name, and goes on with random bytes. */
const NAME_BYTES = 8;
/** Eight nodes and their clients share the cores of one machine, and other tests run beside them. */
const OPERATIONS_PER_SECOND = 40;
const OPERATIONS_PER_ADD = 10;
/** So many keys are loaded, or read at the end, at a time. */
const KEYS_AT_ONCE = 50;
const GOES_ON_CALLS = 20;
const SURGE_PAUSE_MS = 2;
/** A client's budget of retries is enough for so many calls that break off at once. */
const SURGE_UNDER_WAY_MAX = 32;
/** All other nodes have the weight 1. */
const DOOMED_WEIGHT = 1_000;
/** On a busy machine a call takes seconds while nodes start and copy. The figures of a run have the slowest one. */
const CALL_TIMEOUT_MS = 30_000;

/** A client, and what it was told. */
interface Caller {
  readonly db: AtollClient;
  readonly calls: Call[];
}

type Answer = Pick<Call, "hlc" | "region"> & Partial<Pick<Call, "value">>;

export class SteadyLoad {
  readonly #sdk: Sdk;
  readonly #endpoint: string;
  readonly #doomedNodeId: string;
  readonly #usual: Caller;
  readonly #sparing: Caller;
  readonly #operations = workloadA();
  readonly #underWay = new Set<Promise<void>>();
  readonly #loops: Promise<void>[] = [];
  #writes = 0;
  #isStopped = false;

  private constructor(
    sdk: Sdk,
    endpoint: string,
    doomedNodeId: string,
    usual: AtollClient,
    sparing: AtollClient,
  ) {
    this.#sdk = sdk;
    this.#endpoint = endpoint;
    this.#doomedNodeId = doomedNodeId;
    this.#usual = { db: usual, calls: [] };
    this.#sparing = { db: sparing, calls: [] };
  }

  /**
   * Loads the records into a bucket with the name of the SDK. Then it runs until `stop`, or until the test has ended.
   * @param doomedNodeId the node that the test is going to kill
   */
  static async start(sdk: Sdk, endpoint: string, doomedNodeId: string): Promise<SteadyLoad> {
    const usual = await connected(sdk, endpoint);
    const sparing = await connected(sdk, endpoint, { [doomedNodeId]: 0 });
    const load = new SteadyLoad(sdk, endpoint, doomedNodeId, usual, sparing);
    onTestFinished(() => load.stop());
    await inGroups([...load.#operations.loads()], (record) => load.#put(record));
    load.#loops.push(load.#run());
    return load;
  }

  get name(): string {
    return this.#sdk.name;
  }

  /** Waits until calls have succeeded that began from now on. */
  async goesOn(when: string): Promise<void> {
    const sinceMs = performance.now();
    await until(`calls of the ${this.name} SDK ${when}`, () => {
      const since = this.#usual.calls.filter(({ startedAtMs }) => startedAtMs >= sinceMs);
      const failed = failedCalls(since);
      if (since.length - failed.length >= GOES_ON_CALLS) return undefined;
      return `${failed.length} of ${since.length} have failed. ${failed.at(-1) ?? ""}`;
    });
  }

  /**
   * Keeps a stream of adds going to the doomed node until `signal` is aborted, and resolves once it flows. The adds begin one
   * after the other, so that whenever the node dies, it has not read some of them, and has passed others on without an answer.
   */
  async surge(signal: AbortSignal): Promise<void> {
    const db = await connected(this.#sdk, this.#endpoint, { [this.#doomedNodeId]: DOOMED_WEIGHT });
    const aiming = { db, calls: this.#usual.calls };
    let [begun, ended] = [0, 0];
    const stream = async (): Promise<void> => {
      for (; !signal.aborted && !this.#isStopped; await delay(SURGE_PAUSE_MS)) {
        if (begun - ended >= SURGE_UNDER_WAY_MAX) continue;
        begun++;
        void this.#add(aiming).then(() => ended++);
        void this.#add(this.#sparing);
      }
    };
    this.#loops.push(stream());
    // One add is under way at the end of the stream, however fast the nodes are.
    signal.addEventListener("abort", () => void this.#add(aiming), { once: true });
    await until(`a stream of adds of the ${this.name} SDK`, () =>
      ended > 2 * SURGE_UNDER_WAY_MAX ? undefined : `${ended} have ended`,
    );
  }

  /** Waits for the calls under way. Idempotent. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    await Promise.all(this.#underWay);
  }

  /** Reads every record and counter from all replicas, and lists the promises that were broken. Call it after `stop`. */
  async verdict(death: Death) {
    const everywhere = { consistency: "ALL" } as const;
    await inGroups([...this.#operations.loads()], ({ key }) => this.#get(key, everywhere));
    const calls = [...this.#usual.calls, ...this.#sparing.calls];
    const counters = this.#usual.db.counter(this.name);
    const counts = new Map<string, number>();
    const adds = calls.filter(({ kind }) => kind === "add");
    await inGroups(adds, async ({ key }) => void counts.set(key, await counters.get(key, everywhere)));
    const inDoubt = calls.filter(({ failure }) => failure?.maybeApplied === true);
    return {
      broken: {
        failed: failedCalls(this.#usual.calls, death),
        failedAtOtherNodes: failedCalls(this.#sparing.calls),
        registers: brokenRegisters(calls),
        counters: miscountedAdds(calls, counts),
      },
      figures: {
        calls: calls.length,
        inDoubt: inDoubt.length,
        addsInDoubtApplied: inDoubt.filter(({ key }) => counts.get(key) === 1).length,
        inOtherRegions: calls.filter(({ region }) => region && region !== this.#usual.db.region).length,
        slowestMs: Math.round(
          calls.reduce((most, call) => Math.max(most, call.endedAtMs - call.startedAtMs), 0),
        ),
      },
    };
  }

  async #run(): Promise<void> {
    const startMs = performance.now();
    for (let begun = 0; !this.#isStopped; begun++) {
      const earlyMs = startMs + (begun * 1_000) / OPERATIONS_PER_SECOND - performance.now();
      if (earlyMs > 0) await delay(earlyMs);
      const operation = this.#operations.next();
      void (operation.kind === "read" ? this.#get(operation.key) : this.#put(operation));
      if (begun % OPERATIONS_PER_ADD === 0)
        for (const caller of [this.#usual, this.#sparing]) void this.#add(caller);
    }
  }

  #get(key: string, options: CallOptions = {}): Promise<void> {
    const isAtAll = options.consistency === "ALL";
    return this.#call(this.#usual, { kind: "get", key, value: undefined, isAtAll }, async (db) => {
      const { hlc, region, value } = await db.register<Uint8Array>(this.name).get(key, options);
      return { hlc, region, value: value && Buffer.from(value).toString("latin1", 0, NAME_BYTES) };
    });
  }

  #put({ key, value: random }: Operation): Promise<void> {
    const value = String(++this.#writes).padStart(NAME_BYTES, "0");
    const bytes = Buffer.concat([Buffer.from(value), random]);
    return this.#call(this.#usual, { kind: "put", key, value }, (db) =>
      db.register(this.name).put(key, bytes),
    );
  }

  #add(caller: Caller): Promise<void> {
    const key = `counter-${++this.#writes}`;
    return this.#call(caller, { kind: "add", key, value: undefined }, (db) => db.counter(this.name).add(key));
  }

  /** Makes a call, and notes what came of it. Never rejects. */
  #call(
    { calls, db }: Caller,
    asked: Pick<Call, "isAtAll" | "key" | "kind" | "value">,
    send: (db: AtollClient) => Promise<Answer>,
  ): Promise<void> {
    const startedAtMs = performance.now();
    const note = ({ hlc, region, value = asked.value }: Answer, failure?: Call["failure"]): void => {
      calls.push({ ...asked, value, hlc, region, failure, startedAtMs, endedAtMs: performance.now() });
      this.#underWay.delete(call);
    };
    const call = send(db).then(note, (thrown: unknown) =>
      note({ hlc: undefined, region: undefined }, this.#sdk.AtollError.from(thrown)),
    );
    this.#underWay.add(call);
    return call;
  }
}

/** Connects a client that is closed when the test has ended. Without weights, it chooses nodes as it does by default. */
async function connected(sdk: Sdk, endpoint: string, weights?: Record<string, number>): Promise<AtollClient> {
  const balancing = weights === undefined ? "layout" : ({ policy: "weighted", weights } as const);
  const db = await sdk.connect({ endpoints: [endpoint], timeoutMs: CALL_TIMEOUT_MS, balancing });
  onTestFinished(() => db.close());
  return db;
}

function workloadA(): OperationStream {
  const workload = WORKLOADS.find(({ name }) => name === "a");
  if (workload === undefined) throw new Error("the load tool has no workload a");
  return new OperationStream({
    ...{ workload, keys: undefined, records: RECORDS, insertsExpected: 0, keyBytes: undefined },
    ...{
      valueBytes: { kind: "constant", bytes: VALUE_BYTES - NAME_BYTES },
      seed: 1,
      process: 0,
      processes: 1,
    },
  });
}

async function inGroups<Item>(items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += KEYS_AT_ONCE)
    await Promise.all(items.slice(at, at + KEYS_AT_ONCE).map(work));
}
