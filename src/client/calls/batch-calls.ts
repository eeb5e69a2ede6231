/**
 * Reads and puts of many keys at once, as the buckets' `getMany` and `putMany` offer them, and the encoding of single
 * batch items.
 */
import type { kv } from "../../wire/index.js";
import { type CallTerms, readOptions, writeOptions } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import { atPosition } from "../errors/failure-messages.js";
import { given } from "../options/given.js";
import { CALL_OPTIONS, checkOptions, PUT_MANY_OPTIONS } from "../options/option-names.js";
import { type CallOptions, checkTtl, type Lifetime, type RequestOptions } from "../options/settings.js";
import { type AddressedKey, type Key, keptKey, keyBytes, listOf } from "../values/key.js";
import { derivedRequestId, newRequestId } from "../values/request-id.js";
import { type Codec, type EncodedValue, encodeValue } from "../values/value-codec.js";
import { valueWritten, wireTtl, wireValue } from "../values/values.js";
import { type BatchItem, type BatchMethod, inParallel, runBatch } from "./batch.js";
import type { BucketCalls } from "./bucket-calls.js";
import { type BatchResult, type PutResult, pairResults, putResult } from "./results.js";

/** The approximate size of an address, a context and the field tags, besides key and value. */
export const ITEM_OVERHEAD_BYTES = 128;
const SINGLE_READS_IN_FLIGHT_MAX = 8;
/** Nodes of all versions say this of a value that did not fit. Nothing else tells it from their other refusals. */
const REPLY_FULL = "the reply is full";

/** One put of a batch. */
export interface Entry<T> {
  readonly key: Key;
  readonly value: T;
}

/** An entry whose value is encoded. */
type EncodedEntry = Entry<EncodedValue>;

/** Encodes the values of all entries. For an entry that cannot be encoded, the result has the error instead. */
function encodedEntries<T>(
  codec: Codec<T>,
  entries: readonly Entry<T>[],
  bucket: string,
): (EncodedEntry | AtollError)[] {
  return entries.map(({ key, value }) => {
    try {
      return { key, value: encodeValue(codec, value, bucket) };
    } catch (thrown) {
      return AtollError.from(thrown);
    }
  });
}

/** Reads many keys. Returns one reply or error for each, in the same order. */
export async function getMany(
  calls: BucketCalls,
  keys: readonly Key[],
  options: CallOptions,
): Promise<(kv.GetResponse__Output | AtollError)[]> {
  checkOptions(options, CALL_OPTIONS);
  return calls.dispatcher.operation(calls.terms(options), (terms) =>
    readMany(calls, keys.map(keptKey), terms),
  );
}

async function readMany(
  calls: BucketCalls,
  keys: readonly Key[],
  terms: CallTerms,
): Promise<(kv.GetResponse__Output | AtollError)[]> {
  const results = await runPrepared(
    keys,
    (key) => prepareRead(calls, key),
    (items) => runBatch(calls.dispatcher, terms, items, readMethod(terms)),
  );
  // The size of a reply is limited. Values that did not fit are read one by one. A user who has asked for too much has to wait instead.
  const crowdedOut = [...results.entries()].flatMap(([index, result]) =>
    isOverloaded(result) && result.metadata.retry_after_ms === undefined
      ? [{ index, isReplyFull: result.message.includes(REPLY_FULL) }]
      : [],
  );
  // A node that had no room for a whole batch may take a few reads at a time. Once one of these is refused, too, the rest are not sent.
  let isStillOverloaded = false;
  await inParallel(crowdedOut, SINGLE_READS_IN_FLIGHT_MAX, async ({ index, isReplyFull }) => {
    const key = keys[index];
    if (key === undefined || (isStillOverloaded && !isReplyFull)) return;
    const result = await calls.read(calls.address(keyBytes(key)), terms).catch(AtollError.from);
    results[index] = result;
    isStillOverloaded ||= isOverloaded(result);
  });
  return results;
}

function isOverloaded(result: unknown): result is AtollError {
  return result instanceof AtollError && result.reason === "OVERLOADED";
}

