/**
 * Follows one share of a bucket for a consumer. It reads one change ahead. If its position is of no use any more, it begins
 * anew with all that exists.
 */
import type { ChangeOf, Watch, WatchOptions } from "../calls/watch.js";
import { decodeStart } from "../calls/watch-token.js";
import type { Bookmark } from "../calls/watch-trail.js";
import { AtollError, type ErrorCode } from "../errors/atoll-error.js";
import { attemptFailure, isTooLarge } from "../errors/attempt-failure.js";
import type { Key } from "../values/key.js";
import { Acknowledgements } from "./acknowledgements.js";
import { LEASE_MS } from "./subscription-store.js";

export type AnyChange = Pick<ChangeOf<Key>, "hlc" | "initial">;

/** What is used of a watch of the share. */
export type ShareWatch<Item> = Pick<
  Watch<Item>,
  "cutBy" | "cutSinceMs" | "next" | "ready" | "return" | "token"
> & {
  readonly bookmark: Bookmark;
};

/** A change, and what acknowledges it. */
export interface Taken<Item> {
  readonly item: Item;
  readonly acknowledge: () => void;
}

/** How far a share is. */
export interface Progress {
  /** Where another consumer continues. Empty: with all that exists. */
  readonly token: string;
  /** Since when there are changes that may not be acknowledged, in milliseconds since 1970. */
  readonly oldestMs?: number | undefined;
  readonly resyncs: number;
}

/** A time in which changes cannot be delivered. */
export interface Outage {
  /** In milliseconds since 1970. */
  readonly sinceMs: number;
  /** The latest failure. Undefined until an attempt has failed. */
  readonly error: AtollError | undefined;
}

/** A change that was read and is not handed out yet. */
interface Ahead<Item> {
  readonly item: Item;
  readonly writtenMs: number;
  /** The last position of the watch that does not cover it. */
  readonly before: Bookmark;
}

interface FeedEvents {
  /** There is a change to take. */
  readonly ready: () => void;
  /** The share cannot be followed, and trying again would not help. */
  readonly failed: (error: AtollError) => void;
}

/** Failures that may pass, so that it is worth trying again. */
const PASSING: ReadonlySet<ErrorCode> = new Set([
  "UNAVAILABLE",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
  // A write that may have been applied.
  "UNKNOWN",
  // A damaged row, which heals from other replicas.
  "DATA_LOSS",
]);

/** What nodes answer to a token of another cluster, as after a restore, and to one that was damaged. */
function isTokenRefused({ code, reason }: AtollError): boolean {
  return reason === "WRONG_CLUSTER" || code === "INVALID_ARGUMENT";
}

export function mayPass(error: AtollError): boolean {
  // A new watch reads the existing values in a session. The next one fails with RESYNC if its position is the cause.
  if (error.reason === "SESSION_LOST") return true;
  // A connection that breaks under a call may end it with CANCELLED or INTERNAL.
  if (error.reason === undefined && attemptFailure(error).scope === "node") return true;
  return PASSING.has(error.code) && !isTooLarge(error);
}

export class ShareFeed<Item extends AnyChange> {
  readonly #open: (start: Pick<WatchOptions, "since" | "withExisting">) => ShareWatch<Item>;
  readonly #events: FeedEvents;
  readonly #acknowledgements: Acknowledgements;
  /** Undefined after a failure that may pass, until the next checkpoint. */
  #watch: ShareWatch<Item> | undefined;
  #hasToken = false;
  #next: Ahead<Item> | undefined;
  #state: "following" | "draining" | "ended" = "following";
  /** Draining waits for acknowledgements until then, on the monotonic clock. */
  #drainEndsMs = Number.POSITIVE_INFINITY;
  #resyncs: number;
  /** Since when no node serves the share, or existing values are delivered. Undefined if neither is so. */
  #behindSinceMs: number | undefined;
  /** Of watches that have failed. It is over once a later watch is served. */
  #failures: Outage | undefined;

  /** @param start how far the share's last consumer was */
  constructor(
    open: (start: Pick<WatchOptions, "since" | "withExisting">) => ShareWatch<Item>,
    start: Progress,
    events: FeedEvents,
  ) {
    this.#open = open;
    this.#events = events;
    this.#acknowledgements = new Acknowledgements(start.token);
    this.#resyncs = start.resyncs;
    this.#behindSinceMs = start.oldestMs ?? Date.now();
    this.#begin();
  }

