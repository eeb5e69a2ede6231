/**
 * Waits until a minted write has met its level: enough replicas have acknowledged it, and this node's own disk has it. If the deadline
 * comes first, the write may or may not have been applied.
 *
 * Each put in flight has one of these. So it is one object with a few fields. What it has in common with the other writes of its turn
 * is in their `MintedBatch`.
 */
import type { Delta } from "../../codec/index.js";
import type { Environment } from "../environment.js";
import type { WriteFallbacks } from "../hints/write-fallbacks.js";
import type { Consistency } from "../operations/consistency.js";
import { writeTimeout } from "../operations/failures.js";
import type { Failure, OperationOptions } from "../operations/operation.js";
import { type QuorumPart, QuorumTracker } from "../operations/quorum.js";
import { acksReceived } from "./acks-received.js";
import type { PendingWrite } from "./pending-writes.js";

/** How many replicas had the write when the level was met, and for how many more a fallback held a copy. */
export interface LevelMet {
  readonly kind: "acknowledged";
  readonly replicas: number;
  readonly fallbacks: number;
}

export interface AwaitedWrite {
  readonly options: OperationOptions;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
}

/** What a write has minted, and whom it waits for. */
export interface MintedWrite<Write extends AwaitedWrite> {
  readonly write: Write;
  readonly deltas: readonly Delta[];
  /** Acknowledgements are cumulative, so the last dot stands for all dots of the write. */
  readonly last: Delta;
  readonly parts: readonly QuorumPart[];
  readonly fallbacks: WriteFallbacks | undefined;
}

/** The batch of a write, as its wait sees it. */
interface Batch<Write extends AwaitedWrite> {
  readonly environment: Environment;
  /** When its deltas left this node, on the monotonic clock. Undefined until then. */
  readonly sentAtMs: number | undefined;
  recountVouchers(write: Write, tracker: QuorumTracker): boolean;
  ended(wait: LevelWait<Write>, end: LevelMet | Failure): void;
}

export class LevelWait<Write extends AwaitedWrite> implements PendingWrite {
  tracker: QuorumTracker;
  readonly minted: MintedWrite<Write>;
  /** Among the writes of its batch. */
  readonly place: number;
  readonly #batch: Batch<Write>;
  readonly #mintedAtMs: number;
  #forget: (() => void) | undefined;
  #isOver = false;

  constructor(batch: Batch<Write>, place: number, minted: MintedWrite<Write>) {
    this.#batch = batch;
    this.place = place;
    this.minted = minted;
    this.tracker = new QuorumTracker(minted.parts);
    this.#mintedAtMs = batch.environment.clock.monotonicMs();
  }

  get consistency(): Consistency | undefined {
    return this.minted.write.options.consistency;
  }

  /** This node's own disk has the write. */
  noteDurable(nowMs: number): void {
    const { fallbacks, write } = this.minted;
    write.options.waits?.add("disk", undefined, this.#mintedAtMs, nowMs);
    fallbacks?.sendCopies((home) => {
      this.tracker.addFallbackCopy(home);
      this.changed();
    });
  }

  changed(member?: number): void {
    if (this.#isOver) return;
    const { fence, self, view } = this.#batch.environment;
    const { tracker } = this;
    if (member !== undefined && member !== self.number) this.#noteWait(member, true);
    const isVouched = this.#batch.recountVouchers(this.minted.write, tracker);
    if (!tracker.hasSucceeded(self.number) || !tracker.isSatisfied) return;
    if (!isVouched) return;
    // It is counted again by the later layout, or once the peer that named one has corrected itself.
    if (fence.isBehind) {
      this.#forget ??= fence.whenCurrent(() => {
        this.#forget = undefined;
        this.changed();
      });
      return;
    }
    const replicas = acksReceived(view, this.minted.last.partition, tracker);
    this.#end({ kind: "acknowledged", replicas, fallbacks: tracker.fallbackCopies });
  }

  /** The deadline has come. */
  giveUp(): void {
    const { self } = this.#batch.environment;
    const { tracker } = this;
    for (const member of tracker.silent) this.#noteWait(member, false);
    // Others may have it before this node's own disk.
    const most = tracker.hasSucceeded(self.number) ? tracker.required : tracker.required - 1;
    this.#end(writeTimeout(tracker.required, Math.min(tracker.received, most)));
  }

  #noteWait(member: number, isAnswered: boolean): void {
    const { environment, sentAtMs = this.#mintedAtMs } = this.#batch;
    const { waits } = this.minted.write.options;
    waits?.add("replica", member, sentAtMs, environment.clock.monotonicMs(), isAnswered);
  }

  #end(end: LevelMet | Failure): void {
    this.#isOver = true;
    this.#forget?.();
    this.minted.fallbacks?.cancel();
    this.#batch.ended(this, end);
  }
}
