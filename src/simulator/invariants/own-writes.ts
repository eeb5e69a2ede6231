/**
 * (b) At any level, a node that has coordinated a write no longer shows what that write replaced. It knows that the old
 * value is gone, even if another replica still shows it.
 */
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type History, type Read, replacedIn, type Write } from "../ledgers/history.js";
import { Violation } from "../violation.js";

export function checkOwnWrites(history: History, budget: DamageBudget): void {
  for (const read of history.reads)
    for (const write of history.writesOf(read.key)) if (isOwn(write, read, budget)) checkGone(write, read);
}

/**
 * The node that minted the write also coordinates the reads that it is asked for, until the partition moves away. Only those of a
 * session that has seen more may go to another node. A replica in doubt may coordinate writes, but it votes in no read (rule 13).
 */
function isOwn(write: Write, read: Read, budget: DamageBudget): boolean {
  if (read.session !== undefined || read.isByOthers === true) return false;
  if (write.fate !== "acknowledged" || write.minter !== read.askedOf) return false;
  if (write.answeredBy !== undefined) return false;
  if (budget.isVictim(write.minter) && budget.hasDestroyed) return false;
  return write.endedAtMs < read.startedAtMs;
}

function checkGone(write: Write, read: Read): void {
  const gone = replacedIn(read, write);
  const { askedOf, key, startedAtMs } = read;
  if (gone !== undefined)
    throw new Violation(
      "b",
      `the read of ${key.name} at ${startedAtMs.toFixed(1)} shows ${gone}, and its node ${askedOf} had replaced it with ${write.value}`,
    );
}