  get progress(): Progress {
    const { oldestMs = Number.POSITIVE_INFINITY, position } = this.#acknowledgements;
    const sinceMs = Math.min(oldestMs, this.#next?.writtenMs ?? oldestMs, this.#behindSinceMs ?? oldestMs);
    return {
      token: position,
      oldestMs: Number.isFinite(sinceMs) ? sinceMs : undefined,
      resyncs: this.#resyncs,
    };
  }

  /** Undefined while a node serves the share, and once the share is being given back. */
  get outage(): Outage | undefined {
    if (this.#state !== "following") return undefined;
    if (this.#watch === undefined) return this.#failures;
    const { cutBy, cutSinceMs } = this.#watch;
    if (cutSinceMs === undefined) return undefined;
    return { sinceMs: this.#failures?.sinceMs ?? cutSinceMs, error: cutBy ?? this.#failures?.error };
  }

  /** Changes that are not acknowledged, with the one that was read ahead. */
  get unacknowledged(): number {
    return this.#acknowledgements.open + (this.#next === undefined ? 0 : 1);
  }

  /** Whether a change that it has handed out is not acknowledged. */
  get isAtWork(): boolean {
    return this.#acknowledgements.open > 0;
  }

  /** Whether it was asked to drain, and waits for no acknowledgement any more. */
  get isDrained(): boolean {
    return this.#state === "ended";
  }

  /** Returns the next change, if there is one. */
  take(): Taken<Item> | undefined {
    const next = this.#next;
    if (next === undefined || this.#state !== "following") return undefined;
    this.#next = undefined;
    const number = this.#acknowledgements.take(next.writtenMs, next.before);
    if (this.#watch !== undefined) void this.#pull(this.#watch);
    return { item: next.item, acknowledge: () => this.#acknowledgements.acknowledge(number) };
  }

  /**
   * Takes note of how far the watch is, and replaces one that has failed. Call it from a timer. In the middle of a turn, the
   * watch may have passed a change that has not arrived here yet, and its token would cover it.
   */
  checkpoint(): void {
    if (this.#state === "ended") return;
    const token = this.#next === undefined ? this.#watch?.token : this.#next.before.token;
    if (token !== undefined) this.#acknowledgements.reached(token);
    this.#noteDelay(token);
    if (this.#state === "draining") {
      if (!this.isAtWork || performance.now() >= this.#drainEndsMs) this.end();
    } else if (this.#watch === undefined) this.#begin();
  }

  /**
   * Reads and hands out no more, so that another consumer can continue once everything is acknowledged. The share waits for that no
   * longer than a lease lasts, because one change that is never acknowledged would stop all of its keys.
   */
  drain(): void {
    if (this.#state !== "following") return;
    this.#state = "draining";
    this.#drainEndsMs = performance.now() + LEASE_MS;
    void this.#watch?.return();
  }

  /** Ends it at once. Idempotent. */
  end(): void {
    this.#state = "ended";
    void this.#watch?.return();
  }

  #noteDelay(token: string | undefined): void {
    const isServed = this.#watch !== undefined && this.#watch.cutSinceMs === undefined;
    if (isServed) this.#failures = undefined;
    if (isServed && token !== undefined && decodeStart(token).existing === undefined)
      this.#behindSinceMs = undefined;
    else this.#behindSinceMs ??= this.#watch?.cutSinceMs ?? Date.now();
  }

  #begin(): void {
    const { position } = this.#acknowledgements;
    this.#hasToken = position !== "";
    try {
      this.#watch = this.#open(this.#hasToken ? { since: position } : { withExisting: true });
    } catch (thrown) {
      return this.#failed(AtollError.from(thrown));
    }
    if (!this.#hasToken) void this.#countOnceBegun(this.#watch);
    void this.#pull(this.#watch);
  }

  /**
   * Programs look for deleted keys when the count rises. Every watch without a token misses the deletes before its beginning, so each of them
   * counts, and only once it has begun.
   */
  async #countOnceBegun(watch: ShareWatch<Item>): Promise<void> {
    try {
      await watch.ready();
      this.#resyncs += 1;
    } catch {
      // `pull` meets the same failure.
    }
  }

  async #pull(watch: ShareWatch<Item>): Promise<void> {
    try {
      const { done, value } = await watch.next();
      if (done === true || this.#state === "ended") return;
      // The watch covers this change only when the next one is asked for.
      this.#next = { item: value, writtenMs: writtenMs(value), before: watch.bookmark };
      this.#events.ready();
    } catch (thrown) {
      if (this.#state !== "ended") this.#failed(AtollError.from(thrown));
    }
  }

  #failed(error: AtollError): void {
    const token = this.#watch?.token;
    this.#failures = { sinceMs: this.outage?.sinceMs ?? Date.now(), error };
    this.#watch = undefined;
    if (error.reason !== "RESYNC" && mayPass(error)) {
      // No change is on its way any more, and the next watch need not repeat what this one has delivered.
      if (token !== undefined) this.#acknowledgements.reached(token);
      return;
    }
    if (error.reason === "RESYNC" || (this.#hasToken && isTokenRefused(error))) {
      this.#acknowledgements.beginAnew();
      if (this.#state === "following") this.#begin();
      return;
    }
    this.end();
    this.#events.failed(error);
  }
}

/** Nobody knows when an existing value last changed, so it counts from now. */
function writtenMs({ hlc, initial }: AnyChange): number {
  return initial ? Date.now() : Number(hlc >> 16n);
}
