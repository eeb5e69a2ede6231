/**
 * The receiving side of a copy. A replica that has nothing takes over the rows and log entries of another one, instead of merging
 * them row by row. Rows are taken as they are on the other disk. All are of one moment, and the replica adopts the clock of that
 * moment with the last of them.
 *
 * Until then, nothing else may write to the partition, because the records would overwrite it. So the replica is in
 * doubt and coordinates nothing, drops live deltas, and refuses repairs. A copy that did not end is worth nothing and is
 * discarded.
 */
import {
  CodecError,
  openRecord,
  openUnlessDamaged,
  readLogEntry,
  readLoggedDots,
  type StoredEntry,
} from "../codec/index.js";
import {
  addressOfChunk,
  copiedRanges,
  dotOfLogKey,
  type GroupCommit,
  markedRowRanges,
  type StoreKey,
} from "../storage/index.js";
import type { PartitionLog } from "./log/partition-log.js";
import type { RowStore } from "./row-store.js";

export class PartitionCopy {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #rows: RowStore;
  readonly #log: PartitionLog;

  constructor(partition: number, commit: GroupCommit, rows: RowStore, log: PartitionLog) {
    this.#log = log;
    this.#partition = partition;
    this.#commit = commit;
    this.#rows = rows;
  }

  /** Begins a copy if there is no row yet, and calls back with whether it did. */
  begin(done: (hasBegun: boolean) => void): void {
    // A live write that comes while the store looks for rows would be one that the copy does not know of.
    this.#rows.isCopying = true;
    this.#rows.scan(undefined, 1, "pending", (error, rowKeys) => {
      const hasBegun = error === undefined && rowKeys.length === 0;
      this.#rows.isCopying = hasBegun;
      done(hasBegun);
    });
  }

  /**
   * Stores the next entries and returns how many of them are rows. Throws `CodecError` if one is damaged or no part of
   * this partition; the copy then has to be discarded.
   */
  take(entries: readonly StoredEntry[]): number {
    const prefixes = copiedRanges(this.#partition).map(({ from }) => from);
    let prefix: StoreKey | undefined;
    let rows = 0;
    for (const [bytes, record] of entries) {
      const key = bytes.toString("latin1") as StoreKey;
      if (prefix === undefined || !key.startsWith(prefix))
        prefix = prefixes.find((each) => key.startsWith(each));
      if (prefix === undefined) throw new CodecError("a copied entry is of another partition");
      if (key.startsWith("r")) {
        this.#rows.addCopied(key, record);
        rows++;
      } else if (key.startsWith("k")) {
        const { number } = addressOfChunk(key);
        if (number > CHUNK_NUMBER_MAX) throw new CodecError(`no log has a chunk with the number ${number}`);
        // If the source cannot read a part of its log, the copy lacks that part, too.
        this.#log.addChunk(number, record, openUnlessDamaged(key, record, readLoggedDots) ?? []);
      } else if (key.startsWith("l")) {
        const { actor, counter } = dotOfLogKey(key);
        this.#log.add(actor, counter, openRecord(key, record, readLogEntry));
      }
      // An earlier version also sends an index of the request ids. The log entries have them.
    }
    return rows;
  }

  /**
   * Removes all that is stored of the partition: what a copy that did not end has brought, or what a former replica had. There is no
   * call if the disk fails first.
   */
  discard(done: () => void): void {
    this.#commit.clear([...this.#log.clear(), ...markedRowRanges(this.#partition)], () => {
      this.#rows.cleared();
      this.#rows.isCopying = false;
      done();
    });
  }
}

/** Numbers of later records are above it, and a number close to the last safe integer would leave no room for them. */
const CHUNK_NUMBER_MAX = 2 ** 48;
