import { expect, it, onTestFinished, vi } from "vitest";
import { handOverSignals, heedEarlySignals } from "../../../../src/cli/start/early-signals.js";

it("ends the process on SIGTERM until the signals are handed over", () => {
  const exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
  onTestFinished(() => exit.mockRestore());
  const listeners = process.listenerCount("SIGTERM");
  heedEarlySignals();
  process.emit("SIGTERM");
  handOverSignals();
  expect(exit.mock.calls).toEqual([[0]]);
  expect(process.listenerCount("SIGTERM")).toBe(listeners);
});

it.each([0, 1])("passes on %i SIGHUP that came early", (count) => {
  const reread = vi.fn();
  onTestFinished(() => void process.off("SIGHUP", reread));
  heedEarlySignals();
  if (count > 0) process.emit("SIGHUP");
  process.on("SIGHUP", reread);
  handOverSignals();
  expect(reread).toHaveBeenCalledTimes(count);
});
