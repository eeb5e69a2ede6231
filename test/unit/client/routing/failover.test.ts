import { describe, expect, it, onTestFinished, vi } from "vitest";
import { AtollError } from "../../../../src/client/index.js";
import { QuorumOutages } from "../../../../src/client/routing/quorum-outages.js";
import { RETRY_BUDGET_LIMITS, RetryBudget } from "../../../../src/client/routing/retry-budget.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

/** The AtollError that a call must fail with. */
async function failureOf(call: Promise<unknown>): Promise<AtollError> {
  const outcome = await call.catch((thrown: unknown) => thrown);
  if (outcome instanceof AtollError) return outcome;
  throw new Error(`expected an AtollError, got ${String(outcome)}`);
}

describe("without the caller noticing, a call goes", () => {
  it("to another replica when its node is gone, and comes home when it is back", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    await bucket.put(key, 1);

    cluster.node("eu-1").kill();
    cluster.forgetReceived();
    for (let i = 0; i < 5; i += 1) await bucket.put(key, i);
    expect(cluster.receivers("put")).toEqual(["eu-2"]);

    await cluster.node("eu-1").start();
    await vi.waitFor(
      async () => {
        cluster.forgetReceived();
        await bucket.get(key);
        expect(cluster.receivers("get")).toEqual(["eu-1"]);
      },
      { timeout: 30_000, interval: 20 },
    );
  });

  it("to another replica while its node catches up, but for one that finds out when that is over", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      const key = cluster.keyAt("eu-1", "b");
      cluster.node("eu-1").isCatchingUp = true;
      await bucket.put(key, 1);
      cluster.forgetReceived();
      for (let i = 0; i < 5; i += 1) await bucket.put(key, i);
      expect(cluster.receivers("put")).toEqual(["eu-2"]);

      cluster.node("eu-1").isCatchingUp = false;
      await new Promise((passed) => setTimeout(passed, 1_000));
      for (const _ of ["finds out", "comes home"]) await bucket.get(key);
      expect(cluster.receivers("get")).toEqual(["eu-1"]);
    });
  });

  it("home while all replicas there catch up", async () => {
    const cluster = await FakeCluster.start({ eu: 2, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.inRegion("eu")) node.isCatchingUp = true;
    for (let i = 0; i < 10; i += 1) await bucket.put("k", i);
    expect(cluster.receivers("put").every((nodeId) => nodeId.startsWith("eu"))).toBe(true);
  });

  it("to another node of the region when all replicas there are gone: it forwards", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    cluster.node("eu-1").kill();
    cluster.node("eu-2").kill();
    await bucket.put(key, 1);
    expect(cluster.receivers("put")).toEqual(["eu-3"]);
  });

  it("to another region when its own is gone", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 3 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.inRegion("eu")) node.kill();
    for (let i = 0; i < 10; i += 1) await bucket.put(`k${i}`, i);
    expect(cluster.receivers("put").every((nodeId) => nodeId.startsWith("us"))).toBe(true);
    expect(new Set(cluster.store.applied).size).toBe(10);
  });

  it("to no other region when it is not to leave its own", async () => {
    const cluster = await FakeCluster.start({ eu: 2, us: 1 });
    const bucket = (await cluster.connect({ region: "eu", regionOnly: true })).register("b");
    await bucket.put("k", 1);
    cluster.node("eu-1").kill();
    expect((await bucket.get("k")).region).toBe("eu");
    cluster.node("eu-2").kill();
    expect((await failureOf(bucket.get("k"))).code).toBe("UNAVAILABLE");
    expect(cluster.node("us-1").requests("get")).toEqual([]);
  });

  it("nowhere when its region takes no pipelines of its version: it asks by calls", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    for (const node of cluster.inRegion("eu")) node.refusesPipelines = true;
    const bucket = (await cluster.connect()).register("b");
    await Promise.all(Array.from({ length: 20 }, (_, index) => bucket.put(`k${index}`, index)));
    await bucket.delete("k1");
    expect(cluster.node("us-1").received).toEqual([]);
    expect(cluster.inRegion("eu").flatMap((node) => node.requests("put"))).toHaveLength(20);
  });

  it("to another node of its region when one has lost its peers, and seldom to that one", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const db = await cluster.connect();
    const bucket = db.register("b");
    const alone = cluster.node("eu-1");
    alone.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
    const key = cluster.keyAt("eu-1", "b");
    for (let i = 0; i < 300; i += 1) await bucket.put(key, i);
    for (let i = 0; i < 20; i += 1) await db.register("b").putMany([{ key, value: i }]);
    expect(cluster.node("us-1").received).toEqual([]);
    expect(alone.received.length).toBeLessThan(30);
    alone.behaviour = { does: "answer" };
    await vi.waitFor(
      async () => {
        cluster.forgetReceived();
        await bucket.put(key, 1);
        expect(cluster.receivers("put")).toEqual(["eu-1"]);
      },
      { timeout: 30_000, interval: 20 },
    );
  });

  it("to another region when its own lacks a quorum, for as long as that lasts", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    for (const node of cluster.inRegion("eu")) {
      node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
    }
    // Far more calls than the retry budget would cover if each were refused at home first.
    for (let i = 0; i < 500; i += 1) await bucket.put(key, i);
    const refused = cluster.inRegion("eu").flatMap((node) => node.requests("put"));
    expect(refused.length).toBeLessThan(30);
    expect(refused.every(({ isRetry }) => !isRetry)).toBe(true);

    for (const node of cluster.inRegion("eu")) node.behaviour = { does: "answer" };
    await vi.waitFor(
      async () => {
        cluster.forgetReceived();
        await bucket.put(key, 1);
        expect(cluster.receivers("put")).toEqual(["eu-1"]);
      },
      { timeout: 30_000, interval: 20 },
    );
  });

  it.each(["alone", "in a batch"])(
    "to another region although each one is refused at home first, %s",
    async (how) => {
      const cluster = await FakeCluster.start({ eu: 3, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      for (const node of cluster.inRegion("eu"))
        if (how === "alone")
          node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
        else node.itemErrors.set("k", { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" });
      // With many partitions and few calls, each call finds its partition due for another trial.
      const outages = vi.spyOn(QuorumOutages.prototype, "failed");
      onTestFinished(() => outages.mockRestore());
      for (let i = 0; i < 300; i += 1) {
        if (how === "alone") await bucket.put("k", i);
        else expect(await bucket.putMany([{ key: "k", value: i }])).toMatchObject([{ ok: true }]);
        (outages.mock.contexts[0] as QuorumOutages).forgetIfOver(Number.POSITIVE_INFINITY);
      }
      expect(outages.mock.calls.length).toBeGreaterThan(600);
    },
  );

  it.each([
    ["CONDITION_FAILED", "FAILED_PRECONDITION", 9, true],
    ["QUORUM_TIMEOUT", "DEADLINE_EXCEEDED", 4, false],
  ] as const)(
    "on without spending the retry budget only if it is carried out: %s",
    async (reason, code, number, isRefunded) => {
      const cluster = await FakeCluster.start({ eu: 1, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      vi.spyOn(QuorumOutages.prototype, "failed").mockReturnValue();
      const refund = vi.spyOn(RetryBudget.prototype, "refund");
      onTestFinished(() => void vi.restoreAllMocks());
      const [home, away] = [cluster.node("eu-1"), cluster.node("us-1")];
      home.itemErrors.set("k", { code: 14, reason: "ERROR_REASON_NOT_READY" });
      away.itemErrors.set("k", { code: number, reason: `ERROR_REASON_${reason}` });
      expect(await bucket.putMany([{ key: "k", value: 1 }])).toMatchObject([{ error: { reason } }]);
      // The first client avoids that node by now.
      const other = (await cluster.connect()).register("b");
      home.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
      away.behaviour = { does: "refuse", code, reason };
      await expect(other.put("k", 1)).rejects.toMatchObject({ reason });
      expect(refund.mock.calls.flat().filter((retries) => retries > 0)).toEqual(isRefunded ? [1, 1] : []);
    },
  );

  it("to another region although the retry budget is spent, until that region has refused, too", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      const withdrawals = vi.spyOn(RetryBudget.prototype, "withdraw").mockReturnValue(false);
      onTestFinished(() => withdrawals.mockRestore());
      const lack = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" } as const;
      for (const node of cluster.inRegion("eu")) node.behaviour = lack;
      await bucket.put("k", 1);
      for (const node of cluster.inRegion("eu")) {
        node.behaviour = { does: "answer" };
        node.itemErrors.set("k", { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" });
      }
      expect(await bucket.getMany(["k"], { consistency: "TWO" })).toMatchObject([{ ok: true }]);

      for (const node of cluster.nodes) node.behaviour = lack;
      await failureOf(bucket.get("k"));
      cluster.forgetReceived();
      expect((await failureOf(bucket.get("k"))).message).toContain("retry budget is spent");
      expect(cluster.receivers("get")).toHaveLength(1);
    });
  });

  it("in a batch past every region that lacks a quorum, although its rounds outlast what is remembered of that", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 3, ap: 1 });
    const bucket = (await cluster.connect()).register("b");
    const forgotten = vi.spyOn(QuorumOutages.prototype, "failed").mockReturnValue();
    onTestFinished(() => forgotten.mockRestore());
    const lack = { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" } as const;
    for (const node of [...cluster.inRegion("eu"), ...cluster.inRegion("us")]) node.itemErrors.set("k", lack);
    expect(await bucket.getMany(["k"])).toMatchObject([{ ok: true }]);
    expect(cluster.inRegion("eu").flatMap((node) => node.requests("batchGet"))).toHaveLength(2);

    cluster.node("ap-1").itemErrors.set("k", lack);
    cluster.forgetReceived();
    expect(await bucket.getMany(["k"])).toMatchObject([{ error: { reason: "QUORUM_UNAVAILABLE" } }]);
    expect(cluster.nodes.flatMap((node) => node.requests("batchGet"))).toHaveLength(5);
  });

  it("in a batch past all nodes of a region that leaves, and stays at home while one is left there", async () => {
    const cluster = await FakeCluster.start({ eu: 4, us: 1 });
    const draining = { code: 14, reason: "ERROR_REASON_DRAINING" } as const;
    for (const [staying, served] of [
      [1, 0],
      [0, 1],
    ]) {
      const bucket = (await cluster.connect()).register("b");
      for (const node of cluster.inRegion("eu").slice(staying)) node.itemErrors.set("k", draining);
      expect(await bucket.getMany(["k"])).toMatchObject([{ ok: true }]);
      expect(cluster.node("us-1").requests("batchGet")).toHaveLength(served ?? 0);
    }
  });

  it("in a batch past a region for ever longer, because a reply of refusals does not count as served", async () => {
    const cluster = await FakeCluster.start({ eu: 1, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    const answered = vi.spyOn(QuorumOutages.prototype, "answered");
    onTestFinished(() => answered.mockRestore());
    for (const node of cluster.nodes)
      node.itemErrors.set("k", { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" });
    await bucket.getMany(["k"]);
    expect(answered).not.toHaveBeenCalled();
  });

  it.each(["NOT_READY", "DRAINING", "CLOCK_DRIFT"] as const)(
    "to another node when its own refuses with %s, and says nothing of a retry",
    async (reason) => {
      const cluster = await FakeCluster.start({ eu: 3 });
      const bucket = (await cluster.connect()).register("b");
      cluster.node("eu-1").behaviour = { does: "refuse", code: "UNAVAILABLE", reason };
      await bucket.put(cluster.keyAt("eu-1", "b"), 1);
      expect(cluster.node("eu-2").requests("put")).toMatchObject([{ isRetry: false }]);
    },
  );

  it("on to the next node when one is silent, long before the deadline", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3 });
      const bucket = (await cluster.connect()).register("b");
      const key = cluster.keyAt("eu-1", "b");
      await bucket.put(key, 1);
      cluster.node("eu-1").behaviour = { does: "keep-silent" };
      cluster.forgetReceived();

      const startedAtMs = performance.now();
      expect(await bucket.get(key, { timeoutMs: 4_500 })).toMatchObject({ value: 1 });
      // It waits a third of that.
      expect(performance.now() - startedAtMs).toBeLessThan(3_500);
      // The next calls do not ask it again: the breaker is open.
      for (let i = 0; i < 5; i += 1) await bucket.get(key);
      expect(cluster.node("eu-1").requests("get")).toHaveLength(1);
    });
  });

  it("out of a silent region, however many nodes it has", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 8, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      await bucket.put("k", 1);
      for (const node of cluster.inRegion("eu")) node.behaviour = { does: "keep-silent" };
      expect(await bucket.get("k", { timeoutMs: 3_000 })).toMatchObject({ value: 1 });
    });
  });

  it("to every node of a silent region when there is no other region", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 4 });
      const bucket = (await cluster.connect()).register("b");
      const key = cluster.keyAt("eu-1", "b");
      await bucket.put(key, 1);
      for (const nodeId of ["eu-1", "eu-2", "eu-3"]) cluster.node(nodeId).behaviour = { does: "keep-silent" };
      expect(await bucket.get(key, { timeoutMs: 3_000 })).toMatchObject({ value: 1 });
    });
  });

  it("to a second node when the first is slow, and takes the first answer, whoever gives it", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const bucket = (await cluster.connect()).register("b");
      await bucket.put("k", 1);
      for (const node of cluster.nodes) node.behaviour = { does: "answer", afterMs: 1_500 };
      expect(await bucket.get("k", { timeoutMs: 3_000 })).toMatchObject({ value: 1 });
    });
  });
});

