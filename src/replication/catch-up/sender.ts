/**
 * The sending side of catch-up. It builds one page in a turn of the event loop, whichever peer asks, so that a live
 * request waits for one page at most. The request says which page is next; the sender keeps no state but who has asked for what,
 * and the snapshots of copies. While clients use this node, it rests between two pages of copies, as long as `LiveLoad` says.
 */
import { type CatchUpPage, type CatchUpRequest, FEATURES } from "../../codec/index.js";
import { buildPage, PAGE_POINTERS, rowsOfLog } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import type { StoreKey } from "../../storage/index.js";
import type { Environment } from "../environment.js";
import { LogReaders } from "../hints/log-readers.js";
import { ServedCopies } from "./served-copies.js";

/** The most requests that wait. Peers repeat those that are dropped. */
const ASKED_MAX = 4_096;
/** A peer counts as catching up for this long after its last request. */
const CATCHING_UP_FOR_MS = 1_000;
/** A page for which the link has no room is built again after this time. */
const AGAIN_MS = 100;
/** However slow clients are, copies go on at this pace. */
const REST_MS_MAX = 100;
/** Rests keep no request waiting for longer. A peer that hears nothing for twice as long gives its copies up. */
const QUEUE_MS_MAX = 2_500;

interface Asked {
  readonly from: number;
  /** The link over which the request arrived. */
  readonly generation: number;
  readonly request: CatchUpRequest;
  /** When it arrived, on the monotonic clock. */
  readonly atMs: number;
}

export interface SenderHooks {
  /** Whether the peer last said that its replica is in doubt. */
  isInDoubt(partition: number, peer: number): boolean;
  /** Whether a row of the partition is known to be damaged here. */
  isHealing(partition: number): boolean;
}

export class CatchUpSender {
  readonly readers: LogReaders;
  readonly #environment: Environment;
  readonly #hooks: SenderHooks;
  readonly #pageBytes: number;
  #asked: Asked[] = [];
  /** Requests whose pages were dropped. The peer does not repeat them while it gets pages of other partitions. */
  #dropped: Asked[] = [];
  #again: Timer | undefined;
  readonly #askedAtMs = new Map<number, number>();
  readonly #copies: ServedCopies;
  /** Runs while no page of a copy may be built. */
  #rest: Timer | undefined;
  /** How long the last page of a copy took, from the disk to the link. */
  #pageMs = 0;
  /** How many entries the next page of a log is likely to have. With large values, these are few. */
  #logPageEntries = PAGE_POINTERS;
  #isDue = false;

  constructor(environment: Environment, hooks: SenderHooks, pageBytes: number) {
    this.#environment = environment;
    this.#hooks = hooks;
    this.readers = new LogReaders(environment.clock);
    this.#pageBytes = pageBytes;
    this.#copies = new ServedCopies(environment, pageBytes);
  }

  peerDown(peer: number): void {
    this.#dropped = this.#dropped.filter(({ from }) => from !== peer);
    this.#copies.peerDown(peer);
  }

  close(): void {
    this.#again?.cancel();
    this.#rest?.cancel();
    this.#copies.close();
  }

  layoutChanged(): void {
    this.#copies.layoutChanged();
  }

  closeSnapshots(): void {
    this.#copies.giveUp();
  }

  /** Whether the peer has recently asked this node for pages, so that it lacks writes and is busy with them. */
  isCatchingUp(peer: number): boolean {
    const askedAtMs = this.#askedAtMs.get(peer);
    return askedAtMs !== undefined && this.#environment.clock.monotonicMs() - askedAtMs < CATCHING_UP_FOR_MS;
  }

