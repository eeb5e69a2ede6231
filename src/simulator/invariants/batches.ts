/**
 * (v) An atomic batch exists as a whole or not at all. At the end, it exists if it was acknowledged, and does not if it
 * was refused, and it was applied only once however often it was sent. Before the end, no single replica ever shows a
 * part of it.
 */

import type { AuditCarries } from "../ledgers/audit-carries.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskCuts } from "../ledgers/disk-cuts.js";
import type { BatchWrite, History } from "../ledgers/history.js";
import { BATCH_REGISTERS, batchNameOf } from "../plan/batches.js";
import { Violation } from "../violation.js";

/** What exists of a batch at the end. */
export interface BatchAtRest {
  readonly batch: number;
  readonly registers: number;
  readonly count: bigint;
}

/**
 * If a disk was lost after the batch began, it may have been the only one with the whole batch, and reads may have
 * carried a part of it to other replicas.
 */
export function checkBatches(history: History, final: readonly BatchAtRest[], budget: DamageBudget): void {
  for (const { batch, count, registers } of final) {
    const told = history.batches.find((each) => each.batch === batch);
    if (told === undefined) continue;
    const what = `${inWords(told)} has ${registers} of ${BATCH_REGISTERS} registers and counted ${count} in the end`;
    const mayBeHarmed = budget.hasDestroyedSince(told.startedAtMs);
    const isWhole = registers === BATCH_REGISTERS && (count === 1n || (mayBeHarmed && count > 0n));
    if (isWhole ? told.fate === "refused" : budget.mustHold({ ...told, minter: undefined }))
      throw new Violation("v", what);
    const isNothing = registers === 0 && count === 0n;
    if (!isWhole && !isNothing && !mayBeHarmed) throw new Violation("v", what);
  }
}

/**
 * This is not checked once a disk was lost, or once a cut log has led to a full sync of the partition. A replica then fetches all rows one
 * by one, and may pass them on to the others. Nor is a batch checked once the audit has carried one of its rows past its absent author.
 */
export function checkPeeks(
  { batches, peeks }: History,
  budget: DamageBudget,
  cuts: Pick<DiskCuts, "syncedFromMs">,
  audit: Pick<AuditCarries, "carriedFromMs">,
): void {
  for (const { atMs, batch, partition, registers } of peeks) {
    if (budget.hasDestroyedBy(atMs) || cuts.syncedFromMs(partition) <= atMs) continue;
    if (audit.carriedFromMs(batch) <= atMs) continue;
    const told = batches.find((each) => each.batch === batch);
    if (told !== undefined && registers % BATCH_REGISTERS !== 0)
      throw new Violation(
        "v",
        `one replica shows ${registers} of ${BATCH_REGISTERS} registers of ${inWords(told)} at ${atMs.toFixed(1)}`,
      );
  }
}

function inWords({ batch, fate, startedAtMs }: BatchWrite): string {
  return `the ${fate} batch ${batchNameOf(batch)} of ${startedAtMs.toFixed(1)}`;
}
