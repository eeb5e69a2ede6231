/**
 * Whether a disk has room enough for a node to start. One that finds its disk full right after its start leaves its clients
 * in doubt about what they wrote meanwhile.
 */
import { readdirSync, type StatsFs, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { StoreError } from "../store.js";
import type { Table } from "./level/level-manifest.js";

/** For what a node writes at its start, and for what tables take beyond the bytes of their log: at most a hundredth. */
const SPARE_BYTES = 1024 * 1024;
/** With so many tables in level 0, LevelDB merges them with level 1. */
const MERGED_TABLES_MIN = 4;
/** An opening makes about so many files. One that fails gives some of them back. */
const INODES_MIN = 8;

/**
 * What must be free for the store in `folder` to open. LevelDB makes tables of all its logs then, and deletes the logs afterwards.
 * After a full disk there may be two logs, each as large as a write buffer.
 */
export function roomToOpen(folder: string): number {
  let bytes = SPARE_BYTES;
  try {
    for (const name of readdirSync(folder))
      if (name.endsWith(".log")) bytes += statSync(join(folder, name)).size;
  } catch {
    // There is no store yet, or one that cannot be read: the opening says why.
  }
  return bytes;
}

/** What the compaction may take that LevelDB begins as soon as it has opened a store with these tables. It is 0 if level 0 needs none. */
export function roomToMerge(tables: readonly Table[]): number {
  if (tables.filter(({ level }) => level === 0).length < MERGED_TABLES_MIN) return 0;
  return tables.reduce((sum, { bytes, level }) => sum + (level <= 1 ? bytes : 0), 0);
}

/** @throws StoreError DISK_FULL */
export function checkRoom(folder: string, neededBytes: number): void {
  const free = freeIn(folder);
  if (free < neededBytes)
    throw new StoreError("DISK_FULL", `${free} bytes are free, and ${neededBytes} are needed`);
}

/** It is false, too, if the disk does not tell. */
export function hasRoom(folder: string, neededBytes: number): boolean {
  try {
    return freeIn(folder) >= neededBytes;
  } catch {
    return false;
  }
}

/** Returns what else a disk lacks that refuses to write although so many bytes are free. It is undefined if they are not. */
export function lackBesideRoom(folder: string, neededBytes: number): string | undefined {
  try {
    if (freeIn(folder) < neededBytes) return undefined;
    return lacksInodes(statfsSync(folder))
      ? "it has no free inodes (df -i), so delete other files on it"
      : "it refuses to write although it reports enough room, so see whether a quota is used up";
  } catch {
    return undefined;
  }
}

/** A file system that has no fixed number of inodes reports none at all. */
export function lacksInodes({ ffree, files }: Pick<StatsFs, "ffree" | "files">): boolean {
  return files > 0 && ffree < INODES_MIN;
}

export function freeIn(folder: string): number {
  return freeBytes(statfsSync(folder), process.getuid?.() === 0);
}

/** Root may use what is reserved. Some file systems do not tell: they count as free. */
export function freeBytes(
  { bavail, bfree, blocks, bsize }: Pick<StatsFs, "bavail" | "bfree" | "blocks" | "bsize">,
  isRoot: boolean,
): number {
  return blocks === 0 ? Number.POSITIVE_INFINITY : (isRoot ? bfree : bavail) * bsize;
}
