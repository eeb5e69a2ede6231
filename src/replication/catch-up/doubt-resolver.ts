/**
 * Ends the doubt of replicas (see `Doubt`): it remembers which members a replica has heard, and decides when they are
 * enough. Members that are in doubt themselves count only once all others were heard, because then no member is left
 * that could know more. Otherwise replicas that fell into doubt together, as after a power cut of the whole cluster,
 * would wait for each other for ever. A member that holds nothing counts at once; docs/consistency.md says what that costs.
 */
import type { VersionVector } from "../../causality/index.js";
import type { ClockMessage } from "../../codec/index.js";
import {
  afterHearing,
  isResolved,
  isUnfilled,
  newDoubt,
  type PartitionReplica,
} from "../../replica/index.js";
import { meetsMajority } from "../../topology/index.js";
import type { Environment } from "../environment.js";

const NOBODY: ReadonlySet<number> = new Set();

export class DoubtResolver {
  readonly #environment: Environment;
  readonly #mayHaveLostLayouts: () => boolean;
  /**
   * By partition, the members in doubt of whose dots this replica lacks none. Kept in memory, because they repeat their
   * clocks.
   */
  readonly #heardInDoubt = new Map<number, Set<number>>();
  /**
   * By partition, the members that owe rows or have paid them; see `OwedRows`. One that has paid is noted with its clock, because
   * the clock may have overtaken rows before they were given. One that goes away still owes.
   */
  readonly #debts = new Map<number, Map<number, VersionVector | "owing">>();

  constructor(environment: Environment, mayHaveLostLayouts: () => boolean) {
    this.#mayHaveLostLayouts = mayHaveLostLayouts;
    this.#environment = environment;
  }

  /** The partition is new to this node. */
  opened(partition: number): void {
    this.#heardInDoubt.delete(partition);
    this.#debts.delete(partition);
  }

  isOwing(partition: number, member: number): boolean {
    return this.#debts.get(partition)?.get(member) === "owing";
  }

  /** A member has said whether it owes rows. Calls `over` as `markHeard` does. */
  noteOwing(
    replica: PartitionReplica,
    member: number,
    { clock, isInDoubt, owesRows }: Pick<ClockMessage, "clock" | "isInDoubt" | "owesRows">,
    over: () => void,
  ): void {
    const { doubt, partition } = replica;
    const debts = this.#debts.get(partition);
    if (owesRows === true && !isInDoubt)
      return void this.#debts.set(partition, (debts ?? new Map()).set(member, "owing"));
    const debt = debts?.get(member);
    if (debts === undefined || debt === undefined) return;
    if (doubt === undefined) return void debts.delete(member);
    // The first clock after the rows counts, unless the member has lost a part of it.
    if (debt === "owing" || !clock.includes(debt)) debts.set(member, clock);
    this.reconsider(replica, over);
  }

  /** Whether a catch-up from this member, which is in no doubt, would help to end the replica's doubt. */
  needsToHear(replica: PartitionReplica, member: number): boolean {
    const { doubt, partition } = replica;
    if (doubt === undefined || doubt.settled.includes(member)) return false;
    return !doubt.hasCaughtUp || !this.isOwing(partition, member);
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
      const heard = afterHearing(doubt, member, replica.lacksOwnDots ? "holds-nothing" : how);
      // A restart forgets the debts, so a member is stored as settled only after its rows.
      const isEarly = heard.hasCaughtUp && !this.#hasRowsOf(replica, member);
      const next = isEarly ? { ...heard, settled: doubt.settled } : heard;
      const isNew = next.settled.length !== doubt.settled.length || next.hasCaughtUp !== doubt.hasCaughtUp;
      if (isNew) replica.setDoubt(next);
    }
    this.#endIfSettled(replica, over);
  }

  /** A doubt can also end while nobody is heard: the last peer of the replica was removed, or the layout was confirmed. */
  reconsider(replica: PartitionReplica, over: () => void): void {
    if (!replica.rows.isFrozen) this.#endIfSettled(replica, over);
  }

  #hasRowsOf({ clock, partition }: PartitionReplica, member: number): boolean {
    const debt = this.#debts.get(partition)?.get(member);
    return debt === undefined || (debt !== "owing" && clock.includes(debt));
  }

  #endIfSettled(replica: PartitionReplica, over: () => void): void {
    const { doubt, partition } = replica;
    if (!this.#isSettled(replica)) return;
    // Whoever reads sees what is durable: until then this replica must not vote.
    this.#environment.commit.whenDurable(() => {
      // A doubt that has changed meanwhile may be settled by rows of a later batch, and ends with that one.
      if (replica.doubt !== doubt || !this.#isSettled(replica)) return;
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
    if (!isResolved({ ...doubt, settled }, this.#environment.replicaPeers(partition), heardInDoubt))
      return false;
    return doubt.cause !== "empty" || !this.#mayHaveMovedWithout(partition, [...settled, ...heardInDoubt]);
  }

  /**
   * Whether the partition could have moved without any of the peers that this replica has heard. Half of an even set is enough for a move, and
   * the other half is enough to end a doubt. So the other members have to confirm the layout, too (rule 25).
   */
  #mayHaveMovedWithout(partition: number, heard: readonly number[]): boolean {
    const { self, view } = this.#environment;
    if (view.layout.isManaged !== true || !this.#mayHaveLostLayouts()) return false;
    return view.levelSets(partition).some((byRegion) => {
      const set = [...byRegion.values()].flat();
      const isUnheard = (member: number): boolean => !heard.includes(member);
      return set.length > 1 && set.includes(self.number) && meetsMajority(view, set, isUnheard);
    });
  }

  #rememberInDoubt(partition: number, member: number): void {
    const heard = this.#heardInDoubt.get(partition) ?? new Set();
    this.#heardInDoubt.set(partition, heard.add(member));
  }
}
