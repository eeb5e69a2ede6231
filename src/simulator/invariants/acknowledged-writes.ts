/**
 * (a) Every acknowledged write exists at the end, or was superseded. In a register, a write with a higher stamp has
 * won; in a multi, a write that had read it has replaced it. A delete with a context only removes what its client had
 * read, and no newer value that existed when it came.
 */
import { ZERO_HLC } from "../../causality/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import { type DiskFacts, mayHaveHappened } from "../ledgers/disk-facts.js";
import type { History, KeyUnderTest, Read, Write } from "../ledgers/history.js";
import { Violation } from "../violation.js";

/** @param final one read of each key, after all replicas hold the same */
export function checkAcknowledgedWrites(
  history: History,
  final: readonly Read[],
  budget: DamageBudget,
  disks: Pick<DiskFacts, "mintedBy">,
): void {
  const facts = { budget, disks };
  for (const read of final) {
    const writes = history.writesOf(read.key);
    const held = writes.filter((write) => budget.mustHold(write));
    if (read.key.type === "register") for (const write of held) checkRegister(write, writes, read, facts);
    else for (const write of held) checkSibling(write, writes, read, facts);
  }
}

interface Facts {
  readonly budget: DamageBudget;
  readonly disks: Pick<DiskFacts, "mintedBy">;
}

function checkRegister(write: Write, writes: readonly Write[], final: Read, facts: Facts): void {
  const [value] = final.values;
  if (value === undefined) {
    if (write.kind === "put" && !writes.some((other) => mayHaveDeleted(other, write, facts)))
      throw lost(write, final.key, "nothing is there, and nobody deleted it");
    return;
  }
  // A delete without a tombstone removed only what its client had read, whatever its own stamp is.
  const isPartial = write.kind === "delete" && write.observed !== undefined;
  if ((!isPartial || hasLeftTombstone(write, facts)) && write.hlc > value.hlc)
    throw lost(write, final.key, `${final.texts[0]} is there, whose stamp ${value.hlc} is lower`);
}

function hasLeftTombstone({ requestId }: Write, { disks }: Facts): boolean {
  const minted = disks.mintedBy(requestId);
  return minted.length > 0 && minted.every(({ before, isInRow }) => isInRow && before !== undefined);
}

/**
 * Whether the delete left a tombstone that wins over the put. If both have the same stamp, either may win by its dot.
 */
function mayHaveDeleted(other: Write, put: Write, { budget, disks }: Facts): boolean {
  if (other.kind !== "delete" || other.fate === "refused") return false;
  const minted = disks.mintedBy(other.requestId);
  if (budget.hasLostDisk) {
    if (other.fate === "acknowledged") return other.hlc >= put.hlc;
    // A later loss may have taken the only log entry of the delete, and left its tombstone.
    if (minted.length === 0) return budget.hasDestroyedSince(other.startedAtMs);
    return minted.some(({ hlc }) => hlc >= put.hlc);
  }
  const [dot] = disks.mintedBy(put.requestId);
  const isNewer = other.observed !== undefined && put.hlc > (other.readStamp ?? ZERO_HLC);
  return minted.some(({ before, hlc, isInRow }) => {
    const hadIt = dot !== undefined && before?.covers(dot.actor, dot.counter) === true;
    return isInRow && hlc >= put.hlc && !(isNewer && hadIt);
  });
}

function checkSibling(write: Write, writes: readonly Write[], final: Read, { budget, disks }: Facts): void {
  if (write.kind !== "put" || final.texts.includes(write.value)) return;
  if (!writes.some((other) => other.observed?.includes(write.value) && mayHaveHappened(other, disks, budget)))
    throw lost(write, final.key, `[${final.texts.join(", ")}] is there, and nobody replaced it`);
}

function lost(write: Write, key: KeyUnderTest, why: string): Violation {
  return new Violation(
    "a",
    `acknowledged ${write.kind} ${write.value} of ${key.name} (stamp ${write.hlc}, ${write.acksReceived} acks) is lost: ${why}`,
  );
}