describe("a write that is tried again", () => {
  it("keeps its request id, and is no retry when it was never sent", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const bucket = (await cluster.connect()).register("b");
    cluster.node("eu-1").kill();
    await bucket.put(cluster.keyAt("eu-1", "b"), 1);
    const [second] = cluster.node("eu-2").requests("put");
    expect(second?.isRetry).toBe(false);
    expect(second?.requestId).toMatch(/^[0-9a-f]{32}$/);
  });

  it("is a retry when the connection broke under it", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    await bucket.get(key);
    cluster.node("eu-1").behaviour = { does: "break" };
    await bucket.put(key, 1);
    const [first] = cluster.node("eu-1").requests("put");
    const [second] = cluster.node("eu-2").requests("put");
    expect([first?.isRetry, second?.isRetry]).toEqual([false, true]);
    expect(second?.requestId).toBe(first?.requestId);
  });

  it("is a retry when the first node stayed silent", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3 });
      const bucket = (await cluster.connect()).register("b");
      cluster.node("eu-1").behaviour = { does: "keep-silent" };
      await bucket.put(cluster.keyAt("eu-1", "b"), 1, { timeoutMs: 3_000 });
      const [first] = cluster.node("eu-1").requests("put");
      const [second] = cluster.node("eu-2").requests("put");
      expect(second).toMatchObject({ isRetry: true, requestId: first?.requestId });
    });
  });

  it.each(["CONDITION_FAILED", "TOO_MANY_SIBLINGS"] as const)(
    "stays in doubt after %s if its first attempt got no answer, because a forwarder may repeat that attempt",
    async (reason) => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const bucket = (await cluster.connect()).register("b");
      const key = cluster.keyAt("eu-1", "b");
      cluster.node("eu-2").behaviour = { does: "refuse", code: "FAILED_PRECONDITION", reason };
      cluster.node("eu-1").behaviour = { does: "break" };
      const broken = await failureOf(bucket.put(key, 1, { ifAbsent: true }));
      expect(broken).toMatchObject({ reason, maybeApplied: true });

      cluster.node("eu-1").behaviour = { does: "keep-silent" };
      await cluster.node("eu-1").start();
      const named = await failureOf(bucket.put(key, 1, { ifAbsent: true, requestId: "order-1" }));
      expect(named).toMatchObject({ reason, maybeApplied: false });
    },
  );

  it("may have been applied before it was repeated, also if the client does not send it", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    await db.close();
    const put = (requestId: string, firstAttempt: boolean) =>
      failureOf(db.register("b").put("k", 1, { requestId, firstAttempt }));
    expect(await put("order-1", true)).toMatchObject({ code: "FAILED_PRECONDITION", maybeApplied: false });
    expect(await put("order-1", false)).toMatchObject({ code: "FAILED_PRECONDITION", maybeApplied: true });
  });

  it("may have been applied by a retry that broke, whatever the next one finds", async () => {
    const cluster = await FakeCluster.start({ eu: 3 }, 3);
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    for (const nodeId of ["eu-1", "eu-2"]) cluster.node(nodeId).behaviour = { does: "break" };
    const refusal = { does: "refuse", code: "FAILED_PRECONDITION", reason: "CONDITION_FAILED" } as const;
    cluster.node("eu-3").behaviour = refusal;
    const failure = await failureOf(bucket.put(key, 1, { ifAbsent: true }));
    expect(failure).toMatchObject({ reason: "CONDITION_FAILED", maybeApplied: true });
  });

  it("may have been applied under its request id while the cluster had enough replicas for its level", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const bucket = (await cluster.connect()).register("b");
    const metadata = { field: "options.consistency" };
    cluster.node("eu-1").behaviour = {
      does: "refuse",
      code: "INVALID_ARGUMENT",
      reason: "BAD_REQUEST",
      metadata,
    };
    expect(await failureOf(bucket.put("k", 1))).toMatchObject({ maybeApplied: false });
    expect(await failureOf(bucket.put("k", 1, { requestId: "job 1" }))).toMatchObject({ maybeApplied: true });
  });

  it("was never applied under its request id if it makes no sense, and may have been if it is refused for other reasons", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const bucket = (await cluster.connect()).register("b");
    cluster.node("eu-1").behaviour = { does: "refuse", code: "INVALID_ARGUMENT", reason: "BAD_REQUEST" };
    const senseless = await failureOf(bucket.put("k", 1, { requestId: "job 1" }));
    expect(senseless).toMatchObject({ reason: "BAD_REQUEST", maybeApplied: false });
    cluster.node("eu-1").behaviour = { does: "refuse", code: "PERMISSION_DENIED", reason: "NOT_ALLOWED" };
    const refused = await failureOf(bucket.put("k", 1, { requestId: "job 1" }));
    expect(refused).toMatchObject({ reason: "NOT_ALLOWED", maybeApplied: true });
    expect(refused.message).toContain("an earlier call with this request id may have been applied");
  });

  it("is told MAYBE_APPLIED once, and not tried again", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 3 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.nodes) {
      node.behaviour = { does: "refuse", code: "UNKNOWN", reason: "MAYBE_APPLIED" };
    }
    const failure = await failureOf(bucket.put("k", 1));
    expect(failure).toMatchObject({ code: "UNKNOWN", reason: "MAYBE_APPLIED", maybeApplied: true });
    expect(cluster.nodes.flatMap((node) => node.requests("put"))).toHaveLength(1);
  });

  it("is not tried on a third node when the second cannot tell and the first breaks after all", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3 });
      const bucket = (await cluster.connect()).register("b");
      cluster.node("eu-1").behaviour = { does: "break", afterMs: 2_000 };
      cluster.node("eu-2").behaviour = { does: "refuse", code: "UNKNOWN", reason: "MAYBE_APPLIED" };
      const failure = await failureOf(bucket.put(cluster.keyAt("eu-1", "b"), 1, { timeoutMs: 3_000 }));
      expect(failure).toMatchObject({ reason: "MAYBE_APPLIED", maybeApplied: true });
      expect(cluster.node("eu-3").requests("put")).toEqual([]);
    });
  });

  it("waits for the silent node when the next one cannot tell whether the write was applied", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const bucket = (await cluster.connect()).register("b");
      cluster.node("eu-1").behaviour = { does: "answer", afterMs: 2_000 };
      cluster.node("eu-2").behaviour = { does: "refuse", code: "UNKNOWN", reason: "MAYBE_APPLIED" };
      await bucket.put(cluster.keyAt("eu-1", "b"), 1, { timeoutMs: 3_000 });
      expect(cluster.node("eu-2").requests("put")).toMatchObject([{ isRetry: true }]);
    });
  });
});

