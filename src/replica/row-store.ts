/**
 * The rows of one partition, in the pending and the durable view of the group commit. A record that fails its checksum
 * reads as damaged and never as absent. The damage is stored, so that a restart does not forget it (rule 12).
 */
import type { Actor, Dot, VersionVector } from "../causality/index.js";
import {
  checkedRowKey,
  openRecord,
  RecordDamagedError,
  type RowKey,
  type RowKeyRange,
  readRow,
  sealRecord,
  writeRow,
} from "../codec/index.js";
import {
  ABSENT_ROW,
  appliedIn,
  damagedRow,
  isAbsent,
  isTombstone,
  type Row,
  type RowState,
  stripped,
} from "../crdt/index.js";
import {
  aheadKey,
  type GroupCommit,
  rowKeyOf,
  rowRange,
  rowStoreKey,
  rowsWithin,
  type StoreKey,
  tombstoneKey,
} from "../storage/index.js";
import { Expirations, rowExpiryMs } from "./expirations.js";
import type { FetchedClock } from "./fetched-clock.js";
import type { FullSync } from "./full-sync.js";
import type { PartitionSketch } from "./partition-sketch.js";
import { rowBytes } from "./row-bytes.js";

const EMPTY = Buffer.alloc(0);

/** The clocks of the replica that these rows belong to. */
interface ReplicaClocks {
  readonly clock: VersionVector;
  readonly durableClock: VersionVector;
  readonly fetched: Pick<FetchedClock, "dots">;
}

/**
 * What happened to a row whose record fails its checksum: the damage was found, met again by a read or write, or
 * repaired. `found-ahead`: it was found in a row that may have had writes beyond the clock, so that nobody can tell what it lacks.
 */
export type DamageEvent = "found" | "found-ahead" | "met" | "whole";

export class RowStore {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #clocks: ReplicaClocks;
  readonly #sketch: PartitionSketch;
  /** The number of the last batch that changed a row. */
  #lastBatch = 0;
  readonly expirations: Expirations;
  readonly #reportDamage: (rowKey: RowKey, news: DamageEvent) => void;
  /** Whether some row may be a tombstone. A search through all marked rows that finds none sets it to false. */
  mayHaveTombstones = true;
  #mayBeAhead = true;
  /** Searches through the rows that are marked as ahead, which have not ended. */
  #sweeps = 0;
  /** The full sync that is under way, or waits for a source. */
  sync: FullSync | undefined;
  /** How many rows other nodes have repaired here. See `RowHandover`. */
  repaired = 0;
  /** A copy of the partition is under way, or has left something behind. See `PartitionCopy`. */
  isCopying = false;
  #isHeld = true;

  constructor(
    partition: number,
    commit: GroupCommit,
    clocks: ReplicaClocks,
    sketch: PartitionSketch,
    reportDamage: (rowKey: RowKey, news: DamageEvent) => void,
  ) {
    this.#partition = partition;
    this.#commit = commit;
    this.#clocks = clocks;
    this.#sketch = sketch;
    this.#reportDamage = reportDamage;
    this.expirations = new Expirations(partition, commit);
  }

  /** False once the node has given up the replica. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Whether writes have to stay away. A copy would overwrite them, and the next replica of the partition would not notice them. */
  get isFrozen(): boolean {
    return this.isCopying || !this.#isHeld;
  }

  /** See `PartitionReplica.giveUp`. */
  giveUp(): void {
    this.#isHeld = false;
  }

  /** Whether some row may be ahead of the clock. Nobody can tell before a search has ended. */
  get mayBeAhead(): boolean {
    return this.#mayBeAhead || this.isBeingSwept;
  }

  set mayBeAhead(mayBe: boolean) {
    this.#mayBeAhead = mayBe;
  }

  /** Whether a search through the rows that are marked as ahead has begun, and has not ended. */
  get isBeingSwept(): boolean {
    return this.#sweeps > 0;
  }

  /** Begins a search through all rows that are marked as ahead. It ends with a call of what is returned. */
  beginSweep(): (isAnyAhead: boolean) => void {
    this.#sweeps++;
    // What is written from now on sets it again.
    this.#mayBeAhead = false;
    return (isAnyAhead) => {
      this.#sweeps--;
      this.#mayBeAhead ||= isAnyAhead;
    };
  }

