/**
 * Decides when enough replicas have answered for a consistency level. This is a pure state machine without I/O. A level
 * may need answers from several sets of members, such as one for each region.
 */
import type { Consistency, ConsistencyLevel } from "./consistency.js";

/** The members of a replica set, by region. */
type RegionMembers = ReadonlyMap<string, readonly number[]>;

/** How many members of a set must answer. A level is met when all of its parts are. */
export interface QuorumPart {
  readonly members: readonly number[];
  readonly count: number;
}

export class ConsistencyError extends Error {
  override readonly name = "ConsistencyError";
}

export const DEFAULT_CONSISTENCY: Consistency = { level: "LOCAL_QUORUM" };

/**
 * The parts of a level for a replica set, as seen from the coordinator's region. Throws `ConsistencyError` if the level
 * needs more replicas than there are.
 */
export function quorumParts(
  consistency: Consistency,
  replicaSet: RegionMembers,
  localRegion: string,
): QuorumPart[] {
  if ("replicas" in consistency)
    return [someOf(allOf(replicaSet), consistency.replicas, String(consistency.replicas))];
  return partsOfLevel(consistency.level, replicaSet.get(localRegion) ?? [], replicaSet);
}

function partsOfLevel(
  level: ConsistencyLevel,
  local: readonly number[],
  replicaSet: RegionMembers,
): QuorumPart[] {
  switch (level) {
    case "LOCAL_ONE":
      return [someOf(local, 1, level)];
    case "LOCAL_QUORUM":
      return [someOf(local, majority(local), level)];
    case "EACH_QUORUM":
      return [...replicaSet.values()].map((members) => someOf(members, majority(members), level));
    case "ONE":
      return [someOf(allOf(replicaSet), 1, level)];
    case "TWO":
      return [someOf(allOf(replicaSet), 2, level)];
    case "THREE":
      return [someOf(allOf(replicaSet), 3, level)];
    case "QUORUM": {
      const all = allOf(replicaSet);
      return [someOf(all, majority(all), level)];
    }
    case "ALL": {
      const all = allOf(replicaSet);
      return [someOf(all, all.length, level)];
    }
  }
}

function allOf(replicaSet: RegionMembers): number[] {
  return [...replicaSet.values()].flat();
}

function majority(members: readonly number[]): number {
  return Math.floor(members.length / 2) + 1;
}

function someOf(members: readonly number[], count: number, asked: string): QuorumPart {
  if (!Number.isInteger(count) || count < 1)
    throw new ConsistencyError(`consistency ${asked} is not a number of replicas from 1 on`);
  if (count > members.length)
    throw new ConsistencyError(
      `consistency ${asked} needs ${count} replicas, and the key has ${members.length} that count for it`,
    );
  return { members, count };
}

/** How many answers the level needs in total. */
export function requiredCount(parts: readonly QuorumPart[]): number {
  let count = 0;
  for (const part of parts) count += part.count;
  return count;
}

/**
 * How many of the available members count towards the level. For each part, it is at most the number that the part
 * needs.
 */
export function countAvailable(parts: readonly QuorumPart[], isCounted: (member: number) => boolean): number {
  let available = 0;
  for (const { count, members } of parts) {
    let able = 0;
    for (const member of members) if (isCounted(member)) able++;
    available += Math.min(count, able);
  }
  return available;
}

/**
 * A copy of a short list with one more item. `push` would make room for sixteen more, and every operation in flight has
 * such lists.
 */
export function extended<T>(list: readonly T[], item: T): readonly T[] {
  const longer = new Array<T>(list.length + 1);
  let at = 0;
  for (const known of list) longer[at++] = known;
  longer[list.length] = item;
  return longer;
}

const NOBODY: readonly number[] = [];

/** Collects the answers of replicas towards a level. */
export class QuorumTracker {
  readonly #parts: readonly QuorumPart[];
  /** These are arrays, because they have at most one entry for each replica of a row. */
  #succeeded = NOBODY;
  #stoodIn = NOBODY;
  /** Those of the answers that vouch for the layout. Undefined where none has to. See `LayoutVouching`. */
  vouchers: readonly number[] | undefined;

