import { type Actor, actorIncarnation, actorMember, type Dot } from "./dot.js";

/** What a causal context must answer: is this dot known, be it live or removed? */
export interface Covers {
  covers(actor: Actor, counter: number): boolean;
}

/** A member, and the incarnation up to which all its actors are closed. */
type Closed = readonly [number, number];

const NONE: readonly Closed[] = [];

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
  /** By actor. They are a handful: a list of them is a fifth of a map, and is looked through faster. */
  #dots: Dot[] | undefined;
  /** Member number and the highest incarnation that is closed, by member. A handful, too, and most vectors have none. */
  #closed: readonly Closed[] = NONE;

  static from(entries: Iterable<readonly [Actor, number]>): VersionVector {
    const vector = new VersionVector();
    for (const [actor, counter] of entries) vector.raise(actor, counter);
    return vector;
  }

  /** The highest dot of each actor, by actor: good until this vector changes. */
  get dots(): readonly Dot[] {
    return this.#dots ?? NO_DOTS;
  }

  /** A copy of them, as pairs. */
  entries(): [Actor, number][] {
    return this.dots.map(({ actor, counter }) => [actor, counter]);
  }

  /** Of entries, those of closed actors among them, and of closed members. 0: nothing is covered. */
  get size(): number {
    return this.dots.length + this.#closed.length;
  }

  /** 0 for an actor never seen, Infinity for one that is closed: all its dots are covered. */
  get(actor: Actor): number {
    return this.isClosed(actor) ? Number.POSITIVE_INFINITY : this.counterOf(actor);
  }

  /** The entry itself, also of a closed actor; 0 where there is none, or none any more. */
  counterOf(actor: Actor): number {
    const entry = this.#dots?.[placeOf(this.#dots, actor)];
    return entry?.actor === actor ? entry.counter : 0;
  }

  isClosed(actor: Actor): boolean {
    return this.#closed.length > 0 && actorIncarnation(actor) <= this.closedUpTo(actorMember(actor));
  }

  /** The highest closed incarnation of a member; 0 for none. */
  closedUpTo(member: number): number {
    // Taking the pairs apart would make this several times as slow, and every comparison of clocks asks.
    for (const pair of this.#closed) if (pair[0] === member) return pair[1];
    return 0;
  }

  covers(actor: Actor, counter: number): boolean {
    return counter <= this.counterOf(actor) || this.isClosed(actor);
  }

  /** Every dot of the other is covered here. */
  includes(other: VersionVector): boolean {
    for (const { actor, counter } of other.dots) if (!this.covers(actor, counter)) return false;
    return this.includesClosed(other);
  }

  /** Every member that is closed in the other is closed here, at least up to there. */
  includesClosed(other: VersionVector): boolean {
    if (other.#closed === this.#closed) return true;
    for (const pair of other.#closed) if (pair[1] > this.closedUpTo(pair[0])) return false;
    return true;
  }

  equals(other: VersionVector): boolean {
    return this.includes(other) && other.includes(this);
  }

  /** Raises one entry; a lower counter changes nothing. */
  raise(actor: Actor, counter: number): void {
    if (counter <= 0) return;
    this.#dots ??= [];
    const place = placeOf(this.#dots, actor);
    const entry = this.#dots[place];
    if (entry === undefined) this.#dots.push({ actor, counter });
    else if (entry.actor !== actor) this.#dots.splice(place, 0, { actor, counter });
    else if (counter > entry.counter) this.#dots[place] = { actor, counter };
  }

  /** Closes all actors of a member up to an incarnation. */
  close(member: number, incarnation: number): void {
    if (incarnation <= this.closedUpTo(member)) return;
    let place = this.#closed.length;
    while (place > 0 && (this.#closed[place - 1]?.[0] ?? 0) >= member) place--;
    const isKnown = this.#closed[place]?.[0] === member;
    const closed: Closed = [member, incarnation];
    // Copies share the list: it stays as it is. Vectors are decoded in order, so most are added at the end.
    this.#closed =
      place === this.#closed.length
        ? [...this.#closed, closed]
        : this.#closed.toSpliced(place, isKnown ? 1 : 0, closed);
  }

  /** Drops the entries of actors that the other has closed. Whoever does so has closed them as well. */
  forget(other: VersionVector): void {
    if (other.#closed.length > 0) this.#dots = this.#dots?.filter(({ actor }) => !other.isClosed(actor));
  }

  join(other: VersionVector): void {
    for (const { actor, counter } of other.dots) this.raise(actor, counter);
    if (this.#closed.length === 0) this.#closed = other.#closed;
    else for (const pair of other.#closed) this.close(pair[0], pair[1]);
  }

  /** Members and the incarnation up to which they are closed, by member. */
  closed(): readonly Closed[] {
    return this.#closed;
  }

  copy(): VersionVector {
    const vector = new VersionVector();
    vector.#dots = this.#dots?.slice();
    vector.#closed = this.#closed;
    return vector;
  }

  /** Takes over all that a copy has, which nobody else uses any more. */
  become(copy: VersionVector): void {
    this.#dots = copy.#dots;
    this.#closed = copy.#closed;
  }

  /** The part of this vector that lies beyond the other's. */
  beyond(other: VersionVector): VersionVector {
    const rest = new VersionVector();
    const dots = this.#dots?.filter(({ actor, counter }) => !other.covers(actor, counter));
    if (dots !== undefined && dots.length > 0) rest.#dots = dots;
    for (const [member, incarnation] of this.closed())
      if (incarnation > other.closedUpTo(member)) rest.close(member, incarnation);
    return rest;
  }

  /** What both vectors cover. */
  meet(other: VersionVector): VersionVector {
    const both = new VersionVector();
    for (const [member, incarnation] of this.closed()) {
      const shared = Math.min(incarnation, other.closedUpTo(member));
      if (shared > 0) both.close(member, shared);
    }
    for (const { actor } of [...this.dots, ...other.dots]) {
      const counter = Math.min(this.get(actor), other.get(actor));
      if (Number.isFinite(counter)) both.raise(actor, counter);
    }
    return both;
  }

  /** How many dots of this vector the other lacks; a member that is closed further here counts for one. */
  countBeyond(other: VersionVector): number {
    let count = 0;
    for (const { actor, counter } of this.dots) count += Math.max(0, counter - other.get(actor));
    for (const pair of this.#closed) if (pair[1] > other.closedUpTo(pair[0])) count++;
    return count;
  }
}

const NO_DOTS: readonly Dot[] = [];

/** Of the first entry that is not below the actor. */
function placeOf(dots: readonly Dot[], actor: Actor): number {
  let low = 0;
  let high = dots.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((dots[middle]?.actor ?? actor) < actor) low = middle + 1;
    else high = middle;
  }
  return low;
}
