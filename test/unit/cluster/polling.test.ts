import { describe, expect, it } from "vitest";
import { lastVersionUnderWay, movePollMs, pauseUntilLayout, pollUntil } from "../../../cluster/polling.js";

describe("polling", () => {
  const never = new AbortController().signal;

  it("asks until the answer is yes", async () => {
    let asked = 0;
    expect(await pollUntil(async () => ++asked === 3, 10_000, never)).toBe(true);
    expect(asked).toBe(3);
  });

  it("gives up at its deadline, but never unasked", async () => {
    let asked = 0;
    expect(await pollUntil(async () => ++asked < 0, 0, never)).toBe(false);
    expect(asked).toBeGreaterThan(0);
  });

  it("ends with its signal", async () => {
    const stop = new AbortController();
    const polling = pollUntil(async () => false, 10_000, stop.signal);
    stop.abort();
    await expect(polling).rejects.toThrow(/abort/);
  });
});

describe("the pause between two questions about a move", () => {
  const AN_HOUR_MS = 3_600_000;

  it("ends with the next layout", async () => {
    const asked: number[] = [];
    await pauseUntilLayout({ hasLayoutAfter: async (version) => asked.push(version) === 2 }, 7, AN_HOUR_MS);
    expect(asked).toEqual([7, 7]);
  });

  it("ends without one, too", async () => {
    await expect(pauseUntilLayout({ hasLayoutAfter: async () => false }, 7, 250)).resolves.toBeUndefined();
  });

  it("goes on without more questions if the node fails, and ends with its signal", async () => {
    const stop = new AbortController();
    let asked = 0;
    const hasLayoutAfter = async (): Promise<boolean> => {
      asked++;
      setImmediate(() => stop.abort());
      throw new Error("the node is down");
    };
    await expect(pauseUntilLayout({ hasLayoutAfter }, 7, AN_HOUR_MS, stop.signal)).rejects.toThrow(/abort/);
    expect(asked).toBe(1);
  });
});

it.each([
  { moving: { copy: 1, both: 5, leave: 5 }, last: 9 },
  { moving: { copy: 0, both: 1, leave: 5 }, last: 8 },
  { moving: { copy: 0, both: 0, leave: 5 }, last: 7 },
  { moving: { copy: 0, both: 0, leave: 0 }, last: 7 },
])(
  "a move is under way for as many layouts as its slowest partition has steps: $moving",
  ({ moving, last }) => {
    expect(lastVersionUnderWay({ moving, version: 7 })).toBe(last);
  },
);

it("a move is asked for less often the longer it takes, and at least every two seconds", () => {
  expect([0, 10_000, 30_000, 3_600_000].map(movePollMs)).toEqual([500, 1_000, 2_000, 2_000]);
});
