/**
 * (s) A value that expires is shown until its end and not after it, except for differences between clocks. What it
 * replaced does not come back at its end, and what is written after its end stays. At rest, no disk holds anything of
 * it.
 */
import type { RowInspection } from "../../node/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { Glance, History, Lasting } from "../ledgers/history.js";
import { lifetimeNameOf, lifetimeTypeOf, type ShownLifetime } from "../plan/lifetimes.js";
import { Violation } from "../violation.js";
import { isOrdered } from "./strict-reads.js";

/** No clock that counts is off by more. This includes the error in measuring it, which is up to a network delay. */
const CLOCK_OFF_MS = 550;
/** Within this time, a replica hears of an add, or notices that it is cut off from those that have it. */
const NOTICED_MS = 4_000;

/**
 * Applies only to runs in which no clock is set or runs fast. While a clock is wrong and too few nodes are there to
 * notice it, values do not expire on time.
 *
 * @param epochMs the time at the start of virtual time, in milliseconds since 1970
 */
export function checkLifetimes(history: History, budget: DamageBudget, epochMs: number): void {
  for (const glance of history.glances) {
    checkNotOver(glance, history, epochMs);
    const lastings = history.lastings.filter(({ key }) => key === glance.key);
    for (const lasting of lastings) checkEnd(glance, lasting, epochMs);
    if (!glance.isStrict) continue;
    for (const lasting of lastings) {
      if (!lasting.isStrict || lasting.fate !== "acknowledged") continue;
      if (!isOrdered(lasting, glance, budget)) continue;
      checkShown(glance, lasting, lastings);
      checkNothingOlder(glance, lasting, lastings);
    }
  }
}

/** A node that wakes goes by the time of its suspension, until it hears its peers or notices that they are gone (rule 21). */
function checkNotOver(glance: Glance, { suspensions }: History, epochMs: number): void {
  const knownMs = suspensions.reduceRight(
    (atMs, { fromMs, untilMs }) => (atMs < untilMs + NOTICED_MS ? Math.min(atMs, fromMs) : atMs),
    glance.startedAtMs,
  );
  for (const endMs of glance.shown.expiresAtMs)
    if (endMs > 0 && knownMs + epochMs > endMs + CLOCK_OFF_MS)
      throw new Violation("s", `${inWords(glance)} shows what was over at ${(endMs - epochMs).toFixed(1)}`);
}

/** The end of a value must follow from its lifetime, by the clock of the node that took it. */
function checkEnd(glance: Glance, { fate, text, ttlMs, ...told }: Lasting, epochMs: number): void {
  const at = glance.shown.texts.indexOf(text);
  const endMs = (glance.shown.expiresAtMs[at] ?? 0) - epochMs;
  if (at < 0 || ttlMs === 0) return;
  const isEarly = endMs < told.startedAtMs + ttlMs - CLOCK_OFF_MS;
  const isLate = fate === "acknowledged" && endMs > told.endedAtMs + ttlMs + CLOCK_OFF_MS;
  if (isEarly || isLate)
    throw new Violation("s", `${inWords(glance)} shows ${text} with an end at ${endMs.toFixed(1)}`);
}

/**
 * A value must be shown until the earliest possible end, unless another write may have replaced it. The earliest end
 * assumes the slowest clock at the write and the fastest one at the read.
 */
function checkShown(glance: Glance, lasting: Lasting, lastings: readonly Lasting[]): void {
  const untilMs = lasting.startedAtMs + lasting.ttlMs - 2 * CLOCK_OFF_MS;
  if (lasting.ttlMs > 0 && glance.endedAtMs >= untilMs) return;
  const isAlone = lastings.every((other) => other === lasting || !mayReplace(other, lasting, glance));
  if (isAlone && !shows(glance, lasting))
    throw new Violation("s", `${inWords(glance)} does not show ${lasting.text}, which is not over`);
}

/** Siblings do not replace each other, and neither do the parts of a counter. */
function mayReplace(other: Lasting, lasting: Lasting, { endedAtMs, key }: Glance): boolean {
  const type = lifetimeTypeOf(key);
  if (type === "multi" || type === "counter") return false;
  return other.fate !== "refused" && other.startedAtMs < endedAtMs && !isBefore(other, lasting);
}

/** Whether the first write ended so long before the later one that it has the lower stamp, whatever the clocks were. */
function isBefore({ endedAtMs, fate }: Lasting, later: Lasting): boolean {
  return fate === "acknowledged" && endedAtMs + 2 * CLOCK_OFF_MS < later.startedAtMs;
}

function shows({ key, shown }: Pick<Glance, "key" | "shown">, { amount, text }: Lasting): boolean {
  switch (lifetimeTypeOf(key)) {
    case "register":
    case "multi":
      return shown.texts.includes(text);
    case "counter":
      return (shown.count & BigInt(amount)) !== 0n;
    default:
      return shown.isThere;
  }
}

/** What a register held before must not come back, even after its successor has expired. */
function checkNothingOlder(glance: Glance, lasting: Lasting, lastings: readonly Lasting[]): void {
  if (lifetimeTypeOf(glance.key) !== "register") return;
  const older = lastings.find((other) => isBefore(other, lasting) && glance.shown.texts.includes(other.text));
  if (older !== undefined)
    throw new Violation("s", `${inWords(glance)} shows ${older.text}, which ${lasting.text} replaced`);
}

