/**
 * A walk through the rows of a partition takes time, and a writer of ascending keys adds rows ahead of it. If the writer is faster, the walk
 * never ends. The walk then meets hardly anything but rows that were written after it began. Overwrites of a few keys do not have that effect.
 */
import type { VersionVector } from "../causality/index.js";
import type { LiveDot } from "../crdt/index.js";

/** @param begin the clock of the partition when the walk began */
export function areMostlyFresh(rows: readonly (readonly LiveDot[])[], begin: VersionVector): boolean {
  const isFresh = (live: readonly LiveDot[]): boolean =>
    live.some(({ actor, counter }) => !begin.covers(actor, counter));
  return 2 * rows.filter(isFresh).length > rows.length;
}
