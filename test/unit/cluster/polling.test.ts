import { describe, expect, it } from "vitest";
import { movePollMs, pollUntil } from "../../../cluster/polling.js";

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

it("a move is asked for less often the longer it takes, and at least every two seconds", () => {
  expect([0, 10_000, 30_000, 3_600_000].map(movePollMs)).toEqual([500, 1_000, 2_000, 2_000]);
});
