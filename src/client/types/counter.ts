/** The handle of a counter bucket. Counts beyond 2^53 are read exactly. */
import type { kv } from "../../wire/index.js";
import { getMany } from "../calls/batch-calls.js";
import type { BucketCalls } from "../calls/bucket-calls.js";
import {
  type BatchResult,
  pairResults,
  type WithExpiry,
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
import type { CallOptions, LastingOptions, UpdateOptions } from "../options/settings.js";
import { type Key, type KeyLocation, listOf, locationMetadata, locationText } from "../values/key.js";
import { decodedEntry, type MayBeUndecoded } from "../values/undecoded.js";
import { plainBytes } from "../values/value-codec.js";
import { expiryOf } from "../values/values.js";
import { Keyed } from "./keyed.js";
import { counterAdd, counterSubtract } from "./operations.js";

/** The value of a counter. Beyond ±(2^53 - 1) it is a bigint, because a number would be rounded. */
export type Count = number | bigint;

/** A counter in a scan. */
export interface CounterRow<K extends Key = string> extends MayBeUndecoded {
  readonly key: K;
  readonly value: Count;
  /** When the counter is 0 again. Undefined if never. */
  readonly expiresAt: Date | undefined;
}

/** What a change says about a counter. */
export interface CounterShown {
  /** `deleted`: the counter was cleared. */
  readonly kind: "put" | "deleted";
  readonly value: Count;
}

/**
 * A bucket of counters: whole numbers that all regions add to and subtract from at the same time, without losing
 * anything. A counter that nobody has counted on is 0. A retry counts only once.
 *
 * If one region clears a counter while another adds to it, the addition survives. So does everything that the adding
 * node has added since it last saw the counter cleared.
 *
 * Every call rejects with an `AtollError`.
 */
export class Counter extends Keyed<CounterShown> {
  readonly #calls: BucketCalls;

  /** @internal Use `client.counter(bucket)`. */
  constructor(calls: BucketCalls) {
    super(calls);
    this.#calls = calls;
  }

  /**
   * Adds a whole number; a negative one subtracts. With `ttlMs`, the counter returns to 0 when the longest lifetime is
   * over that any call asked for since it was last 0. If one of these calls had no `ttlMs`, the counter never returns
   * to 0 by itself. All additions of one node to one counter may total 2^53 - 1, and so may its subtractions.
   */
  async add(key: Key, amount = 1, options: LastingOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.update(key, [counterAdd(amount)], options));
  }

  /** Subtracts a whole number. */
  async subtract(key: Key, amount = 1, options: LastingOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.update(key, [counterSubtract(amount)], options));
  }

  /**
   * Reads one counter.
   * @throws AtollError OUT_OF_RANGE if the value is beyond ±(2^53 - 1), where a number is not exact; `metadata.value`
   *   has all digits, and `getWithExpiry` returns it as a bigint
   */
  async get(key: Key, options: CallOptions = {}): Promise<number> {
    const { counter } = await this.#calls.get(key, options);
    return exactCount(counter, { bucket: this.bucket, key });
  }

  /** Reads a counter of any size, together with the time at which it returns to 0 if nothing more is added. */
  async getWithExpiry(key: Key, options: CallOptions = {}): Promise<WithExpiry<Count>> {
    const { counter, expiresAtMs } = await this.#calls.get(key, options);
    return { value: countOf(counter), expiresAt: expiryOf(expiresAtMs) };
  }

  /**
   * Reads many counters in parallel, each from a node that holds it. The results are in the order of the keys. If `get`
   * would reject for a key, its result is the error.
   */
  async getMany(keys: Iterable<Key>, options: CallOptions = {}): Promise<BatchResult<number>[]> {
    const listed = listOf(keys, "keys");
    const replies = await getMany(this.#calls, listed, options);
    return pairResults(listed, replies, (key, { counter }) =>
      exactCount(counter, { bucket: this.bucket, key }),
    );
  }

  /**
   * Reads the counters that exist, with their values, in the order of their keys:
   * `for await (const { key, value } of views.scan({ prefix: "eu:" }))`. Keys are strings, or bytes with
   * `{ keys: "bytes" }`.
   */
  scan(options?: ScanOptions & TextKeys): Scan<CounterRow>;
  scan(options: ScanOptions & ByteKeys): Scan<CounterRow<Uint8Array>>;
  scan(options: ScanOptions & (TextKeys | ByteKeys) = {}): Scan<CounterRow> | Scan<CounterRow<Uint8Array>> {
    return asksForBytes(options, SCAN_OPTIONS)
      ? this.#scan(options, BYTE_KEYS)
      : this.#scan(options, TEXT_KEYS);
  }

  /** Resets the counter to 0. What is added at other nodes in the meantime stays. */
  async clear(key: Key, options: UpdateOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.delete(key, options));
  }

  /** @internal */
  protected override shown({ counter, isDeleted }: kv.Change__Output): CounterShown {
    return { kind: isDeleted ? "deleted" : "put", value: countOf(counter) };
  }

  #scan<K extends Key>(options: ScanOptions, codec: KeyCodec<K>): Scan<CounterRow<K>> {
    const read = (row: kv.ScanRow__Output): CounterRow<K> =>
      decodedEntry(
        () => ({ key: plainBytes(row.key), values: [] }),
        { key: () => codec.decode(row.key, this.bucket) },
        { value: countOf(row.counter), expiresAt: expiryOf(row.expiresAtMs) },
      );
    return new Scan(this.#calls, options, { isKeysOnly: false, read });
  }
}

/** Converts the digits on the wire. It does not throw, because one large counter must not end a read of many. */
export function countOf(digits: string): Count {
  const count = Number(digits);
  return Number.isSafeInteger(count) ? count : BigInt(digits);
}

/** @throws AtollError OUT_OF_RANGE */
export function exactCount(digits: string, location: KeyLocation): number {
  const count = countOf(digits);
  if (typeof count === "number") return count;
  throw new AtollError({
    code: "OUT_OF_RANGE",
    reason: undefined,
    message: `the counter of ${locationText(location)} is ${digits}, beyond what a number holds exactly: take the digits from metadata.value`,
    metadata: { ...locationMetadata(location), value: digits },
  });
}
