/**
 * The pace at which this node asks for catch-up pages, for all sessions together. It has a budget of bytes per second,
 * and uses only a part of that budget, and of the node's time, while live writes arrive. The receiver sets the pace
 * because it has to write the data (hints that drowned the live load: scylladb#7976, riak_kv#1039).
 */
import type { CatchUpPage } from "../../codec/index.js";
import { PAGE_SCALE_MAX } from "../../replica/index.js";
import { ByteBudget } from "./byte-budget.js";

/** Beside live writes, the node rests so many times as long as a page took, and leaves as much of the budget. */
const REST_BESIDE_LIVE = 3;
/**
 * A node with clients of its own multiplies its rest by this. To merge a page is only about a quarter of what its rows cost: they are also
 * decoded, stored, and written once more when the clock has reached them. That work fills the usual rest, and clients would find the node always busy.
 */
const LONGER_FOR_CLIENTS = 2.5;
/**
 * The event loop runs late where processors have more to do than they can. Live requests wait as long, at every node that they
 * pass, so a catch-up gives way beyond its own node.
 */
const REST_BESIDE_OTHERS = 10;
/** Timers are that inexact on an idle machine. */
const USUAL_LATENESS_MS = 1.5;
/** However long a page took: a process that hung is not to wait for longer still. */
const REST_MS_MAX = 100;
/** Part of the missing dots that may remain after each round. At this rate a catch-up ends within about ten minutes. */
const NEARER = 0.997;
/** More than lie between two clocks of a distant peer. */
const ROUNDS_FOR_A_LOW = 6;
/** The last live write counts for so long. */
const LIVE_FOR_MS = 1_000;

export class CatchUpThrottle {
  readonly #bytesPerSecond: number;
  readonly #budget = new ByteBudget();
  #liveWrites = 0;
  #liveAtMs = Number.NEGATIVE_INFINITY;
  #rest = REST_BESIDE_LIVE;
  #approach = new Approach();
  #pageScale = 1;

  constructor(bytesPerSecond: number) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** How many times as large as usual the pages should be. A session gets one page a round trip, which may be less than is written meanwhile. */
  get pageScale(): number {
    return this.#pageScale;
  }

  /** @param liveWrites how many have come to the node so far */
  noteLive(nowMs: number, liveWrites: number): void {
    if (liveWrites > this.#liveWrites) this.#liveAtMs = nowMs;
    this.#liveWrites = liveWrites;
  }

  /** A page came. @param nowMs monotonic */
  pay(nowMs: number, bytes: number): void {
    const share = this.#isBesideLive(nowMs) ? 1 / (1 + this.#rest) : 1;
    this.#budget.pay(nowMs, bytes, this.#bytesPerSecond * share);
  }

  /** How long to wait before another page is asked for. @param nowMs monotonic */
  pauseMs(nowMs: number): number {
    return this.#budget.pauseMs(nowMs);
  }

  /**
   * @param nowMs monotonic
   * @param workedMs what the node did for a page
   * @param lateMs how much later than asked for the node came to that page
   * @param favoursClients whether the node has clients, and no call waits for the next page
   * @returns how long to do nothing for the next one
   */
  restAfter(nowMs: number, workedMs: number, lateMs = 0, favoursClients = false): number {
    if (!favoursClients && !this.#isBesideLive(nowMs)) return 0;
    const costMs = favoursClients ? workedMs * LONGER_FOR_CLIENTS : workedMs;
    const lateness = Math.max(0, lateMs - USUAL_LATENESS_MS) * REST_BESIDE_OTHERS;
    return Math.min(REST_MS_MAX, (costMs + lateness / REST_BESIDE_LIVE) * this.#rest);
  }

  /**
   * Called once a round of anti-entropy. A replica that comes no nearer to the others rests half as long from then on, and asks for pages twice as
   * large. Otherwise a load that the node could well take would keep it behind for ever.
   *
   * @param missing dots that others hold and no page has brought, while a catch-up is under way; 0: none is; undefined:
   * nobody can tell
   */
  noteMissing(missing: number | undefined): void {
    if (missing === 0) [this.#rest, this.#pageScale] = [REST_BESIDE_LIVE, 1];
    if (missing === undefined || missing === 0) this.#approach = new Approach();
    else if (this.#approach.isStuckAt(missing)) {
      this.#rest /= 2;
      this.#pageScale = Math.min(PAGE_SCALE_MAX, 2 * this.#pageScale);
    }
  }

  #isBesideLive(nowMs: number): boolean {
    return nowMs - this.#liveAtMs < LIVE_FOR_MS;
  }
}

/** Follows the number of missing dots from round to round. */
class Approach {
  #last = Number.POSITIVE_INFINITY;
  #wasNoNearer = false;
  #least = Number.POSITIVE_INFINITY;
  #roundsSinceLeast = 0;

  /**
   * Whether the number has not fallen for two rounds; one may only have shown what more is missing. A distant peer tells its clock only every few rounds, so the
   * number falls between these, however far the replica drops behind. It is therefore stuck, too, if it has not reached a new low for long.
   */
  isStuckAt(missing: number): boolean {
    const isNearer = missing <= this.#last * NEARER;
    const isLeast = missing <= this.#least * NEARER;
    this.#roundsSinceLeast = isLeast ? 0 : this.#roundsSinceLeast + 1;
    const isStuck = (!isNearer && this.#wasNoNearer) || this.#roundsSinceLeast >= ROUNDS_FOR_A_LOW;
    // The first round has looked at some partitions before their clocks came, so its number is too low.
    const isFirst = this.#last === Number.POSITIVE_INFINITY;
    if ((isLeast || isStuck) && !isFirst) [this.#least, this.#roundsSinceLeast] = [missing, 0];
    [this.#last, this.#wasNoNearer] = [missing, !isNearer];
    return isStuck;
  }
}

/** About what a page brought over the link and to the disk. */
export function bytesOf(page: CatchUpPage["body"]): number {
  if (page.kind === "refused" || page.kind === "below-floor") return 0;
  if (page.kind === "copy")
    return page.entries.bytes.length + (page.compared?.areSame.length ?? 0) * LEFTOVER_BYTES;
  let bytes = page.kind === "log" ? page.entries.length * POINTER_BYTES : 0;
  for (const { rowKey, live } of page.rows)
    bytes += live.reduce((sum, dot) => sum + dot.payload.data.length, rowKey.length + ROW_OVERHEAD_BYTES);
  return bytes;
}

/** The digest in the request, and the answer to it. */
const LEFTOVER_BYTES = 9;
const POINTER_BYTES = 64;
const ROW_OVERHEAD_BYTES = 64;
