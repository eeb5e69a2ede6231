import { type Actor, actorIncarnation, actorMember, actorOf, type Dot } from "./dot.js";

/** What a causal context must answer: is this dot known, be it live or removed? */
export interface Covers {
  covers(actor: Actor, counter: number): boolean;
}

/** A member, and the incarnation up to which all its actors are closed. */
type Closed = readonly [number, number];

/**
 * V8 keeps actors as floating-point numbers, and `[]` would be a list of small integers. A loop that meets both kinds of list allocates an
 * iterator each time, and every operation has a dozen such loops.
 */
const NONE: readonly Actor[] = [0.5 as Actor].slice(1);

/**
 * Actor to highest contiguous counter (Parker et al., 1983). As a partition's clock it says which dots were applied:
 * every one up to the counter. A dot seen in somebody's context is not a dot applied, so only in-order deltas and
 * completed catch-ups may raise a clock.
 *
 * Every start of a node makes a new actor. So that a vector does not grow with each, a member is *closed* up to an
 * incarnation once all replicas hold the same of its actors up to there: every dot of theirs is covered then, whatever
 * its counter. Their entries stay, as proof for those that have not closed them yet, until they are forgotten.
 */
export class VersionVector implements Covers {
  /**
   * Actors and their counters in turns, sorted by actor. They are a handful, and every operation looks at some vectors. As plain
   * numbers, they lie in one piece of memory, and raising one allocates nothing.
   */
  #entries: number[] | undefined;
  /**
   * By member, the last of its actors that is closed. Copies share the list, so it is never changed. Members that were removed stay in
   * it, so it has a thousand entries in a cluster that has replaced so many nodes.
   */
  #lastClosed = NONE;

  static from(entries: Iterable<readonly [Actor, number]>): VersionVector {
    const vector = new VersionVector();
    for (const [actor, counter] of entries) vector.raise(actor, counter);
    return vector;
  }

  /** The number of entries, those of closed actors among them. */
  get length(): number {
    return this.#entries === undefined ? 0 : this.#entries.length >> 1;
  }

