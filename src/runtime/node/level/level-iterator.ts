/**
 * Iterators that can tell whether what they gave was right. LevelDB skips a table that it cannot read, as when the process has no more
 * files, and then gives older values or none. `level` asks for such faults only when an iterator ends.
 *
 * The methods reject with what the database throws. Call one at a time.
 */

import type { AbstractIterator, AbstractSnapshot } from "abstract-level";
import type { Entry, KeyRange } from "../../store.js";
import { codeOf } from "../store-files.js";
import { asBuffer, type LevelDatabase } from "./level-database.js";
import { atThisMoment } from "./level-moment.js";

/** How much one trip to LevelDB's thread brings back: enough to make trips rare, little enough to copy in a turn. */
const TRIP_BYTES = 256 * 1024;
/** `level` reserves memory for all entries that a trip asks for. */
const TRIP_ENTRIES = 16 * 1024;
/** `level` takes a limit as a signed number of 32 bits. */
const LIMIT_MAX = 2 ** 31 - 1;
const NO_VALUE = Buffer.alloc(0);

/**
 * Reads the first entries of a range as of now, and rejects if anything was skipped. A scan of a bucket does this for every partition,
 * so it mostly takes one trip to LevelDB's thread: an iterator with a limit ends when it is asked for more.
 */
export async function readFirst(database: LevelDatabase, range: KeyRange, most: number): Promise<Entry[]> {
  const limit = Math.min(most, LIMIT_MAX);
  const iterator = atThisMoment(database, (snapshot) => iteratorOf(database, range, snapshot, { limit }));
  // The public method never asks for more than the limit.
  const read: (count: number, options: object) => Promise<Entry[]> = Reflect.get(iterator, "_nextv").bind(
    iterator,
  );
  Reflect.set(iterator, "_nextv", async (count: number, options: object) => {
    const entries: Entry[] = [];
    // Once the iterator has ended, the empty answer takes no trip. A database in memory ignores the limit here.
    while (entries.length <= count) {
      const part = await read(Math.min(count + 1 - entries.length, TRIP_ENTRIES), options);
      if (part.length === 0) break;
      for (const entry of part) entries.push(entry);
    }
    return entries.slice(0, count);
  });
  try {
    const entries = await iterator.nextv(limit);
    return range.keysOnly === true ? entries.map(([key]) => [key, NO_VALUE]) : entries;
  } finally {
    await iterator.close();
  }
}

/** Reads a range part by part, and is verified at any place. */
export class LevelIterator {
  readonly #iterator: AbstractIterator<LevelDatabase, Buffer, Buffer>;
  readonly #ending = new AbortController();

  /** @param snapshot see `atThisMoment` */
  constructor(database: LevelDatabase, range: KeyRange, snapshot: AbstractSnapshot) {
    this.#iterator = iteratorOf(database, range, snapshot, { signal: this.#ending.signal });
  }

  /** At most so many entries, and none only at the end of the range. */
  next(count: number): Promise<readonly Entry[]> {
    return this.#iterator.nextv(count);
  }

  /** It blocks the thread until LevelDB has passed all deleted keys after this one, also beyond the range. */
  seek(key: Uint8Array): void {
    this.#iterator.seek(asBuffer(key));
  }

  /** Rejects if anything was skipped. Nothing can be read afterwards. */
  async verify(): Promise<void> {
    // A read that is aborted ends the iterator where it stands. `level` begins none once the signal is set, so it is set within the call.
    const read = Reflect.get(this.#iterator, "_nextv");
    Reflect.set(this.#iterator, "_nextv", (...words: readonly unknown[]) => {
      // Without a reason, the signal makes an exception, which costs more than the read.
      this.#ending.abort("verified");
      return Reflect.apply(read, this.#iterator, words);
    });
    await this.#iterator.nextv(1).catch((error: unknown) => {
      if (codeOf(error) !== "LEVEL_ABORTED") throw error;
    });
  }

  /** A read under way ends first. */
  close(): Promise<void> {
    return this.#iterator.close();
  }
}

function iteratorOf(
  database: LevelDatabase,
  { from, keysOnly, reverse, to }: KeyRange,
  snapshot: AbstractSnapshot,
  { limit, signal }: { readonly limit?: number; readonly signal?: AbortSignal },
): AbstractIterator<LevelDatabase, Buffer, Buffer> {
  const options = {
    gte: asBuffer(from),
    lt: asBuffer(to),
    reverse: reverse === true,
    values: keysOnly !== true,
    // Each key comes with an empty value all the same, and an empty text costs much less than an empty buffer.
    valueEncoding: keysOnly === true ? "utf8" : "buffer",
    highWaterMarkBytes: TRIP_BYTES,
    limit,
    signal,
    snapshot,
  };
  return database.iterator(options);
}
