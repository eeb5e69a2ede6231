/**
 * (z) A backup of a partition is what its rows showed under its clock. All rows are just those that were durable under that clock;
 * what has changed since an earlier one, put over that one, gives the same. And the clock covers what a quorum of the region
 * acknowledged before, unless the node warns of its own region; until the first fault of a run, what anybody did.
 */
import { actorMember } from "../../causality/index.js";
import { decodeRowKey, type RowKey, readTypeOfRow } from "../../codec/index.js";
import { isShown, type Reading, type Row, readingOf, stripped } from "../../crdt/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskFacts } from "../ledgers/disk-facts.js";
import type { DiskRows } from "../ledgers/disk-rows.js";
import type { MintedDot } from "../ledgers/dot-ledger.js";
import type { BackupRead, History, ListedWrite } from "../ledgers/history.js";
import { Violation } from "../violation.js";

interface BackupFacts extends Pick<DiskFacts, "mintedBy"> {
  regionOf(member: number): string | undefined;
  /** All nodes can be reached until then. */
  readonly quietUntilMs: number;
}

interface HeldRows {
  under(...of: Parameters<DiskRows["under"]>): Iterable<ReadonlyMap<RowKey, Row>>;
}

export function checkBackups(
  { backups, listedWrites }: Pick<History, "backups" | "listedWrites">,
  held: HeldRows,
  budget: DamageBudget,
  facts: BackupFacts,
): void {
  for (const backup of backups) {
    if (!mayShowDamage(backup, budget)) checkRows(backup, held);
    // A removed member may serve backups for a while, cut off from the others.
    if (budget.isRemovedBy(backup.node, backup.begunAtMs)) continue;
    for (const write of listedWrites) checkCovered(backup, write, budget, facts);
  }
}

/**
 * The batches of a disk do not show what it has lost or got wrong. A backup of changes also depends on the earlier backups and on a log, whose
 * damage other nodes may have taken over.
 */
function mayShowDamage(backup: BackupRead, budget: DamageBudget): boolean {
  if (!budget.hasLostPartBy(backup.begunAtMs)) return false;
  if (backup.isComplete) return budget.hasLostDiskOf(backup.node);
  return budget.mayBringBack || chainOf(backup).some(({ node }) => budget.mayLackRows(node));
}

function checkCovered(
  backup: BackupRead,
  write: ListedWrite,
  budget: DamageBudget,
  { mintedBy, quietUntilMs, regionOf }: BackupFacts,
): void {
  const { endedAtMs, fallbackAcks, fate, level, requestId, startedAtMs, text } = write;
  if (fate !== "acknowledged" || endedAtMs >= backup.startedAtMs || fallbackAcks > 0) return;
  if (budget.mayHaveForgotten(startedAtMs, backup.begunAtMs)) return;
  // A replica may acknowledge a write, lose it, and be filled by others that do not have it yet.
  if (budget.hasLostDiskBetween(startedAtMs, endedAtMs)) return;
  const isQuiet = backup.begunAtMs < quietUntilMs;
  const isWarned = backup.unheardRegions?.includes(regionOf(backup.node) ?? "") === true;
  const isMissing = ({ actor, counter, partition }: MintedDot): boolean => {
    const minter = actorMember(actor);
    if (budget.isRemovedBy(minter, endedAtMs) || budget.mayBeLost({ ...write, minter }, backup.begunAtMs))
      return false;
    const isOfRegion = regionOf(minter) === regionOf(backup.node);
    const isDue = isQuiet || (!isWarned && (level === "ALL" || (level === "LOCAL_QUORUM" && isOfRegion)));
    return isDue && partition === backup.partition && !backup.clock.covers(actor, counter);
  };
  // If the write was applied again after a loss, only one of its dots was acknowledged.
  const dots = mintedBy(requestId);
  if (dots.length > 0 && dots.every(isMissing))
    throw new Violation("z", `${inWords(backup)} lacks ${text}, which ${level} had acknowledged before`);
}

function checkRows(backup: BackupRead, held: HeldRows): void {
  const { shown, vague } = restored(backup, held);
  let difference: string | undefined;
  for (const rows of held.under(backup.node, backup.partition, backup.clock)) {
    const found = differenceOf(backup, shown, rows, vague);
    if (found === undefined) return;
    difference ??= found;
  }
  throw new Violation("z", `${inWords(backup)} ${difference ?? "has a clock that its disk never had"}`);
}

interface Restored {
  /** What a restore of the backup, and of those that it goes on from, would bring. */
  readonly shown: ReadonlyMap<RowKey, string>;
  /** Rows that showed more than the clock of an earlier backup covered: later ones owe nothing of that. */
  readonly vague: ReadonlySet<RowKey>;
}

/** The backups that a restore of this one reads, the earliest first. */
function chainOf(last: BackupRead): BackupRead[] {
  return last.isComplete || last.base === undefined ? [last] : [...chainOf(last.base), last];
}

function restored(last: BackupRead, held: HeldRows): Restored {
  const shown = new Map<RowKey, string>();
  const vague = new Set<RowKey>();
  for (const backup of chainOf(last)) {
    for (const { isDeleted, reading, rowKey } of backup.rows) {
      if (isDeleted) shown.delete(rowKey);
      else shown.set(rowKey, textOf(reading));
    }
    if (last.isComplete) continue;
    for (const rows of held.under(backup.node, backup.partition, backup.clock))
      for (const [rowKey, row] of rows)
        if (!stripped(row, backup.clock).ahead.isEmpty || hasEnd(row)) vague.add(rowKey);
  }
  return { shown, vague };
}

/** It may be over by the time of the next backup, which owes nothing of it. */
function hasEnd({ live }: Row): boolean {
  return live.some(({ payload }) => payload.expiresAtMs > 0);
}

function differenceOf(
  { takenAtMs }: BackupRead,
  shown: ReadonlyMap<RowKey, string>,
  rows: ReadonlyMap<RowKey, Row>,
  vague: ReadonlySet<RowKey>,
): string | undefined {
  for (const rowKey of new Set([...shown.keys(), ...rows.keys()])) {
    if (vague.has(rowKey)) continue;
    const row = rows.get(rowKey);
    const reading = row && readingOf(readTypeOfRow(rowKey), row.live, takenAtMs);
    const expected = reading !== undefined && isShown(reading) ? textOf(reading) : undefined;
    const found = shown.get(rowKey);
    if (found !== expected)
      return `shows ${decodeRowKey(rowKey).key} as ${found ?? "nothing"}, and it was ${expected ?? "nothing"}`;
  }
  return undefined;
}

function textOf(reading: Reading): string {
  if (reading.kind === "counter") return `${reading.value}`;
  if (reading.kind === "flag") return reading.isEnabled ? "there" : "nothing";
  return reading.values.map(({ data, hlc }) => `${data.subarray(0, 40)}@${hlc}`).join(",");
}

function inWords({ isComplete, node, partition, takenAtMs }: BackupRead): string {
  const what = isComplete ? "backup" : "backup of changes";
  return `the ${what} of partition ${partition} at member ${node} at ${takenAtMs}`;
}
