/**
 * Takes damaged files out of a store, and leaves LevelDB a MANIFEST of those that are whole.
 *
 * LevelDB's own repair is not used: it numbers tables anew and takes the highest number for the newest, so that old values and
 * deleted keys come back until all is compacted; it applies logs without looking at their checksums, drops what it cannot read,
 * whatever the reason, and ends the process on some damaged tables. Here the tables that are left keep their levels.
 * Only where no MANIFEST tells these, the order of the tables is lost, and the store has to be compacted before it is read.
 */
import { join } from "node:path";
import { Level } from "level";
import type { Log } from "../../log.js";
import { StoreError } from "../../store.js";
import { copyAside, setAside } from "../durable-files.js";
import { bytesOf, filesIn } from "../store-files.js";
import { BEHIND_ALL_KEYS, compactRange } from "./level-database.js";
import { toStoreError } from "./level-error.js";
import { type FoundManifest, type Manifest, type Table, writeManifest } from "./level-manifest.js";
import { numberOf } from "./level-names.js";
import { isTableIntact, type Span, spanOf } from "./level-table.js";
import { AT_ONCE, tablesIn } from "./level-tables.js";

interface RepairPlan {
  /** Of the store. */
  readonly folder: string;
  /** Where everything goes that the store will not have any more. */
  readonly aside: string;
  readonly found: FoundManifest;
  readonly log: Log;
}

/** Answers whether the store has to be compacted before it is read. Does the same again when it was cut off. */
export function repairStore(plan: RepairPlan): Promise<boolean> {
  const { found } = plan;
  return found.kind === "whole" ? repairBy(plan, found.manifest, found.isCurrent) : repairWithout(plan);
}

/** Tables that it does not name are left to LevelDB, which deletes them, unless another MANIFEST may have named them. */
async function repairBy(plan: RepairPlan, manifest: Manifest, isCurrent: boolean): Promise<boolean> {
  const { folder, aside } = plan;
  const named = new Map(manifest.tables.map((table) => [table.number, table]));
  const kept: Table[] = [];
  for (const name of await tablesIn(folder)) {
    const table = named.get(numberOf(name));
    if (table === undefined) {
      if (!isCurrent) setAside(join(folder, name), aside);
    } else if (await isTableIntact(join(folder, name), AT_ONCE)) kept.push(table);
    else reportAside(plan, name);
  }
  if (!isCurrent || kept.length < manifest.tables.length)
    writeManifest(folder, { ...manifest, tables: kept });
  return !(await isOrderedByAge(folder, kept));
}

/** Of the tables that may overlap. An order that LevelDB's own repair has left is none. */
async function isOrderedByAge(folder: string, tables: readonly Table[]): Promise<boolean> {
  const overlapping = new Set(tables.filter(({ level }) => level === 0).map(({ number }) => number));
  const names = (await tablesIn(folder)).filter((name) => overlapping.has(numberOf(name)));
  let last = 0;
  for (const name of names.sort((a, b) => numberOf(a) - numberOf(b))) {
    const span = await spanOf(join(folder, name));
    if (span === undefined || span.firstChange <= last) return false;
    last = span.lastChange;
  }
  return true;
}

async function repairWithout(plan: RepairPlan): Promise<boolean> {
  const { folder, aside } = plan;
  const spans = new Map<number, Span>();
  for (const name of await tablesIn(folder)) {
    const span = await spanOf(join(folder, name));
    if (span === undefined) reportAside(plan, name);
    else spans.set(numberOf(name), span);
  }
  const names = await filesIn(folder);
  for (const name of names.filter((each) => /^(?:CURRENT|MANIFEST-\d+)$/.test(each)))
    copyAside(join(folder, name), aside);
  // There may be more files than a call takes arguments.
  const highest = [...names, ...(await filesIn(aside))]
    .map(numberOf)
    .filter((number) => number > 0)
    .reduce((most, number) => Math.max(most, number), 1);
  writeManifest(folder, {
    tables: [...spans].map(([number, span]) => ({ ...span, number, level: 0 })),
    logNumber: 0,
    nextFile: highest + 1,
    lastChange: [...spans.values()].reduce((most, { lastChange }) => Math.max(most, lastChange), 0),
  });
  return true;
}

function reportAside({ folder, aside, log }: RepairPlan, name: string): void {
  const path = setAside(join(folder, name), aside);
  log.error({ path }, "a table of the store is damaged; it was set aside, and the store goes on without it");
}

const PROGRESS_MS = 5_000;

/**
 * Merges all tables, so that of each key the newest value is left. Whether it could is told by the next write: LevelDB refuses
 * it after a compaction that failed.
 * @param progress hears from time to time how much is done, in percent
 */
export async function compactAll(
  database: object,
  folder: string,
  progress: (percent: number) => void,
): Promise<void> {
  const before = await tablesIn(folder);
  const bytesBefore = await bytesOf(folder, before);
  const look = async (): Promise<void> => {
    const made = (await tablesIn(folder)).filter((name) => !before.includes(name));
    progress(Math.min(99, Math.floor((100 * (await bytesOf(folder, made))) / (bytesBefore + 1))));
  };
  // What cannot be told now may be the next time.
  const timer = setInterval(() => void look().catch(() => undefined), PROGRESS_MS).unref();
  try {
    const compacting = compactRange(database, Buffer.alloc(0), BEHIND_ALL_KEYS);
    if (compacting === undefined) throw new StoreError("IO", "this build of LevelDB cannot compact");
    await compacting;
  } finally {
    clearInterval(timer);
  }
}

/**
 * Throws `StoreError` when another process uses the store, or when the lock cannot be had for another reason. Processes of earlier
 * versions lock nothing but the store. Only LevelDB can tell, and only by an opening; this one asks for what cannot be, and so fails
 * in any case, once it had the lock and before it has read or changed anything.
 */
export async function checkUnused(folder: string): Promise<void> {
  const database = new Level(folder, { createIfMissing: false, errorIfExists: true });
  const failure = await database.open().then(
    () => database.close(),
    (error: unknown) => toStoreError(error, "cannot open the store"),
  );
  if (failure !== undefined && !/error_if_exists|create_if_missing/.test(failure.message)) throw failure;
}
