/**
 * Holds requests back while a node that has just started compares its clock with those of its peers (rule 21). A clock is most often wrong
 * after a restart of the machine. One write with it could replace a value that has not expired, or put the stamps of all nodes far ahead. A read
 * could call such a value absent, and its context would let a conditional put replace the value.
 *
 * Operations also wait here for the settings of buckets, which may have changed while the node was away, and for the layout if the
 * node has started empty.
 *
 * The requests wait and are not refused at once, because a node that stays alone has to serve by its own clock.
 */
import type { Clock, Timer, Timers } from "../../runtime/index.js";

const LOOK_MS = 5;
/**
 * An operation waits for this part of its timeout. It has to be less than a third, because the SDK then sends a write again. If the first
 * attempt were still held, both could end in doubt.
 */
const HELD_PART = 1 / 4;

/** What the wait needs of its node. */
interface WaitEnvironment {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "every">;
  readonly liveness: { readonly isComparingClocks: boolean };
}

interface Held {
  readonly untilMs: number;
  readonly begin: () => void;
}

export class StartWait {
  readonly #environment: WaitEnvironment;
  readonly #awaitsMore: () => boolean;
  /** The list holds only requests that the node's limits have admitted. */
  #held: Held[] = [];
  #timer: Timer | undefined;

  /** @param awaitsMore whether other news of the peers is awaited beside their clocks */
  constructor(environment: WaitEnvironment, awaitsMore: () => boolean = () => false) {
    this.#environment = environment;
    this.#awaitsMore = awaitsMore;
  }

  get isAwaiting(): boolean {
    return this.#environment.liveness.isComparingClocks || this.#awaitsMore();
  }

  /** Whether a new request has to wait, either for the peers or behind the requests that have waited for them. */
  get isHolding(): boolean {
    return this.#held.length > 0 || this.isAwaiting;
  }

  /** Calls back with the rest of the timeout once the wait is over, or `HELD_PART` of the timeout has passed. */
  hold(timeoutMs: number, done: (leftMs: number) => void): void {
    const { clock } = this.#environment;
    const endMs = clock.monotonicMs() + timeoutMs;
    this.#add({
      untilMs: clock.monotonicMs() + timeoutMs * HELD_PART,
      begin: () => done(Math.max(0, endMs - clock.monotonicMs())),
    });
  }

  /** Calls back once the wait is over, which may be at once. */
  after(begin: () => void): void {
    if (this.isHolding) this.#add({ untilMs: Number.POSITIVE_INFINITY, begin });
    else begin();
  }

  /** Releases all requests that still wait, because the node ends. */
  close(): void {
    this.#release(Number.POSITIVE_INFINITY);
  }

  #add(held: Held): void {
    const { clock, timers } = this.#environment;
    this.#held.push(held);
    this.#timer ??= timers.every(LOOK_MS, () =>
      this.#release(this.isAwaiting ? clock.monotonicMs() : Number.POSITIVE_INFINITY),
    );
  }

  #release(upToMs: number): void {
    const due = this.#held.filter(({ untilMs }) => untilMs <= upToMs);
    this.#held = this.#held.filter(({ untilMs }) => untilMs > upToMs);
    if (this.#held.length === 0) {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    for (const { begin } of due) begin();
  }
}
