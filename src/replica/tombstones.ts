/**
 * The tombstones of one partition. One is purged when every replica is known to have seen it, and never because it is
 * old (rule 10). Replicas purge at different times without telling each other: an absent row means "nothing, as of the
 * clock", and the clock covers the tombstone.
 */

import type { Dot } from "../causality/index.js";
import type { RowKey } from "../codec/index.js";
import { ABSENT_ROW, isTombstone } from "../crdt/index.js";
import { knob } from "../runtime/index.js";
import {
  type GroupCommit,
  rowKeyOf,
  rowStoreKey,
  type StoreKey,
  tombstoneKey,
  tombstoneRange,
} from "../storage/index.js";
import type { RowStore } from "./row-store.js";

const PAGE_ROWS = 256;
/** So many pages may wait for the disk. With one page a flush, a slow disk would purge less than clients delete. */
const PAGES_PENDING_MAX = 8;

export class Tombstones {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #rows: RowStore;

  constructor(partition: number, commit: GroupCommit, rows: RowStore) {
    this.#partition = partition;
    this.#commit = commit;
    this.#rows = rows;
  }

  get mayExist(): boolean {
    return this.#rows.mayHaveTombstones;
  }

  /**
   * Purges all tombstones whose dot is stable. `done` gets their number, and that of those that are left. Every few pages, it waits until
   * these are durable: after a long absence of a member there may be more than memory holds.
   */
  purge(isStable: (dot: Dot) => boolean, done: (purged: number, left: number) => void): void {
    this.#rows.mayHaveTombstones = false;
    let [purged, left] = [0, 0];
    const limit = knob("tombstone-page-rows", PAGE_ROWS);
    const purgeOn = (afterRow: RowKey | undefined, pages: number): void => {
      const range = tombstoneRange(this.#partition, afterRow);
      const purgePage = (error: Error | undefined, keys: readonly StoreKey[]): void => {
        if (this.#rows.isFrozen) {
          this.#rows.mayHaveTombstones = true;
          return done(purged, left);
        }
        const rowKeys = keys.map(rowKeyOf);
        for (const rowKey of rowKeys)
          if (this.#purgeRow(rowKey, isStable)) purged++;
          else left++;
        const last = rowKeys.at(-1);
        this.#rows.mayHaveTombstones ||= left > 0 || error !== undefined;
        if (error !== undefined || keys.length < limit || last === undefined) {
          // The purge of the next partition begins at once, and the pages of all must not add up.
          if (pages === 1 || error !== undefined) done(purged, left);
          else this.#commit.whenDurable(() => done(purged, left));
        } else if (pages < knob("tombstone-pages", PAGES_PENDING_MAX)) purgeOn(last, pages + 1);
        else this.#commit.whenDurable(() => purgeOn(last, 1));
      };
      this.#commit.scanKeys(range, limit, "pending", purgePage, (key) =>
        rowStoreKey(this.#partition, rowKeyOf(key)),
      );
    };
    purgeOn(undefined, 1);
  }

  #purgeRow(rowKey: RowKey, isStable: (dot: Dot) => boolean): boolean {
    const row = this.#rows.readPending(rowKey);
    const [dot] = row.live;
    if (row.damagedAt !== undefined) return false;
    if (dot === undefined || !isTombstone(row)) {
      // The mark is outdated. A damaged store has lost the batch that removed it.
      this.#commit.put(tombstoneKey(this.#partition, rowKey), undefined);
      return false;
    }
    if (!row.ahead.isEmpty) return false;
    if (!isStable(dot)) return false;
    this.#rows.write(rowKey, row, ABSENT_ROW);
    return true;
  }
}
