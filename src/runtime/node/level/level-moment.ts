/**
 * Reads LevelDB as of one moment without leaving a snapshot open in it, because an open snapshot can cost data.
 *
 * While a snapshot is open, a compaction keeps several values of a key, and may end one table between them. LevelDB 1.20, which `level`
 * brings, later moves the table with the newer value down a level and leaves the other. A get then finds the older value, and a deleted key
 * can come back (issue 320 of google/leveldb, mended in 1.22).
 *
 * An iterator needs no snapshot once it is made: it keeps the tables and the memory of its moment. But `level` gives each iterator one for
 * as long as it lives, unless it is handed another.
 */
import type { AbstractSnapshot } from "abstract-level";
import type { LevelDatabase } from "./level-database.js";

/**
 * Makes iterators, or begins to clear a range. The snapshot is gone when this returns, so `begin` must not keep it for a get or for a later
 * iterator. Throws what the database throws.
 */
export function atThisMoment<Begun>(
  database: LevelDatabase,
  begin: (snapshot: AbstractSnapshot) => Begun,
): Begun {
  // With these two methods, `level` would keep the snapshot open during a read, and refuse to read once it is closed.
  const snapshot = Object.assign(database.snapshot(), { ref: doNothing, unref: doNothing });
  try {
    return begin(snapshot);
  } finally {
    // LevelDB forgets it at once, and has nothing to say about that.
    snapshot.close().catch(doNothing);
  }
}

function doNothing(): undefined {
  return undefined;
}
