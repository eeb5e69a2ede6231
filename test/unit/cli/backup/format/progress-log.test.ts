/** Says how far a backup or a restore has come, and who is at it. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { BackupSeal } from "../../../../../src/cli/backup/format/backup-seal.js";
import { ProgressLog, readEntries, readLog } from "../../../../../src/cli/backup/format/progress-log.js";
import { MemoryFiles } from "../memory-files.js";

const SEAL = new BackupSeal("", undefined);
const MINUTE_MS = 60_000;

beforeEach(() => {
  vi.useFakeTimers();
});

afterEach(() => {
  vi.useRealTimers();
});

/** As a process on another machine sees the log. */
async function readElsewhere(files: MemoryFiles): Promise<unknown[]> {
  const lines = [...((await readLog(files, "log")) ?? [])];
  lines[1] = SEAL.closeDocument({ pid: 7, host: "elsewhere" }).trim();
  return await readEntries(lines, SEAL, files, "log");
}

test("a process on another machine is at it for as long as it works, also where it has nothing to note", async () => {
  const files = new MemoryFiles();
  const log = await ProgressLog.begin(files, "log", SEAL, [{ of: "x" }]);
  await vi.advanceTimersByTimeAsync(10 * MINUTE_MS);
  await expect(readElsewhere(files)).rejects.toThrow("process 7 on elsewhere is at it already");
  await log.add({ step: 1 });
  await log[Symbol.asyncDispose]();
  expect(vi.getTimerCount()).toBe(0);
  expect(await readElsewhere(files)).toEqual([{ of: "x" }, { step: 1 }]);
});
