/**
 * The last counter in this replica's log of each actor that was closed and forgotten. A watch position from before then
 * names no closed member, and it lacks nothing if it covers these counters. Without them, a watch that was disconnected
 * for a moment would have to begin anew whenever a node restarts, and a session that saw one of these dots would take it
 * for lost. They are kept in memory only, since the start of this process, and a copy of the partition takes them along.
 */
import { type Actor, actorIncarnation, actorMember, VersionVector } from "../causality/index.js";

/** The most actors that are kept. Beyond it the oldest go, and a watch that needs them has to begin anew. */
const ACTORS_MAX = 64;

export class ForgottenActors {
  /** The closed members whose last counters were forgotten before this process began, or are not known here. */
  readonly #unknown = new VersionVector();
  readonly #lastCounters = new Map<Actor, number>();

  /** @param floor the replica's floor when the process began */
  constructor(floor: VersionVector) {
    this.markUnknown(floor);
  }

  /** Notes that these members are closed, and that their last counters are not known here. */
  markUnknown(floor: VersionVector): void {
    this.#unknown.closeAll(floor.lastClosed);
  }

  /** All that is known here: the last counters, closed for the members whose last counters are unknown. */
  toVector(): VersionVector {
    const vector = VersionVector.from([...this.#lastCounters]);
    vector.closeAll(this.#unknown.lastClosed);
    return vector;
  }

  /** Takes over what `toVector` gave at the source of a copy. */
  takeOver(vector: VersionVector): void {
    this.markUnknown(vector);
    for (const [actor, counter] of vector.entries()) this.add(actor, counter);
  }

  add(actor: Actor, lastCounter: number): void {
    this.#lastCounters.set(actor, lastCounter);
    const [oldest] = this.#lastCounters.keys();
    if (this.#lastCounters.size <= ACTORS_MAX || oldest === undefined) return;
    this.#lastCounters.delete(oldest);
    this.#unknown.close(actorMember(oldest), actorIncarnation(oldest));
  }

  /**
   * A clock covers all dots of a closed actor, also those that died with a disk. This says whether a dot may be such a one: the actor
   * was closed before it, or this process does not know where.
   */
  mayBeLost(clock: VersionVector, actor: Actor, counter: number): boolean {
    return (
      clock.isClosed(actor) && counter > Math.max(clock.counterOf(actor), this.#lastCounters.get(actor) ?? 0)
    );
  }

  /** The counter with which an actor was forgotten. It is 0 if there was none to forget, and undefined if that is not known here. */
  lastCounterOf(actor: Actor): number | undefined {
    return this.#lastCounters.get(actor) ?? (this.#unknown.isClosed(actor) ? undefined : 0);
  }

  /** Whether a position covers everything that was forgotten. */
  isCoveredBy(position: VersionVector): boolean {
    if (!position.includesClosed(this.#unknown)) return false;
    for (const [actor, counter] of this.#lastCounters) if (!position.covers(actor, counter)) return false;
    return true;
  }
}