  /** @param place of an entry, in the order of the actors */
  actorAt(place: number): Actor {
    return (this.#entries?.[2 * place] ?? 0) as Actor;
  }

  counterAt(place: number): number {
    return this.#entries?.[2 * place + 1] ?? 0;
  }

  /** The highest dot of each actor, by actor, as a copy. */
  get dots(): readonly Dot[] {
    const dots: Dot[] = [];
    for (let at = 0; at < this.length; at++)
      dots.push({ actor: this.actorAt(at), counter: this.counterAt(at) });
    return dots;
  }

  /** The same as pairs. */
  entries(): [Actor, number][] {
    const entries: [Actor, number][] = [];
    for (let at = 0; at < this.length; at++) entries.push([this.actorAt(at), this.counterAt(at)]);
    return entries;
  }

  /** Of entries, those of closed actors among them, and of closed members. 0: nothing is covered. */
  get size(): number {
    return this.length + this.#lastClosed.length;
  }

  /** By member, the last of its actors that is closed. */
  get lastClosed(): readonly Actor[] {
    return this.#lastClosed;
  }

  /** 0 for an actor never seen, Infinity for one that is closed: all its dots are covered. */
  get(actor: Actor): number {
    return this.isClosed(actor) ? Number.POSITIVE_INFINITY : this.counterOf(actor);
  }

  /** The entry itself, also of a closed actor; 0 where there is none, or none any more. */
  counterOf(actor: Actor): number {
    const place = this.#placeOf(actor);
    return place < this.length && this.actorAt(place) === actor ? this.counterAt(place) : 0;
  }

  isClosed(actor: Actor): boolean {
    const closed = this.#lastClosed;
    const place = placeAmong(closed, actor);
    return place < closed.length && actorMember(closed[place] as Actor) === actorMember(actor);
  }

  /** The highest closed incarnation of a member; 0 for none. Throws `RangeError` if there can be no such member. */
  closedUpTo(member: number): number {
    const closed = this.#lastClosed;
    const place = placeAmong(closed, actorOf(member, 1));
    if (place === closed.length) return 0;
    const last = closed[place] as Actor;
    return actorMember(last) === member ? actorIncarnation(last) : 0;
  }

  covers(actor: Actor, counter: number): boolean {
    return counter <= this.counterOf(actor) || this.isClosed(actor);
  }

  /** Every dot of the other is covered here. */
  includes(other: VersionVector): boolean {
    for (let at = 0; at < other.length; at++)
      if (!this.#hasEntryOf(other, at) && !this.covers(other.actorAt(at), other.counterAt(at))) return false;
    return this.includesClosed(other);
  }

  /**
   * Like `includes`, but a closed actor stands only for its dots up to its entry, unless the other has closed it, too. The actor may have been
   * closed because its later dots were lost.
   */
  reaches(other: VersionVector): boolean {
    const isReached = ({ actor, counter }: Dot): boolean =>
      other.isClosed(actor) || counter <= this.counterOf(actor);
    return other.dots.every(isReached) && this.includesClosed(other);
  }

  /** Every member that is closed in the other is closed here, at least up to there. */
  includesClosed(other: VersionVector): boolean {
    const [ours, theirs] = [this.#lastClosed, other.#lastClosed];
    if (ours === theirs) return true;
    // Replicas mostly have the same members closed, so each stands at the same place.
    for (let at = 0; at < theirs.length; at++) {
      const last = theirs[at] as Actor;
      if (!(at < ours.length && ours[at] === last) && !this.isClosed(last)) return false;
    }
    return true;
  }

  equals(other: VersionVector): boolean {
    return this.includes(other) && other.includes(this);
  }

  /** Raises one entry; a lower counter changes nothing. */
  raise(actor: Actor, counter: number): void {
    if (counter <= 0) return;
    const place = this.#placeOf(actor);
    if (this.#entries === undefined) this.#entries = [actor, counter];
    else if (place === this.length) this.#entries.push(actor, counter);
    else if (this.actorAt(place) !== actor) this.#entries.splice(2 * place, 0, actor, counter);
    else if (counter > this.counterAt(place)) this.#entries[2 * place + 1] = counter;
  }

  /** Closes all actors of a member up to an incarnation. Throws `RangeError` if there can be no such actor. */
  close(member: number, incarnation: number): void {
    if (incarnation <= 0) return;
    const last = actorOf(member, incarnation);
    if (this.isClosed(last)) return;
    const closed = this.#lastClosed;
    const place = placeAmong(closed, actorOf(member, 1));
    const isKnown = place < closed.length && actorMember(closed[place] as Actor) === member;
    this.#lastClosed = closed.toSpliced(place, isKnown ? 1 : 0, last);
  }

  /** Closes these actors, and all earlier ones of their members. The list must not be changed afterwards. */
  closeAll(actors: readonly Actor[]): void {
    if (actors.every((last) => this.isClosed(last))) return;
    if (this.#lastClosed.length === 0 && isByMember(actors)) this.#lastClosed = actors;
    else this.#lastClosed = lastOfEachMember(this.#lastClosed.concat(actors));
  }

  /** Drops the entries of actors that the other has closed. Whoever does so has closed them as well. */
  forget(other: VersionVector): void {
    if (other.#lastClosed.length > 0) this.#entries = this.#part((actor) => !other.isClosed(actor)).#entries;
  }

  join(other: VersionVector): void {
    for (let at = 0; at < other.length; at++)
      if (!this.#hasEntryOf(other, at)) this.raise(other.actorAt(at), other.counterAt(at));
    if (!this.includesClosed(other)) this.closeAll(other.#lastClosed);
  }

  /** Members and the incarnation up to which they are closed, by member. */
  closed(): readonly Closed[] {
    return this.#lastClosed.map((last) => [actorMember(last), actorIncarnation(last)]);
  }

  copy(): VersionVector {
    const vector = new VersionVector();
    vector.#entries = this.#entries?.slice();
    vector.#lastClosed = this.#lastClosed;
    return vector;
  }

  /** Takes over all that a copy has, which nobody else uses any more. */
  become(copy: VersionVector): void {
    this.#entries = copy.#entries;
    this.#lastClosed = copy.#lastClosed;
  }

  /** The part of this vector that lies beyond the other's. */
  beyond(other: VersionVector): VersionVector {
    const rest = this.#part((actor, counter) => !other.covers(actor, counter));
    if (!other.includesClosed(this)) rest.closeAll(this.#lastClosed.filter((last) => !other.isClosed(last)));
    return rest;
  }

  /** What both vectors cover. */
  meet(other: VersionVector): VersionVector {
    const both = new VersionVector();
    both.closeAll([
      ...this.#lastClosed.filter((last) => other.isClosed(last)),
      ...other.#lastClosed.filter((last) => this.isClosed(last)),
    ]);
    for (const vector of [this, other])
      for (let at = 0; at < vector.length; at++) {
        const actor = vector.actorAt(at);
        const counter = Math.min(this.get(actor), other.get(actor));
        if (Number.isFinite(counter)) both.raise(actor, counter);
      }
    return both;
  }

  /** How many dots of this vector the other lacks; a member that is closed further here counts for one. */
  countBeyond(other: VersionVector): number {
    let count = 0;
    for (let at = 0; at < this.length; at++)
      if (!other.#hasEntryOf(this, at))
        count += Math.max(0, this.counterAt(at) - other.get(this.actorAt(at)));
    if (other.includesClosed(this)) return count;
    for (const last of this.#lastClosed) if (!other.isClosed(last)) count++;
    return count;
  }

  /** Whether an entry of the other is covered by the one at the same place here. Replicas mostly have the same actors, so that saves the search. */
  #hasEntryOf(other: VersionVector, place: number): boolean {
    return (
      place < this.length &&
      this.actorAt(place) === other.actorAt(place) &&
      this.counterAt(place) >= other.counterAt(place)
    );
  }

  /** Some of the entries, and nothing closed. */
  #part(isKept: (actor: Actor, counter: number) => boolean): VersionVector {
    const part = new VersionVector();
    for (let at = 0; at < this.length; at++)
      if (isKept(this.actorAt(at), this.counterAt(at))) part.raise(this.actorAt(at), this.counterAt(at));
    return part;
  }

  /** That of the first entry that is not below the actor. */
  #placeOf(actor: Actor): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.actorAt(middle) < actor) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The place of the first actor that is not below this one. */
function placeAmong(ascending: readonly Actor[], actor: Actor): number {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ascending[middle] as Actor) < actor) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The highest actor of each member, by member. */
function lastOfEachMember(actors: readonly Actor[]): readonly Actor[] {
  const sorted = actors.toSorted((a, b) => a - b);
  return sorted.filter(
    (actor, at) => at + 1 === sorted.length || actorMember(sorted[at + 1] as Actor) !== actorMember(actor),
  );
}

/** Whether each actor is of a higher member than the one before it. */
function isByMember(actors: readonly Actor[]): boolean {
  for (let at = 1; at < actors.length; at++)
    if (actorMember(actors[at] as Actor) <= actorMember(actors[at - 1] as Actor)) return false;
  return true;
}
