/**
 * A cache of durable records by key, bounded in bytes. The least recently used records are dropped first. It also
 * remembers that a key is absent, because the first write of a new key has to know that. `RowLists` keeps its entries here, too.
 *
 * Keys and records lie one after the other in slabs, like a log. A record that is used again moves to the end, unless it is in
 * the younger half. When there is no room, the oldest slab is dropped with all records that were not moved out of it. A
 * buffer, a string and an object for each record would take three times the memory and cause most of a node's garbage collection.
 * A dropped slab becomes the next new one, so records are handed out as copies. V8 would free dropped slabs only when they had piled
 * up to 64 MiB.
 *
 *     slabs  [oldest ····|········|········|···newest    ]
 *                     dropped next         moved to ──▶ end
 *
 *     entry  hash of the key (4 bytes) | its length (4) | length of the record (4) | key | record
 */
import { written } from "../codec/index.js";
import { hashOfKey } from "./key-hash.js";
import { PlaceIndex } from "./place-index.js";
import { partitionOfKey, type StoreKey, type StoreKeyRange } from "./store-keys.js";

/** What an entry takes in the index at most: a slot has 16 bytes, and a table is at least a quarter full. */
const INDEX_BYTES = 64;
/** A slab takes at most this fraction of the cache, and its entries the same again in the index. */
const PARTS = 32;
const SLAB_BYTES_MAX = 1024 * 1024;
const KEY_LENGTH_AT = 4;
const RECORD_LENGTH_AT = 8;
const HEAD_BYTES = 12;
/** A key begins with its kind and its partition. */
const PREFIX_LENGTH = 3;
const ABSENT = -1;
/** The place of no entry. */
export const NOWHERE = -1;

/** Some of its entries may have been moved to another slab or deleted. */
class Slab {
  readonly bytes: Buffer;
  /** The same bytes. Through a `DataView`, V8 reads a number with one instruction. */
  readonly #numbers: DataView;
  readonly #memory: ArrayBufferLike;
  usedBytes = 0;
  indexBytes = 0;

