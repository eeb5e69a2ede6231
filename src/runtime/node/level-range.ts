/**
 * One range of a snapshot, read by one iterator that lives as long as the snapshot. The iterator leaves LevelDB's cache of blocks alone: it
 * comes by every row once, and would push out what live requests read again and again.
 *
 * The methods reject with what the database throws. Call one at a time.
 */
import type { AbstractIterator, AbstractSnapshot } from "abstract-level";
import type { Entry, KeyRange, Page, PageLimits } from "../store.js";
import { asBuffer, type LevelDatabase } from "./level-database.js";

/** How much one trip to LevelDB's thread brings back. */
const TRIP_BYTES = 256 * 1024;
/** Keys that are asked for one by one often lie close together, and a trip costs about as much as so many entries. */
const READ_AHEAD = 32;

const ZERO = Buffer.of(0);
const HIGHEST = Buffer.alloc(16, 0xff);

export class LevelRange {
  readonly from: Buffer;
  readonly to: Buffer;
  readonly #iterator: AbstractIterator<LevelDatabase, Buffer, Buffer>;
  /** All entries from `#position` on that the iterator has passed. */
  #ahead: readonly Entry[] = [];
  #position: Uint8Array;
  /** The iterator has reached the end of the range, and has found no fault. */
  #isAtEnd = false;

  constructor(database: LevelDatabase, { from, to }: KeyRange, snapshot: AbstractSnapshot) {
    this.from = asBuffer(from);
    this.to = asBuffer(to);
    this.#position = from;
    const options = { gte: this.from, lt: this.to, highWaterMarkBytes: TRIP_BYTES, snapshot };
    this.#iterator = database.iterator(options);
  }

  /** See `StoreSnapshot`. */
  async read(keys: readonly Uint8Array[], bytesMax: number): Promise<(Buffer | undefined)[]> {
    const values: (Buffer | undefined)[] = [];
    let bytes = 0;
    for (const key of keys) {
      this.#moveTo(key);
      if (this.#isDrained) await this.#fill(READ_AHEAD);
      const [next] = this.#ahead;
      const value = next?.[0].equals(key) === true ? next[1] : undefined;
      values.push(value);
      if (value !== undefined) this.#pass(1);
      bytes += value?.length ?? 0;
      if (bytes >= bytesMax) break;
    }
    await this.#checkForFaults();
    return values;
  }

  /** See `StoreSnapshot`. */
  async scan({ from, to }: KeyRange, most: PageLimits): Promise<Page> {
    const entries: Entry[] = [];
    let bytes = 0;
    this.#moveTo(from);
    for (;;) {
      if (this.#isDrained) await this.#fill(most.entries - entries.length);
      const within = countBelow(this.#ahead, to);
      let taken = 0;
      for (const entry of this.#ahead) {
        if (taken === within || bytes >= most.bytes || entries.length >= most.entries) break;
        entries.push(entry);
        bytes += entry[0].length + entry[1].length;
        taken++;
      }
      this.#pass(taken);
      if (bytes >= most.bytes || entries.length >= most.entries) return { entries, isLast: false };
      if (this.#isDrained) continue;
      await this.#checkForFaults();
      return { entries, isLast: true };
    }
  }

  /** A read under way ends first. */
  close(): void {
    this.#ahead = [];
    this.#iterator.close().catch(() => undefined);
  }

  get #isDrained(): boolean {
    return this.#ahead.length === 0 && !this.#isAtEnd;
  }

  async #fill(count: number): Promise<void> {
    this.#ahead = await this.#iterator.nextv(count);
    this.#isAtEnd = this.#ahead.length === 0;
  }

  #pass(count: number): void {
    const last = this.#ahead[count - 1];
    if (last === undefined) return;
    this.#position = Buffer.concat([last[0], ZERO]);
    this.#ahead = this.#ahead.slice(count);
  }

  /** A seek blocks the thread until LevelDB has passed all deleted keys after this one, so it is left out wherever that is possible. */
  #moveTo(key: Uint8Array): void {
    const order = Buffer.compare(key, this.#position);
    if (order === 0) return;
    this.#position = key;
    this.#ahead = order > 0 ? this.#ahead.slice(countBelow(this.#ahead, key)) : [];
    if (order > 0 && !this.#isDrained) return;
    this.#isAtEnd = false;
    this.#iterator.seek(asBuffer(key));
  }

  /** An iterator skips a table that it cannot read, and says so only at the end of its range. Until then, what it gave may be wrong. */
  async #checkForFaults(): Promise<void> {
    if (this.#isAtEnd) return;
    const nearEnd = shortlyBefore(this.to);
    if (nearEnd.compare(this.#position) > 0) this.#moveTo(nearEnd);
    while (!this.#isAtEnd) {
      this.#pass(this.#ahead.length);
      await this.#fill(READ_AHEAD);
    }
  }
}

/** How many of the entries, which are in order, lie below the key. */
function countBelow(entries: readonly Entry[], key: Uint8Array): number {
  if ((entries.at(-1)?.[0].compare(key) ?? -1) < 0) return entries.length;
  return entries.findIndex(([each]) => each.compare(key) >= 0);
}

/** A lower key, such that hardly any lies between the two. */
function shortlyBefore(key: Buffer): Buffer {
  const [start, last = 0] = [key.subarray(0, -1), key.at(-1)];
  return last === 0 ? start : Buffer.concat([start, Buffer.of(last - 1), HIGHEST]);
}
