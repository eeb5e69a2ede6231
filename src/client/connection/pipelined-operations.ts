/**
 * The requests that a pipeline carries. Reads and puts of whole values have a compact encoding; all other methods
 * travel as their serialized gRPC messages.
 */
import {
  type ByteWriter,
  CodecError,
  type PipelinedFailure,
  type PipelinedOptions,
  type PipelinedValue,
  writeRequest,
} from "../../codec/index.js";
import { DataType, ValueEncoding } from "../../crdt/index.js";
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { ENCODINGS, type Encoding } from "../values/value-codec.js";
import type { ShownValue, ValueRead, ValueWritten } from "../values/values.js";
import type { CallTerms } from "./call-terms.js";
import type { AttemptCall, AttemptCallback, NodeCall, NodeCalls, ValueGet, ValuePut } from "./node-calls.js";
import { type AskAgain, type PipelineAnswer, PipelinedOperation } from "./pipelined-operation.js";

/** What the answers of all operations have in common. */
abstract class Operation<Reply> extends PipelinedOperation {
  protected readonly done: AttemptCallback<Reply>;

  constructor(deadlineMs: number, done: AttemptCallback<Reply>) {
    super(deadlineMs);
    this.done = done;
  }

  override answered(answer: PipelineAnswer, header: kv.ReplyHeader__Output, askAgain: AskAgain): void {
    if (answer.kind === "failed") {
      if (answer.reason !== "NOT_SIGNED_IN" || !askAgain(this)) this.done(refusalOf(answer));
      return;
    }
    const reply = this.replyOf(answer, header);
    if (!isSignedOutBatch(reply) || !askAgain(this)) this.done(null, reply);
  }

  override failed(error: Error): void {
    this.done(error);
  }

  /** @throws CodecError for the answer to something else */
  protected abstract replyOf(answer: PipelineAnswer, header: kv.ReplyHeader__Output): Reply;
}

export class GetOperation extends Operation<ValueRead> {
  readonly #get: ValueGet;

  constructor(get: ValueGet, deadlineMs: number, done: AttemptCallback<ValueRead>) {
    super(deadlineMs, done);
    this.#get = get;
  }

  override get isWrite(): boolean {
    return false;
  }

  override get bytes(): number {
    const { address, terms } = this.#get;
    return address.key.length + tokenBytes(terms);
  }

  override write(writer: ByteWriter, timeoutMs: number): void {
    const { address, terms } = this.#get;
    const asking = askingOf(terms, timeoutMs, undefined, false);
    writeRequest(writer, { kind: "get", id: this.id, asking, address: hotAddress(address) });
  }

  protected override askAlone(calls: NodeCalls): AttemptCall {
    return calls.getValue(this.#get, this, this.done);
  }

  protected override replyOf(answer: PipelineAnswer, header: kv.ReplyHeader__Output): ValueRead {
    if (answer.kind !== "read") throw unasked(answer);
    const { context, sessionToken } = answer;
    return { header: withSession(header, sessionToken), values: answer.values.map(shownValue), context };
  }
}

export class PutOperation extends Operation<ValueWritten> {
  readonly #put: ValuePut;

  constructor(put: ValuePut, deadlineMs: number, done: AttemptCallback<ValueWritten>) {
    super(deadlineMs, done);
    this.#put = put;
  }

  override get isWrite(): boolean {
    return true;
  }

  override get bytes(): number {
    const { address, context, terms, value } = this.#put;
    return address.key.length + tokenBytes(terms) + context.length + value.data.length;
  }

  override write(writer: ByteWriter, timeoutMs: number): void {
    const { address, condition, context, isRetry, requestId, terms, ttlMs, value } = this.#put;
    writeRequest(writer, {
      kind: "put",
      id: this.id,
      asking: askingOf(terms, timeoutMs, requestId, isRetry),
      address: hotAddress(address),
      value: { data: asBuffer(value.data), encoding: ENCODINGS.indexOf(value.encoding) },
      context: asBuffer(context),
      condition,
      ttlMs,
    });
  }

