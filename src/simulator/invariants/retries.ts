/** (j) A retried request is applied once: one request id makes one dot. A request that was refused makes none. */
import { actorMember, formatDot } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskFacts } from "../ledgers/disk-facts.js";
import type { DotLedger, MintedDot } from "../ledgers/dot-ledger.js";
import type { History, Write } from "../ledgers/history.js";
import { Violation } from "../violation.js";

export function checkAppliedOnce(
  ledger: DotLedger,
  budget: DamageBudget,
  requests: readonly Pick<Write, "requestId" | "startedAtMs">[],
): void {
  for (const { requestId, dots } of ledger.appliedTwice()) {
    // The victim has lost its disk, and with it may have forgotten what only it knew. Then no node could tell that the
    // request came again. The coordinator of a write may have lost it, too, in a crash before its own flush.
    const isLost = dots.some(
      (dot) => budget.isVictim(actorMember(dot.actor)) || budget.isVictim(ledger.soleHolderOf(dot)),
    );
    const startedAtMs = requests.find((request) => request.requestId === requestId)?.startedAtMs ?? 0;
    if (isLost && budget.hasDestroyedSince(startedAtMs)) continue;
    throw new Violation("j", `request ${requestId} was applied as ${dots.map(formatDot).join(" and as ")}`);
  }
}

/** @param isLost whether the dot went with the only disk that had it. A retry finds nothing then, and may be refused */
export function checkRefusedLeftNothing(
  history: History,
  disks: Pick<DiskFacts, "mintedBy">,
  isLost: (dot: MintedDot) => boolean,
): void {
  for (const { fate, requestId } of history.requests) {
    const dot = fate === "refused" ? disks.mintedBy(requestId).find((each) => !isLost(each)) : undefined;
    if (dot !== undefined)
      throw new Violation("j", `request ${requestId} was refused, and was applied as ${formatDot(dot)}`);
  }
}
