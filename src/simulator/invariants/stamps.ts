/**
 * (l) A node stamps its writes later than everything of the partition that its disk held before, than everything that
 * its client had read, and than all stamps that clocks and acknowledgements of other nodes had told it (rule 9). A clock
 * that is grossly wrong leaves no trace in stamps (rule 21). A restart does not set a hybrid clock back.
 */
import { type Hlc, hlcWallMs } from "../../causality/index.js";
import type { DiskProgress } from "../ledgers/disk-progress.js";
import type { DotLedger } from "../ledgers/dot-ledger.js";
import { Violation } from "../violation.js";

export function checkStamps(ledger: DotLedger | DiskProgress): void {
  const [late] = ledger.lateStamps;
  if (late !== undefined) throw new Violation("l", late);
}

/** The faults that move clocks by seconds, and the margin of a start, add up to less. */
const AHEAD_MS_MAX = 60_000;

/** @param trueWallMs the time by a clock that is right */
export function checkStampNotFarAhead(highest: Hlc, trueWallMs: number): void {
  const aheadMs = Math.round(hlcWallMs(highest) - trueWallMs);
  if (aheadMs > AHEAD_MS_MAX) throw new Violation("l", `a write has a stamp that is ${aheadMs} ms ahead`);
}

export function checkStampAboveRead(written: Hlc, read: Hlc): void {
  if (written <= read)
    throw new Violation("l", `a write has stamp ${written}, and its client had read ${read} before`);
}

export function checkStampAboveHeard(written: Hlc, heard: Hlc): void {
  if (written <= heard)
    throw new Violation("l", `a write has stamp ${written}, and its node had been told ${heard} before`);
}
