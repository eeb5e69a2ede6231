/**
 * Spreads the watches of a client over connections. A connection takes only so many streams, and what comes then waits on this side without a
 * word: enough open watches would hold up all other calls. So the first ones share the connection of the other calls, and more of them get
 * connections of their own.
 */
import { closeStub, type KvStub } from "../channels/channel.js";
import type { NodeCalls } from "./node-calls.js";

/** Nodes take 1,000 streams on a connection, if their settings say nothing else. */
const WATCHES_MAX = 250;

interface Connection {
  readonly stub: KvStub;
  watches: number;
}

export class WatchConnections {
  readonly #first: Connection;
  readonly #open: () => KvStub;
  readonly #others = new Set<Connection>();

  /** @param first the connection of the other calls, which its owner closes */
  constructor(first: KvStub, open: () => KvStub) {
    this.#first = { stub: first, watches: 0 };
    this.#open = open;
  }

  readonly watch: NodeCalls["watch"] = (request, metadata, options) => {
    const connection = this.#withRoom();
    connection.watches++;
    const stream = connection.stub.watch(request, metadata, options);
    stream.once("status", () => this.#ended(connection));
    return stream;
  };

  close(): void {
    for (const { stub } of this.#others) closeStub(stub);
    this.#others.clear();
  }

  #withRoom(): Connection {
    const known = [this.#first, ...this.#others].find(({ watches }) => watches < WATCHES_MAX);
    if (known !== undefined) return known;
    const another = { stub: this.#open(), watches: 0 };
    this.#others.add(another);
    return another;
  }

  #ended(connection: Connection): void {
    connection.watches--;
    if (connection.watches === 0 && this.#others.delete(connection)) closeStub(connection.stub);
  }
}
