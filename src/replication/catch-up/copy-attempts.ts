/**
 * Decides whether a replica is filled by a copy, and what becomes of a copy that does not end. Its rows stay as leftovers for the next
 * one (see `LeftoverRows`), and the replica stays frozen meanwhile. They are discarded before anything else may write to the partition.
 */
import { FEATURES } from "../../codec/index.js";
import { mayCoordinate, type PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { catchUpKey, sealCopy } from "./record.js";

/**
 * After so many copies in a row that got no further than those before, a catch-up fills the partition. That is many times slower, but it
 * reads nothing twice, so it also ends where nodes or links never last for long.
 */
const COPY_TRIES = 2;

interface AttemptHooks {
  /** Whether the peer last said that its replica is in doubt. */
  isInDoubt(partition: number, peer: number): boolean;
  /** The store is done with what a copy has left, so another session may begin. */
  ended(): void;
}

export class CopyAttempts {
  readonly #environment: Environment;
  readonly #hooks: AttemptHooks;
  /** By partition, how many copies have begun since one got further. */
  readonly #tries = new Map<number, number>();
  /** The partitions whose leftovers wait for the next copy. */
  readonly #waiting = new Set<number>();
  /** The partitions whose leftovers were discarded. That may happen again each time, so every later copy counts as a try. */
  readonly #discarded = new Set<number>();

  constructor(environment: Environment, hooks: AttemptHooks) {
    this.#environment = environment;
    this.#hooks = hooks;
  }

  isWaiting(partition: number): boolean {
    return this.#waiting.has(partition);
  }

  mayBegin(replica: PartitionReplica, source: number): boolean {
    const { partition } = replica;
    const needed = this.isWaiting(partition) ? FEATURES.leftovers : FEATURES.copies;
    return (
      this.#isWanted(replica) &&
      this.#environment.liveness.featuresOf(source) >= needed &&
      !this.#hooks.isInDoubt(partition, source)
    );
  }

  begun(partition: number): void {
    this.#waiting.delete(partition);
    this.#save(partition, (this.#tries.get(partition) ?? 0) + 1);
  }

  /** A copy has brought rows behind all leftovers. */
  gotFurther(partition: number): void {
    if (!this.#discarded.has(partition) && this.#tries.get(partition) !== 0) this.#save(partition, 0);
  }

  /** The process before this one has not ended its copy. */
  restore(replica: PartitionReplica, tries: number): void {
    this.#tries.set(replica.partition, tries);
    this.interrupted(replica);
  }

  interrupted(replica: PartitionReplica): void {
    if (!this.#isWanted(replica)) return this.#discard(replica);
    replica.copy.keepRows((hasLeftovers) => {
      if (!replica.isHeld) return;
      if (hasLeftovers) this.#waiting.add(replica.partition);
      else this.#environment.commit.put(catchUpKey(replica.partition), undefined);
      this.#hooks.ended();
    });
  }

  /** Does nothing unless leftovers wait. */
  discardLeftovers(replica: PartitionReplica, done?: () => void): void {
    if (this.#waiting.delete(replica.partition)) this.#discard(replica, done);
  }

  partitionLeft(partition: number): void {
    this.#tries.delete(partition);
    this.#discarded.delete(partition);
    this.#waiting.delete(partition);
  }

  #isWanted({ clock, doubt, partition }: PartitionReplica): boolean {
    return (
      doubt?.cause === "empty" &&
      clock.size === 0 &&
      (this.#tries.get(partition) ?? 0) < knob("copy-tries", COPY_TRIES) &&
      !mayCoordinate(doubt, this.#environment.replicaPeers(partition))
    );
  }

  #discard(replica: PartitionReplica, done?: () => void): void {
    this.#discarded.add(replica.partition);
    replica.copy.discard(() => {
      this.#environment.commit.put(catchUpKey(replica.partition), undefined);
      this.#hooks.ended();
      done?.();
    });
  }

  #save(partition: number, tries: number): void {
    this.#tries.set(partition, tries);
    this.#environment.commit.put(catchUpKey(partition), sealCopy(partition, tries));
  }
}
