/**
 * Waits where a node refuses a call because its user asks for more than it may in a second, or because of all that it has to do. The requests of one task share
 * the waits: as long as one of them gets through, all go on.
 */
import { AtollError } from "../errors/atoll-error.js";
import { onAbort } from "../options/on-abort.js";

/** A node saves up what a user may do in a second, so after a whole second the most gets through at once. */
const WAIT_MS_MIN = 1_000;
/** The task gives up when nothing has got through for so long. */
export const FRUITLESS_MS_MAX = 60_000;
const FIRST_WAIT_MS_MAX = 600_000;

/** What is needed of time. */
interface WaitClock {
  readonly nowMs: () => number;
  /** Resolves early when the signal fires. */
  readonly pause: (ms: number, signal: AbortSignal | undefined) => Promise<void>;
}

const REAL_CLOCK: WaitClock = {
  nowMs: () => performance.now(),
  pause: (ms, signal) =>
    new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        unheed?.();
        resolve();
      };
      const timer = setTimeout(finish, ms);
      const unheed = signal && onAbort(signal, finish);
    }),
};

/** Whether the call did nothing, because its user asks for more than it may, or the node has too much to do. */
export function isOverLimit({ maybeApplied, metadata, reason }: AtollError): boolean {
  // A node whose disk is nearly full is named. That does not pass by itself.
  return reason === "OVERLOADED" && !maybeApplied && metadata.nodeId === undefined;
}

function retryAfterMs({ metadata }: AtollError): number | undefined {
  const ms = Number(metadata.retry_after_ms);
  return ms >= 0 ? ms : undefined;
}

function isOver(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

export class LimitWaits {
  readonly #clock: WaitClock;
  /** Since the first refusal after the last success. */
  #fruitlessSinceMs: number | undefined;

  constructor(clock = REAL_CLOCK) {
    this.#clock = clock;
  }

  /** Something got through. */
  succeeded(): void {
    this.#fruitlessSinceMs = undefined;
  }

  /**
   * Waits until the call may be tried again. Returns false if it should not be: it failed for another reason, nothing gets
   * through any more, the signal has fired, or the wait would last until `endMs` of its clock.
   */
  async mayRetry(
    error: AtollError,
    signal?: AbortSignal,
    endMs = Number.POSITIVE_INFINITY,
  ): Promise<boolean> {
    if (!isOverLimit(error) || isOver(signal)) return false;
    const nowMs = this.#clock.nowMs();
    this.#fruitlessSinceMs ??= nowMs;
    const waitMs = Math.max(WAIT_MS_MIN, retryAfterMs(error) ?? 0);
    // A large write may have used up what its user may do in more than a minute, so the first wait may be longer.
    const mostMs = nowMs === this.#fruitlessSinceMs ? FIRST_WAIT_MS_MAX : FRUITLESS_MS_MAX;
    if (nowMs + waitMs - this.#fruitlessSinceMs > mostMs || nowMs + waitMs >= endMs) return false;
    await this.#clock.pause(waitMs, signal);
    return !isOver(signal);
  }

  /** Makes the call, again after each wait. */
  async run<Result>(call: () => Promise<Result>, endMs?: number, signal?: AbortSignal): Promise<Result> {
    for (;;) {
      try {
        const result = await call();
        this.succeeded();
        return result;
      } catch (thrown) {
        if (await this.mayRetry(AtollError.from(thrown), signal, endMs)) continue;
        throw signal?.aborted === true ? AtollError.cancelled(signal.reason) : thrown;
      }
    }
  }
}
