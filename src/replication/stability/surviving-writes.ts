/**
 * The writes that the other replicas hold after a dead member was removed. A write that it had acknowledged may be left on a single disk, although
 * no member is missing any more. So the data is not safe before each survivor has reached the clocks that the others had after the removal.
 *
 * Nothing of this is stored. After a start, the node confirms all its partitions if the cluster has ever removed a member.
 */
import { EPOCH_VERSIONS, type LayoutView } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { holdsAll, type Statement, type Statements } from "./statements.js";
import type { Views } from "./views.js";

interface Unconfirmed {
  /** Statements under an earlier version of the layout do not count. It is 0 after a start. */
  readonly since: number;
  /** By peer, its first statement. While anybody writes, the replica may never hold all of the latest one. */
  readonly awaited: Map<number, Statement | undefined>;
}

export class SurvivingWrites {
  readonly #environment: Environment;
  readonly #statements: Statements;
  readonly #views: Views;
  readonly #unconfirmed = new Map<number, Unconfirmed>();
  #view: LayoutView;

  constructor(environment: Environment, statements: Statements, views: Views) {
    const { view } = environment;
    this.#environment = environment;
    this.#statements = statements;
    this.#views = views;
    this.#view = view;
    if (view.layout.removed !== undefined) this.#beginAll(0);
  }

  /** Returns the partitions of this node that may have lost a replica which counted for quorums. */
  layoutChanged(): readonly number[] {
    const { self, view } = this.#environment;
    const before = this.#view;
    this.#view = view;
    if (hasSkippedToRemoval(before, view)) return this.#beginAll(view.layout.version);
    if (!before.layout.members.some(({ number }) => view.wasRemoved(number))) return [];
    const reduced = view
      .partitionsOf(self.number)
      .filter((partition) =>
        before
          .levelSets(partition)
          .some((set) => [...set.values()].flat().some((member) => view.wasRemoved(member))),
      );
    for (const partition of reduced) this.#begin(partition, before, view.layout.version);
    return reduced;
  }

  /** Call it after each statement about the partition. */
  compare(partition: number): void {
    const unconfirmed = this.#unconfirmed.get(partition);
    if (unconfirmed === undefined) return;
    const replica = this.#environment.replica(partition);
    const { awaited } = unconfirmed;
    for (const peer of awaited.keys()) {
      const first = this.#targetAt(peer, partition, unconfirmed);
      const isShared = replica !== undefined && this.#environment.view.isReplica(partition, peer);
      if (!isShared || (first !== undefined && holdsAll(replica, first))) awaited.delete(peer);
      else awaited.set(peer, first);
    }
    if (awaited.size === 0) this.#unconfirmed.delete(partition);
  }

  /** Whether the replica may lack such writes of this peer. Half of an even set may then lack what a quorum has acknowledged. */
  awaits(partition: number, peer: number): boolean {
    this.compare(partition);
    return this.#unconfirmed.get(partition)?.awaited.has(peer) === true;
  }

  /** Counts the partitions that may lack such writes of a peer. It leaves out peers that are away and own replicas in doubt, which the status names anyway. */
  countPartitions(): number {
    const { liveness, replica } = this.#environment;
    for (const partition of this.#unconfirmed.keys()) this.compare(partition);
    return [...this.#unconfirmed].filter(
      ([partition, { awaited }]) =>
        replica(partition)?.doubt === undefined && [...awaited.keys()].some((peer) => liveness.isAlive(peer)),
    ).length;
  }

  /** For a node that does not know who held its partitions at the removal. Returns all of them. */
  #beginAll(since: number): readonly number[] {
    const { self, view } = this.#environment;
    const partitions = view.partitionsOf(self.number);
    for (const partition of partitions) this.#begin(partition, view, since);
    return partitions;
  }

  /** A replica that is new since `before` has only what the others have given it. */
  #begin(partition: number, before: LayoutView, since: number): void {
    const { replicaPeers, view } = this.#environment;
    const survivors = replicaPeers(partition).others.filter(
      (peer) => view.isVoter(partition, peer) && before.isReplica(partition, peer),
    );
    const awaited = new Map(survivors.map((peer) => [peer, undefined]));
    this.#unconfirmed.set(partition, { since, awaited });
    this.compare(partition);
  }

  /** The statement of a peer that the replica has to hold. Undefined if it is still to come. */
  #targetAt(peer: number, partition: number, { awaited, since }: Unconfirmed): Statement | undefined {
    const [earlier, latest] = [awaited.get(peer), this.#statements.get(peer, partition)];
    if (latest === undefined || this.#views.layoutVersionUnder(peer, latest.view) < since) return earlier;
    if (latest.isInDoubt || this.#mayAnnounce(latest)) return undefined;
    // A peer that has lost data cannot give what it had before.
    return earlier !== undefined && latest.clock.includes(earlier.clock) ? earlier : latest;
  }

  /** A repaired store has rows that its clock tells of only once they are announced (rule 8). That needs all members, so it is not awaited without them. */
  #mayAnnounce({ orphans, owesRows }: Statement): boolean {
    const { liveness, self, view } = this.#environment;
    if (owesRows !== true || orphans?.size === 0) return false;
    return view.layout.members.every(({ number }) => number === self.number || liveness.isAlive(number));
  }
}

/** Whether a member was removed out of a layout that lies between these two, in which partitions may have had other replicas. */
function hasSkippedToRemoval(before: LayoutView, after: LayoutView): boolean {
  const steps = (after.layout.removed?.at(-1)?.layoutVersion ?? 0) - before.layout.version;
  return steps > 1 && steps !== EPOCH_VERSIONS;
}
