/**
 * One range of a snapshot, read by one iterator that lives as long as the snapshot. The iterator leaves LevelDB's cache of blocks alone: it
 * comes by every row once, and would push out what live requests read again and again.
 *
 * The methods reject with what the database throws. Call one at a time.
 */
import type { AbstractSnapshot } from "abstract-level";
import type { Entry, KeyRange, Page, PageLimits } from "../../store.js";
import type { LevelDatabase } from "./level-database.js";
import { LevelIterator } from "./level-iterator.js";

/** Keys that are asked for one by one often lie close together, and a trip to LevelDB's thread costs about as much as so many entries. */
const READ_AHEAD = 32;

const ZERO = Buffer.of(0);

export class LevelRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly #iterator: LevelIterator;
  /** All entries from `#position` on that the iterator has passed. */
  #ahead: readonly Entry[] = [];
  #position: Uint8Array;
  #isAtEnd = false;

  constructor(database: LevelDatabase, { from, to }: KeyRange, snapshot: AbstractSnapshot) {
    this.from = from;
    this.to = to;
    this.#position = from;
    this.#iterator = new LevelIterator(database, { from, to }, snapshot);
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
      if (!this.#isDrained) return { entries, isLast: true };
    }
  }

  /** See `StoreSnapshot`. */
  verify(): Promise<void> {
    return this.#iterator.verify();
  }

  /** A read under way ends first. */
  close(): Promise<void> {
    this.#ahead = [];
    return this.#iterator.close();
  }

  get #isDrained(): boolean {
    return this.#ahead.length === 0 && !this.#isAtEnd;
  }

  async #fill(count: number): Promise<void> {
    this.#ahead = await this.#iterator.next(count);
    this.#isAtEnd = this.#ahead.length === 0;
  }

  #pass(count: number): void {
    const last = this.#ahead[count - 1];
    if (last === undefined) return;
    this.#position = Buffer.concat([last[0], ZERO]);
    this.#ahead = this.#ahead.slice(count);
  }

  /** A seek can block for long, so it is left out wherever the entries that were read ahead tell enough. */
  #moveTo(key: Uint8Array): void {
    const order = Buffer.compare(key, this.#position);
    if (order === 0) return;
    this.#position = key;
    this.#ahead = order > 0 ? this.#ahead.slice(countBelow(this.#ahead, key)) : [];
    if (order > 0 && !this.#isDrained) return;
    this.#isAtEnd = false;
    this.#iterator.seek(key);
  }
}

/** How many of the entries, which are in order, lie below the key. */
function countBelow(entries: readonly Entry[], key: Uint8Array): number {
  if ((entries.at(-1)?.[0].compare(key) ?? -1) < 0) return entries.length;
  return entries.findIndex(([each]) => each.compare(key) >= 0);
}
