/** The writes that this node coordinates and that wait for acknowledgements, by partition and counter. */
import { NumberMap } from "../../runtime/index.js";
import type { Consistency } from "../operations/consistency.js";
import type { QuorumPart, QuorumTracker } from "../operations/quorum.js";

export interface PendingWrite {
  tracker: QuorumTracker;
  readonly consistency: Consistency | undefined;
  /** Called after each acknowledgement, with who gave it, and when other replicas count. */
  changed(member?: number): void;
}

/** The highest counter of this incarnation that a member has acknowledged. */
interface Acknowledged {
  readonly member: number;
  counter: number;
}

interface PartitionWrites {
  /** By counter. */
  readonly waiting: NumberMap<PendingWrite>;
  /** No write with a higher counter has waited. */
  highest: number;
  /** One for each member that has acknowledged anything. */
  readonly acknowledged: Acknowledged[];
}

export class PendingWrites {
  readonly #partitions = new Map<number, PartitionWrites>();
  /** By peer, the incarnation of its last link. */
  readonly #incarnations = new Map<number, number>();

  get size(): number {
    let size = 0;
    for (const { waiting } of this.#partitions.values()) size += waiting.size;
    return size;
  }

  add(partition: number, counter: number, write: PendingWrite): void {
    const writes = this.#of(partition);
    writes.waiting.set(counter, write);
    writes.highest = Math.max(writes.highest, counter);
    // A write may wait for a dot from before, which some have acknowledged with a later one.
    for (const known of writes.acknowledged)
      if (known.counter >= counter) write.tracker.succeed(known.member);
  }

  remove(partition: number, counter: number): void {
    this.#partitions.get(partition)?.waiting.delete(counter);
  }

  /**
   * The replicas that count may be others from now on. What was acknowledged stays so.
   *
   * @param partsOf the parts of a level for a partition; undefined if it cannot be met any more
   */
  layoutChanged(
    partsOf: (consistency: Consistency | undefined, partition: number) => readonly QuorumPart[] | undefined,
  ): void {
    for (const [partition, { waiting }] of this.#partitions)
      for (const { item: write } of waiting.entries()) {
        const parts = partsOf(write.consistency, partition);
        if (parts !== undefined) write.tracker = write.tracker.under(parts);
        write.changed();
      }
  }

  /** Acknowledgements are cumulative: this one counts for all writes up to its counter. */
  acknowledge(partition: number, member: number, counter: number): void {
    const writes = this.#of(partition);
    const { acknowledged, waiting } = writes;
    let known = acknowledged.find((each) => each.member === member);
    if (known === undefined) {
      known = { member, counter: 0 };
      acknowledged.push(known);
    }
    const before = known.counter;
    if (counter <= before) return;
    known.counter = counter;
    if (waiting.size === 0) return;
    // A peer that was away acknowledges far more dots than there are writes that wait.
    const lowest = counter - before > waiting.size ? (waiting.entries()[0]?.number ?? 0) : 0;
    for (let passed = Math.max(before + 1, lowest); passed <= Math.min(counter, writes.highest); passed++) {
      const write = waiting.get(passed);
      write?.tracker.succeed(member);
      write?.changed(member);
    }
  }

  /** Takes back the acknowledgements of a member beyond the counter that it is still known to hold. */
  withdraw(partition: number, member: number, held: number): void {
    const writes = this.#partitions.get(partition);
    const known = writes?.acknowledged.find((each) => each.member === member);
    if (writes === undefined || known === undefined || known.counter <= held) return;
    known.counter = held;
    for (const { item, number } of writes.waiting.entries()) if (number > held) item.tracker.withdraw(member);
  }

  /**
   * A peer that has restarted may have lost its disk, and may be filled again without a write that is not durable here yet. So its
   * acknowledgements count no more. The clocks with which its link begins acknowledge anew what it still has.
   */
  peerUp(peer: number, incarnation: number): void {
    if (this.#incarnations.get(peer) === incarnation) return;
    this.#incarnations.set(peer, incarnation);
    for (const partition of this.#partitions.keys()) this.withdraw(partition, peer, 0);
  }

  #of(partition: number): PartitionWrites {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const writes = { waiting: new NumberMap<PendingWrite>(), highest: 0, acknowledged: [] };
    this.#partitions.set(partition, writes);
    return writes;
  }
}
