import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FailoverCall } from "../../../../src/client/routing/failover-call.js";
import { outageKey, QuorumOutages } from "../../../../src/client/routing/quorum-outages.js";
import { FakeCluster } from "../fake-cluster.js";

const place = outageKey("eu", 7, "LOCAL_QUORUM");

describe("a quorum outage", () => {
  it("sends requests past the place, but for one trial when each wait is over", () => {
    const outages = new QuorumOutages();
    outages.failed(place, 0);
    expect([outages.isOut(place, 0), outages.isOut(place, 249)]).toEqual([true, true]);
    expect([outages.isOut(place, 250), outages.isOut(place, 251)]).toEqual([false, true]);
  });

  it("waits twice as long after each failed trial, up to five seconds", () => {
    const outages = new QuorumOutages();
    for (let i = 0; i < 10; i += 1) outages.failed(place, 0);
    expect([outages.isOut(place, 4_999), outages.isOut(place, 5_000)]).toEqual([true, false]);
  });

  it("is over with the first answer from the place", () => {
    const outages = new QuorumOutages();
    outages.failed(place, 0);
    outages.answered(place);
    expect(outages.isOut(place, 1)).toBe(false);
  });

  it("is of one partition, region and level only", () => {
    const outages = new QuorumOutages();
    outages.failed(place, 0);
    for (const other of [
      outageKey("us", 7, "LOCAL_QUORUM"),
      outageKey("eu", 8, "LOCAL_QUORUM"),
      outageKey("eu", 7, 1),
    ]) {
      expect(outages.isOut(other, 1)).toBe(false);
    }
  });

  it("keeps calls from their short path only for a while, also if the place is never asked again", async () => {
    const cluster = await FakeCluster.start({ eu: 1, us: 1 });
    const bucket = (await cluster.connect()).register("b");
    cluster.node("eu-1").behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
    await bucket.get("k", { consistency: "LOCAL_QUORUM" });
    cluster.node("eu-1").behaviour = { does: "answer" };
    const longPath = vi.spyOn(FailoverCall, "begin");
    const now = performance.now.bind(performance);
    onTestFinished(() => void vi.restoreAllMocks());
    await bucket.get("k", { consistency: "ONE" });
    expect(longPath).toHaveBeenCalledTimes(1);
    vi.spyOn(performance, "now").mockImplementation(() => now() + 15_000);
    await bucket.get("k", { consistency: "ONE" });
    expect(longPath).toHaveBeenCalledTimes(1);
  });

  it("is remembered for as long as trials fail", () => {
    const outages = new QuorumOutages();
    for (const nowMs of [0, 10_000]) outages.failed(place, nowMs);
    outages.forgetIfOver(24_999);
    expect(outages.isEmpty).toBe(false);
    outages.forgetIfOver(25_000);
    expect(outages.isEmpty).toBe(true);
  });

  it("is forgotten rather than remembered without a bound", () => {
    const outages = new QuorumOutages();
    outages.failed(place, 0);
    for (let partition = 0; partition < 20_000; partition += 1)
      outages.failed(outageKey("us", partition, "ONE"), 0);
    expect(outages.isOut(place, 1)).toBe(false);
  });
});
