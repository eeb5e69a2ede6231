/** Replication lag by the writer's region: the time from a write's stamp to its durable apply on this node. */
import { hlcWallMs } from "../../causality/index.js";
import type { Delta } from "../../codec/index.js";

interface RegionLag {
  readonly region: string;
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Of the writes that arrived in the last minute. */
  readonly recentMaxMs: number;
  readonly sumMs: number;
  /** How many writes were at most so late as each of `LAG_BOUNDS_MS`. */
  readonly counts: readonly number[];
}

/** Those of a histogram in the metrics. */
export const LAG_BOUNDS_MS = [
  10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000, 3_600_000,
] as const;

/** The maximum of the last minute is kept in parts, so that it forgets by and by. */
const RECENT_PARTS = 6;
const RECENT_PART_MS = 10_000;

export class LagTracker {
  readonly #histograms = new Map<string, LagHistogram>();

  /** Clocks of two regions differ: what they make negative counts as zero. */
  add(region: string, delta: Delta, wallMs: number): void {
    let histogram = this.#histograms.get(region);
    if (histogram === undefined) {
      histogram = new LagHistogram();
      this.#histograms.set(region, histogram);
    }
    histogram.record(Math.max(0, wallMs - hlcWallMs(delta.hlc)), wallMs);
  }

  report(wallMs: number): RegionLag[] {
    return [...this.#histograms].map(([region, histogram]) => ({
      region,
      count: histogram.count,
      p50Ms: histogram.quantile(0.5),
      p99Ms: histogram.quantile(0.99),
      maxMs: histogram.maxMs,
      recentMaxMs: histogram.recentMaxMs(wallMs),
      sumMs: histogram.sumMs,
      counts: histogram.countsUpTo(LAG_BOUNDS_MS),
    }));
  }
}

/** Buckets to a power of two: a quantile is at most 1/32 too high. */
const SUB_BUCKETS = 32;
const POWERS = 32;

/**
 * A log-linear histogram of milliseconds in a few KB. The library that the load tool would use costs each node 13 MB of
 * memory and its start 50 ms, for two numbers.
 */
class LagHistogram {
  /** Whole numbers. 32 bits are full after days. */
  readonly #counts = new Float64Array(SUB_BUCKETS * POWERS);
  /** By the number of the part, counted from 1970. */
  readonly #recent = new Map<number, number>();
  count = 0;
  maxMs = 0;
  sumMs = 0;

  record(lagMs: number, wallMs: number): void {
    const part = Math.floor(wallMs / RECENT_PART_MS);
    const known = this.#recent.get(part);
    if (known === undefined || lagMs > known) this.#recent.set(part, lagMs);
    if (known === undefined) this.#forgetAround(part);
    const bucket = bucketOf(lagMs);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.count++;
    this.sumMs += lagMs;
    this.maxMs = Math.max(this.maxMs, lagMs);
  }

  /** A bucket counts for a bound if it lies below it altogether. */
  countsUpTo(ascendingMs: readonly number[]): number[] {
    let [bucket, count] = [0, 0];
    return ascendingMs.map((boundMs) => {
      for (; bucket < this.#counts.length && upperBound(bucket) <= boundMs; bucket++)
        count += this.#counts[bucket] ?? 0;
      return count;
    });
  }

  recentMaxMs(wallMs: number): number {
    this.#forgetAround(Math.floor(wallMs / RECENT_PART_MS));
    return Math.max(0, ...this.#recent.values());
  }

  /** Later parts are of a clock that was set back since. */
  #forgetAround(present: number): void {
    for (const part of this.#recent.keys())
      if (part < present - RECENT_PARTS || part > present) this.#recent.delete(part);
  }

  /** The upper bound of the bucket that holds the quantile. */
  quantile(fraction: number): number {
    const rank = Math.ceil(this.count * fraction);
    let seen = 0;
    for (const [bucket, count] of this.#counts.entries()) {
      seen += count;
      if (seen >= rank && count > 0) return Math.min(this.maxMs, upperBound(bucket));
    }
    return this.maxMs;
  }
}

/** The first two stretches are exact; from then on each power of two has as many buckets as the one before. */
function bucketOf(lagMs: number): number {
  const whole = Math.floor(lagMs);
  if (whole < 2 * SUB_BUCKETS) return whole;
  const power = Math.floor(Math.log2(whole)) - Math.log2(SUB_BUCKETS);
  const bucket = power * SUB_BUCKETS + Math.floor(whole / 2 ** power);
  return Math.min(bucket, SUB_BUCKETS * POWERS - 1);
}

function upperBound(bucket: number): number {
  if (bucket < 2 * SUB_BUCKETS) return bucket;
  const power = Math.floor(bucket / SUB_BUCKETS) - 1;
  const within = bucket - power * SUB_BUCKETS;
  return (within + 1) * (1 << power) - 1;
}
