/**
 * One timer for all operations that wait for the same kind of moment: for when a read asks another replica, for when a
 * write gives up, or for when a client asks another node. Most operations end long before. With a timer for each of them,
 * there would be a third more for the garbage collector to keep while they are in flight.
 */
import type { Clock } from "./clock.js";
import { type Link, LinkedList } from "./in-flight.js";
import type { Timer, Timers } from "./timers.js";

export interface Waiting {
  /** On the monotonic clock. */
  readonly wakeAtMs: number;
  /** Only the timer uses this. */
  timerLink?: Link<Waiting> | undefined;
  /** It has waited until then. It may have ended in the same moment. */
  wake(): void;
}

/** A timer may ring so much before its time. */
const EARLY_MS = 1;

/** What it is driven by. */
interface Driven {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
}

export class SharedTimer {
  readonly #environment: Driven;
  readonly #waiting = new LinkedList<Waiting>();
  #timer: Timer | undefined;
  /** Nobody has to be woken earlier than this. */
  #ringsAtMs = Number.POSITIVE_INFINITY;

  constructor(environment: Driven) {
    this.#environment = environment;
  }

  add(waiting: Waiting): void {
    if (waiting.timerLink?.isListed !== true) waiting.timerLink = this.#waiting.add(waiting);
    if (waiting.wakeAtMs < this.#ringsAtMs) this.#ringAt(waiting.wakeAtMs);
  }

  /** It has ended. Without anybody who waits, there is no timer. */
  delete({ timerLink }: Waiting): void {
    if (timerLink === undefined || !this.#waiting.delete(timerLink) || this.#waiting.size > 0) return;
    this.#timer?.cancel();
    this.#ringsAtMs = Number.POSITIVE_INFINITY;
  }

  #ringAt(atMs: number): void {
    const { clock, timers } = this.#environment;
    this.#timer?.cancel();
    this.#ringsAtMs = atMs;
    this.#timer = timers.after(Math.max(0, atMs - clock.monotonicMs()), () => this.#ring());
  }

  #ring(): void {
    this.#ringsAtMs = Number.POSITIVE_INFINITY;
    const dueMs = this.#environment.clock.monotonicMs() + EARLY_MS;
    const due: Waiting[] = [];
    let nextMs = Number.POSITIVE_INFINITY;
    for (const link of this.#waiting.links()) {
      if (link.item.wakeAtMs > dueMs) nextMs = Math.min(nextMs, link.item.wakeAtMs);
      else if (this.#waiting.delete(link)) due.push(link.item);
    }
    if (nextMs < Number.POSITIVE_INFINITY) this.#ringAt(nextMs);
    for (const waiting of due) waiting.wake();
  }
}
