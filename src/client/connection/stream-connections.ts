/**
 * Spreads the watches and scans of a client over connections. A connection takes only so many streams, and what comes then waits on this side without a
 * word: enough open watches would hold up all other calls. So the first ones share the connection of the other calls, and more of them get
 * connections of their own.
 *
 * A node refuses scans while too many pages wait on their connection. Those pages may wait for the very scan that is refused: a consumer of
 * a subscription takes none once it cannot scan the rows of its subscription, and neither does a loop that scans for each change. That is
 * why both kinds of scans change to a spare connection after such a refusal. Each has its own, so that neither can fill that of the other.
 */
import { type StatusObject, status } from "@grpc/grpc-js";
import { SUBSCRIPTION_BUCKET } from "../../codec/index.js";
import { arrivedBytes, closeStub, type KvStub } from "../channels/channel.js";
import { isTooMuchUnread } from "../errors/attempt-failure.js";
import type { NodeCalls } from "./node-calls.js";

/** Nodes take 1,000 streams on a connection, if their settings say nothing else. */
const WATCHES_MAX = 250;

interface Connection {
  readonly stub: KvStub;
  watches: number;
}

export class StreamConnections {
  readonly #first: Connection;
  readonly #open: () => KvStub;
  readonly #others = new Set<Connection>();
  readonly #programScans: ScanConnections;
  readonly #subscriptionScans: ScanConnections;

  /** @param first the connection of the other calls, which its owner closes */
  constructor(first: KvStub, open: () => KvStub) {
    this.#first = { stub: first, watches: 0 };
    this.#open = open;
    this.#programScans = new ScanConnections(first, open);
    this.#subscriptionScans = new ScanConnections(first, open);
  }

  readonly watch: NodeCalls["watch"] = (request, metadata, options) => {
    const connection = this.#withRoom();
    connection.watches++;
    const stream = connection.stub.watch(request, metadata, options);
    stream.once("status", () => this.#ended(connection));
    return stream;
  };

  readonly scan: NodeCalls["scan"] = (request, metadata, options) => {
    // The existing values of a share wait for a loop as its changes do, and would fill the spare connection as well.
    if (request.share) return this.#first.stub.scan(request, metadata, options);
    const scans = request.bucket === SUBSCRIPTION_BUCKET ? this.#subscriptionScans : this.#programScans;
    return scans.scan(request, metadata, options);
  };

  readonly arrivedBytes: NodeCalls["arrivedBytes"] = () =>
    arrivedBytes(this.#first.stub) + this.#programScans.spareArrivedBytes;

  close(): void {
    this.#programScans.close();
    this.#subscriptionScans.close();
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

/** The two connections of one kind of scans. When too many pages wait on one, the next scan takes the other one. */
class ScanConnections {
  readonly #first: KvStub;
  readonly #open: () => KvStub;
  #spare: KvStub | undefined;
  #usesSpare = false;

  constructor(first: KvStub, open: () => KvStub) {
    this.#first = first;
    this.#open = open;
  }

  get spareArrivedBytes(): number {
    return this.#spare === undefined ? 0 : arrivedBytes(this.#spare);
  }

  readonly scan: NodeCalls["scan"] = (request, metadata, options) => {
    const usesSpare = this.#usesSpare;
    const stream = (usesSpare ? this.#openSpare() : this.#first).scan(request, metadata, options);
    stream.once("status", ({ code, details }: StatusObject) => {
      if (code !== status.RESOURCE_EXHAUSTED) return;
      // The spare one counts for the limit of the user's connections. So it is taken only where it helps, and left after any refusal.
      if (usesSpare || isTooMuchUnread(details)) this.#usesSpare = !usesSpare;
    });
    return stream;
  };

  close(): void {
    if (this.#spare !== undefined) closeStub(this.#spare);
  }

  #openSpare(): KvStub {
    this.#spare ??= this.#open();
    return this.#spare;
  }
}
