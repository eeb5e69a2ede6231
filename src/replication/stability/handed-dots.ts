/**
 * Checks that the dots which this incarnation has handed over with a partition still exist. If all their copies are lost, no clock reaches them
 * again. Sessions, contexts and rows that name them would then wait until the actor is closed, so the incarnation has to end (rule 2).
 *
 * A replica loses dots only with a restart or its removal. So the node asks after each of these. It also asks when it has given a partition up,
 * because it may have heard of the restart before that.
 */
import type { Dot } from "../../causality/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { surveyClocks } from "./clock-survey.js";

const ROUND_MS = 3_000;
const PARTITIONS_A_ROUND = 128;

export class HandedDots {
  readonly #environment: Environment;
  readonly #lastDots: ReadonlyMap<number, Dot>;
  readonly #lost: (partition: number) => void;
  /** The partitions to ask about, in the order of their turns. */
  readonly #unconfirmed = new Set<number>();
  #timer: Timer | undefined;

  /** @param lastDots by partition that this node has given up, the last dot that it minted there */
  constructor(
    environment: Environment,
    lastDots: ReadonlyMap<number, Dot>,
    lost: (partition: number) => void,
  ) {
    this.#environment = environment;
    this.#lastDots = lastDots;
    this.#lost = lost;
  }

  /** Call it when a member has restarted or was removed. */
  checkAll(): void {
    this.check(this.#lastDots.keys());
  }

  check(partitions: Iterable<number>): void {
    for (const partition of partitions) if (this.#lastDots.has(partition)) this.#checkLater(partition);
  }

  #checkLater(partition: number): void {
    this.#unconfirmed.add(partition);
    this.#timer ??= this.#environment.timers.every(ROUND_MS, () => this.#runRound());
  }

  #runRound(): void {
    for (const partition of [...this.#unconfirmed].slice(0, PARTITIONS_A_ROUND)) {
      this.#unconfirmed.delete(partition);
      this.#ask(partition);
    }
    if (this.#unconfirmed.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #ask(partition: number): void {
    const environment = this.#environment;
    const { self, view } = environment;
    const dot = this.#lastDots.get(partition);
    const replica = environment.replica(partition);
    if (dot === undefined || replica?.lacksOwnDots === false) return;
    // A replica that has come back finds the loss itself, unless it leaves again first.
    if (view.isReplica(partition, self.number)) return this.#checkLater(partition);
    const members = view.replicaSet(partition);
    surveyClocks(environment, partition, members, (answers) => {
      if ([...answers.values()].some(({ clock }) => clock.covers(dot.actor, dot.counter))) return;
      const isCurrent = environment.view === view && !environment.fence.isBehind;
      if (isCurrent && answers.size === members.length) this.#lost(partition);
      else this.#checkLater(partition);
    });
  }
}
