/**
 * The last counter in this replica's log of each actor that was closed and forgotten. A watch position from before then
 * names no closed member, and it lacks nothing if it covers these counters. Without them, a watch that was disconnected
 * for a moment would have to begin anew whenever a node restarts, and a session that saw one of these dots would take it
 * for lost. They have a record of their own, which earlier versions pass over, and a copy or a full sync takes them along.
 */
import { type Actor, actorIncarnation, actorMember, type Dot, VersionVector } from "../causality/index.js";
import { openRecord, readDots, readVector, sealRecord, writeDots, writeVector } from "../codec/index.js";
import { knob } from "../runtime/index.js";
import { metaKey, type StoreKey } from "../storage/index.js";

/** The most actors that are kept. Beyond it the oldest go, and a watch that needs them has to begin anew. */
const ACTORS_MAX = 64;

export interface StoredForgotten {
  /** What the floor had closed when the record was written. An earlier version may have forgotten more since, and noted nothing. */
  readonly closed: VersionVector;
  /** The closed members whose last counters were not known. */
  readonly unknown: VersionVector;
  /** In the order in which their actors were forgotten. */
  readonly lastDots: readonly Dot[];
}

export function forgottenKey(partition: number): StoreKey {
  return metaKey(`forgotten/${partition}`);
}

/** Throws `RecordDamagedError`. */
export function openForgotten(partition: number, record: Buffer): StoredForgotten {
  return openRecord(forgottenKey(partition), record, (reader) => ({
    closed: readVector(reader),
    unknown: readVector(reader),
    lastDots: readDots(reader),
  }));
}

export class ForgottenActors {
  /** The closed members whose last counters are not known here. */
  readonly #unknown = new VersionVector();
  readonly #lastCounters = new Map<Actor, number>();

  /** @param floor the replica's floor when it was opened */
  constructor(floor: VersionVector, stored?: StoredForgotten) {
    // A replica that has begun anew has closed less than its former record says.
    const usable = stored !== undefined && floor.includesClosed(stored.closed) ? stored : undefined;
    if (usable !== undefined) this.markUnknown(usable.unknown);
    for (const { actor, counter } of usable?.lastDots ?? []) this.add(actor, counter);
    this.#unknown.closeAll(floor.lastClosed.filter((last) => usable?.closed.isClosed(last) !== true));
  }

  /** The record for the store. It has to be in one batch with this floor. */
  seal(partition: number, floor: VersionVector): Buffer {
    const closed = new VersionVector();
    closed.closeAll(floor.lastClosed);
    return sealRecord(forgottenKey(partition), (writer) => {
      writeVector(writer, closed);
      writeVector(writer, this.#unknown);
      writeDots(
        writer,
        Array.from(this.#lastCounters, ([actor, counter]) => ({ actor, counter })),
      );
    });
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

  /** Takes over what `toVector` gave at the source of a catch-up. A vector does not say in which order the actors were forgotten, so they are sorted by their start. */
  takeOver(vector: VersionVector): void {
    this.markUnknown(vector);
    const byAge = vector.entries().toSorted(([a], [b]) => actorIncarnation(a) - actorIncarnation(b));
    for (const [actor, counter] of byAge) this.add(actor, counter);
  }

  add(actor: Actor, lastCounter: number): void {
    this.#lastCounters.set(actor, lastCounter);
    const [oldest] = this.#lastCounters.keys();
    if (this.#lastCounters.size <= knob("forgotten-actors", ACTORS_MAX) || oldest === undefined) return;
    this.#lastCounters.delete(oldest);
    this.#unknown.close(actorMember(oldest), actorIncarnation(oldest));
  }

  /**
   * A clock covers all dots of a closed actor, also those that died with a disk. A dot may be lost in this way if it lies
   * above the actor's last counter, or if this replica does not know that counter.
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

  /** For each member, the last dot of the actor that was forgotten last. */
  latestDots(): Dot[] {
    const byMember = new Map<number, Dot>();
    for (const [actor, counter] of this.#lastCounters) byMember.set(actorMember(actor), { actor, counter });
    return [...byMember.values()];
  }

  /** Whether a position covers everything that was forgotten. */
  isCoveredBy(position: VersionVector): boolean {
    if (!position.includesClosed(this.#unknown)) return false;
    for (const [actor, counter] of this.#lastCounters) if (!position.covers(actor, counter)) return false;
    return true;
  }
}
