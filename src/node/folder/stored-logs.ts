/** Reads the logs of all partitions from the store: what is in their chunks, and what only the journal has. */
import {
  type ChunkHead,
  type LoggedDot,
  openUnlessDamaged,
  readChunkHead,
  readLoggedDots,
} from "../../codec/index.js";
import type { JournaledDot, JournalRecord, LogChunk, StoredJournal, StoredLog } from "../../replica/index.js";
import { type Runtime, type Store, StoreError } from "../../runtime/index.js";
import {
  addressOfChunk,
  chunkHeadRange,
  chunkKey,
  journalRange,
  numberOfJournal,
  type StoreKey,
} from "../../storage/index.js";
import { readAll } from "./read-all.js";

interface PartitionLog {
  readonly chunks: (ChunkHead & LogChunk)[];
  readonly damaged: number[];
  readonly tail: JournaledDot[];
}

export class StoredLogs implements StoredJournal {
  readonly records: JournalRecord[] = [];
  readonly damaged: number[] = [];
  last = 0;
  readonly #byPartition = new Map<number, PartitionLog>();

  /** What there is of one partition. It is given away once, so that nobody keeps all of it. */
  take(partition: number): StoredLog {
    const { chunks, damaged, tail } = this.#of(partition);
    this.#byPartition.delete(partition);
    return { chunks, damaged, tail, hasLostEntries: this.damaged.length > 0 || damaged.length > 0 };
  }

  addChunk(key: StoreKey, head: ChunkHead | undefined): void {
    const { number, partition } = addressOfChunk(key);
    const log = this.#of(partition);
    this.#noteNumber(number);
    if (head === undefined) log.damaged.push(number);
    else log.chunks.push({ number, ...head });
  }

  /** Call it in order, and after all chunks were added. */
  addRecord(number: number, dots: readonly LoggedDot[] | undefined): void {
    this.#noteNumber(number);
    if (dots === undefined) this.damaged.push(number);
    else this.records.push({ number, entries: dots.length });
    for (const dot of dots ?? []) {
      const log = this.#of(dot.partition);
      if (!isInChunk(log, number)) log.tail.push({ ...dot, record: number });
    }
  }

  /** No journal gets near the bound. Beyond it the key is damaged, and the numbers that follow could not be told apart. */
  #noteNumber(number: number): void {
    if (number < 2 ** 52) this.last = Math.max(this.last, number);
  }

  #of(partition: number): PartitionLog {
    const known = this.#byPartition.get(partition);
    if (known !== undefined) return known;
    const log = { chunks: [], damaged: [], tail: [] };
    this.#byPartition.set(partition, log);
    return log;
  }
}

/** The first chunk from this record on has what the record has of the partition. If it is damaged, the record is all that is left. */
function isInChunk({ chunks, damaged }: PartitionLog, record: number): boolean {
  const last = chunks.at(-1)?.number ?? 0;
  if (record > last || damaged.length === 0) return record <= last;
  const next = chunks.find(({ number }) => number >= record)?.number ?? last;
  return !damaged.some((number) => number >= record && number < next);
}

/** @param hasHoles the store was repaired, and a chunk may be gone while its head is there */
export function readStoredLogs(
  { log }: Pick<Runtime, "log">,
  store: Store,
  hasHoles: boolean,
  done: (error: Error | undefined, logs: StoredLogs) => void,
): void {
  const logs = new StoredLogs();
  const damaged = new Set<number>();
  const takeHead = (key: StoreKey, record: Buffer): void => {
    const isGone = hasHoles && !hasChunk(store, key);
    const head = isGone ? undefined : openUnlessDamaged(key, record, readChunkHead);
    if (head === undefined) damaged.add(addressOfChunk(key).partition);
    logs.addChunk(key, head);
  };
  const takeRecord = (key: StoreKey, record: Buffer): void => {
    const dots = openUnlessDamaged(key, record, readLoggedDots);
    if (dots === undefined)
      log.error(
        {},
        "a record of the journal is damaged; for a while, retries of earlier writes may get MAYBE_APPLIED",
      );
    logs.addRecord(numberOfJournal(key), dots);
  };
  readAll(store, chunkHeadRange, takeHead, (error) => {
    if (error !== undefined) return done(error, logs);
    // After a repair, these are all partitions.
    if (damaged.size > 0)
      log.error(
        { partitions: [...damaged] },
        "parts of the logs of partitions are damaged or lost; for a while, retries of earlier writes may get MAYBE_APPLIED",
      );
    readAll(store, journalRange, takeRecord, (failure) => done(failure, logs));
  });
}

function hasChunk(store: Store, headKey: StoreKey): boolean {
  const { number, partition } = addressOfChunk(headKey);
  try {
    return store.get(Buffer.from(chunkKey(partition, number), "latin1")) !== undefined;
  } catch (error) {
    // The next read that matters fails, too, and ends the start.
    if (error instanceof StoreError) return false;
    throw error;
  }
}
