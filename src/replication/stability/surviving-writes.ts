/**
 * The writes that the other replicas hold after a dead member was removed. A write that it had acknowledged may be left on a single disk, although
 * no member is missing any more. So the data is not safe before each survivor has reached the clocks that the others had after the removal.
 *
 * Nothing of this is stored. After a start, the node confirms all its partitions if the cluster has ever removed a member.
 */
import type { LayoutView } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { holdsAll, type Statement, type Statements } from "./statements.js";
import type { Views } from "./views.js";

interface Unconfirmed {
  /** Statements under an earlier version of the layout do not count. */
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
    const { self, view } = environment;
    this.#environment = environment;
    this.#statements = statements;
    this.#views = views;
    this.#view = view;
    if (view.layout.removed !== undefined)
      for (const partition of view.partitionsOf(self.number)) this.#begin(partition, 0);
  }

  /** Returns the partitions of this node that have lost a replica which counted for quorums. */
  layoutChanged(): number[] {
    const { self, view } = this.#environment;
    const before = this.#view;
    this.#view = view;
    if (!before.layout.members.some(({ number }) => view.wasRemoved(number))) return [];
    const reduced = view
      .partitionsOf(self.number)
      .filter((partition) =>
        before
          .levelSets(partition)
          .some((set) => [...set.values()].flat().some((member) => view.wasRemoved(member))),
      );
    for (const partition of reduced) this.#begin(partition, view.layout.version);
    return reduced;
  }

  /** Call it after each statement about the partition. */
  compare(partition: number): void {
    const unconfirmed = this.#unconfirmed.get(partition);
    if (unconfirmed === undefined) return;
    const replica = this.#environment.replica(partition);
    const { awaited, since } = unconfirmed;
    for (const [peer, earlier] of awaited) {
      const latest = this.#statementOf(peer, partition, since);
      // A peer that has lost data cannot give what it had before.
      const first =
        earlier === undefined || latest?.clock.includes(earlier.clock) === false ? latest : earlier;
      const isShared = replica !== undefined && this.#environment.view.isReplica(partition, peer);
      if (!isShared || (first !== undefined && holdsAll(replica, first))) awaited.delete(peer);
      else awaited.set(peer, first);
    }
    if (awaited.size === 0) this.#unconfirmed.delete(partition);
  }

  /** Counts the partitions that may lack such writes of a peer. Replicas that are away or in doubt are a risk of their own. */
  countPartitions(): number {
    const { liveness, replica } = this.#environment;
    for (const partition of this.#unconfirmed.keys()) this.compare(partition);
    return [...this.#unconfirmed].filter(([partition, { awaited }]) => {
      const isSource = (peer: number): boolean =>
        liveness.isAlive(peer) && this.#statements.get(peer, partition)?.isInDoubt !== true;
      return replica(partition)?.doubt === undefined && [...awaited.keys()].some(isSource);
    }).length;
  }

  #begin(partition: number, since: number): void {
    const { replicaPeers, view } = this.#environment;
    const voters = replicaPeers(partition).others.filter((peer) => view.isVoter(partition, peer));
    this.#unconfirmed.set(partition, { since, awaited: new Map(voters.map((peer) => [peer, undefined])) });
    this.compare(partition);
  }

  #statementOf(peer: number, partition: number, since: number): Statement | undefined {
    const statement = this.#statements.get(peer, partition);
    const counts =
      statement?.isInDoubt === false && this.#views.layoutVersionUnder(peer, statement.view) >= since;
    return counts ? statement : undefined;
  }
}
