/** How many reads and writes a node answers in the last seconds, how fast, and how long its disk takes. */
import type { NodeCounters } from "../../node/index.js";
import { BUCKETS_SECONDS, type RequestDurations } from "./request-durations.js";

const SAMPLE_MS = 2_000;
/** What is told covers so many samples. */
const SAMPLES = 5;
const METHODS: ReadonlySet<string> = new Set(["Get", "Put", "Delete", "Update", "BatchGet", "BatchWrite"]);

export interface Traffic {
  readonly operationsPerSecond: number;
  /** 0 without any. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The mean time that the disk took for a batch, with its flush. 0 without any. */
  readonly commitMs: number;
}

interface Sample {
  readonly atMs: number;
  readonly counts: readonly number[];
  readonly commits: number;
  readonly commitSeconds: number;
}

export class TrafficMeter {
  readonly #durations: RequestDurations;
  readonly #counters: () => NodeCounters;
  readonly #timer: NodeJS.Timeout;
  readonly #samples: Sample[] = [];

  constructor(durations: RequestDurations, counters: () => NodeCounters) {
    this.#durations = durations;
    this.#counters = counters;
    this.#timer = setInterval(() => this.sample(performance.now()), SAMPLE_MS);
    this.#timer.unref();
    this.sample(performance.now());
  }

  sample(atMs: number): void {
    const { commits = 0, commit_seconds: commitSeconds = 0 } = this.#counters();
    this.#samples.push({ atMs, counts: this.#durations.totals(METHODS), commits, commitSeconds });
    if (this.#samples.length > SAMPLES + 1) this.#samples.shift();
  }

  get traffic(): Traffic {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (first === undefined || last === undefined || last.atMs <= first.atMs)
      return { operationsPerSecond: 0, p50Ms: 0, p99Ms: 0, commitMs: 0 };
    const counts = last.counts.map((count, bucket) => count - (first.counts[bucket] ?? 0));
    const total = counts.reduce((sum, count) => sum + count, 0);
    const commits = last.commits - first.commits;
    return {
      operationsPerSecond: (total * 1_000) / (last.atMs - first.atMs),
      p50Ms: quantileMs(counts, total * 0.5),
      p99Ms: quantileMs(counts, total * 0.99),
      commitMs: commits > 0 ? ((last.commitSeconds - first.commitSeconds) * 1_000) / commits : 0,
    };
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

/** Within a bucket, durations count as spread evenly. */
function quantileMs(counts: readonly number[], rank: number): number {
  let [seen, from] = [0, 0];
  for (const [bucket, count] of counts.entries()) {
    const to = BUCKETS_SECONDS[bucket] ?? from;
    if (count > 0 && seen + count >= rank) return (from + ((to - from) * (rank - seen)) / count) * 1_000;
    seen += count;
    from = to;
  }
  return 0;
}
