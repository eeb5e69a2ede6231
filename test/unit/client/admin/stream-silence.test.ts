import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { StreamSilence } from "../../../../src/client/admin/stream-silence.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("does not blame the node if the program itself has stood still", () => {
  const destroy = vi.fn();
  const silence = new StreamSilence({ destroy }, 5_000);
  // After a stall, however long, a timer fires once before the messages are read.
  vi.advanceTimersToNextTimer();
  silence.heard();
  vi.advanceTimersByTime(4_999);
  expect(destroy).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(destroy).toHaveBeenCalledOnce();
});

it("leaves no timer once it is closed", () => {
  new StreamSilence({ destroy: vi.fn() }, 5_000).close();
  expect(vi.getTimerCount()).toBe(0);
});
