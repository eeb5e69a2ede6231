/**
 * (m) If no disk lost anything, there is nothing to repair: no row fails its checksum, no replica differs from the
 * others under equal clocks, and no sketch differs from its rows. Otherwise, the audit would silently repair a defect
 * that nobody notices. If a disk did lose something, the rows of the other nodes are still right.
 *
 * There are two exceptions, in which others than the victim are rightly outvoted:
 *
 * - A copy of the disk from before a loss was put back, which brings back what was lost. A replica that has closed the
 *   actor of this data in the meantime, because nobody had it, never takes it, since its clock covers all dots of that
 *   actor. A replica that has not closed the actor yet takes it. Together with the victim it is a majority, and outvotes
 *   the first one, because data is kept rather than lost (rule 14).
 * - A replica has fetched a partition from a disk that had lost a row without a trace. It has the clock of its source, and
 *   lacks the row as well.
 */
import type { NodeCounters } from "../../node/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { Violation } from "../violation.js";

const REPAIRS_OF_ROWS = ["rows_damaged", "rows_lost", "rows_outvoted", "sketches_corrected"] as const;

export function checkNothingRepaired(
  { nodeId, number }: { readonly nodeId: string; readonly number: number },
  counters: NodeCounters,
  budget: DamageBudget,
  hasMoved = false,
): void {
  const check = (name: string, where: string): void => {
    if ((counters[name] ?? 0) > 0)
      throw new Violation(
        "m",
        `no disk ${where}lost anything, and ${nodeId} counts ${counters[name]} ${name}`,
      );
  };
  if (budget.hasLostDiskOf(number)) return;
  const isRightlyOutvoted = budget.mayBringBack || budget.mayLackRows(number);
  for (const name of REPAIRS_OF_ROWS)
    if (name !== "rows_outvoted" || !isRightlyOutvoted) check(name, budget.hasDestroyed ? "of its own " : "");
  // A partition that comes back to a node is new to it, and its peers still have what the node once wrote there.
  if (!budget.hasEmptied && !hasMoved) check("stores_regressed", "");
}
