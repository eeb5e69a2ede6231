/**
 * Every limit of the client port, with its reason. gRPC for Node sets no limit on session memory, streams, idle time
 * or age of connections by default.
 */
import type { ServerOptions } from "@grpc/grpc-js";

/** Bounds on requests. Beyond one, a request gets an error that names the bound; nothing else suffers. */
export interface Limits {
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** One message, in either direction, whatever it holds. */
  readonly messageBytes: number;
  readonly batchItems: number;
  readonly operationsInFlight: number;
  /** That the watches on this node follow, all together: one of a bucket follows all partitions, of a key or {tag} one. */
  readonly watchedPartitions: number;
  readonly streamsPerConnection: number;
  /** Values that a multi keeps before a put without context is refused. */
  readonly siblings: number;
  /** Calls and streams that one user has open, over all connections. Undefined: any number. */
  readonly userStreams?: number | undefined;
  /** Connections over which one user has calls open. Undefined: any number. */
  readonly userConnections?: number | undefined;
  /** Undefined: any number. */
  readonly userOperationsPerSecond?: number | undefined;
  /** Of keys and values that one user writes. Undefined: any number. */
  readonly userBytesPerSecond?: number | undefined;
  /** Longer timeouts are cut to this. */
  readonly maxTimeoutMs: number;
  /** For requests that name no timeout. */
  readonly defaultTimeoutMs: number;
}

export const DEFAULT_LIMITS: Limits = {
  keyBytes: 4_096,
  valueBytes: 1_048_576,
  messageBytes: 4_194_304,
  batchItems: 1_000,
  operationsInFlight: 10_000,
  watchedPartitions: 65_536,
  streamsPerConnection: 1_000,
  siblings: 100,
  userStreams: undefined,
  userConnections: undefined,
  userOperationsPerSecond: undefined,
  userBytesPerSecond: undefined,
  maxTimeoutMs: 60_000,
  defaultTimeoutMs: 5_000,
};

/** What a message holds beside its key and its value: context, options, field tags. */
export const MESSAGE_OVERHEAD_BYTES = 64 * 1_024;

/**
 * A frame of a pipeline, either way, is closed once it has so many; one operation or answer that is longer is a frame by
 * itself. Clients count on it: they do not know `messageBytes`.
 */
export const PIPELINE_FRAME_BYTES = 256 * 1_024;

const MEBIBYTE = 2 ** 20;
/** Pages of scans and watches, and the siblings that a bucket allows, do not shrink with the limits. */
const REPLY_BYTES_MIN = 64 * MEBIBYTE;

/**
 * A connection takes no further calls while more bytes of replies wait for its client. A client that reads slowly reaches this, and
 * one that asks for the largest messages does not.
 */
export function unreadBytesMax(limits: Limits): number {
  return Math.max(64 * MEBIBYTE, 16 * limits.messageBytes);
}

/**
 * Between nodes: a row of a `multi` with all its values, or a batch that is passed on to another node. Rows that were stored under higher
 * limits have to travel, too. So it is never less than with the default limits, which have room for the largest value that any limits allow.
 */
export function longestMessage({ messageBytes, siblings, valueBytes }: Limits): number {
  const rowBytes = Math.max(siblings * valueBytes, DEFAULT_LIMITS.siblings * DEFAULT_LIMITS.valueBytes);
  return Math.max(messageBytes, rowBytes + MESSAGE_OVERHEAD_BYTES);
}

/** The options of the gRPC server on the client port. */
export function grpcServerOptions(limits: Limits): ServerOptions {
  return {
    // Refused by the length in the frame's header, before anything of it is kept.
    "grpc.max_receive_message_length": limits.messageBytes,
    // The largest reply is a multi with every sibling at the value limit. It must stay readable: reading it is the
    // only way to resolve it. Batches keep themselves within the message limit. On a pipeline, others may come before it.
    "grpc.max_send_message_length": Math.max(
      REPLY_BYTES_MIN,
      limits.siblings * limits.valueBytes +
        limits.messageBytes +
        MESSAGE_OVERHEAD_BYTES +
        PIPELINE_FRAME_BYTES,
    ),
    "grpc.max_concurrent_streams": limits.streamsPerConnection,
    // Session memory has no limit, because Node.js miscounts it. `access/unread-replies.ts` bounds what a connection holds.
    // A client whose machine vanished says nothing: pings find that out and free what its calls hold.
    "grpc.keepalive_time_ms": 30_000,
    // A ping waits behind the replies that are on their way. The SDK takes 4 MiB at once, which 400 kbit/s carry within this time.
    "grpc.keepalive_timeout_ms": 90_000,
    // Connections of clients that went home. Health watches count as activity, so watchers keep theirs.
    "grpc.max_connection_idle_ms": 15 * 60_000,
    // Connections have no greatest age. gRPC for Node.js takes its next ping for failed once a server has asked it to leave, and drops
    // all calls that are under way.
    // Records of every call and connection, for a debugging service that is not offered.
    "grpc.enable_channelz": 0,
  };
}
