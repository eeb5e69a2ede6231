/**
 * Lets a member wait longer for the answers to its ballots after some have come too late. On a slow line, the next ballot would only wait
 * behind the bytes of the last one, and none would ever be won.
 */
import type { Clock } from "../../runtime/index.js";

const FACTOR_MAX = 32;
/** A factor holds for this time, multiplied by the factor. */
const HOLDS_MS = 20_000;
/** So many overdue calls are remembered. Most of those to a member that is cut off are never answered. */
const OVERDUE_MAX = 1_024;

export class LateAnswers {
  readonly #clock: Clock;
  /** The calls of the ballots that were given up since the factor last rose. */
  readonly #overdue = new Set<number>();
  #factor = 1;
  #untilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How many times as long as usual a ballot waits for its answers. */
  get factor(): number {
    return this.#clock.monotonicMs() < this.#untilMs ? this.#factor : 1;
  }

  /** A ballot with these calls was given up for lack of time. */
  giveUp(callIds: readonly number[]): void {
    if (this.#overdue.size >= OVERDUE_MAX) this.#overdue.clear();
    for (const id of callIds) this.#overdue.add(id);
  }

  /** One stall of a link delays many answers, and counts once. */
  noteAnswer(callId: number): void {
    if (!this.#overdue.has(callId)) return;
    this.#overdue.clear();
    this.#factor = Math.min(FACTOR_MAX, 2 * this.factor);
    this.#untilMs = this.#clock.monotonicMs() + this.#factor * HOLDS_MS;
  }
}
