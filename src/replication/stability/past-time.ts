/** A time that the clocks of all had passed at some moment. The clocks may have been ahead then, and may have been set back since. */
import type { Clock } from "../../runtime/index.js";

export class PastTime {
  readonly #clock: Clock;
  readonly #thenMs: number;
  readonly #monotonicMs: number;

  constructor(clock: Clock, nowMs: number) {
    this.#clock = clock;
    this.#thenMs = nowMs;
    this.#monotonicMs = clock.monotonicMs();
  }

  /** The time of that moment by the clocks of then or by those that show `nowMs` at present, whichever is earlier. */
  seenAt(nowMs: number): number {
    return Math.min(this.#thenMs, nowMs - Math.floor(this.#clock.monotonicMs() - this.#monotonicMs));
  }
}
