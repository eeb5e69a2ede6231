/**
 * The layouts by which a cluster grows, shrinks and moves, each made out of the one before. An operator plans a change and
 * applies it. Then each partition that gets other replicas goes through the steps of its move by itself.
 */
import { nextMemberNumber, removedBy } from "./build-layout.js";
import { readMembers } from "./check-layout.js";
import type { Layout, Member, Move, StagedChange } from "./layout.js";
import { LayoutError } from "./layout-error.js";
import { readCapacity, readMaxMbps, readReplicasPerRegion } from "./layout-fields.js";
import { hostIdOf } from "./machines.js";
import { placeReplicas } from "./placement.js";
import { hasTakenOver, turnedBack, withFormerCapacities } from "./remove-member.js";

/** A node as it introduces itself. */
export type Newcomer = Omit<Member, "number" | "capacity">;

/** What an operator plans, by node id. */
export interface LayoutEdit {
  readonly replicasPerRegion?: number;
  readonly capacities?: ReadonlyMap<string, number>;
  /** Nodes that are to leave the cluster. */
  readonly leaving?: readonly string[];
}

/** What the staged change comes to. */
interface LayoutPlan {
  /** As they will be. */
  readonly members: readonly Member[];
  readonly replicasPerRegion: number;
  /** The partitions that get other replicas. */
  readonly moves: readonly Pick<Move, "partition" | "replicas">[];
}

/** A free id, as a cluster of its own would name its nodes. The node `eu-1-core-2` also takes `eu-1`, which is the name of its host. */
function freeNodeId({ members, removed = [] }: Layout, region: string): string {
  const ids = [...members, ...removed].map(({ nodeId }) => nodeId);
  const taken = new Set([...ids, ...ids.map(hostIdOf)]);
  for (let count = 1; ; count++) if (!taken.has(`${region}-${count}`)) return `${region}-${count}`;
}

/** The newcomer is a member, and holds nothing yet. Without an id, it gets one. A member that comes back with other addresses keeps its number. */
export function withMember(previous: Layout, newcomer: Newcomer, number: number | undefined): Layout {
  const nodeId = newcomer.nodeId === "" ? freeNodeId(previous, newcomer.region) : newcomer.nodeId;
  const known = previous.members.find((member) => member.nodeId === nodeId);
  const isNobodys = previous.members.every((member) => member.number !== number);
  if (number !== undefined && (known === undefined || isNobodys))
    throw new LayoutError(`${nodeId} is no member any more; start it with an empty data folder`);
  if (known !== undefined && known.number !== number)
    throw new LayoutError(
      `${nodeId} is a member already, and alive; give a new node another id and an empty data folder, or stop that member first`,
    );
  if (known !== undefined && known.region !== newcomer.region)
    throw new LayoutError(`${nodeId} is a member of region ${known.region}, and not of ${newcomer.region}`);
  if (known === undefined) refuseAmbiguous(previous, nodeId);
  const resident = previous.members.find(
    (each) => each !== known && each.peerAddress === newcomer.peerAddress,
  );
  if (resident !== undefined && known !== undefined && hostIdOf(resident.nodeId) === hostIdOf(nodeId))
    throw new LayoutError(
      `the new address ${newcomer.peerAddress} of ${nodeId} is the former one of ${resident.nodeId}; give the host its former ports, or ports that none of its cores had`,
    );
  if (resident !== undefined && known !== undefined)
    throw new LayoutError(
      `this node is ${nodeId}, by its data folder or its --node, and the address ${newcomer.peerAddress} is that of ${resident.nodeId}; start each of the two with its own folder and ports`,
    );
  if (resident !== undefined)
    throw new LayoutError(
      `the member ${resident.nodeId} has the address ${newcomer.peerAddress}; to take its place, start with --node ${resident.nodeId} on an empty data folder. Otherwise use other ports, or remove that member first`,
    );
  const member =
    known === undefined
      ? { ...newcomer, nodeId, number: nextMemberNumber(previous), capacity: 0 }
      : { ...known, ...newcomer };
  const others = previous.members.filter((each) => each !== known);
  return following(previous, { members: readMembers([...others, member]) });
}

/** Operators name a single node and a host with cores in the same way, so no name may stand for both. */
function refuseAmbiguous({ members }: Layout, nodeId: string): void {
  const host = hostIdOf(nodeId);
  const ids = members.map((member) => member.nodeId);
  if (ids.includes(host))
    throw new LayoutError(
      `${host} is a member already, and has no cores; give this host another name (--node)`,
    );
  const cores = ids.filter((id) => hostIdOf(id) === nodeId).length;
  if (cores > 0)
    throw new LayoutError(
      `${nodeId} is the name of a host with cores; to take its place, start with --cores ${cores} on an empty data folder. Otherwise give this node another name (--node)`,
    );
}

