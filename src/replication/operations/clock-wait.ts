/**
 * Holds operations back while a node that has just started compares its clock with those of its peers (rule 21). A clock is most often wrong
 * after a restart of the machine. One write with it could replace a value that has not expired, or put the stamps of all nodes far ahead.
 *
 * The operations wait and are not refused, because a node that stays alone has to serve by its own clock.
 */
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

const LOOK_MS = 5;

interface Held {
  readonly untilMs: number;
  readonly begin: () => void;
}

export class ClockWait {
  readonly #environment: Environment;
  /** The limits on requests in flight bound this list. */
  #held: Held[] = [];
  #timer: Timer | undefined;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Calls back with the rest of the timeout once the comparison is over, or half of the timeout has passed. */
  hold(timeoutMs: number, done: (leftMs: number) => void): void {
    const { clock, timers } = this.#environment;
    const endMs = clock.monotonicMs() + timeoutMs;
    const begin = (): void => done(Math.max(0, endMs - clock.monotonicMs()));
    this.#held.push({ untilMs: endMs - timeoutMs / 2, begin });
    this.#timer ??= timers.every(LOOK_MS, () => this.#release());
  }

  #release(): void {
    const { clock, liveness } = this.#environment;
    const upToMs = liveness.isComparingClocks ? clock.monotonicMs() : Number.POSITIVE_INFINITY;
    const due = this.#held.filter(({ untilMs }) => untilMs <= upToMs);
    this.#held = this.#held.filter(({ untilMs }) => untilMs > upToMs);
    if (this.#held.length === 0) {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    for (const { begin } of due) begin();
  }
}
