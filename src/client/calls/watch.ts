import { stepsOf } from "../../causality/index.js";
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { onAbort } from "../options/on-abort.js";
import { optionNames } from "../options/option-names.js";
import type { CallOptions } from "../options/settings.js";
import { boundBytes, type Key, keyBytes } from "../values/key.js";
import { addDecoded, type MayBeUndecoded } from "../values/undecoded.js";
import { plainBytes } from "../values/value-codec.js";
import type { BucketCalls } from "./bucket-calls.js";
import { dotNames } from "./known-dots.js";
import { LoopEnd } from "./loop-end.js";
import type { TextKeys } from "./scan.js";
import { checkFollowed, checkShare, type WatchShare } from "./share.js";
import type { WatchConnection } from "./watch-outage.js";
import { readSnapshot } from "./watch-snapshot.js";
import { type WatchQuery, watchReplies } from "./watch-stream.js";
import { decodeStart, type GivenUpTo, type WatchStart } from "./watch-token.js";
import { type Bookmark, Trail } from "./watch-trail.js";

const NOTHING = Buffer.alloc(0);

type Replies = ReturnType<typeof watchReplies>;

/**
 * What to watch in a bucket, and from when. `timeoutMs` limits how long the watch may take to begin, and each attempt
 * to read a page of existing values. `consistency` applies to existing values only, because changes are shown as this
 * region sees them. `signal` ends the watch with CANCELLED.
 */
export interface WatchOptions extends CallOptions {
  /**
   * Only keys that begin with this. If it contains a whole `{tag}`, the watch follows one partition; otherwise, it
   * follows all.
   */
  readonly prefix?: Key;
  /** Only this key. */
  readonly key?: Key;
  /**
   * The `token` of an earlier watch of the same keys. The watch continues where that one was. If that one had not
   * delivered all existing values, the rest comes first, with `initial: true`. Default: begin now.
   */
  readonly since?: string | undefined;
  /**
   * Whether to deliver existing values first, each with `initial: true`. The changes follow without a gap: a write in
   * the meantime comes as an existing value, as a change, or as both. It cannot be combined with `since`. Default:
   * false.
   */
  readonly withExisting?: boolean;
  /**
   * Only one of `count` equal parts of the bucket, so that `count` watches with the indexes from 0 follow all of it. All
   * changes of a key are in the same share. `count` is at most the cluster's number of partitions. It cannot be combined
   * with `key` or `prefix`. Default: the whole bucket.
   */
  readonly share?: WatchShare;
}

export const WATCH_OPTIONS = optionNames<WatchOptions & TextKeys>({
  consistency: true,
  timeoutMs: true,
  signal: "signal",
  prefix: true,
  key: true,
  since: true,
  withExisting: "boolean",
  share: true,
  keys: true,
});

/** What a change says besides the present value of the key. */
export interface ChangeOf<K extends Key = string> extends MayBeUndecoded {
  readonly key: K;
  /**
   * The writes that led to this change, by names that are unique in the cluster. One change may show several writes. A
   * change is delivered again only if it has a write that was not delivered before, or if the key had another value in the
   * meantime. Empty with `initial`.
   */
  readonly dots: readonly string[];
  /** The highest stamp of these writes: 48 bits of milliseconds since 1970, 16 bits of counter. */
  readonly hlc: bigint;
  /** Whether the value existed before the watch began. See `withExisting`. */
  readonly initial: boolean;
}

/** A change, and the present value of the key, or of the member or leaf in it. */
export type Change<Shown, K extends Key = string> = ChangeOf<K> & Shown;

/**
 * Iterates over the changes of a bucket as they become visible in the region. The changes of each key come in order.
 * Leaving the loop ends the watch.
 *
 * - Keys are shown as they are when the watch reads them. So several writes in a row may come as one change, but the
 *   last one is always shown, and no key goes back to an earlier value. There are two exceptions. If a node dies with the
 *   only copy of a write that was shown, the key may go back, and the write comes again once the node is back. If the
 *   replica that shows the changes lags behind those that gave an existing value, the key may go back until it has caught up.
 * - Each change is delivered at least once. If a stream breaks, the next one resumes from the last token, if need be at
 *   another node. What this watch has delivered is not repeated, unless the key had another value in the meantime. What
 *   an earlier watch delivered before its `token` was taken may be.
 * - A slow loop blocks nothing. Changes that it has not read yet stay in the store's log, for as long as the log keeps
 *   them.
 *
 * Errors are of the class `AtollError`. With the reason `RESYNC`, the watch cannot continue from `since`, or from where
 * it was cut off or not read for long: the log no longer reaches back that far, or the nodes have restarted since and
 * cannot tell. Begin a new watch, `withExisting`. With `WRONG_CLUSTER`, all addresses belong to another cluster by now.
 * Connect again.
 */
