import { performance } from "node:perf_hooks";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { PauseWatch } from "../../../../src/server/host/pause-watch.js";

let nowMs: number;
let watch: PauseWatch;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  nowMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  watch = new PauseWatch();
  watch.start();
});
afterEach(() => {
  watch.stop();
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** So much time passes, and then the timer fires once. */
function tickAfter(ms: number): void {
  nowMs += ms;
  vi.advanceTimersToNextTimer();
}

const refuses = (timeoutMs: number): boolean => watch.refusal(timeoutMs, nowMs) !== undefined;

it("refuses writes that allow less than the pause took, before its timer has fired and for a moment after", () => {
  nowMs += 6_000;
  expect([refuses(5_000), refuses(10_000)]).toEqual([true, false]);
  const later = [0, 200, 200, 200].map((ms) => {
    tickAfter(ms);
    return refuses(5_000);
  });
  expect(later).toEqual([true, true, true, false]);
});

it("refuses nothing in a process that is only busy", () => {
  for (let tick = 0; tick < 10; tick++) {
    nowMs += 900;
    expect(refuses(10)).toBe(false);
    tickAfter(0);
  }
});

it("adds up two pauses that follow each other", () => {
  tickAfter(3_000);
  tickAfter(3_000);
  expect(refuses(5_000)).toBe(true);
});
