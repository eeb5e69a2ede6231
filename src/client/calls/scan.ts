import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { given, givenText } from "../options/given.js";
import { checkOptions, keptOptions, type OptionNames, optionNames } from "../options/option-names.js";
import { checkPageSize, type PageOptions } from "../options/settings.js";
import { boundBytes, type Key, keptKey, keyText } from "../values/key.js";
import { decodeText } from "../values/utf8.js";
import { plainBytes } from "../values/value-codec.js";
import type { BucketCalls } from "./bucket-calls.js";
import { LoopEnd } from "./loop-end.js";
import { PageTokens } from "./page-token.js";
import { scanPages } from "./scan-calls.js";

/**
 * Which keys of a bucket to read, and how. Keys are ordered by their bytes. Each page is a call of its own, to which
 * `consistency` and `timeoutMs` apply.
 */
export interface ScanOptions extends PageOptions {
  /**
   * Only keys that begin with this. If it contains a whole `{tag}`, the scan reads one partition; otherwise, it reads
   * all.
   */
  readonly prefix?: Key;
  /** Only this key and those after it. */
  readonly start?: Key;
  /** Only keys before this one. */
  readonly end?: Key;
  /** Whether to read from the last key to the first. Default: false. */
  readonly reverse?: boolean;
  /** The most keys to read in total. */
  readonly limit?: number;
  /**
   * The `pageToken` of an earlier scan with the same options. This scan continues after the last row of that one. With
   * null, it returns nothing.
   */
  readonly pageToken?: string | null | undefined;
}

/** Keys are returned as strings. This is the default. */
export interface TextKeys {
  readonly keys?: "text";
}

/** Keys are returned as bytes. Use this for buckets with keys that are not UTF-8. */
export interface ByteKeys {
  readonly keys: "bytes";
}

export const SCAN_OPTIONS = optionNames<ScanOptions & TextKeys>({
  consistency: true,
  timeoutMs: true,
  signal: "signal",
  pageSize: true,
  prefix: true,
  start: true,
  end: true,
  reverse: "boolean",
  limit: true,
  pageToken: true,
  keys: true,
});

/** @throws AtollError INVALID_ARGUMENT for an unknown option, or for another value of `keys` */
export function asksForBytes(options: TextKeys | ByteKeys, known: OptionNames): options is ByteKeys {
  checkOptions(options, known);
  const { keys = "text" } = options;
  if (keys === "text" || keys === "bytes") return keys === "bytes";
  throw AtollError.invalid("keys", `keys is ${givenText(keys)}: use "text" or "bytes"`);
}

/**
 * Iterates over the rows of a scan. A key that exists throughout the scan is returned exactly once, even if nodes fail,
 * because another node continues where the stream broke. The scan is no snapshot: writes during the scan may be
 * included or not.
 *
 * Pages are fetched as they are used, at most one ahead. Leaving the loop ends the scan on the server.
 */
export class Scan<Row> implements AsyncIterableIterator<Row, undefined, void>, AsyncDisposable {
  readonly #rows: AsyncGenerator<Row, undefined, void>;
  readonly #end: LoopEnd;
  /** Of the last row. */
  #reached: (() => string) | undefined;
  #given: string | null | undefined;

  /** @internal Use `scan` or `keys` of a bucket. */
  constructor(
    calls: BucketCalls,
    options: ScanOptions,
    { isKeysOnly, read }: { readonly isKeysOnly: boolean; readonly read: (row: kv.ScanRow__Output) => Row },
  ) {
    this.#given = options.pageToken;
    this.#end = new LoopEnd(options.signal);
    this.#rows = this.#read(calls, asOfNow(options), isKeysOnly, read);
  }

  /**
   * The token with which another scan with the same options continues, after the last row that this one returned or
   * could not decode. Undefined before the first row. Null after the last row; a scan that gets null returns nothing
   * and does not begin again. Both survive JSON.
   */
  get pageToken(): string | null | undefined {
    return this.#reached === undefined ? this.#given : this.#reached();
  }

  next(): Promise<IteratorResult<Row, undefined>> {
    return this.#rows.next();
  }

  /** Ends the scan on the server. A `next` that is waiting then resolves without a row. */
  return(): Promise<IteratorResult<Row, undefined>> {
    this.#end.leave();
    return this.#rows.return(undefined);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Calls `return`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async *#read(
    calls: BucketCalls,
    options: ScanOptions,
    isKeysOnly: boolean,
    read: (row: kv.ScanRow__Output) => Row,
  ): AsyncGenerator<Row, undefined, void> {
    const scanned = {
      prefix: boundBytes(options.prefix, "prefix"),
      start: boundBytes(options.start, "start"),
      end: boundBytes(options.end, "end"),
      isReverse: options.reverse ?? false,
    };
    const tokens = new PageTokens(calls, scanned);
    const query = {
      ...scanned,
      isKeysOnly,
      pageSize: checkPageSize(options.pageSize),
      pageToken: tokens.decode(options.pageToken),
      limit: checkLimit(options.limit),
    };
    if (options.pageToken === null) return undefined;
    const pages = scanPages(calls, query, { ...options, signal: this.#end.signal }, options.signal);
    try {
      for await (const { rows, nextPageToken } of this.#end.each(pages)) {
        for (const row of rows) {
          this.#end.throwIfAborted();
          this.#reached = () => tokens.encode(row.key);
          yield read(row);
        }
        if (nextPageToken.length === 0) this.#ended();
      }
    } catch (thrown) {
      if (!this.#end.isLeft) throw thrown;
    }
    return undefined;
  }

  #ended(): void {
    this.#reached = undefined;
    this.#given = null;
  }
}

/** A scan looks at its options only when its first row is asked for. The caller may have changed them by then. */
function asOfNow(options: ScanOptions): ScanOptions {
  const { end = "", prefix = "", start = "" } = options;
  return {
    ...keptOptions(options, SCAN_OPTIONS),
    end: keptKey(end),
    prefix: keptKey(prefix),
    start: keptKey(start),
  };
}

/** Turns the bytes of a key into what the caller gets. */
export interface KeyCodec<K extends Key> {
  /** @throws AtollError DATA_LOSS if the bytes are no valid key */
  decode(bytes: Uint8Array, bucket: string): K;
}

export const TEXT_KEYS: KeyCodec<string> = {
  decode: (bytes, bucket) => {
    try {
      return decodeText(bytes);
    } catch (cause) {
      const key = `0x${Buffer.from(bytes).toString("hex")}`;
      throw new AtollError({
        code: "DATA_LOSS",
        reason: undefined,
        message: `a key of bucket "${bucket}" is not UTF-8: ${keyText(key)}; scan it with { keys: "bytes" }`,
        metadata: { bucket, key },
        cause,
      });
    }
  },
};

export const BYTE_KEYS: KeyCodec<Uint8Array> = { decode: plainBytes };

/** On the wire, 0 stands for no limit. */
function checkLimit(limit: number | undefined): number {
  if (limit === undefined) return 0;
  if (Number.isInteger(limit) && limit >= 1 && limit < 2 ** 32) return limit;
  throw AtollError.invalid("limit", `limit is ${given(limit)}: use a whole number from 1`);
}
