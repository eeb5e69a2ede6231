/**
 * One batch of the group commit: its writes by key, and the tasks that wait for it.
 *
 * The rows of a copy come as whole pages, and hardly anybody reads them before they are durable. So a page stays packed until somebody
 * asks for a row of its partition. Only then does each of its rows become a write of its own.
 */
import type { StoredEntries } from "../codec/index.js";
import type { Change, Changes } from "../runtime/index.js";
import { hashOfKey } from "./key-hash.js";
import { PlaceIndex } from "./place-index.js";
import { isRow, isRowOf, partitionOfKey, rowRange, type StoreKey, type StoreKeyRange } from "./store-keys.js";

interface Write extends Change {
  readonly key: StoreKey;
  value: Buffer | undefined;
  readonly before: Buffer | undefined;
  /** Where the cache had the value from before. Undefined if nobody has read the key, which then need not be in the cache. */
  readonly place: number | undefined;
}

/** Up to so many writes are searched one by one. */
const UNINDEXED_MAX = 8;

export class Batch implements Changes {
  /** The tasks of `whenUnderWay`, `firstWhenDurable` and `whenDurable`. */
  readonly sending: (() => void)[] = [];
  readonly first: (() => void)[] = [];
  readonly waiting: (() => void)[] = [];
  /** Of keys and values, with those from before. */
  bytes = 0;
  /** All writes but those of packed pages. */
  readonly writes: Write[] = [];
  /**
   * The place of each write in that list. It is no `Map`, because V8 enters every string that a `Map` is asked for into its table of all
   * strings, in the old generation.
   */
  #index: PlaceIndex | undefined;
  readonly #seed: number;
  /** By partition. No row of such a partition is among the writes. Undefined until the first page comes. */
  #pages: Map<number, StoredEntries> | undefined;

  /** @param seed see `hashOfKey` */
  constructor(seed = 0) {
    this.#seed = seed;
  }

  get isEmpty(): boolean {
    return this.writes.length === 0 && this.#pages === undefined;
  }

  get packedPartitions(): Iterable<number> {
    return this.#pages?.keys() ?? [];
  }

  writeOf(key: StoreKey): Write | undefined {
    if (this.#pages !== undefined && isRow(key)) this.#unpack(partitionOfKey(key));
    if (this.#index !== undefined) return this.#indexedWriteOf(key, this.#index);
    for (const write of this.writes) if (write.key === key) return write;
    return undefined;
  }

  /** The keys that the batch changes in a range, and maybe others. */
  keysFor({ from, to }: StoreKeyRange): Iterable<StoreKey> {
    for (const partition of this.packedPartitions) {
      const rows = rowRange(partition);
      if (from < rows.to && rows.from < to) this.#unpack(partition);
    }
    return this.writes.map(({ key }) => key);
  }

  /** `writeOf` has found no write of the key. */
  add(write: Write): void {
    this.#index?.add(hashOfKey(write.key, this.#seed), this.writes.length);
    this.writes.push(write);
    if (this.writes.length > UNINDEXED_MAX) this.#index ??= this.#indexOfAll();
    this.bytes += write.key.length + sizeOf(write.before) + sizeOf(write.value);
  }

  /** Another value takes the place of one that was to be written. */
  replace(write: Write, value: Buffer | undefined): void {
    this.bytes += sizeOf(value) - sizeOf(write.value);
    write.value = value;
  }

  /** See `GroupCommit`. */
  put(key: StoreKey, value: Buffer | undefined): void {
    const write = this.writeOf(key);
    if (write !== undefined) this.replace(write, value);
    else this.add({ key, value, before: undefined, place: undefined });
  }

  /** See `GroupCommit`. */
  putRows(partition: number, rows: StoredEntries): void {
    if (this.#pages?.has(partition) === true || this.writes.some(({ key }) => isRowOf(partition, key)))
      return this.#putEach(rows);
    this.#pages ??= new Map();
    this.#pages.set(partition, rows);
    this.bytes += rows.bytes.length;
  }

  forEach(take: (change: Change) => void): void {
    for (const write of this.writes) take(write);
    for (const rows of this.#pages?.values() ?? []) rows.eachAsBytes((key, value) => take({ key, value }));
  }

  #indexedWriteOf(key: StoreKey, index: PlaceIndex): Write | undefined {
    const hash = hashOfKey(key, this.#seed);
    for (let slot = index.find(hash); slot >= 0; slot = index.find(hash, slot)) {
      const write = this.writes[index.placeAt(slot)];
      if (write?.key === key) return write;
    }
    return undefined;
  }

  #indexOfAll(): PlaceIndex {
    const index = new PlaceIndex();
    for (const [place, { key }] of this.writes.entries()) index.add(hashOfKey(key, this.#seed), place);
    return index;
  }

  #unpack(partition: number): void {
    const rows = this.#pages?.get(partition);
    if (rows === undefined) return;
    this.#pages?.delete(partition);
    this.bytes -= rows.bytes.length;
    this.#putEach(rows);
  }

  #putEach(rows: StoredEntries): void {
    rows.each((key, record) => this.put(key as StoreKey, record));
  }
}

function sizeOf(value: Buffer | undefined): number {
  return value?.length ?? 0;
}
