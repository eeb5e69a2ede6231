/** The handle of a multi bucket: a key keeps all concurrent values until a write replaces them. */
import type { kv } from "../../wire/index.js";
import { type Entry, getMany, putMany } from "../calls/batch-calls.js";
import type { BucketCalls } from "../calls/bucket-calls.js";
import {
  type BatchResult,
  type PutResult,
  pairResults,
  regionOf,
  type Served,
  type WriteResult,
  writeResult,
} from "../calls/results.js";
import {
  asksForBytes,
  BYTE_KEYS,
  type ByteKeys,
  type KeyCodec,
  SCAN_OPTIONS,
  Scan,
  type ScanOptions,
  TEXT_KEYS,
  type TextKeys,
} from "../calls/scan.js";
import type { CallOptions, Lifetime, PutOptions, RequestOptions, WriteOptions } from "../options/settings.js";
import { type Key, type KeyLocation, listOf } from "../values/key.js";
import { decodedEntry, type MayBeUndecoded } from "../values/undecoded.js";
import { type Codec, decodeValue, keptContext } from "../values/value-codec.js";
import {
  lastExpiryOf,
  type ShownValue,
  shownValue,
  storedIn,
  type ValueRead,
  valueRead,
} from "../values/values.js";
import { Keyed } from "./keyed.js";

/** The values of a multi. */
export interface MultiRead<T> extends Served {
  /** All values that no later write has replaced. There may be none, one, or several that were written concurrently. */
  readonly values: readonly T[];
  /**
   * An opaque context of this read. Give it to the put that merges these values, or to the delete that removes them.
   */
  readonly context: Uint8Array;
  /** The highest stamp of the values. 0n if there is none. */
  readonly hlc: bigint;
  /** When the last of the values expires. Undefined if one never does, or if there is none. */
  readonly expiresAt: Date | undefined;
}

/** A key with its values in a scan. */
export interface MultiRow<T, K extends Key = string> extends Omit<MultiRead<T>, "region">, MayBeUndecoded {
  readonly key: K;
}

/** What a change says about a multi. */
export interface MultiShown<T> {
  readonly kind: "put" | "deleted";
  /** All present values. */
  readonly values: readonly T[];
  /** An opaque context for the put that merges the values, or the delete that removes them. */
  readonly context: Uint8Array;
}

/**
 * A bucket whose keys keep every concurrently written value, so no write is lost. A put without a context adds a value.
 * A put with the context of a read replaces exactly the values of that read. So read, merge, and put with the context:
 *
 * ```ts
 * const read = await carts.get("u42");
 * await carts.put("u42", merge(read.values), { context: read.context });
 * ```
 *
 * Every call rejects with an `AtollError`.
 */
export class Multi<T> extends Keyed<MultiShown<T>> {
  readonly #calls: BucketCalls;
  readonly #codec: Codec<T>;
  readonly #resultOf = (key: Key, reply: ValueRead): MultiRead<T> => this.#read(key, reply);

  /** @internal Use `client.multi(bucket)`. */
  constructor(calls: BucketCalls, codec: Codec<T>) {
    super(calls);
    this.#calls = calls;
    this.#codec = codec;
  }

  /** Reads all values of one key. */
  get(key: Key, options: CallOptions = {}): Promise<MultiRead<T>> {
    return this.#calls.getValue(key, this.#codec, options, this.#resultOf);
  }

  /**
   * Reads keys with all their values and contexts, in order: `for await (const { key, values } of carts.scan())`. Keys
   * are strings, or bytes with `{ keys: "bytes" }`.
   */
  scan(options?: ScanOptions & TextKeys): Scan<MultiRow<T>>;
  scan(options: ScanOptions & ByteKeys): Scan<MultiRow<T, Uint8Array>>;
  scan(options: ScanOptions & (TextKeys | ByteKeys) = {}): Scan<MultiRow<T>> | Scan<MultiRow<T, Uint8Array>> {
    return asksForBytes(options, SCAN_OPTIONS)
      ? this.#scan(options, BYTE_KEYS)
      : this.#scan(options, TEXT_KEYS);
  }

  /** Reads many keys in parallel, each from a node that holds it. The results are in the order of the keys. */
  async getMany(keys: Iterable<Key>, options: CallOptions = {}): Promise<BatchResult<MultiRead<T>>[]> {
    const listed = listOf(keys, "keys");
    const replies = await getMany(this.#calls, listed, options);
    return pairResults(listed, replies, (key, reply) => this.#read(key, valueRead(reply)));
  }

  /**
   * Adds values to many keys in parallel, each at a node that holds the key. The results are in the order of the
   * entries. This is no transaction: some may fail while others succeed.
   */
  putMany(
    entries: Iterable<Entry<T>>,
    options: CallOptions & Lifetime & RequestOptions = {},
  ): Promise<BatchResult<PutResult>[]> {
    return putMany(this.#calls, this.#codec, entries, options);
  }

  /**
   * Writes one key. The value replaces what `context` covers, and is kept beside all values written since.
   * @throws AtollError CONDITION_FAILED (a `reason`) if `ifAbsent` or `ifUnchanged` is not met
   */
  put(key: Key, value: T, options: PutOptions = {}): Promise<PutResult> {
    return this.#calls.putValue(key, value, this.#codec, options);
  }

  /** Deletes the values that `context` covers. Without a context, it deletes all values that the coordinator knows. */
  async delete(key: Key, options: WriteOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.delete(key, options));
  }

  /** @internal */
  protected override shown(
    { context, isDeleted, values }: kv.Change__Output,
    { key }: KeyLocation,
  ): MultiShown<T> {
    return decodedEntry(
      () => storedIn(key, values),
      { values: () => this.#decoded(values.map(shownValue), key) },
      { kind: isDeleted ? "deleted" : "put", context: keptContext(context) },
    );
  }

  #read(key: Key, reply: ValueRead): MultiRead<T> {
    const { values } = reply;
    const context = keptContext(reply.context);
    // The value with the highest stamp comes first.
    const hlc = values[0]?.hlc ?? 0n;
    const expiresAt = lastExpiryOf(values);
    return { values: this.#decoded(values, key), context, hlc, region: regionOf(reply), expiresAt };
  }

  #decoded(values: readonly ShownValue[], key: Key): T[] {
    return values.map((shown) => decodeValue(this.#codec, shown, { bucket: this.bucket, key }));
  }

  #scan<K extends Key>(options: ScanOptions, codec: KeyCodec<K>): Scan<MultiRow<T, K>> {
    const read = (row: kv.ScanRow__Output): MultiRow<T, K> => {
      const context = keptContext(row.context);
      const values = row.values.map(shownValue);
      const hlc = values[0]?.hlc ?? 0n;
      return decodedEntry(
        () => storedIn(row.key, row.values),
        {
          key: () => codec.decode(row.key, this.bucket),
          values: () => this.#decoded(values, row.key),
        },
        { context, hlc, expiresAt: lastExpiryOf(values) },
      );
    };
    return new Scan(this.#calls, options, { isKeysOnly: false, read });
  }
}
