import { performance } from "node:perf_hooks";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { PauseWatchingClock } from "../../../../src/runtime/node/index.js";

let nowMs: number;
let clock: PauseWatchingClock;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  nowMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  clock = new PauseWatchingClock();
});
afterEach(() => {
  clock.close();
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** So much time passes, and then the timer fires once. Returns what the clock says then. */
function unreadAfter(ms: number): number {
  nowMs += ms;
  vi.advanceTimersToNextTimer();
  return clock.unreadMs();
}

it("tells of a pause before its timer has fired, and for a moment after", () => {
  nowMs += 6_000;
  expect(clock.unreadMs()).toBe(6_000);
  expect([0, 100, 100].map(unreadAfter)).toEqual([6_000, 6_100, 0]);
});

it("tells of none in a process that is only busy", () => {
  for (let tick = 0; tick < 10; tick++) {
    nowMs += 900;
    expect([clock.unreadMs(), unreadAfter(0)]).toEqual([0, 0]);
  }
});

it("adds up two pauses that follow each other", () => {
  expect([3_000, 3_000].map(unreadAfter)).toEqual([3_000, 6_000]);
});
