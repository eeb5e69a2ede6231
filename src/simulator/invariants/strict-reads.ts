/**
 * (b) With R + W > N, a read sees the latest acknowledged write, and quorum reads never go back. If a read has shown a
 * value, or shown that it is gone, later reads agree.
 */
import type { Hlc } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type DiskFacts, isAppliedAgain, mayHaveHappened } from "../ledgers/disk-facts.js";
import { type History, keysOfType, type MetLevel, type Read, type Write } from "../ledgers/history.js";
import { checkRegisterReads, checkSiblingReads } from "./ordered-reads.js";

export function checkStrictReads(history: History, budget: DamageBudget, disks: DiskFacts): void {
  // Two operators who each empty a node may leave the victim with the only copy, which is a quorum by itself.
  const isLostAlone = (write: Write, { endedAtMs }: Read): boolean =>
    write.fate === "acknowledged" && write.acksReceived === 1 && budget.mayBeLost(write, endedAtMs);
  for (const type of ["register", "multi"] as const)
    for (const key of keysOfType(history, type).filter(({ isStrict }) => isStrict)) {
      const writes = history.writesOf(key);
      const check = type === "register" ? checkRegisterReads : checkSiblingReads;
      check({
        invariant: "b",
        reads: history.strictReadsOf(key),
        writes,
        sees: (read, write) =>
          write.fate === "acknowledged" && isOrdered(write, read, budget) && !isLostAlone(write, read),
        follows: (read, earlier) =>
          isOrdered(earlier, read, budget) &&
          !writes.some((write) => isLostAlone(write, read) && mayShow(earlier, write)),
        mayHaveHappened: (write) => mayHaveHappened(write, disks, budget),
        isAppliedAgain: (write) => isAppliedAgain(write, disks),
        isPurged: (read, stamp) => isPurged(read, stamp, writes, { budget, disks }),
      });
    }
}

/**
 * The same inside each region for reads and writes at LOCAL_QUORUM, and for other levels that overlap, whatever others do with the key. There are two
 * exceptions. A region may have one replica, and lose its disk. A removed member may serve clients for a while, cut off from
 * the others, which excuses only the calls that it may have served.
 * A delete of a register with a context is left out: it keeps a newer value, which has a lower stamp than the delete.
 */
export function checkOverlappingReads(history: History, budget: DamageBudget, disks: DiskFacts): void {
  for (const key of history.keys) {
    const writes = history.writesOf(key);
    const hasLost = (read: Read, untilMs: number): boolean =>
      writes.some((write) => mayShow(read, write) && budget.mayBeLost(write, untilMs));
    const isAfter = (earlier: Timed, read: Read): boolean =>
      !mayBeByRemoved(read, read.endedAtMs, budget) && isOrdered(earlier, read, budget);
    const mayKeep = ({ kind, observed }: Write): boolean =>
      key.type === "register" && kind === "delete" && observed !== undefined;
    const check = key.type === "register" ? checkRegisterReads : checkSiblingReads;
    check({
      invariant: "b",
      reads: history.reads.filter((read) => read.key === key),
      writes,
      sees: (read, write) =>
        write.fate === "acknowledged" &&
        !mayKeep(write) &&
        (isOfRegion(read, write.orderedIn) || overlap(write.met, read.met)) &&
        isAfter(write, read) &&
        !budget.isRemovedBy(write.minter, write.endedAtMs) &&
        !budget.isRemovedBy(write.askedOf, write.endedAtMs) &&
        !budget.mayBeLost(write, read.endedAtMs),
      follows: (read, earlier) =>
        isOfRegion(read, earlier.quorumOf) &&
        isAfter(earlier, read) &&
        !mayBeByRemoved(earlier, read.endedAtMs, budget) &&
        !hasLost(earlier, read.endedAtMs),
      mayHaveHappened: (write) => mayHaveHappened(write, disks, budget),
      isAppliedAgain: (write) => isAppliedAgain(write, disks),
      isPurged: (read, stamp) => isPurged(read, stamp, writes, { budget, disks }),
    });
  }
}

/** Whether a member that was removed by then may have served the read, also for a node that passed it on. */
function mayBeByRemoved({ askedOf, isByOthers }: Read, byMs: number, budget: DamageBudget): boolean {
  return isByOthers === true ? budget.hasRemovedBy(byMs) : budget.isRemovedBy(askedOf, byMs);
}

function mayShow({ endedAtMs, texts }: Read, write: Write): boolean {
  return write.kind === "delete" ? write.startedAtMs <= endedAtMs : texts.includes(write.value);
}

function isOfRegion({ quorumOf }: Read, region: string | undefined): boolean {
  return quorumOf !== undefined && quorumOf === region;
}

/** Whether two levels share a replica, wherever their operations began. For ALL, that holds only while no partition moves. */
function overlap(one: MetLevel | undefined, other: MetLevel | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  const levels = [one.level, other.level];
  if (levels.includes("ALL"))
    return one.layoutVersion !== undefined && one.layoutVersion === other.layoutVersion;
  return (
    levels.includes("EACH_QUORUM") &&
    levels.every((level) => level === "EACH_QUORUM" || level === "LOCAL_QUORUM")
  );
}

/** Whether the tombstone of a delete with this stamp or a higher one was purged, or may have been lost with all disks that had it. */
export function isPurged(
  { endedAtMs, key }: Read,
  stamp: Hlc,
  writes: readonly Write[],
  { budget, disks }: { readonly budget: DamageBudget; readonly disks: DiskFacts },
): boolean {
  const deletes = writes.filter(
    (write) =>
      write.kind === "delete" &&
      write.startedAtMs < endedAtMs &&
      (write.fate === "unknown" || write.hlc >= stamp) &&
      mayHaveHappened(write, disks, budget),
  );
  if (deletes.some((write) => budget.mayBeLost(write, endedAtMs))) return true;
  return deletes.length > 0 && disks.isPurged(key.name, stamp, endedAtMs);
}

type Timed = Pick<Read, "startedAtMs" | "endedAtMs">;

/** Whether the earlier operation had ended before the later one began, and no node can have forgotten it in between. */
export function isOrdered(earlier: Timed, later: Timed, budget: DamageBudget): boolean {
  if (earlier.endedAtMs >= later.startedAtMs) return false;
  return !budget.mayHaveForgotten(earlier.startedAtMs, later.endedAtMs);
}
