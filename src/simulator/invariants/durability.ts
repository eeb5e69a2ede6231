/**
 * (k) What clients are told is durable. An acknowledged write is on as many disks as have acknowledged it, and what a
 * read shows is on at least one. What a node says that it has, and what a backup of it covers, is on its own disk
 * (rules 1 and 13).
 */
import { type Dot, formatDot, type VersionVector } from "../../causality/index.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { ToldWatch } from "../ledgers/told-watch.js";
import { Violation } from "../violation.js";

/**
 * A disk that has lost the write since its acknowledgement counts only while the coordinator cannot know of that.
 *
 * @param isLinked whether the coordinator has a link with the present process of a member
 */
export function checkDurable(
  clocks: DiskClocks,
  partition: number,
  dot: Dot,
  acksReceived: number,
  isLinked: (member: number) => boolean = () => false,
): void {
  const holders =
    clocks.holdersOf(partition, dot) - clocks.formerHoldersOf(partition, dot).filter(isLinked).length;
  if (holders < acksReceived)
    throw new Violation(
      "k",
      `dot ${formatDot(dot)} of partition ${partition} has ${acksReceived} acknowledgements and is on ${holders} disks`,
    );
}

export function checkReadDurable(clocks: DiskClocks, partition: number, dots: readonly Dot[]): void {
  for (const dot of dots)
    if (clocks.holdersOf(partition, dot) === 0)
      throw new Violation(
        "k",
        `a read shows dot ${formatDot(dot)} of partition ${partition}, which is on no disk`,
      );
}

/**
 * @param position what the backup says that it covers
 * @param askedAtMs when the client asked for the backup
 */
export function checkBackupDurable(
  clocks: DiskClocks,
  node: number,
  partition: number,
  position: VersionVector,
  askedAtMs: number,
): void {
  // A leaving replica may drop its copy after it has taken the snapshot.
  const clock = clocks.clockOf(node, partition) ?? clocks.clockDroppedSince(node, partition, askedAtMs);
  if (clock?.includes(position) !== true)
    throw new Violation(
      "k",
      `a backup of partition ${partition} covers what is not on the disk of member ${node}`,
    );
}

export function checkTold({ wrong: [first] }: Pick<ToldWatch, "wrong">): void {
  if (first !== undefined) throw new Violation("k", first);
}
