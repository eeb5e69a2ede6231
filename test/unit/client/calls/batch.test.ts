/** Batches of writes of any type: in parallel with a result each, or as one; and batches of reads. */
import { describe, expect, expectTypeOf, it } from "vitest";
import { type BatchResult, counter, type WriteResult } from "../../../../src/client/index.js";
import type { kv } from "../../../../src/wire/index.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

const INVALID: kv.ItemError = { code: 3, message: "too long", reason: "ERROR_REASON_BAD_REQUEST" };

async function listed<Row>(rows: AsyncIterable<Row>): Promise<Row[]> {
  const all: Row[] = [];
  for await (const row of rows) all.push(row);
  return all;
}

/** Gives a key these refusals, one after the other. */
class RefusalsInTurn extends Map<string, kv.ItemError> {
  readonly #left: kv.ItemError[];

  constructor(...left: kv.ItemError[]) {
    super();
    this.#left = left;
  }

  override get(): kv.ItemError | undefined {
    return this.#left.shift();
  }
}

describe("a batch of writes", () => {
  it("that is repeated stays in doubt where a node may have kept a write, whatever the next one finds", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const refusals = new RefusalsInTurn(
      { code: 14, message: "disk", reason: "ERROR_REASON_STORAGE_FAILED" },
      { code: 9, message: "no", reason: "ERROR_REASON_CONDITION_FAILED" },
    );
    cluster.node("eu-1").itemErrors = refusals;
    const entries = [{ key: "k", value: 1 }];
    const [result] = await db.register("r").putMany(entries, { requestId: "job 1", firstAttempt: false });
    expect(cluster.node("eu-1").requests("batchWrite")).toHaveLength(2);
    expect(result).toMatchObject({ ok: false, error: { reason: "CONDITION_FAILED", maybeApplied: true } });
  });

  it("that is repeated leaves no doubt about an invalid write", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const key = cluster.keyAt("eu-1", "r");
    cluster.node("eu-1").behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "DRAINING" };
    cluster.node("eu-2").itemErrors.set(key, INVALID);
    const [result] = await db.register("r").putMany([{ key, value: 1 }], { requestId: "job 1" });
    expect(result).toMatchObject({ error: { code: "INVALID_ARGUMENT", maybeApplied: false } });
  });

  it("that is repeated stays in doubt about a write that is invalid only at the second node", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const key = cluster.keyAt("eu-1", "r");
    const put = () => db.register("r").putMany([{ key, value: 1 }], { requestId: "job 1" });
    const inDoubt = [{ error: { code: "INVALID_ARGUMENT", maybeApplied: true } }];
    cluster.node("eu-1").behaviour = { does: "break" };
    cluster.node("eu-2").itemErrors.set(key, INVALID);
    expect(await put()).toMatchObject(inDoubt);
    cluster.node("eu-2").itemErrors = new RefusalsInTurn(
      { code: 14, reason: "ERROR_REASON_STORAGE_FAILED" },
      INVALID,
    );
    expect(await put()).toMatchObject(inDoubt);
  });

  it("stays in doubt about an unanswered attempt, although the condition does not hold for its retry", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const key = cluster.keyAt("eu-1", "r");
    cluster.node("eu-1").behaviour = { does: "break" };
    cluster.node("eu-2").itemErrors.set(key, { code: 9, reason: "ERROR_REASON_CONDITION_FAILED" });
    const results = await db.register("r").putMany([{ key, value: 1 }]);
    expect(results).toMatchObject([{ error: { reason: "CONDITION_FAILED", maybeApplied: true } }]);
  });

  it("stays in doubt about a write if its next round is refused as a whole", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const key = cluster.keyAt("eu-1", "r");
    cluster.node("eu-1").itemErrors.set(key, { code: 14, reason: "ERROR_REASON_STORAGE_FAILED" });
    cluster.node("eu-2").behaviour = { does: "refuse", code: "INVALID_ARGUMENT", reason: "BAD_REQUEST" };
    const results = await db.register("r").putMany([{ key, value: 1 }], { requestId: "job 1" });
    expect(results).toMatchObject([{ error: { code: "INVALID_ARGUMENT", maybeApplied: true } }]);
  });

  it("waits for the silent node when the next one cannot tell of any write whether it was applied", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const db = await cluster.connect();
      const key = cluster.keyAt("eu-1", "r");
      cluster.node("eu-1").behaviour = { does: "answer", afterMs: 2_000 };
      cluster
        .node("eu-2")
        .itemErrors.set(key, { code: 2, message: "overtaken", reason: "ERROR_REASON_MAYBE_APPLIED" });
      const [result] = await db.register("r").putMany([{ key, value: 1 }], { timeoutMs: 3_000 });
      expect(cluster.node("eu-2").requests("batchWrite")).toHaveLength(1);
      expect(result).toMatchObject({ ok: true });
    });
  });

  it.each(["NOT_READY", "DRAINING", "CLOCK_DRIFT", "QUORUM_UNAVAILABLE", "OVERLOADED"] as const)(
    "waits for the silent node when the next one refuses each valid write with %s",
    async (reason) => {
      await onVirtualTime(async () => {
        const cluster = await FakeCluster.start({ eu: 2 });
        const db = await cluster.connect();
        const [bad = "", good = ""] = cluster.keysAt("eu-1", "r", 2);
        cluster.node("eu-1").behaviour = { does: "answer", afterMs: 600 };
        for (const node of cluster.nodes) node.itemErrors.set(bad, INVALID);
        cluster.node("eu-2").itemErrors.set(good, { code: 14, reason: `ERROR_REASON_${reason}` });
        const entries = [bad, good].map((key) => ({ key, value: 1 }));
        const results = await db.register("r").putMany(entries, { timeoutMs: 1_200 });
        expect(cluster.receivers("batchWrite")).toEqual(["eu-1", "eu-2"]);
        expect(results).toMatchObject([{ error: { code: "INVALID_ARGUMENT" } }, { ok: true }]);
      });
    },
  );

  it("stays in doubt when the next node may have kept one write, and the silent one then refuses all", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const db = await cluster.connect();
      const [refused = "", kept = ""] = cluster.keysAt("eu-1", "r", 2);
      cluster.node("eu-1").behaviour = { does: "answer", afterMs: 600 };
      for (const key of [refused, kept]) cluster.node("eu-1").itemErrors.set(key, INVALID);
      cluster.node("eu-2").itemErrors.set(refused, { code: 14, reason: "ERROR_REASON_NOT_READY" });
      cluster.node("eu-2").itemErrors.set(kept, { code: 14, reason: "ERROR_REASON_STORAGE_FAILED" });
      const entries = [refused, kept].map((key) => ({ key, value: 1 }));
      const [, result] = await db.register("r").putMany(entries, { timeoutMs: 1_200 });
      expect(result).toMatchObject({ error: { maybeApplied: true } });
    });
  });

  it("has writes of every type, each sent to a node that holds its key, with a result of its own", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const db = await cluster.connect();
    await db.set("s").add("old", "m");
    const results = await db.batch((to) => [
      to.register<{ n: number }>("r").put("a", { n: 1 }),
      to.multi<string>("m").put("a", "x"),
      to.counter("c").add("a", 5),
      to.counter("c").subtract("a", 2),
      to.flag("f").enable("a"),
      to.set("s").add("a", "m1", "m2"),
      to.set("s").clear("old"),
      to.map("p", { n: counter() }).update("a", (map) => map.n.add(3)),
      to.register("r").delete("b"),
    ]);
    expectTypeOf(results).toEqualTypeOf<BatchResult<WriteResult>[]>();
    expect(results.map(({ key, ok }) => [key, ok])).toEqual([
      ...Array(6).fill(["a", true]),
      ["old", true],
      ["a", true],
      ["b", true],
    ]);
    expect(await db.register("r").get("a")).toMatchObject({ value: { n: 1 } });
    expect(await db.counter("c").get("a")).toBe(3);
    expect(await db.flag("f").get("a")).toBe(true);
    expect(await listed(db.set("s").members("a"))).toEqual(["m1", "m2"]);
    expect(await db.set("s").size("old")).toBe(0);
    expect(await db.map("p", { n: counter() }).getAt("a", (map) => map.n)).toBe(3);
    expect(cluster.receivers("batchWrite").length).toBeGreaterThan(1);
  });

  it("tells which of its writes failed, and fails as a whole for a bucket that cannot be, or what is no list of writes", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    cluster
      .node("eu-1")
      .itemErrors.set("bad", { code: 9, message: "no", reason: "ERROR_REASON_CONDITION_FAILED" });
    const results = await db.batch((to) => [
      to.counter("c").add("good"),
      to.register("r").put("bad", 1, { ifAbsent: true }),
    ]);
    expect(results).toMatchObject([{ ok: true }, { ok: false, error: { reason: "CONDITION_FAILED" } }]);
    const sent = cluster.node("eu-1").requests("batchWrite").length;
    for (const build of [
      () => db.batch((to) => [to.counter("c/d").add("x")]),
      () => db.batch(() => JSON.parse("[null]")),
      () => db.batch(() => JSON.parse("null")),
      () => db.batch(JSON.parse("5")),
      () => db.atomic((to) => [to.counter("c").add("x"), to.register("r").put("", 1)]),
      () => db.atomic(() => []),
    ])
      await expect(build()).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(cluster.node("eu-1").requests("batchWrite").length).toBe(sent);
    expect(await db.batch(() => [])).toEqual([]);
  });

  it("gives a key or a value that cannot be its own error, and sends the others", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const results = await db.batch((to) => [
      to.register("r").put("", 1),
      to.counter("c").add("good", 2),
      to.register("r").put("u", undefined),
      to.counter("c").add("half", 0.5),
      to.set("s").add("s", ""),
      to.flag("f").enable("brief", { ttlMs: -1 }),
      to.flag("f").enable("on"),
      to.map("m").update("void", () => JSON.parse("[7]")),
      to.map("m").remove("nowhere", () => JSON.parse("null")),
    ]);
    expect(
      results.map((item) => (item.ok ? "ok" : [item.key, item.error.code, item.error.metadata.field])),
    ).toEqual([
      ["", "INVALID_ARGUMENT", "key"],
      "ok",
      ["u", "INVALID_ARGUMENT", "value"],
      ["half", "INVALID_ARGUMENT", "amount"],
      ["s", "INVALID_ARGUMENT", "member"],
      ["brief", "INVALID_ARGUMENT", "ttlMs"],
      "ok",
      ["void", "INVALID_ARGUMENT", "build"],
      ["nowhere", "INVALID_ARGUMENT", "select"],
    ]);
    expect(await db.counter("c").get("good")).toBe(2);
    expect(await db.flag("f").get("on")).toBe(true);
  });

  it("that is atomic is one request with one outcome, also when it is tried again", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const home = cluster.keyAt("eu-1", "shop");
    cluster.node("eu-1").behaviour = { does: "break" };
    const result = await db.atomic(
      (to) => [
        to.register("shop").put(home, "o1"),
        to.counter("shop").add(home),
        to.set("shop").add(home, "m"),
      ],
      { consistency: "QUORUM" },
    );
    expectTypeOf(result).toEqualTypeOf<WriteResult>();
    expect(result).toMatchObject({ acksReceived: 2, region: "eu" });
    const requests = cluster.nodes.flatMap((node) => node.requests("batchWrite"));
    expect(requests.map(({ isRetry, size }) => [isRetry, size])).toEqual([
      [false, 3],
      [true, 3],
    ]);
    expect(new Set(requests.map(({ requestId }) => requestId)).size).toBe(1);
  });

  it("that is atomic fails as one", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    cluster.node("eu-1").behaviour = { does: "refuse", code: "FAILED_PRECONDITION", reason: "NOT_ATOMIC" };
    await expect(
      db.atomic((to) => [to.counter("c").add("a"), to.counter("c").add("b")]),
    ).rejects.toMatchObject({ reason: "NOT_ATOMIC", maybeApplied: false });
  });
});