/** Checks a key at rest, when everything that expires has expired. @param shown what the key shows then */
export function checkOver(
  key: number,
  shown: ShownLifetime,
  { lastings }: History,
  budget: DamageBudget,
  isTimeKept: boolean,
): void {
  const name = lifetimeNameOf(key);
  const own = lastings.filter((lasting) => lasting.key === key);
  if (shown.expiresAtMs.some((endMs) => endMs > 0))
    throw new Violation("s", `${name} shows ${textOf(shown)} at rest, and all that has an end is over`);
  const [last, ...before] = own.toSorted((a, b) => b.startedAtMs - a.startedAtMs);
  if (last === undefined) return;
  const mayStay = own.some(({ fate, ttlMs }) => ttlMs === 0 && fate !== "refused");
  if (!mayStay && shown.isThere)
    throw new Violation("s", `${name} shows ${textOf(shown)}, and nothing was put there to stay`);
  if (lifetimeTypeOf(key) === "multi") checkSiblingsStay(key, shown, own, budget);
  if (isTimeKept && lifetimeTypeOf(key) === "register") checkReplaced(key, shown, own, budget);
  if (isTimeKept && lifetimeTypeOf(key) === "counter") checkProlonged(key, shown, own, budget);
  if (!isTimeKept || last.ttlMs > 0 || !budget.mustHold({ ...last, minter: undefined })) return;
  const isAfter = before.every((other) => other.fate === "refused" || isBefore(other, last));
  if (isAfter && !hasText(key, shown, last.text))
    throw new Violation("s", `${name} shows ${textOf(shown)}, and lost ${last.text}, put after all others`);
}

/** Each sibling was put without a context. So it ends with its own lifetime, and nothing else removes it. */
function checkSiblingsStay(
  key: number,
  shown: ShownLifetime,
  siblings: readonly Lasting[],
  budget: DamageBudget,
): void {
  for (const { ttlMs, ...told } of siblings)
    if (ttlMs === 0 && budget.mustHold({ ...told, minter: undefined }) && !shown.texts.includes(told.text))
      throw new Violation("s", `${lifetimeNameOf(key)} shows ${textOf(shown)}, and lost ${told.text}`);
}

/** An add without an end keeps the other adds of a counter, if all were made well before the first end. */
function checkProlonged(
  key: number,
  shown: ShownLifetime,
  adds: readonly Lasting[],
  budget: DamageBudget,
): void {
  const held = adds.filter((add) => budget.mustHold({ ...add, minter: undefined }));
  if (held.length < adds.length || !adds.some(({ ttlMs }) => ttlMs === 0)) return;
  const lastMs = Math.max(...adds.map(({ endedAtMs }) => endedAtMs));
  if (adds.some(({ startedAtMs, ttlMs }) => ttlMs > 0 && startedAtMs + ttlMs < lastMs + NOTICED_MS)) return;
  const lost = adds.find((add) => !shows({ key, shown }, add));
  if (lost !== undefined)
    throw new Violation(
      "s",
      `${lifetimeNameOf(key)} shows ${textOf(shown)}, and lost ${lost.text}, which was prolonged`,
    );
}

/**
 * An older value that arrives late, from a node that was cut off, must have lost to the one that was put after it, even
 * if that one has expired by now.
 */
function checkReplaced(
  key: number,
  shown: ShownLifetime,
  own: readonly Lasting[],
  budget: DamageBudget,
): void {
  for (const lasting of own) {
    if (!budget.mustHold({ ...lasting, minter: undefined })) continue;
    const older = own.find((other) => isBefore(other, lasting) && shown.texts.includes(other.text));
    if (older === undefined) continue;
    const told = `${lifetimeNameOf(key)} shows ${textOf(shown)} at rest`;
    throw new Violation("s", `${told}, and ${lasting.text} replaced ${older.text}`);
  }
}

function hasText(key: number, shown: ShownLifetime, text: string): boolean {
  const type = lifetimeTypeOf(key);
  return type === "register" || type === "multi" ? shown.texts.includes(text) : shown.isThere;
}

/**
 * Says what is still kept after its end. Undefined if nothing is.
 *
 * @param hasLostDisk then, an entry of the index may be left until its own time, if its row was damaged and repaired
 *   without an expiry
 */
export function keptPastEnd(
  nodeId: string,
  rows: readonly RowInspection[],
  hasLostDisk: boolean,
): string | undefined {
  for (const { expirations, partition, rowsExpiring } of rows)
    if (rowsExpiring > 0) return `${nodeId} keeps ${rowsExpiring} rows with an end in partition ${partition}`;
    else if (expirations > 0 && !hasLostDisk)
      return `${nodeId} keeps ${expirations} entries of expirations in partition ${partition}`;
  return undefined;
}

function inWords({ key, shown, startedAtMs }: Glance): string {
  return `the glance at ${lifetimeNameOf(key)} at ${startedAtMs.toFixed(1)} (${textOf(shown)})`;
}

function textOf({ count, isThere, texts }: ShownLifetime): string {
  if (texts.length > 0) return `[${texts.join(", ")}]`;
  return isThere ? `there, ${count}` : "nothing";
}
