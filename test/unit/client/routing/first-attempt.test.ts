import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FailoverCall } from "../../../../src/client/routing/failover-call.js";
import { FakeCluster } from "../fake-cluster.js";

/** A bucket whose key is at `eu-1`, and how often failover began or took over since its first put. */
async function start() {
  const cluster = await FakeCluster.start({ eu: 3 });
  const bucket = (await cluster.connect()).register("b");
  const key = cluster.keyAt("eu-1", "b");
  await bucket.put(key, 0);
  cluster.forgetReceived();
  const [begin, takeOver] = [vi.spyOn(FailoverCall, "begin"), vi.spyOn(FailoverCall, "takeOver")];
  onTestFinished(() => void vi.restoreAllMocks());
  const failovers = () => ({ begun: begin.mock.calls.length, takenOver: takeOver.mock.calls.length });
  return { cluster, bucket, key, failovers };
}

describe("the first attempt of a call", () => {
  it("needs no failover if its node answers", async () => {
    const { bucket, failovers, key } = await start();
    await bucket.put(key, 1);
    expect((await bucket.get(key)).value).toBe(1);
    await bucket.delete(key);
    expect(failovers()).toEqual({ begun: 0, takenOver: 0 });
  });

  it("is taken over if its node refuses, and that node is not asked again", async () => {
    const { bucket, cluster, failovers, key } = await start();
    cluster.node("eu-1").behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
    await bucket.put(key, 1);
    expect(failovers()).toEqual({ begun: 0, takenOver: 1 });
    expect(["eu-1", "eu-2", "eu-3"].map((id) => cluster.node(id).requests("put").length)).toEqual([1, 1, 0]);
  });

  it("lets a program's codec decode in the context of its caller", async () => {
    const tenant = new AsyncLocalStorage<string>();
    const codec = {
      encode: () => ({ data: Buffer.alloc(1), encoding: "bytes" as const }),
      decode: () => tenant.getStore(),
    };
    const cluster = await FakeCluster.start({ eu: 1 });
    const bucket = (await cluster.connect()).register("b", { codec });
    await bucket.put("k", "any");
    const reads = await Promise.all(["A", "B"].map((name) => tenant.run(name, () => bucket.get("k"))));
    expect(reads.map(({ value }) => value)).toEqual(["A", "B"]);
  });

  it("is part of failover from its start if the call can be aborted", async () => {
    const { bucket, failovers, key } = await start();
    await bucket.get(key, { signal: new AbortController().signal });
    expect(failovers()).toEqual({ begun: 1, takenOver: 0 });
  });
});
