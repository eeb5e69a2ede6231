/** Finds the backups that an increment builds on. */
import { readdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { CommandFailure, failed } from "../../failure.js";
import { isFileError } from "../long-run.js";
import { BackupFolder } from "./backup-files.js";
import { isGeneration } from "./followed-folder.js";
import { type OpenBackup, openBackup, type Part, partOf, peekManifest } from "./manifest.js";

/**
 * The backup, the one that it builds on, and so on, until each partition has a part with all of its rows.
 * @param bases folders to look in beside those where the backups were, and those beside the first
 * @throws CommandFailure when one is missing
 */
export async function openChain(
  folder: BackupFolder,
  key: Buffer | undefined,
  bases: readonly string[],
): Promise<readonly OpenBackup[]> {
  const chain: OpenBackup[] = [];
  const known: KnownFolders = { ids: new Map(), replaced: new Set() };
  // What was merged is removed soon, and the merged backup has its id: so all of them are looked into first.
  if (isGeneration(basename(dirname(resolve(folder.path)))))
    for (const path of await besides(folder.path)) await learnId(path, known);
  const others = async (): Promise<readonly string[]> => [...bases, ...(await besides(folder.path))];
  /** The partitions of which a backup of the chain has all rows. */
  const whole = new Set<number>();
  let next: BackupFolder | undefined = folder;
  while (next !== undefined) {
    const backup = await openBackup(next, key);
    chain.push(backup);
    const { parts, since } = backup.manifest;
    for (const { holds, partition } of parts) if (holds === "full") whole.add(partition);
    const isWhole = since === null || parts.every(({ partition }) => whole.has(partition));
    next = isWhole ? undefined : await findBackup(since, next.path, others, known);
  }
  return chain;
}

/**
 * Says which backup is missing that this one builds on. Undefined: it is there, or no restore needs it.
 * @param known ids of backups that are there
 */
export async function missingBase(
  { manifest: { parts, since }, source }: OpenBackup,
  known: ReadonlySet<string>,
): Promise<string | undefined> {
  if (since === null || known.has(since.id) || parts.every(({ holds }) => holds === "full")) return undefined;
  try {
    await findBackup(since, source.path, () => besides(source.path), { ids: new Map(), replaced: new Set() });
    return undefined;
  } catch (thrown) {
    if (thrown instanceof CommandFailure) return thrown.message;
    throw thrown;
  }
}

/** One partition in a backup. */
export interface ChainPart {
  readonly backup: OpenBackup;
  readonly part: Part;
}

/** What the chain has of a partition: the newest changes first, all rows last. Undefined: all rows are nowhere. */
export function partsOf(chain: readonly OpenBackup[], partition: number): readonly ChainPart[] | undefined {
  const found: ChainPart[] = [];
  for (const backup of chain) {
    const part = partOf(backup.manifest, partition);
    if (part === undefined) return undefined;
    found.push({ backup, part });
    if (part.holds === "full") return found;
  }
  return undefined;
}

/** The folders that were looked into: a chain may be long. */
interface KnownFolders {
  /** Undefined: there is no backup that can be read. */
  readonly ids: Map<string, string | undefined>;
  /** Merged into another one. */
  readonly replaced: Set<string>;
}

/** @param others is asked only if the backup is not where it was, because a long chain has many neighbours */
async function findBackup(
  { folder, id }: { readonly folder: string; readonly id: string },
  from: string,
  others: () => Promise<readonly string[]>,
  known: KnownFolders,
): Promise<BackupFolder> {
  const isAt = async (path: string): Promise<boolean> => {
    await learnId(path, known);
    return known.ids.get(path) === id && !known.replaced.has(path);
  };
  if (await isAt(resolve(from, folder))) return new BackupFolder(resolve(from, folder));
  for (const path of await others()) if (await isAt(path)) return new BackupFolder(path);
  throw failed(
    `${from} builds on the backup ${id}, which was in ${folder} and is not there`,
    "Put it beside this one, or name its folder with --base.",
  );
}

async function learnId(path: string, { ids, replaced }: KnownFolders): Promise<void> {
  if (ids.has(path)) return;
  try {
    const { id, replaces = [] } = await peekManifest(new BackupFolder(path));
    ids.set(path, id);
    for (const name of replaces) replaced.add(join(dirname(path), name));
  } catch (thrown) {
    // No backup, or none that can be read: another folder may have it.
    if (!(thrown instanceof CommandFailure || isFileError(thrown))) throw thrown;
    ids.set(path, undefined);
  }
}

async function besides(path: string): Promise<readonly string[]> {
  const parent = dirname(resolve(path));
  const entries = await readdir(parent, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(parent, name));
}
