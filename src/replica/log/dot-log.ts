/**
 * The dot log of one partition. It maps (actor, counter) to the row key, and keeps the request id that made the dot. It holds
 * pointers, never values. A peer that was down is brought up to date from it (rule 7), and it tells a retry from a new request
 * (rule 17). Whoever trims it raises the replica's floor in the same batch.
 *
 * An entry comes to the disk in the journal, and is written again in a chunk; see `DotJournal`.
 */
import type { Actor, VersionVector } from "../../causality/index.js";
import {
  type ChunkHead,
  fingerprintOf,
  fingerprintOfDot,
  headOf,
  type LogEntry,
  type LoggedDot,
  openUnlessDamaged,
  PackedDot,
  type RequestRecord,
  type RowKey,
  readHeadOfDots,
  sealRecord,
  writeChunkHead,
  writeLoggedDots,
} from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import {
  chunkHeadKey,
  chunkKey,
  type GroupCommit,
  logEntryRange,
  logRanges,
  type StoreKeyRange,
} from "../../storage/index.js";
import type { DotJournal } from "./dot-journal.js";
import { entriesIn, type JournaledDot, type LogChunk, LogContents } from "./log-contents.js";
import {
  dotsOfChunk,
  type LogView,
  lossIn,
  NUMBER_OF_LOSS,
  type PartitionLog,
  partsOfRequest,
  type ReadRecord,
} from "./partition-log.js";
import { IdSet, RequestFilter } from "./request-filter.js";

/** What the disk has of a log when its node starts. */
export interface StoredLog {
  /** Oldest first. */
  readonly chunks: readonly (ChunkHead & LogChunk)[];
  /** The entries that are in no chunk, in the order in which they were written. */
  readonly tail: readonly JournaledDot[];
  /** The numbers of chunks whose head cannot be read. */
  readonly damaged: readonly number[];
  /** Entries were lost, with such a chunk or with a record of the journal. */
  readonly hasLostEntries: boolean;
}

/** Entries were lost, and nobody can say which request ids they had. */
interface Loss {
  /** The clock of the replica once it covered these entries. Undefined until then. */
  upTo: VersionVector | undefined;
  readonly chunks: readonly number[];
}

/** Bytes on disk: what an entry takes beside its row key, and a usual row key. */
const ENTRY_BYTES = 40;
const ROW_KEY_BYTES_GUESS = 32;
const TRIMMED_CHUNKS = 16;
/** A chunk is removed without being read, and counts as so large. */
const USUAL_CHUNK_BYTES = 4_096;

export class DotLog implements PartitionLog {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #journal: DotJournal;
  readonly #clock: VersionVector;
  readonly #contents: LogContents;
  /** Fingerprints of the request ids in memory, and of some that were there. Undefined if there are none. */
  #recentIds: IdSet | undefined;
  /** The same for the chunks. */
  readonly #filter = new RequestFilter();
  #loss: Loss | undefined;
  #rowKeyBytes = ROW_KEY_BYTES_GUESS;

