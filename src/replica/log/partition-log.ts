/** What a replica asks of the log of its partition, however the disk has it. */
import type { Actor, Dot, VersionVector } from "../../causality/index.js";
import {
  type LogEntry,
  type LoggedDot,
  openUnlessDamaged,
  type RequestRecord,
  type RowKey,
  readLoggedDots,
} from "../../codec/index.js";
import { chunkHeadKey, chunkKey, type StoreKey, type StoreKeyRange } from "../../storage/index.js";

export type ReadRecord = (key: StoreKey) => Buffer | undefined;

interface Trimmed {
  /** No entry of these dots is needed any more. The floor rises to them in the same batch. */
  readonly upTo: VersionVector;
  readonly entries: number;
  /** If false, more was due than may go at once. */
  readonly isDone: boolean;
}

/** A chunk under the key that it has on the disk. The one of the latest entries is in memory, and comes with its record. */
export interface ListedChunk {
  readonly key: StoreKey;
  readonly record?: Buffer;
}

/** A log as it was at one moment. Only `read` needs records of the disk, and `keyOf` says beforehand which. */
export interface LogView {
  /** The key of the record that has the entry of a dot. Undefined if the entry is in memory, or is known not to be there. */
  keyOf(dot: Dot): StoreKey | undefined;
  read(actor: Actor, counter: number): LogEntry | undefined;
  /** The dots that may have an entry, by actor and counter. With `after`, only the dots after that one. */
  dotsAfter(after: Dot | undefined): Iterable<Dot>;
  /**
   * All entries as chunks, in the order of their numbers. With `after`, only those with a higher number. Undefined if this disk keeps its
   * logs in another way, or if a chunk is too long for a frame.
   */
  chunksAfter(after: number | undefined): Iterable<ListedChunk> | undefined;
}

export interface PartitionLog {
  /** The bytes that an entry takes on disk. This is the mean of the latest entries. */
  readonly entryBytes: number;
  /** Where the store has the records that a `LogView` reads. */
  readonly entryRange: StoreKeyRange;
  /** Whether a request that is not in the log may have been in it, because a part of the log is damaged. */
  readonly hasLostRequests: boolean;
  /** Notes in the batch of this turn that request ids are lost, here or at the replica from which the log was taken over. */
  noteLoss(): void;
  /** Adds an entry to the batch of this turn. If the dot is in the log already, the entry is the same. */
  add(actor: Actor, counter: number, entry: LogEntry): void;
  /** Adds the entries of a chunk that another replica of the partition has under this number. One that cannot be read is a loss. */
  addChunk(number: number, record: Buffer): void;
  /** The log entry of a dot. Undefined if it was trimmed or cannot be read. */
  read(actor: Actor, counter: number): LogEntry | undefined;
  /** The counters above this one for which there is an entry of the actor, in order. */
  countersAfter(actor: Actor, above: number): Iterable<number>;
  /** The actors that have entries beyond their counter in the replica's clock, as after a page of a catch-up. A log of format 1 cannot tell, and names none. */
  actorsAhead(): readonly Actor[];
  /** The last dot that a request id made, durable or not. Undefined if the request id is not known. */
  findRequest(requestId: string): RequestRecord | "damaged" | undefined;
  /**
   * Removes the request id of a write whose dot is lost. If the write also made dots of other rows, which are not lost, nobody can tell
   * any more whether the whole write was applied, and a request for it finds that.
   */
  dropRequest(actor: Actor, counter: number, rowKey: RowKey): void;
  /**
   * Removes entries up to here with their request ids, and a limited number of them at once. If `upTo` has closed an actor, its entries
   * beyond the replica's clock go with the last one that the clock has.
   */
  trim(upTo: VersionVector, floor: VersionVector): Trimmed;
  /**
   * Notes the dots for whose requests no retry can come any more. Undefined: retries may still come for all that was written before the
   * process began, even if the clock shows nothing of it.
   *
   * @param isIncomplete whether the replica may still lack writes whose requests are lost: a loss is not over then
   */
  noteAged(aged: VersionVector | undefined, isIncomplete?: boolean): void;
  /** The log as it is on the disk. Call it while no batch is on its way there. */
  durable(readRecord: ReadRecord): LogView;
  /** Forgets everything, and returns where it is in the store. The caller removes that. */
  clear(): readonly StoreKeyRange[];
}

/**
 * Notes in the store that some requests of a partition are not known any more. This is the head of a chunk that cannot be read. It goes
 * when no retry of these requests can come any more.
 *
 * @param number that of no chunk
 */
export function lossIn(partition: number, number = NUMBER_OF_LOSS): { key: StoreKey; value: Buffer } {
  return { key: chunkHeadKey(partition, number), value: Buffer.alloc(1) };
}

/** The journal and the chunks are numbered from 1. */
export const NUMBER_OF_LOSS = 0;

/** The entries of a chunk, or none if it is damaged. */
export function dotsOfChunk(partition: number, number: number, record: Buffer): readonly LoggedDot[] {
  return openUnlessDamaged(chunkKey(partition, number), record, readLoggedDots) ?? [];
}

/** The rows that a request wrote, as far as its log entries tell. `last` is the last dot that it made. */
export function rowsOfRequest(log: PartitionLog, last: Dot, requestId: string): RowKey[] {
  const rows: RowKey[] = [];
  for (let { counter } = last; ; counter--) {
    const entry = log.read(last.actor, counter);
    if (entry?.requestId !== requestId) return rows;
    rows.push(entry.rowKey);
  }
}

/** The counters of the dots that the request of an entry made. */
export function partsOfRequest(
  log: PartitionLog,
  { actor, counter }: Dot,
  { following, requestId }: LogEntry,
): number[] {
  let first = counter;
  while (log.read(actor, first - 1)?.requestId === requestId) first--;
  return Array.from({ length: counter + following - first + 1 }, (_, at) => first + at);
}
