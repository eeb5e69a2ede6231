/**
 * The layouts without members that are dead. They cannot hand their data over, so nothing moves by steps: others take their places at once, and a
 * change that is under way ends.
 */
import { MEMBER_NUMBER_MAX } from "../causality/index.js";
import { nextMemberNumber, successor } from "./build-layout.js";
import type { Layout, Member, Move, StagedChange } from "./layout.js";
import { LayoutError } from "./layout-error.js";
import { hostIdOf, machineKeyOf } from "./machines.js";
import { tieBreak } from "./tie-break.js";

/**
 * The layout after `previous` without one member. Who stays keeps every replica that it has: a partition that the member
 * held gets another node of the region where there is one, and has one replica less where there is none. Throws
 * `LayoutError` when there is no such member, and for the last one of its region that has data: nobody there could take it over.
 */
export function removeMember(previous: Layout, nodeId: string): Layout {
  const leaving = memberNamed(previous, nodeId);
  if (isBystander(previous, leaving)) return withoutBystander(previous, leaving);
  const lost = lostWith(previous, leaving);
  const prepared = withLastCopies(withUsefulFormer(previous, lost), lost);
  const others = withFormerCapacities(prepared.members, prepared.former).filter(
    ({ number, region }) => number !== leaving.number && region === leaving.region,
  );
  const isHeldByOthers = previous.replicaSets.every(
    (set) => !set.includes(leaving.number) || others.some(({ number }) => set.includes(number)),
  );
  if (isHeldByOthers || others.some(({ capacity }) => capacity !== 0))
    return withoutMember(prepared, leaving);
  const heirs = holdersAmong(previous, others);
  if (heirs.length > 0) return withoutMember(withCapacityFor(prepared, heirs), leaving);
  const [waiting] = others.filter((member) => machineKeyOf(member) !== machineKeyOf(leaving));
  const otherWay =
    waiting === undefined
      ? ""
      : ` that has data; to keep the region, first plan "atoll admin layout add ${hostIdOf(waiting.nodeId)}" and apply it`;
  throw new LayoutError(
    `${nodeId} is the last member of region ${leaving.region}${otherWay}; if the region is lost, give it up with "atoll admin layout remove-region ${leaving.region} --lost"`,
  );
}

/** Those that have data. After an abort, they may have no capacity all the same. */
function holdersAmong({ moves = [], replicaSets }: Layout, members: readonly Member[]): readonly Member[] {
  const holders = new Set([...replicaSets.flat(), ...moves.flatMap(({ replicas }) => replicas)]);
  return members.filter(({ number }) => holders.has(number));
}

/** These members will have a capacity of 1 once the removal has restored the former capacities. */
function withCapacityFor(layout: Layout, heirs: readonly Member[]): Layout {
  const { former } = layout;
  const capacities = new Map([
    ...(former?.capacities ?? []),
    ...heirs.map(({ number }) => [number, 1] as const),
  ]);
  return { ...layout, former: { leaving: [], ...former, capacities: [...capacities] } };
}

/**
 * The cores of a dead host are removed in turn, and the first removal ends the change that is under way. So it has to keep what the later
 * ones need of that change. The other cores are counted on only if nobody else in the region has data or capacity, or had capacity
 * before the change.
 */
function lostWith(layout: Layout, gone: Member): readonly Member[] {
  const { former, members } = layout;
  const neighbours = members.filter(({ region }) => region === gone.region);
  const cores = neighbours.filter((member) => machineKeyOf(member) === machineKeyOf(gone));
  const others = neighbours.filter((member) => !cores.includes(member));
  const hasHeir =
    holdersAmong(layout, others).length > 0 ||
    [...others, ...withFormerCapacities(others, former)].some(({ capacity }) => capacity !== 0);
  return hasHeir ? cores : [gone];
}

/** Whether a member holds no replica, and gets none. It may still have to hand over what only it has. */
function isBystander({ isManaged, moves = [], replicaSets }: Layout, { number }: Member): boolean {
  return (
    isManaged === true &&
    replicaSets.every((set) => !set.includes(number)) &&
    moves.every(({ replicas, step }) => step === "leave" || !replicas.includes(number))
  );
}

/** A change that is under way goes on without it. */
function withoutBystander(previous: Layout, gone: Member): Layout {
  const { former, maxMbps, moves } = previous;
  const members = previous.members.filter((member) => member !== gone);
  const next = {
    ...successor(previous, members, previous.replicasPerRegion, true),
    ...plansWithout(previous, gone.number, moves),
  };
  const leaving = previous.leaving?.filter((number) => number !== gone.number) ?? [];
  if (leaving.length === 0 && next.moves === undefined) return next;
  return {
    ...next,
    ...(leaving.length === 0 ? {} : { leaving }),
    ...(former === undefined ? {} : { former }),
    ...(maxMbps === undefined ? {} : { maxMbps }),
  };
}

/** How far the version rises when members are given up. Those who are lost could not make so many layouts. */
export const EPOCH_VERSIONS = 1_000_000;
/** Giving members up skips so many member numbers, because the lost members may have given them to nodes that the others never heard of. */
export const EPOCH_NUMBERS = 256;

