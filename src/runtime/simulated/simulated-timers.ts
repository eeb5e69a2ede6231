/**
 * The event loop of one simulated process. Its timers, and all that disk and network call back, go through
 * `deliver`: what a crashed process would have run is dropped, what a paused one would have run waits, in order, and
 * so does what a slow one will run once it is done with what came before.
 */
import type { Timer, Timers } from "../timers.js";
import type { VirtualTime } from "./virtual-time.js";

/** As in Node, where a delay of zero means one millisecond: a chain of them cannot stop time. */
const SHORTEST_DELAY_MS = 1;
/** Sums of times are not exact. */
const ROUNDING_MS = 1e-6;

/** How long one event keeps the process busy, in milliseconds; asked after each. */
type EventCost = () => number;

export class SimulatedTimers implements Timers {
  readonly #time: VirtualTime;
  readonly #eventCostMs: EventCost;
  readonly #armed = new Set<Timer>();
  /** What came while the process was paused and has not run yet. */
  #backlog: (() => void)[] = [];
  #isPaused = false;
  #suspendedAtMs: number | undefined;
  /** The length of all suspensions that have ended. */
  #suspendedMs = 0;
  #isDraining = false;
  #hasCrashed = false;

  constructor(time: VirtualTime, eventCostMs: EventCost) {
    this.#time = time;
    this.#eventCostMs = eventCostMs;
  }

  get isAlive(): boolean {
    return !this.#hasCrashed;
  }

  get isPaused(): boolean {
    return this.#isPaused || this.#suspendedAtMs !== undefined;
  }

  /** Timers that have neither fired nor been cancelled: none after a clean stop. */
  get armed(): number {
    return this.#armed.size;
  }

  after(delayMs: number, task: () => void): Timer {
    return this.#arm(delayMs, task, false);
  }

  every(periodMs: number, task: () => void): Timer {
    return this.#arm(periodMs, task, true);
  }

  endOfTurn(task: () => void): void {
    this.#time.soon(() => this.deliver(task));
  }

  /** Runs `task` as an event of this process: now, when its turn comes, or never when it has crashed. */
  deliver(task: () => void): void {
    if (this.#hasCrashed) {
      return;
    }
    if (this.isPaused || this.#isDraining) {
      this.#backlog.push(task);
    } else {
      this.#beBusy();
      task();
    }
  }

  /** Stops the process without ending it, as a long garbage collection or SIGSTOP does. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Goes on: first, in order, what came meanwhile. */
  resume(): void {
    this.#isPaused = false;
    this.#beginDraining();
  }

  /** Like a pause, but the time until `wake` does not count for any timer. */
  suspend(): void {
    this.#suspendedAtMs ??= this.#time.nowMs;
  }

  wake(): void {
    this.#suspendedMs = this.#time.nowMs - this.#awakeMs;
    this.#suspendedAtMs = undefined;
    this.#beginDraining();
  }

  /** Ends the process: nothing of it runs any more. */
  crash(): void {
    this.#hasCrashed = true;
    this.#backlog = [];
    for (const timer of [...this.#armed]) {
      timer.cancel();
    }
  }

  /** Virtual time without the suspensions. */
  get #awakeMs(): number {
    return (this.#suspendedAtMs ?? this.#time.nowMs) - this.#suspendedMs;
  }

  /** Most events of a run are periodic timers, so a period makes nothing new but its event. */
  #arm(delayMs: number, task: () => void, isRepeated: boolean): Timer {
    if (this.#hasCrashed) {
      return { cancel: () => undefined };
    }
    const afterMs = Math.max(delayMs, SHORTEST_DELAY_MS);
    let isCancelled = false;
    let dueAtMs = this.#awakeMs + afterMs;
    const fire = (): void => {
      if (isCancelled) {
        return;
      }
      const leftMs = dueAtMs - this.#awakeMs;
      if (leftMs > ROUNDING_MS) {
        event = this.#time.schedule(leftMs, due);
        return;
      }
      if (isRepeated) {
        dueAtMs = this.#awakeMs + afterMs;
        event = this.#time.schedule(afterMs, due);
      } else {
        this.#armed.delete(timer);
      }
      task();
    };
    const due = (): void => this.deliver(fire);
    let event = this.#time.schedule(afterMs, due);
    const timer: Timer = {
      cancel: () => {
        isCancelled = true;
        event.cancel();
        this.#armed.delete(timer);
      },
    };
    this.#armed.add(timer);
    return timer;
  }

  /** What comes while the process is at work on an event waits for its end. */
  #beBusy(): void {
    const costMs = this.#eventCostMs();
    if (costMs > 0) {
      this.#isDraining = true;
      this.#time.schedule(costMs, () => this.#drain());
    }
  }

  #beginDraining(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    this.#time.schedule(0, () => this.#drain());
  }

  /** One task an event, so that what it puts off to the end of its turn keeps its place. */
  #drain(): void {
    const task = this.isPaused ? undefined : this.#backlog.shift();
    if (task === undefined) {
      this.#isDraining = false;
      return;
    }
    this.#time.schedule(this.#eventCostMs(), () => this.#drain());
    task();
  }
}
