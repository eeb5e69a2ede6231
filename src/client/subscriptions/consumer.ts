/**
 * One consumer of a subscription. Every two seconds it says that it is alive, saves how far its shares are, looks who else is
 * there, and takes over or gives back shares.
 *
 * It hands out changes only while its lease lasts: for ten seconds after the start of the last round that succeeded. After
 * that others may have its shares, and it waits until it knows which ones are still its own.
 */

import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers";
import {
  isDeletedBy,
  SUBSCRIPTION_BUCKET,
  type SubscriptionGeneration,
  type SubscriptionState,
  type SubscriptionTarget,
  shareKey,
  targetKey,
} from "../../codec/index.js";
import type { WatchOptions } from "../calls/watch.js";
import { AtollError } from "../errors/atoll-error.js";
import {
  type AnyChange,
  mayPass,
  type Outage,
  type Progress,
  ShareFeed,
  type ShareWatch,
  type Taken,
} from "./share-feed.js";
import { planShares } from "./share-plan.js";
import { LEASE_MS, type Stored, type SubscriptionStore } from "./subscription-store.js";

/** What is used of the store. */
type Store = Pick<
  SubscriptionStore,
  "create" | "deleteConsumer" | "keep" | "putConsumer" | "putShare" | "read"
>;

const ROUND_MS = 2_000;
/** Shares are written at least so often, for their life and their lag, even if nothing changes. */
const SAVED_MS = 60_000;
const UNACKNOWLEDGED_MAX = 10_000;
/** How often a consumer looks for its subscription, or makes it. Each time, another one may be making it. */
const TRIES = 5;
const TRIES_PAUSE_MS = 250;

/** Opens a watch of the bucket. */
export type OpenWatch<Item> = (
  options: Pick<WatchOptions, "share" | "signal" | "since" | "withExisting">,
) => ShareWatch<Item>;

interface Followed<Item extends AnyChange> {
  readonly feed: ShareFeed<Item>;
  /** Of the share's row, as this consumer wrote it last. */
  context: Uint8Array;
  /** What it said. */
  saved: Progress;
  savedAtMs: number;
}

export class Consumer<Item extends AnyChange> {
  readonly #id = randomBytes(8).toString("hex");
  readonly #name: string;
  readonly #store: Store;
  #target: SubscriptionTarget;
  /** The consumer learns its generation when it joins, and writes nothing before that. */
  #generation: SubscriptionGeneration = { after: "", sinceMs: 0 };
  readonly #open: OpenWatch<Item>;
  readonly #followed = new Map<number, Followed<Item>>();
  /** Shares with a change to take, those that have waited longest first. */
  readonly #ready = new Set<ShareFeed<Item>>();
  #leaseEndsMs = Number.NEGATIVE_INFINITY;
  #keptAtMs = Number.NEGATIVE_INFINITY;
  #round: Promise<void> = Promise.resolve();
  /** Undefined if the latest round has succeeded. */
  #roundOutage: Outage | undefined = { sinceMs: Date.now(), error: undefined };
  #timer: NodeJS.Timeout | undefined;
  readonly #ending = new AbortController();
  #failure: AtollError | undefined;
  /** Each of these wakes a `take` that waits. */
  readonly #waiting: (() => void)[] = [];

  constructor(name: string, store: Store, target: SubscriptionTarget, open: OpenWatch<Item>) {
    this.#name = name;
    this.#store = store;
    this.#target = target;
    this.#open = open;
  }

  get #isOver(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Fires when it ends, for whatever reason. */
  get ending(): AbortSignal {
    return this.#ending.signal;
  }

  /** Whether it has ended because it was asked to. */
  get isEnded(): boolean {
    return this.#isOver && this.#failure === undefined;
  }