  protected override askAlone(calls: NodeCalls): AttemptCall {
    return calls.putValue(this.#put, this, this.done);
  }

  protected override replyOf(answer: PipelineAnswer, header: kv.ReplyHeader__Output): ValueWritten {
    if (answer.kind !== "written") throw unasked(answer);
    const { acksReceived, context, fallbackAcks, hlc, sessionToken } = answer;
    return { header: withSession(header, sessionToken), hlc, context, acksReceived, fallbackAcks };
  }
}

/** A method and its request, in the bytes that gRPC sends. */
interface SerializedCall {
  readonly method: string;
  readonly body: Buffer;
}

export class CallOperation<Request, Reply> extends Operation<Reply> {
  readonly #call: SerializedCall;
  readonly #deserialize: (body: Buffer) => Reply;
  readonly #request: Request;
  readonly #alone: NodeCall<Request, Reply>;

  /** @param alone the same call, outside of a pipeline */
  constructor(
    call: SerializedCall,
    deserialize: (body: Buffer) => Reply,
    request: Request,
    alone: NodeCall<Request, Reply>,
    deadlineMs: number,
    done: AttemptCallback<Reply>,
  ) {
    super(deadlineMs, done);
    this.#call = call;
    this.#deserialize = deserialize;
    this.#request = request;
    this.#alone = alone;
  }

  override get isWrite(): boolean {
    return !READS.has(this.#call.method);
  }

  override get bytes(): number {
    return this.#call.body.length;
  }

  override write(writer: ByteWriter, timeoutMs: number): void {
    writeRequest(writer, { kind: "call", id: this.id, timeoutMs, ...this.#call });
  }

  protected override askAlone(): AttemptCall {
    return this.#alone(this.#request, this, this.done);
  }

  protected override replyOf(answer: PipelineAnswer): Reply {
    if (answer.kind !== "reply") throw unasked(answer);
    try {
      return this.#deserialize(answer.body);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new CodecError(`the reply to operation ${answer.id} is none of ${this.#call.method}: ${why}`);
    }
  }
}

const READS: ReadonlySet<string> = new Set(["Get", "BatchGet"]);

const ENCODING_NAMES: Readonly<Record<ValueEncoding, Encoding>> = {
  [ValueEncoding.bytes]: "bytes",
  [ValueEncoding.text]: "text",
  [ValueEncoding.msgpack]: "msgpack",
  [ValueEncoding.json]: "json",
};

function shownValue({ data, encoding, expiresAtMs, hlc }: PipelinedValue): ShownValue {
  return { data, encoding: ENCODING_NAMES[encoding], hlc, expiresAtMs };
}

/** Of registers and multis only: all else is read and written in parts. */
function hotAddress({ bucket, key, type }: ValueGet["address"]) {
  return { type: type === "DATA_TYPE_MULTI" ? DataType.multi : DataType.register, bucket, key };
}

/** The same bytes. */
function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function askingOf(
  { consistency, isSloppy, session }: CallTerms,
  timeoutMs: number,
  requestId: Buffer | undefined,
  isRetry: boolean,
): PipelinedOptions {
  return {
    timeoutMs,
    consistency: consistency.number,
    sessionToken: session?.token,
    requestId,
    isRetry,
    isSloppy,
  };
}

function tokenBytes({ session }: CallTerms): number {
  return session?.token.length ?? 0;
}

function withSession(
  header: kv.ReplyHeader__Output,
  sessionToken: Buffer | undefined,
): kv.ReplyHeader__Output {
  return sessionToken === undefined ? header : { ...header, sessionToken };
}

/** A node refuses the items of a batch one by one. Only a batch of which nothing was done may be asked again. */
function isSignedOutBatch(reply: unknown): boolean {
  const { results } = reply as Partial<kv.BatchGetResponse__Output | kv.BatchWriteResponse__Output>;
  if (results === undefined || results.length === 0) return false;
  return results.every(({ error }) => error?.reason === "ERROR_REASON_NOT_SIGNED_IN");
}

function refusalOf({ code, message, metadata, reason }: PipelinedFailure): AtollError {
  return AtollError.refused(code, reason, message, metadata);
}

function unasked({ id, kind }: PipelineAnswer): CodecError {
  return new CodecError(`the answer to operation ${id} is "${kind}", which was not asked`);
}
