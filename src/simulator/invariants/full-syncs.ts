/**
 * (n) Logs are kept as long as they may be needed. A log is trimmed only of entries that all replicas have had, unless its node has
 * given up the hints for one. If nobody has, and no disk lost anything, no replica has to fetch all rows.
 *
 * Replicas that a later layout adds are left out, because they begin with all rows.
 */
import type { NodeCounters } from "../../node/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { Plan } from "../plan/plan.js";
import { Violation } from "../violation.js";

/** No run takes this long, or writes this much. */
const WINDOW_MS = 3_600_000;
const BUDGET_BYTES = 1_000_000;

export function checkFullSyncs(
  nodeId: string,
  counters: NodeCounters,
  { cuts, hasNewReplica }: DiskClocks,
  budget: DamageBudget,
): void {
  if (cuts.isAnyCut || hasNewReplica || budget.hasEmptied || (counters.full_syncs ?? 0) === 0) return;
  throw new Violation(
    "n",
    `${nodeId} had to fetch all rows, though no log was cut and no disk lost anything`,
  );
}

export function checkLogsKept(
  { cuts, trimmed: [first] }: DiskClocks,
  { hintBudgetBytes, maxHintWindowMs }: Pick<Plan["settings"], "hintBudgetBytes" | "maxHintWindowMs">,
  firedFaults: readonly string[] = [],
): void {
  if (first !== undefined) throw new Violation("n", first);
  // A node that hears too few others takes the age of its hints from its own clock.
  if (firedFaults.includes("boot-far-off")) return;
  if (cuts.isAnyCut && maxHintWindowMs >= WINDOW_MS && hintBudgetBytes >= BUDGET_BYTES)
    throw new Violation("n", "a log was cut, though its hints were within their window and their budget");
}
