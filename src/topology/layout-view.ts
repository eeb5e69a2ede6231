/**
 * A layout made ready for lookups on the path of every request: they neither search nor allocate. Whoever asks who
 * holds a partition asks a view, never `Layout.replicaSets`: while a partition moves, its present and its next replicas hold
 * it together.
 */
import { nextMemberNumber } from "./build-layout.js";
import type { Layout, Member, Move, RemovedMember } from "./layout.js";
import { LayoutError } from "./layout-error.js";
import { machineKeyOf } from "./machines.js";
import { partitionOf } from "./partition.js";
import { tieBreak } from "./tie-break.js";

/** The members of a replica set, by region. */
type RegionMembers = ReadonlyMap<string, readonly number[]>;

/**
 * Who holds a partition, and who of them counts. Partitions with the same replicas in the same step share one of these. One region has
 * only a few, so they are quickly made for a new layout, and requests find them in the processor's cache.
 */
interface Holding {
  /** All that hold it. */
  readonly holders: readonly number[];
  readonly byRegion: RegionMembers;
  readonly levelSets: readonly RegionMembers[];
  readonly voters: readonly number[];
  /** Next replicas that still copy the partition. */
  readonly newcomers: readonly number[];
}

const NO_NUMBERS: readonly number[] = [];
const NO_MEMBERS: readonly Member[] = [];
const NO_REGIONS: readonly string[] = [];

export class LayoutView {
  readonly layout: Layout;
  /** By name, in the order of the replica sets. */
  readonly regions: readonly string[];
  /** The members that share a disk and a clock: the nodes of a host with `--cores` together, and each other node by itself. */
  readonly machines: readonly (readonly Member[])[];
  readonly #machinesByMember: ReadonlyMap<number, readonly Member[]>;
  readonly #membersByNumber: ReadonlyMap<number, Member>;
  readonly #membersById: ReadonlyMap<string, Member>;
  readonly #membersByRegion: ReadonlyMap<string, readonly Member[]>;
  readonly #otherRegions: ReadonlyMap<string, readonly string[]>;
  /** By partition. */
  readonly #holdings: readonly Holding[];
  readonly #partitionsByMember: ReadonlyMap<number, readonly number[]>;
  readonly #aboutToLeave: readonly number[];
  /** By both members, for those that were asked for. */
  readonly #sharedPartitions = new Map<number, Map<number, readonly number[]>>();

