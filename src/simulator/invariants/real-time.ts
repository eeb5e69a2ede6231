/**
 * Checks what follows from the order in which clients got their answers, whatever the clocks say, if the levels
 * overlap. (x) Of two writes of a register, the later one wins if it is ordered. (y) A removal removes what had been
 * added before, and an ordered add to a counter does not bring that back.
 */
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type DiskFacts, mayHaveHappened } from "../ledgers/disk-facts.js";
import { type History, keysOfType, type Look, type Update, type Write } from "../ledgers/history.js";
import { isOf } from "../plan/compounds.js";
import { Violation } from "../violation.js";
import { certainlyIn } from "./counters.js";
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
  for (const key of history.compounds.filter(({ isCleared, isStrict }) => isStrict && isCleared)) {
    const updates = history.updatesOf(key).filter((update) => mayHaveHappened(update, disks, budget));
    for (const look of history.looksAt(key).filter(({ isStrict }) => isStrict))
      for (const row of look.shown.keys()) {
        const ofRow = updates.filter(({ deed, element }) => isOf(key.type, deed, element, row));
        if (isLookedAt(look, row)) checkRow(look, row, ofRow, history, budget);
      }
  }
}

/** Checks a row that a look shows against each removal that was acknowledged before the look began. */
function checkRow(
  look: Look,
  row: string,
  updates: readonly Update[],
  history: History,
  budget: DamageBudget,
): void {
  const isBefore = (earlier: Update, later: Update | Look): boolean =>
    earlier.fate === "acknowledged" && isOrdered(earlier, later, budget);
  const adds = updates.filter(({ deed, startedAtMs }) => deed === "add" && startedAtMs < look.endedAtMs);
  for (const removal of updates.filter((each) => each.deed !== "add" && isBefore(each, look))) {
    const rest = adds.filter((add) => !isBefore(add, removal));
    if (rest.length === 0)
      throw new Violation(
        "y",
        `${inWords(look)} shows ${row || "a value"}, which ${removal.name} removed after it was added`,
      );
    // Any other add may write the former total of its node again.
    if (!rest.every((add) => add.isOrdered === true && isBefore(removal, add))) continue;
    const back = certainlyIn(look, history, row).find((add) => isBefore(add, removal));
    if (back !== undefined)
      throw new Violation(
        "y",
        `${inWords(look)} counts ${back.name} (${back.amount}), which ${removal.name} cleared after it was added`,
      );
  }
}
