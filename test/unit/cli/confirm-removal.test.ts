import { PassThrough } from "node:stream";
import { expect, it, onTestFinished, vi } from "vitest";
import { confirmTyped } from "../../../src/cli/confirm-removal.js";

it("stops asking when the command is interrupted", async () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  vi.spyOn(process, "stdin", "get").mockReturnValue(terminal as unknown as typeof process.stdin);
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const interrupted = new AbortController();
  const asking = confirmTyped("Type yes: ", "yes", interrupted.signal);
  interrupted.abort();
  await expect(asking).rejects.toThrow("nothing was changed");
});
