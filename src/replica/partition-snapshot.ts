/**
 * One replica as it was at one moment. Its clock, its log and its rows are of the same batch (rule 1). Later writes and
 * trims do not change it.
 */
import { type Dot, VersionVector } from "../causality/index.js";
import {
  type ByteWriter,
  type ComparedRows,
  type CopyRequest,
  type LogEntry,
  openUnlessDamaged,
  type PartitionRecord,
  type RowKey,
  type RowKeyRange,
  readPartition,
  readRow,
  type StoredEntry,
  sealRecord,
  writeLogEntry,
  writeRequestRecord,
} from "../codec/index.js";
import { ABSENT_ROW, damagedRow, type Row } from "../crdt/index.js";
import { knob, type PageLimits } from "../runtime/index.js";
import {
  addressOfChunk,
  bytesOf,
  type DurableSnapshot,
  dotOfLogKey,
  type GroupCommit,
  logKey,
  partitionKey,
  requestKey,
  rowKeyOf,
  rowRange,
  rowStoreKey,
  rowsWithin,
  type StoreKey,
  storedRowsAfter,
} from "../storage/index.js";
import type { ForgottenActors } from "./forgotten-actors.js";
import { compareWithOffer } from "./leftover-rows.js";
import type { ListedChunk, LogView, PartitionLog } from "./log/partition-log.js";

/** How much of the log is read at a time. Each entry takes some microseconds. */
const LOG_PAGE_ENTRIES = 512;
/** If an actor writes seldom, each of its entries lies in another chunk. */
const LOG_PAGE_BYTES = 256 * 1024;

/** A row of the snapshot. If `damagedAt` is set, its record could not be read. */
export interface SnapshotRow {
  readonly rowKey: RowKey;
  readonly row: Row;
}

/** What a snapshot needs of its replica. */
interface Source {
  readonly partition: number;
  readonly forgotten: ForgottenActors;
  readonly floor: VersionVector;
  readonly log: PartitionLog;
  readonly isHeld: boolean;
}

/** No method calls back if the disk fails first, or if the snapshot is closed. */
export class PartitionSnapshot {
  readonly partition: number;
  /** Undefined if the replica has stored nothing yet, or if the record is damaged. */
  readonly record: PartitionRecord | undefined;
  readonly #source: Source;
  readonly #stored: DurableSnapshot;
  readonly #forgotten: ForgottenActors;
  readonly #log: LogView;
  /** The records that the log may read now. */
  readonly #logRecords = new Map<StoreKey, Buffer | undefined>();

  static take(commit: GroupCommit, source: Source, done: (snapshot: PartitionSnapshot) => void): void {
    const { log, partition } = source;
    commit.snapshot([rowRange(partition), log.entryRange], (stored) =>
      done(new PartitionSnapshot(source, stored, commit.readDurable(partitionKey(partition)))),
    );
  }

  private constructor(source: Source, stored: DurableSnapshot, record: Buffer | undefined) {
    const { floor, forgotten, log, partition } = source;
    this.partition = partition;
    this.#source = source;
    this.#log = log.durable((key) => this.#logRecords.get(key));
    this.#stored = stored;
    this.#forgotten = forgotten;
    this.record = record && openUnlessDamaged(partitionKey(partition), record, readPartition);
    // The log may be trimmed already by a batch that is not on the disk yet. That batch may also forget an actor, or adopt a floor
    // above the stored clock.
    for (const [actor, last] of this.record?.clock.entries() ?? [])
      this.record?.floor.raise(actor, Math.min(last, floor.get(actor)));
  }

  /** Reads a page of the rows in a range that have a record, in order, and tells whether the range has no more. */
  rows(
    range: RowKeyRange,
    most: PageLimits,
    done: (rows: readonly SnapshotRow[], isLast: boolean) => void,
  ): void {
    this.#stored.scanBytes(bytesOf(rowsWithin(this.partition, range)), most, (entries, isLast) => {
      const rows: SnapshotRow[] = [];
      for (const entry of entries) {
        const key = entry[0].toString("latin1") as StoreKey;
        rows.push({ rowKey: rowKeyOf(key), row: this.#rowOf(key, entry[1]) });
      }
      done(rows, isLast);
    });
  }

