/**
 * Checks what follows from the order in which clients got their answers, whatever the clocks say, if the levels
 * overlap. (x) Of two writes of a register, the later one wins if it is ordered. (y) A removal removes what had been
 * added before.
 */
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type DiskFacts, mayHaveHappened } from "../ledgers/disk-facts.js";
import { type History, keysOfType, type Look, type Update, type Write } from "../ledgers/history.js";
import { isOf } from "../plan/compounds.js";
import { Violation } from "../violation.js";
import { inWords, isLookedAt } from "./strict-looks.js";
import { isOrdered } from "./strict-reads.js";

export function checkLaterWriteWins(history: History, budget: DamageBudget): void {
  for (const key of keysOfType(history, "register")) {
    const writes = history.writesOf(key).filter(({ fate }) => fate === "acknowledged");
    for (const later of writes)
      for (const earlier of writes)
        if (
          (key.isStrict ? isAboveAcknowledged(later) : haveOneQuorum(earlier, later)) &&
          isOrdered(earlier, later, budget) &&
          // The only replica of a region cannot stamp above what its disk has lost.
          !budget.mayBeLost(earlier, later.endedAtMs) &&
          isBelow(later, earlier)
        )
          throw new Violation(
            "x",
            `${later.value} of ${key.name} began after ${earlier.value} was acknowledged, and has the lower stamp`,
          );
  }
}

/** Whether both writes were acknowledged by a quorum of the same region. Such puts are ordered by default. */
function haveOneQuorum(earlier: Write, later: Write): boolean {
  return later.kind === "put" && later.orderedIn !== undefined && later.orderedIn === earlier.orderedIn;
}

/**
 * Whether the stamp must be higher than that of acknowledged writes. A put has to ask for this. A delete always needs
 * it, because it removes what its level holds.
 */
function isAboveAcknowledged(write: Write): boolean {
  return write.kind === "delete" || write.isOrdered === true;
}

/** A delete that found nothing has no stamp of its own, and returns the highest stamp that its node knew. */
function isBelow(later: Write, earlier: Write): boolean {
  return later.hlc < earlier.hlc || (later.hlc === earlier.hlc && later.minter !== undefined);
}

export function checkRemovalTakes(
  history: History,
  budget: DamageBudget,
  disks: Pick<DiskFacts, "mintedBy">,
): void {
  const sets = history.compounds.filter(({ isStrict, type }) => isStrict && type === "set");
  for (const key of sets) {
    const updates = history.updatesOf(key).filter((update) => mayHaveHappened(update, disks, budget));
    for (const look of history.looksAt(key).filter(({ isStrict }) => isStrict))
      for (const row of look.shown.keys())
        for (const removal of updates)
          if (hasTaken(removal, row, look, updates, budget))
            throw new Violation(
              "y",
              `${inWords(look)} shows ${row}, which ${removal.name} removed after it was added`,
            );
  }
}

/**
 * Whether the removal must have removed the row. Every add that the look can show was acknowledged before the removal
 * began, and the removal was acknowledged before the look began.
 */
function hasTaken(
  removal: Update,
  row: string,
  look: Look,
  updates: readonly Update[],
  budget: DamageBudget,
): boolean {
  const { deed, element, fate } = removal;
  if (deed === "add" || fate !== "acknowledged" || !isOf(look.key.type, deed, element, row)) return false;
  if (!isLookedAt(look, row) || !isOrdered(removal, look, budget)) return false;
  return updates
    .filter((each) => each.deed === "add" && isOf(look.key.type, "add", each.element, row))
    .filter((add) => add.startedAtMs < look.endedAtMs)
    .every((add) => add.fate === "acknowledged" && isOrdered(add, removal, budget));
}
