import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CatchUpThrottle } from "../../../../src/replication/catch-up/throttle.js";

fc.configureGlobal({ seed: 6103, numRuns: 200 });

const RATE = 1_000_000;

/** Bytes taken in ten seconds by a receiver that always asks when it may. */
function takenIn10s(pageBytes: number, hasLiveWrites: boolean): number {
  const throttle = new CatchUpThrottle(RATE);
  let [nowMs, bytes, writes] = [0, 0, 0];
  while (nowMs < 10_000) {
    if (hasLiveWrites) writes++;
    bytes += pageBytes;
    throttle.noteLive(nowMs, writes);
    throttle.pay(nowMs, pageBytes);
    nowMs += Math.max(1, throttle.pauseMs(nowMs));
  }
  return bytes;
}

describe("the throttle of catch-ups", () => {
  it("keeps to its budget, and uses it", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1_000, max: 500_000 }), (pageBytes) => {
        const bytes = takenIn10s(pageBytes, false);
        expect(bytes).toBeLessThanOrEqual(11 * RATE + pageBytes);
        expect(bytes).toBeGreaterThan(8 * RATE);
      }),
    );
  });

  it("leaves most of it to live writes while they come, and none once they stop", () => {
    expect(takenIn10s(50_000, true)).toBeLessThan(5 * RATE);
    const throttle = new CatchUpThrottle(RATE);
    const pauseAfterPage = (nowMs: number): number => {
      throttle.pay(nowMs, RATE);
      return throttle.pauseMs(nowMs);
    };
    throttle.noteLive(0, 1);
    const besideLiveMs = pauseAfterPage(500);
    expect(pauseAfterPage(60_000)).toBeLessThan(besideLiveMs / 2);
  });

  it("leaves most of the time to live writes as well, and none once they stop", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.noteLive(0, 1);
    expect(throttle.restAfter(500, 10)).toBeGreaterThan(10);
    expect(throttle.restAfter(60_000, 10)).toBe(0);
  });

  it("does not rest for long after a page that took very long", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.noteLive(0, 1);
    expect(throttle.restAfter(500, 60_000)).toBeLessThan(1_000);
  });

  it("gives way to others on a busy machine, for a moment at most", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.noteLive(0, 1);
    const usualMs = throttle.restAfter(500, 1);
    expect(throttle.restAfter(500, 1, 1)).toBe(usualMs);
    expect(throttle.restAfter(500, 1, 5)).toBeGreaterThan(5 * usualMs);
    expect(throttle.restAfter(500, 1, 60_000)).toBeLessThan(1_000);
    expect(throttle.restAfter(60_000, 1, 5)).toBe(0);
  });

  it.each([
    ["falls behind", 120, 4],
    ["comes nearer", 40, 1],
  ])("sees through a distant peer's rare clocks that it %s", (_what, written, scale) => {
    const throttle = new CatchUpThrottle(RATE);
    for (let round = 0; round < 24; round++)
      throttle.noteMissing(1_000 - 20 * round + written * Math.floor(round / 4));
    expect(throttle.pageScale).toBe(scale);
  });

  it("does not measure its progress against a first round that has seen only a part of the backlog", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.noteMissing(300);
    for (let missing = 1_000; missing > 0; missing -= 20) throttle.noteMissing(missing);
    expect(throttle.pageScale).toBe(1);
  });

  it("rests less from round to round while it comes no nearer, and as before once all is there", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.noteLive(0, 1);
    const usualMs = throttle.restAfter(500, 10);
    const restAfterRound = (missing: number | undefined): number => {
      throttle.noteMissing(missing);
      return throttle.restAfter(500, 10);
    };
    // One round without progress may only have shown what more is missing.
    expect([10_000, 5_000, 5_000].map(restAfterRound)).toEqual([usualMs, usualMs, usualMs]);
    const behindMs = restAfterRound(12_000);
    expect(behindMs).toBeLessThan(usualMs);
    const furtherBehindMs = restAfterRound(13_000);
    expect(furtherBehindMs).toBeLessThan(behindMs);
    expect(restAfterRound(6_000)).toBe(furtherBehindMs);
    expect(restAfterRound(0)).toBe(usualMs);
    // Where nobody can tell how much is missing, there is nothing to compare with.
    expect([10_000, undefined, 20_000, 20_000].map(restAfterRound)).toEqual(Array(4).fill(usualMs));
    expect(restAfterRound(20_000)).toBeLessThan(usualMs);
  });

  it("does not save up what was not used", () => {
    const throttle = new CatchUpThrottle(RATE);
    throttle.pay(0, 1);
    throttle.pay(3_600_000, 2 * RATE);
    expect(throttle.pauseMs(3_600_000)).toBeGreaterThan(1_000);
  });
});
