/**
 * A gRPC channel that replaces its connection before it runs out of stream ids, and when the other side refuses streams for a lack of
 * memory. Nodes of earlier versions refuse them for good once some hundred large scans were cut short, because Node.js goes on counting
 * what they had not sent.
 *
 * New calls take the new connection. The former one stays open until its last call has ended: gRPC takes the next ping on a closed
 * connection for failed, and drops all calls that are under way.
 */
import { Channel, type ChannelCredentials, type ChannelInterface, type ChannelOptions } from "@grpc/grpc-js";
import { isExhausted } from "../errors/attempt-failure.js";
import { Arrivals } from "./silence-limit.js";

/**
 * HTTP/2 has ids for 2^30 streams, which 10,000 calls a second use up in 30 hours. gRPC then keeps the connection, and each call on it
 * fails. The limit is checked only when a call ends, so it leaves a wide margin.
 */
const CALLS_MAX = 2 ** 29;

interface Connection {
  readonly channel: ChannelInterface;
  /** The calls that have started and have no status yet. */
  calls: number;
  callsLeft: number;
}

export class RenewedChannel implements ChannelInterface {
  readonly arrivals = new Arrivals();
  readonly #open: () => Connection;
  readonly #former = new Set<Connection>();
  #present: Connection;
  #isClosed = false;

  constructor(address: string, security: ChannelCredentials, options: ChannelOptions, callsMax = CALLS_MAX) {
    const all = { ...options, ...this.arrivals.options };
    this.#open = () => ({ channel: new Channel(address, security, all), calls: 0, callsLeft: callsMax });
    this.#present = this.#open();
  }

  createCall(...how: Parameters<ChannelInterface["createCall"]>): ReturnType<ChannelInterface["createCall"]> {
    const connection = this.#present;
    const call = connection.channel.createCall(...how);
    const start = call.start.bind(call);
    call.start = (metadata, listener) => {
      connection.calls += 1;
      connection.callsLeft -= 1;
      start(metadata, {
        onReceiveMetadata: (received) => listener.onReceiveMetadata(received),
        onReceiveMessage: (message) => {
          this.arrivals.completed();
          listener.onReceiveMessage(message);
        },
        onReceiveStatus: (status) => {
          // This comes first, so that a retry takes the new connection.
          this.#ended(connection, status.details);
          listener.onReceiveStatus(status);
        },
      });
    };
    return call;
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of [this.#present, ...this.#former]) channel.close();
    this.#former.clear();
  }

  getTarget(): string {
    return this.#present.channel.getTarget();
  }

  getConnectivityState(tryToConnect: boolean): ReturnType<ChannelInterface["getConnectivityState"]> {
    return this.#present.channel.getConnectivityState(tryToConnect);
  }

  watchConnectivityState(...how: Parameters<ChannelInterface["watchConnectivityState"]>): void {
    this.#present.channel.watchConnectivityState(...how);
  }

  getChannelzRef(): ReturnType<ChannelInterface["getChannelzRef"]> {
    return this.#present.channel.getChannelzRef();
  }

  #ended(connection: Connection, details: string): void {
    connection.calls -= 1;
    const isUsedUp = connection.callsLeft <= 0 || isExhausted(details);
    if (isUsedUp && connection === this.#present && !this.#isClosed) {
      this.#former.add(connection);
      this.#present = this.#open();
    }
    if (connection.calls === 0 && this.#former.delete(connection)) connection.channel.close();
  }
}
