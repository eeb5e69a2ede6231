/**
 * Runs tasks in order, and leaves most of the node's time to others. A change of a long list of users takes tens of milliseconds. Hundreds of them
 * in one turn would keep the node from its clients and its heartbeats.
 */
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

const WAITING_MAX = 1_024;
/** Tasks run without a rest until they have taken this time together. */
const WORK_MS_MIN = 10;
/** A rest is so many times as long as the work before it. */
const REST = 2;
const REST_MS_MAX = 1_000;

export class PacedQueue {
  readonly #environment: Pick<Environment, "clock" | "timers">;
  readonly #waiting: (() => void)[] = [];
  #workedMs = 0;
  #rest: Timer | undefined;

  constructor(environment: Pick<Environment, "clock" | "timers">) {
    this.#environment = environment;
  }

  /** Runs the task now or later. Returns false if too many wait. */
  add(task: () => void): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false;
    this.#waiting.push(task);
    if (this.#rest === undefined) this.#run();
    return true;
  }

  /** Runs the tasks that wait, so that they can tell their callers that the node ends. */
  close(): void {
    this.#rest?.cancel();
    this.#rest = undefined;
    for (const task of this.#waiting.splice(0)) task();
  }

  #run(): void {
    const { clock, timers } = this.#environment;
    while (this.#rest === undefined && this.#waiting.length > 0) {
      const startMs = clock.monotonicMs();
      this.#waiting.shift()?.();
      this.#workedMs += clock.monotonicMs() - startMs;
      if (this.#workedMs < WORK_MS_MIN) continue;
      this.#rest ??= timers.after(Math.min(REST_MS_MAX, REST * this.#workedMs), () => {
        this.#rest = undefined;
        this.#run();
      });
      this.#workedMs = 0;
    }
  }
}
