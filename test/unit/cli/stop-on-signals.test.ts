import { EventEmitter } from "node:events";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { interruptOnSignals, stopOnSignals } from "../../../src/cli/stop-on-signals.js";

class FakeProcess extends EventEmitter {
  readonly exits: number[] = [];
  exit(code: number): void {
    this.exits.push(code);
  }
}

describe("signals", () => {
  it.each([
    ["SIGTERM", 300, [1]],
    ["SIGINT", 0, [1]],
    ["SIGTERM", 5, []],
  ])(
    "%s stops in order, and SIGTERM %i ms later exits at once, unless it is an echo",
    (first, laterMs, exits) => {
      vi.useFakeTimers({ toFake: ["performance"] });
      onTestFinished(() => void vi.useRealTimers());
      const target = new FakeProcess();
      let stops = 0;
      const never = new Promise<void>(() => {});
      stopOnSignals(target, () => {
        stops += 1;
        return never;
      });
      target.emit(first, first);
      expect([stops, target.exits]).toEqual([1, []]);
      vi.advanceTimersByTime(laterMs);
      target.emit("SIGTERM", "SIGTERM");
      expect([stops, target.exits]).toEqual([1, exits]);
    },
  );

  it.each([
    [1_000, []],
    [10_000, [expect.stringContaining("a second signal ends the command")]],
  ])("tell of a stop only if it takes long: %d ms", (tookMs, said) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const lines: string[] = [];
    const target = Object.assign(new FakeProcess(), {
      stderr: { write: (text: string) => lines.push(text) },
    });
    const signals = interruptOnSignals(async () => {}, target);
    target.emit("SIGINT");
    vi.advanceTimersByTime(tookMs);
    signals.close();
    vi.advanceTimersByTime(60_000);
    expect(lines).toEqual(said);
  });

  it("are left alone again in the end", () => {
    const target = new FakeProcess();
    stopOnSignals(target, () => Promise.resolve()).close();
    expect(target.eventNames()).toEqual([]);
  });

  it("do not trip over a stop that fails", async () => {
    const target = new FakeProcess();
    stopOnSignals(target, () => Promise.reject(new Error("the start failed")));
    target.emit("SIGTERM");
    await new Promise((resolve) => setImmediate(resolve));
    expect(target.exits).toEqual([]);
  });
});
