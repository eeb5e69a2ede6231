/**
 * (h) Once every replica has seen everything, tombstones are purged, no row is ahead of its clock, and clocks keep one
 * entry for each node, however often nodes were restarted. No tombstone is purged before that, nor before its node has
 * seen everything that the tombstone wins over.
 */
import { type Actor, actorIncarnation, actorMember } from "../../causality/index.js";
import type { NodeInspection, RowInspection } from "../../node/index.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import { Violation } from "../violation.js";

/**
 * Says what is still kept although it could be forgotten. Undefined if nothing is. A node whose clock was set back, and whose disk is
 * lost, may be in an earlier incarnation than one that only clients have met. What they brought of that one stays until the node is in a
 * later one, with the tombstones of these rows.
 *
 * @param incarnations by number, of the nodes as they are now
 */
export function keptTooLong(
  nodeId: string,
  rows: readonly RowInspection[],
  { partitions }: NodeInspection,
  incarnations: ReadonlyMap<number, number>,
): string | undefined {
  const isOver = (actor: Actor): boolean =>
    actorIncarnation(actor) <= (incarnations.get(actorMember(actor)) ?? Number.POSITIVE_INFINITY);
  for (const { actorsAhead, partition, rowsAhead, tombstones, tombstonesAhead } of rows)
    if ([...actorsAhead].some(isOver))
      return `${nodeId} keeps ${rowsAhead} rows ahead of its clock of partition ${partition}`;
    else if (tombstones > tombstonesAhead)
      return `${nodeId} keeps ${tombstones} tombstones in partition ${partition}`;
  for (const { partition, durableClock } of partitions)
    if (durableClock.length > incarnations.size)
      return `${nodeId} has a clock of ${durableClock.length} entries in partition ${partition}, of ${incarnations.size} nodes`;
  return undefined;
}

/** Checks that all replicas had seen what was forgotten. */
export function checkNotForgottenEarly(clocks: DiskClocks): void {
  const [early] = clocks.early;
  if (early !== undefined) throw new Violation("h", early);
}

export function forgetsTooLate(withinMs: number, kept: string): Violation {
  return new Violation("h", `${withinMs} ms after all was quiet ${kept}`);
}
