import { Writable } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import * as session from "../../../../src/cli/client-session.js";
import { scanCommand } from "../../../../src/cli/data/scan-command.js";
import type { AtollClient } from "../../../../src/client/index.js";

it("a scan prints its page token only when the lines before it have left the process", async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  const scan = {
    pageToken: "next",
    async *[Symbol.asyncIterator]() {
      yield Buffer.from("a");
    },
  };
  const client = { set: () => ({ keys: () => scan }) } as unknown as AtollClient;
  vi.spyOn(session, "withClient").mockImplementation((_options, work) => work(client));
  const fullPipe = new Writable({
    write: (chunk: Buffer, _encoding, taken) =>
      chunk.length === 0 ? taken() : fullPipe.emit("offered", taken),
  });
  const offered = new Promise<() => void>((resolve) => fullPipe.once("offered", resolve));
  vi.spyOn(process, "stdout", "get").mockReturnValue(fullPipe as typeof process.stdout);
  const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);

  const ended = scanCommand().parseAsync(["set", "tags", "--limit", "1"], { from: "user" });
  const take = await offered;
  await turn();
  expect(stderr.mock.calls).toEqual([]);
  take();
  await ended;
  expect(stderr.mock.calls).toEqual([["page token: next\n"]]);
});
