/** Consumers of one subscription on virtual time, over a store and a log in memory. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { decodeStart, encodeStart } from "../../../../src/client/calls/watch-token.js";
import { budgetSpent } from "../../../../src/client/errors/failure-messages.js";
import { AtollError } from "../../../../src/client/index.js";
import { Consumer } from "../../../../src/client/subscriptions/consumer.js";
import type { ShareWatch, Taken } from "../../../../src/client/subscriptions/share-feed.js";
import type {
  SubscriptionDeletion,
  SubscriptionShare,
  SubscriptionTarget,
} from "../../../../src/codec/index.js";

const TARGET: SubscriptionTarget = { type: "register", bucket: "b", shares: 2 };
const LEASE_MS = 10_000;

interface Item {
  readonly name: string;
  readonly hlc: bigint;
  readonly initial: boolean;
}

/** The token of a watch that has passed so many changes. */
function tokenOf(passed: number): string {
  return encodeStart({ resumeToken: Buffer.from(String(passed)), existing: undefined });
}

function unavailable(): AtollError {
  return new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "no node answers" });
}

const OVERLOADED = new AtollError({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED", message: "too much" });
const RESYNC = new AtollError({ code: "OUT_OF_RANGE", reason: "RESYNC", message: "the log is gone" });

/** One row of the store, and the context that its last write gave. */
interface Kept<Value> {
  value: Value;
  context: Uint8Array;
}

class MemoryStore {
  target: SubscriptionTarget | undefined;
  deletion: SubscriptionDeletion | undefined;
  readonly shares = new Map<number, Kept<SubscriptionShare>>();
  /** Until when each is alive. */
  readonly consumers = new Map<string, number>();
  /** For one consumer alone. */
  isDown = false;
  /** Calls fail with this while it is down. */
  outage = unavailable();
  /** A write of a share is made, and its writer hears that it may not have been. */
  losesAnswers = false;

  /** The same rows, as another consumer reaches them. */
  shared(): MemoryStore {
    const other = new MemoryStore();
    Object.assign(other, { shares: this.shares, consumers: this.consumers, target: this.target });
    return other;
  }

  async read() {
    this.#check();
    if (this.target === undefined) return undefined;
    const shares = [...this.shares].map(([at, { value }]) => [at, { ...value, writtenMs: 0 }] as const);
    const alive = [...this.consumers].flatMap(([id, untilMs]) => (untilMs > Date.now() ? id : []));
    const generation = { after: this.deletion?.id ?? "", sinceMs: 10 };
    const state = {
      name: "s",
      target: this.target,
      generation,
      shares: new Map(shares),
      consumers: new Set(alive),
    };
    const contexts = [...this.shares].map(
      ([at, { context }]) => [`{subscriptions}s/share/${at}`, context] as const,
    );
    return { state, contexts: new Map(contexts), deletion: this.deletion };
  }

  async create(target: SubscriptionTarget, tokens: readonly string[]): Promise<void> {
    this.#check();
    this.target = target;
    for (const [at, token] of tokens.entries())
      this.shares.set(at, { value: { holder: "", token, resyncs: 0 }, context: new Uint8Array(1) });
  }

  async keep(): Promise<void> {
    this.#check();
  }

  async putShare(at: number, value: SubscriptionShare, context: Uint8Array | undefined) {
    this.#check();
    if (this.shares.get(at)?.context !== context) return undefined;
    const kept = { value, context: new Uint8Array(1) };
    this.shares.set(at, kept);
    if (this.losesAnswers) throw unavailable();
    return kept.context;
  }

  async putConsumer(id: string): Promise<void> {
    this.#check();
    this.consumers.set(id, Date.now() + LEASE_MS);
  }

  async deleteConsumer(id: string): Promise<void> {
    this.#check();
    this.consumers.delete(id);
  }

  #check(): void {
    if (this.isDown) throw this.outage;
  }
}

/** The changes of each share, in order. */
class Log {
  readonly #shares: Item[][] = [[], []];
  /** Positions below are gone. */
  trimmedTo = 0;
  /** Of every watch from now on, or only of those that have a token. */
  failure: AtollError | undefined;
  tokenFailure: AtollError | undefined;
  /** So many changes each watch gives before nodes refuse it: its user asks for too much at once. */
  changesAllowed = Number.POSITIVE_INFINITY;
  /** Watches are ready once this has resolved. */
  begun = Promise.resolve();
  /** That nobody has ended. */
  watches = 0;
  #waiting: (() => void)[] = [];

  write(share: number, ...names: string[]): void {
    for (const name of names)
      this.#shares[share]?.push({ name, hlc: BigInt(Date.now()) << 16n, initial: false });
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /** As a watch does it, its token passes a change only when the next one is asked for. */
  readonly watch = (options: {
    readonly share?: { readonly index: number };
    readonly since?: string | undefined;
    readonly withExisting?: boolean;
  }): ShareWatch<Item> => {
    const changes = this.#shares[options.share?.index ?? 0] ?? [];
    const { since, withExisting = false } = options;
    const isWhole = since === undefined;
    let at = isWhole ? (withExisting ? 0 : changes.length) : Number(decodeStart(since).resumeToken);
    let passed = at;
    let isOver = false;
    let given = 0;
    this.watches += 1;
    const next = async (): Promise<IteratorResult<Item, undefined>> => {
      passed = at;
      const refused = given >= this.changesAllowed ? OVERLOADED : undefined;
      const failure = this.failure ?? refused ?? (isWhole ? undefined : this.tokenFailure);
      if (failure !== undefined) throw failure;
      if (!isWhole && at < this.trimmedTo) throw RESYNC;
      while (!isOver && changes[at] === undefined)
        await new Promise<void>((wake) => this.#waiting.push(wake));
      const value = changes[at];
      if (isOver || value === undefined) return { done: true, value: undefined };
      at += 1;
      given += 1;
      return { done: false, value: { ...value, initial: isWhole } };
    };
    const end = async (): Promise<IteratorResult<Item, undefined>> => {
      if (!isOver) this.watches -= 1;
      isOver = true;
      for (const wake of this.#waiting.splice(0)) wake();
      return { done: true, value: undefined };
    };
    return {
      // A watch counts as cut off until a node has served it.
      cutSinceMs: this.failure === undefined ? undefined : Date.now(),
      cutBy: undefined,
      get token() {
        return tokenOf(passed);
      },
      get bookmark() {
        return { token: tokenOf(passed) };
      },
      ready: () => this.begun,
      next,
      return: end,
    };
  };
}

/** What a consumer was given, in order, each to be acknowledged by the test. */
class Reader {
  readonly consumer: Consumer<Item>;
  readonly taken: Taken<Item>[] = [];
  isAcknowledging = true;
  failure: AtollError | undefined;

  constructor(store: MemoryStore, log: Log) {
    this.consumer = new Consumer("s", store, TARGET, log.watch);
  }

  async run(): Promise<void> {
    try {
      for (;;) {
        const taken = await this.consumer.take();
        if (taken === undefined) return;
        this.taken.push(taken);
        if (this.isAcknowledging) taken.acknowledge();
      }
    } catch (thrown) {
      this.failure = AtollError.from(thrown);
    }
  }

  get names(): string[] {
    return this.taken.map(({ item }) => item.name);
  }
}

let log: Log;
let store: MemoryStore;
beforeEach(() => {
  vi.useFakeTimers();
  log = new Log();
  store = new MemoryStore();
});
afterEach(() => vi.useRealTimers());

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

async function join(reached: MemoryStore): Promise<Reader> {
  const reader = new Reader(reached, log);
  await reader.consumer.join(false);
  void reader.run();
  return reader;
}

async function leave({ consumer }: Reader): Promise<void> {
  const left = consumer.leave();
  await pass(0);
  await left;
}

describe("a consumer", () => {
  it("gives back shares to one that comes, once what it delivered of them is acknowledged", async () => {
    const first = await join(store);
    first.isAcknowledging = false;
    log.write(0, "a1");
    log.write(1, "b1");
    await pass(10);
    expect(first.names.sort()).toEqual(["a1", "b1"]);
    const second = await join(store.shared());
    await pass(3_000);
    log.write(0, "a2", "a3");
    log.write(1, "b2", "b3");
    await pass(6_000);
    // The share that drains gives nothing more.
    expect(first.taken).toHaveLength(4);
    expect(second.names).toEqual([]);
    for (const { acknowledge } of first.taken) acknowledge();
    first.isAcknowledging = true;
    await pass(4_000);
    expect([...first.names, ...second.names].sort()).toEqual(["a1", "a2", "a3", "b1", "b2", "b3"]);
    await leave(first);
    await leave(second);
    expect(store.consumers.size).toBe(0);
    expect([...store.shares.values()].map(({ value }) => [value.holder, value.token])).toEqual([
      ["", tokenOf(3)],
      ["", tokenOf(3)],
    ]);
  });

  it("gives back a share after the time of a lease, with the change that it has not acknowledged", async () => {
    const first = await join(store);
    log.write(1, "b1");
    await pass(3_000);
    first.isAcknowledging = false;
    log.write(1, "b2");
    const second = await join(store.shared());
    await pass(LEASE_MS);
    log.write(1, "b3");
    expect(second.names).toEqual([]);
    await pass(5_000);
    expect([first.names, second.names]).toEqual([
      ["b1", "b2"],
      ["b2", "b3"],
    ]);
    await leave(first);
    await leave(second);
  });

  it.each([
    ["changes", tokenOf(0)],
    ["existing values", ""],
  ])("that leaves amid %s saves all that it has acknowledged, and no more", async (_, token) => {
    await store.create(TARGET, [token, token]);
    log.write(0, "a1", "a2", "a3", "a4");
    const reader = new Reader(store, log);
    await reader.consumer.join(false);
    (await reader.consumer.take())?.acknowledge();
    (await reader.consumer.take())?.acknowledge();
    await leave(reader);
    expect(store.shares.get(0)?.value).toMatchObject({ token: tokenOf(2), oldestMs: Date.now() });
  });

  it("ends its watches when it ends, and still saves what is acknowledged before it leaves", async () => {
    const reader = await join(store);
    reader.isAcknowledging = false;
    log.write(0, "a1");
    await pass(10);
    reader.consumer.end();
    expect([log.watches, reader.consumer.isAtWork]).toEqual([0, true]);
    reader.taken[0]?.acknowledge();
    expect(reader.consumer.isAtWork).toBe(false);
    await leave(reader);
    expect(store.shares.get(0)?.value.token).toBe(tokenOf(1));
  });

  it("keeps no watch of a share that it gets after its end", async () => {
    const { consumer } = new Reader(store, log);
    const joining = consumer.join(false);
    consumer.end();
    await joining;
    expect(log.watches).toBe(0);
  });

  it("follows a share that it has got without hearing so, also if another one is about to get it", async () => {
    const first = await join(store);
    const second = await join(store.shared());
    await pass(15_000);
    await leave(second);
    store.losesAnswers = true;
    const holders = (): Set<string> => new Set([...store.shares.values()].map(({ value }) => value.holder));
    for (let second = 0; second < 30 && (holders().size > 1 || holders().has("")); second++) await pass(500);
    expect(holders().size).toBe(1);
    store.losesAnswers = false;
    const third = await join(store.shared());
    await pass(40_000);
    log.write(0, "a");
    log.write(1, "b");
    await pass(5_000);
    expect([...first.names, ...third.names].sort()).toEqual(["a", "b"]);
    await leave(first);
    await leave(third);
  });

  it("delivers nothing while others may have its shares, and they get what it did not acknowledge", async () => {
    const first = await join(store);
    const second = await join(store.shared());
    await pass(10_000);
    log.write(0, "a1");
    log.write(1, "b1");
    await pass(5_000);
    expect([first.taken.length, second.taken.length]).toEqual([1, 1]);
    store.isDown = true;
    await pass(LEASE_MS);
    log.write(0, "a2");
    log.write(1, "b2");
    await pass(10_000);
    expect(first.taken).toHaveLength(1);
    expect(second.names).toEqual(expect.arrayContaining(["a2", "b2"]));
    store.isDown = false;
    await pass(10_000);
    log.write(0, "a3");
    log.write(1, "b3");
    await pass(1_000);
    expect(first.names.filter((name) => name.endsWith("2"))).toEqual([]);
    expect([...first.names, ...second.names].filter((name) => name.endsWith("3")).sort()).toEqual([
      "a3",
      "b3",
    ]);
    expect(first.failure).toBeUndefined();
    await leave(first);
    await leave(second);
  });

  it("comes further with each watch, also if nodes refuse them after a few changes", async () => {
    log.changesAllowed = 2;
    const reader = await join(store);
    log.write(0, "a1", "a2", "a3", "a4", "a5");
    await pass(30_000);
    expect(reader.names).toEqual(["a1", "a2", "a3", "a4", "a5"]);
    await leave(reader);
  });

  it("goes on although its own watches leave no room for the scan that renews its lease", async () => {
    const reader = await join(store);
    const read = store.read.bind(store);
    store.read = () => (log.watches < TARGET.shares ? read() : Promise.reject(OVERLOADED));
    const names = Array.from({ length: 8 }, (_, at) => `a${at}`);
    for (const name of names) {
      log.write(0, name);
      await pass(5_000);
    }
    await pass(LEASE_MS);
    expect(reader.names).toEqual(names);
    await leave(reader);
  });

  it.each(["read", "putConsumer"] as const)("names the refusal of its %s if it cannot join", async (call) => {
    vi.spyOn(store, call).mockRejectedValue(OVERLOADED);
    const { consumer } = new Reader(store, log);
    const sinceMs = Date.now();
    const refused = expect(consumer.join(true)).rejects.toBe(OVERLOADED);
    await pass(1_000);
    await refused;
    expect(consumer.outage).toEqual({ sinceMs, error: OVERLOADED });
  });

  it("ends with an error that would come again", async () => {
    const cause = Object.assign(new Error("grpc"), { details: "Received message larger than max (9 vs 5)" });
    const reader = await join(store);
    log.failure = new AtollError({ code: "RESOURCE_EXHAUSTED", reason: undefined, message: "large", cause });
    log.write(0, "a1", "a2");
    await pass(5_000);
    expect(reader.failure).toBe(log.failure);
    await leave(reader);
  });

  it("begins a share anew with all that exists if the log is gone, and counts that", async () => {
    const first = await join(store);
    await leave(first);
    log.write(0, "a1", "a2");
    log.trimmedTo = 1;
    const second = await join(store);
    await pass(5_000);
    expect(second.taken.map(({ item }) => [item.name, item.initial])).toEqual([
      ["a1", true],
      ["a2", true],
    ]);
    await leave(second);
    expect(store.shares.get(0)?.value).toMatchObject({ resyncs: 1, token: tokenOf(2) });
  });

  it("counts it again if a share begins anew once more, because it was given back without a position", async () => {
    const first = await join(store);
    first.isAcknowledging = false;
    log.write(0, "a1");
    await pass(0);
    // The change that is not acknowledged is from before the new beginning, so no later position can be saved.
    log.tokenFailure = RESYNC;
    log.write(0, "a2");
    await pass(5_000);
    await leave(first);
    expect(store.shares.get(0)?.value).toMatchObject({ resyncs: 1, token: "" });

    // What is deleted now comes to nobody.
    log.tokenFailure = undefined;
    const second = await join(store);
    second.isAcknowledging = false;
    await pass(5_000);
    expect(store.shares.get(0)?.value.resyncs).toBe(2);
    await leave(second);
  });

  it("counts a new beginning only once its watch has begun, because deletes are missed until then", async () => {
    const reader = await join(store);
    reader.isAcknowledging = false;
    log.write(0, "a1");
    await pass(0);
    let begin = (): void => undefined;
    log.begun = new Promise((resolve) => {
      begin = resolve;
    });
    log.tokenFailure = RESYNC;
    log.write(0, "a2");
    await pass(5_000);
    expect(store.shares.get(0)?.value).toMatchObject({ resyncs: 0, token: "" });
    begin();
    await pass(5_000);
    expect(store.shares.get(0)?.value).toMatchObject({ resyncs: 1, token: "" });
    await leave(reader);
  });

  it("goes on after failures that pass, and counts as behind until then", async () => {
    const first = await join(store);
    log.write(0, "a1");
    await pass(5_000);
    expect(store.shares.get(0)?.value.oldestMs).toBeUndefined();
    log.failure = unavailable();
    log.write(0, "a2", "a3");
    const failedAtMs = Date.now();
    await pass(30_000);
    expect(Math.abs(Number(store.shares.get(0)?.value.oldestMs) - failedAtMs)).toBeLessThan(3_000);
    log.failure = undefined;
    await pass(5_000);
    expect(new Set(first.names)).toEqual(new Set(["a1", "a2", "a3"]));
    expect(store.shares.get(0)?.value).toMatchObject({ oldestMs: undefined, resyncs: 0 });
    await leave(first);
  });

  it.each(["store", "watches"])("says since when and why its %s failed, until that is over", async (part) => {
    const reader = await join(store);
    await pass(5_000);
    expect(reader.consumer.outage).toBeUndefined();
    const failedAtMs = Date.now();
    store.isDown = part === "store";
    if (part === "watches") log.failure = store.outage;
    log.write(0, "a1");
    await pass(30_000);
    expect(reader.consumer.outage?.error).toBe(store.outage);
    expect(Math.abs(Number(reader.consumer.outage?.sinceMs) - failedAtMs)).toBeLessThanOrEqual(2_000);
    store.isDown = false;
    log.failure = undefined;
    await pass(2_000);
    expect(reader.consumer.outage).toBeUndefined();
    await leave(reader);
  });

  it.each([
    ["CANCELLED", "Call cancelled"],
    ["INTERNAL", "Received RST_STREAM with code 2 (Internal server error)"],
  ] as const)("goes on after a connection broke with %s and was not retried", async (code, details) => {
    const cause = Object.assign(new Error("grpc"), { details });
    const broken = budgetSpent(new AtollError({ code, reason: undefined, message: "it broke", cause }));
    const reader = await join(store);
    store.outage = broken;
    store.isDown = true;
    await pass(3_000);
    store.isDown = false;
    log.failure = broken;
    log.write(0, "a1", "a2");
    await pass(3_000);
    log.failure = undefined;
    await pass(5_000);
    expect(reader.failure).toBeUndefined();
    expect(new Set(reader.names)).toEqual(new Set(["a1", "a2"]));
    await leave(reader);
  });

  it.each([
    ["CANCELLED", undefined],
    ["INTERNAL", undefined],
    ["FAILED_PRECONDITION", "WRONG_CLUSTER"],
  ] as const)("ends with %s where no connection broke", async (code, reason) => {
    const reader = await join(store);
    store.outage = new AtollError({ code, reason, message: "something else" });
    store.isDown = true;
    await pass(3_000);
    expect(reader.failure).toBe(store.outage);
    await leave(reader);
  });

  it("begins anew if the cluster does not take its token, as after a restore", async () => {
    await leave(await join(store));
    log.write(1, "b1");
    log.tokenFailure = new AtollError({
      code: "FAILED_PRECONDITION",
      reason: "WRONG_CLUSTER",
      message: "the token is of another cluster",
    });
    const second = await join(store);
    await pass(5_000);
    expect(second.taken.map(({ item }) => [item.name, item.initial])).toEqual([["b1", true]]);
    // If even a new watch is refused, it is not the token.
    log.failure = log.tokenFailure;
    log.write(1, "b2", "b3");
    await pass(5_000);
    expect(second.failure).toMatchObject({ reason: "WRONG_CLUSTER" });
    await leave(second);
  });

  it("keeps its position if the bucket is that of a closed client", async () => {
    await leave(await join(store));
    log.failure = new AtollError({ code: "FAILED_PRECONDITION", reason: undefined, message: "it is closed" });
    const second = await join(store);
    await leave(second);
    expect(second.failure).toBe(log.failure);
    expect(store.shares.get(0)?.value).toMatchObject({ resyncs: 0, token: tokenOf(0) });
  });

  it("fails if the row of its subscription is there and cannot be read, and says which it is", async () => {
    vi.spyOn(store, "create").mockResolvedValue();
    const joining = expect(new Reader(store, log).consumer.join(false)).rejects.toMatchObject({
      code: "DATA_LOSS",
      metadata: { bucket: "atoll.subscriptions", key: "{subscriptions}s/target" },
    });
    await pass(2_000);
    await joining;
  });

  it("joins a subscription that another consumer makes at the same moment", async () => {
    log.write(0, "a1");
    vi.spyOn(store, "create").mockImplementationOnce(() => store.create(TARGET, [tokenOf(0), tokenOf(0)]));
    const reader = await join(store);
    log.write(0, "a2");
    await pass(10);
    // It goes on from where the other one began.
    expect(reader.names).toEqual(["a1", "a2"]);
    await leave(reader);
  });

  it("that fails to join gives back the shares that it got later than the failure came", async () => {
    const put = store.putShare.bind(store);
    vi.spyOn(store, "putShare")
      .mockRejectedValueOnce(unavailable())
      .mockImplementationOnce(async (...share) => {
        await new Promise((later) => setTimeout(later, 1_000));
        return put(...share);
      });
    const joining = expect(new Reader(store, log).consumer.join(false)).rejects.toMatchObject({
      code: "UNAVAILABLE",
    });
    await pass(2_000);
    await joining;
    expect([...store.shares.values()].map(({ value }) => value.holder)).toEqual(["", ""]);
    expect(log.watches).toBe(0);
  });

  it("fails if nothing is ever acknowledged, and if the subscription is gone", async () => {
    const first = await join(store);
    first.isAcknowledging = false;
    log.write(0, ...Array.from({ length: 10_010 }, (_, at) => `a${at}`));
    await pass(1_000);
    expect(first.failure).toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(first.taken.length).toBeLessThanOrEqual(10_002);
    await leave(first);
    const second = await join(store);
    store.target = undefined;
    await pass(3_000);
    expect(second.failure).toMatchObject({ code: "NOT_FOUND" });
    await leave(second);
  });

  it.each([
    ["another bucket", { ...TARGET, bucket: "other" }, undefined],
    ["the same bucket", TARGET, { id: "second", writtenMs: 11 }],
  ])(
    "ends if its name stands for a new subscription of %s, and takes nothing of that",
    async (_, target, deletion) => {
      store.deletion = deletion && { id: "first", writtenMs: 5 };
      const old = await join(store);
      await pass(3_000);
      expect(old.failure).toBeUndefined();
      store.deletion = deletion;
      await store.create(target, [tokenOf(0), tokenOf(0)]);
      await pass(3_000);
      expect(old.failure).toMatchObject({ code: "NOT_FOUND" });
      await leave(old);
      expect([...store.shares.values()].map(({ value }) => value.holder)).toEqual(["", ""]);
      // The consumers of the new one do not wait for it.
      expect(store.consumers.size).toBe(0);
    },
  );

  it.each([
    ["has forgotten", { id: "first", writtenMs: 5 }, undefined],
    ["hears late of", undefined, { id: "first", writtenMs: 5 }],
  ])("goes on when the cluster %s the deletion before its subscription", async (_, before, after) => {
    store.deletion = before;
    const reader = await join(store);
    store.deletion = after;
    await pass(3_000);
    log.write(0, "a1");
    await pass(10);
    expect(reader.names).toEqual(["a1"]);
    await leave(reader);
  });
});
