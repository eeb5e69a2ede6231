/**
 * The methods that one node offers. Unary gRPC calls and the pipeline both implement them, so callers do not know
 * which of the two carries a request.
 */
import type { CallOptions, ClientReadableStream, Metadata } from "@grpc/grpc-js";
import type { kv, TraceContext } from "../../wire/index.js";
import type { AddressedKey } from "../values/key.js";
import type { EncodedValue } from "../values/value-codec.js";
import type { PutTerms, ValueRead, ValueWritten } from "../values/values.js";
import type { CallTerms } from "./call-terms.js";

/** Of a register or a multi. */
export interface ValueGet {
  readonly address: AddressedKey;
  readonly terms: CallTerms;
}

/** Into a register or a multi. */
export interface ValuePut extends PutTerms {
  readonly address: AddressedKey;
  readonly terms: CallTerms;
  readonly value: EncodedValue;
  readonly requestId: Buffer;
  readonly isRetry: boolean;
}

/** No attempt starts in the last sixteenth of a call's time: its reply would come too late, and leave a write in doubt. */
export const PART_LEAST = 1 / 16;

/** An attempt under way. */
export interface AttemptCall {
  /** False for what waits on this side: cancelled, it never arrives. Undefined where nobody can tell. */
  readonly hasLeft?: boolean | undefined;
  /** It waits behind other requests of this client, and the node is still taking those. */
  readonly isHeldBack?: boolean;
  /** Its answer is not waited for any more. */
  cancel(): void;
}

export interface AttemptOptions {
  /** Of `performance.now()`. */
  readonly deadlineMs: number;
  /** The trace to which the call belongs. */
  readonly traced?: TraceContext | undefined;
  /** Called when the connection has taken the whole request. Only a gRPC call of its own tells this. */
  readonly onSent?: () => void;
}

/** Called once: with a reply, or with why there is none. */
export type AttemptCallback<Reply> = (error: Error | null, reply?: Reply) => void;

export interface TracedAttempt<Reply> {
  /** Goes with the request. */
  readonly metadata: Metadata;
  /** To be called instead of the callback that was given. */
  readonly done: AttemptCallback<Reply>;
}

/** Asks one node for one thing. */
export type NodeCall<Request, Reply> = (
  request: Request,
  options: AttemptOptions,
  done: AttemptCallback<Reply>,
) => AttemptCall;

/** What one node can be asked, however it travels. */
export interface NodeCalls {
  readonly getValue: NodeCall<ValueGet, ValueRead>;
  readonly putValue: NodeCall<ValuePut, ValueWritten>;
  readonly get: NodeCall<kv.GetRequest, kv.GetResponse__Output>;
  readonly delete: NodeCall<kv.DeleteRequest, kv.DeleteResponse__Output>;
  readonly update: NodeCall<kv.UpdateRequest, kv.UpdateResponse__Output>;
  readonly batchGet: NodeCall<kv.BatchGetRequest, kv.BatchGetResponse__Output>;
  readonly batchWrite: NodeCall<kv.BatchWriteRequest, kv.BatchWriteResponse__Output>;
  readonly getLayout: NodeCall<kv.GetLayoutRequest, kv.GetLayoutResponse__Output>;
  readonly scan: (
    request: kv.ScanRequest,
    metadata: Metadata,
    options: CallOptions,
  ) => ClientReadableStream<kv.ScanResponse__Output>;
  readonly watch: (
    request: kv.WatchRequest,
    metadata: Metadata,
    options: CallOptions,
  ) => ClientReadableStream<kv.WatchResponse__Output>;
  /** How much has come of a long message over the connections of the scans. 0 if none is coming in. */
  readonly arrivedBytes: () => number;
  /** Shows the wait for a page of a stream as a span, as every other call does by itself. */
  traced<Reply>(method: string, options: AttemptOptions, done: AttemptCallback<Reply>): TracedAttempt<Reply>;
}

/** The part of it that may take another connection than the other calls. */
export type StreamCalls = Pick<NodeCalls, "arrivedBytes" | "scan" | "watch">;
