/**
 * (e) At rest, each row of a compound shows what its history requires. A counter is the sum of all increments, each
 * taken once, except for those that were cleared by someone who had seen them. A flag, a member of a set or a leaf of a
 * map exists if it was added and no removal had seen that (enable wins, add wins, reset-remove). Every acknowledged
 * update is in the history.
 */
import { actorMember } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { CompoundUnderTest, History, Look, Update } from "../ledgers/history.js";
import { foundBy, livingIn, type RowChange, sumsOf } from "../ledgers/row-fate.js";
import { STEP_OF_CLEAR, type UpdateDot, type UpdateLedger } from "../ledgers/update-ledger.js";
import { isOf, type Shown } from "../plan/compounds.js";
import { Violation } from "../violation.js";

/** A clear in steps had seen the row that it removed. What else it had seen is not known. */
const CLEARED_IN_STEPS = {
  update: {
    name: STEP_OF_CLEAR,
    deed: "clear",
    amount: 0n,
    fate: "unknown",
    startedAtMs: 0,
    endedAtMs: Number.POSITIVE_INFINITY,
  },
  isKept: false,
  isSightCertain: false,
} as const;
/** With more of them, there would be too many possible sums. */
const UNHEARD_MAX = 6;

export type Ledger = Pick<UpdateLedger, "clearsInSteps" | "dotsOf" | "rowsOf">;

/** @param final one look at the whole of each compound, after all replicas hold the same */
export function checkElements(
  history: History,
  ledger: Ledger,
  final: readonly Look[],
  budget: DamageBudget,
): void {
  for (const update of history.updates) checkMinted(update, ledger);
  const byRequest = new Map(history.updates.map((update) => [update.requestId, update]));
  for (const { key, shown } of final) {
    const rows = ledger.rowsOf(key.name);
    for (const row of new Set([...rows.keys(), ...shown.keys()])) {
      const changes: RowChange[] = [];
      const timed: TimedChange[] = [];
      for (const dot of rows.get(row) ?? []) {
        if (dot.requestId === STEP_OF_CLEAR) changes.push({ dot, ...CLEARED_IN_STEPS });
        const update = byRequest.get(dot.requestId);
        if (update === undefined) continue;
        timed.push({ dot, update });
        const isOfVictim = budget.hasDestroyed && budget.isVictim(actorMember(dot.actor));
        const isKept = isOfVictim
          ? isOnlyOne(dot, ledger) && budget.mustHold({ ...update, minter: budget.victim })
          : !isLostWithVictim(dot, update, budget);
        changes.push({ dot, update, isKept, isSightCertain: !isOfVictim });
      }
      const name = `${key.name} ${row}`.trim();
      // A node that lost its disk has forgotten which requests it had answered.
      checkNotRemovedLate(
        name,
        timed.filter(({ update }) => !budget.hasDestroyedSince(update.startedAtMs)),
      );
      checkRow(name, changes, unheardOf(key, row, history, ledger, budget), shown.get(row));
      for (const update of history.updatesOf(key))
        if (isOf(key.type, update.deed, update.element, row)) checkTaken(name, update, changes, ledger);
    }
  }
}

/** Its minter failed before it had the update on its own disk, and only the disk that was lost had it. That disk alone may have acknowledged a retry. */
function isLostWithVictim(
  { holders }: UpdateDot,
  { acksReceived, fate, startedAtMs }: Update,
  budget: DamageBudget,
): boolean {
  const isElsewhere = [...holders.keys()].some((node) => !budget.isVictim(node));
  return (fate === "unknown" || acksReceived === 1) && budget.hasDestroyedSince(startedAtMs) && !isElsewhere;
}

interface TimedChange {
  readonly dot: UpdateDot;
  readonly update: Update;
}

/** A late attempt of an answered removal must not remove what was added after the answer. */
function checkNotRemovedLate(name: string, changes: readonly TimedChange[]): void {
  for (const removal of changes.filter(({ update }) => update.deed !== "add"))
    for (const { dot, update } of changes)
      if (
        update.deed === "add" &&
        removal.update.fate === "acknowledged" &&
        removal.update.endedAtMs < update.startedAtMs &&
        removal.dot.before.covers(dot.actor, dot.counter)
      )
        throw new Violation(
          "e",
          `${removal.update.name} took ${update.name} out of ${name}, which was added after it was acknowledged`,
        );
}

/**
 * Whether the update was applied only once. If its dot was lost, a retry has minted another one, and it is not known
 * which of them the client was told.
 */
function isOnlyOne({ actor, requestId }: UpdateDot, ledger: Ledger): boolean {
  return ledger.dotsOf(requestId).every((other) => other.actor === actor);
}