/**
 * The layout after members were lost at once: whole regions, half of the cluster, or more. Nobody can outvote so many. So its version
 * is above all that they may have made without the others, and the numbers that they may have given away count as removed. Throws
 * `LayoutError`.
 */
export function giveUpMembers(previous: Layout, nodeIds: readonly string[]): Layout {
  const version = previous.version + EPOCH_VERSIONS;
  const lost = nodeIds.map((nodeId) => memberNamed(previous, nodeId));
  const prepared = withLastCopies(withUsefulFormer(previous, lost), lost);
  const staying = withFormerCapacities(
    previous.members.filter((member) => !lost.includes(member)),
    prepared.former,
  );
  const heirs = staying.every(({ capacity }) => capacity === 0) ? holdersAmong(previous, staying) : [];
  const left = lost.reduce<Layout>(
    (layout, { nodeId }) => withoutMember(layout, memberNamed(layout, nodeId), previous.moves),
    { ...withCapacityFor(prepared, heirs), isManaged: true },
  );
  const next = nextReplicas(previous.moves);
  const replicaSets = left.replicaSets.map((set, partition) =>
    set.length > 0 ? set : (next.get(partition) ?? []).filter((number) => isMember(left, number)),
  );
  if (left.members.every(({ capacity }) => capacity === 0) || replicaSets.some((set) => set.length === 0))
    throw new LayoutError(
      "no member would be left that holds data of every partition: bring a lost node back, or restore a backup into a new cluster",
    );
  const removed = left.removed?.map((removal) =>
    removal.layoutVersion > previous.version ? { ...removal, layoutVersion: version } : removal,
  );
  const usedUpTo = nextMemberNumber(previous) - 1;
  // Once half of all numbers are used, none are skipped any more, so that new members still get one.
  const numbersUsedUpTo = usedUpTo < MEMBER_NUMBER_MAX / 2 ? usedUpTo + EPOCH_NUMBERS : left.numbersUsedUpTo;
  return {
    ...left,
    replicaSets,
    version,
    ...(left.moves === undefined ? {} : { moves: begunAnew(left.moves, version) }),
    ...(numbersUsedUpTo === undefined ? {} : { numbersUsedUpTo }),
    ...(removed === undefined ? {} : { removed }),
  };
}

function isMember({ members }: Layout, number: number): boolean {
  return members.some((member) => member.number === number);
}

/** Those to which each partition moves. Searching the moves for each of 65,536 partitions would take minutes. */
function nextReplicas(moves: Layout["moves"] = []): ReadonlyMap<number, readonly number[]> {
  return new Map(moves.map(({ partition, replicas }) => [partition, replicas]));
}

/**
 * The capacities of before the change that is under way are restored when members are lost. They stay as they are where nobody would
 * have any then, of the region that has lost data or of all: the data was on its way to members that are new.
 */
function withUsefulFormer(layout: Layout, lost: readonly Member[]): Layout {
  const { former, members, replicaSets } = layout;
  if (former === undefined) return layout;
  const holders = new Set(replicaSets.flat());
  const harmed = new Set(lost.filter(({ number }) => holders.has(number)).map(({ region }) => region));
  const staying = withFormerCapacities(
    members.filter((member) => !lost.includes(member)),
    former,
  );
  const able = new Set(staying.filter(({ capacity }) => capacity !== 0).map(({ region }) => region));
  const isRestored = (region: string): boolean => able.size > 0 && (able.has(region) || !harmed.has(region));
  const restored = new Set(members.filter(({ region }) => isRestored(region)).map(({ number }) => number));
  // Who has data by now is not to be emptied by the next plan, and may take the place of who is lost.
  const capacities = former.capacities.filter(
    ([number, capacity]) => restored.has(number) && (capacity !== 0 || !holders.has(number)),
  );
  return { ...layout, former: { ...former, capacities } };
}

/**
 * Where all present replicas of a moving partition are lost, its next or former replicas have the last copies. They keep these until they
 * have handed them over. If no other member could take the place of the lost ones, they get the capacity to do so.
 */
function withLastCopies(layout: Layout, lost: readonly Member[]): Layout {
  const { former, members, moves = [], replicaSets, version } = layout;
  const isLost = (number: number): boolean => lost.some((member) => member.number === number);
  const orphaned = new Set(moves.filter(({ partition }) => replicaSets[partition]?.every(isLost)));
  if (orphaned.size === 0) return layout;
  const keepers = new Set([...orphaned].flatMap(({ replicas }) => replicas));
  const staying = withFormerCapacities(members, former).filter(({ number }) => !isLost(number));
  const able = new Set(staying.filter(({ capacity }) => capacity !== 0).map(({ region }) => region));
  const isNeededIn = (region: string): boolean =>
    able.size === 0 || (!able.has(region) && lost.some((member) => member.region === region));
  const needed = staying.filter(({ number, region }) => keepers.has(number) && isNeededIn(region));
  return {
    ...withCapacityFor(layout, needed),
    moves: moves.map((move) => (orphaned.has(move) ? { ...move, step: "leave", since: version + 1 } : move)),
  };
}

