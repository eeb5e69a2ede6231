import type { Actor, Context, Covers, Dot, Hlc, VersionVector } from "../causality/index.js";
import { DataType, type ValueEncoding } from "./data-type.js";

/** The value that one dot put into a row. */
export interface Payload {
  readonly hlc: Hlc;
  /** Whether this is the delete of a register. It takes part in last-write-wins like a value, and is read as absent. */
  readonly isTombstone: boolean;
  readonly encoding: ValueEncoding;
  /** Milliseconds since 1970. 0 stands for never. */
  readonly expiresAtMs: number;
  readonly data: Buffer;
  /** If a tombstone took the place of an expired value, the dot of that value. */
  readonly inPlaceOf?: Dot;
}

export interface LiveDot {
  readonly actor: Actor;
  readonly counter: number;
  readonly payload: Payload;
}

/**
 * The unit of storage, replication, repair and change feeds. `live` has the dots that were not removed. `ahead` has the
 * part of the row's causal context that the partition's clock does not cover yet. It is mostly empty, and the context
 * is then the clock.
 */
export interface Row {
  /** Ordered by actor and counter. */
  readonly live: readonly LiveDot[];
  readonly ahead: Context;
  /**
   * Set if the stored record was found damaged, to the partition's clock at that time. The row's context is then
   * `ahead` alone. The row is whole again once the rows that it receives have applied all writes of this vector (rule 12).
   */
  readonly damagedAt: VersionVector | undefined;
}

/** A row with its whole context, as one replica sends it to another. */
export interface RowState {
  readonly live: readonly LiveDot[];
  readonly context: Context;
}

/** The order of dots in rows. With it, equal rows have equal bytes, and merging is one pass. */
export function compareDots(a: Dot, b: Dot): number {
  return a.actor - b.actor || a.counter - b.counter;
}

/**
 * The only rule for merging (Almeida et al., "Delta State Replicated Data Types", 2018, the causal dot store): keep the
 * dots that both sides have, and those of one side that the other side's context does not know. It is commutative,
 * associative and idempotent.
 */
export function joinLive(
  ours: readonly LiveDot[],
  ourContext: Covers,
  theirs: readonly LiveDot[],
  theirContext: Covers,
): LiveDot[] {
  const joined: LiveDot[] = [];
  let i = 0;
  let j = 0;
  for (;;) {
    const our = ours[i];
    const their = theirs[j];
    if (our === undefined && their === undefined) return joined;
    const order = our === undefined ? 1 : their === undefined ? -1 : compareDots(our, their);
    if (our !== undefined && order < 0) {
      if (!theirContext.covers(our.actor, our.counter)) joined.push(our);
      i++;
    } else if (their !== undefined && order > 0) {
      if (!ourContext.covers(their.actor, their.counter)) joined.push(their);
      j++;
    } else if (our !== undefined) {
      joined.push(our);
      i++;
      j++;
    }
  }
}

/**
 * Whether `a` wins over `b`, as writes of a register. The higher stamp wins, or else the higher dot. This is a total
 * order, so all replicas agree.
 *
 * A tombstone that took the place of an expired value has the rank of that value: its stamp and its dot. If it ranked
 * lower, it would lose to values that the expired one had won over, and that some replicas have dropped. If it ranked
 * higher, it would win over writes that win over the value.
 */
export function wins(a: LiveDot, b: LiveDot): boolean {
  if (a.payload.hlc !== b.payload.hlc) return a.payload.hlc > b.payload.hlc;
  const byPlace = compareDots(a.payload.inPlaceOf ?? a, b.payload.inPlaceOf ?? b);
  if (byPlace !== 0) return byPlace > 0;
  if (a.payload.isTombstone !== b.payload.isTombstone) return a.payload.isTombstone;
  return compareDots(a, b) > 0;
}

/**
 * Removes the dots that a type does not keep after a join. A register keeps only the winner, and every other type keeps
 * all.
 */
export function dropLosers(type: DataType, live: readonly LiveDot[]): readonly LiveDot[] {
  if (type !== DataType.register || live.length < 2) return live;
  return [live.reduce((best, dot) => (wins(dot, best) ? dot : best))];
}

/**
 * Whether it matters that two rows with equal live dots know of different removals. In a register, the winner also wins
 * over everything that such a difference could bring back. The other types need equal contexts, as far as they concern
 * the row (rule 16).
 */
export function contextMatters(type: DataType): boolean {
  return type !== DataType.register;
}