  /** The row with all writes so far. The next write is based on it. */
  readPending(rowKey: RowKey): Row {
    const key = rowStoreKey(this.#partition, rowKey);
    return stripped(this.#open(rowKey, key, this.#commit.readPending(key)), this.#clocks.clock);
  }

  /** The durable row, which may be sent to other nodes. Its context is the durable clock. */
  readDurable(rowKey: RowKey): Row {
    return this.openDurable(rowKey, this.durableRecord(rowKey));
  }

  /** The record of the durable row, unchecked. Undefined if there is none. */
  durableRecord(rowKey: RowKey): Buffer | undefined {
    return this.#commit.readDurable(rowStoreKey(this.#partition, rowKey));
  }

  /** Like `readDurable`, for a record that was read in this moment. */
  openDurable(rowKey: RowKey, record: Buffer | undefined): Row {
    const row = this.#open(rowKey, rowStoreKey(this.#partition, rowKey), record);
    if (row.damagedAt !== undefined) this.#reportDamage(rowKey, "met");
    return stripped(row, this.#clocks.durableClock);
  }

  /** The size of the record with all writes so far: what a batch keeps of the row when it is written again. */
  pendingBytes(rowKey: RowKey): number {
    return this.#commit.readPending(rowStoreKey(this.#partition, rowKey))?.length ?? 0;
  }

  /**
   * Like `readPending`, but reads the row from disk and not from the cache, unless a write is under way. It also
   * corrects the cache.
   */
  readStored(rowKey: RowKey): Row {
    const key = rowStoreKey(this.#partition, rowKey);
    const row = this.#open(rowKey, key, this.#commit.readStored(key));
    // The repair of a row that is stored as damaged has to begin again after a restart.
    if (row.damagedAt !== undefined && !this.isFrozen) this.#reportDamage(rowKey, "met");
    return stripped(row, this.#clocks.clock);
  }

  /**
   * Whether this state must not be joined, because a full sync under way has brought a part of it. The sync has passed the row
   * already, and would not remove again what the source knows to be removed. A dot that the row knows does not count, because a join
   * cannot bring it back. Nor does a dot whose log entry the sync will read.
   */
  refusesRepair(rowKey: RowKey, { live }: Pick<RowState, "live">): boolean {
    if (this.isFrozen) return true;
    const synced = this.sync?.passed(rowKey, live) ?? [];
    if (synced.length === 0) return false;
    const { ahead, damagedAt } = this.readPending(rowKey);
    const isKnown = ({ actor, counter }: Dot): boolean =>
      this.#clocks.clock.covers(actor, counter) || ahead.covers(actor, counter);
    return damagedAt !== undefined || !synced.every(isKnown);
  }

  /** Like `refusesRepair`, for a repair that a client or a move may wait for. A refusal is noted, so that a sync without a source gives way. */
  refusesReadRepair(rowKey: RowKey, state: Pick<RowState, "live">): boolean {
    const isRefused = this.refusesRepair(rowKey, state);
    if (isRefused && this.sync !== undefined) this.sync.hasRefusedRepair = true;
    return isRefused;
  }

  /** Whether all rows are durable as `readPending` shows them. */
  get isDurable(): boolean {
    return this.#commit.isDurable(this.#lastBatch);
  }

  /** Replaces a row that was read with `readPending`. A row without dots and without `ahead` needs no record. */
  write(rowKey: RowKey, before: Row, after: Row): void {
    if (!this.#isHeld) return;
    const key = rowStoreKey(this.#partition, rowKey);
    if (before.damagedAt !== undefined && after.damagedAt === undefined) this.#reportDamage(rowKey, "whole");
    const record = isAbsent(after)
      ? undefined
      : sealRecord(key, (writer) => writeRow(writer, after), rowBytes(after));
    this.#commit.write(key, record);
    this.#lastBatch = this.#commit.fillingBatch;
    if (before.live !== after.live) this.#sketch.replace(rowKey, before.live, after.live);
    this.expirations.replace(rowKey, rowExpiryMs(rowKey, before.live), rowExpiryMs(rowKey, after.live));
    this.#mark(aheadKey, rowKey, !before.ahead.isEmpty, !after.ahead.isEmpty);
    this.#mayBeAhead ||= !after.ahead.isEmpty;
    this.#mark(tombstoneKey, rowKey, isTombstone(before), isTombstone(after));
    this.mayHaveTombstones ||= isTombstone(after);
  }

  /**
   * Checks the record of another replica for a row that is absent here or a leftover, and adds the row to the sketch and the marks. The caller
   * has stored the record by the batch of this turn. Throws `CodecError` if key or record is damaged, or if that replica had marked the row as damaged.
   */
  noteCopied(key: StoreKey, record: Buffer): void {
    const rowKey = checkedRowKey(rowKeyOf(key));
    const row = openRecord(key, record, readRow);
    if (row.damagedAt !== undefined) throw new RecordDamagedError("the source has marked the row as damaged");
    this.#lastBatch = this.#commit.fillingBatch;
    this.#sketch.replace(rowKey, ABSENT_ROW.live, row.live);
    this.expirations.replace(rowKey, 0, rowExpiryMs(rowKey, row.live));
    this.#mark(aheadKey, rowKey, false, !row.ahead.isEmpty);
    this.#mark(tombstoneKey, rowKey, false, isTombstone(row));
    this.#mayBeAhead ||= !row.ahead.isEmpty;
    this.mayHaveTombstones ||= isTombstone(row);
  }

  /** All rows were removed from the store at once, or have become leftovers. */
  cleared(): void {
    this.#sketch.clear();
  }

  /**
   * Writes or removes the mark of a row. The mark is written again with each record that needs it, because a damaged
   * store may have lost the batch that had it first. Its content is kept as long as it is needed. Otherwise, the
   * announcement for one actor would undo those for others, and replicas would announce the row again and again.
   */
  #mark(keyOf: typeof aheadKey, rowKey: RowKey, wasDue: boolean, isDue: boolean): void {
    if (!wasDue && !isDue) return;
    const key = keyOf(this.#partition, rowKey);
    if (isDue) this.#commit.put(key, (wasDue ? this.#commit.readPending(key) : undefined) ?? EMPTY);
    else this.#commit.put(key, undefined);
  }

  /** Removes from a row's `ahead` what the clock covers by now. This only saves space, because reads do the same. */
  stripAhead(rowKey: RowKey): Row {
    const key = rowStoreKey(this.#partition, rowKey);
    const row = this.#open(rowKey, key, this.#commit.readPending(key));
    const after = stripped(row, this.#clocks.clock);
    const isSame =
      after.ahead.dots.length === row.ahead.dots.length && after.ahead.vector.equals(row.ahead.vector);
    if (!isSame) this.write(rowKey, row, after);
    // The row was written after the clock had caught up. That write was based on an empty `ahead`, and so left the
    // mark.
    else if (after.ahead.isEmpty) this.#commit.put(aheadKey(this.#partition, rowKey), undefined);
    return after;
  }

  /** The actors of which a damaged row may still lack dots. Undefined if the row is not damaged. */
  missingOf(rowKey: RowKey): Actor[] | undefined {
    const { ahead, damagedAt, live } = this.readPending(rowKey);
    return damagedAt && appliedIn({ live, context: ahead }).actorsMissing(damagedAt);
  }

  /** Marks a damaged row as whole, because no replica has what it lacks. */
  acceptLoss(rowKey: RowKey): void {
    const row = this.readPending(rowKey);
    this.write(rowKey, row, { ...row, ahead: row.ahead.beyond(this.#clocks.clock), damagedAt: undefined });
  }

  /** Lists the keys of the rows after `afterRow` that have a record in the view, in order and at most `limit`. */
  scan(
    afterRow: RowKey | undefined,
    limit: number,
    view: "pending" | "durable",
    done: (error: Error | undefined, rowKeys: RowKey[]) => void,
  ): void {
    this.#commit.scanKeys(rowRange(this.#partition, afterRow), limit, view, (error, keys) =>
      done(error, keys.map(rowKeyOf)),
    );
  }

  /** Lists the keys of the rows in a range that have a record in the view, in order and at most `limit`. */
  scanWithin(
    range: RowKeyRange,
    limit: number,
    view: "pending" | "durable",
    done: (error: Error | undefined, rowKeys: RowKey[]) => void,
  ): void {
    this.#commit.scanKeys(rowsWithin(this.#partition, range), limit, view, (error, keys) =>
      done(error, keys.map(rowKeyOf)),
    );
  }

  /** What `scanWithin` would find in the durable view. Undefined if that takes a scan of the store. */
  listedWithin(range: RowKeyRange, limit: number): RowKey[] | undefined {
    return this.#commit.listedKeys(rowsWithin(this.#partition, range), limit)?.map(rowKeyOf);
  }

  #open(rowKey: RowKey, key: StoreKey, record: Buffer | undefined): Row {
    if (record === undefined) return ABSENT_ROW;
    try {
      return openRecord(key, record, readRow);
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
      return this.#markDamaged(rowKey, key, record);
    }
  }

  /** Stores a row as damaged, unless a pending write already replaces its record. During a copy, the clock cannot tell yet what the row had. */
  #markDamaged(rowKey: RowKey, key: StoreKey, record: Buffer): Row {
    const wasAhead = this.#commit.readPending(aheadKey(this.#partition, rowKey)) !== undefined;
    const held = this.#clocks.clock.copy();
    // A catch-up does not bring a row twice, and the clock will cover what it has brought.
    if (wasAhead) held.join(this.#clocks.fetched.dots);
    const damaged = damagedRow(held);
    if (!this.isFrozen && this.#commit.readPending(key)?.equals(record) === true) {
      this.#reportDamage(rowKey, wasAhead ? "found-ahead" : "found");
      this.write(rowKey, ABSENT_ROW, damaged);
      this.#sketch.markUnreadable(rowKey);
    }
    return damaged;
  }
}
