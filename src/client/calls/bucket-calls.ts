/**
 * The calls on single keys of one bucket: checks arguments and options, builds the request, and hands it to the
 * dispatcher.
 */
import { young } from "../../runtime/index.js";
import type { kv } from "../../wire/index.js";
import { type CallTerms, readOptions, writeOptions } from "../connection/call-terms.js";
import type { AttemptCall, AttemptCallback, AttemptOptions, NodeCalls } from "../connection/node-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import {
  CALL_OPTIONS,
  checkOptions,
  keptOptions,
  LASTING_OPTIONS,
  PAGE_OPTIONS,
  PUT_OPTIONS,
  WRITE_OPTIONS,
} from "../options/option-names.js";
import {
  type CallOptions,
  checkPageSize,
  checkTtl,
  type LastingOptions,
  type Lifetime,
  type PageOptions,
  type PutOptions,
  type UpdateOptions,
  type WriteOptions,
} from "../options/settings.js";
import type { Dispatch, ReplyWithHeader } from "../routing/dispatched-call.js";
import type { Dispatcher } from "../routing/dispatcher.js";
import { type AddressedKey, checkBucket, type Key, type KeyType, keptKey, keyBytes } from "../values/key.js";
import { derivedRequestId, newRequestId } from "../values/request-id.js";
import { SessionState } from "../values/session-state.js";
import { type Codec, encodeValue, isAutoCodec } from "../values/value-codec.js";
import { checkContext, checkPutTerms, wireTtl } from "../values/values.js";
import { LimitWaits } from "./limit-waits.js";
import type { PutResult } from "./results.js";
import { type ResultOfRead, ValueGetCall, ValuePutCall } from "./value-calls.js";

/** The part of a key to read, if not all of it. */
type Part = Pick<kv.GetRequest, "member" | "path" | "leafType" | "pageSize" | "pageToken" | "isCountOnly">;

/** The single-key calls on one bucket of one type. */
export class BucketCalls {
  readonly type: KeyType;
  readonly bucket: string;
  readonly dispatcher: Dispatcher;
  readonly #session: SessionState | undefined;

  /**
   * @param session the session that all calls belong to, if any
   * @throws AtollError INVALID_ARGUMENT if the name of the bucket is not valid
   */
  constructor(dispatcher: Dispatcher, type: KeyType, bucket: string, session: SessionState | undefined) {
    this.dispatcher = dispatcher;
    this.type = type;
    this.bucket = checkBucket(bucket);
    this.#session = session;
  }

