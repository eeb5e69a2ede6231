import { describe, expect, it } from "vitest";
import { PageGrowth } from "../../../../src/replication/catch-up/page-growth.js";

/** The sizes of the 16th to 21st page, if a usual one takes `pageMs` beyond the round trip. */
function scalesOf(roundTripMs: number, pageMs: number): number[] {
  const growth = new PageGrowth();
  let nowMs = 1_000;
  return Array.from({ length: 21 }, () => {
    const { scale } = growth;
    growth.asked(nowMs);
    nowMs += roundTripMs + scale * pageMs;
    growth.came(nowMs, roundTripMs);
    return scale;
  }).slice(15);
}

describe("the pages of a session", () => {
  it.each([
    ["grow to eight times the usual size on a long and wide line", 150, 2, [1, 2, 4, 8, 8, 8]],
    ["take no more than another round trip on a narrower one", 150, 25, [1, 2, 4, 2, 4, 2]],
    ["stay as they are on a thin one", 150, 250, [1, 1, 1, 1, 1, 1]],
    ["stay as they are within a region", 2, 0, [1, 1, 1, 1, 1, 1]],
  ])("%s", (_what, roundTripMs, pageMs, scales) => {
    expect(scalesOf(roundTripMs, pageMs)).toEqual(scales);
  });

  it("do not grow when a full line makes all round trips long", () => {
    const growth = new PageGrowth();
    for (let page = 0; page < 30; page++) {
      const roundTripMs = 150 + 100 * page;
      growth.asked(0);
      growth.came(roundTripMs + 50, roundTripMs);
    }
    expect(growth.scale).toBe(1);
  });
});
