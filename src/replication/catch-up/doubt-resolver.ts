/**
 * Ends the doubt of replicas (see `Doubt`): it remembers which members a replica has heard, and decides when they are
 * enough. Members that are in doubt themselves count only once all others were heard, because then no member is left
 * that could know more. Otherwise replicas that fell into doubt together, as after a power cut of the whole cluster,
 * would wait for each other for ever.
 */
import {
  afterHearing,
  isResolved,
  isUnfilled,
  newDoubt,
  type PartitionReplica,
} from "../../replica/index.js";
import type { Environment } from "../environment.js";

const NOBODY: ReadonlySet<number> = new Set();

export class DoubtResolver {
  readonly #environment: Environment;
  /**
   * By partition, the members in doubt of whose dots this replica lacks none. Kept in memory, because they repeat their
   * clocks.
   */
  readonly #heardInDoubt = new Map<number, Set<number>>();
  /** By partition, the members that last said that they owe rows; see `OwedRows`. One that goes away stays among them. */
  readonly #owing = new Map<number, Set<number>>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** The partition is new to this node. */
  opened(partition: number): void {
    this.#heardInDoubt.delete(partition);
    this.#owing.delete(partition);
  }

  isOwing(partition: number, member: number): boolean {
    return this.#owing.get(partition)?.has(member) === true;
  }

  /** A member has said whether it owes rows. Calls `over` as `markHeard` does. */
  noteOwing(replica: PartitionReplica, member: number, isOwing: boolean, over: () => void): void {
    const { partition } = replica;
    if (isOwing === this.isOwing(partition, member)) return;
    const owing = this.#owing.get(partition) ?? new Set();
    if (isOwing) return void this.#owing.set(partition, owing.add(member));
    owing.delete(member);
    if (owing.size === 0) this.#owing.delete(partition);
    if (!replica.rows.isFrozen) this.#endIfSettled(replica, over);
  }

  /** Whether a catch-up from this member, which is in no doubt, would help to end the replica's doubt. */
  needsToHear(replica: PartitionReplica, member: number): boolean {
    return replica.doubt !== undefined && !replica.doubt.settled.includes(member);
  }

  /**
   * Marks that the replica knows all that a member holds. Calls `over` if that ends the doubt, once everything is
   * durable.
   */
  markHeard(
    replica: PartitionReplica,
    member: number,
    how: "caught-up" | "holds-nothing" | "is-in-doubt",
    over: () => void,
  ): void {
    const { doubt, partition } = replica;
    // During a copy, the replica must not begin to coordinate writes. The members are heard again afterwards.
    if (doubt === undefined || replica.rows.isFrozen) return;
    if (how === "is-in-doubt") this.#rememberInDoubt(partition, member);
    else {
      // Before the replica has its own dots again, a catch-up must not let it mint.
      const next = afterHearing(doubt, member, replica.lacksOwnDots ? "holds-nothing" : how);
      const isNew = next.settled.length !== doubt.settled.length || next.hasCaughtUp !== doubt.hasCaughtUp;
      if (isNew) replica.setDoubt(next);
    }
    this.#endIfSettled(replica, over);
  }

  /** Call it for a replica whose last peer was removed. It has nobody to hear, as if it had been opened without peers. */
  noteAlone(replica: PartitionReplica, over: () => void): void {
    if (!replica.rows.isFrozen) this.#endIfSettled(replica, over);
  }

  #endIfSettled(replica: PartitionReplica, over: () => void): void {
    const { partition } = replica;
    if (!this.#isSettled(replica)) return;
    // Whoever reads sees what is durable: until then this replica must not vote.
    this.#environment.commit.whenDurable(() => {
      if (!this.#isSettled(replica)) return;
      this.#heardInDoubt.delete(partition);
      replica.setDoubt(undefined);
      over();
    });
  }

  /** The store has lost what this replica may have acknowledged. Whom it had heard out before counts no more. */
  storeWentBack(replica: PartitionReplica): void {
    this.#heardInDoubt.delete(replica.partition);
    replica.setDoubt(newDoubt(replica.doubt?.cause ?? "regressed"));
  }

  #isSettled({ doubt, partition }: PartitionReplica): boolean {
    if (doubt === undefined) return false;
    const heardInDoubt = this.#heardInDoubt.get(partition) ?? NOBODY;
    // A replica that has nothing yet is given no rows.
    const settled = doubt.settled.filter((member) => isUnfilled(doubt) || !this.isOwing(partition, member));
    return isResolved({ ...doubt, settled }, this.#environment.replicaPeers(partition), heardInDoubt);
  }

  #rememberInDoubt(partition: number, member: number): void {
    const heard = this.#heardInDoubt.get(partition) ?? new Set();
    this.#heardInDoubt.set(partition, heard.add(member));
  }
}
