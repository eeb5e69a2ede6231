/**
 * (u) A watch misses nothing. At the end, it has shown the present value of each key, wherever it continued from its
 * token. It never shows a value of a key that is older than the one before, unless it was set back. Its token never
 * covers a write that it has not shown, because a watch that continues from there would miss it.
 */
import { formatDot, type Hlc, ZERO_HLC } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskFacts } from "../ledgers/disk-facts.js";
import type { MintedDot } from "../ledgers/dot-ledger.js";
import type { Following, History, ListedWrite, TokenTaken } from "../ledgers/history.js";
import {
  LISTED_REGISTERS,
  type ListedRow,
  listedNameOf,
  listedTypeOf,
  prefixOf,
} from "../plan/listed-keys.js";
import { Violation } from "../violation.js";

/** A row that exists at rest. */
export interface ListedAtRest extends ListedRow {
  readonly stamp: Hlc;
}

export function checkWatches(history: History, final: readonly ListedAtRest[], budget: DamageBudget): void {
  const atRest = new Map(final.map((row) => [row.name, row]));
  for (const following of history.followings) {
    if (!following.isServed) throw new Violation("u", `${inWords(following)} goes on nowhere at rest`);
    // Once a disk has lost data, a watch may have shown a value that no longer exists, or the reverse.
    const sights = following.sights.filter(({ atMs }) => !budget.hasDestroyedBy(atMs));
    checkOrder({ ...following, sights }, history.listedWrites);
    if (following.hasAll) checkNothingMissed(following, atRest, history.listedWrites, budget);
  }
}

/** All registers were given this value at rest. Undefined if each watch has shown that for all keys that concern it. */
export function missedLastValue(followings: readonly Following[], text: string): Violation | undefined {
  const names = LISTED_REGISTERS.map(listedNameOf);
  for (const following of followings) {
    const { isTagged, shown } = following;
    const missed = names.find(
      (name) => name.startsWith(prefixOf(isTagged)) && shown.get(name)?.text !== text,
    );
    if (missed !== undefined)
      return new Violation(
        "u",
        `${inWords(following)} does not show a write of ${missed} that was made at rest`,
      );
  }
  return undefined;
}

function checkOrder(following: Following, writes: readonly ListedWrite[]): void {
  const last = new Map<string, { readonly stamp: bigint; readonly text: string }>();
  let era = 0;
  for (const sight of following.sights) {
    if (sight.era !== era) last.clear();
    era = sight.era;
    const before = last.get(sight.name);
    // The tombstone of a delete may have been purged before the watch reaches its log entry.
    const isPurged =
      sight.stamp === 0n &&
      writes.some(
        ({ fate, key, kind, startedAtMs }) =>
          kind === "leave" &&
          fate !== "refused" &&
          startedAtMs <= sight.atMs &&
          listedNameOf(key) === sight.name,
      );
    if (isPurged) continue;
    if (before !== undefined && sight.stamp < before.stamp)
      throw new Violation(
        "u",
        `${inWords(following)} shows ${sight.name}=${sight.text} at ${sight.atMs.toFixed(1)}, after ${before.text}, whose stamp is higher`,
      );
    last.set(sight.name, sight);
  }
}

export function checkWatchTokens(
  history: History,
  disks: Pick<DiskFacts, "mintedBy">,
  budget: DamageBudget,
): void {
  const dots = new Map<string, MintedDot[]>();
  for (const { key, requestId } of history.listedWrites) {
    const name = listedNameOf(key);
    if (listedTypeOf(key) === "register")
      dots.set(name, [...(dots.get(name) ?? []), ...disks.mintedBy(requestId)]);
  }
  for (const following of history.followings)
    for (const name of namesOf(following, history.listedWrites))
      for (const token of following.tokens) {
        // A node that has lost data may show a row without a write that its clock covers.
        if (budget.hasDestroyedBy(token.atMs)) continue;
        const missed = missedBy(token, name, dots.get(name) ?? []);
        if (missed !== undefined)
          throw new Violation(
            "u",
            `the token of ${inWords(following)} at ${token.atMs.toFixed(1)} covers ${formatDot(missed)} of ${name}, which it has not shown`,
          );
      }
}

/** Only the latest of the writes that the token covers has to be shown. It may have replaced the others. */
function missedBy(
  { begin, positions, stamps }: TokenTaken,
  name: string,
  dots: readonly MintedDot[],
): MintedDot | undefined {
  const covered = dots.filter(
    ({ actor, counter, partition }) =>
      counter <= (positions.get(partition)?.position.counterOf(actor) ?? 0) ||
      begin.get(partition)?.position.covers(actor, counter) === true,
  );
  const latest = covered.reduce<MintedDot | undefined>(
    (best, dot) => (best === undefined || dot.hlc > best.hlc ? dot : best),
    undefined,
  );
  if (latest === undefined) return undefined;
  const { actor, counter, hlc, partition } = latest;
  if (begin.get(partition)?.position.covers(actor, counter) === true) return undefined;
  const shown = stamps.get(name);
  return shown === undefined || (shown !== ZERO_HLC && shown < hlc) ? latest : undefined;
}

/** The registers that were written, as far as the watch concerns them. */
function namesOf({ isTagged }: Following, writes: readonly ListedWrite[]): Set<string> {
  return new Set(
    writes
      .filter(({ key }) => listedTypeOf(key) === "register")
      .map(({ key }) => listedNameOf(key))
      .filter((name) => name.startsWith(prefixOf(isTagged))),
  );
}

function checkNothingMissed(
  following: Following,
  atRest: ReadonlyMap<string, ListedAtRest>,
  writes: readonly ListedWrite[],
  budget: DamageBudget,
): void {
  for (const name of namesOf(following, writes)) {
    const sight = following.shown.get(name);
    const shown = sight?.text ?? "";
    const { stamp, text } = atRest.get(name) ?? { stamp: 0n, text: "" };
    // A loss may have hidden the value that is there from the watch, or taken a later one that the watch has shown.
    const exposed = writes.filter(
      ({ key, startedAtMs }) => listedNameOf(key) === name && budget.hasDestroyedSince(startedAtMs),
    );
    const mayBeLost =
      sight === undefined
        ? exposed.some((write) => write.text === text)
        : exposed.length > 0 && (shown === "" || sight.stamp >= stamp);
    // The watch may have passed the log entry of a write while that was lost. An older copy of the store brings it back without a new entry.
    const mayBeBack =
      budget.mayBringBack &&
      sight !== undefined &&
      exposed.some(
        (write) => write.text === text && budget.hasLostDiskBetween(write.startedAtMs, sight.atMs),
      );
    if (shown !== text && !mayBeLost && !mayBeBack)
      throw new Violation(
        "u",
        `${inWords(following)} showed ${name}=${shown} last, and ${text === "" ? "nothing" : text} is there`,
      );
  }
}

function inWords({ isTagged, sights }: Following): string {
  return `the watch of ${prefixOf(isTagged)} (${sights.length} changes)`;
}
