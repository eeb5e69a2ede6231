/** Tells what a change of the layout comes to, and whether it has come about, for it can also be ended before its time. */
import type { LayoutPlan, LayoutReport } from "../../client/index.js";

/** What a change is to come to. A plan says that, and so does the layout itself while the change is under way. */
export interface LayoutGoal {
  readonly replicasPerRegion: number;
  /** A plan does not tell them. */
  readonly moves?: LayoutReport["moves"];
  readonly members: readonly Pick<LayoutPlan["members"][number], "capacity" | "isLeaving" | "nodeId">[];
}

/** What is not as it was planned, once nothing moves any more; none if the change is complete. */
export function differencesFrom(plan: LayoutGoal, { members, replicasPerRegion }: LayoutReport): string[] {
  const present = new Map(members.map((member) => [member.nodeId, member]));
  const differences = plan.members.flatMap(({ capacity, isLeaving, nodeId }) => {
    const member = present.get(nodeId);
    if (isLeaving) return member === undefined ? [] : [`${nodeId} is still a member`];
    // The change does not depend on a member that was to hold nothing.
    if (member === undefined) return capacity === 0 ? [] : [`${nodeId} is no member any more`];
    return member.capacity === capacity ? [] : [`${nodeId} has capacity ${member.capacity}, not ${capacity}`];
  });
  if (replicasPerRegion !== plan.replicasPerRegion)
    differences.push(`a region has ${replicasPerRegion} copies, not ${plan.replicasPerRegion}`);
  return differences;
}

/** These are numbers of partitions, by node id. */
export type Shares = ReadonlyMap<string, number>;

/** A plan may move partitions and change no setting, as after an abort. Only such a plan needs its shares to show that it was ended. */
export function plannedShares(layout: LayoutReport): Shares {
  const { plan } = layout;
  if (plan === undefined || differencesFrom(plan, layout).length > 0) return new Map();
  return new Map(plan.members.map(({ nodeId, partitions }) => [nodeId, partitions]));
}

/** Tells what the members hold once the moves are done. Until then, a partition counts for its former and for its next replicas. */
export function sharesAfterMoves({ members, moves }: LayoutReport): Shares {
  // A node of an earlier version does not tell who takes part in a move.
  if (moves.length > 0 && moves.every(({ from, to }) => from.length + to.length === 0)) return new Map();
  const shares = new Map(members.map(({ nodeId, partitions }) => [nodeId, partitions]));
  for (const nodeId of moves.flatMap(({ from }) => from)) shares.set(nodeId, (shares.get(nodeId) ?? 0) - 1);
  return shares;
}

/** Names the members that will not have their shares, even once all that is under way is done. */
export function unmovedOf(shares: Shares, layout: LayoutReport): string[] {
  return [...sharesAfterMoves(layout)].flatMap(([nodeId, partitions]) => {
    const due = shares.get(nodeId) ?? partitions;
    return due === partitions ? [] : [`${nodeId} has ${partitions} partitions, not ${due}`];
  });
}

/** What will not be as planned, even once all that is under way is done. Members that are still to leave count as gone. */
export function abandonedOf(plan: LayoutGoal, layout: LayoutReport): string[] {
  return differencesFrom(plan, { ...layout, members: layout.members.filter(({ isLeaving }) => !isLeaving) });
}

/** Whether partitions move, or members wait to leave. */
export function isUnderWay({ members, moving }: LayoutReport): boolean {
  return isMoving(moving) || members.some(({ isLeaving }) => isLeaving);
}

/** Whether any partition is in a step of a move. */
export function isMoving({ both, copy, leave }: LayoutReport["moving"]): boolean {
  return copy + both + leave > 0;
}

/** Whether the node hears half of the members or more, itself included. The others are then too few to begin a move without them. */
export function hearsEnough({ members }: LayoutReport): boolean {
  return 2 * members.filter(({ isAlive }) => isAlive).length >= members.length;
}

/**
 * Whether the plan would leave everything as it is. One that repeats the present settings may still move partitions, as after an abort.
 * During a change nobody can tell, because an abort restores the former settings.
 */
export function hasEmptyPlan(layout: LayoutReport): boolean {
  const { plan } = layout;
  if (plan === undefined || plan.problem !== "" || isUnderWay(layout)) return false;
  return plan.partitionsMoved === 0 && differencesFrom(plan, layout).length === 0;
}