/**
 * Updates without a dot in any log. A batch may have reached a disk although its writer was told that it failed. If
 * that disk then loses the log entry, the row may be left. It is announced without its dot (rule 8).
 */
function unheardOf(
  key: CompoundUnderTest,
  row: string,
  history: History,
  ledger: Ledger,
  budget: DamageBudget,
): readonly Update[] {
  if (!budget.hasLostDisk) return [];
  return history
    .updatesOf(key)
    .filter(
      ({ deed, element, fate, requestId }) =>
        fate === "unknown" && ledger.dotsOf(requestId).length === 0 && isOf(key.type, deed, element, row),
    );
}

/** An add must leave a dot, because a concurrent removal has not seen it. */
function checkMinted({ deed, fate, key, name, requestId }: Update, ledger: Ledger): void {
  const count = ledger.dotsOf(requestId).length;
  if (fate === "acknowledged" && deed === "add" && count === 0)
    throw new Violation("e", `${name} of ${key.name} is acknowledged, and there is no dot of it`);
  if (fate === "refused" && count > 0)
    throw new Violation("e", `${name} of ${key.name} was refused, and there are ${count} dots of it`);
}

/**
 * A removal must leave a dot in each of its rows in which it found something. It looks for rows one range after the other, and does not go
 * back, so it may miss what was added meanwhile, or has reached its coordinator meanwhile. Of two removals at the same time, each may have come first, whatever their stamps say: clocks differ.
 */
function checkTaken(
  name: string,
  { deed, endedAtMs, name: removal, requestId, startedAtMs }: Update,
  changes: readonly RowChange[],
  ledger: Ledger,
): void {
  const dots = ledger.dotsOf(requestId);
  const [first] = dots;
  if (deed === "add" || first === undefined) return;
  if (changes.some(({ dot }) => dots.includes(dot))) return;
  const isOwed = ({ dot, update }: RowChange): boolean =>
    update.fate === "acknowledged" &&
    Math.max(update.endedAtMs, dot.holders.get(actorMember(first.actor)) ?? 0) < startedAtMs;
  const isUncertain = changes.some(
    ({ isSightCertain, update: other }) =>
      !isSightCertain ||
      (other.deed !== "add" && other.startedAtMs <= endedAtMs && other.endedAtMs >= startedAtMs),
  );
  const found = isUncertain ? undefined : foundBy(first, changes).find(isOwed);
  if (found !== undefined)
    throw new Violation("e", `${removal} left ${name} as it was, and ${found.update.name} was there`);
}

function checkRow(
  name: string,
  changes: readonly RowChange[],
  unheard: readonly Update[],
  shown: Shown | undefined,
): void {
  const isCounter = typeof shown === "bigint" || changes.some(({ update }) => update.amount !== 0n);
  if (unheard.some(({ deed }) => deed !== "add") || (unheard.length > 0 && !isCounter)) return;
  if (isCounter) {
    const sums = withEach(sumsOf(changes), unheard);
    const value = typeof shown === "bigint" ? shown : 0n;
    if (sums?.has(value) === false)
      throw new Violation("e", `${name} is ${value}, and should be ${[...sums].join(" or ")}`);
    return;
  }
  const { certain, possible } = livingIn(changes);
  const [lost] = certain;
  if (shown === undefined && lost !== undefined)
    throw new Violation("e", `${name} is not there, and nobody who had seen ${lost.update.name} removed it`);
  if (shown !== undefined && possible.length === 0)
    throw new Violation("e", `${name} is there, and all that was added was seen by who removed it`);
  if (typeof shown === "string") checkRegister(name, shown, certain, possible);
}

/** The possible sums if each of these increments may be included or not. Undefined if there are too many. */
function withEach(
  sums: ReadonlySet<bigint> | undefined,
  increments: readonly Update[],
): ReadonlySet<bigint> | undefined {
  if (sums === undefined || increments.length > UNHEARD_MAX) return undefined;
  const all = new Set(sums);
  for (const { amount } of increments) for (const sum of [...all]) all.add(sum + amount);
  return all;
}

/** The value must be the one with the highest stamp among those that were not removed. */
function checkRegister(
  name: string,
  shown: string,
  certain: readonly RowChange[],
  possible: readonly RowChange[],
): void {
  // A put has two dots if it was repeated after the only node that had it was lost.
  const stamps = possible.flatMap(({ dot, update }) => (update.name === shown ? [dot.hlc] : []));
  const stamp = stamps.sort((a, b) => Number(a - b)).at(-1);
  if (stamp === undefined) throw new Violation("e", `${name} is ${shown}, which was replaced or never put`);
  const beaten = certain.find(({ dot }) => dot.hlc > stamp);
  if (beaten !== undefined)
    throw new Violation("e", `${name} is ${shown}, though ${beaten.update.name} has the higher stamp`);
}
