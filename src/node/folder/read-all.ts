/** Reads all entries of a range of the store, page by page. */
import { type Entry, knob, type Store } from "../../runtime/index.js";
import type { StoreKey, StoreKeyRange } from "../../storage/index.js";

const PAGE_ENTRIES = 256;

/** @param rangeAfter all that comes after a key, or all */
export function readAll(
  store: Store,
  rangeAfter: (after: StoreKey | undefined) => StoreKeyRange,
  take: (key: StoreKey, record: Buffer) => void,
  done: (error: Error | undefined) => void,
): void {
  const readOn = (after: StoreKey | undefined): void => {
    const { from, to } = rangeAfter(after);
    const range = { from: Buffer.from(from, "latin1"), to: Buffer.from(to, "latin1") };
    const limit = knob("stored-page-entries", PAGE_ENTRIES);
    store.scan(range, limit, (error, entries) => {
      if (error !== undefined) return done(error);
      for (const entry of entries) take(keyOf(entry), entry[1]);
      const last = entries.at(-1);
      if (last === undefined || entries.length < limit) done(undefined);
      else readOn(keyOf(last));
    });
  };
  readOn(undefined);
}

function keyOf([key]: Entry): StoreKey {
  return key.toString("latin1") as StoreKey;
}
