import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { actorOf, hlcAt } from "../../../../src/causality/index.js";
import type { Delta } from "../../../../src/codec/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { LAG_BOUNDS_MS, LagTracker } from "../../../../src/replication/deltas/lag-tracker.js";

const WALL_MS = 1_800_000_000_000;

function lagged(lagMs: number, wallMs = WALL_MS): Delta {
  return {
    partition: 0,
    actor: actorOf(1, 1),
    counter: 1,
    hlc: hlcAt(wallMs - lagMs),
    rowKey: encodeRowKey(1, "b", Buffer.from("k")),
    requestId: undefined,
    following: 0,
    payload: undefined,
    replaced: [],
  };
}

describe("LagTracker", () => {
  it("tells quantiles at most a thirtieth too high, never too low, and the maximum exactly", async () => {
    const lags = fc.array(fc.oneof(fc.nat(100), fc.nat(5_000), fc.nat(100_000_000)), { minLength: 1 });
    await fc.assert(
      fc.property(lags, (all) => {
        const tracker = new LagTracker();
        for (const lagMs of all) tracker.add("eu", lagged(lagMs), WALL_MS);
        const [region] = tracker.report(WALL_MS);
        const sorted = [...all].sort((a, b) => a - b);
        for (const [fraction, told] of [
          [0.5, region?.p50Ms],
          [0.99, region?.p99Ms],
        ] as const) {
          const exact = sorted[Math.ceil(sorted.length * fraction) - 1] ?? 0;
          expect(told).toBeGreaterThanOrEqual(exact);
          expect(told).toBeLessThanOrEqual(exact * (1 + 1 / 30));
        }
        expect(region).toMatchObject({ count: all.length, maxMs: sorted.at(-1) });
      }),
      { seed: 7, numRuns: 300 },
    );
  });

  it("counts a lag that unequal clocks make negative as none", () => {
    const tracker = new LagTracker();
    tracker.add("eu", lagged(-40), WALL_MS);
    expect(tracker.report(WALL_MS)).toMatchObject([{ region: "eu", count: 1, p50Ms: 0, p99Ms: 0, maxMs: 0 }]);
  });

  it("counts by bounds, and forgets the maximum of a minute ago", () => {
    const tracker = new LagTracker();
    for (const lagMs of [5, 20, 700, 90_000]) tracker.add("eu", lagged(lagMs), WALL_MS);
    const [region] = tracker.report(WALL_MS);
    expect(region).toMatchObject({ recentMaxMs: 90_000, sumMs: 90_725 });
    expect(LAG_BOUNDS_MS.map((boundMs, at) => [boundMs, region?.counts[at]])).toEqual(
      expect.arrayContaining([
        [10, 1],
        [25, 2],
        [500, 2],
        [1_000, 3],
        [60_000, 3],
        [300_000, 4],
      ]),
    );
    const laterMs = WALL_MS + 61_000;
    tracker.add("eu", lagged(30, laterMs), laterMs);
    expect(tracker.report(WALL_MS + 71_000)).toMatchObject([{ recentMaxMs: 30, maxMs: 90_000 }]);
    expect(tracker.report(WALL_MS + 200_000)).toMatchObject([{ recentMaxMs: 0 }]);
    // The clock was set back by an hour.
    expect(tracker.report(laterMs - 3_600_000)).toMatchObject([{ recentMaxMs: 0 }]);
  });
});

describe("a reported lag", () => {
  it("stays in the recent maximum for a whole minute, wherever in time it fell", () => {
    for (let offsetMs = 0; offsetMs < 20_000; offsetMs += 3_333) {
      const tracker = new LagTracker();
      const atMs = WALL_MS + offsetMs;
      tracker.add("eu", lagged(700, atMs), atMs);
      expect(tracker.report(atMs + 59_999)).toMatchObject([{ recentMaxMs: 700 }]);
    }
  });

  it("is the highest whole millisecond of its bucket, so that it is a lag which the bucket can hold", () => {
    const medianBeside = (lagMs: number): number => {
      const tracker = new LagTracker();
      for (const each of [lagMs, 10_000_000]) tracker.add("eu", lagged(each), WALL_MS);
      return tracker.report(WALL_MS)[0]?.p50Ms ?? 0;
    };
    const medians = [3, 100, 777, 54_321].map(medianBeside);
    expect(medians.map(medianBeside)).toEqual(medians);
  });

  it("counts for the quantiles even if a clock is wrong by years", () => {
    const tracker = new LagTracker();
    for (const lagMs of [5, 2 ** 40]) tracker.add("eu", lagged(lagMs), WALL_MS);
    const [region] = tracker.report(WALL_MS);
    expect(region).toMatchObject({ count: 2, p50Ms: 5, maxMs: 2 ** 40 });
    expect(region?.p99Ms).toBeGreaterThan(365 * 86_400_000);
  });
});

it("a lag that equals a bound of the metrics counts for that bound", () => {
  const tracker = new LagTracker();
  for (const lagMs of [LAG_BOUNDS_MS[0], LAG_BOUNDS_MS[0] + 1]) tracker.add("eu", lagged(lagMs), WALL_MS);
  expect(tracker.report(WALL_MS)[0]?.counts.slice(0, 2)).toEqual([1, 2]);
});
