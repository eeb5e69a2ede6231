/**
 * (r) A session reads its own writes, never goes back behind what it has read, and stamps its writes later than what it
 * has written and read, whatever nodes serve it (Terry et al., "Session Guarantees for Weakly Consistent Replicated
 * Data", 1994). A session that has seen a lost write must be refused. Only a disk that has lost a part of its data excuses it.
 */
import { actorMember, formatDot, type VersionVector } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import { type DiskFacts, isAppliedAgain, mayHaveHappened } from "../ledgers/disk-facts.js";
import type {
  CompoundUnderTest,
  History,
  KeyUnderTest,
  Look,
  Read,
  Update,
  Write,
} from "../ledgers/history.js";
import { isOf, rowOf } from "../plan/compounds.js";
import { Violation } from "../violation.js";
import type { Ledger } from "./elements.js";
import { checkRegisterReads, checkSiblingReads } from "./ordered-reads.js";
import { checkCounter, checkElement, inWords, isLookedAt, mayBeRemoved } from "./strict-looks.js";
import { isOrdered, isPurged } from "./strict-reads.js";

/** @param final one look at the whole of each compound, after all replicas hold the same */
export function checkSessions(
  history: History,
  ledger: Ledger,
  final: readonly Look[],
  budget: DamageBudget,
  disks: DiskFacts,
): void {
  for (const key of history.keys) checkValues(key, history, budget, disks);
  for (const key of history.compounds) {
    for (const look of history.looksAt(key)) if (look.session !== undefined) checkLook(look, history, budget);
    for (const look of final) if (look.key === key) checkRemoved(key, look, history, ledger, budget);
  }
}

/** The token of an answer replaces the one that was sent. It must keep a dot while a replica lacks it and is in no doubt. */
export function checkTokenKeeps(
  { answered, sent }: { readonly sent: VersionVector; readonly answered: VersionVector },
  partition: number,
  clocks: Pick<DiskClocks, "replicaWithout">,
): void {
  for (const dot of sent.dots) {
    if (answered.covers(dot.actor, dot.counter)) continue;
    const lacking = clocks.replicaWithout(partition, dot);
    if (lacking !== undefined)
      throw new Violation(
        "r",
        `a token loses ${formatDot(dot)} of partition ${partition}, which node ${lacking} lacks`,
      );
  }
}

type Timed = Pick<Read, "session" | "startedAtMs" | "endedAtMs"> & { readonly askedOf?: number | undefined };

/** Longer than any fault keeps a node down or away from all others, which would tell it that it has lost something. */
const UNTOLD_MS = 15_000;

/**
 * Whether both belong to the same session, one after the other. There are two exceptions. After a member was removed,
 * and until it learns of that, it assumes that all replicas hold what only the others hold, and may serve a session
 * whose dots it lacks. So may a node whose whole disk went back in time, until others tell it: tokens do not name the
 * dots that it had acknowledged before.
 */
function follows(later: Timed, earlier: Timed, budget: DamageBudget): boolean {
  if (budget.hasRemovedBy(later.endedAtMs) && budget.isVictim(later.askedOf)) return false;
  if (budget.mayHaveForgotten(earlier.startedAtMs - UNTOLD_MS, later.endedAtMs)) return false;
  if (later.session === undefined || later.session !== earlier.session) return false;
  return isOrdered(earlier, later, budget);
}

function checkValues(key: KeyUnderTest, history: History, budget: DamageBudget, disks: DiskFacts): void {
  const reads = history.reads.filter((read) => read.key === key);
  const writes = history.writesOf(key);
  const check = key.type === "register" ? checkRegisterReads : checkSiblingReads;
  /** Whether a read had shown something that a disk may have lost since. */
  const hasLost = ({ texts }: Read, untilMs: number): boolean =>
    budget.hasLostPart &&
    writes.some((write) => texts.includes(write.value) && budget.mayBeLost(write, untilMs));
  check({
    invariant: "r",
    reads,
    writes,
    sees: (read, write) =>
      write.fate === "acknowledged" &&
      follows(read, write, budget) &&
      !(budget.hasLostPart && budget.mayBeLost(write, read.endedAtMs)),
    follows: (read, earlier) => follows(read, earlier, budget) && !hasLost(earlier, read.endedAtMs),
    mayHaveHappened: (write) => mayHaveHappened(write, disks, budget),
    isAppliedAgain: (write) => isAppliedAgain(write, disks),
    isPurged: (read, stamp) => isPurged(read, stamp, writes, { budget, disks }),
  });
  for (const write of writes.filter(({ kind, fate }) => kind === "put" && fate === "acknowledged"))
    checkStamp(write, reads, writes, budget);
}