  /** Reads these rows, or the first ones if they reach `bytesMax`. */
  rowsAt(rowKeys: readonly RowKey[], bytesMax: number, done: (rows: readonly SnapshotRow[]) => void): void {
    const keys = rowKeys.map((rowKey) => rowStoreKey(this.partition, rowKey));
    this.#stored.read(keys, bytesMax, (records) =>
      done(
        keys.slice(0, records.length).map((key, at) => {
          const record = records[at];
          return { rowKey: rowKeyOf(key), row: record === undefined ? ABSENT_ROW : this.#rowOf(key, record) };
        }),
      ),
    );
  }

  /** The clock, with the last dots of some actors that it has forgotten. By these, a later read finds out that all copies were lost. */
  position(clock: VersionVector): VersionVector {
    const position = clock.copy();
    for (const { actor, counter } of this.#forgotten.latestDots())
      if (position.isClosed(actor)) position.raise(actor, counter);
    return position;
  }

  /**
   * Whether the replica has applied all these dots. Undefined if it no longer knows. The clock covers every dot of a closed actor,
   * also those that were lost, so the last counter of the actor decides.
   */
  hasApplied(dots: readonly Dot[]): boolean | undefined {
    const { clock } = this.record ?? NOTHING;
    let isKnown = true;
    for (const { actor, counter } of dots) {
      const entry = clock.counterOf(actor);
      const last = entry === 0 && clock.isClosed(actor) ? this.#forgotten.lastCounterOf(actor) : entry;
      if (last === undefined) isKnown = false;
      else if (last < counter) return false;
    }
    return isKnown ? true : undefined;
  }

  /**
   * The last dot of each actor that has dots beyond a position. Undefined if the log has been trimmed beyond the
   * position for at least one actor.
   */
  endsBeyond(since: VersionVector): readonly Dot[] | undefined {
    const { clock, floor } = this.record ?? NOTHING;
    const ends = clock.dots.filter(({ actor, counter }) => since.get(actor) < counter);
    const isCut = ends.some(({ actor }) => since.get(actor) < floor.get(actor));
    return isCut || !this.#forgotten.isCoveredBy(since) ? undefined : ends;
  }

  /**
   * The rows that an actor's dots changed, from the counter `first` on. There is one entry for each dot, and at most a
   * page of them. Undefined if a dot is missing in the log or cannot be read.
   */
  rowsWritten(
    { actor, counter: end }: Dot,
    first: number,
    done: (rowKeys: readonly RowKey[] | undefined) => void,
  ): void {
    const length = Math.min(knob("snapshot-log-entries", LOG_PAGE_ENTRIES), end - first + 1);
    const dots = Array.from({ length }, (_, at) => ({ actor, counter: first + at }));
    this.#readEntries(dots, (entries) =>
      done(entries.every((entry) => entry !== undefined) ? entries.map(({ rowKey }) => rowKey) : undefined),
    );
  }

  /**
   * Reads a page of what a copy of the partition consists of, after a key, and tells whether it was the last: the log, then the
   * rows, without those that the request offers.
   *
   * @param logAs what the receiver can read. Earlier versions take single entries, and the first ones need an index of the request
   *   ids beside them
   */
  stored(
    request: CopyRequest,
    most: PageLimits,
    logAs: "chunks" | "entries" | "entries and index",
    done: OnCopyPage,
  ): void {
    const key = request.after?.toString("latin1") as StoreKey | undefined;
    if (key !== undefined && key >= rowRange(this.partition).from) return this.#rowPage(request, most, done);
    const onPage: OnLogPage = (page, passed) => {
      if (page.length > 0) done(page, false);
      else if (passed === undefined) this.#rowPage(request, most, done);
      else this.stored({ ...request, after: Buffer.from(passed, "latin1") }, most, logAs, done);
    };
    const chunks = logAs === "chunks" ? this.#log.chunksAfter(key && addressOfChunk(key).number) : undefined;
    if (chunks !== undefined) this.#chunkPage(chunks, most, onPage);
    else this.#entryPage(key && dotOfLogKey(key), most, logAs === "entries and index", onPage);
  }

  /** Calls back if all that was read is right, which is not sure before. Nothing can be read afterwards. */
  verify(done: () => void): void {
    this.#stored.verify(done);
  }

  /** Further calls do nothing. */
  close(): void {
    this.#stored.close();
  }

