/**
 * Spreads the work of a node's watches over turns of the event loop. A write to a bucket with hundreds of watches is work for each
 * of them, and after a restart they all begin at once. Without a bound, every request would wait for that at each of its steps.
 */
import { knob, type Timers } from "../../runtime/index.js";

/** No further task begins in a turn once so many questions for changes were put or looked at. */
const QUESTIONS_A_TURN = 32;

export class WatchTurns {
  readonly #timers: Pick<Timers, "endOfTurn">;
  /** A watch, a partition and a kept question each have one or two tasks here at most. */
  #tasks: (() => void)[] = [];
  #questions = 0;
  #isDue = false;

  constructor(timers: Pick<Timers, "endOfTurn">) {
    this.#timers = timers;
  }

  noteQuestion(): void {
    this.#questions++;
  }

  /** Runs the task after those that wait, at the end of this turn or of a later one. */
  later(task: () => void): void {
    this.#tasks.push(task);
    this.#runSoon();
  }

  #runSoon(): void {
    if (this.#isDue || this.#tasks.length === 0) return;
    this.#isDue = true;
    this.#timers.endOfTurn(() => this.#run());
  }

  #run(): void {
    const most = knob("watch-turn-questions", QUESTIONS_A_TURN);
    const due = this.#tasks.length;
    let done = 0;
    for (this.#questions = 0; done < due && this.#questions < most; done++) this.#tasks[done]?.();
    this.#tasks = this.#tasks.slice(done);
    this.#isDue = false;
    this.#runSoon();
  }
}
