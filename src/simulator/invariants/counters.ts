/**
 * (e) Counters are exact. Whenever a counter is read, it includes each increment once or not at all, and none that was
 * refused or had not begun. At rest, a counter that nobody clears includes every acknowledged increment. An increment that was applied
 * again after a disk was lost may count as often as it was applied. A value may then have several explanations, of which one must be right.
 */
import { actorMember } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { History, Look, Update } from "../ledgers/history.js";
import { isCount, rowOf } from "../plan/compounds.js";
import { countedIn } from "../plan/counting.js";
import { Violation } from "../violation.js";
import type { Ledger } from "./elements.js";

/** @param final one look at the whole of each compound, after all replicas hold the same */
export function checkCounters(
  history: History,
  ledger: Ledger,
  final: readonly Look[],
  budget: DamageBudget,
): void {
  for (const look of [...history.looks, ...final])
    for (const row of look.shown.keys()) explanationsOf(look, row, history);
  for (const look of final.filter(({ key }) => key.type === "counter" && !key.isCleared)) {
    const held = history.updatesOf(look.key).filter((update) => {
      const [minted] = ledger.dotsOf(update.requestId);
      const minter = minted === undefined ? undefined : actorMember(minted.actor);
      return budget.mustHold({ ...update, minter });
    });
    const missing = missingIn(look, held, history);
    if (missing !== undefined)
      throw new Violation(
        "e",
        `${inWords(missing)} was acknowledged, and ${look.key.name} does not count it: ${look.shown.get("")}`,
      );
  }
}

/** One of the given increments that a counter lacks. Undefined if its value may include them all. */
export function missingIn(look: Look, increments: readonly Update[], history: History): Update | undefined {
  const missing = explanationsOf(look, "", history).map((counted) =>
    increments.find((update) => !counted.includes(update)),
  );
  return missing.includes(undefined) ? undefined : missing[0];
}

/** The increments that a counter includes, however its value is explained. */
export function certainlyIn(look: Look, history: History, row = ""): readonly Update[] {
  const [first = [], ...others] = explanationsOf(look, row, history);
  return first.filter((update) => others.every((counted) => counted.includes(update)));
}

/** Each list of increments that a row of a look may include. Throws a `Violation` if there is none. */
function explanationsOf(look: Look, row: string, history: History): Update[][] {
  const { key, shown } = look;
  const value = shown.get(row) ?? 0n;
  if (typeof value !== "bigint") return [[]];
  const increments = history
    .updatesOf(key)
    .filter(
      ({ deed, element }) => deed === "add" && isCount(key.type, element) && rowOf(key.type, element) === row,
    );
  const repetitions = increments.flatMap((update) =>
    new Array<Update>(history.countedAgain.get(update) ?? 0).fill(update),
  );
  const sums = sumsOf(value, increments, repetitions);
  const objections = sums.map((counted) => objectionTo(counted, look));
  if (!objections.includes(undefined))
    throw new Violation(
      "e",
      objections[0] ?? `${key.name} ${row} is ${value}, which is no sum of its increments, each counted once`,
    );
  return sums.filter((_, at) => objections[at] === undefined);
}

/** Each list of increments that adds up to the value, with or without each of their repetitions. */
function sumsOf(
  value: bigint,
  increments: readonly Update[],
  [repeated, ...rest]: readonly Update[],
): Update[][] {
  if (repeated === undefined) {
    const counted = countedIn(value, increments);
    return counted === undefined ? [] : [counted];
  }
  const again = sumsOf(value - repeated.amount, increments, rest).filter((sum) => sum.includes(repeated));
  return [...sumsOf(value, increments, rest), ...again];
}

/** Says why the look cannot include these increments. Undefined if it can. */
function objectionTo(counted: readonly Update[], { endedAtMs, key }: Look): string | undefined {
  for (const update of counted) {
    if (update.fate === "refused") return `${key.name} counts ${inWords(update)}, which was refused`;
    if (update.startedAtMs > endedAtMs) return `${key.name} counts ${inWords(update)} before it was sent`;
  }
  return undefined;
}

function inWords({ name, amount }: Update): string {
  return `${name} (${amount})`;
}
