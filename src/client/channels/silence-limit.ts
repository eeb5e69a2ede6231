/**
 * Watches the bytes that arrive on connections. It ends a connection that has fallen silent, and tells whether a long message is coming in.
 *
 * gRPC would end a connection when the answer to a ping is late. But that answer waits behind all that the node has sent before, which
 * a slow line carries for minutes. So pings only make a node say something, and every byte counts as a sign of life.
 */
import type { Socket } from "node:net";
import type { ChannelOptions } from "@grpc/grpc-js";
import { type Connector, HandshakeLimit } from "../../wire/index.js";

const PING_SECONDS = 10;
/** A peer that vanished without a word is noticed after this time even between requests, so that none runs into it. */
const SILENT_SECONDS_MAX = PING_SECONDS + 3;

/** A channel with a `SilenceLimit` must have these options. */
export const PINGS = {
  "grpc.keepalive_time_ms": PING_SECONDS * 1_000,
  // This is the longest possible timer.
  "grpc.keepalive_timeout_ms": 2 ** 31 - 1,
  "grpc.keepalive_permit_without_calls": 1,
} satisfies ChannelOptions;

/** This option has a function that is told of each connection of a channel. */
const CONNECTED_OPTION = "atoll.connected";
/** Pings and headers make up fewer bytes between two messages. */
const PART_BYTES_MIN = 4 * 1024;
/** TCP pauses after a loss, but a message has stalled once nothing has come for this time. */
const STALLED_SECONDS = 3;

/** Knows whether a long message is coming in over one channel. gRPC itself tells only of whole messages. */
export class Arrivals {
  /** Each open connection has the bytes that it had brought when the latest message was whole. */
  readonly #connections = new Map<WatchedConnection, number>();

  /** The channel must have these options, and a `SilenceLimit`. */
  readonly options: ChannelOptions = {
    [CONNECTED_OPTION]: (connection: WatchedConnection) => {
      this.#connections.set(connection, connection.socket.bytesRead);
      connection.socket.once("close", () => this.#connections.delete(connection));
    },
  };

  /** How much has come of a long message, which may belong to any call. 0 if there is none, or if it has stalled. */
  get arrivedBytes(): number {
    const parts = [...this.#connections].map(([{ isStalled, socket }, before]) =>
      isStalled ? 0 : socket.bytesRead - before,
    );
    return Math.max(0, ...parts.filter((bytes) => bytes >= PART_BYTES_MIN));
  }

  /** A call has got a whole message. */
  completed(): void {
    for (const connection of this.#connections.keys())
      this.#connections.set(connection, connection.socket.bytesRead);
  }
}

export class SilenceLimit extends HandshakeLimit {
  protected override wrap(real: Connector, options: ChannelOptions): Partial<Connector> {
    const connect: Connector["connect"] = async (socket) => {
      const secured = await real.connect(socket);
      if (socket.destroyed) return secured;
      const connection = new WatchedConnection(socket, secured.socket);
      options[CONNECTED_OPTION]?.(connection);
      return secured;
    };
    return super.wrap({ ...real, connect }, options);
  }
}

/** Watches one connection until it is closed. */
class WatchedConnection {
  /** This is the socket of TCP, which also counts the bytes of a record of TLS that is not yet whole. */
  readonly socket: Socket;
  /** This socket carries HTTP/2. */
  readonly #inner: Socket;
  readonly #innerBytesBefore: number;
  readonly #timer: NodeJS.Timeout;
  #bytesRead = 0;
  #silentSeconds = 0;

  constructor(socket: Socket, inner: Socket) {
    this.socket = socket;
    this.#inner = inner;
    this.#innerBytesBefore = inner.bytesRead;
    // Seconds are counted one by one, so that a program that was busy sends its ping and reads what has come before it gives up.
    this.#timer = setTimeout(() => this.#look(), 1_000).unref();
    socket.once("close", () => clearTimeout(this.#timer));
  }

  get isStalled(): boolean {
    return this.#silentSeconds >= STALLED_SECONDS;
  }

  #look(): void {
    const { bytesRead } = this.socket;
    // There are no pings before the server has begun to speak HTTP/2. Until then, the limit of the handshake holds.
    const isSilent = bytesRead === this.#bytesRead && this.#inner.bytesRead > this.#innerBytesBefore;
    this.#silentSeconds = isSilent ? this.#silentSeconds + 1 : 0;
    this.#bytesRead = bytesRead;
    if (this.#silentSeconds < SILENT_SECONDS_MAX) return void this.#timer.refresh();
    this.#inner.destroy();
    this.socket.destroy();
  }
}