/** Whether a node that comes back hears by this refusal of `withMember` that it was removed. */
export function tellsOfRemoval(message: string): boolean {
  return message.includes(" is no member any more; ");
}

/** Adds to the planned change. Throws `LayoutError` for an unknown node. */
export function stageChange(previous: Layout, edit: LayoutEdit): Layout {
  const numberOf = (nodeId: string): number => {
    const member = previous.members.find((each) => each.nodeId === nodeId);
    if (member !== undefined) return member.number;
    throw new LayoutError(
      `${nodeId} is not a member; the members are ${previous.members.map((each) => each.nodeId).join(", ")}`,
    );
  };
  const capacities = new Map(previous.staged?.capacities);
  const leaving = new Set(previous.staged?.leaving);
  for (const [nodeId, capacity] of edit.capacities ?? []) {
    capacities.set(numberOf(nodeId), readCapacity(capacity, "the capacity"));
    leaving.delete(numberOf(nodeId));
  }
  for (const nodeId of edit.leaving ?? []) {
    capacities.set(numberOf(nodeId), 0);
    leaving.add(numberOf(nodeId));
  }
  const replicas = edit.replicasPerRegion ?? previous.staged?.replicasPerRegion;
  const staged: StagedChange = {
    ...(replicas === undefined ? {} : { replicasPerRegion: readReplicasPerRegion(replicas) }),
    capacities: [...capacities].sort(([a], [b]) => a - b),
    leaving: [...leaving].sort((a, b) => a - b),
  };
  return following(previous, { staged });
}

/** Forgets the planned change. */
export function unstageChange(previous: Layout): Layout {
  if (previous.staged === undefined) throw new LayoutError("nothing is planned");
  return following(previous, { staged: undefined });
}

/**
 * What was made of layouts that are still in use. To place 65,536 partitions takes more than a second, and operators look at a plan
 * often.
 */
const plans = new WeakMap<Layout, LayoutPlan>();

/** What the planned change would do. Throws `LayoutError` if nothing is planned, or if nobody would hold the data. */
export function planOf(layout: Layout): LayoutPlan {
  const plan = plans.get(layout) ?? planAnew(layout);
  plans.set(layout, plan);
  return plan;
}

function planAnew({ members, partitionCount, replicaSets, replicasPerRegion, staged }: Layout): LayoutPlan {
  if (staged === undefined) throw new LayoutError("nothing is planned");
  const capacities = new Map(staged.capacities);
  const next = members.map((member) => {
    const capacity = capacities.get(member.number);
    return capacity === undefined ? member : { ...member, capacity };
  });
  if (next.every(({ capacity }) => capacity === 0)) {
    const leaving = members
      .filter(({ number }) => staged.leaving.includes(number))
      .map(({ nodeId }) => nodeId);
    const named = leaving.length === 0 ? "" : ` (planned to leave: ${leaving.join(", ")})`;
    throw new LayoutError(
      `no member would be left to hold the data${named}; change the plan, or forget it with: atoll admin layout revert`,
    );
  }
  const replicas = staged.replicasPerRegion ?? replicasPerRegion;
  const placed = placeReplicas({
    members: next,
    partitionCount,
    replicasPerRegion: replicas,
    previous: replicaSets,
    isPinned: false,
  });
  const moves = placed.flatMap((set, partition) =>
    hasSameMembers(set, replicaSets[partition] ?? []) ? [] : [{ partition, replicas: set }],
  );
  return { members: next, replicasPerRegion: replicas, moves };
}

/**
 * Begins the planned change. Members that are to leave do so with a layout of their own, also where nothing moves. Throws
 * `LayoutError` while another change is under way.
 *
 * @param maxMbps see `Layout.maxMbps`
 */
