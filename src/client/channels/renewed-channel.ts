/**
 * A gRPC channel that replaces its connection before it runs out of stream ids, before the node closes it for too many cancelled calls,
 * and when the node refuses streams for a lack of memory. Nodes of earlier versions refuse them for good once some hundred large scans
 * were cut short, because Node.js goes on counting what they had not sent.
 *
 * New calls take the new connection. The former one stays open until its last call has ended: gRPC takes the next ping on a closed
 * connection for failed, and drops all calls that are under way.
 */
import {
  Channel,
  type ChannelCredentials,
  type ChannelInterface,
  type ChannelOptions,
  type StatusObject,
  status,
} from "@grpc/grpc-js";
import { isExhausted } from "../errors/attempt-failure.js";
import { Arrivals } from "./silence-limit.js";

/**
 * HTTP/2 has ids for 2^30 streams, which 10,000 calls a second use up in 30 hours. gRPC then keeps the connection, and each call on it
 * fails. The limit is checked only when a call ends, so it leaves a wide margin.
 */
const CALLS_MAX = 2 ** 29;

/**
 * A call that is cancelled or passes its deadline resets its stream. The HTTP/2 server of Node.js allows a connection 1,000 resets, and 33
 * more each second. Then it closes the connection with all its calls. This limit leaves room for the calls that are still under way.
 */
const RESETS_MAX = 250;
const RESETS_PER_MS = 30 / 1_000;

interface Connection {
  readonly channel: ChannelInterface;
  /** The calls that have started and have no status yet. */
  calls: number;
  /** Zero or less if the connection must take no more calls. */
  callsLeft: number;
  /** The time at which the node will have forgiven all resets, by `performance.now()`. */
  restedAtMs: number;
}

export class RenewedChannel implements ChannelInterface {
  readonly arrivals = new Arrivals();
  readonly #open: () => Connection;
  readonly #former = new Set<Connection>();
  #present: Connection;
  #isClosed = false;

  constructor(address: string, security: ChannelCredentials, options: ChannelOptions, callsMax = CALLS_MAX) {
    const all = { ...options, ...this.arrivals.options };
    this.#open = () => ({
      channel: new Channel(address, security, all),
      calls: 0,
      callsLeft: callsMax,
      restedAtMs: 0,
    });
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
        onReceiveStatus: (ending) => {
          // This comes first, so that a retry takes the new connection.
          this.#ended(connection, ending);
          listener.onReceiveStatus(ending);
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

  #ended(connection: Connection, { code, details }: StatusObject): void {
    connection.calls -= 1;
    if (isExhausted(details)) connection.callsLeft = 0;
    const isReset = code === status.CANCELLED || code === status.DEADLINE_EXCEEDED;
    const needsRest = isReset && countReset(connection) > RESETS_MAX;
    if ((connection.callsLeft <= 0 || needsRest) && connection === this.#present && !this.#isClosed)
      this.#replace();
    if (connection.calls === 0 && this.#former.delete(connection)) connection.channel.close();
  }

  /** A former connection is taken again if it has rested. Otherwise each long call might keep a connection of its own open. */
  #replace(): void {
    const nowMs = performance.now();
    const rested = [...this.#former].find(
      ({ callsLeft, restedAtMs }) => callsLeft > 0 && restedAtMs <= nowMs,
    );
    this.#former.add(this.#present);
    this.#present = rested ?? this.#open();
    this.#former.delete(this.#present);
  }
}

/** Returns how many resets the node now holds against the connection. */
function countReset(connection: Connection): number {
  const nowMs = performance.now();
  connection.restedAtMs = Math.max(connection.restedAtMs, nowMs) + 1 / RESETS_PER_MS;
  return (connection.restedAtMs - nowMs) * RESETS_PER_MS;
}