  #rowPage({ after, offer }: CopyRequest, most: PageLimits, done: OnCopyPage): void {
    const range = storedRowsAfter(this.partition, after, offer?.upTo);
    if (offer === undefined) return this.#stored.scanBytes(range, most, done);
    this.#stored.scanBytes(range, most, (rows, isAllOfRange) => {
      const { areSame, lacking } = compareWithOffer(rows, offer);
      const last = isAllOfRange ? undefined : rows.at(-1);
      done(lacking, false, { from: range.from, upTo: last?.[0] ?? offer.upTo, areSame });
    });
  }

  #chunkPage(chunks: Iterable<ListedChunk>, most: PageLimits, done: OnLogPage): void {
    const listed = firstOf(chunks, most.entries);
    const keys = listed.flatMap(({ key, record }) => (record === undefined ? [key] : []));
    this.#stored.read(keys, most.bytes, (records) => {
      const bytes = records.reduce((sum, record) => sum + (record?.length ?? 0), 0);
      const read = bytes < most.bytes ? listed : listed.slice(0, records.length);
      const page = read.flatMap(({ key, record: inMemory }, at): StoredEntry[] => {
        const record = inMemory ?? records[at];
        return record === undefined ? [] : [[Buffer.from(key, "latin1"), record]];
      });
      if (page.length < read.length) this.#noteLeftOut();
      done(page, read.at(-1)?.key);
    });
  }

  /** The receiver cannot see that log entries are left out. It hears of the loss by the notes that go with the page. */
  #noteLeftOut(): void {
    if (this.#source.isHeld) this.#source.log.noteLoss();
  }

  /** Log entries as they are between nodes. A page ends with a log entry, because the next one goes on after that. */
  #entryPage(after: Dot | undefined, most: PageLimits, hasIndex: boolean, done: OnLogPage): void {
    const dots = firstOf(this.#log.dotsAfter(after), most.entries);
    this.#readEntries(dots, (entries) => {
      if (entries.includes(undefined)) this.#noteLeftOut();
      const page: StoredEntry[] = [];
      let bytes = 0;
      let passed: StoreKey | undefined;
      const add = (key: StoreKey, write: (writer: ByteWriter) => void): void => {
        const record = sealRecord(key, write);
        page.push([Buffer.from(key, "latin1"), record]);
        bytes += key.length + record.length;
      };
      for (const [at, { actor, counter }] of dots.slice(0, entries.length).entries()) {
        const entry = entries[at];
        passed = logKey(this.partition, actor, counter);
        if (entry === undefined) continue;
        const { following, hlc, isLostInPart, requestId } = entry;
        if (hasIndex && requestId !== undefined && isLostInPart !== true)
          add(requestKey(this.partition, requestId), (writer) =>
            writeRequestRecord(writer, { actor, counter: counter + following, hlc }),
          );
        add(passed, (writer) => writeLogEntry(writer, entry));
        if (page.length >= most.entries || bytes >= most.bytes) break;
      }
      done(page, passed);
    });
  }

  /** Calls back with the log entries of the dots, or of the first ones. An entry is undefined if it is missing or cannot be read. */
  #readEntries(dots: readonly Dot[], done: (entries: readonly (LogEntry | undefined)[]) => void): void {
    const keyOfDot = dots.map((dot) => this.#log.keyOf(dot));
    const keys = [...new Set(keyOfDot)].filter((key) => key !== undefined);
    this.#stored.read(keys, knob("page-bytes", LOG_PAGE_BYTES), (records) => {
      for (const [at, key] of keys.slice(0, records.length).entries()) this.#logRecords.set(key, records[at]);
      const unread = keys[records.length];
      const readable = unread === undefined ? dots : dots.slice(0, keyOfDot.indexOf(unread));
      const entries = readable.map(({ actor, counter }) => this.#log.read(actor, counter));
      this.#logRecords.clear();
      done(entries);
    });
  }

  #rowOf(key: StoreKey, record: Buffer): Row {
    return openUnlessDamaged(key, record, readRow) ?? damagedRow(this.record?.clock ?? new VersionVector());
  }
}

type OnCopyPage = (entries: readonly StoredEntry[], isLast: boolean, compared?: ComparedRows) => void;

/** A page of the log may be empty although the log goes on. `passed` is the last key that was looked at, and undefined at the end. */
type OnLogPage = (page: readonly StoredEntry[], passed: StoreKey | undefined) => void;

function firstOf<Item>(items: Iterable<Item>, count: number): Item[] {
  const first: Item[] = [];
  for (const item of items) if (first.push(item) >= count) break;
  return first;
}

const NOTHING = { clock: new VersionVector(), floor: new VersionVector() };
