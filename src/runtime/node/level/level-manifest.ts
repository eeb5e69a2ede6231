/**
 * Which files belong to LevelDB's store: CURRENT names a MANIFEST, which is a log of the tables that came and went.
 *
 * Where CURRENT is missing LevelDB makes a new store, whatever tables are there, and adds what its newest log holds: a
 * store that looks as if it were of today and has lost nearly all. So that is looked for before it is opened. A repair
 * writes a MANIFEST of its own, which keeps the tables that are whole in the order in which LevelDB had them.
 *
 * LevelDB begins a new MANIFEST only when it opens a store. So that of a node which has run for months may have many gigabytes.
 */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { replaceDurably } from "../durable-files.js";
import { bytesOf, filesIn, readIfThere, readInPieces } from "../store-files.js";
import { LevelCursor } from "./level-cursor.js";
import { isManifest, isTableOrLog, manifestName, numberOf } from "./level-names.js";
import { LOG_BLOCK_BYTES, logOf, RecordReader } from "./level-records.js";
import type { Pace } from "./level-table.js";

/** LevelDB keeps every table that a MANIFEST has ever named in memory while it reads it, which takes four times the size of the file. */
export const LONG_MANIFEST_BYTES = 16 * 1024 * 1024;
/** A piece takes about two milliseconds. */
const PIECE_BYTES = 8 * LOG_BLOCK_BYTES;

/** What a record of the MANIFEST says, by the number before it. 8 is not in use. */
const COMPARATOR = 1;
const LOG_NUMBER = 2;
const NEXT_FILE = 3;
const LAST_CHANGE = 4;
const COMPACTED_TO = 5;
const TABLE_GONE = 6;
const TABLE_MADE = 7;
const OLDER_LOG_NUMBER = 9;

export interface Table {
  readonly number: number;
  /** 0 for those that may overlap, of which the one with the highest number counts; below, what is deeper is older. */
  readonly level: number;
  readonly bytes: number;
  /** Keys as LevelDB has them inside: each ends with the number of its change. */
  readonly smallest: Buffer;
  readonly largest: Buffer;
}

export interface Manifest {
  readonly tables: readonly Table[];
  /** The oldest log whose changes are in no table yet; 0: any. */
  readonly logNumber: number;
  /** Above the number of every file that ever was. */
  readonly nextFile: number;
  readonly lastChange: number;
}

export type FoundManifest =
  /** There is no store yet. */
  | { readonly kind: "none" }
  /** There are files of a store, and what names them is gone. */
  | { readonly kind: "missing"; readonly name: string }
  /** They were read, and make no sense. */
  | { readonly kind: "damaged" }
  /** Where `isCurrent` is false, CURRENT does not name it, and it is the newest that is there. */
  | { readonly kind: "whole"; readonly manifest: Manifest; readonly isCurrent: boolean };

/** Rejects with a `StoreError` when it cannot be read. */
export async function findManifest(folder: string, pace?: Pace): Promise<FoundManifest> {
  const names = await filesIn(folder);
  const current = (await readIfThere(join(folder, "CURRENT")))?.toString("latin1");
  // A MANIFEST alone is what a process leaves that ended while it made the store.
  if (current === undefined && !names.some(isTableOrLog)) return { kind: "none" };
  const named = current === undefined ? undefined : /^(MANIFEST-\d+)\n$/.exec(current)?.[1];
  const isCurrent = named !== undefined && names.includes(named);
  const name = isCurrent ? named : newestManifest(names);
  if (name === undefined || !existsSync(join(folder, name)))
    return current !== undefined && named === undefined
      ? { kind: "damaged" }
      : { kind: "missing", name: named ?? "CURRENT" };
  const manifest = await parseManifest(join(folder, name), pace);
  return manifest === undefined ? { kind: "damaged" } : { kind: "whole", manifest, isCurrent };
}

function newestManifest(names: readonly string[]): string | undefined {
  return names
    .filter(isManifest)
    .sort((a, b) => numberOf(a) - numberOf(b))
    .at(-1);
}

/** A store has more than one MANIFEST only while it is opened. */
export async function manifestBytes(folder: string): Promise<number> {
  return bytesOf(folder, (await filesIn(folder)).filter(isManifest));
}

