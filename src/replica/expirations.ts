/**
 * An index of when the rows of a partition expire, written in the same batch as the row. It only serves to find expired
 * rows; reads look at the row itself. So a lost entry costs space and never correctness, and an entry that contradicts
 * its row is removed when it is found.
 */
import { type RowKey, readTypeOfRow, rowKeyType } from "../codec/index.js";
import { compileReclaim, expiryOfRow, type LiveDot, type Row } from "../crdt/index.js";
import {
  expirationKey,
  expirationOf,
  expirationRange,
  type GroupCommit,
  rowStoreKey,
  type StoreKey,
  type StoreKeyRange,
} from "../storage/index.js";

const EMPTY = Buffer.alloc(0);

interface Expiration {
  readonly rowKey: RowKey;
  /** Milliseconds since 1970. */
  readonly expiresAtMs: number;
}

/**
 * When a row expires and can be removed; 0 stands for never. With at most one dot, this does not depend on the type.
 */
export function rowExpiryMs(rowKey: RowKey, live: readonly LiveDot[]): number {
  const [only] = live;
  return live.length < 2 ? (only?.payload.expiresAtMs ?? 0) : expiryOfRow(readTypeOfRow(rowKey), live);
}

/** The change that removes what has expired of a row. Undefined if there is nothing to remove. */
export function reclaimOfRow(rowKey: RowKey, row: Row, nowMs: number): ReturnType<typeof compileReclaim> {
  return compileReclaim(rowKeyType(rowKey), readTypeOfRow(rowKey), row, nowMs);
}

export class Expirations {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  /** No entry that was not passed over is earlier than this. It is set by each search. */
  #nextMs = 0;
  /** The entry after which searches begin, and a time that no entry up to it is earlier than. */
  #passed: { readonly last: Expiration; readonly soonestMs: number } | undefined;
  /** The bounds from before the searches that are under way. They hold until these have ended. */
  readonly #searches = new Set<{ readonly knownMs: number }>();

  /** How many rows without an entry have got one since the reclaimer last set this to 0. */
  newRows = 0;

  constructor(partition: number, commit: GroupCommit) {
    this.#partition = partition;
    this.#commit = commit;
  }

  /** No row expires before this time. Infinity if none expires at all, and 0 before the first search. */
  get soonestMs(): number {
    return Math.min(this.nextMs, this.passedMs);
  }

  /** The same for the rows that `due` can list. */
  get nextMs(): number {
    let nextMs = this.#nextMs;
    if (this.#searches.size > 0) for (const { knownMs } of this.#searches) nextMs = Math.min(nextMs, knownMs);
    return nextMs;
  }

  /** The same for the rows that were passed over. */
  get passedMs(): number {
    return this.#passed?.soonestMs ?? Number.POSITIVE_INFINITY;
  }

  /** Leaves this entry and all before it out of `due`, until `rewind` is called. So a row that has to stay does not hold up later ones. */
  passOver(last: Expiration): void {
    this.#passed = { last, soonestMs: Math.min(this.passedMs, last.expiresAtMs) };
  }

  rewind(): void {
    this.#nextMs = Math.min(this.#nextMs, this.passedMs);
    this.#passed = undefined;
  }

  /**
   * Replaces the entry of a row in the batch of this turn. The times say when the row expired before and expires now; 0
   * is never. Nothing is read: entries are neither cached nor prefetched, so each write of such a row would wait for the store.
   */
  replace(rowKey: RowKey, beforeMs: number, afterMs: number): void {
    if (beforeMs === afterMs) return;
    if (beforeMs > 0) {
      const former = expirationKey(this.#partition, beforeMs, rowKey);
      this.#commit.remove(former, former.length);
    }
    if (afterMs === 0) return;
    if (beforeMs === 0) this.newRows++;
    this.#commit.put(expirationKey(this.#partition, afterMs, rowKey), EMPTY);
    this.#nextMs = Math.min(this.#nextMs, afterMs);
    if (this.#passed !== undefined && afterMs < this.passedMs)
      this.#passed = { ...this.#passed, soonestMs: afterMs };
  }

  /** Writes the entry of a row again if it is missing. */
  ensure(rowKey: RowKey, expiresAtMs: number): void {
    if (expiresAtMs === 0) return;
    if (this.#commit.readPending(expirationKey(this.#partition, expiresAtMs, rowKey)) === undefined)
      this.replace(rowKey, 0, expiresAtMs);
  }

  /** Counts the entries up to a limit. If `nowMs` is given, only those that have expired by then. */
  count(
    nowMs: number | undefined,
    limit: number,
    done: (error: Error | undefined, count: number) => void,
  ): void {
    this.#commit.scanKeys(expirationRange(this.#partition, nowMs), limit, "pending", (error, keys) =>
      done(error, keys.length),
    );
  }

  /** The entries that have expired at a time, the earliest first and at most `limit`. */
  due(
    nowMs: number,
    limit: number,
    done: (error: Error | undefined, expirations: readonly Expiration[]) => void,
  ): void {
    this.#earliest(limit, nowMs, (error, found) =>
      done(
        error,
        found.filter(({ expiresAtMs }) => expiresAtMs <= nowMs),
      ),
    );
  }

  /** Reads `soonestMs` from the disk. It stays as it was if the disk fails. */
  findSoonest(done: () => void): void {
    this.#earliest(1, 0, () => done());
  }

  /** @param readUpToMs the caller will read the rows that have expired by then */
  #earliest(
    limit: number,
    readUpToMs: number,
    done: (error: Error | undefined, expirations: readonly Expiration[]) => void,
  ): void {
    const search = { knownMs: this.#nextMs };
    this.#searches.add(search);
    this.#nextMs = Number.POSITIVE_INFINITY;
    const end = (error: Error | undefined, keys: readonly StoreKey[]): void => {
      this.#searches.delete(search);
      const found = keys.map(expirationOf);
      const firstMs =
        error === undefined ? (found[0]?.expiresAtMs ?? Number.POSITIVE_INFINITY) : search.knownMs;
      this.#nextMs = Math.min(this.#nextMs, firstMs);
      done(error, found);
    };
    this.#commit.scanKeys(this.#notPassed(), limit, "pending", end, (key) => {
      const { expiresAtMs, rowKey } = expirationOf(key);
      return expiresAtMs <= readUpToMs ? rowStoreKey(this.#partition, rowKey) : undefined;
    });
  }

  #notPassed(): StoreKeyRange {
    const all = expirationRange(this.#partition);
    if (this.#passed === undefined) return all;
    const { expiresAtMs, rowKey } = this.#passed.last;
    return { ...all, from: `${expirationKey(this.#partition, expiresAtMs, rowKey)}\x00` as StoreKey };
  }
}
