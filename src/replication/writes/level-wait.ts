/**
 * Waits until a minted write has met its level: enough replicas have acknowledged it, and this node's own disk has it. If the deadline
 * comes first, the write may or may not have been applied.
 *
 * Each put in flight has one of these. So it is one object with a few fields, and not a number of closures that share them.
 */
import type { Delta } from "../../codec/index.js";
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import type { WriteFallbacks } from "../hints/write-fallbacks.js";
import type { Consistency } from "../operations/consistency.js";
import { writeTimeout } from "../operations/failures.js";
import type { Failure, OperationOptions } from "../operations/operation.js";
import { type QuorumPart, QuorumTracker } from "../operations/quorum.js";
import type { PendingWrite, PendingWrites } from "./pending-writes.js";

/** How many replicas had the write when the level was met, and for how many more a fallback held a copy. */
interface LevelMet {
  readonly kind: "acknowledged";
  readonly replicas: number;
  readonly fallbacks: number;
}

/** The waiting writes of a node, and the timer that they share. */
export interface Registers {
  readonly pending: PendingWrites;
  readonly deadlines: SharedTimer;
}

/** What is waited for. */
interface Awaited {
  readonly deltas: readonly Delta[];
  readonly parts: readonly QuorumPart[];
  readonly options: OperationOptions;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  readonly fallbacks: WriteFallbacks | undefined;
}

export class LevelWait implements PendingWrite, Waiting {
  tracker: QuorumTracker;
  readonly consistency: Consistency | undefined;
  readonly wakeAtMs: number;
  timerLink: Waiting["timerLink"];
  readonly #environment: Environment;
  readonly #registers: Registers;
  readonly #awaited: Awaited;
  /** Acknowledgements are cumulative, so the last dot stands for all dots of the write. */
  readonly #last: Delta;
  readonly #mintedAtMs: number;
  #sentAtMs: number;
  readonly #done: (end: LevelMet | Failure) => void;
  #forget: (() => void) | undefined;
  #isOver = false;

  constructor(
    environment: Environment,
    registers: Registers,
    awaited: Awaited,
    last: Delta,
    done: (end: LevelMet | Failure) => void,
  ) {
    this.#environment = environment;
    this.#registers = registers;
    this.#awaited = awaited;
    this.#last = last;
    this.#done = done;
    this.tracker = new QuorumTracker(awaited.parts);
    this.consistency = awaited.options.consistency;
    this.wakeAtMs = awaited.deadlineMs;
    this.#mintedAtMs = environment.clock.monotonicMs();
    this.#sentAtMs = this.#mintedAtMs;
    registers.deadlines.add(this);
    registers.pending.add(last.partition, last.counter, this);
  }

  /** The deltas leave this node. */
  noteSent(): void {
    this.#sentAtMs = this.#environment.clock.monotonicMs();
  }

  /** This node's own disk has the write. */
  noteDurable(): void {
    const { clock, self } = this.#environment;
    const { deltas, fallbacks, options } = this.#awaited;
    options.waits?.add("disk", undefined, this.#mintedAtMs, clock.monotonicMs());
    fallbacks?.sendCopies(deltas, (home) => {
      this.tracker.addFallbackCopy(home);
      this.changed();
    });
    this.#registers.pending.acknowledge(this.#last.partition, self.number, this.#last.counter);
    this.changed();
  }

  changed(member?: number): void {
    if (this.#isOver) return;
    const { clock, fence, self } = this.#environment;
    const { tracker } = this;
    if (member !== undefined && member !== self.number)
      this.#awaited.options.waits?.add("replica", member, this.#sentAtMs, clock.monotonicMs());
    if (!tracker.hasSucceeded(self.number) || !tracker.isSatisfied) return;
    // It is counted again by the later layout, or once the peer that named one has corrected itself.
    if (fence.isBehind) {
      this.#forget ??= fence.whenCurrent(() => {
        this.#forget = undefined;
        this.changed();
      });
      return;
    }
    this.#end({ kind: "acknowledged", replicas: tracker.answers, fallbacks: tracker.fallbackCopies });
  }

  /** The deadline has come. */
  wake(): void {
    const { clock, self } = this.#environment;
    const { tracker } = this;
    for (const member of tracker.silent)
      this.#awaited.options.waits?.add("replica", member, this.#sentAtMs, clock.monotonicMs(), false);
    // Others may have it before this node's own disk.
    const most = tracker.hasSucceeded(self.number) ? tracker.required : tracker.required - 1;
    this.#end(writeTimeout(tracker.required, Math.min(tracker.received, most)));
  }

  #end(end: LevelMet | Failure): void {
    this.#isOver = true;
    this.#forget?.();
    this.#registers.deadlines.delete(this);
    this.#awaited.fallbacks?.cancel();
    this.#registers.pending.remove(this.#last.partition, this.#last.counter);
    this.#done(end);
  }
}
