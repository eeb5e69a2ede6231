/**
 * Spares the line between regions after they were cut apart. All replicas of a region lack the same writes then, and each would fetch them.
 * So a node with a long backlog first fetches the partitions of which it is the region's first replica. Meanwhile its neighbours fetch the
 * others, and it gets those from them.
 *
 * A node never stands still for a neighbour, which may be slow or cut off. While few of its own catch-ups cross the line, it takes
 * the partitions of others, too. New writes may keep it busy for good, so it also passes over a neighbour that brings nothing.
 */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

/** A node leaves partitions to others only while it has so many catch-ups from other regions. */
const BUSY_SESSIONS = 8;
/**
 * A neighbour that has brought nothing while this node has fetched from other regions in so many rounds is passed over. The time alone
 * would not tell, because one catch-up of a large backlog may take minutes.
 */
const LEAD_ROUNDS_MAX = 16;

interface SharedBacklogParts {
  /** The number of catch-ups that run with a source in another region. */
  readonly remoteSessions: () => number;
  /** Whether a peer has told that its replica is in no doubt. */
  readonly isSource: (partition: number, member: number) => boolean;
}

export class SharedBacklog {
  readonly #environment: Environment;
  readonly #parts: SharedBacklogParts;
  /** The partitions that were left to a neighbour. Some may have come from there by now. */
  readonly #deferred = new Set<number>();
  /** The node was busy at the end of the last round of anti-entropy. */
  #wasBusy = false;
  /** A catch-up from another region was completed in this round. */
  #hasFetched = false;
  /** For each neighbour that partitions were left to: in how many rounds this node has fetched since that neighbour last made progress. */
  readonly #leads = new Map<number, number>();

  constructor(environment: Environment, parts: SharedBacklogParts) {
    this.#environment = environment;
    this.#parts = parts;
  }

  /** Called at the end of each round. Most short backlogs are gone by then, and a second hop would only delay them. */
  noteRound(): void {
    this.#wasBusy = this.#isBusy;
    if (!this.#wasBusy) this.#leads.clear();
    if (this.#hasFetched) for (const [member, lead] of this.#leads) this.#leads.set(member, lead + 1);
    this.#hasFetched = false;
  }

  /** A catch-up from this source is complete. */
  noteFetched(partition: number, source: number): void {
    if (!this.#environment.replicaPeers(partition).local.includes(source)) this.#hasFetched = true;
  }

  /** A peer has told its clock. One that is ahead in a partition that it fetches for the region does its part. */
  noteClock({ clock, partition }: PartitionReplica, peer: number, told: VersionVector): void {
    if (this.#leads.has(peer) && this.#fetchersOf(partition)[0] === peer && !clock.includes(told))
      this.#leads.set(peer, 0);
  }

  /** A catch-up from another region is about to begin. Returns true if it has to wait instead. */
  defer({ doubt, partition }: PartitionReplica): boolean {
    this.#deferred.delete(partition);
    if (doubt !== undefined || !this.#wasBusy || !this.#isBusy) return false;
    const first = this.#fetchersOf(partition).find(
      (member) => (this.#leads.get(member) ?? 0) < LEAD_ROUNDS_MAX,
    );
    if (first === undefined || first === this.#environment.self.number) return false;
    if (!this.#leads.has(first)) this.#leads.set(first, 0);
    this.#deferred.add(partition);
    return true;
  }

  isDeferred(partition: number): boolean {
    return this.#deferred.has(partition);
  }

  /** Takes partitions back for as long as the node is not busy. */
  takeBack(fetch: (partition: number) => void): void {
    for (const partition of this.#deferred) {
      if (this.#isBusy) return;
      this.#deferred.delete(partition);
      fetch(partition);
    }
  }

  /** The replicas of this region that may fetch a partition for the others, in their order. */
  #fetchersOf(partition: number): readonly number[] {
    const { self, view } = this.#environment;
    return view
      .replicasIn(partition, self.region)
      .filter((member) => member === self.number || this.#parts.isSource(partition, member));
  }

  /** A simulated run that allows only one or two catch-ups is busy with these. */
  get #isBusy(): boolean {
    return this.#parts.remoteSessions() >= knob("catch-up-sessions", BUSY_SESSIONS);
  }
}
