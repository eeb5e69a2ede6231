/**
 * Notices early that a node has stopped answering, as when its machine has lost power. The circuit breaker opens only after a third of a call's
 * timeout, and each write that the node was sent until then ends in doubt. A stalled node is merely asked after its neighbours, until it answers or has no request left.
 *
 * One slow request is no stall: a later one must go unanswered, too. Time is counted in ticks, so a pause of this process does not count, and a
 * request needs no look at the clock.
 */
import type { Candidate } from "./balancing.js";

const TICK_MS = 100;
/** A stall lasts at least this long, and so many times as long as the node's answers usually take. */
const STALL_MS_MIN = 300;
const STALL_FACTOR = 4;
/** This stands for the usual time of a node that has served nothing yet. It may still be connecting. */
const FIRST_ANSWER_MS = 200;
const ASKED_TICKS_MIN = 2;

type Watched = Pick<Candidate, "inFlight" | "latencyMs">;

export class StallWatch {
  isStalled = false;
  readonly #node: Watched;
  /** It runs only while requests are out. */
  #timer: NodeJS.Timeout | undefined;
  /** The ticks since the last answer, and those of them in which requests were sent. */
  #silentTicks = 0;
  #askedTicks = 0;
  #wasAsked = false;

  constructor(node: Watched) {
    this.#node = node;
  }

  asked(): void {
    this.#wasAsked = true;
    this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
  }

  answered(): void {
    this.isStalled = false;
    this.#silentTicks = 0;
    this.#askedTicks = 0;
    this.#wasAsked = false;
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.answered();
  }

  #tick(): void {
    const { inFlight, latencyMs = FIRST_ANSWER_MS } = this.#node;
    if (inFlight === 0) return this.stop();
    const isLong = this.#silentTicks * TICK_MS >= Math.max(STALL_MS_MIN, STALL_FACTOR * latencyMs);
    this.isStalled = isLong && this.#askedTicks >= ASKED_TICKS_MIN;
    this.#silentTicks++;
    if (this.#wasAsked) this.#askedTicks++;
    this.#wasAsked = false;
  }
}
