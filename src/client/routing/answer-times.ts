/**
 * Finds a node that answers far later than the others of its region, as one with a slow disk or a stalling process does. Such a node
 * fails no request and passes its health checks, so the circuit breaker never opens for it.
 *
 * Only requests of one kind and level are compared. Means are geometric, so that some large values at one node do not make it look
 * slow. A slow node is passed over for all kinds at once, and for a while, so that the reads and writes of a key still meet at one node.
 * Then it gets its share again.
 */
import type { CallTerms } from "../connection/call-terms.js";

/** A period lasts until it has so many answers, and for at least so long. */
const PERIOD_ANSWERS_MIN = 5;
const PERIOD_MS_MIN = 1_000;
/** A period is slow if its mean is at least this long, and so many times as long as is usual at the other nodes. */
const SLOW_MS_MIN = 50;
const SLOW_FACTOR = 5;
/** One pause, such as a garbage collection, makes only one period slow. */
const SLOW_PERIODS_MIN = 2;
/** The wait doubles each time that the node is still slow afterwards. */
const WAIT_MS_MIN = 10_000;
const WAIT_MS_MAX = 60_000;

/** Scans, watches, and pages or sizes of sets and maps have no kind, because their time depends on their key more than on their node. */
export type RequestKind = "get" | "write" | "batch-get" | "batch-write";

export interface TimedRequest {
  readonly kind?: RequestKind | undefined;
  readonly terms: Pick<CallTerms, "level">;
}

type Level = CallTerms["level"];

/** The answers of one node to one kind of request. */
class Periods {
  /** Of the last period that has ended. */
  meanMs: number | undefined;
  /** How many periods in a row were slow. */
  slowCount = 0;
  /** Requests from before do not count: they may have waited for what made the last period slow. */
  #lastEndMs = Number.NEGATIVE_INFINITY;
  #beganAtMs = 0;
  #answers = 0;
  #logarithms = 0;

  /** @returns the mean, if this answer ends a period */
  add(startedAtMs: number, nowMs: number): number | undefined {
    if (startedAtMs < this.#lastEndMs) return undefined;
    if (this.#answers === 0) this.#beganAtMs = nowMs;
    this.#answers += 1;
    this.#logarithms += Math.log1p(nowMs - startedAtMs);
    if (this.#answers < PERIOD_ANSWERS_MIN || nowMs - this.#beganAtMs < PERIOD_MS_MIN) return undefined;
    this.meanMs = Math.expm1(this.#logarithms / this.#answers);
    this.beginAt(nowMs);
    return this.meanMs;
  }

  beginAt(atMs: number): void {
    this.#lastEndMs = atMs;
    this.#answers = 0;
    this.#logarithms = 0;
  }
}

/** Of one node. All times are of `performance.now()`. */
export class AnswerTimes {
  readonly #periods: Record<RequestKind, Map<Level, Periods>> = {
    get: new Map(),
    write: new Map(),
    "batch-get": new Map(),
    "batch-write": new Map(),
  };
  readonly #neighbours: () => readonly AnswerTimes[];
  /** Undefined while the node is not passed over, which spares nearly all requests a look at the clock. */
  #slowUntilMs: number | undefined;

  /** @param neighbours gives those of the other nodes of the region */
  constructor(neighbours: () => readonly AnswerTimes[]) {
    this.#neighbours = neighbours;
  }

  get isSlow(): boolean {
    if (this.#slowUntilMs !== undefined && performance.now() >= this.#slowUntilMs)
      this.#slowUntilMs = undefined;
    return this.#slowUntilMs !== undefined;
  }

  add({ kind, terms: { level } }: TimedRequest, startedAtMs: number, nowMs: number): void {
    if (kind === undefined || this.isSlow) return;
    const periods = this.#periodsOf(kind, level);
    const meanMs = periods.add(startedAtMs, nowMs);
    if (meanMs === undefined) return;
    const isSlow = meanMs >= SLOW_MS_MIN && meanMs >= SLOW_FACTOR * this.#usualMs(kind, level);
    periods.slowCount = isSlow ? periods.slowCount + 1 : 0;
    if (periods.slowCount < SLOW_PERIODS_MIN) return;
    const waitMs = WAIT_MS_MIN * 2 ** (periods.slowCount - SLOW_PERIODS_MIN);
    const untilMs = nowMs + Math.min(waitMs, WAIT_MS_MAX);
    this.#slowUntilMs = untilMs;
    // The node is judged by fresh answers when it comes back.
    for (const byLevel of Object.values(this.#periods))
      for (const each of byLevel.values()) each.beginAt(untilMs);
  }

  /**
   * The upper median of the other nodes, or infinity if none is known. A node that is passed over keeps its long mean. So if slow
   * requests only follow their keys to the next node, that one does not count as slow, too.
   */
  #usualMs(kind: RequestKind, level: Level): number {
    const means = this.#neighbours().flatMap((other) => other.#periodsOf(kind, level).meanMs ?? []);
    return means.sort((a, b) => a - b)[means.length >> 1] ?? Number.POSITIVE_INFINITY;
  }

  #periodsOf(kind: RequestKind, level: Level): Periods {
    const byLevel = this.#periods[kind];
    let periods = byLevel.get(level);
    if (periods === undefined) {
      periods = new Periods();
      byLevel.set(level, periods);
    }
    return periods;
  }
}
