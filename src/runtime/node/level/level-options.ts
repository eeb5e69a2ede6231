/** How a node opens LevelDB, and how many of the process's files that takes. */

const MEBIBYTE = 1024 * 1024;
/** LevelDB keeps so many of `maxOpenFiles` for what is not a table. */
const OTHER_FILES = 10;
/** LevelDB maps so many tables into memory, and closes their files. Each further table that is open keeps its file. */
const MAPPED_TABLES_MAX = 1_000;
/** LevelDB keeps no more than this part of the files that the process may open. Beyond that, it opens a file for each read. */
const KEPT_FILES_PART_MAX = 1 / 5;

/**
 * The options are sized for several nodes on one machine. Rows are cached above the store, so LevelDB's own cache only has to hold its hot
 * blocks: a read takes as long with 8 MiB as with 16. One of 64 saves a third of it where that holds the whole store, and nothing where
 * the store is four times as large. Measure that with values that compress: a mapped table's other blocks never enter the cache. Up to two
 * write buffers are alive at once. Of a put of 100 bytes on one replica, compaction takes 25 us with buffers of 4 MiB, 9 with 16 and 6
 * with 32; doing without compression saves nothing. Each table has a bloom filter of 10 bits a key, which classic-level sets by itself.
 *
 * @param openTables a read of any other table first opens it, and loads its index and its filter
 */
export function levelOptions(openTables: number) {
  return {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
    compression: true,
    cacheSize: 16 * MEBIBYTE,
    writeBufferSize: 16 * MEBIBYTE,
    maxOpenFiles: openTables + OTHER_FILES,
  };
}

/** The files that so many open tables keep, in a process that may open `openFiles`. */
export function filesKeptBy(openTables: number, openFiles: number): number {
  return Math.min(Math.max(0, openTables - MAPPED_TABLES_MAX), Math.floor(openFiles * KEPT_FILES_PART_MAX));
}
