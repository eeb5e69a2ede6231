import { expect, it, onTestFinished, vi } from "vitest";
import { warnWhenCutOff } from "../../../../src/cli/data/watch-command.js";
import { AtollError } from "../../../../src/client/index.js";

it("says once that a watch has been cut off for ten seconds, and once that it goes on", () => {
  vi.useFakeTimers();
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const cutBy = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "an unknown authority" });
  const watch = { cutSinceMs: undefined as number | undefined, cutBy };
  const timer = warnWhenCutOff(watch);
  onTestFinished(() => {
    clearInterval(timer);
    write.mockRestore();
    vi.useRealTimers();
  });
  const saidAfter = (cutMs: number): string[] => {
    write.mockClear();
    watch.cutSinceMs = Date.now();
    vi.advanceTimersByTime(cutMs);
    watch.cutSinceMs = undefined;
    vi.advanceTimersByTime(5_000);
    return write.mock.calls.map(([text]) => String(text));
  };
  expect(saidAfter(9_000)).toEqual([]);
  expect(saidAfter(60_000)).toEqual([
    expect.stringMatching(/^no node serves the watch.*the last failure: an unknown authority\n$/),
    "the watch goes on\n",
  ]);
});
