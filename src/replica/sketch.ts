/**
 * A rateless sketch of a set of rows (Yang, Gilad, Alizadeh, "Practical Rateless Set Reconciliation", SIGCOMM 2024). It
 * is a list of coded cells, each the sum of the items that map to it. When two replicas subtract their cells, common
 * items cancel out, and the rest decodes to exactly the items that one of them lacks. That takes about 1.4 cells for
 * each difference, whatever the size of the sets. A longer sketch begins with the cells of a shorter one, so a replica
 * that cannot decode asks for more of the same.
 *
 * An item is in cell 0, and in cell i with probability 1 / (1 + i/2), which makes about eleven of these cells. The sums
 * are exclusive or, so adding and removing are one operation, and their order does not matter.
 *
 * All values are 32-bit halves in typed arrays, because this code runs at every write.
 */
import { CELL_WORDS, type CodedCells } from "../codec/index.js";

/**
 * The number of cells for each partition. They can decode about 270 differences. With 25 bytes a cell, 256 partitions
 * take 2.5 MB, and 0.3 MB more for updates that wait.
 */
export const SKETCH_CELLS = 384;

/** 64 bits of the row's key and 64 of its version, as signed 32-bit halves, the low one first. */
export interface SketchItem {
  k0: number;
  k1: number;
  v0: number;
  v1: number;
}

export function sketchItem(k0: number, k1: number, v0: number, v1: number): SketchItem {
  return { k0, k1, v0, v1 };
}

/** The half of an item that stands for the row's key, as one number. */
export function keyHashOf(item: SketchItem): bigint {
  return joinHalves(item.k0, item.k1);
}

/** The whole item, a row and its version, as one number. */
export function rowVersionOf(item: SketchItem): bigint {
  return (keyHashOf(item) << 64n) | joinHalves(item.v0, item.v1);
}