  /** @param layout one that was made or read here: valid, and never changed afterwards. */
  constructor(layout: Layout) {
    const { members, moves: moved = [], replicaSets } = layout;
    this.layout = layout;
    this.#membersByNumber = new Map(members.map((member) => [member.number, member]));
    this.#membersById = new Map(members.map((member) => [member.nodeId, member]));
    this.#membersByRegion = Map.groupBy(members, (member) => member.region);
    this.regions = [...this.#membersByRegion.keys()].sort();
    this.machines = [...Map.groupBy(members, machineKeyOf).values()];
    this.#machinesByMember = new Map(
      this.machines.flatMap((machine) => machine.map(({ number }) => [number, machine] as const)),
    );
    this.#otherRegions = new Map(
      this.regions.map((region) => [region, this.regions.filter((other) => other !== region)]),
    );
    const moves = new Map(moved.map((move) => [move.partition, move]));
    const known = new Map<string, Holding>();
    this.#holdings = replicaSets.map((set, partition) => {
      const move = moves.get(partition);
      const name = `${set} ${move?.step} ${move?.replicas}`;
      const holding = known.get(name) ?? this.#holdingOf(set, move);
      known.set(name, holding);
      return holding;
    });
    const held = new Map(members.map(({ number }): [number, number[]] => [number, []]));
    this.#holdings.forEach(({ holders }, partition) => {
      for (const number of holders) held.get(number)?.push(partition);
    });
    this.#partitionsByMember = held;
    this.#aboutToLeave = (layout.leaving ?? NO_NUMBERS).filter((number) =>
      [...known.values()].every(({ voters }) => !voters.includes(number)),
    );
  }

  /** The partition of a key under this layout's partition count; see `partitionOf` on tags. */
  partitionOf(bucket: string, key: Uint8Array): number {
    return partitionOf(bucket, key, this.layout.partitionCount);
  }

  memberByNumber(number: number): Member | undefined {
    return this.#membersByNumber.get(number);
  }

  memberById(nodeId: string): Member | undefined {
    return this.#membersById.get(nodeId);
  }

  /** One of `machines`; undefined for a number that no member has. */
  machineOf(memberNumber: number): readonly Member[] | undefined {
    return this.#machinesByMember.get(memberNumber);
  }

  /** The members that can confirm what a member knows. The cores of its host were away with it, so they count only if there is nobody else. */
  witnessesOf(memberNumber: number): readonly Member[] {
    const own = this.machineOf(memberNumber);
    return this.layout.members.filter(({ number }) =>
      this.machines.length === 1 ? number !== memberNumber : this.machineOf(number) !== own,
    );
  }

  /** A member had this number and was removed: nobody ever has it again. */
  wasRemoved(number: number): boolean {
    // The first layout of a cluster follows no other: what it leaves out was never there.
    return (
      this.layout.version > 1 &&
      number < nextMemberNumber(this.layout) &&
      this.memberByNumber(number) === undefined
    );
  }

  /** What is known of the end of the node with this number, or of the latest with this id. */
  removalOf(node: number | string): RemovedMember | undefined {
    return this.layout.removed?.findLast(({ number, nodeId }) => number === node || nodeId === node);
  }

  /** By ascending number; none when the layout has no such region. */
  membersIn(region: string): readonly Member[] {
    return this.#membersByRegion.get(region) ?? NO_MEMBERS;
  }

  /** All regions but this one; none when the layout has no such region. */
  otherRegions(region: string): readonly string[] {
    return this.#otherRegions.get(region) ?? NO_REGIONS;
  }

  /**
   * All members that hold the partition, by region, then by preference. Throws `LayoutError` on a partition that does not
   * exist.
   */
  replicaSet(partition: number): readonly number[] {
    return this.#of(partition).holders;
  }

  /**
   * The sets in which a level must be met, each by region. While a partition moves, there are two of them for a time. Partitions that
   * are held alike get the same list, so it can be the key for what follows from their replicas. Throws `LayoutError` as `replicaSet` does.
   */
  levelSets(partition: number): readonly RegionMembers[] {
    return this.#of(partition).levelSets;
  }

  /**
   * Whether these members are enough of the region for LOCAL_QUORUM. While the partition moves, they have to be enough of the
   * former replicas and of the next ones; see `standInFor`.
   */
  hasQuorum(partition: number, region: string, reached: ReadonlySet<number>): boolean {
    const sets = this.levelSets(partition);
    const isReached = (member: number): boolean => reached.has(member);
    return (
      sets.every((set) => !set.has(region)) ||
      sets.every((set) => isMostOf(set.get(standInFor(region, set, isReached)) ?? NO_NUMBERS, isReached))
    );
  }

  /** Whether the member counts for levels of this partition, and may coordinate its operations. */
  isVoter(partition: number, memberNumber: number): boolean {
    return this.#of(partition).voters.includes(memberNumber);
  }

  /** Whether the member is to leave the cluster, and counts for no partition any more. It may still hand data over. */
  isAboutToLeave(memberNumber: number): boolean {
    return this.#aboutToLeave.includes(memberNumber);
  }

  /** Whether the member still copies the partition. It has nothing that the others lack. */
  isNewcomer(partition: number, memberNumber: number): boolean {
    return this.#holdings[partition]?.newcomers.includes(memberNumber) === true;
  }

  /** By region, in the order of `regions`. Throws `LayoutError` on a partition that does not exist. */
  replicaSetByRegion(partition: number): ReadonlyMap<string, readonly number[]> {
    return this.#of(partition).byRegion;
  }

  /** By preference; none when the layout has no such region. Throws `LayoutError` as `replicaSet` does. */
  replicasIn(partition: number, region: string): readonly number[] {
    return this.replicaSetByRegion(partition).get(region) ?? NO_NUMBERS;
  }

  /**
   * Members of a region that may stand in for its replicas of the partition, in that order. Each is on a machine of its own, which
   * has no replica. Another core of its machine takes the place of a member that is not alive.
   */
  fallbacksIn(
    partition: number,
    region: string,
    isAlive: (member: number) => boolean = () => true,
  ): number[] {
    const taken = new Set(this.replicasIn(partition, region).map((number) => this.machineOf(number)));
    const staying = this.membersIn(region)
      .map(({ number }) => number)
      .filter((number) => this.layout.leaving?.includes(number) !== true)
      .filter((number) => isAlive(number))
      .sort((a, b) => tieBreak(partition, a) - tieBreak(partition, b));
    const fallbacks: number[] = [];
    for (const number of staying) {
      if (!taken.has(this.machineOf(number))) fallbacks.push(number);
      taken.add(this.machineOf(number));
    }
    return fallbacks;
  }

  /** Whether this member holds the partition. */
  isReplica(partition: number, memberNumber: number): boolean {
    return this.replicaSet(partition).includes(memberNumber);
  }

  /** Ascending; none for a member that holds nothing or does not exist. */
  partitionsOf(memberNumber: number): readonly number[] {
    return this.#partitionsByMember.get(memberNumber) ?? NO_NUMBERS;
  }

  /** The partitions that both members hold, ascending. They are searched once, and remembered. */
  partitionsSharedBy(member: number, other: number): readonly number[] {
    const known = this.#sharedPartitions.get(member) ?? new Map<number, readonly number[]>();
    this.#sharedPartitions.set(member, known);
    const shared =
      known.get(other) ?? this.partitionsOf(member).filter((partition) => this.isReplica(partition, other));
    known.set(other, shared);
    return shared;
  }

  #of(partition: number): Holding {
    return this.#holdings[partition] ?? this.#refuse(partition);
  }

  #holdingOf(present: readonly number[], move: Move | undefined): Holding {
    const inRegions = (set: readonly number[]): RegionMembers =>
      Map.groupBy(set, (number) => this.#regionOf(number));
    const holders = this.#joined(present, move?.replicas);
    const counted = move?.step === "both" ? [present, move.replicas] : [present];
    return {
      holders,
      byRegion: inRegions(holders),
      levelSets: counted.map(inRegions),
      voters: [...new Set(counted.flat())],
      newcomers: move?.step === "copy" ? holders.filter((number) => !present.includes(number)) : NO_NUMBERS,
    };
  }

  /** Both sets, each member once, region after region. */
  #joined(present: readonly number[], other: readonly number[] = NO_NUMBERS): readonly number[] {
    const more = other.filter((number) => !present.includes(number));
    if (more.length === 0) return present;
    const rank = (number: number): number => this.regions.indexOf(this.#regionOf(number));
    return [...present, ...more].sort((a, b) => rank(a) - rank(b));
  }

  #regionOf(number: number): string {
    const member = this.#membersByNumber.get(number);
    if (member === undefined)
      throw new LayoutError(`a replica set names ${number}, which is no member's number`);
    return member.region;
  }

  #refuse(partition: number): never {
    throw new LayoutError(
      `there is no partition ${partition}: they are 0 to ${this.layout.partitionCount - 1}`,
    );
  }
}

/**
 * The region in which a local level has to be met in one of the two sets of a moving partition. A region that is new to the partition, or
 * leaves it, is missing in one of them. Another one stands in there, or the level would share no replica with the operations that go by that
 * set alone. Any region serves, so it is the first of which a majority is reached.
 */
export function standInFor(
  region: string,
  set: RegionMembers,
  isReached: (member: number) => boolean,
): string {
  if (set.has(region)) return region;
  const others = [...set];
  return (others.find(([, replicas]) => isMostOf(replicas, isReached)) ?? others[0])?.[0] ?? region;
}

function isMostOf(members: readonly number[], isMeant: (member: number) => boolean): boolean {
  return members.filter(isMeant).length > members.length / 2;
}

/** Of layouts that are still in use. */
const views = new WeakMap<Layout, LayoutView>();

/** The view of a layout, which is made once. */
export function viewOf(layout: Layout): LayoutView {
  const view = views.get(layout) ?? new LayoutView(layout);
  views.set(layout, view);
  return view;
}
