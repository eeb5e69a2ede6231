/**
 * Spreads the watches of a client, and the scans of its subscriptions, over connections. A connection takes only so many streams, and what comes then waits on this side without a
 * word: enough open watches would hold up all other calls. So the first ones share the connection of the other calls, and more of them get
 * connections of their own.
 *
 * A node refuses scans while too many pages wait on their connection. A consumer of a subscription takes no pages once it cannot scan the
 * rows of its subscription, so neither would ever go on. That is why these scans change to a spare connection when they are refused.
 */
import { type StatusObject, status } from "@grpc/grpc-js";
import { SUBSCRIPTION_BUCKET } from "../../codec/index.js";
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
  #spare: KvStub | undefined;
  #usesSpare = false;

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

  readonly scan: NodeCalls["scan"] = (request, metadata, options) => {
    if (request.bucket !== SUBSCRIPTION_BUCKET) return this.#first.stub.scan(request, metadata, options);
    const usesSpare = this.#usesSpare;
    const stream = (usesSpare ? this.#openSpare() : this.#first.stub).scan(request, metadata, options);
    // The spare one may be refused, too, if the user may have no more connections.
    stream.once("status", ({ code }: StatusObject) => {
      if (code === status.RESOURCE_EXHAUSTED) this.#usesSpare = !usesSpare;
    });
    return stream;
  };

  close(): void {
    if (this.#spare !== undefined) closeStub(this.#spare);
    for (const { stub } of this.#others) closeStub(stub);
    this.#others.clear();
  }

  #openSpare(): KvStub {
    this.#spare ??= this.#open();
    return this.#spare;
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
