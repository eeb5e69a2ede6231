/** Finds the backups of a folder: itself, those in it, and those of a backup that is kept current. */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { CommandFailure, failed } from "../../failure.js";
import { isFileError } from "../long-run.js";
import { BackupFolder } from "./backup-files.js";
import { isGeneration } from "./followed-folder.js";
import {
  type BackupMoment,
  hasLostManifest,
  MANIFEST,
  type Manifest,
  PROGRESS,
  peekManifest,
} from "./manifest.js";
import { momentsOf } from "./moments.js";

/** What a list shows of a backup. There may be hundreds, so the parts are left out. */
export interface ListedBackup {
  readonly folder: string;
  readonly manifest: Omit<Manifest, "parts" | "moments">;
  readonly moments: readonly BackupMoment[];
}

/** A backup whose manifest is damaged, missing or unreadable: nobody can tell what it holds. */
interface LostBackup {
  readonly folder: string;
  readonly message: string;
  /** The file system has refused to read it, so it may well be whole. */
  readonly isUnreadable?: true;
}

interface FoundBackups {
  /** The one that began first at the beginning. Of an encrypted one, nobody has checked whether it says the truth. */
  readonly backups: readonly ListedBackup[];
  readonly lost: readonly LostBackup[];
  /** Folders in it with a backup that is kept current. Each is looked into by itself. */
  readonly followed: readonly string[];
  /** Folders with a backup that is under way, or was interrupted. Those of a backup that is kept current are left out. */
  readonly unfinished: readonly string[];
  /** The folder itself is that of a backup that is kept current. */
  readonly isFollowed: boolean;
}

/** File systems make it beside the backups, and only their administrator may read it. */
const LOST_AND_FOUND = "lost+found";
const COPY_AGAIN = "Copy it again from where the backup is kept.";
const CHECK_ACCESS = "It may well be whole: see to it that its disk works and that this user may read it.";

export async function backupsIn(path: string): Promise<FoundBackups> {
  const names = await new BackupFolder(path).names();
  const none = { backups: [], lost: [], followed: [], unfinished: [], isFollowed: false };
  if (names.includes(MANIFEST))
    return { ...none, backups: [listed(path, await peekManifest(new BackupFolder(path)))] };
  const unfinished = names.includes(PROGRESS) ? [path] : [];
  const found: ListedBackup[] = [];
  const lost: LostBackup[] = [];
  const followed: string[] = [];
  for (const name of names) {
    if (name === LOST_AND_FOUND) continue;
    const inside = isGeneration(name) ? await namesInGeneration(`${path}/${name}`, lost) : undefined;
    for (const each of inside?.map((one) => `${name}/${one}`) ?? [name]) {
      const folder = `${path}/${each}`;
      const manifest = await manifestIn(folder);
      if (manifest !== undefined && "message" in manifest) lost.push(manifest);
      else if (manifest !== undefined) found.push(listed(folder, manifest));
      else if (inside === undefined) {
        const files = await new BackupFolder(folder).names().catch((): string[] => []);
        if (files.some(isGeneration)) followed.push(folder);
        else if (files.includes(PROGRESS)) unfinished.push(folder);
      }
    }
  }
  const replaced = new Set(
    found.flatMap(({ folder, manifest }) =>
      (manifest.replaces ?? []).map((name) => join(folder, "..", name)),
    ),
  );
  const backups = found
    .filter(({ folder }) => !replaced.has(join(folder)))
    .sort((a, b) => (a.manifest.startedAt < b.manifest.startedAt ? -1 : 1));
  const missed = lost.filter(({ folder }) => !replaced.has(join(folder)));
  return { backups, lost: missed, followed, unfinished, isFollowed: names.some(isGeneration) };
}

/** The failure of a command that has found no backup in a folder. */
export function noBackupIn(path: string, { isFollowed, lost }: FoundBackups): CommandFailure {
  if (!isFollowed || lost.length > 0) return failed(`${path} holds no backup, and no folder with one`);
  return failed(
    `${path} is kept current, and its first backup is not whole yet`,
    "`atoll backup create --follow` still takes it, or was interrupted: run that command again, unless it is under way.",
  );
}

function unreadable(folder: string, cause: Error): LostBackup {
  return { folder, message: `${folder} cannot be read: ${cause.message}`, isUnreadable: true };
}

/** One that cannot be read has none, and is added to `lost`. */
async function namesInGeneration(folder: string, lost: LostBackup[]): Promise<readonly string[]> {
  try {
    return await new BackupFolder(folder).names();
  } catch (thrown) {
    if (!isFileError(thrown)) throw thrown;
    lost.push(unreadable(folder, thrown));
    return [];
  }
}

/**
 * Those that a time can be looked up in.
 * @throws CommandFailure when there are none, when one cannot be read, or when they are not of the same keys
 */
export async function datedBackupsIn(path: string): Promise<readonly ListedBackup[]> {
  const found = await backupsIn(path);
  const { backups, lost } = found;
  const [first] = backups;
  const [unread] = lost;
  // It may have the very moment that is asked for.
  if (unread !== undefined)
    throw failed(
      `${unread.message}, so nobody can tell which moments it has`,
      `${unread.isUnreadable ? CHECK_ACCESS : COPY_AGAIN} If it is lost, move ${unread.folder} to another place: the others are looked up then.`,
    );
  if (first === undefined) throw noBackupIn(path, found);
  const stranger = strangerIn(backups);
  if (stranger !== undefined)
    throw failed(
      `--at: ${first.folder} and ${stranger.folder} are backups of different clusters, or of different keys`,
      "Name the folder of the one that you want.",
    );
  return backups;
}

/** A backup of another cluster than the first one, or of other keys: no time can be looked up in both. Undefined: there is none. */
export function strangerIn(backups: readonly ListedBackup[]): ListedBackup | undefined {
  const [first] = backups;
  return first && backups.find((each) => keysOf(each) !== keysOf(first));
}

function keysOf({ manifest: { cluster, selection } }: ListedBackup): string {
  return JSON.stringify([cluster.id, selection.bucket, selection.prefix]);
}

function listed(folder: string, manifest: Manifest): ListedBackup {
  const { moments: _merged, parts: _parts, ...rest } = manifest;
  return { folder, manifest: rest, moments: momentsOf(manifest) };
}

/** Resolves to undefined if the folder has no backup, or none yet, or none any more. */
async function manifestIn(path: string): Promise<Manifest | LostBackup | undefined> {
  const files = new BackupFolder(path);
  try {
    const names = await files.names();
    if (names.includes(MANIFEST)) return await peekManifest(files);
    if (!hasLostManifest(names)) return undefined;
    return { folder: path, message: `${path} has parts of a backup, and its ${MANIFEST} is missing` };
  } catch (thrown) {
    if (isFileError(thrown)) {
      const isFolder = await stat(path)
        .then((found) => found.isDirectory())
        .catch(() => false);
      return isFolder ? unreadable(path, thrown) : undefined;
    }
    if (!(thrown instanceof CommandFailure)) throw thrown;
    // It is a file, or somebody has removed the backup meanwhile.
    const isThere = (await files.size(MANIFEST).catch(() => undefined)) !== undefined;
    return isThere ? { folder: path, message: thrown.message } : undefined;
  }
}