/** Joins two signed 32-bit halves to one unsigned number. */
export function joinHalves(low: number, high: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

/** The keys for the checksums and for choosing the cells of an item. All nodes of a cluster have the same. */
export interface SketchKey {
  readonly low: number;
  readonly high: number;
}

/**
 * The cells of a partition are seldom in the processor's cache when a write comes, and an item is in eleven of them. So this many updates are
 * noted in a row, and then applied together.
 */
const UPDATES_MAX = 64;
const UPDATE_WORDS = 5;

export class Sketch {
  readonly #key: SketchKey;
  readonly #words: Int32Array;
  /** Modulo 256. Only a difference of one matters, and its sign is still visible. */
  readonly #counts: Uint8Array;
  /** Updates that are not in the cells yet: the words of each item, and its sign. */
  readonly #updates = new Int32Array(UPDATES_MAX * UPDATE_WORDS);
  #updateWords = 0;

  /** @param cells the cells to start with; the sketch takes them over, and the caller must not use them any more */
  constructor(key: SketchKey, cells: CodedCells = emptyCells(SKETCH_CELLS)) {
    this.#key = key;
    this.#words = cells.words;
    this.#counts = cells.counts;
  }

  /** Adds an item, with 1, or removes it, with -1. */
  update({ k0, k1, v0, v1 }: SketchItem, by: 1 | -1): void {
    const updates = this.#updates;
    const at = this.#updateWords;
    updates[at] = k0;
    updates[at + 1] = k1;
    updates[at + 2] = v0;
    updates[at + 3] = v1;
    updates[at + 4] = by;
    this.#updateWords += UPDATE_WORDS;
    if (this.#updateWords === updates.length) this.#applyUpdates();
  }

  /** The sum of the checksums of all items. Two sketches with the same sum hold the same set. */
  get check(): bigint {
    this.#applyUpdates();
    return joinHalves(this.#words[4] ?? 0, this.#words[5] ?? 0);
  }

  /** A copy of the cells `[from, to)`. */
  cells(from = 0, to = SKETCH_CELLS): CodedCells {
    this.#applyUpdates();
    return {
      words: this.#words.slice(from * CELL_WORDS, to * CELL_WORDS),
      counts: this.#counts.slice(from, to),
    };
  }

  equals(other: Sketch): boolean {
    this.#applyUpdates();
    other.#applyUpdates();
    return (
      this.#counts.every((count, at) => count === other.#counts[at]) &&
      this.#words.every((word, at) => word === other.#words[at])
    );
  }

  #applyUpdates(): void {
    const updates = this.#updates;
    const item = sketchItem(0, 0, 0, 0);
    for (let at = 0; at < this.#updateWords; at += UPDATE_WORDS) {
      item.k0 = updates[at] ?? 0;
      item.k1 = updates[at + 1] ?? 0;
      item.v0 = updates[at + 2] ?? 0;
      item.v1 = updates[at + 3] ?? 0;
      applyItem(this.#key, this.#words, this.#counts, item, updates[at + 4] === 1 ? 1 : -1);
    }
    this.#updateWords = 0;
  }
}

export function emptyCells(count: number): CodedCells {
  return { words: new Int32Array(count * CELL_WORDS), counts: new Uint8Array(count) };
}

/** Adds the cells of another set. The result stands for both sets together. Both must have the same number of cells. */
export function addCells(into: CodedCells, cells: CodedCells): void {
  for (let i = 0; i < into.words.length; i++) into.words[i] = (into.words[i] ?? 0) ^ (cells.words[i] ?? 0);
  for (let i = 0; i < into.counts.length; i++)
    into.counts[i] = (into.counts[i] ?? 0) + (cells.counts[i] ?? 0);
}

/**
 * Subtracts the cells of the other side. The result stands for the difference. Both must have the same number of cells.
 */
export function subtractCells(from: CodedCells, cells: CodedCells): void {
  for (let i = 0; i < from.words.length; i++) from.words[i] = (from.words[i] ?? 0) ^ (cells.words[i] ?? 0);
  for (let i = 0; i < from.counts.length; i++)
    from.counts[i] = (from.counts[i] ?? 0) - (cells.counts[i] ?? 0);
}

/** Adds or removes one item in all of its cells. `touched` is called for each of them. */
export function applyItem(
  key: SketchKey,
  words: Int32Array,
  counts: Uint8Array,
  item: SketchItem,
  by: 1 | -1,
  touched?: number[],
): void {
  const { k0, k1, v0, v1 } = item;
  const c0 = scrambled(key.low, k0, k1, v0, v1);
  const c1 = scrambled(key.high, k0, k1, v0, v1);
  let state = c0 ^ Math.imul(c1, 0x27d4eb2f);
  for (let index = 0; index < counts.length;) {
    const at = index * CELL_WORDS;
    words[at] = (words[at] ?? 0) ^ k0;
    words[at + 1] = (words[at + 1] ?? 0) ^ k1;
    words[at + 2] = (words[at + 2] ?? 0) ^ v0;
    words[at + 3] = (words[at + 3] ?? 0) ^ v1;
    words[at + 4] = (words[at + 4] ?? 0) ^ c0;
    words[at + 5] = (words[at + 5] ?? 0) ^ c1;
    counts[index] = (counts[index] ?? 0) + by;
    touched?.push(index);
    state = (state + 0x9e3779b9) | 0;
    index = nextIndex(index, ((mixed(state) >>> 0) + 0.5) / 2 ** 32);
  }
}

/** Whether the words at `at` are a single item with its checksum. */
export function isItem(key: SketchKey, words: Int32Array, at: number): boolean {
  const [k0 = 0, k1 = 0, v0 = 0, v1 = 0] = [words[at], words[at + 1], words[at + 2], words[at + 3]];
  return (
    words[at + 4] === scrambled(key.low, k0, k1, v0, v1) &&
    words[at + 5] === scrambled(key.high, k0, k1, v0, v1)
  );
}

/**
 * The next cell of an item that is in cell i, for a uniform 0 < u < 1. The item is in none of the next x cells with the
 * probability Π (1 - 1 / (1 + (i + k)/2)) over k = 1..x, which telescopes to (i + 1)(i + 2) / ((i + x + 1)(i + x + 2)).
 * The result is the least x that brings this below u. Square roots and divisions are exact, so all nodes agree.
 */
function nextIndex(i: number, u: number): number {
  return Math.ceil(Math.sqrt(((i + 1) * (i + 2)) / u + 0.25) - 1.5) | 0;
}

/** 32 bits of a keyed hash of an item. The mixing steps and constants are those of MurmurHash3 (Appleby). */
function scrambled(seed: number, k0: number, k1: number, v0: number, v1: number): number {
  let h = round(seed, k0);
  h = round(h, k1);
  h = round(h, v0);
  return mixed(round(h, v1));
}

function round(h: number, word: number): number {
  const k = Math.imul(word, 0xcc9e2d51);
  const x = h ^ Math.imul((k << 15) | (k >>> 17), 0x1b873593);
  return (Math.imul((x << 13) | (x >>> 19), 5) + 0xe6546b64) | 0;
}

function mixed(word: number): number {
  let h = word ^ (word >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
