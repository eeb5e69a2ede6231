/**
 * The receiving side of a copy. A replica that has nothing takes over the rows and log entries of another one, instead of merging
 * them row by row. Rows are taken as they are on the other disk. All are of one moment, and the replica adopts the clock of that
 * moment with the last of them.
 *
 * Until then, nothing else may write to the partition, because the records would overwrite it. So the replica is in
 * doubt and coordinates nothing, drops live deltas, and refuses repairs. Of a copy that did not end, only the bytes of
 * the rows are worth keeping; see `LeftoverRows`.
 */
import {
  type CatchUpCopyPage,
  CodecError,
  openRecord,
  readLogEntry,
  type StoredEntries,
} from "../codec/index.js";
import {
  addressOfChunk,
  copiedRanges,
  dotOfLogKey,
  type GroupCommit,
  isRowOf,
  markedRowRanges,
  markRanges,
  type StoreKey,
} from "../storage/index.js";
import { LeftoverRows } from "./leftover-rows.js";
import type { PartitionLog } from "./log/partition-log.js";
import type { RowStore } from "./row-store.js";

interface TakenRows {
  readonly brought: number;
  readonly kept: number;
}

export class PartitionCopy {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #rows: RowStore;
  readonly #log: PartitionLog;
  #leftovers: LeftoverRows | undefined;

  constructor(partition: number, commit: GroupCommit, rows: RowStore, log: PartitionLog) {
    this.#log = log;
    this.#partition = partition;
    this.#commit = commit;
    this.#rows = rows;
  }

  /** Undefined unless the store may have rows of an earlier copy that no source has confirmed. They have no marks, and are in no sketch. */
  get leftovers(): LeftoverRows | undefined {
    return this.#leftovers?.areSettled === false ? this.#leftovers : undefined;
  }

  /** Begins a copy if the partition has no rows, or only leftovers, and calls back with whether it did. */
  begin(done: (hasBegun: boolean) => void): void {
    if (this.leftovers !== undefined) return done(true);
    // A live write that comes while the store looks for rows would be one that the copy does not know of.
    this.#rows.isCopying = true;
    this.#rows.scan(undefined, 1, "pending", (error, rowKeys) => {
      const hasBegun = error === undefined && rowKeys.length === 0;
      this.#rows.isCopying = hasBegun;
      done(hasBegun);
    });
  }

  /**
   * Stores the next page, and returns how many rows it has brought, and how many leftovers it has confirmed. Throws `CodecError` if an entry
   * is damaged or no part of this partition; the copy then has to end.
   */
  take({ compared, entries, isLast }: Pick<CatchUpCopyPage, "compared" | "entries" | "isLast">): TakenRows {
    const { leftovers } = this;
    if (compared === undefined) {
      const brought = this.#store(entries);
      if (leftovers !== undefined && (brought > 0 || isLast))
        throw new CodecError("the source has not compared the offered rows");
      return { brought, kept: 0 };
    }
    if (leftovers === undefined) throw new CodecError("the source has compared rows that were not offered");
    const kept = leftovers.settle(compared);
    for (const [key, record] of kept) this.#rows.noteCopied(key.toString("latin1") as StoreKey, record);
    return { brought: this.#store(entries), kept: kept.length };
  }

  /**
   * Makes leftovers of the rows, removes all else that is stored of the partition, and calls back with whether there are any. If so, the
   * replica stays frozen. There is no call if the disk fails first.
   */
  keepRows(done: (hasLeftovers: boolean) => void): void {
    this.#rows.isCopying = true;
    this.#leftovers = new LeftoverRows(this.#partition, this.#commit);
    this.#commit.clear([...this.#log.clear(), ...markRanges(this.#partition)], () => {
      this.#rows.cleared();
      this.#rows.scan(undefined, 1, "pending", (error, rowKeys) => {
        if (error !== undefined) return;
        if (rowKeys.length === 0) this.#thaw();
        done(rowKeys.length > 0);
      });
    });
  }

  /**
   * Removes all that is stored of the partition: what a copy that did not end has brought, or what a former replica had. There is no
   * call if the disk fails first.
   */
  discard(done: () => void): void {
    this.#rows.isCopying = true;
    this.#commit.clear([...this.#log.clear(), ...markedRowRanges(this.#partition)], () => {
      this.#rows.cleared();
      this.#thaw();
      done();
    });
  }

  #thaw(): void {
    this.#leftovers = undefined;
    this.#rows.isCopying = false;
  }

  /** Returns how many of the entries are rows. */
  #store(entries: StoredEntries): number {
    const prefixes = copiedRanges(this.#partition).map(({ from }) => from);
    let rows = 0;
    entries.each((text, record) => {
      const key = text as StoreKey;
      if (isRowOf(this.#partition, key)) {
        this.#rows.noteCopied(key, record);
        rows++;
      } else if (prefixes.some((prefix) => key.startsWith(prefix))) this.#addToLog(key, record);
      else throw new CodecError("a copied entry is of another partition");
    });
    if (rows === entries.count) this.#commit.putRows(this.#partition, entries);
    else if (rows > 0)
      entries.each((key, record) => {
        if (isRowOf(this.#partition, key as StoreKey)) this.#commit.put(key as StoreKey, record);
      });
    return rows;
  }

  #addToLog(key: StoreKey, record: Buffer): void {
    if (key.startsWith("k")) {
      const { number } = addressOfChunk(key);
      if (number > CHUNK_NUMBER_MAX) throw new CodecError(`no log has a chunk with the number ${number}`);
      // If the source cannot read a part of its log, the copy lacks that part, too.
      this.#log.addChunk(number, record);
    } else if (key.startsWith("l")) {
      const { actor, counter } = dotOfLogKey(key);
      this.#log.add(actor, counter, openRecord(key, record, readLogEntry));
    }
    // An earlier version also sends an index of the request ids. The log entries have them.
  }
}

/** Numbers of later records are above it, and a number close to the last safe integer would leave no room for them. */
const CHUNK_NUMBER_MAX = 2 ** 48;
