/** Hashes with xxHash64: strings of code units below 256, and digests of rows and clocks. */
import xxhash from "xxhash-wasm";
import type { VersionVector } from "../causality/index.js";
import type { LiveDot } from "../crdt/index.js";
import { ByteWriter, LOW_HALF, withScratch } from "./bytes.js";
import { writeLive, writeVector } from "./causal.js";
import type { StoredEntry } from "./stored-entries.js";

const { h64Raw } = await xxhash();

export function hash64(text: string): bigint {
  // The memory of a keyed hash never shrinks.
  return text.length < KEPT_VIEWS ? UNKEYED.ofKey(text) : h64Raw(Buffer.from(text, "latin1"));
}

/**
 * Identifies a cluster in the tokens that its clients hold. Without it, a token of another cluster would be accepted,
 * because dots and positions are plain numbers that exist in every cluster. 32 bits keep tokens short.
 */
export function clusterFingerprint(clusterId: string): number {
  return Number(hash64(clusterId) & 0xffff_ffffn);
}

/**
 * A digest of a row's live dots and values, tombstones included. Replicas that would answer a read alike have equal
 * digests, because dots are in order and each payload has only one encoding.
 */
export function rowDigest(rowKey: string, live: readonly LiveDot[]): bigint {
  return digestOf((writer) => {
    writer.latin1(rowKey);
    writeLive(writer, live);
  });
}

/** A digest of the bytes that a function writes. */
export function digestOf(write: (writer: ByteWriter) => void): bigint {
  return withScratch((writer) => {
    write(writer);
    return h64Raw(writer.view());
  });
}

/**
 * A digest of a row's record, and 0 if there is none. Two replicas with equal records show the same. The record need not be checked:
 * whoever has an undamaged one with this digest knows that this one is undamaged, too.
 */
export function recordDigest(record: Uint8Array | undefined): bigint {
  return record === undefined ? 0n : h64Raw(record);
}

/** A digest of a record together with its key. */
export function entryDigest([key, record]: StoredEntry): bigint {
  return h64Raw(record, h64Raw(key));
}

/** A digest of several clocks. It is equal if the clocks are equal and in the same order. */
export function clocksDigest(clocks: readonly VersionVector[]): bigint {
  const writer = new ByteWriter(256);
  for (const clock of clocks) writeVector(writer, clock);
  return h64Raw(writer.take());
}

/** So many views of the beginning of its bytes a hash keeps at most. */
const KEPT_VIEWS = 1_024;
/** Longer values are hashed by themselves first, which saves a copy. */
const INLINE_BYTES_MAX = 512;
/**
 * The bytes of a dot without its value: 8 each for actor, counter, stamp and expiry; then flags, encoding and length.
 */
const DOT_HEAD_BYTES = 38;

/**
 * Computes keyed 64-bit hashes. The result is in `low` and `high`, as signed 32-bit halves. Every write needs such
 * hashes, and to create a buffer for each, or to split a bigint, would take longer than hashing.
 */
export class KeyedHash {
  readonly #seed: bigint;
  readonly #whole = new BigUint64Array(1);
  readonly #halves = new Int32Array(this.#whole.buffer);
  // This is no Buffer, because creating a view of a part of one takes longer than hashing it.
  #bytes = new Uint8Array(1024);
  #view = new DataView(this.#bytes.buffer);
  /** The first n bytes of them, as far as such a view was needed. */
  #beginnings: Uint8Array[] = [];

  constructor(seed: bigint) {
    this.#seed = seed;
  }

  get low(): number {
    return this.#halves[LOW_HALF] ?? 0;
  }

  get high(): number {
    return this.#halves[1 - LOW_HALF] ?? 0;
  }

  /** Hashes a string of code units below 256, and returns the whole hash, too. */
  ofKey(text: string): bigint {
    this.#reserve(text.length);
    const bytes = this.#bytes;
    for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
    return this.#finish(text.length);
  }

  /** Hashes live dots and their values. Like `rowDigest`, it is equal on replicas that would answer alike. */
  ofLive(live: readonly LiveDot[]): void {
    let length = 0;
    for (const dot of live) {
      const { data, encoding, expiresAtMs, hlc, isTombstone } = dot.payload;
      this.#reserve(length + DOT_HEAD_BYTES + INLINE_BYTES_MAX);
      const view = this.#view;
      view.setFloat64(length, dot.actor);
      view.setFloat64(length + 8, dot.counter);
      view.setBigUint64(length + 16, hlc);
      view.setFloat64(length + 24, expiresAtMs);
      view.setUint8(length + 32, isTombstone ? 1 : 0);
      view.setUint8(length + 33, encoding);
      view.setUint32(length + 34, data.length);
      length += DOT_HEAD_BYTES;
      if (data.length > INLINE_BYTES_MAX) {
        view.setBigUint64(length, h64Raw(data, this.#seed));
        length += 8;
      } else {
        this.#bytes.set(data, length);
        length += data.length;
      }
    }
    this.#finish(length);
  }

  #finish(length: number): bigint {
    let beginning = this.#beginnings[length];
    if (beginning === undefined) {
      beginning = this.#bytes.subarray(0, length);
      if (length < KEPT_VIEWS) this.#beginnings[length] = beginning;
    }
    const hash = h64Raw(beginning, this.#seed);
    this.#whole[0] = hash;
    return hash;
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#bytes.length) return;
    const larger = new Uint8Array(bytes * 2);
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
    this.#beginnings = [];
  }
}

const UNKEYED = new KeyedHash(0n);
