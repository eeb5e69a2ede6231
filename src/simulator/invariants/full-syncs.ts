/**
 * (n) Logs are kept as long as they may be needed. If hints are never given up, a log is trimmed only of entries that
 * all replicas have had. If no disk lost anything either, no replica has to fetch all rows.
 */
import type { NodeCounters } from "../../node/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { Plan } from "../plan/plan.js";
import { Violation } from "../violation.js";

/** No run takes this long, or writes this much. */
const WINDOW_MS = 3_600_000;
const BUDGET_BYTES = 1_000_000;

type Kept = Pick<Plan, "settings" | "swarm">;

export function checkFullSyncs(
  nodeId: string,
  counters: NodeCounters,
  plan: Kept,
  budget: DamageBudget,
): void {
  if (mayBeCut(plan) || budget.hasEmptied || (counters.full_syncs ?? 0) === 0) return;
  throw new Violation(
    "n",
    `${nodeId} had to fetch all rows, though no log was cut and no disk lost anything`,
  );
}

export function checkLogsKept({ trimmed: [first] }: Pick<DiskClocks, "trimmed">, plan: Kept): void {
  if (first !== undefined && !mayBeCut(plan)) throw new Violation("n", first);
}

/**
 * Whether logs may be cut. This is also the case if a partition may get other replicas, because these begin with all rows.
 */
function mayBeCut({ settings: { hintBudgetBytes, maxHintWindowMs }, swarm }: Kept): boolean {
  const isShort = maxHintWindowMs < WINDOW_MS || hintBudgetBytes < BUDGET_BYTES;
  return isShort || PLACES_CHANGE.some((fault) => swarm.includes(fault));
}

const PLACES_CHANGE = [
  "member-removed",
  "partitions-moved",
  "copies-changed",
  "node-joined",
  "regions-changed",
  "member-given-up",
  "catch-up-source-lost",
  "leaders-die",
  "newcomer-fails",
];
