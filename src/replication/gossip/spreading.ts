/**
 * Answers whoever has changed something for the whole cluster: once the change is durable here and all members that can be reached
 * have it, or after two seconds.
 */
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";

/** An administrator waits this long for the nodes that can be reached. */
export const SPREAD_MS = 2_000;

interface Waiting<Outcome> {
  readonly done: (outcome: Outcome | Failure) => void;
  /** Answers even if some others do not. Undefined until the change is durable here. */
  timer: Timer | undefined;
}

interface SpreadingParts<Outcome> {
  /** Whether all members that can be reached have what this node has. */
  readonly isKnown: () => boolean;
  readonly outcome: () => Outcome;
}

export class Spreading<Outcome> {
  readonly #environment: Pick<Environment, "commit" | "timers">;
  readonly #parts: SpreadingParts<Outcome>;
  readonly #waiting = new Set<Waiting<Outcome>>();

  constructor(environment: Pick<Environment, "commit" | "timers">, parts: SpreadingParts<Outcome>) {
    this.#environment = environment;
    this.#parts = parts;
  }

  get isUnderWay(): boolean {
    return this.#waiting.size > 0;
  }

  /** The change is in the present batch. @param durable tells the others of it */
  add(durable: () => void, done: (outcome: Outcome | Failure) => void): void {
    const { commit, timers } = this.#environment;
    const waiting: Waiting<Outcome> = { done, timer: undefined };
    this.#waiting.add(waiting);
    commit.whenDurable(() => {
      if (!this.#waiting.has(waiting)) return;
      durable();
      waiting.timer = timers.after(SPREAD_MS, () => this.#answer(waiting));
      this.answerWhereKnown();
    });
  }

  answerWhereKnown(): void {
    if (!this.#parts.isKnown()) return;
    for (const waiting of [...this.#waiting]) if (waiting.timer !== undefined) this.#answer(waiting);
  }

  /** Answers all changes that are under way. After a failure of the disk, nothing else would. */
  close(): void {
    for (const waiting of [...this.#waiting])
      if (waiting.timer !== undefined) this.#answer(waiting);
      else if (this.#waiting.delete(waiting)) waiting.done(MAYBE_MADE);
  }

  #answer(waiting: Waiting<Outcome>): void {
    waiting.timer?.cancel();
    if (this.#waiting.delete(waiting)) waiting.done(this.#parts.outcome());
  }
}

const MAYBE_MADE = failure(
  "MAYBE_APPLIED",
  "this node stopped before the change was on its disk; it may or may not have been made: look at another node, and make it again if it is missing",
);