  /** Queues a page request of a peer. A later request for the same partition replaces it. */
  serve(from: number, request: CatchUpRequest): void {
    const atMs = this.#environment.clock.monotonicMs();
    this.#askedAtMs.set(from, atMs);
    const isOlder = (asked: Asked): boolean =>
      asked.from === from && asked.request.partition === request.partition;
    this.#asked = this.#asked.filter((asked) => !isOlder(asked));
    this.#dropped = this.#dropped.filter((asked) => !isOlder(asked));
    if (this.#asked.length + this.#dropped.length >= knob("catch-up-requests", ASKED_MAX)) return;
    this.#asked.push({ from, generation: this.#environment.links.generationOf(from), request, atMs });
    this.#serveSoon();
  }

  #serveSoon(): void {
    if (this.#isDue || this.#next < 0) return;
    this.#isDue = true;
    this.#environment.timers.endOfTurn(() => {
      const at = this.#next;
      const [next] = at < 0 ? [] : this.#asked.splice(at, 1);
      this.#environment.commit.prefetcher.after(this.#rowsOf(next), () => {
        this.#isDue = false;
        if (next?.request.copy !== undefined) this.#restAfterCopy();
        this.#serveSoon();
        if (next !== undefined) this.#serve(next);
      });
    });
  }

  /** Only a page of the log reads rows by their keys. */
  *#rowsOf(asked: Asked | undefined): Generator<StoreKey> {
    if (asked === undefined || asked.request.copy !== undefined || asked.request.rows !== undefined) return;
    const replica = this.#environment.replica(asked.request.partition);
    if (replica !== undefined) yield* rowsOfLog(replica, asked.request).take(this.#logPageEntries);
  }

  /** The place of the first request that may be served now, or -1. Replicas that lack a few writes do not wait for copies. */
  get #next(): number {
    return this.#asked.findIndex(({ request }) => this.#rest === undefined || request.copy === undefined);
  }

  /** The rest begins with the page, because a page whose snapshot is closed meanwhile never ends. */
  #restAfterCopy(): void {
    const { clock, live, timers } = this.#environment;
    const restMs = this.#pageMs * (1 + live.restAfterPage());
    if (!live.isPresent) return;
    const nowMs = clock.monotonicMs();
    const mostMs = this.#asked.reduce(
      (most, { atMs }, before) => Math.min(most, (atMs + QUEUE_MS_MAX - nowMs) / (before + 1)),
      REST_MS_MAX,
    );
    this.#rest = timers.after(Math.max(0, Math.min(restMs, mostMs)), () => {
      this.#rest = undefined;
      this.#serveSoon();
    });
  }

  #serveAgain(asked: Asked): void {
    this.#dropped.push(asked);
    this.#again ??= this.#environment.timers.after(AGAIN_MS, () => {
      this.#again = undefined;
      this.#asked.push(...this.#dropped.splice(0));
      this.#serveSoon();
    });
  }

  #serve(asked: Asked): void {
    const { from, generation, request } = asked;
    const { clock, hlc, links, liveness, view } = this.#environment;
    const startedAtMs = clock.monotonicMs();
    const { partition, session } = request;
    const replica = this.#environment.replica(partition);
    const knowsNotes = liveness.featuresOf(from) >= FEATURES.logNotes;
    const answer = (body: CatchUpPage["body"]): boolean => {
      const notes =
        knowsNotes && "floor" in body && replica !== undefined ? { logNotes: replica.logNotes } : {};
      const page = { type: "catch-up-page", partition, session, hlc: hlc.last, body, ...notes } as const;
      const isTaken = links.answer(from, generation, page);
      if (!isTaken) this.#serveAgain(asked);
      if (body.kind === "log" && !(body.isLast && isTaken))
        this.readers.reading(partition, from, request.position, body.target);
      else this.readers.done(partition, from);
      if (body.kind === "log")
        this.#logPageEntries = Math.max(body.entries.length, body.isLast ? this.#logPageEntries : 1);
      if (body.kind === "copy") this.#pageMs = clock.monotonicMs() - startedAtMs;
      return isTaken;
    };
    if (replica === undefined)
      return void answer({ kind: "refused", reason: "the partition is not held here" });
    // Until this node knows of the new replica, its statements may let others forget what a copy would lack.
    if (!view.isReplica(partition, from))
      return void answer({ kind: "refused", reason: "the source does not know of this replica yet" });
    if (request.copy !== undefined) return this.#copies.serve(from, request, replica, answer);
    // The full sync would end at the damaged row, and bring all rows before it again with each attempt.
    if (request.rows !== undefined && request.rows.after === undefined && this.#hooks.isHealing(partition))
      return void answer({ kind: "refused", reason: "a row of the source is damaged" });
    buildPage(replica, request, answer, this.#hooks.isInDoubt(partition, from), this.#pageBytes);
  }
}
