/**
 * (t) A scan returns rows in order, none of them twice, and none that nobody wrote. It returns every row that exists
 * throughout the scan, whichever nodes its pages come from.
 */
import { type Hlc, ZERO_HLC } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskFacts } from "../ledgers/disk-facts.js";
import type { History, ListedWrite, Listing } from "../ledgers/history.js";
import { isStaying, listedNameOf, listedTypeOf, prefixOf } from "../plan/listed-keys.js";
import { Violation } from "../violation.js";
import { isOrdered } from "./strict-reads.js";

export function checkScans(history: History, budget: DamageBudget, disks: Pick<DiskFacts, "mintedBy">): void {
  for (const listing of history.listings) {
    checkSequence(listing);
    checkWritten(listing, history.listedWrites);
    checkWhole(listing, history.listedWrites, budget);
    if (listing.type === "register" && listing.level === "QUORUM")
      checkFresh(listing, history.listedWrites, budget, disks);
  }
}

function checkSequence(listing: Listing): void {
  for (const [at, { name }] of listing.rows.entries()) {
    const before = listing.rows[at - 1]?.name;
    if (before === name) throw new Violation("t", `${inWords(listing)} has ${name} twice`);
    if (before !== undefined && !isBehind(name, before, listing))
      throw new Violation("t", `${inWords(listing)} has ${name} after ${before}`);
  }
}

function checkWritten(listing: Listing, writes: readonly ListedWrite[]): void {
  for (const { name, text } of listing.rows) {
    const isWritten = writes.some(
      (write) =>
        isOf(listing, write) &&
        listedNameOf(write.key) === name &&
        write.kind === "enter" &&
        write.fate !== "refused" &&
        write.startedAtMs < listing.endedAtMs &&
        (listing.type === "set" || write.text === text),
    );
    if (!isWritten) throw new Violation("t", `${inWords(listing)} has ${name}=${text}, which nobody wrote`);
  }
}

/** With R + W > N, no row is older than a write that was acknowledged before the scan began. */
function checkFresh(
  listing: Listing,
  writes: readonly ListedWrite[],
  budget: DamageBudget,
  disks: Pick<DiskFacts, "mintedBy">,
): void {
  const stampOf = ({ requestId }: ListedWrite): Hlc => disks.mintedBy(requestId).at(-1)?.hlc ?? ZERO_HLC;
  const strict = writes.filter(
    (write) =>
      isOf(listing, write) &&
      write.fate === "acknowledged" &&
      (write.level === "QUORUM" || write.level === "ALL") &&
      isOrdered(write, listing, budget),
  );
  for (const { name, text } of listing.rows) {
    const shown = writes.find((write) => write.text === text);
    const stamp = shown === undefined ? ZERO_HLC : stampOf(shown);
    const newer = strict.find((write) => listedNameOf(write.key) === name && stampOf(write) > stamp);
    if (stamp > ZERO_HLC && newer !== undefined)
      throw new Violation(
        "t",
        `${inWords(listing)} shows ${text} as ${name}, and ${newer.text} (${newer.kind}) had taken its place`,
      );
  }
}

/** A scan that did not reach its end must be complete up to its last row. */
function checkWhole(listing: Listing, writes: readonly ListedWrite[], budget: DamageBudget): void {
  const last = listing.rows.at(-1)?.name;
  const names = new Set(listing.rows.map(({ name }) => name));
  for (const write of writes) {
    const name = listedNameOf(write.key);
    if (!isOf(listing, write) || names.has(name) || !isThereThroughout(write, listing, budget)) continue;
    if (listing.isComplete || (last !== undefined && isBehind(last, name, listing)))
      throw new Violation(
        "t",
        `${inWords(listing)} lacks ${name}, which is there throughout (${write.text})`,
      );
  }
}

/**
 * Whether the scan must find the row. A single replica has it if all replicas acknowledged it, because one that has lost it since
 * answers nothing until it has caught up.
 */
function isThereThroughout(write: ListedWrite, listing: Listing, budget: DamageBudget): boolean {
  if (write.kind !== "enter" || write.fate !== "acknowledged" || !isStaying(write.key)) return false;
  if (!isOrdered(write, listing, budget)) return false;
  if (listing.level === "QUORUM") return write.level === "QUORUM" || write.level === "ALL";
  // A removed member may serve scans for a while, and gets no later writes.
  if (write.level !== "ALL" || budget.hasRemovedBy(write.endedAtMs)) return false;
  // A replica may acknowledge a write, lose it, and be filled by others that do not have it yet.
  if (budget.hasLostDiskBetween(write.startedAtMs, write.endedAtMs)) return false;
  return !budget.mayBeLost({ ...write, minter: undefined }, listing.endedAtMs);
}

function isOf({ isTagged, type }: Listing, { key }: ListedWrite): boolean {
  return listedTypeOf(key) === type && listedNameOf(key).startsWith(prefixOf(isTagged));
}

function isBehind(name: string, other: string, { isReverse }: Listing): boolean {
  return isReverse ? name < other : name > other;
}

function inWords({ isReverse, isTagged, level, rows, startedAtMs, type }: Listing): string {
  const way = isReverse ? "backwards " : "";
  const names = rows.map(({ name }) => name).join(" ");
  return `the scan of ${type}s ${prefixOf(isTagged)} ${way}at ${startedAtMs.toFixed(1)} at ${level} ([${names}])`;
}