  /** @param bytes with memory of their own */
  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.#memory = bytes.buffer;
    this.#numbers = new DataView(this.#memory);
  }

  /** Returns where the entry begins. */
  append(hash: number, key: StoreKey, record: Buffer | undefined): number {
    const { bytes, usedBytes: start } = this;
    this.#numbers.setInt32(start, hash, true);
    this.#numbers.setInt32(start + KEY_LENGTH_AT, key.length, true);
    this.#numbers.setInt32(start + RECORD_LENGTH_AT, record?.length ?? ABSENT, true);
    for (let at = 0; at < key.length; at++) bytes[start + HEAD_BYTES + at] = key.charCodeAt(at);
    if (record !== undefined) bytes.set(record, start + HEAD_BYTES + key.length);
    this.usedBytes = this.endOf(start);
    this.indexBytes += INDEX_BYTES;
    return start;
  }

  hashAt(start: number): number {
    return this.#numbers.getInt32(start, true);
  }

  keyAt(start: number): StoreKey {
    return this.bytes.toString("latin1", start + HEAD_BYTES, this.#recordStart(start)) as StoreKey;
  }

  hasKeyAt(start: number, key: StoreKey): boolean {
    const { bytes } = this;
    if (this.#numbers.getInt32(start + KEY_LENGTH_AT, true) !== key.length) return false;
    for (let at = 0; at < key.length; at++)
      if (bytes[start + HEAD_BYTES + at] !== key.charCodeAt(at)) return false;
    return true;
  }

  recordAt(start: number): Buffer | undefined {
    const length = this.#numbers.getInt32(start + RECORD_LENGTH_AT, true);
    if (length === ABSENT) return undefined;
    const record = new Uint8Array(this.#memory, this.#recordStart(start), length);
    return written((writer) => writer.raw(record), length);
  }

  /** Replaces the record of an entry by one of the same length. Returns false if it has another length. */
  overwrite(start: number, record: Buffer): boolean {
    if (this.#numbers.getInt32(start + RECORD_LENGTH_AT, true) !== record.length) return false;
    this.bytes.set(record, this.#recordStart(start));
    return true;
  }

  endOf(start: number): number {
    return this.#recordStart(start) + Math.max(0, this.#numbers.getInt32(start + RECORD_LENGTH_AT, true));
  }

  #recordStart(start: number): number {
    return start + HEAD_BYTES + this.#numbers.getInt32(start + KEY_LENGTH_AT, true);
  }
}

export class RowCache {
  readonly bytesMax: number;
  readonly #slabBytes: number;
  readonly #seed: number;
  /**
   * The place of each entry, counted from the first byte of the first slab that ever existed, by partition. One index of all
   * would hold up requests each time that it grows, and whenever a partition leaves.
   */
  readonly #indexes = new Map<number, PlaceIndex>();
  readonly #slabs: Slab[] = [];
  /** The memory of the slab that was dropped last, until a new one takes it. */
  #spare: Buffer | undefined;
  /** How many slabs were dropped. */
  #gone = 0;
  #bytes = 0;
  /** Where the entry is that was found or set last. No place is ever given to another key. */
  lastPlace = NOWHERE;

  /** @param seed see `hashOfKey` */
  constructor(bytesMax: number, seed = 0) {
    this.bytesMax = bytesMax;
    this.#slabBytes = Math.min(SLAB_BYTES_MAX, Math.floor(bytesMax / PARTS));
    this.#seed = seed;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns a copy of the record, `undefined` if the key is known to be absent, or `"unknown"`. */
  get(key: StoreKey): Buffer | undefined | "unknown" {
    const index = this.#indexOf(key);
    const slot = this.#slotOf(index, key);
    if (slot < 0) return "unknown";
    const place = index.placeAt(slot);
    this.lastPlace = place;
    const age = this.#ageOf(place);
    const record = this.#slabs[age]?.recordAt(this.#startOf(place));
    if (age < this.#slabs.length >> 1) this.set(key, record);
    return record;
  }

  /**
   * Does not keep a record that is too large for a slab.
   *
   * @param known where the key's entry was when it was read. Most records are replaced by ones of the same length, which takes no search
   *   and no room
   */
  set(key: StoreKey, record: Buffer | undefined, known = NOWHERE): void {
    this.lastPlace = NOWHERE;
    if (known !== NOWHERE && record !== undefined && this.#overwrite(key, record, known)) return;
    const length = HEAD_BYTES + key.length + (record?.length ?? 0);
    if (Math.max(length, INDEX_BYTES) > this.#slabBytes) return this.delete(key);
    const index = this.#indexOf(key);
    const hash = hashOfKey(key, this.#seed);
    const slot = this.#slotOf(index, key, hash);
    const start = this.#slabWith(length).append(hash, key, record);
    const place = (this.#gone + this.#slabs.length - 1) * this.#slabBytes + start;
    if (slot < 0) index.add(hash, place);
    else index.move(slot, place);
    this.lastPlace = place;
    this.#bytes += INDEX_BYTES;
    while (this.#bytes > this.bytesMax) this.#dropOldest();
  }

  /** Whether the cache knows the record of a key, or that there is none. This does not count as a use. */
  has(key: StoreKey): boolean {
    const index = this.#indexes.get(partitionOfKey(key));
    return index !== undefined && this.#slotOf(index, key) >= 0;
  }

  /** Corrects the record of a key if the cache has one. */
  refresh(key: StoreKey, record: Buffer | undefined): void {
    if (this.has(key)) this.set(key, record);
  }

  /** Forgets all keys of a range. It is usually a whole partition. */
  forget({ from, to }: StoreKeyRange): void {
    const isWhole = from.length === PREFIX_LENGTH && partitionOfKey(to) === partitionOfKey(from) + 1;
    if (isWhole) return void this.#indexes.delete(partitionOfKey(from));
    for (const index of this.#indexes.values())
      for (const place of index.places()) {
        const key = this.#slabs[this.#ageOf(place)]?.keyAt(this.#startOf(place));
        if (key !== undefined && key >= from && key < to) this.delete(key);
      }
  }

  /** The memory is freed with the slab. */
  delete(key: StoreKey): void {
    const index = this.#indexOf(key);
    const slot = this.#slotOf(index, key);
    if (slot >= 0) index.delete(slot);
  }

  /** Returns false if the entry has moved or is gone, or if the record does not fit. */
  #overwrite(key: StoreKey, record: Buffer, place: number): boolean {
    const slab = this.#slabs[this.#ageOf(place)];
    if (slab === undefined) return false;
    const start = this.#startOf(place);
    return this.#indexOf(key).slotWith(slab.hashAt(start), place) >= 0 && slab.overwrite(start, record);
  }

  /** That of the key's partition. */
  #indexOf(key: StoreKey): PlaceIndex {
    const known = this.#indexes.get(partitionOfKey(key));
    if (known !== undefined) return known;
    const index = new PlaceIndex();
    this.#indexes.set(partitionOfKey(key), index);
    return index;
  }

  /** It is -1 if the cache does not have the key. */
  #slotOf(index: PlaceIndex, key: StoreKey, hash = hashOfKey(key, this.#seed)): number {
    for (let slot = index.find(hash); slot >= 0; slot = index.find(hash, slot)) {
      const place = index.placeAt(slot);
      if (this.#slabs[this.#ageOf(place)]?.hasKeyAt(this.#startOf(place), key) === true) return slot;
    }
    return -1;
  }

  /** Which of the slabs has the place, counted from the oldest one. */
  #ageOf(place: number): number {
    return Math.floor(place / this.#slabBytes) - this.#gone;
  }

  #startOf(place: number): number {
    return place - Math.floor(place / this.#slabBytes) * this.#slabBytes;
  }

  /**
   * The last slab, or a new one if the entry does not fit. Its bytes and its share of the index are both limited, so a single slab
   * never exceeds the bound of the cache.
   */
  #slabWith(length: number): Slab {
    const last = this.#slabs.at(-1);
    if (
      last !== undefined &&
      last.usedBytes + length <= this.#slabBytes &&
      last.indexBytes + INDEX_BYTES <= this.#slabBytes
    )
      return last;
    const slab = new Slab(this.#spare ?? Buffer.allocUnsafeSlow(this.#slabBytes));
    this.#spare = undefined;
    this.#slabs.push(slab);
    this.#bytes += this.#slabBytes;
    return slab;
  }

  #dropOldest(): void {
    const slab = this.#slabs.shift();
    if (slab === undefined) return;
    const firstPlace = this.#gone++ * this.#slabBytes;
    for (let start = 0; start < slab.usedBytes; start = slab.endOf(start)) {
      const index = this.#indexOf(slab.keyAt(start));
      const slot = index.slotWith(slab.hashAt(start), firstPlace + start);
      if (slot >= 0) index.delete(slot);
    }
    this.#bytes -= this.#slabBytes + slab.indexBytes;
    this.#spare = slab.bytes;
  }
}