  constructor(parts: readonly QuorumPart[]) {
    this.#parts = parts;
  }

  /** The same answers, counted for other parts. */
  under(parts: readonly QuorumPart[]): QuorumTracker {
    const tracker = new QuorumTracker(parts);
    tracker.#succeeded = this.#succeeded;
    tracker.#stoodIn = this.#stoodIn;
    tracker.vouchers = this.vouchers;
    return tracker;
  }

  get parts(): readonly QuorumPart[] {
    return this.#parts;
  }

  get required(): number {
    return requiredCount(this.#parts);
  }

  /** How many answers count towards the level, at most `required`. */
  get received(): number {
    return countAvailable(this.#parts, (member) => this.#counts(member));
  }

  /** The replicas that have answered, whether or not the level needs them. */
  get succeeded(): readonly number[] {
    return this.#succeeded;
  }

  /** The replicas that could still vouch for the layout, where some have to. */
  get unvouched(): readonly number[] {
    return this.#parts.flatMap(({ members }) =>
      members.filter((member) => this.vouchers?.includes(member) === false),
    );
  }

  /** The replicas that have not answered. */
  get silent(): readonly number[] {
    const members = new Set(this.#parts.flatMap((part) => part.members));
    return [...members].filter((member) => !this.#succeeded.includes(member));
  }

  /** The silent replicas of the parts that have too few answers. Many thousands of slow writes may ask this in one turn. */
  get needed(): readonly number[] {
    const needed: number[] = [];
    for (const { count, members } of this.#parts) {
      let missing = count;
      for (const member of members) if (this.#counts(member)) missing--;
      if (missing <= 0) continue;
      for (const member of members)
        if (!this.hasSucceeded(member) && !needed.includes(member)) needed.push(member);
    }
    return needed;
  }

  /** For how many replicas a fallback holds a copy. */
  get fallbackCopies(): number {
    return this.#stoodIn.length;
  }

  get isSatisfied(): boolean {
    for (const { count, members } of this.#parts) {
      let counted = 0;
      for (const member of members) if (this.#counts(member)) counted++;
      if (counted < count) return false;
    }
    return true;
  }

  /** Notes that a replica answered. Further answers of the same replica change nothing. */
  succeed(member: number): void {
    if (!this.#succeeded.includes(member)) this.#succeeded = extended(this.#succeeded, member);
  }

  /** Takes back the answer of a replica. */
  withdraw(member: number): void {
    this.#succeeded = this.#succeeded.filter((other) => other !== member);
  }

  /** Notes that a fallback holds a copy for this replica. It counts as if the replica had answered. */
  addFallbackCopy(member: number): void {
    if (!this.#stoodIn.includes(member)) this.#stoodIn = extended(this.#stoodIn, member);
  }

  hasSucceeded(member: number): boolean {
    return this.#succeeded.includes(member);
  }

  /** Whether an answer of the member counts towards the level. */
  isInLevel(member: number): boolean {
    return this.#parts.some(({ members }) => members.includes(member));
  }

  #counts(member: number): boolean {
    return this.#succeeded.includes(member) || this.#stoodIn.includes(member);
  }
}

/**
 * Chooses the replicas that a read asks first: for each part, as many as it needs, in order of preference. Undefined if
 * too few can be asked.
 */
export function chooseReplicas(
  parts: readonly QuorumPart[],
  byPreference: readonly number[],
  canAsk: (member: number) => boolean,
): number[] | undefined {
  const chosen = new Set<number>();
  for (const part of parts) {
    const able = byPreference.filter((member) => part.members.includes(member) && canAsk(member));
    if (able.length < part.count) return undefined;
    for (const member of able.slice(0, part.count)) chosen.add(member);
  }
  return [...chosen];
}