/** Monotonic writes, and writes follow reads. A register keeps the write with the higher stamp. */
function checkStamp(
  write: Write,
  reads: readonly Read[],
  writes: readonly Write[],
  budget: DamageBudget,
): void {
  for (const read of reads)
    if (follows(write, read, budget) && write.hlc <= read.stamp)
      throw new Violation(
        "r",
        `${write.value} of ${write.key.name} has no higher stamp than what its session had read`,
      );
  for (const { fate, hlc, value, ...earlier } of writes)
    if (fate === "acknowledged" && follows(write, earlier, budget) && write.hlc <= hlc)
      throw new Violation(
        "r",
        `${write.value} of ${write.key.name} has no higher stamp than ${value} of its session`,
      );
}

function checkLook(look: Look, history: History, budget: DamageBudget): void {
  const updates = history.updatesOf(look.key);
  // Of a write that one disk alone held, and has lost since.
  const mayBeLost = (update: Update): boolean =>
    budget.hasLostPart && budget.mayBeLost({ ...update, minter: undefined }, look.endedAtMs);
  const own = updates.filter(
    (update) => update.fate === "acknowledged" && follows(look, update, budget) && !mayBeLost(update),
  );
  const isLost = (row: string): boolean =>
    updates.some((update) => isOf(look.key.type, update.deed, update.element, row) && mayBeLost(update));
  const earlier = history.looksAt(look.key).filter((each) => follows(look, each, budget));
  if (look.key.type === "counter")
    return look.key.isCleared
      ? undefined
      : checkCounter("r", look, { seen: own, earlier }, history, mayBeLost);
  for (const update of own) checkElement("r", look, update, updates);
  for (const each of earlier)
    for (const row of each.shown.keys())
      if (
        isLookedAt(look, row) &&
        !look.shown.has(row) &&
        !isLost(row) &&
        !mayBeRemoved(row, 0, look, updates)
      )
        throw new Violation("r", `${inWords(look)} goes back behind ${inWords(each)}: ${row} is missing`);
  for (const removal of own.filter(({ deed }) => deed !== "add"))
    for (const row of rowsKnownTo(removal, history, budget))
      if (look.shown.has(row)) throw notRemoved(inWords(look), row, removal);
}

/** Writes follow reads: what a session removed does not come back, if it had seen it. */
function checkRemoved(
  key: CompoundUnderTest,
  final: Look,
  history: History,
  ledger: Ledger,
  budget: DamageBudget,
): void {
  const removals = history.updatesOf(key).filter(({ deed }) => deed !== "add");
  const minterOf = ({ requestId }: Update): number | undefined => {
    const [minted] = ledger.dotsOf(requestId);
    return minted === undefined ? undefined : actorMember(minted.actor);
  };
  const mayBeLost = (removal: Update): boolean =>
    budget.mayBeLost({ ...removal, minter: minterOf(removal) }, Number.POSITIVE_INFINITY);
  for (const removal of removals) {
    if (removal.session === undefined || removal.fate !== "acknowledged") continue;
    // A removal that found nothing has no dot on a row. Only the one before it, which had left nothing, can be lost.
    const hasFoundNothing = minterOf(removal) === undefined && !ledger.clearsInSteps;
    const others = removals.filter((other) => other !== removal && minterOf(other) !== undefined);
    if (hasFoundNothing ? others.some(mayBeLost) : mayBeLost(removal)) continue;
    for (const row of rowsKnownTo(removal, history, budget))
      if (final.shown.has(row)) throw notRemoved(`${key.name} at rest`, row, removal);
  }
}

/** The rows that a removal must have removed: its session had added or seen them, and they were added only once. */
function rowsKnownTo(removal: Update, history: History, budget: DamageBudget): Set<string> {
  const { key } = removal;
  const adds = history.updatesOf(key).filter(({ deed, fate }) => deed === "add" && fate !== "refused");
  const looks = history.looksAt(key).filter((look) => follows(removal, look, budget));
  const own = adds.filter((add) => add.fate === "acknowledged" && follows(removal, add, budget));
  const rows = [
    ...own.map(({ element }) => rowOf(key.type, element)),
    ...looks.flatMap(({ shown }) => [...shown.keys()]),
  ];
  const isAddedOnce = (row: string): boolean =>
    adds.filter(({ element }) => rowOf(key.type, element) === row).length === 1;
  const { deed, element } = removal;
  return new Set(rows.filter((row) => isAddedOnce(row) && isOf(key.type, deed, element, row)));
}

function notRemoved(where: string, row: string, { name }: Update): Violation {
  return new Violation("r", `${where} shows ${row}, which ${name} removed, whose session knew it`);
}
