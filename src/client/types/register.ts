/** The handle of a register bucket: a key keeps the value with the latest timestamp. */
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
import { AtollError } from "../errors/atoll-error.js";
import type { CallOptions, Lifetime, PutOptions, RequestOptions, WriteOptions } from "../options/settings.js";
import { type Key, type KeyLocation, listOf } from "../values/key.js";
import { decodedEntry, type MayBeUndecoded } from "../values/undecoded.js";
import { type Codec, decodeValue, keptContext } from "../values/value-codec.js";
import { expiryOf, shownValue, storedIn, type ValueRead, valueRead } from "../values/values.js";
import { Keyed } from "./keyed.js";

/** The value of a register. */
export type RegisterRead<T> = Served & {
  /**
   * An opaque context of this read, even if nothing was found. Give it to the put or delete that replaces the value.
   */
  readonly context: Uint8Array;
  /** The stamp of the write (48 bits of milliseconds since 1970, 16 bits of counter). 0n if nothing was found. */
  readonly hlc: bigint;
  /** When the value expires. Undefined if it never does, or if there is none. */
  readonly expiresAt: Date | undefined;
} & ({ readonly found: true; readonly value: T } | { readonly found: false; readonly value: undefined });

/** A key with its value in a scan. */
export interface RegisterRow<T, K extends Key = string> extends MayBeUndecoded {
  readonly key: K;
  readonly value: T;
  /** An opaque context for the put or delete that replaces the value. */
  readonly context: Uint8Array;
  /** The stamp of the write. */
  readonly hlc: bigint;
  /** When the value expires. Undefined if never. */
  readonly expiresAt: Date | undefined;
}

/** What a change says about a register. */
export type RegisterShown<T> = {
  /** An opaque context for the put or delete that replaces the value. */
  readonly context: Uint8Array;
} & ({ readonly kind: "put"; readonly value: T } | { readonly kind: "deleted"; readonly value: undefined });

/**
 * A bucket whose keys hold one value each. Of concurrent writes, the last one wins: the one with the higher hybrid
 * logical time, or else with the higher writer. If the other writes must not be lost, use `multi`.
 *
 * Every call rejects with an `AtollError`.
 */
export class Register<T> extends Keyed<RegisterShown<T>> {
  readonly #calls: BucketCalls;
  readonly #codec: Codec<T>;
  readonly #resultOf = (key: Key, reply: ValueRead): RegisterRead<T> => this.#read(key, reply);

  /** @internal Use `client.register(bucket)`. */
  constructor(calls: BucketCalls, codec: Codec<T>) {
    super(calls);
    this.#calls = calls;
    this.#codec = codec;
  }

  /** Reads one key. */
  get(key: Key, options: CallOptions = {}): Promise<RegisterRead<T>> {
    return this.#calls.getValue(key, this.#codec, options, this.#resultOf);
  }

  /**
   * Writes one key and replaces its present value.
   * @throws AtollError CONDITION_FAILED (a `reason`) if `ifAbsent` or `ifUnchanged` is not met
   */
  put(key: Key, value: T, options: PutOptions = {}): Promise<PutResult> {
    return this.#calls.putValue(key, value, this.#codec, options);
  }

  /** Deletes one key. */
  async delete(key: Key, options: WriteOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.delete(key, options));
  }

  /**
   * Reads keys with their values, in order: `for await (const { key, value } of users.scan({ prefix: "eu:" }))`. Keys
   * are strings, or bytes with `{ keys: "bytes" }`.
   */
  scan(options?: ScanOptions & TextKeys): Scan<RegisterRow<T>>;
  scan(options: ScanOptions & ByteKeys): Scan<RegisterRow<T, Uint8Array>>;
  scan(
    options: ScanOptions & (TextKeys | ByteKeys) = {},
  ): Scan<RegisterRow<T>> | Scan<RegisterRow<T, Uint8Array>> {
    return asksForBytes(options, SCAN_OPTIONS)
      ? this.#scan(options, BYTE_KEYS)
      : this.#scan(options, TEXT_KEYS);
  }

  /** Reads many keys in parallel, each from a node that holds it. The results are in the order of the keys. */
  async getMany(keys: Iterable<Key>, options: CallOptions = {}): Promise<BatchResult<RegisterRead<T>>[]> {
    const listed = listOf(keys, "keys");
    const replies = await getMany(this.#calls, listed, options);
    return pairResults(listed, replies, (key, reply) => this.#read(key, valueRead(reply)));
  }

  /**
   * Writes many keys in parallel, each at a node that holds it. The results are in the order of the entries. This is no
   * transaction: some may fail while others succeed, and if a key occurs twice, either value may win.
   */
  putMany(
    entries: Iterable<Entry<T>>,
    options: CallOptions & Lifetime & RequestOptions = {},
  ): Promise<BatchResult<PutResult>[]> {
    return putMany(this.#calls, this.#codec, entries, options);
  }

  /** @internal */
  protected override shown(change: kv.Change__Output, location: KeyLocation): RegisterShown<T> {
    const { values } = change;
    const context = keptContext(change.context);
    const [stored] = values;
    if (stored === undefined) return { kind: "deleted", value: undefined, context };
    return decodedEntry(
      () => storedIn(location.key, values),
      { value: () => decodeValue(this.#codec, shownValue(stored), location) },
      { kind: "put", context },
    );
  }

  #read(key: Key, reply: ValueRead): RegisterRead<T> {
    const context = keptContext(reply.context);
    const region = regionOf(reply);
    const [stored] = reply.values;
    if (stored === undefined)
      return { found: false, value: undefined, context, hlc: 0n, region, expiresAt: undefined };
    const value = decodeValue(this.#codec, stored, { bucket: this.bucket, key });
    return { found: true, value, context, hlc: stored.hlc, region, expiresAt: expiryOf(stored.expiresAtMs) };
  }

  #scan<K extends Key>(options: ScanOptions, codec: KeyCodec<K>): Scan<RegisterRow<T, K>> {
    const read = (row: kv.ScanRow__Output): RegisterRow<T, K> => {
      const [stored] = row.values;
      if (stored === undefined) throw AtollError.from(new Error("a row of the scan has no value"));
      const shown = shownValue(stored);
      return decodedEntry(
        () => storedIn(row.key, row.values),
        {
          key: () => codec.decode(row.key, this.bucket),
          value: () => decodeValue(this.#codec, shown, { bucket: this.bucket, key: row.key }),
        },
        { context: keptContext(row.context), hlc: shown.hlc, expiresAt: expiryOf(shown.expiresAtMs) },
      );
    };
    return new Scan(this.#calls, options, { isKeysOnly: false, read });
  }
}
