/**
 * An iterator that can tell whether what it gave was right. LevelDB skips a table that it cannot read, as when the process has no more
 * files, and then gives older values or none. `level` asks for such faults only when an iterator ends.
 *
 * The methods reject with what the database throws. Call one at a time.
 */
import type { AbstractIterator, AbstractSnapshot } from "abstract-level";
import type { Entry, KeyRange } from "../../store.js";
import { asBuffer, type LevelDatabase } from "./level-database.js";

/** How much one trip to LevelDB's thread brings back: enough to make trips rare, little enough to copy in a turn. */
const TRIP_BYTES = 256 * 1024;

export class LevelIterator {
  readonly #iterator: AbstractIterator<LevelDatabase, Buffer, Buffer>;
  readonly #ending = new AbortController();

  /** @param snapshot see `atThisMoment` */
  constructor(
    database: LevelDatabase,
    { from, keysOnly, reverse, to }: KeyRange,
    snapshot: AbstractSnapshot,
  ) {
    const options = {
      gte: asBuffer(from),
      lt: asBuffer(to),
      reverse: reverse === true,
      values: keysOnly !== true,
      highWaterMarkBytes: TRIP_BYTES,
      signal: this.#ending.signal,
      snapshot,
    };
    this.#iterator = database.iterator(options);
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
      if (!(error instanceof Error && "code" in error && error.code === "LEVEL_ABORTED")) throw error;
    });
  }

  /** A read under way ends first. */
  close(): Promise<void> {
    return this.#iterator.close();
  }
}
