import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished, vi } from "vitest";
import { warnWhenCutOff, watchCommand } from "../../../../src/cli/data/watch-command.js";
import { AtollError, connect } from "../../../../src/client/index.js";

vi.mock("../../../../src/client/index.js", async (original) => ({
  ...(await original<object>()),
  connect: vi.fn(() => Promise.reject(new Error("not connected"))),
}));

it("gives the SDK the path of the authority, so that it is read again, unless that is no regular file", async () => {
  const tlsWith = async (ca: string) => {
    const args = ["register", "b", "--endpoint", "db.invalid:7400", "--ca", ca];
    await expect(watchCommand().parseAsync(args, { from: "user" })).rejects.toThrow("not connected");
    return vi.mocked(connect).mock.lastCall?.[0].tls;
  };
  const file = fileURLToPath(import.meta.url);
  expect(await tlsWith(file)).toEqual({ caFile: file });
  expect(await tlsWith("/dev/null")).toEqual({ ca: Buffer.alloc(0) });
});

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
