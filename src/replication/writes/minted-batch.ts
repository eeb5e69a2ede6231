/**
 * The writes that this node has minted into one batch of its store. They take each step together:
 *
 *     batch on its way to the disk ──▶ all deltas leave (`DeltaSender`)
 *     batch durable                ──▶ this node counts for all of them
 *     a long wait                  ──▶ their replicas are reminded (`Reminders`)
 *     first deadline               ──▶ those that are late give up
 *
 * Each write is answered by itself, as soon as its own level is met (`LevelWait`).
 */
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import type { Failure } from "../operations/operation.js";
import type { QuorumTracker } from "../operations/quorum.js";
import { type AwaitedWrite, type LevelMet, LevelWait, type MintedWrite } from "./level-wait.js";
import type { PendingWrites } from "./pending-writes.js";
import { REMIND_AFTER_MS, type Reminders } from "./reminders.js";

/** Slow writes are looked at on multiples of this time, so that the timer rings once for all batches. */
const LOOK_MS = 100;

/** What all batches of a node share. */
export interface BatchParts<Write extends AwaitedWrite> {
  readonly deltaSender: DeltaSender;
  readonly pending: PendingWrites;
  readonly reminders: Reminders;
  readonly deadlines: SharedTimer;
  /** See `LayoutVouching.recount`. */
  recountVouchers(write: Write, tracker: QuorumTracker): boolean;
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
  /** When the writes that still wait are looked at next. */
  #lookAtMs: number;

  /** Begins with the batch that takes the writes of now. */
  constructor(environment: Environment, parts: BatchParts<Write>) {
    const { commit } = environment;
    this.environment = environment;
    this.number = commit.fillingBatch;
    this.#parts = parts;
    this.#lookAtMs = lookAfter(environment.clock.monotonicMs() + REMIND_AFTER_MS);
    // A clear in steps may only wait for its last step, which is durable already. The tasks have to wait for this batch all the same.
    commit.touch();
    commit.whenUnderWay(() => {
      this.sentAtMs = environment.clock.monotonicMs();
    });
    commit.whenDurable(() => this.#noteDurable());
  }

  recountVouchers(write: Write, tracker: QuorumTracker): boolean {
    return this.#parts.recountVouchers(write, tracker);
  }

  add(minted: MintedWrite<Write>): void {
    const { deadlines, deltaSender, pending } = this.#parts;
    for (const delta of minted.deltas) deltaSender.sendWithBatch(delta, minted.parts);
    const wait = new LevelWait(this, this.#waiting.length, minted);
    this.#unsettled.push(wait);
    this.#waiting.push(wait);
    this.#waitingCount++;
    this.wakeAtMs = Math.min(this.wakeAtMs, this.#lookAtMs, minted.write.deadlineMs);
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
    // A replica that has acknowledged a write may vouch for it by now.
    for (const wait of this.#waiting) wait?.changed();
    const waiting = this.#waiting.filter((wait) => wait !== undefined);
    if (this.#lookAtMs <= dueMs) this.#remind(waiting, dueMs);
    this.wakeAtMs = Number.POSITIVE_INFINITY;
    for (const { minted } of waiting)
      if (minted.write.deadlineMs > dueMs)
        this.wakeAtMs = Math.min(this.wakeAtMs, this.#lookAtMs, minted.write.deadlineMs);
    if (this.wakeAtMs < Number.POSITIVE_INFINITY) this.#parts.deadlines.add(this);
    for (const wait of waiting) if (wait.minted.write.deadlineMs <= dueMs) wait.giveUp();
  }

  #remind(waiting: readonly LevelWait<Write>[], nowMs: number): void {
    const { sentAtMs = nowMs } = this;
    // Writes that have waited for long are looked at less often.
    this.#lookAtMs = lookAfter(nowMs + (nowMs - sentAtMs) / 8);
    for (const { minted, tracker } of waiting) this.#parts.reminders.remind(minted.last, tracker, sentAtMs);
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

function lookAfter(atMs: number): number {
  return (Math.floor(atMs / LOOK_MS) + 1) * LOOK_MS;
}
