/**
 * Gives up connections that are accepted and never answered.
 *
 * gRPC for Node has no time limit for a handshake, and its pings begin only after one. A channel would wait for ever for a host that
 * hung and was then reset, and the socket would outlive the channel. Once a socket is closed, gRPC dials again by itself.
 */
import type { Socket } from "node:net";
import type { ChannelOptions } from "@grpc/grpc-js";
import { type Connector, WrappingCredentials } from "./wrapping-credentials.js";

/** The specification of gRPC gives an attempt to connect at least this long. Here, each byte that comes begins the time anew. */
const SILENT_SECONDS_MAX = 20;

/** A connection that was given up fails with this text. */
export const UNANSWERED = `has accepted a connection and said nothing for ${SILENT_SECONDS_MAX} s`;

export class HandshakeLimit extends WrappingCredentials {
  protected override wrap(real: Connector, _options: ChannelOptions): Partial<Connector> {
    let latest: Handshake | undefined;
    let isDestroyed = false;
    return {
      connect: (socket) => {
        // gRPC closes the socket of an attempt that fails.
        if (isDestroyed) return Promise.reject(new Error(CLOSED));
        latest = new Handshake(socket, real);
        return latest.secured;
      },
      destroy: () => {
        isDestroyed = true;
        latest?.end(CLOSED);
        real.destroy();
      },
    };
  }
}

const CLOSED = "the channel was closed";

/** Watches one connection until the server has begun to speak HTTP/2. */
class Handshake {
  readonly secured: ReturnType<Connector["connect"]>;
  readonly #socket: Socket;
  readonly #timer: NodeJS.Timeout;
  /** This socket carries HTTP/2. It is undefined during the handshake of TLS. */
  #inner: Socket | undefined;
  /** A proxy has answered on it before. */
  #bytesBefore = 0;
  #reject: (error: Error) => void = () => undefined;
  #bytesRead = 0;
  #silentSeconds = 0;

  constructor(socket: Socket, real: Connector) {
    this.#socket = socket;
    this.secured = new Promise((resolve, reject) => {
      this.#reject = reject;
      real.connect(socket).then((result) => {
        this.#inner = result.socket;
        this.#bytesBefore = result.socket.bytesRead;
        resolve(result);
      }, reject);
    });
    // Seconds are counted one by one, so that a program that was busy reads what has come before it gives up.
    this.#timer = setInterval(() => this.#look(), 1_000).unref();
    socket.once("close", () => clearInterval(this.#timer));
  }

  /** Closes the connection unless it was answered. Calls may still be under way on one that was. */
  end(reason: string): void {
    clearInterval(this.#timer);
    if (this.#isAnswered || this.#socket.destroyed) return;
    const error = new Error(reason);
    this.#reject(error);
    this.#inner?.on("error", () => undefined).destroy(error);
    this.#socket.destroy();
  }

  get #isAnswered(): boolean {
    return this.#inner !== undefined && this.#inner.bytesRead > this.#bytesBefore;
  }

  #look(): void {
    if (this.#isAnswered) return clearInterval(this.#timer);
    const { bytesRead } = this.#socket;
    this.#silentSeconds = bytesRead > this.#bytesRead ? 0 : this.#silentSeconds + 1;
    this.#bytesRead = bytesRead;
    if (this.#silentSeconds >= SILENT_SECONDS_MAX) this.end(`the server ${UNANSWERED}`);
  }
}
