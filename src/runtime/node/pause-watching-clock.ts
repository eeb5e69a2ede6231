/**
 * A clock that notices when the process has stood still, as after SIGSTOP, or on a machine that swaps. Requests
 * wait in their sockets meanwhile, and nothing in them tells since when.
 */
import { NodeClock } from "./node-clock.js";

const TICK_MS = 100;
/** A busy process misses its timers for less than this. */
const PAUSE_MS_MIN = 1_000;
/** After so many ticks, what has waited in the sockets was read. They are counted, because the process may be slow after a pause. */
const TICKS_TO_DRAIN = 2;

export class PauseWatchingClock extends NodeClock {
  readonly #timer = setInterval(() => this.#tick(), TICK_MS).unref();
  #tickedAtMs = this.monotonicMs();
  /** When the pause began whose requests may still be unread. */
  #pausedAtMs: number | undefined;
  #ticksLeft = 0;

  unreadMs(): number {
    // Sockets may be read before the first tick after a pause.
    const sinceMs = this.monotonicMs() - (this.#pausedAtMs ?? this.#tickedAtMs);
    return sinceMs < PAUSE_MS_MIN ? 0 : sinceMs;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    const nowMs = this.monotonicMs();
    if (nowMs - this.#tickedAtMs >= PAUSE_MS_MIN) {
      this.#pausedAtMs ??= this.#tickedAtMs;
      this.#ticksLeft = TICKS_TO_DRAIN;
    } else if (--this.#ticksLeft <= 0) this.#pausedAtMs = undefined;
    this.#tickedAtMs = nowMs;
  }
}
