/**
 * (conditions) A client that acts on an old read harms no later write. After a key was changed or removed, no put is done
 * that requires it to be absent or unchanged, and a delete of what was read leaves the changed value.
 *
 * Only stories are judged in which each step began after the one before it was acknowledged.
 */
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type DiskFacts, isAppliedAgain } from "../ledgers/disk-facts.js";
import type { Revision } from "../ledgers/history.js";
import { revisedNameOf } from "../plan/revisions.js";
import { Violation } from "../violation.js";
import { isOrdered } from "./strict-reads.js";

/** What the key of a story shows in the end. */
export interface RevisedAtRest {
  readonly story: number;
  readonly texts: readonly string[];
}

export function checkRevisions(
  revisions: readonly Revision[],
  final: readonly RevisedAtRest[],
  budget: DamageBudget,
  disks: Pick<DiskFacts, "mintedBy">,
): void {
  for (const { story, texts } of final) {
    const steps = revisions.filter((revision) => revision.story === story);
    const made = steps.find(({ step }) => step === "create");
    const change = steps.find(({ step }) => step === "change" || step === "remove");
    if (made === undefined || change === undefined) continue;
    const late = steps.filter((step) => step !== made && step !== change);
    if (!isFollowed(made, change, budget) || !late.every((step) => isLate(step, change, budget))) continue;
    checkRefused(late, change);
    // After a loss, a delayed attempt may create the key a second time.
    if (budget.hasLostDisk && (isAppliedAgain(made, disks) || mayMissChange(late, change, budget))) continue;
    if (budget.mustHold({ ...change, minter: undefined })) checkFinal(texts, late, change);
  }
}

function isFollowed(earlier: Revision, later: Revision, budget: DamageBudget): boolean {
  return (
    earlier.fate === "acknowledged" && later.fate === "acknowledged" && isOrdered(earlier, later, budget)
  );
}

/** Whether the revision began after the change, and is based on what was read before it. */
function isLate(revision: Revision, change: Revision, budget: DamageBudget): boolean {
  const { readAtMs = Number.NEGATIVE_INFINITY } = revision;
  return readAtMs < change.startedAtMs && isOrdered(change, revision, budget);
}

/** Whether a revision without an answer may have arrived at a replica that had forgotten the change, and could not notice that. */
function mayMissChange(late: readonly Revision[], change: Revision, budget: DamageBudget): boolean {
  return (
    late.some(({ fate }) => fate === "unknown") &&
    budget.mayHaveForgotten(change.startedAtMs, Number.POSITIVE_INFINITY)
  );
}

function checkRefused(late: readonly Revision[], change: Revision): void {
  for (const revision of late)
    if (revision.step !== "delete-as-read" && revision.fate === "acknowledged")
      throw new Violation("conditions", `${inWords(revision)} was done after ${inWords(change)}`);
}

function checkFinal(texts: readonly string[], late: readonly Revision[], change: Revision): void {
  const shown = `[${texts.join(", ")}] is there in the end`;
  const done = late.find(({ text }) => texts.includes(text));
  if (done !== undefined)
    throw new Violation("conditions", `${inWords(done)} was done after ${inWords(change)}: ${shown}`);
  const isThere = change.step === "change" ? texts.includes(change.text) : texts.length === 0;
  if (!isThere) throw new Violation("conditions", `${inWords(change)} was undone: ${shown}`);
}

function inWords({ startedAtMs, step, story, text }: Revision): string {
  return `${step} ${text} of ${revisedNameOf(story)} at ${startedAtMs.toFixed(1)}`;
}