export function applyChange(previous: Layout, maxMbps?: number): Layout {
  if (previous.moves !== undefined)
    throw new LayoutError(
      `${previous.moves.length} partitions are still moving; wait for them ("atoll admin layout wait"), or abort that change first`,
    );
  const { members, moves, replicasPerRegion } = planOf(previous);
  const before = new Map(previous.members.map(({ capacity = 1, number }) => [number, capacity]));
  const changed = members.filter(({ capacity = 1, number }) => before.get(number) !== capacity);
  const leaving = new Set([...(previous.leaving ?? []), ...(previous.staged?.leaving ?? [])]);
  const next = following(previous, {
    members,
    replicasPerRegion,
    leaving: members.flatMap(({ capacity, number }) =>
      capacity === 0 && leaving.has(number) ? [number] : [],
    ),
    staged: undefined,
    former: {
      ...(replicasPerRegion === previous.replicasPerRegion
        ? {}
        : { replicasPerRegion: previous.replicasPerRegion }),
      capacities: changed.map(({ number }) => [number, before.get(number) ?? 1] as const),
      leaving: [],
    },
    maxMbps: maxMbps === undefined ? undefined : readMaxMbps(maxMbps),
    moves: moves.map((move) => ({ ...move, step: "copy", since: previous.version + 1 })),
  });
  return next.leaving === undefined ? settled(next) : next;
}

/** Lets the members go that are to leave, where nothing moves. Undefined: there is none, or something moves. */
export function letGo(previous: Layout): Layout | undefined {
  if (previous.moves !== undefined || previous.leaving === undefined) return undefined;
  return settled(following(previous, {}));
}

/**
 * Ends the change that is under way. Partitions whose next replicas have taken over stay with these; the others stay where
 * they are. Next replicas that counted already hand over what only they have.
 */
export function abortChange(previous: Layout): Layout {
  const { leaving, members, moves = [] } = previous;
  const former = hasTakenOver(previous) ? undefined : previous.former;
  if (moves.length === 0 && leaving === undefined) throw new LayoutError("no partition is moving");
  return settled(
    following(previous, {
      members: withFormerCapacities(members, former),
      replicasPerRegion: former?.replicasPerRegion ?? previous.replicasPerRegion,
      leaving: undefined,
      moves: turnedBack(moves, previous.version + 1),
    }),
  );
}

/** Brings each partition that is ready to the next step of its move. Undefined if none is. */
export function advanceMoves(previous: Layout, isReady: (move: Move) => boolean): Layout | undefined {
  const { moves = [], replicaSets } = previous;
  const ready = new Set(moves.filter(isReady));
  if (ready.size === 0) return undefined;
  const sets = [...replicaSets];
  const since = previous.version + 1;
  const next = moves.flatMap((move): Move[] => {
    if (!ready.has(move)) return [move];
    const { partition, replicas, step } = move;
    if (step === "copy") return [{ ...move, step: "both", since }];
    if (step === "leave") return [];
    const former = sets[partition] ?? [];
    sets[partition] = replicas;
    return [{ partition, step: "leave", since, replicas: former }];
  });
  return settled(following(previous, { replicaSets: sets, moves: next }));
}

type Changes = { readonly [Key in keyof Layout]?: Layout[Key] | undefined };

/** The next layout. Empty lists are left out, so that equal layouts are equal bytes. */
function following(previous: Layout, changes: Changes): Layout {
  const next = { ...previous, ...changes, isManaged: true as const, version: previous.version + 1 };
  const { former, leaving, maxMbps, moves, numbersUsedUpTo = 0, staged, ...rest } = next;
  // A new member may have the highest number again.
  const isHighestGone = rest.members?.every(({ number }) => number < numbersUsedUpTo) === true;
  return {
    ...rest,
    ...(isHighestGone ? { numbersUsedUpTo } : {}),
    ...(staged === undefined ? {} : { staged }),
    ...(leaving === undefined || leaving.length === 0 ? {} : { leaving }),
    ...(former === undefined ? {} : { former }),
    ...(maxMbps === undefined ? {} : { maxMbps }),
    ...(moves === undefined || moves.length === 0 ? {} : { moves }),
  } as Layout;
}

/** Once nothing moves any more, the members that are to leave are gone, and so is what held for the change alone. */
function settled(layout: Layout): Layout {
  if (layout.moves !== undefined) return layout;
  const { former: _, leaving = [], maxMbps: __, ...rest } = layout;
  if (leaving.length === 0) return rest;
  const members = layout.members.filter(({ number }) => !leaving.includes(number));
  const usedUpTo = nextMemberNumber(layout) - 1;
  const isHighestGone = members.every(({ number }) => number < usedUpTo);
  return {
    ...rest,
    ...(isHighestGone ? { numbersUsedUpTo: usedUpTo } : {}),
    removed: removedBy(layout, members, layout.version),
    members,
  };
}

export function hasSameMembers(one: readonly number[], other: readonly number[]): boolean {
  return one.length === other.length && one.every((number) => other.includes(number));
}
