/**
 * (g) Dots are unique, and logs have no gaps. No two disks hold different entries for the same dot, and a replica's log
 * has an entry for every dot between its floor and its clock. No node applies live deltas of an incarnation that it
 * knows to have ended (rule 8), and each start has a higher one (rule 2).
 */
import type { RowInspection } from "../../node/index.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { DiskProgress } from "../ledgers/disk-progress.js";
import type { DotLedger } from "../ledgers/dot-ledger.js";
import { Violation } from "../violation.js";

export function checkUniqueDots(ledger: DotLedger): void {
  const [clash] = ledger.clashes;
  if (clash !== undefined) throw new Violation("g", clash);
}

export function checkNewIncarnations({ reused: [first] }: DiskProgress): void {
  if (first !== undefined) throw new Violation("g", first);
}

export function checkNothingOfThePast(clocks: DiskClocks): void {
  const [late] = clocks.late;
  if (late !== undefined) throw new Violation("g", late);
}

export function checkContiguousLog(nodeId: string, partitions: readonly RowInspection[]): void {
  for (const { partition, logEntries, logEntriesDue } of partitions)
    if (logEntries < logEntriesDue)
      throw new Violation(
        "g",
        `${nodeId} has ${logEntries} of ${logEntriesDue} log entries that its clock of partition ${partition} claims`,
      );
}
