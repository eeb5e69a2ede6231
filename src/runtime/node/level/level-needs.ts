/**
 * Looks, before LevelDB opens a store, whether all files are there that it needs, and can be read. LevelDB itself passes over
 * a log that it cannot open, and deletes it; a table it misses only when somebody asks for what is in it. It also removes files that belong to no store.
 */
import { accessSync, constants, existsSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { cannotRead, checkReadable, expectFile, filesIn, isMissing, readIfThere } from "../store-files.js";
import { type FoundManifest, findManifest } from "./level-manifest.js";
import { isLog, isTable, isTableOrLog, logName, numberOf, tableName } from "./level-names.js";
import type { Pace } from "./level-table.js";

const FIRST_CURRENT = "MANIFEST-000001\n";

export interface StoreNeeds {
  readonly found: FoundManifest;
  /** Names of files that belong to the store and are not there. */
  readonly missing: readonly string[];
  /** There are tables that do not belong to it: another MANIFEST may have named them. */
  readonly hasOthers: boolean;
}

/** Rejects with a `StoreError` when a file cannot be read. */
export async function findNeeds(folder: string, pace?: Pace): Promise<StoreNeeds> {
  const found = await findManifest(folder, pace);
  const names = await filesIn(folder);
  for (const name of names) if (isTableOrLog(name)) checkReadable(join(folder, name));
  checkLock(join(folder, "LOCK"));
  if (found.kind === "missing") return { found, missing: [found.name], hasOthers: true };
  if (found.kind !== "whole") return { found, missing: [], hasOthers: true };
  const { tables, logNumber } = found.manifest;
  const there = new Set(names.filter(isTable).map(numberOf));
  const needed = new Set(tables.map(({ number }) => number));
  const missing = [...needed].filter((number) => !there.has(number)).map(tableName);
  const log = logName(logNumber);
  if (logNumber > 0 && !names.includes(log)) missing.push(log);
  return { found, missing, hasOthers: [...there].some((number) => !needed.has(number)) };
}

/**
 * Deletes tables that the store does not have, as a merge leaves them that found no room for its end. It deletes nothing where it is
 * uncertain what belongs to the store. Call it while nobody has the store open.
 */
export async function removeStrayTables(folder: string, needs?: StoreNeeds): Promise<void> {
  const { found, hasOthers, missing } = needs ?? (await findNeeds(folder));
  if (found.kind !== "whole" || !found.isCurrent || missing.length > 0 || !hasOthers) return;
  const needed = new Set(found.manifest.tables.map(({ number }) => number));
  for (const name of await filesIn(folder))
    if (isTable(name) && !needed.has(numberOf(name))) rmSync(join(folder, name));
}

/**
 * LevelDB 1.20 does not flush the MANIFEST with which it makes a store, so a power cut during the first start can leave it empty. That
 * is no damage, because LevelDB writes a second MANIFEST before it takes a write. This removes what keeps LevelDB from beginning again,
 * and returns whether the store was such a one. Call it while nobody has the store open.
 */
export async function removeUnfinishedStore(folder: string): Promise<boolean> {
  const current = join(folder, "CURRENT");
  if ((await readIfThere(current))?.toString("latin1") !== FIRST_CURRENT) return false;
  const names = (await filesIn(folder)).filter(isTableOrLog);
  if (names.some((name) => !isLog(name) || statSync(join(folder, name)).size > 0)) return false;
  // Without CURRENT, a log would look like the rest of a store that is lost.
  for (const name of names) rmSync(join(folder, name));
  rmSync(current);
  return true;
}

/** Without opening it: who closes it loses the lock that its process may have on it. */
function checkLock(path: string): void {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    expectFile(statSync(path));
  } catch (error) {
    if (!isMissing(error)) throw cannotRead(path, error);
  }
}

/**
 * LevelDB's own repair moves what it has read into `lost/`. Earlier versions ran it; where it was cut off, the store still needs
 * what is there: files that it misses, and all logs since the oldest that it needs.
 */
export async function takeBackLost(folder: string, { found, missing }: StoreNeeds): Promise<void> {
  const since =
    found.kind === "whole" && found.manifest.logNumber > 0
      ? found.manifest.logNumber
      : Number.POSITIVE_INFINITY;
  for (const name of await filesIn(join(folder, "lost"))) {
    const isNeeded = missing.includes(name) || (isLog(name) && numberOf(name) >= since);
    if (isNeeded && !existsSync(join(folder, name)))
      renameSync(join(folder, "lost", name), join(folder, name));
  }
}
