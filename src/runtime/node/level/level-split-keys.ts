/**
 * Mends a store in which an earlier version has left the values of one key in two tables of a level. The next compaction could bring the
 * older value back, as `level-moment.ts` says. A newer write of the key hides both, and takes both away when it reaches their level.
 */
import { promisify } from "node:util";
import type { Store } from "../../store.js";
import type { Table } from "./level-manifest.js";

/** LevelDB appends the number and the kind of the change to each key. */
const CHANGE_BYTES = 8;

/** Writes each such key again, with the value that it has. Rejects with a `StoreError`. */
export async function rewriteSplitKeys(store: Store, tables: readonly Table[]): Promise<void> {
  for (const key of splitKeys(tables)) {
    // Unlike a get, a scan finds the newest value in whichever level it lies.
    const [entry] = await promisify(store.scan.bind(store))(
      { from: key, to: Buffer.concat([key, Buffer.of(0)]) },
      1,
    );
    await promisify(store.write.bind(store))([{ key, value: entry?.[1] }], true);
  }
}

/** The keys with which one table ends and the next one begins. Tables of level 0 may overlap, and LevelDB knows that. */
function splitKeys(tables: readonly Table[]): Buffer[] {
  const keyOf = (inner: Buffer): Buffer => inner.subarray(0, -CHANGE_BYTES);
  const placeOf = (level: number, inner: Buffer): string => `${level} ${keyOf(inner).toString("latin1")}`;
  const ends = new Map<string, number[]>();
  for (const { largest, level, number } of tables) {
    const place = placeOf(level, largest);
    ends.set(place, [...(ends.get(place) ?? []), number]);
  }
  const split = new Map<string, Buffer>();
  for (const { level, number, smallest } of tables) {
    const place = placeOf(level, smallest);
    if (level > 0 && ends.get(place)?.some((other) => other !== number) === true)
      split.set(place, keyOf(smallest));
  }
  return [...split.values()];
}