describe("a call whose first node is slow", () => {
  const refusals = [
    ["RESOURCE_EXHAUSTED", "OVERLOADED"],
    ["DATA_LOSS", "ROW_DAMAGED"],
  ] as const;

  it.each(refusals)("is answered by it although the next one refuses with %s %s", async (code, reason) => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const bucket = (await cluster.connect({ timeoutMs: 3_000 })).register("b");
      cluster.node("eu-1").behaviour = { does: "answer", afterMs: 2_000 };
      cluster.node("eu-2").behaviour = { does: "refuse", code, reason };
      await bucket.put(cluster.keyAt("eu-1", "b"), 1);
      expect(cluster.node("eu-2").requests("put")).toHaveLength(1);
    });
  });

  it.each(refusals)("goes to a third one when the second refuses with %s %s", async (code, reason) => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 3 }, 3);
      const bucket = (await cluster.connect({ timeoutMs: 3_000 })).register("b");
      cluster.node("eu-1").behaviour = { does: "keep-silent" };
      cluster.node("eu-2").behaviour = { does: "refuse", code, reason };
      await bucket.put(cluster.keyAt("eu-1", "b"), 1);
      expect(cluster.node("eu-3").requests("put")).toMatchObject([{ isRetry: true }]);
    });
  });

  it("fails with the refusal of the next one when the first breaks, and may have been applied", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      const bucket = (await cluster.connect({ timeoutMs: 3_000 })).register("b");
      cluster.node("eu-1").behaviour = { does: "break", afterMs: 2_000 };
      cluster.node("eu-2").behaviour = { does: "refuse", code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED" };
      const failure = await failureOf(bucket.put(cluster.keyAt("eu-1", "b"), 1));
      expect(failure).toMatchObject({ reason: "OVERLOADED", maybeApplied: true });
    });
  });
});