export class Watch<Item> implements AsyncIterableIterator<Item, undefined, void>, AsyncDisposable {
  #replies: Replies;
  readonly #repliesFrom: (resumeToken: Buffer, signal: AbortSignal) => Replies;
  /** Ends the replies with which the watch begins. */
  readonly #first = new AbortController();
  readonly #existing: ReturnType<typeof readSnapshot> | undefined;
  readonly #items: AsyncGenerator<Item, undefined, void>;
  readonly #share: WatchShare | null;
  readonly #connection: WatchConnection = { cutSinceMs: Date.now(), hasBegun: false };
  readonly #end: LoopEnd;
  #begun: Promise<void> | undefined;
  #quiet: Promise<void> | undefined;
  #trail: Trail;
  /** Undefined if no existing values are left to deliver. */
  #givenUpTo: GivenUpTo | undefined;
  /** Moves the position past the change that the loop has. Undefined if it has none, or the position is past it. */
  #pass: (() => void) | undefined;

  /**
   * @internal Use `watch` of a bucket.
   * @throws AtollError INVALID_ARGUMENT that names the option
   */
  constructor(calls: BucketCalls, options: WatchOptions, read: (change: kv.Change__Output) => Item) {
    const { consistency, signal, timeoutMs } = options;
    const query = queryOf(options);
    this.#share = query.share;
    const { existing, resumeToken } = startOf(options);
    this.#trail = new Trail(resumeToken);
    this.#givenUpTo = existing;
    this.#end = new LoopEnd(signal);
    const terms = {
      signal: this.#end.signal,
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
      ...(consistency === undefined ? {} : { consistency }),
    };
    // Reads in the session of the watch include everything that was written before the watch began.
    const session = existing === undefined ? calls.outsideSessions() : calls.inOwnSession();
    this.#repliesFrom = (from, until) =>
      watchReplies(session, query, from, { ...terms, signal: until }, this.#connection, signal);
    onAbort(terms.signal, () => this.#first.abort(terms.signal.reason));
    this.#replies = this.#repliesFrom(resumeToken, this.#first.signal);
    const isResumed = resumeToken.length > 0;
    this.#existing =
      existing &&
      readSnapshot(session, query, { from: existing, isResumed }, terms, this.#connection, signal);
    this.#items = this.#read(read);
  }

  /** Resolves once the watch has begun. All writes after that are delivered. The first `next` waits for this, too. */
  ready(): Promise<void> {
    this.#begun ??= this.#begin();
    return this.#begun;
  }

  /**
   * The token with which another watch of the same keys continues; pass it as `since`. It covers a change, or an existing value, once the loop
   * asks for the next one, or calls `ack`. If the loop was left before it had read all existing values, the next watch
   * delivers the rest of them first, and then the changes. Undefined until the watch has begun.
   */
  get token(): string | undefined {
    return this.bookmark.token;
  }

  /** @internal It keeps the `token` of this moment, and costs less than reading that. */
  get bookmark(): Bookmark {
    return this.#trail.bookmark(this.#givenUpTo);
  }

  /**
   * Says that the work on the latest change is done, so that `token` covers it. Call it before you leave the loop, or the next watch
   * begins with that change. Asking for the next change says the same. Idempotent.
   */
  ack(): void {
    this.#pass?.();
    this.#pass = undefined;
  }

  /**
   * Since when no node has served the watch, in milliseconds since 1970. Undefined while one does. The watch tries again for as long as the
   * program waits, so this is how a program can tell a quiet bucket from a cluster that is out of reach.
   */
  get cutSinceMs(): number | undefined {
    return this.#connection.cutSinceMs;
  }

  /** Why the latest attempt to go on has failed. Undefined while a node serves the watch, and until an attempt has failed. */
  get cutBy(): AtollError | undefined {
    return this.#connection.cutBy;
  }

  next(): Promise<IteratorResult<Item, undefined>> {
    return this.#items.next();
  }

  /** Ends the watch. A `next` that is waiting then resolves without a change. */
  async return(): Promise<IteratorResult<Item, undefined>> {
    this.#end.leave();
    const ended = await this.#items.return(undefined);
    await this.#replies.return(undefined);
    return ended;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Calls `return`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async #begin(): Promise<void> {
    if (this.#end.isLeft) throw AtollError.cancelled(this.#end.signal.reason);
    const { done, value } = await this.#end.during(() => this.#replies.next());
    if (done === true) throw AtollError.from(new Error("the watch ended before it began"));
    if (this.#share !== null) checkFollowed(value.resumeToken, this.#share);
    this.#trail = new Trail(value.resumeToken);
    if (this.#existing !== undefined) this.#quiet = this.#followWhileQuiet();
  }

  /**
   * Moves the position on during the existing values, so that it stays inside the log, and ends the stream at the first
   * change. That change may be older than the existing value of its key, so a later stream has to read the key again.
   */
  async #followWhileQuiet(): Promise<void> {
    try {
      for await (const { changes, resumeToken } of this.#end.each(this.#replies)) {
        if (changes.length > 0) return;
        if (resumeToken.length > 0) this.#trail = new Trail(resumeToken);
      }
    } catch {
      // The position stays valid, and the stream after the existing values meets any failure that lasts.
    }
  }

  /** Replaces the first stream by one that reads its rows after the existing values. */
  async #turnToChanges(): Promise<void> {
    this.#givenUpTo = undefined;
    this.#first.abort();
    await this.#quiet;
    this.#replies = this.#repliesFrom(this.#trail.start, this.#end.signal);
  }

  async *#read(read: (change: kv.Change__Output) => Item): AsyncGenerator<Item, undefined, void> {
    try {
      await this.ready();
      if (this.#existing !== undefined) {
        for await (const { change, upTo } of this.#end.each(this.#existing)) {
          this.#end.throwIfAborted();
          const item = read(change);
          this.#pass = () => {
            this.#givenUpTo = upTo;
          };
          yield item;
          this.ack();
        }
        await this.#turnToChanges();
      }
      for await (const { changes, resumeToken, tellsStepsBack } of this.#end.each(this.#replies)) {
        // At an earlier node the position may go back unnoticed, so only its own tokens are safe.
        const steps = tellsStepsBack ? stepsOf(changes) : [];
        const passReply = (): void => {
          if (resumeToken.length > 0) this.#trail = new Trail(resumeToken);
        };
        if (changes.length === 0) passReply();
        for (const [at, change] of changes.entries()) {
          this.#end.throwIfAborted();
          const item = read(change);
          this.#pass = () => {
            const step = steps[at];
            if (step !== undefined) this.#trail.pass(step);
            if (at === changes.length - 1) passReply();
          };
          yield item;
          this.ack();
        }
      }
    } catch (thrown) {
      if (!this.#end.isLeft) throw thrown;
    } finally {
      this.#first.abort();
      await this.#replies.return(undefined);
    }
    return undefined;
  }
}

/** Adds to `shown` what every change has. */
export function changeOf<Shown extends object, K extends Key>(
  change: kv.Change__Output,
  decodeKey: () => K,
  shown: Shown,
): Change<Shown, K> {
  const dots = dotNames(change);
  const entry = Object.assign(shown, { dots, hlc: BigInt(change.hlc), initial: dots.length === 0 });
  addDecoded(entry, () => ({ key: plainBytes(change.key), values: [] }), { key: decodeKey });
  return entry;
}

function queryOf({ key, prefix, share }: WatchOptions): WatchQuery {
  if (key !== undefined && prefix !== undefined)
    throw AtollError.invalid(
      "key",
      "key and prefix exclude each other: watch one key, or all keys with a prefix",
    );
  if (share !== undefined && (key ?? prefix) !== undefined)
    throw AtollError.invalid(
      "share",
      "share cannot be combined with key or prefix: it is a part of a bucket",
    );
  return {
    key: key === undefined ? NOTHING : keyBytes(key),
    prefix: boundBytes(prefix, "prefix"),
    share: share === undefined ? null : checkShare(share),
  };
}

function startOf({ since, withExisting = false }: WatchOptions): WatchStart {
  if (since === undefined)
    return { resumeToken: NOTHING, existing: withExisting ? { kind: "nothing" } : undefined };
  if (!withExisting) return decodeStart(since);
  throw AtollError.invalid(
    "since",
    "since and withExisting exclude each other: resume a watch, or start a new one",
  );
}
