import { asksForBytes, type ByteKeys, type TextKeys } from "./calls/scan.js";
import type { Change } from "./calls/watch.js";
import { AtollError } from "./errors/atoll-error.js";
import { given } from "./options/given.js";
import type { ClusterView } from "./routing/cluster-view.js";
import type { Dispatcher } from "./routing/dispatcher.js";
import { Session } from "./session.js";
import { SUBSCRIBE_OPTIONS, type SubscribeOptions, Subscription } from "./subscriptions/subscription.js";
import { listSubscriptions, type SubscriptionInfo } from "./subscriptions/subscription-list.js";
import { removeSubscription } from "./subscriptions/subscription-store.js";
import { Buckets } from "./types/buckets.js";
import { dropBucket } from "./types/drop-bucket.js";
import type { Keyed } from "./types/keyed.js";

/**
 * A connection to a cluster, made by `connect`. One serves a whole process: it holds a channel to each node it has
 * used, and routes every call by itself.
 */
export class AtollClient extends Buckets implements AsyncDisposable {
  readonly #view: ClusterView;
  readonly #dispatcher: Dispatcher;
  /** Work on subscriptions that takes several calls. The dispatcher would refuse the later ones once it closes. */
  readonly #unfinished = new Set<Promise<unknown>>();
  #closed: Promise<void> | undefined;

  /** @internal Use `connect`. */
  constructor(view: ClusterView, dispatcher: Dispatcher) {
    super(dispatcher, undefined);
    this.#view = view;
    this.#dispatcher = dispatcher;
  }

  /** The region whose nodes are asked first. */
  get region(): string {
    return this.#view.region;
  }

  /**
   * A session: reads that never go back behind what it has read or written, whichever node serves them.
   * @param token of a session to go on with, from its `token`; without one a new session begins
   * @throws AtollError INVALID_ARGUMENT for a token that no session gave out
   */
  session(token?: string): Session {
    return new Session(this.#dispatcher, token);
  }

  /**
   * Takes part in a named subscription to a bucket: `for await (const change of db.subscribe("search-index", orders))`. The
   * first consumer makes the subscription. The cluster keeps its position, and all consumers with the same name share the
   * changes. Keys are strings, or bytes with `{ keys: "bytes" }`.
   * @throws AtollError INVALID_ARGUMENT for a wrong name or option
   */
  subscribe<Shown extends object>(
    name: string,
    bucket: Keyed<Shown>,
    options?: SubscribeOptions & TextKeys,
  ): Subscription<Change<Shown>>;
  subscribe<Shown extends object>(
    name: string,
    bucket: Keyed<Shown>,
    options: SubscribeOptions & ByteKeys,
  ): Subscription<Change<Shown, Uint8Array>>;
  subscribe<Shown extends object>(
    name: string,
    bucket: Keyed<Shown>,
    options: SubscribeOptions & (TextKeys | ByteKeys) = {},
  ): Subscription<Change<Shown>> | Subscription<Change<Shown, Uint8Array>> {
    if (typeof bucket?.watch !== "function")
      throw AtollError.invalid(
        "bucket",
        `the bucket is ${given(bucket)}: give its handle, like db.register("orders")`,
      );
    const beforeClose = (work: Promise<void>) => this.#beforeClose(work);
    const place = { db: this, name, bucket, partitionCount: this.#view.partitionCount, beforeClose };
    return asksForBytes(options, SUBSCRIBE_OPTIONS)
      ? new Subscription(place, options, (watch) => bucket.watch({ ...watch, keys: "bytes" }))
      : new Subscription(place, options, (watch) => bucket.watch(watch));
  }

  /** Lists the subscriptions of the cluster by name, as this region knows them. */
  subscriptions(): Promise<SubscriptionInfo[]> {
    return this.#beforeClose(listSubscriptions(this));
  }

  /**
   * Deletes a subscription with its position. Its consumers end with NOT_FOUND. Returns false if there is none.
   * @throws AtollError INVALID_ARGUMENT for a wrong name
   */
  deleteSubscription(name: string): Promise<boolean> {
    return this.#beforeClose(removeSubscription(this, name));
  }

  /**
   * Deletes all keys of a bucket, one after the other, so that every replica, watch and backup hears of it as of any other
   * delete. Returns their number. What others write meanwhile may stay, and so do the settings of the bucket.
   * @param deleted is told how many keys are deleted so far
   */
  dropBucket(bucket: string, deleted: (count: number) => void = () => undefined): Promise<number> {
    return dropBucket(this, bucket, deleted);
  }

  /**
   * Refuses further calls, waits for those under way, and closes the connections. It ends scans, watches, subscriptions and
   * `dropBucket` with an error. Before all that, consumers that are leaving store their positions, and calls about
   * subscriptions end. Idempotent.
   */
  close(): Promise<void> {
    const close = () => this.#dispatcher.close();
    this.#closed ??= this.#unfinished.size === 0 ? close() : Promise.allSettled(this.#unfinished).then(close);
    return this.#closed;
  }

  #beforeClose<Result>(work: Promise<Result>): Promise<Result> {
    this.#unfinished.add(work);
    return work.finally(() => this.#unfinished.delete(work));
  }

  /** `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
