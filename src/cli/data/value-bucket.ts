/** One interface for registers and multis: a register is treated as a multi that never has siblings. */
import type {
  AtollError,
  BatchResult,
  Buckets,
  Codec,
  Entry,
  Key,
  Lifetime,
  MayBeUndecoded,
  PutOptions,
  PutResult,
  RegisterRead,
  WriteOptions,
  WriteResult,
} from "../../client/index.js";
import type { BucketType } from "../client-options.js";

/** What a key holds: no value, one, or siblings. */
export interface ValueRead {
  readonly values: readonly unknown[];
  readonly context: Uint8Array;
  readonly hlc: bigint;
  /** When the last of the values does; undefined: never, or there is none. */
  readonly expiresAt: Date | undefined;
}

/** A key that holds something. */
interface ValueRow {
  readonly key: Uint8Array;
  readonly values: readonly unknown[];
}

/**
 * Calls on one key reject with an `AtollError`. Those on many never reject: their results are in the order of what they
 * were given, which goes out all at once, so the caller bounds how much it is.
 */
export interface ValueBucket {
  get(key: Key): Promise<ValueRead>;
  getMany(keys: readonly Key[]): Promise<BatchResult<ValueRead>[]>;
  putMany(entries: readonly Entry<unknown>[], lifetime?: Lifetime): Promise<BatchResult<PutResult>[]>;
  /** All keys in order, up to the last one that there is at the beginning. One whose value cannot be decoded is told of and left out; any other failure ends it. */
  scan(onUnreadable: (error: AtollError) => void): AsyncIterable<ValueRow>;
  put(key: Key, value: unknown, options?: PutOptions): Promise<PutResult>;
  delete(key: Key, options?: WriteOptions): Promise<WriteResult>;
}

/** @param buckets of a client, or of a session of it */
export function openBucket(
  buckets: Buckets,
  type: BucketType,
  bucket: string,
  codec?: Codec<unknown>,
): ValueBucket {
  const withCodec = codec === undefined ? {} : { codec };
  if (type === "multi") {
    const multi = buckets.multi(bucket, withCodec);
    return {
      get: (key) => multi.get(key),
      getMany: (keys) => multi.getMany(keys),
      putMany: (entries, lifetime) => multi.putMany(entries, lifetime),
      scan: (onUnreadable) => readable((range) => multi.scan(range), multi.keys(FROM_THE_END), onUnreadable),
      put: (key, value, options) => multi.put(key, value, options),
      delete: (key, options) => multi.delete(key, options),
    };
  }
  const register = buckets.register(bucket, withCodec);
  return {
    get: async (key) => readOf(await register.get(key)),
    getMany: async (keys) =>
      (await register.getMany(keys)).map((item) =>
        item.ok ? { ...item, result: readOf(item.result) } : item,
      ),
    putMany: (entries, lifetime) => register.putMany(entries, lifetime),
    scan: async function* (onUnreadable) {
      const rows = readable((range) => register.scan(range), register.keys(FROM_THE_END), onUnreadable);
      for await (const { key, value } of rows) yield { key, values: [value] };
    },
    put: (key, value, options) => register.put(key, value, options),
    delete: (key, options) => register.delete(key, options),
  };
}

function readOf({ found, value, context, expiresAt, hlc }: RegisterRead<unknown>): ValueRead {
  return { values: found ? [value] : [], context, expiresAt, hlc };
}

/** The most that the server gives at once. */
const ALL = { pageSize: 1_000, keys: "bytes" } as const;
const FROM_THE_END = { ...ALL, reverse: true } as const;

async function* readable<Row extends MayBeUndecoded>(
  scan: (options: typeof ALL & { readonly end: Uint8Array }) => AsyncIterable<Row>,
  keysFromTheEnd: AsyncIterable<Uint8Array>,
  onUnreadable: (error: AtollError) => void,
): AsyncGenerator<Row> {
  // Without an end, the scan would follow a writer of ascending keys for as long as that one is faster.
  const last = await firstOf(keysFromTheEnd);
  if (last === undefined) return;
  for await (const row of scan({ ...ALL, end: endBehind(last) }))
    if (row.undecoded === undefined) yield row;
    else onUnreadable(row.undecoded.error);
}

/** The first key after all that begin with this one; empty if there is none. It is no longer, so a node takes it as a bound. */
function endBehind(key: Uint8Array): Uint8Array {
  const at = key.findLastIndex((byte) => byte < 0xff);
  return Uint8Array.from(key.subarray(0, at + 1), (byte, place) => (place === at ? byte + 1 : byte));
}

async function firstOf<Item>(items: AsyncIterable<Item>): Promise<Item | undefined> {
  for await (const item of items) return item;
  return undefined;
}
