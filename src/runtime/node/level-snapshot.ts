/**
 * A snapshot of a LevelDB database. Its reads leave LevelDB's cache of blocks alone: they come by every row once, and would
 * push out what live requests read again and again.
 */
import type { AbstractIterator, AbstractSnapshot } from "abstract-level";
import { NO_PAGE, pageOf } from "../page-entries.js";
import {
  type Entry,
  type KeyRange,
  type Page,
  type PageLimits,
  StoreError,
  type StoreSnapshot,
} from "../store.js";
import { asBuffer, type LevelDatabase } from "./level-database.js";

/** A scan whose range may have more. Its iterator stands behind the entry that it gave last. */
interface PausedScan {
  readonly iterator: AbstractIterator<LevelDatabase, Buffer, Buffer>;
  readonly last: Buffer;
  readonly to: Uint8Array;
  readonly bytes: number;
}

/** What the store knows of its database. */
interface SnapshotOwner {
  /** Why nothing is read any more. */
  readonly refusal: StoreError | undefined;
  /** A read failed with this. */
  failed(error: unknown): StoreError;
}

export class LevelSnapshot implements StoreSnapshot {
  readonly #database: LevelDatabase;
  readonly #snapshot: AbstractSnapshot;
  readonly #owner: SnapshotOwner;
  #isOpen = true;
  /**
   * The next page usually follows the last one, and then its iterator goes on. To find the place again would cost time, and
   * each iterator keeps its last page outside of the heap until it is collected.
   */
  #paused: PausedScan | undefined;

  /** Throws what the database throws. */
  constructor(database: LevelDatabase, owner: SnapshotOwner) {
    this.#database = database;
    this.#snapshot = database.snapshot();
    this.#owner = owner;
  }

  get(key: Uint8Array): Buffer | undefined {
    this.#assertOpen();
    try {
      return this.#database.getSync(asBuffer(key), { snapshot: this.#snapshot });
    } catch (error) {
      throw this.#owner.failed(error);
    }
  }

  scan(range: KeyRange, most: PageLimits, done: (error: StoreError | undefined, page: Page) => void): void {
    this.#scan(range, most).then(
      (page) => done(undefined, page),
      (error: unknown) => done(this.#owner.failed(error), NO_PAGE),
    );
  }

  close(): void {
    this.#isOpen = false;
    this.#takePaused()
      ?.iterator.close()
      .catch(() => undefined);
    // LevelDB only forgets it, and has nothing to say about that. Reads under way end first.
    this.#snapshot.close().catch(() => undefined);
  }

  async #scan(range: KeyRange, most: PageLimits): Promise<Page> {
    this.#assertOpen();
    if (Buffer.compare(range.from, range.to) >= 0) return NO_PAGE;
    const paused = this.#takePaused();
    const isNext = paused !== undefined && follows(paused, range, most);
    if (!isNext && paused !== undefined) {
      await paused.iterator.close();
      this.#assertOpen();
    }
    const iterator = isNext ? paused.iterator : this.#iterator(range, most);
    let last: Buffer | undefined;
    try {
      const entries: readonly Entry[] = await iterator.nextv(most.entries);
      const page = pageOf(entries, most);
      // Entries that the page leaves out would be missing in the next one.
      if (!page.isLast && page.entries.length === entries.length) last = entries.at(-1)?.[0];
      return page;
    } finally {
      // A scan that ran at the same time may have paused by now.
      const mayPause = range.reverse !== true && this.#isOpen && this.#paused === undefined;
      if (last === undefined || !mayPause) await iterator.close();
      else this.#paused = { iterator, last, to: range.to, bytes: most.bytes };
    }
  }

  #iterator({ from, reverse, to }: KeyRange, most: PageLimits): PausedScan["iterator"] {
    const options = {
      gte: asBuffer(from),
      lt: asBuffer(to),
      reverse: reverse === true,
      highWaterMarkBytes: most.bytes,
      snapshot: this.#snapshot,
    };
    return this.#database.iterator(options);
  }

  #takePaused(): PausedScan | undefined {
    const paused = this.#paused;
    this.#paused = undefined;
    return paused;
  }

  #assertOpen(): void {
    if (this.#owner.refusal !== undefined) throw this.#owner.refusal;
    if (!this.#isOpen) throw new StoreError("CLOSED", "the snapshot is closed");
  }
}

/** Whether the range is what the scan has left: it begins with the first key after its last one. */
function follows(
  { bytes, last, to }: PausedScan,
  { from, reverse, to: end }: KeyRange,
  most: PageLimits,
): boolean {
  return (
    reverse !== true &&
    bytes === most.bytes &&
    from.length === last.length + 1 &&
    from[last.length] === 0 &&
    last.equals(from.subarray(0, last.length)) &&
    Buffer.compare(to, end) === 0
  );
}
