/**
 * Spares the line between regions after they were cut apart. All replicas of a region lack the same writes then, and each would fetch them.
 * So a node with a long backlog first fetches the partitions of which it is the region's first replica. Meanwhile its neighbours fetch the
 * others, and it gets those from them.
 *
 * A node never stands still for a neighbour, which may be slow or cut off. While few of its own catch-ups cross the line, it takes
 * the partitions of others, too.
 */
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

/** A node leaves partitions to others only while it has so many catch-ups from other regions. */
const BUSY_SESSIONS = 8;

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

  constructor(environment: Environment, parts: SharedBacklogParts) {
    this.#environment = environment;
    this.#parts = parts;
  }

  /** Called at the end of each round. Most short backlogs are gone by then, and a second hop would only delay them. */
  noteRound(): void {
    this.#wasBusy = this.#isBusy;
  }

  /** A catch-up from another region is about to begin. Returns true if it has to wait instead. */
  defer({ doubt, partition }: PartitionReplica): boolean {
    this.#deferred.delete(partition);
    if (doubt !== undefined || !this.#wasBusy || !this.#isBusy) return false;
    const { self, view } = this.#environment;
    const first = view
      .replicasIn(partition, self.region)
      .find((member) => member === self.number || this.#parts.isSource(partition, member));
    if (first === undefined || first === self.number) return false;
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

  /** A simulated run that allows only one or two catch-ups is busy with these. */
  get #isBusy(): boolean {
    return this.#parts.remoteSessions() >= knob("catch-up-sessions", BUSY_SESSIONS);
  }
}
