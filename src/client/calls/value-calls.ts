/**
 * A get and a put of a register or a multi, while they are in flight. Most calls are of these two kinds. So each is one object, which is
 * the request for the dispatcher and for the connection, and makes the caller's result without a promise in between.
 */
import type { CallTerms } from "../connection/call-terms.js";
import type {
  AttemptCall,
  AttemptCallback,
  AttemptOptions,
  NodeCalls,
  ValueGet,
  ValuePut,
} from "../connection/node-calls.js";
import type { AtollError } from "../errors/atoll-error.js";
import type { RequestKind } from "../routing/answer-times.js";
import type { Dispatch } from "../routing/dispatched-call.js";
import type { Caller } from "../routing/failover-call.js";
import type { AddressedKey, Key } from "../values/key.js";
import type { EncodedValue } from "../values/value-codec.js";
import type { PutTerms, ValueRead, ValueWritten } from "../values/values.js";
import { type PutResult, putResult } from "./results.js";

/** Makes the result of a get. @throws AtollError if the value cannot be decoded */
export type ResultOfRead<Result> = (key: Key, reply: ValueRead) => Result;

export class ValueGetCall<Result> implements Dispatch<ValueRead>, Caller<ValueRead>, ValueGet {
  readonly address: AddressedKey;
  readonly partition: number;
  readonly terms: CallTerms;
  readonly reject: (error: AtollError) => void;
  readonly #resolve: (result: Result) => void;
  /** As the caller gave it. */
  readonly #key: Key;
  readonly #resultOf: ResultOfRead<Result>;

  constructor(
    { address, partition, terms }: ValueGet & Pick<Dispatch<ValueRead>, "partition">,
    key: Key,
    resultOf: ResultOfRead<Result>,
    { reject, resolve }: Caller<Result>,
  ) {
    this.address = address;
    this.partition = partition;
    this.terms = terms;
    this.reject = reject;
    this.#resolve = resolve;
    this.#key = key;
    this.#resultOf = resultOf;
  }

  get isWrite(): boolean {
    return false;
  }

  get kind(): RequestKind {
    return "get";
  }

  send(
    node: NodeCalls,
    _isRetry: boolean,
    options: AttemptOptions,
    done: AttemptCallback<ValueRead>,
  ): AttemptCall {
    return node.getValue(this, options, done);
  }

  resolve(reply: ValueRead): void {
    this.#resolve(this.#resultOf(this.#key, reply));
  }
}

export class ValuePutCall implements Dispatch<ValueWritten>, Caller<ValueWritten>, ValuePut {
  readonly address: AddressedKey;
  readonly partition: number;
  readonly terms: CallTerms;
  readonly requestId: Buffer;
  readonly value: EncodedValue;
  readonly context: PutTerms["context"];
  readonly condition: PutTerms["condition"];
  readonly ttlMs: PutTerms["ttlMs"];
  readonly isRetry = false;
  readonly reject: (error: AtollError) => void;
  readonly #resolve: (result: PutResult) => void;

  constructor(
    {
      address,
      partition,
      requestId,
      terms,
    }: Pick<ValuePutCall, "address" | "partition" | "requestId" | "terms">,
    value: EncodedValue,
    { condition, context, ttlMs }: PutTerms,
    { reject, resolve }: Caller<PutResult>,
  ) {
    this.address = address;
    this.partition = partition;
    this.terms = terms;
    this.requestId = requestId;
    this.value = value;
    this.context = context;
    this.condition = condition;
    this.ttlMs = ttlMs;
    this.reject = reject;
    this.#resolve = resolve;
  }

  get isWrite(): boolean {
    return true;
  }

  get kind(): RequestKind {
    return "write";
  }

  send(
    node: NodeCalls,
    isRetry: boolean,
    options: AttemptOptions,
    done: AttemptCallback<ValueWritten>,
  ): AttemptCall {
    return node.putValue(isRetry ? { ...this, isRetry } : this, options, done);
  }

  resolve(reply: ValueWritten): void {
    this.#resolve(putResult(reply));
  }
}