describe("a call fails", () => {
  it.each([
    ["RESOURCE_EXHAUSTED", "OVERLOADED", false],
    ["DEADLINE_EXCEEDED", "QUORUM_TIMEOUT", true],
    ["DEADLINE_EXCEEDED", "DEADLINE_PASSED", false],
    ["FAILED_PRECONDITION", "TOO_MANY_SIBLINGS", false],
    ["INTERNAL", "INTERNAL", true],
    ["INVALID_ARGUMENT", "BAD_REQUEST", false],
  ] as const)("at once with %s %s, which no other node could mend", async (code, reason, maybeApplied) => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.nodes) node.behaviour = { does: "refuse", code, reason };
    const failure = await failureOf(bucket.put("k", 1));
    const metadata = { required: "2", alive: "1" };
    expect(failure).toMatchObject({ name: "AtollError", code, reason, maybeApplied, metadata });
    expect(cluster.nodes.flatMap((node) => node.requests("put"))).toHaveLength(1);
    expect((await failureOf(bucket.get("k"))).maybeApplied).toBe(false);
  });

  it("with what the servers said when every region lacks its quorum", async () => {
    // The pauses between the rounds, which are drawn, would at times outlast what the client remembers of a region.
    const random = vi.spyOn(Math, "random").mockReturnValue(0);
    onTestFinished(() => random.mockRestore());
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2, us: 2 });
      const bucket = (await cluster.connect()).register("b");
      for (const node of cluster.nodes) {
        node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
      }
      const failure = await failureOf(bucket.put("k", 1));
      expect(failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE", maybeApplied: false });
      // Both nodes of each region in the first of three rounds, and then one.
      expect(cluster.nodes.flatMap((node) => node.requests("put"))).toHaveLength(8);
    });
  });

  it("with what a server said of the cluster when the others are silent until the deadline", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 1, us: 2 });
      const bucket = (await cluster.connect()).register("b");
      cluster.node("eu-1").behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
      for (const node of cluster.inRegion("us")) node.behaviour = { does: "keep-silent" };
      const told = { code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
      expect(await failureOf(bucket.get("k", { timeoutMs: 600 }))).toMatchObject(told);
      const write = await failureOf(bucket.put("k", 1, { timeoutMs: 600 }));
      expect(write).toMatchObject({ ...told, maybeApplied: true });
      expect(write.message).toContain("another attempt got no answer");
    });
  });

  it("with UNAVAILABLE when no node is left", async () => {
    const cluster = await FakeCluster.start({ eu: 2, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.nodes) node.kill();
    expect(await failureOf(bucket.put("k", 1))).toMatchObject({ code: "UNAVAILABLE", maybeApplied: false });
  });

  it("with DEADLINE_EXCEEDED in its own time when every node is silent", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2, us: 1 });
      const bucket = (await cluster.connect()).register("b");
      for (const node of cluster.nodes) node.behaviour = { does: "keep-silent" };
      const startedAtMs = performance.now();
      const failure = await failureOf(bucket.put("k", 1, { timeoutMs: 400 }));
      expect(failure).toMatchObject({ code: "DEADLINE_EXCEEDED", maybeApplied: true });
      // Not in that of calls that name none.
      expect(performance.now() - startedAtMs).toBeLessThan(4_000);
    });
  });

  it("with CANCELLED as soon as its signal fires, and leaves no listener on it", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const bucket = (await cluster.connect()).register("b");
    const abort = new AbortController();
    const added = vi.spyOn(abort.signal, "addEventListener");
    const removed = vi.spyOn(abort.signal, "removeEventListener");
    await bucket.get("k", { signal: abort.signal });
    cluster.node("eu-1").behaviour = { does: "keep-silent" };
    const write = failureOf(bucket.put("k", 1, { signal: abort.signal }));
    await vi.waitFor(() => expect(cluster.node("eu-1").requests("put")).toHaveLength(1), { timeout: 10_000 });
    abort.abort(new Error("enough"));
    const failure = await write;
    expect(failure).toMatchObject({ code: "CANCELLED", maybeApplied: true });
    expect(failure.cause).toEqual(new Error("enough"));
    expect([added.mock.calls.length, removed.mock.calls.length]).toEqual([2, 2]);

    const late = await failureOf(bucket.put("k", 1, { signal: abort.signal }));
    expect(late).toMatchObject({ code: "CANCELLED", maybeApplied: false });
  });

  it("with CANCELLED, and nothing written, when its signal fires before it has left", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const bucket = (await cluster.connect()).register("b");
    const abort = new AbortController();
    const write = failureOf(bucket.put("k", 1, { signal: abort.signal }));
    abort.abort();
    expect(await write).toMatchObject({
      code: "CANCELLED",
      maybeApplied: false,
      message: expect.stringContaining("nothing was written"),
    });
    expect(await bucket.get("k")).toMatchObject({ found: false });
    expect(cluster.node("eu-1").requests("put")).toEqual([]);
  });

  it("without a retry once the retry budget is spent, so that retries cannot multiply the load", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.nodes) {
      node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "STORAGE_FAILED" };
    }
    const [waves, width] = [12, 50];
    const startedAtMs = performance.now();
    const failures: AtollError[] = [];
    for (let wave = 0; wave < waves; wave += 1) {
      const calls = Array.from({ length: width }, () =>
        failureOf(bucket.get(`k${wave}`, { timeoutMs: 19_000 })),
      );
      failures.push(...(await Promise.all(calls)));
    }
    const attempts = cluster.nodes.flatMap((node) => node.requests("get")).length;
    const calls = waves * width;
    const { tokensMax, tokensPerRequest, tokensPerSecond } = RETRY_BUDGET_LIMITS;
    const tookS = (performance.now() - startedAtMs) / 1_000;
    expect(attempts).toBeGreaterThan(calls + tokensMax);
    expect(attempts).toBeLessThanOrEqual(
      calls + tokensMax + calls * tokensPerRequest + tookS * tokensPerSecond,
    );
    expect(new Set(failures.map(({ code, reason }) => `${code} ${reason}`))).toEqual(
      new Set(["UNAVAILABLE STORAGE_FAILED"]),
    );
    expect(failures.at(-1)?.message).toContain("retry budget is spent");
  });
});

