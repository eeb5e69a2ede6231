/**
 * The change that turns LevelDB's seek compactions off, and the check that they are off.
 *
 * LevelDB compacts a table once about a hundred gets have missed in it and gone on to an older one. That saved seeks on spinning disks. It
 * also counts the misses that a bloom filter answers, so under steady gets it merges each small new table into all the old ones, and
 * rewrites the store over and over. LevelDB has no option for this (https://github.com/google/leveldb/issues/229).
 */
import { createRequire } from "node:module";
import { join } from "node:path";

/** The change leaves iterators alone. They trigger the same compactions far more seldom, and those clear away removed keys that scans pass. */
export const SOURCE_CHANGE = {
  file: join("deps", "leveldb", "leveldb-1.20", "db", "db_impl.cc"),
  find: "have_stat_update = true;",
  replace: "have_stat_update = false;",
} as const;

/** What the check needs of classic-level. */
interface Database {
  open(): Promise<void>;
  put(key: string, value: string): Promise<void>;
  getSync(key: string): string | undefined;
  compactRange(from: string, to: string): Promise<void>;
  getProperty(name: string): string;
  close(): Promise<void>;
}

/** Twice as many as LevelDB allows a small table. */
const GETS = 200;

/** Whether gets make the addon of this package compact. It writes two small stores into `folder`. */
export async function compactsOnGets(packageFolder: string, folder: string): Promise<boolean> {
  const { ClassicLevel } = createRequire(import.meta.url)(packageFolder);
  const database: Database = new ClassicLevel(join(folder, "read"));
  // Each opening turns the log into a table. A get of "m" misses in the newer one.
  for (const keys of ["m", "az"]) {
    await database.open();
    for (const key of keys) await database.put(key, key);
    await database.close();
  }
  const barrier: Database = new ClassicLevel(join(folder, "barrier"));
  try {
    await Promise.all([database.open(), barrier.open()]);
    for (let get = 0; get < GETS; get++)
      if (database.getSync("m") !== "m") throw new Error("LevelDB does not return what was written");
    // One thread compacts all stores, in the order of their requests. So this ends after any compaction that the gets have triggered.
    // On the same store, the call could take the place of that compaction.
    await barrier.compactRange("0", "1");
    return database.getProperty("leveldb.num-files-at-level0") !== "2";
  } finally {
    await Promise.all([database.close(), barrier.close()]);
  }
}
