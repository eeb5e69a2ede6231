/**
 * Doubt: a replica may lack what it once acknowledged, because it is new, was wiped, or its store went backwards. A
 * replica in doubt applies and acknowledges what arrives, unless a copy is to fill it. It serves no catch-up. It coordinates no write before it
 * has caught up from a member that is in no doubt (rule 2). It votes in no read before it has heard so many members that
 * every acknowledged write must have been among them (rule 13).
 */
import type { Doubt } from "../codec/index.js";

/** The replica set as one of its members sees it. */
export interface ReplicaPeers {
  /** All other members of the replica set. */
  readonly others: readonly number[];
  /** Those of them in this member's region. */
  readonly local: readonly number[];
  /**
   * The groups of which a majority has acknowledged each write. Left out: the whole replica set, and its part in this
   * member's region.
   */
  readonly groups?: readonly QuorumGroup[];
}

/** Members of whom a majority acknowledges writes. */
interface QuorumGroup {
  /** This member included, if it is one of them. */
  readonly size: number;
  readonly others: readonly number[];
}

type DoubtCause = Doubt["cause"];

export function newDoubt(cause: DoubtCause): Doubt {
  return { cause, settled: [], hasCaughtUp: false };
}

/** Whether the replica has nothing yet: it is new, or its disk was lost, and it has caught up from nobody since. */
export function isUnfilled(doubt: Doubt | undefined): boolean {
  return doubt?.cause === "empty" && !doubt.hasCaughtUp;
}

/** The doubt after `member` was heard: it served a whole catch-up, or it holds nothing itself. */
export function afterHearing(doubt: Doubt, member: number, how: "caught-up" | "holds-nothing"): Doubt {
  const settled = doubt.settled.includes(member) ? doubt.settled : [...doubt.settled, member];
  return { cause: doubt.cause, settled, hasCaughtUp: doubt.hasCaughtUp || how === "caught-up" };
}

/**
 * Whether a replica may mint writes. It may once it has caught up from a member that is not in doubt. It also may if
 * all other members were heard and hold nothing, because the cluster is new then. This also applies to a store that
 * went back in time: it has forgotten a clock and stamps that it told others, who may have purged tombstones because of
 * them.
 */
export function mayCoordinate(doubt: Doubt | undefined, neighbourhood: ReplicaPeers): boolean {
  if (doubt === undefined || doubt.hasCaughtUp) return true;
  return neighbourhood.others.every((member) => doubt.settled.includes(member));
}

/**
 * Whether the doubt is over. For this, the replica must have heard n - w + 1 other members, both of its region and of
 * the whole replica set. Then at least one of them acknowledged each write that this replica may have forgotten. It
 * also is over after all others were heard, even if some are in doubt themselves, because nobody can know more.
 */
export function isResolved(
  doubt: Doubt,
  neighbourhood: ReplicaPeers,
  heardInDoubt: ReadonlySet<number> = NOBODY,
): boolean {
  const isHeard = (member: number): boolean => doubt.settled.includes(member) || heardInDoubt.has(member);
  const mayBeLast = doubt.cause === "regressed" || mayCoordinate(doubt, neighbourhood);
  if (mayBeLast && neighbourhood.others.every(isHeard)) return true;
  const isGroupHeard = ({ others, size }: QuorumGroup): boolean => {
    const quorum = Math.floor(size / 2) + 1;
    const heard = others.filter((member) => doubt.settled.includes(member)).length;
    return heard >= Math.min(others.length, size - quorum + 1);
  };
  const { groups = [neighbourhood.others, neighbourhood.local].map(withSelf) } = neighbourhood;
  // The only replica that counts cannot tell how far a move had come. Any of the new replicas may have its writes.
  if (groups.every(({ others }) => others.length === 0)) return false;
  return mayCoordinate(doubt, neighbourhood) && groups.every(isGroupHeard);
}

function withSelf(others: readonly number[]): QuorumGroup {
  return { size: others.length + 1, others };
}

const NOBODY: ReadonlySet<number> = new Set();