describe("a batch of reads", () => {
  it("does not ask an overloaded node again for each key, but for each that the reply had no room for", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const [busy, idle] = [cluster.node("eu-1"), cluster.node("eu-2")];
    const [refused, large] = [cluster.keysAt("eu-1", "r", 40), cluster.keysAt("eu-2", "r", 20)];
    const overloaded = { code: 8, reason: "ERROR_REASON_OVERLOADED" } as const;
    for (const key of large)
      idle.itemErrors.set(key, { ...overloaded, message: "the reply is full (9 bytes)" });
    for (const key of refused) busy.itemErrors.set(key, { ...overloaded, message: "too many operations" });
    busy.refusesGets = true;
    const results = await db.register("r").getMany([...refused, ...large]);
    expect(results.map((result) => result.ok || result.error.reason)).toEqual([
      ...refused.map(() => "OVERLOADED"),
      ...large.map(() => true),
    ]);
    expect(busy.requests("get").length).toBeLessThanOrEqual(8);
  });
});

describe("batches of one type", () => {
  it("read counters, flags and multis, and write multis", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const db = await cluster.connect();
    await db.counter("c").add("a", 7);
    await db.flag("f").enable("a");
    const written = await db.multi<string>("m").putMany([
      { key: "a", value: "x" },
      { key: "a", value: "y" },
      { key: "", value: "z" },
    ]);
    expect(written.map(({ ok }) => ok)).toEqual([true, true, false]);
    expect(await db.counter("c").getMany(["a", "b"])).toEqual([
      { key: "a", ok: true, result: 7 },
      { key: "b", ok: true, result: 0 },
    ]);
    expect(await db.flag("f").getMany(["a", "b"])).toMatchObject([{ result: true }, { result: false }]);
    expect(await db.multi("m").getMany(["a", "b"])).toMatchObject([
      { result: { values: ["x", "y"] } },
      { result: { values: [] } },
    ]);
  });
});

it("refuses what is no list of keys or entries, as programs without types may pass it", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  const call = (bucket: object, method: string, given: unknown) =>
    Reflect.get(bucket, method).call(bucket, given);
  for (const bucket of [db.register("b"), db.multi("b"), db.counter("b"), db.flag("b")])
    await expect(call(bucket, "getMany", 5)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: "the keys are 5: give a list",
    });
  await expect(call(db.register("b"), "putMany", undefined)).rejects.toThrow("the entries are undefined");
  await expect(call(db.register("b"), "putMany", [null])).rejects.toThrow(
    "an entry is null: give { key, value }",
  );
});
