/** Keeps two restores from one folder apart: together they would write each counter and each sibling twice. */
import type { BackupSource, BackupTarget } from "../format/backup-files.js";
import { lockLog, refuseOwned } from "../format/log-lock.js";

/** Where a restore says how far it has come. */
export interface ProgressFile {
  readonly files: BackupSource & BackupTarget;
  readonly name: string;
  /** The files of all kinds of restore that exclude each other, in the same order for each. Default: only this one. */
  readonly ofAllKinds?: readonly string[] | undefined;
}

/** The lock is held until it is disposed of. @throws CommandFailure while another restore runs */
export async function lockRestore({
  files,
  name,
  ofAllKinds = [name],
}: ProgressFile): Promise<AsyncDisposable> {
  const lock = await lockLog(files, ofAllKinds[0] ?? name);
  try {
    for (const log of ofAllKinds) await refuseOwned(files, log);
    return lock;
  } catch (thrown) {
    await lock[Symbol.asyncDispose]();
    throw thrown;
  }
}