  /** Whether a change that it has handed out is not acknowledged. */
  get isAtWork(): boolean {
    return [...this.#followed.values()].some(({ feed }) => feed.isAtWork);
  }

  /** Whether a loop waits for its next change. */
  get isAwaited(): boolean {
    return this.#waiting.length > 0;
  }

  /** The longest outage of its rounds and of its shares. Each of them stops some changes. */
  get outage(): Outage | undefined {
    const outages = [...this.#followed.values()].map(({ feed }) => feed.outage);
    const [longest] = [this.#roundOutage, ...outages]
      .filter((outage) => outage !== undefined)
      .sort((a, b) => a.sinceMs - b.sinceMs);
    return longest;
  }

  /**
   * Makes the subscription if there is none, and takes part in it.
   * @param withExisting whether a new subscription begins with all that exists
   * @throws AtollError INVALID_ARGUMENT if the subscription follows another bucket, DATA_LOSS if its row cannot be read
   */
  async join(withExisting: boolean): Promise<void> {
    if (this.#isOver) throw this.#failure ?? AtollError.cancelled(this.#ending.signal.reason);
    const failed = (thrown: unknown): never => {
      this.#roundFailed(AtollError.from(thrown), Date.now());
      throw thrown;
    };
    await this.#findOrMake(withExisting).catch(failed);
    try {
      await this.#runRound().catch(failed);
    } catch (thrown) {
      this.end(AtollError.from(thrown));
      await this.leave();
      throw thrown;
    }
    this.#schedule();
  }

  /**
   * Waits for the next change. Returns undefined once the consumer has ended. Several calls may wait at once.
   * @throws AtollError if the consumer cannot go on
   */
  async take(): Promise<Taken<Item> | undefined> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#isOver) return undefined;
      const taken = this.takeReady();
      if (taken !== undefined) return taken;
      await new Promise<void>((wake) => this.#waiting.push(wake));
    }
  }

  /**
   * Returns a change that is there already, if there is one.
   * @throws AtollError FAILED_PRECONDITION if too many are not acknowledged
   */
  takeReady(): Taken<Item> | undefined {
    this.#checkAcknowledged();
    if (this.#isOver || performance.now() >= this.#leaseEndsMs) return undefined;
    for (const feed of this.#ready) {
      this.#ready.delete(feed);
      const taken = feed.take();
      if (taken !== undefined) return taken;
    }
    return undefined;
  }

  /** Ends the watches, and makes `take` return, or throw the error. Only the first call counts. */
  end(error?: AtollError): void {
    if (this.#isOver) return;
    this.#failure = error;
    this.#ending.abort();
    clearTimeout(this.#timer);
    for (const { feed } of this.#followed.values()) feed.drain();
    this.#wake();
  }

  /**
   * Saves how far each share is, and gives all of them back. If that fails, others take over once the lease has ended, and get
   * some changes again.
   */
  async leave(): Promise<void> {
    this.end();
    await this.#round.catch(() => undefined);
    // A turn of its own: see `ShareFeed.checkpoint`.
    await new Promise<void>((turn) => setImmediate(turn));
    const followed = [...this.#followed];
    for (const [, { feed }] of followed) {
      feed.checkpoint();
      feed.end();
    }
    this.#followed.clear();
    this.#ready.clear();
    // The shares of a subscription that was deleted are gone, and those of a new one are not its own.
    if (this.#failure?.code !== "NOT_FOUND") {
      const saved = followed.map(([index, { context, feed }]) =>
        this.#store.putShare(index, { holder: "", ...feed.progress }, context, this.#generation),
      );
      await Promise.allSettled(saved);
    }
    await this.#store.deleteConsumer(this.#id).catch(() => undefined);
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  #schedule(): void {
    if (this.#isOver) return;
    this.#timer = setTimeout(() => {
      const startedMs = Date.now();
      this.#round = this.#runRound()
        .catch((thrown: unknown) => {
          const error = AtollError.from(thrown);
          this.#roundFailed(error, startedMs);
          if (!mayPass(error)) this.end(error);
        })
        .finally(() => this.#schedule());
    }, ROUND_MS);
  }

  #roundFailed(error: AtollError, startedMs: number): void {
    this.#roundOutage = { sinceMs: this.#roundOutage?.sinceMs ?? startedMs, error };
  }

  /** Begins in a turn of its own, so that the checkpoints are right. */
  async #runRound(): Promise<void> {
    const startedAtMs = performance.now();
    for (const { feed } of this.#followed.values()) feed.checkpoint();
    await this.#store.putConsumer(this.#id);
    await Promise.all([...this.#followed.keys()].map((index) => this.#save(index)));
    const stored = await this.#readOrMakeRoom();
    if (stored === undefined || this.#isOther(stored)) throw deleted(this.#name);
    // An earlier deletion may have come late. A restore gives it a new stamp, and then only its id shows that it has ended nothing.
    if (stored.deletion !== undefined) this.#generation = { ...this.#generation, after: stored.deletion.id };
    if (startedAtMs - this.#keptAtMs >= SAVED_MS) {
      await this.#store.keep(stored, this.#generation);
      this.#keptAtMs = startedAtMs;
    }
    await this.#shareOut(stored.state, stored.contexts);
    this.#leaseEndsMs = startedAtMs + LEASE_MS;
    this.#roundOutage = undefined;
    this.#wake();
  }

  /**
   * Its own streams may be why a node has no room for the scan. Without a lease nobody reads them, so they would never end. That is why
   * it ends them then. Their positions have just been saved, and `shareOut` follows the shares again after the next read.
   */
  async #readOrMakeRoom(): Promise<Stored | undefined> {
    try {
      return await this.#store.read();
    } catch (thrown) {
      if (AtollError.from(thrown).reason === "OVERLOADED" && performance.now() >= this.#leaseEndsMs)
        for (const [index, { feed }] of this.#followed) if (!feed.isAtWork) this.#drop(index);
      throw thrown;
    }
  }

  /**
   * Saves how far a share is, if that has changed, and gives it back once it is drained. If somebody else has written the row,
   * `shareOut` finds out who follows the share now.
   */
  async #save(index: number): Promise<void> {
    const followed = this.#followed.get(index);
    if (followed === undefined) return;
    const { context, feed, saved, savedAtMs } = followed;
    const { progress } = feed;
    const nowMs = performance.now();
    const isNews =
      progress.token !== saved.token ||
      progress.oldestMs !== saved.oldestMs ||
      progress.resyncs !== saved.resyncs;
    if (!feed.isDrained && !isNews && nowMs - savedAtMs < SAVED_MS) return;
    const holder = feed.isDrained ? "" : this.#id;
    const next = await this.#store.putShare(index, { holder, ...progress }, context, this.#generation);
    if (next === undefined) return;
    if (holder === "") this.#drop(index);
    else Object.assign(followed, { context: next, saved: progress, savedAtMs: nowMs });
  }

  async #shareOut(state: SubscriptionState, contexts: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const contextOf = (index: number): Uint8Array | undefined => contexts.get(shareKey(this.#name, index));
    for (const [index, followed] of this.#followed)
      if (state.shares.get(index)?.holder !== this.#id) this.#drop(index);
      else followed.context = contextOf(index) ?? followed.context;
    const { claim, release } = planShares(state, this.#id);
    for (const index of release) this.#followed.get(index)?.feed.drain();
    const held = [...state.shares].filter(([, { holder }]) => holder === this.#id).map(([index]) => index);
    // Its own, although it does not follow them: another region's claim seemed to have won, or its own to have failed. Those that are too
    // many for it by now are given back like all others, once they are drained.
    const lost = held.filter((index) => !this.#followed.has(index));
    // All of them end before the round does, so that whoever leaves after it leaves no share behind.
    const claims = await Promise.allSettled(
      [...lost, ...claim].map(async (index) => {
        const { oldestMs, resyncs = 0, token = "", writtenMs } = state.shares.get(index) ?? {};
        // The lag goes on from what is known to be done, also if this consumer dies at once.
        const start = { token, oldestMs: oldestMs ?? writtenMs, resyncs };
        const share = { holder: this.#id, ...start };
        const context = await this.#store.putShare(index, share, contextOf(index), this.#generation);
        if (context !== undefined) this.#follow(index, start, context);
      }),
    );
    for (const claimed of claims) if (claimed.status === "rejected") throw claimed.reason;
  }

  #follow(index: number, start: Progress, context: Uint8Array): void {
    const share = { index, count: this.#target.shares };
    const feed: ShareFeed<Item> = new ShareFeed((from) => this.#open({ ...from, share }), start, {
      ready: () => {
        this.#ready.add(feed);
        this.#wake();
      },
      failed: (error) => this.end(error),
    });
    this.#followed.set(index, { feed, context, saved: start, savedAtMs: performance.now() });
    if (this.#isOver) feed.drain();
  }

  #drop(index: number): void {
    const feed = this.#followed.get(index)?.feed;
    if (feed === undefined) return;
    feed.end();
    this.#ready.delete(feed);
    this.#followed.delete(index);
  }

  /** Whether the name stands for a new subscription since this consumer joined. */
  #isOther({ deletion, state: { target } }: Stored): boolean {
    const isDeleted = isDeletedBy(this.#generation, deletion);
    return isDeleted || target.bucket !== this.#target.bucket || target.type !== this.#target.type;
  }

  async #findOrMake(withExisting: boolean): Promise<void> {
    // The next read finds the subscription, also if another consumer has made it in the meantime.
    for (let tries = 0; tries < TRIES; tries += 1) {
      if (tries > 1) await new Promise((done) => setTimeout(done, TRIES_PAUSE_MS));
      const stored = await this.#store.read();
      if (stored !== undefined) {
        this.#target = this.#checkedTarget(stored.state.target);
        this.#generation = stored.state.generation;
        return;
      }
      await this.#store.create(this.#target, await this.#firstTokens(withExisting));
    }
    throw unreadable(this.#name);
  }

  /** The token of each share at one moment. All later changes are delivered. */
  #firstTokens(withExisting: boolean): Promise<string[]> {
    const count = this.#target.shares;
    return Promise.all(
      Array.from({ length: count }, async (_, index) => {
        const watch = this.#open({ withExisting, share: { index, count }, signal: this.#ending.signal });
        try {
          await watch.ready();
          return watch.token ?? "";
        } finally {
          await watch.return();
        }
      }),
    );
  }

  #checkedTarget(target: SubscriptionTarget): SubscriptionTarget {
    const { bucket, type } = target;
    if (bucket === this.#target.bucket && type === this.#target.type) return target;
    throw AtollError.invalid(
      "name",
      `subscription "${this.#name}" follows the ${type} bucket "${bucket}": use another name, or delete it first`,
    );
  }

  #checkAcknowledged(): void {
    let count = 0;
    for (const { feed } of this.#followed.values()) count += feed.unacknowledged;
    if (count < UNACKNOWLEDGED_MAX + this.#target.shares) return;
    throw new AtollError({
      code: "FAILED_PRECONDITION",
      reason: undefined,
      message: `${UNACKNOWLEDGED_MAX} changes are not acknowledged: call ack() of each change once its work is done`,
    });
  }
}

/** There is a row, and it does not say what the subscription follows. */
function unreadable(name: string): AtollError {
  const metadata = { bucket: SUBSCRIPTION_BUCKET, key: targetKey(name) };
  return new AtollError({
    code: "DATA_LOSS",
    reason: undefined,
    message: `subscription "${name}" cannot be read from the key "${metadata.key}" of bucket "${metadata.bucket}": delete the subscription, and begin a new one`,
    metadata,
  });
}

function deleted(name: string): AtollError {
  return new AtollError({
    code: "NOT_FOUND",
    reason: undefined,
    message: `subscription "${name}" was deleted, or the cluster has lost all its copies. A new one misses the changes of the meantime, unless it begins with withExisting: true`,
  });
}