/** Whether the next replicas serve alone, everywhere. Then the change is made, and there is no way back from it. */
export function hasTakenOver({ moves = [] }: Layout): boolean {
  return moves.every(({ step }) => step === "leave");
}

function memberNamed({ members }: Layout, nodeId: string): Member {
  const member = members.find((each) => each.nodeId === nodeId);
  if (member !== undefined) return member;
  throw new LayoutError(
    `${nodeId} is not a member; the members are ${members.map((each) => each.nodeId).join(", ")}`,
  );
}

/** @param moves those that were under way when the first member was lost */
function withoutMember(previous: Layout, leaving: Member, moves = previous.moves): Layout {
  const members = previous.members.filter((member) => member !== leaving);
  const next = successor(previous, members, previous.replicasPerRegion, true);
  if (previous.isManaged !== true) return next;
  const staying = withFormerCapacities(members, previous.former);
  // The change that was under way is aborted.
  const handovers = begunAnew(turnedBack(previous.moves ?? [], next.version), next.version);
  return {
    ...next,
    replicasPerRegion: previous.former?.replicasPerRegion ?? previous.replicasPerRegion,
    members: staying,
    replicaSets: replaced({ replicaSets: previous.replicaSets, moves }, leaving, staying),
    ...plansWithout(previous, leaving.number, handovers),
  };
}

/** What a former replica has handed to a member that is lost counts no more, because an empty one may have taken that member's place. */
function begunAnew(moves: readonly Move[], since: number): Move[] {
  return moves.map((move) => ({ ...move, since }));
}

/**
 * The replica sets with another member in the place of the one that is gone. The host with the fewest copies comes first, because the
 * copies on one host may be a quorum. Then it is one to which the partition moves, because that one may have the data. Otherwise it is the
 * one with the fewest partitions for its capacity, in a zone with the fewest copies. All others keep what they have.
 */
function replaced(
  { moves, replicaSets }: { readonly moves: Layout["moves"]; readonly replicaSets: Layout["replicaSets"] },
  gone: Member,
  members: readonly Member[],
): Layout["replicaSets"] {
  const neighbours = members.filter(({ region }) => region === gone.region);
  const loads = new Map(neighbours.map(({ number }) => [number, 0]));
  for (const number of replicaSets.flat()) loads.set(number, (loads.get(number) ?? 0) + 1);
  const nextSets = nextReplicas(moves);
  return replicaSets.map((set, partition) => {
    if (!set.includes(gone.number)) return set;
    const present = neighbours.filter(({ number }) => set.includes(number));
    const next = nextSets.get(partition) ?? [];
    const cost = ({ capacity = 1, host, number, zone }: Member): number =>
      present.reduce((sum, each) => sum + (each.host === host ? 4 * SHARED_PLACE : 0), 0) +
      (next.length > 0 && !next.includes(number) ? 2 * SHARED_PLACE : 0) +
      present.reduce((sum, each) => sum + (each.zone === zone ? SHARED_PLACE / present.length : 0), 0) +
      (loads.get(number) ?? 0) / capacity;
    const [best] = neighbours
      .filter((member) => member.capacity !== 0 && !present.includes(member))
      .sort((a, b) => cost(a) - cost(b) || tieBreak(partition, a.number) - tieBreak(partition, b.number));
    if (best === undefined) return set.filter((number) => number !== gone.number);
    loads.set(best.number, (loads.get(best.number) ?? 0) + 1);
    return set.map((number) => (number === gone.number ? best.number : number));
  });
}

/** This counts for more than any load, even when it is divided among the 15 other copies that a region can have. */
const SHARED_PLACE = 1e6;

/** Capacities as they were before the change that is under way. What a member still holds, it keeps. */
export function withFormerCapacities(
  members: readonly Member[],
  former: StagedChange | undefined,
): readonly Member[] {
  const capacities = new Map(former?.capacities);
  return members.map((member) => {
    const capacity = capacities.get(member.number);
    return capacity === undefined ? member : { ...member, capacity };
  });
}

/** What stays of a planned change, and of these moves. */
function plansWithout({ staged }: Layout, gone: number, moves: readonly Move[] = []): Partial<Layout> {
  const isOther = (number: number): boolean => number !== gone;
  const left = moves
    .map((move) => ({ ...move, replicas: move.replicas.filter(isOther) }))
    .filter(({ replicas }) => replicas.length > 0);
  const capacities = staged?.capacities.filter(([member]) => isOther(member)) ?? [];
  return {
    isManaged: true,
    ...(staged === undefined
      ? {}
      : { staged: { ...staged, capacities, leaving: staged.leaving.filter(isOther) } }),
    ...(left.length === 0 ? {} : { moves: left }),
  };
}

/** The moves after the next replicas were given up: those that have coordinated writes leave like former ones. */
export function turnedBack(moves: readonly Move[], since: number): Move[] {
  return moves.flatMap((move): Move[] => {
    if (move.step === "copy") return [];
    return [move.step === "both" ? { ...move, step: "leave", since } : move];
  });
}
