/**
 * What must hold between the parts of a layout. Everything else that reads a layout may rely on it, whether the
 * layout was made here, read from a file, or sent by a node.
 */
import { MEMBER_NUMBER_MAX } from "../causality/index.js";
import { type Layout, type Member, type Move, REMOVED_MAX, type RemovedMember } from "./layout.js";
import { LayoutError } from "./layout-error.js";
import {
  readFields,
  readId,
  readInteger,
  readList,
  readMaxMbps,
  readMember,
  readMove,
  readNumbers,
  readPartitionCount,
  readRemovedMember,
  readReplicasPerRegion,
  readStaged,
} from "./layout-fields.js";

/** Placement compares all pairs of nodes of a region; beyond this it would take minutes. */
const MAX_NODES_PER_REGION = 256;
const MAX_REGIONS = 64;

const LAYOUT_FIELDS: readonly (keyof Layout)[] = [
  "version",
  "clusterId",
  "partitionCount",
  "replicasPerRegion",
  "numbersUsedUpTo",
  "removed",
  "isManaged",
  "staged",
  "leaving",
  "former",
  "maxMbps",
  "members",
  "replicaSets",
  "moves",
];

/**
 * A layout that came from outside, field by field and as a whole, copied. Throws `LayoutError`. Where replicas stand
 * is not judged: another version may place them by other rules; that all of them are there is.
 */
export function readLayout(value: unknown): Layout {
  const fields = readFields(value, "the layout", LAYOUT_FIELDS);
  const listed = readList(fields.get("members"), "members");
  const members = listed.map(readListedMember);
  checkTogether(members);
  if (members.some((member, at) => member.number < (members[at - 1]?.number ?? 0)))
    throw new LayoutError("members must be sorted by ascending number");
  const highest = members.at(-1)?.number ?? 0;
  const usedUpTo = fields.get("numbersUsedUpTo");
  const removed = fields.get("removed");
  const [staged, leaving, moves] = [fields.get("staged"), fields.get("leaving"), fields.get("moves")];
  const [former, maxMbps] = [fields.get("former"), fields.get("maxMbps")];
  const layout: Layout = {
    version: readInteger(fields.get("version"), "version", 1, Number.MAX_SAFE_INTEGER),
    clusterId: readId(fields.get("clusterId"), "clusterId"),
    partitionCount: readPartitionCount(fields.get("partitionCount")),
    replicasPerRegion: readReplicasPerRegion(fields.get("replicasPerRegion")),
    ...(usedUpTo === undefined
      ? {}
      : { numbersUsedUpTo: readInteger(usedUpTo, "numbersUsedUpTo", highest + 1, MEMBER_NUMBER_MAX) }),
    ...(removed === undefined ? {} : { removed: readRemoved(removed, members) }),
    ...(fields.get("isManaged") === true ? { isManaged: true } : {}),
    ...(staged === undefined ? {} : { staged: readStaged(staged, "staged") }),
    ...(leaving === undefined ? {} : { leaving: readNumbers(leaving, "leaving") }),
    ...(former === undefined ? {} : { former: readStaged(former, "former") }),
    ...(maxMbps === undefined ? {} : { maxMbps: readMaxMbps(maxMbps) }),
    members,
    replicaSets: readList(fields.get("replicaSets"), "replicaSets").map((set, partition) =>
      readNumbers(set, `replicaSets[${partition}]`),
    ),
    ...(moves === undefined ? {} : { moves: readMoves(moves) }),
  };
  checkReplicaSets(layout);
  return layout;
}

function readMoves(value: unknown): readonly Move[] {
  const moves = readList(value, "moves").map((move, at) => readMove(move, `moves[${at}]`));
  const isSorted = moves.every((move, at) => at === 0 || (moves[at - 1]?.partition ?? 0) < move.partition);
  if (!isSorted) throw new LayoutError("moves must be sorted by ascending partition");
  return moves;
}

/** Members as a layout lists them: each valid, no two at odds, by ascending number. Throws `LayoutError`. */
export function readMembers(values: readonly unknown[]): readonly Member[] {
  const members = values.map(readListedMember);
  checkTogether(members);
  return members.sort((a, b) => a.number - b.number);
}

function readListedMember(value: unknown, at: number): Member {
  return readMember(value, `members[${at}]`);
}

