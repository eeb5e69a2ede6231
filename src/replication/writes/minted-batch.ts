/**
 * The writes that this node has minted into one batch of its store. They take each step together:
 *
 *     batch on its way to the disk ──▶ all deltas leave (`DeltaSender`)
 *     batch durable                ──▶ this node counts for all of them
 *     first deadline               ──▶ those that are late give up
 *
 * Each write is answered by itself, as soon as its own level is met (`LevelWait`).
 */
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import type { Failure } from "../operations/operation.js";
import { type AwaitedWrite, type LevelMet, LevelWait, type MintedWrite } from "./level-wait.js";
import type { PendingWrites } from "./pending-writes.js";

/** What all batches of a node share. */
export interface BatchParts<Write extends AwaitedWrite> {
  readonly deltaSender: DeltaSender;
  readonly pending: PendingWrites;
  readonly deadlines: SharedTimer;
  /** Answers a write. */
  done(minted: MintedWrite<Write>, end: LevelMet | Failure): void;
}

export class MintedBatch<Write extends AwaitedWrite> implements Waiting {
  readonly environment: Environment;
  /** That of the batch in the group commit. */
  readonly number: number;
  sentAtMs: number | undefined;
  /** No write that waits has an earlier deadline. */
  wakeAtMs = Number.POSITIVE_INFINITY;
  timerLink: Waiting["timerLink"];
  readonly #parts: BatchParts<Write>;
  /** All writes, until the batch is durable. */
  #unsettled: LevelWait<Write>[] = [];
  /** By place. A write that has ended is removed, so that a slow one does not keep the values of all others. */
  readonly #waiting: (LevelWait<Write> | undefined)[] = [];
  #waitingCount = 0;

  /** Begins with the batch that takes the writes of now. */
  constructor(environment: Environment, parts: BatchParts<Write>) {
    const { commit } = environment;
    this.environment = environment;
    this.number = commit.fillingBatch;
    this.#parts = parts;
    // A clear in steps may only wait for its last step, which is durable already. The tasks have to wait for this batch all the same.
    commit.touch();
    commit.whenUnderWay(() => {
      this.sentAtMs = environment.clock.monotonicMs();
    });
    commit.whenDurable(() => this.#noteDurable());
  }

  add(minted: MintedWrite<Write>): void {
    const { deadlines, deltaSender, pending } = this.#parts;
    for (const delta of minted.deltas) deltaSender.sendWithBatch(delta, minted.parts);
    const wait = new LevelWait(this, this.#waiting.length, minted);
    this.#unsettled.push(wait);
    this.#waiting.push(wait);
    this.#waitingCount++;
    this.wakeAtMs = Math.min(this.wakeAtMs, minted.write.deadlineMs);
    deadlines.add(this);
    pending.add(minted.last.partition, minted.last.counter, wait);
  }

  ended({ minted, place }: LevelWait<Write>, end: LevelMet | Failure): void {
    const { deadlines, pending } = this.#parts;
    this.#waiting[place] = undefined;
    if (--this.#waitingCount === 0) {
      this.wakeAtMs = Number.POSITIVE_INFINITY;
      deadlines.delete(this);
    }
    pending.remove(minted.last.partition, minted.last.counter);
    this.#parts.done(minted, end);
  }

  wake(): void {
    const dueMs = Math.max(this.wakeAtMs, this.environment.clock.monotonicMs());
    const waiting = this.#waiting.filter((wait) => wait !== undefined);
    this.wakeAtMs = Number.POSITIVE_INFINITY;
    for (const { minted } of waiting)
      if (minted.write.deadlineMs > dueMs) this.wakeAtMs = Math.min(this.wakeAtMs, minted.write.deadlineMs);
    if (this.wakeAtMs < Number.POSITIVE_INFINITY) this.#parts.deadlines.add(this);
    for (const wait of waiting) if (wait.minted.write.deadlineMs <= dueMs) wait.giveUp();
  }

  #noteDurable(): void {
    const { clock, self } = this.environment;
    const nowMs = clock.monotonicMs();
    const waits = this.#unsettled;
    this.#unsettled = [];
    for (const wait of waits) {
      const { counter, partition } = wait.minted.last;
      wait.noteDurable(nowMs);
      this.#parts.pending.acknowledge(partition, self.number, counter);
      wait.changed();
    }
  }
}
