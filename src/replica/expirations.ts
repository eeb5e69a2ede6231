/**
 * An index of when the rows of a partition expire, written in the same batch as the row. It only serves to find expired
 * rows; reads look at the row itself. So a lost entry costs space and never correctness, and an entry that contradicts
 * its row is removed when it is found.
 */
import { type RowKey, readTypeOfRow, rowKeyType } from "../codec/index.js";
import { compileReclaim, expiryOfRow, type LiveDot, type Row } from "../crdt/index.js";
import { expirationKey, expirationOf, expirationRange, type GroupCommit } from "../storage/index.js";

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
  /** No entry of the index is earlier than this. It is set after a search through all of them. */
  #soonestMs = 0;
  /** The bounds from before the searches that are under way. They hold until these have ended. */
  readonly #searches = new Set<{ readonly knownMs: number }>();

  constructor(partition: number, commit: GroupCommit) {
    this.#partition = partition;
    this.#commit = commit;
  }

  /** No row expires before this time. Infinity if none expires at all, and 0 before the first search. */
  get soonestMs(): number {
    let soonestMs = this.#soonestMs;
    if (this.#searches.size > 0)
      for (const { knownMs } of this.#searches) soonestMs = Math.min(soonestMs, knownMs);
    return soonestMs;
  }

  /**
   * Replaces the entry of a row in the batch of this turn. The times say when the row expired before and expires now; 0
   * is never.
   */
  replace(rowKey: RowKey, beforeMs: number, afterMs: number): void {
    if (beforeMs === afterMs) return;
    if (beforeMs > 0) this.#commit.write(expirationKey(this.#partition, beforeMs, rowKey), undefined);
    if (afterMs === 0) return;
    this.#commit.write(expirationKey(this.#partition, afterMs, rowKey), EMPTY);
    this.#soonestMs = Math.min(this.#soonestMs, afterMs);
  }

  /** Writes the entry of a row again if it is missing. */
  ensure(rowKey: RowKey, expiresAtMs: number): void {
    if (expiresAtMs === 0) return;
    if (this.#commit.readPending(expirationKey(this.#partition, expiresAtMs, rowKey)) === undefined)
      this.replace(rowKey, 0, expiresAtMs);
  }

  /** Counts the entries on disk up to a limit. If `nowMs` is given, only those that have expired by then. */
  count(
    nowMs: number | undefined,
    limit: number,
    done: (error: Error | undefined, count: number) => void,
  ): void {
    this.#commit.scanKeys(expirationRange(this.#partition, nowMs), limit, "durable", (error, keys) =>
      done(error, keys.length),
    );
  }

  /** The entries that have expired at a time, the earliest first and at most `limit`. */
  due(
    nowMs: number,
    limit: number,
    done: (error: Error | undefined, expirations: readonly Expiration[]) => void,
  ): void {
    this.#earliest(limit, (error, found) =>
      done(
        error,
        found.filter(({ expiresAtMs }) => expiresAtMs <= nowMs),
      ),
    );
  }

  /** Reads `soonestMs` from the disk. It stays as it was if the disk fails. */
  findSoonest(done: () => void): void {
    this.#earliest(1, () => done());
  }

  #earliest(
    limit: number,
    done: (error: Error | undefined, expirations: readonly Expiration[]) => void,
  ): void {
    const search = { knownMs: this.#soonestMs };
    this.#searches.add(search);
    this.#soonestMs = Number.POSITIVE_INFINITY;
    this.#commit.scanKeys(expirationRange(this.#partition), limit, "pending", (error, keys) => {
      this.#searches.delete(search);
      const found = keys.map(expirationOf);
      const firstMs =
        error === undefined ? (found[0]?.expiresAtMs ?? Number.POSITIVE_INFINITY) : search.knownMs;
      this.#soonestMs = Math.min(this.#soonestMs, firstMs);
      done(error, found);
    });
  }
}
