/**
 * Decides when operations begin.
 *
 * - Closed loop: a fixed number of clients, each of which begins its next operation when the last one ends. If the
 *   store stalls, it gets fewer operations, so few of them show the stall.
 * - Open loop: operations begin at a given rate, whatever the store does. Latencies count from the time at which an
 *   operation was due, so all operations that a stall delayed show it. This avoids coordinated omission (Tene, "How NOT
 *   to measure latency").
 */

/** Runs one operation whose latency counts from `startedMs`. Resolves to whether it succeeded, and never rejects. */
type Perform = (startedMs: number) => Promise<boolean>;

export interface Pace {
  /** The most operations in flight. */
  readonly concurrency: number;
  /** The rate of an open loop. Undefined for a closed loop. */
  readonly perSecond: number | undefined;
}

/** All times are on the clock of `performance.now`. */
export interface Span {
  readonly startMs: number;
  /** Operations that begin from here on are measured. */
  readonly measureFromMs: number;
  /** From here on, no operation is due. */
  readonly endMs: number;
  /** The run also ends after this many measured operations have begun. */
  readonly operations: number;
  readonly signal: AbortSignal;
}

/**
 * After a failure, a client waits before its next operation. Otherwise, it would flood a store that refuses at once.
 */
const AFTER_FAILURE_MS = 10;
const MS_PER_SECOND = 1_000;
const TIMER_MS_MIN = 1;
/**
 * An operation that was due just before the end may still begin this much later. Timers have a resolution of a
 * millisecond, and a busy process is less exact than that, which says nothing about the store.
 */
const LATE_MS_MAX = 100;

/** Resolves when all operations have ended, to the number of those that were due and never began. */
export async function pace(pacing: Pace, span: Span, perform: Perform): Promise<number> {
  const { concurrency, perSecond } = pacing;
  if (perSecond !== undefined) return await new OpenLoop(concurrency, perSecond, span, perform).run();
  await closedLoop(concurrency, span, perform);
  return 0;
}

async function closedLoop(concurrency: number, span: Span, perform: Perform): Promise<void> {
  const { endMs, measureFromMs, operations, signal } = span;
  let measured = 0;
  const client = async (): Promise<void> => {
    while (measured < operations && !signal.aborted) {
      const nowMs = performance.now();
      if (nowMs >= endMs) return;
      if (nowMs >= measureFromMs) measured++;
      if (!(await perform(nowMs))) await new Promise((resolve) => setTimeout(resolve, AFTER_FAILURE_MS));
    }
  };
  await Promise.all(Array.from({ length: concurrency }, client));
}

class OpenLoop {
  readonly #concurrency: number;
  readonly #perSecond: number;
  readonly #span: Span;
  readonly #perform: Perform;
  /** The number of operations that will begin. */
  readonly #total: number;
  readonly #ofWarmUp: number;
  #begun = 0;
  #inFlight = 0;
  #timer: NodeJS.Timeout | undefined;
  #resolve: (unstarted: number) => void = () => {};

  constructor(concurrency: number, perSecond: number, span: Span, perform: Perform) {
    this.#concurrency = concurrency;
    this.#perSecond = perSecond;
    this.#span = span;
    this.#perform = perform;
    const { endMs, measureFromMs, operations, startMs } = span;
    this.#ofWarmUp = this.#dueWithin(measureFromMs - startMs);
    this.#total = Math.min(this.#ofWarmUp + operations, this.#dueWithin(endMs - startMs));
  }

  /**
   * The ends of a span are sums of fractions. A difference of less than a thousandth of an operation is a rounding
   * error.
   */
  #dueWithin(ms: number): number {
    return Math.ceil((ms * this.#perSecond) / MS_PER_SECOND - 0.001);
  }

  async run(): Promise<number> {
    const { signal } = this.#span;
    const wake = (): void => this.#beginDue();
    signal.addEventListener("abort", wake);
    try {
      return await new Promise<number>((resolve) => {
        this.#resolve = resolve;
        this.#beginDue();
      });
    } finally {
      signal.removeEventListener("abort", wake);
    }
  }

  /**
   * Begins the operations that are due, as long as fewer than the maximum are in flight. The others begin later, but
   * keep the time at which they were due.
   */
  #beginDue(): void {
    clearTimeout(this.#timer);
    const nowMs = performance.now();
    // What is left of the warm-up is dropped. It would take the measured time, and not be counted.
    if (nowMs >= this.#span.measureFromMs + LATE_MS_MAX) this.#begun = Math.max(this.#begun, this.#ofWarmUp);
    while (!this.#isOver(nowMs) && this.#inFlight < this.#concurrency) {
      const dueMs = this.#dueMs();
      if (dueMs > nowMs) {
        this.#timer = setTimeout(() => this.#beginDue(), Math.max(TIMER_MS_MIN, dueMs - nowMs));
        return;
      }
      this.#begin(dueMs);
    }
    if (this.#isOver(nowMs) && this.#inFlight === 0) this.#resolve(this.#unstarted());
  }

  #begin(dueMs: number): void {
    this.#begun++;
    this.#inFlight++;
    this.#perform(dueMs).then(() => {
      this.#inFlight--;
      this.#beginDue();
    });
  }

  #dueMs(): number {
    return this.#span.startMs + (this.#begun * MS_PER_SECOND) / this.#perSecond;
  }

  #isOver(nowMs: number): boolean {
    const { endMs, signal } = this.#span;
    return this.#begun >= this.#total || nowMs >= endMs + LATE_MS_MAX || signal.aborted;
  }

  #unstarted(): number {
    return this.#span.signal.aborted ? 0 : this.#total - this.#begun;
  }
}
