/**
 * Lets one process at a time read a progress log and go on with it.
 *
 * Each process writes a file with a name of its own, and then lists the folder. It has the lock if it finds no such file of another
 * process that runs. Of two processes, the one that lists later finds the other's file, so they never both have it. No name is used
 * twice, so the file of a process that has ended can be removed without a race. This needs neither hard links nor an exclusive
 * create, which some shares and mounts of object stores lack.
 */
import { randomBytes } from "node:crypto";
import { extname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { CommandFailure } from "../../failure.js";
import { type BackupSource, type BackupTarget, isUnfinished } from "./backup-files.js";
import { BackupSeal } from "./backup-seal.js";
import { ProgressLog, readEntries, readLog } from "./progress-log.js";

const MARK = ".lock-";
/** Of processes that find each other, the first waits for the others to give way: so often, and so long each time. */
const LOOKS_MAX = 100;
const LOOK_AGAIN_MS = 20;

type Folder = BackupSource & BackupTarget;

/** Whether the file is a lock of that log. */
export function isLockOf(log: string, name: string): boolean {
  return name.startsWith(`${log}${MARK}`) && !isUnfinished(name);
}

/**
 * The lock is held until it is disposed of. Earlier versions take none, so the caller still has to heed the owner of the log.
 * @throws CommandFailure while another process has it
 */
export async function lockLog(files: Folder, log: string): Promise<AsyncDisposable> {
  const id = `${Date.now().toString(36)}${randomBytes(6).toString("hex")}`;
  // The name begins and ends like that of the log, because a followed folder knows its files by that.
  const own = `${log}${MARK}${id}${extname(log)}`;
  const held = await ProgressLog.begin(files, own, new BackupSeal("", undefined), [{ locks: log }]);
  // A file that stays counts for nothing once this process has ended.
  const release = (): Promise<void> => held.end().catch(() => {});
  try {
    for (let looks = 1; ; looks++) {
      const other = await firstOther(files, log, own);
      if (other === undefined) return { [Symbol.asyncDispose]: release };
      if (other.name < own || looks === LOOKS_MAX) throw other.refusal;
      await pause(LOOK_AGAIN_MS);
    }
  } catch (thrown) {
    await release();
    throw thrown;
  }
}

/** Finds the oldest lock of another process that runs, and removes older ones. */
async function firstOther(
  files: Folder,
  log: string,
  own: string,
): Promise<{ readonly name: string; readonly refusal: CommandFailure } | undefined> {
  const others = (await files.names()).filter((name) => name !== own && isLockOf(log, name));
  for (const name of others.sort()) {
    try {
      await refuseOwned(files, name);
    } catch (thrown) {
      if (thrown instanceof CommandFailure) return { name, refusal: thrown };
      throw thrown;
    }
    // In a shared folder, the file may be another user's.
    await files.remove(name).catch(() => {});
  }
  return undefined;
}

/** The log is one that is sealed without a key. @throws CommandFailure while the process that writes it runs */
export async function refuseOwned(files: BackupSource, log: string): Promise<void> {
  await readEntries((await readLog(files, log)) ?? [], new BackupSeal("", undefined), files, log);
}
