/**
 * The folder of a backup that is kept current:
 *
 *     live/
 *       follow.jsonl                          while somebody keeps it current
 *       from-20261220T000000000Z/             one for each whole backup, with what was built on it
 *         whole/
 *         moments-20261220T000107311Z-16/     increments that were merged
 *         moment-20261220T000347502Z/         an increment
 *
 * Everything in there is a backup that `verify`, `list` and `restore` take by itself, and only what has a manifest is one: so
 * what a killed program leaves behind is never taken for a part of it.
 */
import { realpath, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { failed } from "../../failure.js";
import { BackupFolder } from "./backup-files.js";
import { hasLostManifest, MANIFEST, type Manifest } from "./manifest.js";

/** Says who keeps the backup current. */
export const FOLLOW_LOG = "follow.jsonl";
export const WHOLE = "whole";

const GENERATION = /^from-\d{8}T\d{9}Z$/;
const INCREMENT = /^moments?-\d{8}T\d{9}Z(?:-\d+)?$/;
const REMOVED = /^removed-/;
/** What a restore from one of the folders notes beside it. */
const RESTORE = /\.restore(?:\.unfinished)?$/;
/** A restore that was interrupted may go on for so long: until then, the files that it has noted stay. */
const RESTORE_MS_MAX = 86_400_000;

/** Whether it is a folder that `atoll backup create --follow` makes for a whole backup and what builds on it. */
export function isGeneration(name: string): boolean {
  return GENERATION.test(name);
}

export class FollowedFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get files(): BackupFolder {
    return new BackupFolder(this.path);
  }

  /** In order, the newest last. @throws CommandFailure when the folder holds anything else */
  async generations(): Promise<readonly string[]> {
    const names = await this.files.names();
    const stranger = names.find(
      (name) =>
        !isGeneration(name) && !name.startsWith(FOLLOW_LOG) && !REMOVED.test(name) && !RESTORE.test(name),
    );
    if (stranger !== undefined)
      throw failed(
        `${this.path} holds ${stranger}, which is no part of a followed backup`,
        "A followed backup needs a folder of its own: name one that is empty, or that does not exist.",
      );
    return names.filter(isGeneration).sort();
  }

  /** The backups of a generation, the unfinished ones left out. */
  async backups(generation: string): Promise<readonly string[]> {
    const names = await new BackupFolder(join(this.path, generation)).names();
    const found: string[] = [];
    for (const name of names)
      if (name === WHOLE || INCREMENT.test(name)) {
        const files = new BackupFolder(join(this.path, generation, name));
        if ((await files.size(MANIFEST)) !== undefined) found.push(name);
      }
    return found.sort();
  }

  /** The backups of a generation that were finished, and whose manifests are gone. */
  async withoutManifests(generation: string): Promise<readonly string[]> {
    const found: string[] = [];
    for (const name of await new BackupFolder(join(this.path, generation)).names())
      if (
        (name === WHOLE || INCREMENT.test(name)) &&
        hasLostManifest(await this.backup(generation, name).names())
      )
        found.push(name);
    return found;
  }

  backup(generation: string, name: string): BackupFolder {
    return new BackupFolder(join(this.path, generation, name));
  }

  /**
   * Of a new whole backup, by the time when it begins. The order of the names has to be that of the generations, so the name comes after
   * `newest` even if that one was named by a clock that was ahead.
   */
  newGeneration(now: Date, newest?: string): string {
    const earliestMs = newest === undefined ? 0 : timeOf(newest) + 1;
    return `from-${compact(earliestMs > now.getTime() ? new Date(earliestMs) : now)}`;
  }

  /** Of the next increment. */
  newIncrement(now: Date): string {
    return `moment-${compact(now)}`;
  }

  /** Of increments that are merged, which had so many moments. */
  newMerged(startedAt: string, count: number): string {
    return `moments-${compact(new Date(startedAt))}-${count}`;
  }

  /** What a program that was killed had begun to make or to remove. An unfinished whole backup goes on, and a lost manifest can be copied back. */
  async removeLeftovers(): Promise<void> {
    for (const name of await this.files.names()) if (REMOVED.test(name)) await this.#remove(name);
    for (const generation of await this.generations()) {
      const kept = new Set([
        ...(await this.backups(generation)),
        ...(await this.withoutManifests(generation)),
      ]);
      for (const name of await new BackupFolder(join(this.path, generation)).names())
        if (INCREMENT.test(name) && !kept.has(name)) await this.#remove(join(generation, name));
    }
  }

  async removeIncrement(generation: string, name: string): Promise<void> {
    if (!INCREMENT.test(name)) return;
    // Without its manifest it is no backup any more, whatever happens to the other files. Nor is it one that has lost its manifest.
    await this.backup(generation, name).withdraw(MANIFEST);
    await this.#remove(join(generation, name));
  }

  /** What a merged backup stands for. The newest goes first: what is left is a chain at every moment. */
  async removeReplaced(generation: string, { replaces = [] }: Pick<Manifest, "replaces">): Promise<void> {
    for (const name of replaces.toReversed()) await this.removeIncrement(generation, name);
  }

  /** At once: nobody finds half of it. */
  async removeGeneration(generation: string): Promise<void> {
    const removed = `removed-${generation}`;
    await rename(join(this.path, generation), join(this.path, removed));
    await this.#remove(removed);
  }

  /** A restore from it is under way, or was interrupted not long ago: it finds its files by their names. */
  async isBeingRestored(): Promise<boolean> {
    const path = await realpath(this.path).catch(() => resolve(this.path));
    const folders = [dirname(path), path, ...(await this.generations()).map((name) => join(path, name))];
    for (const folder of folders)
      for (const name of await new BackupFolder(folder).names()) {
        const isOurs = folder !== dirname(path) || name.startsWith(basename(path));
        if (isOurs && name.endsWith(".restore") && (await isRecent(join(folder, name)))) return true;
      }
    return false;
  }

  async #remove(name: string): Promise<void> {
    await rm(join(this.path, name), { recursive: true, force: true });
  }
}

async function isRecent(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => undefined);
  return found !== undefined && Date.now() - found.mtimeMs < RESTORE_MS_MAX;
}

/** Returns the time in the name of a generation, or NaN if its digits are not a valid time. */
function timeOf(generation: string): number {
  return Date.parse(generation.replace(/^from-(....)(..)(..)T(..)(..)(..)/, "$1-$2-$3T$4:$5:$6."));
}

/** As in 20261220T140230123Z: it sorts by time, and every file system takes it. */
function compact(time: Date): string {
  return time.toISOString().replaceAll(/[-:.]/g, "");
}