describe("a node that is cut off, and does not know the credentials,", () => {
  const REFUSES = { does: "refuse", code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN" } as const;
  const CUT_OFF = { ...REFUSES, metadata: { users: "unconfirmed" } };

  it("makes way for another one, at no cost to the retry budget", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    cluster.node("eu-1").behaviour = CUT_OFF;
    const bucket = (await cluster.connect()).register("b");
    const withdrawals = vi.spyOn(RetryBudget.prototype, "withdraw").mockReturnValue(false);
    onTestFinished(() => withdrawals.mockRestore());
    await bucket.put(cluster.keyAt("eu-1", "b"), 1);
    expect(cluster.receivers("put")).toHaveLength(2);
  });

  it("makes way if it denies a right, also for the keys of a batch", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const bucket = (await cluster.connect()).register("b");
    const [key, node] = [cluster.keyAt("eu-1", "b"), cluster.node("eu-1")];
    const denied = { code: 7, reason: "ERROR_REASON_NOT_ALLOWED" } as const;
    node.itemErrors.set(key, denied);
    expect(await bucket.getMany([key])).toMatchObject([{ error: { reason: "NOT_ALLOWED" } }]);
    node.itemErrors.set(key, { ...denied, metadata: CUT_OFF.metadata });
    expect(await bucket.putMany([{ key, value: 1 }])).toMatchObject([{ ok: true }]);
    node.behaviour = { ...CUT_OFF, code: "PERMISSION_DENIED", reason: "NOT_ALLOWED" };
    expect(await bucket.get(key)).toMatchObject({ value: 1 });
  });

  it("leaves the last word to the first node that is not cut off", async () => {
    const cluster = await FakeCluster.start({ eu: 3 });
    const bucket = (await cluster.connect()).register("b");
    for (const node of cluster.nodes) node.behaviour = node.nodeId === "eu-1" ? CUT_OFF : REFUSES;
    const error = await failureOf(bucket.put(cluster.keyAt("eu-1", "b"), 1));
    expect([error.reason, error.metadata.users, error.maybeApplied]).toEqual([
      "NOT_SIGNED_IN",
      undefined,
      false,
    ]);
    expect(cluster.receivers("put")).toHaveLength(2);
  });

  it("is asked once if all are like it, and is named as the cause if no other one serves", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const bucket = (await cluster.connect()).register("b");
    const key = cluster.keyAt("eu-1", "b");
    const told = { reason: "NOT_SIGNED_IN", metadata: CUT_OFF.metadata };
    for (const node of cluster.nodes) node.behaviour = CUT_OFF;
    expect(await failureOf(bucket.get(key))).toMatchObject(told);
    expect(cluster.nodes.map((node) => node.requests("get").length)).toEqual([1, 1]);
    expect(await failureOf(cluster.connect())).toMatchObject(told);
    cluster.node("eu-2").behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
    expect(await failureOf(bucket.get(key))).toMatchObject(told);
    cluster.node("eu-2").behaviour = { does: "stall" };
    expect((await failureOf(bucket.get(key, { timeoutMs: 500 }))).message).toContain("NOT_SIGNED_IN");
  });
});