  /** The same calls in a new session that has seen what the present one has. */
  inOwnSession(): BucketCalls {
    const session = new SessionState(this.#session?.text);
    return new BucketCalls(this.dispatcher, this.type, this.bucket, session);
  }

  outsideSessions(): BucketCalls {
    return new BucketCalls(this.dispatcher, this.type, this.bucket, undefined);
  }

  /** @throws AtollError INVALID_ARGUMENT that names the wrong option */
  terms(options: UpdateOptions): CallTerms {
    return this.dispatcher.terms(options, this.#session);
  }

  async get(key: Key, options: CallOptions, part: Part = {}): Promise<kv.GetResponse__Output> {
    checkOptions(options, CALL_OPTIONS);
    const address = this.address(keyBytes(key));
    return this.read(address, this.terms(options), part);
  }

  read(address: AddressedKey, terms: CallTerms, part: Part = {}): Promise<kv.GetResponse__Output> {
    const request: kv.GetRequest = { ...part, address, options: young(readOptions(terms)) };
    return this.dispatcher.dispatch(
      young<Dispatch<kv.GetResponse__Output>>({
        partition: this.dispatcher.partitionOf(this.bucket, address.key),
        terms,
        isWrite: false,
        kind: part.pageToken === undefined ? "get" : undefined,
        send: (stub, _isRetry, callOptions, done) => stub.get(request, callOptions, done),
      }),
    );
  }

  /**
   * The elements of a set or a map in order, page by page. For a map, only those at or below `path`.
   * @param pageSizeDefault undefined leaves the choice to the server
   * @param isPart whether the pages belong to an operation that began before
   */
  async *pages(
    key: Key,
    path: Buffer[],
    options: PageOptions,
    pageSizeDefault?: number,
    isPart = false,
  ): AsyncGenerator<readonly kv.Element__Output[], void, undefined> {
    checkOptions(options, PAGE_OPTIONS);
    const address = this.address(keyBytes(key));
    const pageSize = checkPageSize(options.pageSize ?? pageSizeDefault);
    let pageToken: Buffer = EMPTY;
    const waits = new LimitWaits();
    do {
      const terms = { ...this.terms(options), isPart };
      const read = () => this.read(address, terms, { path, pageSize, pageToken });
      // Having begun, it waits where its user asks for too much at once: nobody could begin in the middle.
      const page =
        pageToken.length === 0 ? await read() : await waits.run(read, terms.deadlineMs, terms.signal);
      yield page.elements;
      pageToken = page.nextPageToken;
    } while (pageToken.length > 0);
  }

  /**
   * Decodes the elements of a set or a map one by one. Key and options count as they are now, although nothing is read before
   * the first element is asked for.
   */
  elements<Item>(
    key: Key,
    options: PageOptions,
    decode: (element: kv.Element__Output, key: Key) => Item,
  ): AsyncGenerator<Item, void, undefined> {
    const isObject = typeof options === "object" && options !== null;
    return this.#elements(keptKey(key), isObject ? keptOptions(options, PAGE_OPTIONS) : options, decode);
  }

  async *#elements<Item>(
    key: Key,
    options: PageOptions,
    decode: (element: kv.Element__Output, key: Key) => Item,
  ): AsyncGenerator<Item, void, undefined> {
    for await (const page of this.pages(key, [], options))
      for (const element of page) {
        if (options.signal?.aborted === true) throw AtollError.cancelled(options.signal.reason);
        yield decode(element, key);
      }
  }

  /** Gives all pages to `take`, in one operation. */
  async allPages(
    key: Key,
    path: Buffer[],
    options: PageOptions,
    pageSizeDefault: number,
    take: (elements: readonly kv.Element__Output[]) => void,
  ): Promise<void> {
    checkOptions(options, PAGE_OPTIONS);
    await this.dispatcher.operation(this.terms(options), async ({ isPart }) => {
      for await (const page of this.pages(key, path, options, pageSizeDefault, isPart)) take(page);
    });
  }

  /**
   * Counts the elements of a set or a map. One call counts as many as it has time for, and the next one continues from
   * there.
   */
  async count(key: Key, options: CallOptions): Promise<number> {
    checkOptions(options, CALL_OPTIONS);
    const address = this.address(keyBytes(key));
    return this.dispatcher.operation(this.terms(options), async ({ deadlineMs, isPart }) => {
      const waits = new LimitWaits();
      let count = 0;
      let pageToken: Buffer = EMPTY;
      do {
        const terms = { ...this.terms(options), deadlineMs, isPart };
        const read = () => this.read(address, terms, { isCountOnly: true, pageToken });
        const counted =
          pageToken.length === 0 ? await read() : await waits.run(read, deadlineMs, terms.signal);
        count += Number(counted.cardinality);
        pageToken = counted.nextPageToken;
      } while (pageToken.length > 0);
      return count;
    });
  }

  /** Every error rejects the promise. @param resultOf decodes with the codec */
  getValue<T, Result>(
    key: Key,
    codec: Codec<T>,
    options: CallOptions,
    resultOf: ResultOfRead<Result>,
  ): Promise<Result> {
    if (isAutoCodec(codec)) return this.#getValue(key, options, resultOf);
    // A program's own codec may read what the caller keeps in an `AsyncLocalStorage`. Only a promise leads back there.
    return this.#getValue(key, options, (_key, reply) => reply).then((reply) => resultOf(key, reply));
  }

  #getValue<Result>(key: Key, options: CallOptions, resultOf: ResultOfRead<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      checkOptions(options, CALL_OPTIONS);
      const address = this.address(keyBytes(key));
      const terms = this.terms(options);
      const partition = this.dispatcher.partitionOf(this.bucket, address.key);
      const call = new ValueGetCall({ address, partition, terms }, key, resultOf, { resolve, reject });
      this.dispatcher.begin(call, call);
    });
  }

  /** Every error rejects the promise. */
  putValue<T>(key: Key, value: T, codec: Codec<T>, options: PutOptions): Promise<PutResult> {
    return new Promise((resolve, reject) => {
      const encoded = encodeValue(codec, value, this.bucket);
      checkOptions(options, PUT_OPTIONS);
      const putTerms = checkPutTerms(options);
      const call = new ValuePutCall(this.#writeOf(key, options), encoded, putTerms, { resolve, reject });
      this.dispatcher.begin(call, call);
    });
  }

  async delete(key: Key, options: WriteOptions): Promise<kv.DeleteResponse__Output> {
    checkOptions(options, WRITE_OPTIONS);
    const context = options.context === undefined ? EMPTY : checkContext("context", options.context);
    return this.#write<kv.DeleteResponse__Output>(key, options, (node, written, callOptions, done) =>
      node.delete({ context, ...written }, callOptions, done),
    );
  }

  /** Applies all operations together or none of them. */
  async update(
    key: Key,
    actions: readonly kv.Operation[],
    options: LastingOptions,
  ): Promise<kv.UpdateResponse__Output> {
    checkOptions(options, LASTING_OPTIONS);
    const operations = lasting(actions, options);
    return this.#write<kv.UpdateResponse__Output>(key, options, (node, written, callOptions, done) =>
      node.update({ operations, ...written }, callOptions, done),
    );
  }

  address(key: Buffer): AddressedKey {
    return young({ type: this.type, bucket: this.bucket, key });
  }

  /** What every write request has. */
  #writeOf(
    key: Key,
    options: UpdateOptions,
  ): Pick<ValuePutCall, "address" | "partition" | "requestId" | "terms"> {
    const address = this.address(keyBytes(key));
    const terms = this.terms(options);
    const requestId =
      terms.request === undefined ? newRequestId() : derivedRequestId(terms.request, address, "alone");
    return { address, partition: this.dispatcher.partitionOf(this.bucket, address.key), requestId, terms };
  }

  #write<Reply extends ReplyWithHeader>(
    key: Key,
    options: UpdateOptions,
    send: SendWrite<Reply>,
  ): Promise<Reply> {
    const { address, partition, requestId, terms } = this.#writeOf(key, options);
    return this.dispatcher.dispatch(
      young<Dispatch<Reply>>({
        partition,
        terms,
        isWrite: true,
        kind: "write",
        send: (node, isRetry, callOptions, done) =>
          send(node, { address, options: writeOptions(terms, requestId, isRetry) }, callOptions, done),
      }),
    );
  }
}

type SendWrite<Reply> = (
  node: NodeCalls,
  written: Pick<kv.DeleteRequest, "address" | "options">,
  options: AttemptOptions,
  done: AttemptCallback<Reply>,
) => AttemptCall;

const EMPTY = Buffer.alloc(0);

/** Adds the time to live to operations that write something. */
export function lasting(actions: readonly kv.Operation[], lifetime: Lifetime): kv.Operation[] {
  const ttlMs = wireTtl(checkTtl(lifetime));
  return actions.map((action) => ({ ...action, ttlMs }));
}
