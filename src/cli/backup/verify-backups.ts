/** Reads all files of a backup, or of several, and names those that are missing or damaged. */
import { join, relative } from "node:path";
import { summaryOf } from "./backup-text.js";
import { missingBase } from "./format/backup-chain.js";
import { BackupFolder } from "./format/backup-files.js";
import { backupsIn, noBackupIn } from "./format/backup-listing.js";
import { MANIFEST, type Manifest, type OpenBackup, openBackup } from "./format/manifest.js";
import { contentFault } from "./format/segment-reading.js";
import type { LongRun } from "./long-run.js";

interface Verified {
  /** Of the last backup. */
  readonly id: string;
  readonly rows: number;
  readonly bytes: number;
  readonly damaged: readonly FileDamage[];
  /** Folders with backups that are not checked, because they have not ended. */
  readonly unfinished: readonly string[];
  /** The folder is a backup itself, and does not hold some. */
  readonly isOne: boolean;
  /** A restore also needs earlier ones. */
  readonly isIncrement: boolean;
}

/** A file of a backup that is not what it has to be. */
interface FileDamage {
  /** Seen from the folder that was asked for. */
  readonly file: string;
  readonly message: string;
}

/** @throws CommandFailure for a folder without any backup, and for a key that does not fit */
export async function verifyBackups(
  path: string,
  key: Buffer | undefined,
  { onProgress, signal }: Pick<LongRun, "onProgress" | "signal">,
): Promise<Verified> {
  const isOne = (await new BackupFolder(path).names()).includes(MANIFEST);
  const found = isOne ? undefined : await backupsIn(path);
  const all = found === undefined ? [] : [found, ...(await Promise.all(found.followed.map(backupsIn)))];
  const backups = all.flatMap((each) => each.backups);
  const lost = all.flatMap((each) => each.lost);
  const folders = isOne ? [path] : backups.map(({ folder }) => folder);
  const ids = new Set(backups.map(({ manifest }) => manifest.id));
  const sum = { id: "", rows: 0, bytes: 0, isIncrement: false };
  // Segments of different backups have the same names.
  const nameOf = (folder: string, file: string): string => join(relative(path, folder), file);
  const damaged: FileDamage[] = lost.map(({ folder, message }) => ({
    file: nameOf(folder, MANIFEST),
    message,
  }));
  if (folders.length + lost.length === 0) {
    if (found?.isFollowed) throw noBackupIn(path, found);
    // Of any other folder without a backup, `openBackup` says what is wrong.
    folders.push(path);
  }
  for (const [at, folder] of folders.entries()) {
    const files = new BackupFolder(folder);
    // A backup that is kept current merges its parts meanwhile.
    const isGone = async (): Promise<boolean> =>
      folder !== path && (await files.size(MANIFEST)) === undefined;
    if (await isGone()) continue;
    const backup = await openBackup(files, key);
    const { manifest } = backup;
    const before = sum.rows;
    const faults = await damageOf(backup, signal, (rows, fraction) =>
      onProgress(before + rows, (at + fraction) / folders.length),
    );
    const missing = isOne ? undefined : await missingBase(backup, ids);
    if (await isGone()) continue;
    damaged.push(...faults.map(({ file, message }) => ({ file: nameOf(folder, file), message })));
    if (missing !== undefined) damaged.push({ file: nameOf(folder, MANIFEST), message: missing });
    const { bytes, rows } = summaryOf(manifest);
    sum.id = manifest.id;
    sum.rows += rows;
    sum.bytes += bytes;
    sum.isIncrement ||= manifest.parts.some(({ holds }) => holds === "changes");
  }
  return { ...sum, damaged, unfinished: found?.unfinished ?? [], isOne };
}

async function damageOf(
  backup: OpenBackup,
  signal: AbortSignal,
  onProgress: (rows: number, fraction: number) => void,
): Promise<readonly FileDamage[]> {
  const { segments } = backup.manifest;
  const damaged: FileDamage[] = [];
  const rowsOf = rowsBySegment(backup.manifest);
  let rows = 0;
  for (const [at, segment] of segments.entries()) {
    signal.throwIfAborted();
    const fault = await contentFault(backup, segment);
    if (fault !== undefined) damaged.push({ file: segment.name, message: fault.message });
    rows += rowsOf.get(segment.name) ?? 0;
    onProgress(rows, (at + 1) / segments.length);
  }
  return damaged;
}

function rowsBySegment({ parts }: Manifest): ReadonlyMap<string, number> {
  const rowsOf = new Map<string, number>();
  for (const { rows, segment } of parts.flatMap(({ pieces }) => pieces))
    rowsOf.set(segment, rows + (rowsOf.get(segment) ?? 0));
  return rowsOf;
}
