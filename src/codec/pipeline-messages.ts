/**
 * The messages of a pipeline between a client and a node. Reads and puts of whole values, which are most calls, have
 * messages of their own; every other method travels as the bytes of its gRPC message.
 */
import type { Hlc } from "../causality/index.js";
import type { ValueEncoding } from "../crdt/index.js";

/** The options of an operation. For an absent one, the server uses its default. */
export interface PipelinedOptions {
  /** How many milliseconds after the frame is read the client gives up. 0 stands for the server's default. */
  readonly timeoutMs: number;
  /**
   * 0 stands for none. 1 to `LEVELS` is a level, by its number in the proto. A higher number is `LEVELS` plus a number
   * of replicas.
   */
  readonly consistency: number;
  /** 16 bytes, which identify a write. */
  readonly requestId: Buffer | undefined;
  readonly isRetry: boolean;
  readonly isSloppy: boolean;
  /** The opaque token of a session, from the last reply that the session got. */
  readonly sessionToken: Buffer | undefined;
}

/** The highest value of `PipelinedOptions.consistency` that names a level. */
export const LEVELS = 8;

/** The key of a register or a multi, by the number of its type. */
export interface PipelinedKey {
  readonly type: number;
  readonly bucket: string;
  readonly key: Buffer;
}

/** The first item of a stream, in both directions. */
interface ClientHello {
  readonly kind: "hello";
  /** The cluster that the client expects. A node of another cluster refuses to serve it. Empty accepts any cluster. */
  readonly clusterId: string;
}

export interface PipelinedGet {
  readonly kind: "get";
  /** Chosen by the client. Replies may arrive in another order than requests. */
  readonly id: number;
  readonly asking: PipelinedOptions;
  readonly address: PipelinedKey;
}

export interface PipelinedPut {
  readonly kind: "put";
  readonly id: number;
  readonly asking: PipelinedOptions;
  readonly address: PipelinedKey;
  readonly value: { readonly data: Buffer; readonly encoding: number };
  /** Empty if there is none. */
  readonly context: Buffer;
  readonly condition: "absent" | "unchanged" | undefined;
  /** 0 stands for the bucket's default. */
  readonly ttlMs: number | "never";
}

/** A call of any unary method. */
export interface PipelinedCall {
  readonly kind: "call";
  readonly id: number;
  /**
   * How many milliseconds until the client gives up. 0 stands for no limit. A timeout in the request itself applies as
   * well.
   */
  readonly timeoutMs: number;
  readonly method: string;
  /** The request as gRPC encodes it. */
  readonly body: Buffer;
}

export type PipelineRequest = ClientHello | PipelinedGet | PipelinedPut | PipelinedCall;

/** Describes the node that sends all following replies. It is sent again when one of its fields changes. */
export interface ServerHello {
  readonly kind: "hello";
  readonly clusterId: string;
  readonly nodeId: string;
  readonly region: string;
  readonly layoutVersion: number;
  /** The node is still fetching what it missed. Other nodes of its region answer sooner, and have newer data. */
  readonly isCatchingUp: boolean;
}

export interface PipelinedValue {
  readonly data: Buffer;
  readonly encoding: ValueEncoding;
  readonly hlc: Hlc;
  /** Milliseconds since 1970. 0 stands for never. */
  readonly expiresAtMs: number;
}

export interface PipelinedRead {
  readonly kind: "read";
  readonly id: number;
  /** Empty if nothing was found. */
  readonly values: readonly PipelinedValue[];
  readonly context: Buffer;
  readonly sessionToken: Buffer | undefined;
}

interface PipelinedWritten {
  readonly kind: "written";
  readonly id: number;
  readonly hlc: Hlc;
  readonly context: Buffer;
  readonly acksReceived: number;
  readonly fallbackAcks: number;
  readonly sessionToken: Buffer | undefined;
}

/** The reply to a `PipelinedCall`, as gRPC encodes it. */
interface PipelinedReply {
  readonly kind: "reply";
  readonly id: number;
  readonly body: Buffer;
}

/** An error with the same fields as that of a failed gRPC call. `ErrorReason` in the proto lists the reasons. */
export interface PipelinedFailure {
  readonly kind: "failed";
  readonly id: number;
  /** The gRPC status code. */
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export type PipelineReply =
  ServerHello | PipelinedRead | PipelinedWritten | PipelinedReply | PipelinedFailure;
