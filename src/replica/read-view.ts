/** A replica's answer to a coordinator that reads one row, from durable state only. */

import type { VersionVector } from "../causality/index.js";
import { type CoordinatorRow, type ReadBody, type RowKey, rowDigest, rowKeyType } from "../codec/index.js";
import { contextMatters } from "../crdt/index.js";
import { knob } from "../runtime/index.js";
import type { PartitionReplica } from "./partition-replica.js";

/**
 * How many dots are looked up, at most, to find out whether one of them touched the row. Beyond that, the answer is
 * yes.
 */
const TOUCH_LOOKUPS_MAX = 256;
/** The same for a thorough look, which takes up to about 20 ms. It is for rows where a wrong yes might spread a loss (rule 14). */
export const THOROUGH_LOOKUPS_MAX = 16_384;

interface Look {
  /** The part of this replica's clock to check. Default: the durable one. */
  readonly known?: VersionVector | undefined;
  readonly isThorough?: boolean | undefined;
}

/** Returns the whole row, or "same" if it shows what the coordinator's row does. */
export function readForCoordinator(
  replica: PartitionReplica,
  rowKey: RowKey,
  against: CoordinatorRow | undefined,
): ReadBody {
  const row = replica.rows.readDurable(rowKey);
  if (row.damagedAt !== undefined) return { kind: "refused", reason: "damaged" };
  const clock = replica.durableClock;
  const { ahead, live } = row;
  if (against === undefined) return { kind: "row", live, ahead, clock, isTouchedBeyond: false };
  const isEqual = against.digest === rowDigest(rowKey, row.live);
  if (isEqual && !contextMatters(rowKeyType(rowKey))) return { kind: "same", clock };
  const isTouchedBeyond = mayHaveTouched(replica, rowKey, against.clock, against);
  if (isEqual && row.ahead.isEmpty && !isTouchedBeyond) return { kind: "same", clock };
  return { kind: "row", live, ahead, clock, isTouchedBeyond };
}

/**
 * Whether a durable dot of this replica that another replica's clock does not cover touched the row. If both rows have
 * the same live dots, yes means that the replicas know of different removals, and a later quorum read could go back in
 * time (rule 16). If they differ, it tells a write that the other one has not received from damage (rule 14). The
 * answer may be yes by mistake if there are too many dots to check, and is never no by mistake.
 */
export function mayHaveTouched(
  replica: PartitionReplica,
  rowKey: RowKey,
  other: VersionVector,
  look?: Look,
): boolean {
  return touchedBeyond(replica, other, look)?.has(rowKey) ?? true;
}

/**
 * The rows that were touched by dots of this replica which another clock does not cover. Undefined if it may be any
 * row.
 */
export function touchedBeyond(
  replica: PartitionReplica,
  other: VersionVector,
  { isThorough, known = replica.durableClock }: Look = {},
): Set<RowKey> | undefined {
  const touched = new Set<RowKey>();
  // Closing an actor touches no row, so only dots need a lookup.
  const ends = known.beyond(other).dots;
  const lookups = ends.reduce((sum, { actor, counter }) => sum + counter - other.get(actor), 0);
  if (lookups > (isThorough === true ? THOROUGH_LOOKUPS_MAX : usualLookups())) return undefined;
  for (const { actor, counter } of ends)
    for (let missing = other.get(actor) + 1; missing <= counter; missing++) {
      const entry = replica.log.read(actor, missing);
      if (entry === undefined) return undefined;
      touched.add(entry.rowKey);
    }
  return touched;
}

/** Whether one of the clocks is too far beyond the other for the usual look at the log, and near enough for a thorough one. */
export function needsThoroughLook(a: VersionVector, b: VersionVector): boolean {
  const distances = [a.countBeyond(b), b.countBeyond(a)];
  return distances.some((dots) => dots > usualLookups() && dots <= THOROUGH_LOOKUPS_MAX);
}

function usualLookups(): number {
  return knob("read-touch-lookups", TOUCH_LOOKUPS_MAX);
}