/** Writes many keys. Returns one result for each, in the same order. */
export async function putMany<T>(
  calls: BucketCalls,
  codec: Codec<T>,
  entries: Iterable<Entry<T>>,
  options: CallOptions & Lifetime & RequestOptions,
): Promise<BatchResult<PutResult>[]> {
  checkOptions(options, PUT_MANY_OPTIONS);
  const listed = listOf(entries, "entries");
  for (const entry of listed)
    if (typeof entry !== "object" || entry === null)
      throw AtollError.invalid("entries", `an entry is ${given(entry)}: give { key, value }`);
  const keys = listed.map(({ key }) => key);
  const terms = calls.terms(options);
  const ttlMs = wireTtl(checkTtl(options));
  const replies = await runPrepared(
    encodedEntries(codec, listed, calls.bucket),
    (entry, index) => prepareWrite(calls, entry, { ttlMs, terms, index }),
    (items) =>
      runBatch(
        calls.dispatcher,
        terms,
        items,
        writeMethod(terms, ({ put }) => put),
      ),
  );
  return pairResults(keys, replies, (_key, reply) => putResult(valueWritten(reply)));
}

/**
 * Prepares all inputs, and runs those that could be prepared. For each of the others, the result has the error instead.
 */
export async function runPrepared<Input, Payload, Result>(
  inputs: readonly Input[],
  prepare: (input: Input, index: number) => BatchItem<Payload>,
  run: (items: readonly BatchItem<Payload>[]) => Promise<(Result | AtollError)[]>,
): Promise<(Result | AtollError)[]> {
  const prepared = inputs.map((input, index) => {
    try {
      return prepare(input, index);
    } catch (thrown) {
      return AtollError.from(thrown);
    }
  });
  const results = (
    await run(prepared.filter((item): item is BatchItem<Payload> => !(item instanceof AtollError)))
  ).values();
  return prepared.map((item, index) => {
    if (item instanceof AtollError) return item;
    const next = results.next();
    if (next.done === true) return AtollError.from(new Error("a batch lost a result"));
    return next.value instanceof AtollError ? atPosition(next.value, index) : next.value;
  });
}

function prepareRead(calls: BucketCalls, key: Key): BatchItem<AddressedKey> {
  const address = calls.address(keyBytes(key));
  return {
    partition: calls.dispatcher.partitionOf(calls.bucket, address.key),
    payload: address,
    bytes: address.key.length + ITEM_OVERHEAD_BYTES,
  };
}

function prepareWrite(
  calls: BucketCalls,
  entry: EncodedEntry | AtollError,
  {
    index,
    terms,
    ttlMs,
  }: { readonly index: number; readonly terms: CallTerms; readonly ttlMs: number | string },
): BatchItem<kv.BatchWriteItem> {
  if (entry instanceof AtollError) throw entry;
  const { value } = entry;
  const address = calls.address(keyBytes(entry.key));
  return {
    partition: calls.dispatcher.partitionOf(calls.bucket, address.key),
    payload: { put: { address, value: wireValue(value), ttlMs }, ...itemRequest(terms, address, index) },
    bytes: address.key.length + value.data.length + ITEM_OVERHEAD_BYTES,
  };
}

/**
 * If the caller has named the request, each write in the batch gets an id derived from that name. It is the same
 * however a retry splits the batch.
 */
export function itemRequest(
  { request }: CallTerms,
  address: AddressedKey,
  index: number,
): Pick<kv.BatchWriteItem, "requestId"> {
  return request === undefined ? {} : { requestId: derivedRequestId(request, address, index) };
}

function readMethod(
  terms: CallTerms,
): BatchMethod<AddressedKey, kv.BatchGetResponse__Output, kv.GetResponse__Output> {
  return {
    isWrite: false,
    request: (addresses) => {
      const request: kv.BatchGetRequest = {
        addresses: [...addresses],
        options: readOptions(terms),
      };
      return (stub, _isRetry, options, done) => stub.batchGet(request, options, done);
    },
    results: (reply) =>
      reply.results.map(({ value, error }) =>
        value ? { ...value, header: reply.header } : itemError(error),
      ),
  };
}

/** @param pick takes the part of a result that describes the write */
export function writeMethod<Written extends object>(
  terms: CallTerms,
  pick: (result: kv.BatchWriteResult__Output) => Written | null | undefined,
): BatchMethod<kv.BatchWriteItem, kv.BatchWriteResponse__Output, Written> {
  return {
    isWrite: true,
    request: (payloads) => {
      const requestId = newRequestId();
      const items = [...payloads];
      return (stub, isRetry, options, done) =>
        stub.batchWrite({ items, options: writeOptions(terms, requestId, isRetry) }, options, done);
    },
    results: (reply) =>
      reply.results.map((result) => {
        const written = pick(result);
        return written ? { ...written, header: reply.header } : itemError(result.error);
      }),
  };
}

function itemError(error: kv.ItemError__Output | null | undefined): AtollError {
  return error
    ? AtollError.fromItem(error)
    : AtollError.from(new Error("the item has neither result nor error"));
}
