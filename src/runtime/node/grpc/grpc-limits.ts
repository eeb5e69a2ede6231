/**
 * Every bound that the peer port keeps, and why. gRPC for Node leaves most of them open by default, and some defaults
 * (retry buffers, channels that share connections, proxies from the environment) are wrong between nodes.
 */
import type { ChannelOptions } from "@grpc/grpc-js";
import { CLOSABLE_CONNECTS } from "../../../wire/index.js";

export interface GrpcTransportLimits {
  /** The longest frame, sent or received. A peer that sends a longer one loses the link. */
  readonly frameBytes: number;
  /** Bytes that may wait for one peer. The node above stops far below; beyond, the link goes down. */
  readonly queueBytes: number;
  /** How long an accepted stream may take to its Hello. */
  readonly helloTimeoutMs: number;
  /** From one half of a link to the other: the peer hears of the first, and dials. */
  readonly pairTimeoutMs: number;
  /** Accepted streams that have not said Hello, over all connections. One more ends the oldest. */
  readonly strangers: number;
}

export const DEFAULT_TRANSPORT_LIMITS: GrpcTransportLimits = {
  frameBytes: 8 * 2 ** 20,
  queueBytes: 64 * 2 ** 20,
  helloTimeoutMs: 3_000,
  pairTimeoutMs: 6_000,
  strangers: 64,
};

/** No cluster makes a longer layout, and one travels in one message. */
export const LAYOUT_BYTES_MAX = 16 * 2 ** 20;
/** What a frame holds beside its longest message: others of the same turn, or the page of a catch-up that the row ends. */
const FRAME_ROOM_BYTES = 8 * 2 ** 20;
/** Beyond this, Node.js may not find the memory for a frame in one piece. */
const FRAME_BYTES_MAX = 2 ** 30;

/** The limits of links whose longest message from clients has so many bytes. A link that a frame cannot pass would end again and again. */
export function limitsFor(messageBytes: number): Pick<GrpcTransportLimits, "frameBytes" | "queueBytes"> {
  const longest = Math.max(messageBytes, LAYOUT_BYTES_MAX);
  const frameBytes = Math.min(longest + FRAME_ROOM_BYTES, FRAME_BYTES_MAX);
  return { frameBytes, queueBytes: DEFAULT_TRANSPORT_LIMITS.queueBytes + frameBytes };
}

/** From the first packet to the peer's Hello: several round trips, with TLS. */
export const DIAL_TIMEOUT_MS = 5_000;

/** What ExchangeResponse adds to a frame: a tag and a length. */
const ENVELOPE_BYTES = 16;
/** An ExchangeRequest. A Hello may have a compressed layout: while 65,536 partitions move, that takes half a megabyte on nine nodes. */
const REQUEST_BYTES_MAX = 2 * 2 ** 20;

/**
 * What a dialer takes before the acceptor must wait for it: the bandwidth of a link times its round trip.
 *
 * Only the dialer's window may be wide. Node's HTTP/2 stops reading while it writes, so two sides that both write
 * more than the sockets between them hold wait for each other for ever. A dialer only reads, so what an acceptor
 * writes is always taken; that is why a link has a stream for each direction.
 */
const RECEIVE_WINDOW_BYTES = 4 * 2 ** 20;

const COMMON_OPTIONS: ChannelOptions = {
  // Finds dead connections. Generous, because a ping waits behind a receive window full of frames, which a link of
  // 1 Mbit/s carries for more than half a minute; dead peers are found sooner, by their heartbeats.
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 60_000,
  // In MiB. A stream has one frame at a time in its session.
  "grpc-node.max_session_memory": 64,
  "grpc.enable_channelz": 0,
};

export function serverOptions({ frameBytes }: GrpcTransportLimits): ChannelOptions {
  return {
    ...COMMON_OPTIONS,
    "grpc.max_receive_message_length": REQUEST_BYTES_MAX,
    "grpc.max_send_message_length": frameBytes + ENVELOPE_BYTES,
    // A peer needs one, and a second while it replaces a link that it gave up.
    "grpc.max_concurrent_streams": 4,
    // Connections that never open a stream.
    "grpc.max_connection_idle_ms": 30_000,
  };
}

export function channelOptions({ frameBytes }: GrpcTransportLimits): ChannelOptions {
  return {
    ...COMMON_OPTIONS,
    ...CLOSABLE_CONNECTS,
    "grpc.max_receive_message_length": frameBytes + ENVELOPE_BYTES,
    "grpc-node.flow_control_window": RECEIVE_WINDOW_BYTES,
    // A frame sent twice is a protocol error: what a broken link lost, clocks show.
    "grpc.enable_retries": 0,
    // Channels to one address would share a connection, and one peer's reset would end another's link.
    "grpc.use_local_subchannel_pool": 1,
    "grpc.service_config_disable_resolution": 1,
    // Peers are dialled directly, whatever the environment says about proxies.
    "grpc.enable_http_proxy": 0,
  };
}
