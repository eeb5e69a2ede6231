/** What LevelDB tells of its levels, to the nearest mebibyte. It takes microseconds, however many tables there are. */
import type { LevelDatabase } from "./level-database.js";

const MEBIBYTE = 1024 * 1024;
/** Each level has a line: its number, its tables, their size, and the seconds, input and output of the compactions into it. */
const LEVEL_LINE = /^ +(\d+) +\d+ +(\d+) +\d+ +(\d+) +\d+$/gm;

interface LevelStats {
  /** The size of all tables. */
  readonly tableBytes: number;
  /** The size of levels 0 and 1, which one compaction merges. */
  readonly upperBytes: number;
  /** The size of all tables that compactions have replaced since the database was opened. */
  readonly replacedBytes: number;
}

/** All is 0 if the database has no tables, or is not open. */
export function statsOf(database: LevelDatabase): LevelStats {
  const method: unknown = Reflect.get(database, "getProperty");
  const isKnown = typeof method === "function" && database.status === "open";
  const text = isKnown ? String(Reflect.apply(method, database, ["leveldb.stats"])) : "";
  let [tableBytes, upperBytes, replacedBytes] = [0, 0, 0];
  for (const [, level, size, input] of text.matchAll(LEVEL_LINE)) {
    tableBytes += Number(size) * MEBIBYTE;
    if (Number(level) <= 1) upperBytes += Number(size) * MEBIBYTE;
    replacedBytes += Number(input) * MEBIBYTE;
  }
  return { tableBytes, upperBytes, replacedBytes };
}