function checkTogether(members: readonly Member[]): void {
  if (members.length === 0) throw new LayoutError("members must list at least one node");
  checkDistinct(members, "number", (member) => [member.number]);
  checkDistinct(members, "nodeId", (member) => [member.nodeId]);
  checkDistinct(members, "address", (member) => [
    member.clientAddress,
    member.peerAddress,
    member.adminAddress,
  ]);
  const regions = Map.groupBy(members, (member) => member.region);
  if (regions.size > MAX_REGIONS) {
    throw new LayoutError(`members name ${regions.size} regions; at most ${MAX_REGIONS} are supported`);
  }
  for (const [region, nodes] of regions) checkRegion(region, nodes);
}

/** No value twice, be it between two members or within one. */
function checkDistinct(
  members: readonly Member[],
  what: string,
  valuesOf: (member: Member) => readonly (string | number)[],
): void {
  const owners = new Map<string | number, Member>();
  for (const member of members) {
    for (const value of valuesOf(member)) {
      const owner = owners.get(value);
      if (owner === member) throw new LayoutError(`member ${member.nodeId} uses the ${what} ${value} twice`);
      if (owner !== undefined) {
        throw new LayoutError(`members ${owner.nodeId} and ${member.nodeId} have the same ${what}: ${value}`);
      }
      owners.set(value, member);
    }
  }
}

function checkRegion(region: string, nodes: readonly Member[]): void {
  if (nodes.length > MAX_NODES_PER_REGION) {
    throw new LayoutError(
      `region ${region} has ${nodes.length} nodes; at most ${MAX_NODES_PER_REGION} are supported`,
    );
  }
  for (const [host, [first, ...others]] of Map.groupBy(nodes, (member) => member.host)) {
    const stray = others.find((member) => member.zone !== first?.zone);
    if (first !== undefined && stray !== undefined) {
      throw new LayoutError(
        `host ${host} of region ${region} is in zone ${first.zone} for node ${first.nodeId} and in zone ${stray.zone} ` +
          `for node ${stray.nodeId}; a host is in one zone`,
      );
    }
  }
}

function readRemoved(value: unknown, members: readonly Member[]): readonly RemovedMember[] {
  const listed = readList(value, "removed");
  if (listed.length > REMOVED_MAX)
    throw new LayoutError(`removed lists ${listed.length} nodes; at most ${REMOVED_MAX} are supported`);
  const removed = listed.map((each, at) => readRemovedMember(each, `removed[${at}]`));
  const back = removed.find(({ number }) => members.some((member) => member.number === number));
  if (back !== undefined) throw new LayoutError(`removed lists number ${back.number}, which is a member's`);
  return removed;
}

/**
 * One set a partition; in each, region after region, different nodes: as many as the region owes, unless members have joined
 * or moved by command.
 */
function checkReplicaSets(layout: Layout): void {
  const { isManaged, members, moves = [], partitionCount, replicasPerRegion, replicaSets } = layout;
  if (replicaSets.length !== partitionCount) {
    throw new LayoutError(
      `replicaSets must list ${partitionCount} partitions; it lists ${replicaSets.length}`,
    );
  }
  const regionOf = new Map(members.map((member) => [member.number, member.region]));
  const owed = [...Map.groupBy(members, (member) => member.region)]
    .map(([region, nodes]) => ({ region, count: Math.min(replicasPerRegion, nodes.length) }))
    .sort((a, b) => (a.region < b.region ? -1 : 1));
  const expected = owed.flatMap(({ region, count }) => new Array<string>(count).fill(region));
  const rule = `must list ${owed.map(({ region, count }) => `${count} of ${region}`).join(", then ")}`;
  const checkMembers = (path: string, set: readonly number[]): void => {
    const stranger = set.find((number) => !regionOf.has(number));
    if (stranger !== undefined)
      throw new LayoutError(`${path} names ${stranger}, which is no member's number`);
    if (new Set(set).size !== set.length) throw new LayoutError(`${path} names a member twice`);
    const regions = set.map((number) => regionOf.get(number) ?? "");
    const isSorted = regions.every((region, at) => at === 0 || (regions[at - 1] ?? "") <= region);
    if (isManaged && (set.length === 0 || !isSorted))
      throw new LayoutError(`${path} must list members, region after region`);
  };
  for (const { partition, replicas } of moves) {
    if (partition >= partitionCount)
      throw new LayoutError(`moves name partition ${partition}, which is none`);
    checkMembers(`the move of partition ${partition}`, replicas);
  }
  for (const [partition, set] of replicaSets.entries()) {
    const path = `replicaSets[${partition}]`;
    checkMembers(path, set);
    if (isManaged) continue;
    if (set.length !== expected.length || set.some((number, at) => regionOf.get(number) !== expected[at])) {
      throw new LayoutError(`${path} ${rule}`);
    }
  }
}