/** Undefined when any part of it is damaged. An end that was cut off while it was written says nothing yet. */
async function parseManifest(path: string, pace: Pace | undefined): Promise<Manifest | undefined> {
  const tables = new Map<number, NotedTable>();
  const numbers = new Map<number, number>();
  const reader = new RecordReader();
  try {
    for await (const piece of readInPieces(path, PIECE_BYTES)) {
      await pace?.(piece.length);
      for (const record of reader.read(piece)) {
        if (typeof record !== "number") applyRecord(tables, numbers, new LevelCursor(record));
        else if (record > 0) return undefined;
      }
    }
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
  const logNumber = numbers.get(LOG_NUMBER);
  const nextFile = numbers.get(NEXT_FILE);
  const lastChange = numbers.get(LAST_CHANGE);
  if (logNumber === undefined || nextFile === undefined || lastChange === undefined) return undefined;
  return { tables: [...tables.values()].map(tableOf), logNumber, nextFile, lastChange };
}

/** Its keys are texts, because buffers would keep the piece of the file in memory that they are part of. */
type NotedTable = Omit<Table, "largest" | "smallest"> & Record<"largest" | "smallest", string>;

function tableOf({ largest, smallest, ...rest }: NotedTable): Table {
  return { ...rest, smallest: Buffer.from(smallest, "latin1"), largest: Buffer.from(largest, "latin1") };
}

/** What goes stands before what comes: a table that only changes its level does both. */
function applyRecord(
  tables: Map<number, NotedTable>,
  numbers: Map<number, number>,
  record: LevelCursor,
): void {
  while (!record.isAtEnd) {
    const what = record.varint();
    if (what === TABLE_MADE) {
      const [level, number, bytes] = [record.varint(), record.varint(), record.varint()];
      const smallest = record.take(record.varint()).toString("latin1");
      const largest = record.take(record.varint()).toString("latin1");
      tables.set(number, { number, level, bytes, smallest, largest });
    } else if (what === TABLE_GONE) {
      record.varint();
      tables.delete(record.varint());
    } else if (what === COMPACTED_TO) {
      record.varint();
      record.take(record.varint());
    } else if (what === COMPARATOR) record.take(record.varint());
    else if ([LOG_NUMBER, NEXT_FILE, LAST_CHANGE, OLDER_LOG_NUMBER].includes(what))
      numbers.set(what, record.varint());
    else throw new RangeError("the MANIFEST says what nobody knows");
  }
}

/** The store is what `manifest` says from here on: at once, or not at all where the process ends before. */
export function writeManifest(folder: string, manifest: Manifest): void {
  const comparator = Buffer.from("leveldb.BytewiseComparator", "latin1");
  const record = Buffer.concat([
    ...[varint(COMPARATOR), sized(comparator)],
    ...[varint(LOG_NUMBER), varint(manifest.logNumber)],
    ...[varint(OLDER_LOG_NUMBER), varint(0)],
    // The MANIFEST has a number, too.
    ...[varint(NEXT_FILE), varint(manifest.nextFile + 1)],
    ...[varint(LAST_CHANGE), varint(manifest.lastChange)],
    ...manifest.tables.flatMap(({ level, number, bytes, smallest, largest }) => [
      ...[TABLE_MADE, level, number, bytes].map(varint),
      ...[sized(smallest), sized(largest)],
    ]),
  ]);
  const name = manifestName(manifest.nextFile);
  replaceDurably(join(folder, name), logOf(record));
  replaceDurably(join(folder, "CURRENT"), `${name}\n`);
}

/** Replaces the current MANIFEST, which says `manifest`, by one without its history. Call it while nobody has the store open. */
export async function shortenManifest(folder: string, manifest: Manifest): Promise<void> {
  writeManifest(folder, manifest);
  // LevelDB would delete the old one only after an opening, for which there may be no room because of it.
  for (const name of (await filesIn(folder)).filter(isManifest))
    if (numberOf(name) < manifest.nextFile) await rm(join(folder, name));
}

function sized(bytes: Buffer): Buffer {
  return Buffer.concat([varint(bytes.length), bytes]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let left = value;
  for (; left >= 0x80; left = Math.floor(left / 0x80)) bytes.push((left % 0x80) | 0x80);
  return Buffer.from([...bytes, left]);
}