  /** @param clock that of the replica */
  constructor(
    partition: number,
    commit: GroupCommit,
    journal: DotJournal,
    clock: VersionVector,
    stored?: StoredLog,
  ) {
    this.#partition = partition;
    this.#commit = commit;
    this.#journal = journal;
    this.#clock = clock;
    this.#contents = new LogContents(partition, (key) => commit.readPending(key));
    if (stored === undefined) return;
    for (const { ids, number, runs } of stored.chunks) {
      this.#contents.addChunk({ number, runs });
      this.#filter.add(number, ids);
    }
    for (const number of stored.damaged) this.#contents.noteLost(number);
    for (const dot of stored.tail) {
      if (this.#contents.chunkOf(dot.actor, dot.counter) !== undefined) continue;
      this.#contents.add(dot);
      this.#noteRequest(dot);
    }
    if (this.tailSize > 0) journal.needsFrom(this, this.#contents.oldestRecord);
    if (stored.hasLostEntries) {
      this.#loss = { upTo: undefined, chunks: stored.damaged };
      journal.hasLost(this);
    }
  }

  get entryBytes(): number {
    return ENTRY_BYTES + this.#rowKeyBytes;
  }

  get entryRange(): StoreKeyRange {
    return logEntryRange(this.#partition, false);
  }

  get hasLostRequests(): boolean {
    return this.#loss !== undefined;
  }

  /** The number of entries that are in no chunk. */
  get tailSize(): number {
    return this.#contents.tailSize;
  }

  noteLoss(): void {
    const chunks = this.#loss?.chunks ?? [];
    const isStored = chunks.includes(NUMBER_OF_LOSS);
    this.#loss = { upTo: undefined, chunks: isStored ? chunks : [...chunks, NUMBER_OF_LOSS] };
    if (isStored) return;
    const { key, value } = lossIn(this.#partition);
    this.#commit.put(key, value);
  }

  add(actor: Actor, counter: number, entry: LogEntry): void {
    const dot = this.#journaled(actor, counter, entry);
    if (!this.#contents.addNew(dot)) return;
    this.#write(dot);
    this.#rowKeyBytes += (entry.rowKey.length - this.#rowKeyBytes) / 64;
  }

  addChunk(number: number, record: Buffer): void {
    const key = chunkKey(this.#partition, number);
    const head = openUnlessDamaged(key, record, readHeadOfDots);
    if (head === undefined) return this.noteLoss();
    if (head.runs.length === 0) return;
    if (!this.#contents.canAppend({ number, runs: head.runs })) {
      for (const { actor, counter, entry } of dotsOfChunk(this.#partition, number, record))
        this.add(actor, counter, entry);
      return;
    }
    this.#commit.put(key, record);
    this.#enterChunk(number, head);
    this.#journal.tookOver(number);
    this.#rowKeyBytes = record.length / entriesIn(head.runs) - ENTRY_BYTES;
  }

  read(actor: Actor, counter: number): LogEntry | undefined {
    return this.#contents.read(actor, counter);
  }

  countersAfter(actor: Actor, above: number): Iterable<number> {
    return this.#contents.countersAfter(actor, above);
  }

  actorsAhead(): readonly Actor[] {
    const contents = this.#contents;
    return contents.actors.filter(
      (actor) => contents.countersAfter(actor, this.#clock.counterOf(actor)).next().done !== true,
    );
  }

  durable(readRecord: ReadRecord): LogView {
    return this.#contents.before(this.#journal.next, readRecord);
  }

  findRequest(requestId: string): RequestRecord | "damaged" | undefined {
    const id = fingerprintOf(requestId);
    const recent = this.#recentIds?.has(id) === true ? this.#contents.findInTail(requestId) : undefined;
    return recent === undefined ? this.#findInChunks(requestId, id) : recordOf(recent);
  }

  dropRequest(actor: Actor, counter: number, rowKey: RowKey): void {
    const entry = this.read(actor, counter);
    const requestId = entry?.requestId;
    if (entry?.rowKey !== rowKey || requestId === undefined) return;
    const parts = partsOfRequest(this, { actor, counter }, entry);
    for (const part of parts) {
      const known = this.read(actor, part);
      if (known === undefined) continue;
      if (parts.length === 1) this.#rewrite(actor, part, { ...known, requestId: undefined });
      else this.#rewrite(actor, part, { ...known, isLostInPart: true });
    }
  }

  trim(upTo: VersionVector, floor: VersionVector): ReturnType<PartitionLog["trim"]> {
    const isOver = (actor: Actor): boolean =>
      upTo.isClosed(actor) && upTo.counterOf(actor) >= this.#clock.counterOf(actor);
    const isDue = (actor: Actor, counter: number): boolean =>
      counter <= upTo.counterOf(actor) || floor.isClosed(actor) || isOver(actor);
    const most = knob("trim-chunks", TRIMMED_CHUNKS);
    let [chunks, entries] = [0, 0];
    for (const chunk of this.#contents.dueChunks(isDue)) {
      if (++chunks > most) break;
      this.#removeChunk(chunk.number);
      this.#contents.removeChunk(chunk);
      entries += entriesIn(chunk.runs);
    }
    if (chunks > 0) this.#filter.forgetBefore(this.#contents.chunks.keys().next().value);
    return { upTo, entries: entries + this.#trimTail(isDue), isDone: chunks <= most };
  }

  /** The request ids of aged chunks are not needed any more, neither in memory nor on the disk. */
  noteAged(aged: VersionVector | undefined, isIncomplete = false): void {
    if (this.#loss !== undefined && !isIncomplete) this.#loss.upTo ??= this.#clock.copy();
    if (aged === undefined) return;
    if (!isIncomplete && this.#loss?.upTo !== undefined && aged.includes(this.#loss.upTo))
      this.#endLoss(this.#loss);
    const isAged = ({ runs }: LogChunk): boolean => runs.every(({ actor, last }) => aged.covers(actor, last));
    for (const number of this.#filter.forgetWhere((last) => {
      const chunk = this.#contents.chunks.get(last);
      return chunk === undefined || isAged(chunk);
    })) {
      const chunk = this.#contents.chunks.get(number);
      if (chunk !== undefined) this.#writeHead(number, { runs: chunk.runs, ids: [] });
    }
  }

  clear(): readonly StoreKeyRange[] {
    this.#contents.clear();
    this.#recentIds = undefined;
    this.#filter.forgetBefore(undefined);
    this.#journal.emptied(this);
    if (this.#loss !== undefined) this.#endLoss(this.#loss);
    return logRanges(this.#partition, false);
  }

  /** Writes the entries in memory as a chunk, in the present batch. */
  writeChunk(number: number): void {
    const dots = this.#contents.tailDots();
    const { ids, runs } = headOf(dots);
    this.#writeBody(number, dots);
    this.#recentIds = undefined;
    this.#contents.clearTail();
    this.#enterChunk(number, { ids, runs });
    this.#journal.emptied(this);
  }

  #journaled(actor: Actor, counter: number, entry: LogEntry): JournaledDot {
    return new PackedDot(this.#partition, actor, counter, entry, this.#journal.next);
  }

  /** Writes an entry of the tail to the journal. */
  #write(dot: JournaledDot): void {
    this.#noteRequest(dot);
    this.#journal.add(this, dot);
  }

  #noteRequest(dot: LoggedDot): void {
    const id = fingerprintOfDot(dot);
    if (id === undefined) return;
    this.#recentIds ??= new IdSet();
    this.#recentIds.add(id);
  }

  /** Replaces an entry where it is. */
  #rewrite(actor: Actor, counter: number, entry: LogEntry): void {
    const chunk = this.#contents.chunkOf(actor, counter);
    const dots = chunk && this.#contents.dotsOf(chunk);
    if (chunk === undefined || dots === undefined) {
      const dot = this.#journaled(actor, counter, entry);
      this.#contents.add(dot);
      return this.#write(dot);
    }
    const isIt = (dot: LoggedDot): boolean => dot.actor === actor && dot.counter === counter;
    this.#writeBody(
      chunk.number,
      dots.map((dot) => (isIt(dot) ? { ...dot, entry } : dot)),
    );
    this.#contents.changed(chunk);
  }

  #enterChunk(number: number, { ids, runs }: ChunkHead): void {
    this.#writeHead(number, { ids, runs });
    this.#filter.add(number, ids);
    this.#contents.addChunk({ number, runs });
  }

  #endLoss({ chunks }: Loss): void {
    for (const number of chunks) this.#removeChunk(number);
    this.#loss = undefined;
    this.#journal.hasRecovered(this);
  }

  #findInChunks(requestId: string, id: number): RequestRecord | "damaged" | undefined {
    let isDamaged = false;
    for (const number of this.#filter.chunksWith(id)) {
      const chunk = this.#contents.chunks.get(number);
      if (chunk === undefined) continue;
      const dots = this.#contents.dotsOf(chunk);
      if (dots === undefined) isDamaged = true;
      const found = dots?.findLast(({ entry }) => entry.requestId === requestId);
      if (found !== undefined) return recordOf(found);
    }
    // Some chunk had the id, and all that can be read do not.
    return isDamaged ? "damaged" : undefined;
  }

  #trimTail(isDue: (actor: Actor, counter: number) => boolean): number {
    if (this.tailSize === 0) return 0;
    const removed = this.#contents.trimTail(isDue);
    if (removed === 0) return 0;
    if (this.tailSize === 0) this.#journal.emptied(this);
    else this.#journal.needsFrom(this, this.#contents.oldestRecord);
    // A log that grows slowly is always trimmed before it fills a chunk.
    if ((this.#recentIds?.size ?? 0) > 2 * this.tailSize) {
      this.#recentIds = undefined;
      for (const dot of this.#contents.tailDots()) this.#noteRequest(dot);
    }
    return removed;
  }

  #writeHead(number: number, head: ChunkHead): void {
    const key = chunkHeadKey(this.#partition, number);
    this.#commit.put(
      key,
      sealRecord(key, (writer) => writeChunkHead(writer, head)),
    );
  }

  #writeBody(number: number, dots: readonly LoggedDot[]): void {
    const key = chunkKey(this.#partition, number);
    this.#commit.put(
      key,
      sealRecord(key, (writer) => writeLoggedDots(writer, dots)),
    );
  }

  #removeChunk(number: number): void {
    this.#commit.remove(chunkKey(this.#partition, number), USUAL_CHUNK_BYTES);
    this.#commit.put(chunkHeadKey(this.#partition, number), undefined);
  }
}

/** What the request of an entry made. */
function recordOf({ actor, counter, entry }: LoggedDot): RequestRecord | "damaged" {
  if (entry.isLostInPart === true) return "damaged";
  return { actor, counter: counter + entry.following, hlc: entry.hlc };
}
