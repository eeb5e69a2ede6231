/** Of several processes that begin the same work at once, one does it. */
import { mkdtempSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BackupFolder } from "../../../../../src/cli/backup/format/backup-files.js";
import { BackupSeal } from "../../../../../src/cli/backup/format/backup-seal.js";
import { FollowedFolder } from "../../../../../src/cli/backup/format/followed-folder.js";
import { lockLog } from "../../../../../src/cli/backup/format/log-lock.js";
import { MemoryFiles } from "../memory-files.js";
import { ownLogsElsewhere } from "../other-machines.js";

const SEAL = new BackupSeal("", undefined);
const REFUSAL = "process 7 on elsewhere is at it already";

function emptyFolder(): string {
  const path = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

function lockOf(owner: object): Buffer[] {
  return [{ locks: "log" }, owner].map((entry) => Buffer.from(SEAL.closeDocument(entry)));
}

test("one of three that come at once takes over from a process that has ended", async () => {
  ownLogsElsewhere();
  const files = new BackupFolder(emptyFolder());
  await files.write("log.lock-0", lockOf({ pid: 8, host: "gone" }));
  await files.touch("log.lock-0", 60_000);
  const tries = await Promise.allSettled([1, 2, 3].map(() => lockLog(files, "log")));
  const refusals = tries.flatMap((each) => (each.status === "rejected" ? [each.reason.message] : []));
  expect(refusals).toEqual([REFUSAL, REFUSAL]);
  for (const each of tries) if (each.status === "fulfilled") await each.value[Symbol.asyncDispose]();
  expect(await files.names()).toEqual([]);
});

test("a process that runs keeps its lock, which holds up no other log", async () => {
  const files = new MemoryFiles();
  await files.write("log.lock-0", lockOf({ pid: process.ppid, host: hostname() }));
  await expect(lockLog(files, "log")).rejects.toThrow(`process ${process.ppid} is at it already`);
  await (await lockLog(files, "other"))[Symbol.asyncDispose]();
  expect(await files.names()).toEqual(["log.lock-0"]);
});

test("a followed folder may hold the locks of its own log and of a restore", async () => {
  const folder = new FollowedFolder(emptyFolder());
  await using _follow = await lockLog(folder.files, "follow.jsonl");
  await using _restore = await lockLog(folder.files, "from-20261220T000000000Z.restore");
  expect(await folder.generations()).toEqual([]);
});

test("heeds a lock of another container with the same host name and process number, while it is touched", async () => {
  const files = new BackupFolder(emptyFolder());
  await files.write("log.lock-0", lockOf({ pid: process.pid, host: hostname(), pidNamespace: "pid:[1]" }));
  await expect(lockLog(files, "log")).rejects.toThrow("is at it already");
  await files.touch("log.lock-0", 60_000);
  await (await lockLog(files, "log"))[Symbol.asyncDispose]();
  expect(await files.names()).toEqual([]);
});
