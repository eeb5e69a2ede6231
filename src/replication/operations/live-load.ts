/**
 * How the operations of clients fare at this node, so that copies of partitions can give way to them. It keeps the latencies of
 * operations that ran while no copy did. Beside a copy, each operation that takes much longer than those doubles the rest between two
 * pages, and the other operations shorten it slowly. So the rest settles where the copy makes about one operation in two
 * hundred slow.
 */
import type { Clock } from "../../runtime/index.js";

/** At most one operation is timed in this time. */
const SAMPLE_EVERY_MS = 1;
/** An operation or a page counts as recent for so long. */
const RECENT_MS = 1_000;
/** So many latencies tell what is usual, and no fewer than the least. */
const USUAL_MAX = 1_024;
const USUAL_LEAST = 32;
/** They are judged in periods of so many. */
const PERIOD_LENGTH = 128;
/** An operation is slow if it takes this much longer than the given part of the usual ones. */
const USUAL_PART = 0.98;
const SLOW_FACTOR = 1.5;
const SLOW_MARGIN_MS = 0.5;
/** Rests, in multiples of the time that a page took. */
const REST_LEAST = 1;
const REST_FIRST = 8;
const REST_MOST = 64;
/** One stall makes many operations slow, and counts once. */
const STALL_MS = 200;
/** The part of the operations that a copy may make slow. */
const SLOWED_PART = 1 / 200;
/** With few operations, time halves the rest. */
const HALVING_MS = 20_000;
/** If operations stay slow beside the longest rests for so long, the load itself has changed. Their latencies then count as usual. */
const IN_VAIN_MS = 120_000;

interface Slowness {
  readonly aboveMs: number;
  /** This part of the operations is that slow without a copy. */
  readonly usualPart: number;
}

export class LiveLoad {
  readonly #clock: Clock;
  readonly #isHeeded: boolean;
  readonly #usualMs: number[] = [];
  #usualCount = 0;
  /** Undefined if it has to be computed anew. */
  #slow: Slowness | undefined;
  #rest = REST_FIRST;
  #sampledAtMs = Number.NEGATIVE_INFINITY;
  #stalledAtMs = Number.NEGATIVE_INFINITY;
  /** When the rest was last shorter than half of the longest. */
  #easedAtMs = Number.POSITIVE_INFINITY;
  #pageAtMs = Number.NEGATIVE_INFINITY;

  /** @param isHeeded false: copies go as if there were no clients */
  constructor(clock: Clock, isHeeded = true) {
    this.#clock = clock;
    this.#isHeeded = isHeeded;
  }

  /** Whether clients have asked this node of late. */
  get isPresent(): boolean {
    return this.#clock.monotonicMs() - this.#sampledAtMs < RECENT_MS;
  }

  /** An operation begins. Returns what is to get its outcome in the place of `done`. */
  timed<Outcome>(done: (outcome: Outcome) => void): (outcome: Outcome) => void {
    if (!this.#isHeeded) return done;
    const startedAtMs = this.#clock.monotonicMs();
    if (startedAtMs - this.#sampledAtMs < SAMPLE_EVERY_MS) return done;
    this.#sampledAtMs = startedAtMs;
    return this.#timing(startedAtMs, done);
  }

  /** This node works on a page of a copy. Returns how many times as long as a page takes it is to leave to clients. */
  restAfterPage(): number {
    const nowMs = this.#clock.monotonicMs();
    const sinceMs = nowMs - this.#pageAtMs;
    this.#pageAtMs = nowMs;
    if (sinceMs >= HALVING_MS) this.#rest = REST_FIRST;
    else this.#shorten(sinceMs / HALVING_MS);
    if (this.#rest < REST_MOST / 2) this.#easedAtMs = nowMs;
    return this.#rest;
  }

  #timing<Outcome>(startedAtMs: number, done: (outcome: Outcome) => void): (outcome: Outcome) => void {
    return (outcome) => {
      this.#note(startedAtMs, this.#clock.monotonicMs());
      done(outcome);
    };
  }

  #note(startedAtMs: number, nowMs: number): void {
    const tookMs = nowMs - startedAtMs;
    const isBesideCopy = startedAtMs - this.#pageAtMs < RECENT_MS;
    const isInVain = nowMs - this.#easedAtMs > IN_VAIN_MS;
    if (!isBesideCopy || isInVain || this.#usualCount < USUAL_LEAST) this.#learn(tookMs);
    if (!isBesideCopy || this.#usualCount < USUAL_LEAST) return;
    this.#slow ??= usualSlowness(this.#usualMs);
    if (tookMs <= this.#slow.aboveMs) return this.#shorten(this.#slow.usualPart + SLOWED_PART);
    if (nowMs - this.#stalledAtMs < STALL_MS) return;
    this.#stalledAtMs = nowMs;
    this.#rest = Math.min(REST_MOST, this.#rest * 2);
  }

  #learn(tookMs: number): void {
    this.#usualMs[this.#usualCount++ % USUAL_MAX] = tookMs;
    if (this.#usualCount % USUAL_LEAST === 0) this.#slow = undefined;
  }

  #shorten(halvings: number): void {
    this.#rest = Math.max(REST_LEAST, this.#rest / 2 ** halvings);
  }
}

/**
 * That of the median period. Of all latencies together, one stall would set the limit, and the copy could then make every operation
 * as slow. A move often follows a stall: a node has just died or started.
 */
function usualSlowness(usualMs: readonly number[]): Slowness {
  const periods = Array.from({ length: Math.floor(usualMs.length / PERIOD_LENGTH) }, (_, at) =>
    slownessOf(usualMs.slice(at * PERIOD_LENGTH, (at + 1) * PERIOD_LENGTH)),
  ).sort((one, other) => one.aboveMs - other.aboveMs);
  return periods[(periods.length - 1) >> 1] ?? slownessOf(usualMs);
}

function slownessOf(usualMs: readonly number[]): Slowness {
  const sorted = Float64Array.from(usualMs).sort();
  const aboveMs = (sorted[Math.floor(sorted.length * USUAL_PART)] ?? 0) * SLOW_FACTOR + SLOW_MARGIN_MS;
  return { aboveMs, usualPart: sorted.filter((tookMs) => tookMs > aboveMs).length / sorted.length };
}
