/**
 * What a member concludes about replicas when it gets a later layout (rule 25). It may have skipped layouts or forgotten them, and a removal cuts
 * a move short. So it cannot assume that each replica has gone through all steps.
 */
import type { Layout, Member, Move } from "./layout.js";
import { hasSameMembers } from "./layout-steps.js";
import { EPOCH_VERSIONS } from "./remove-member.js";

/**
 * The partitions in which a member has to hear the other replicas before it votes under the next layout. A member that has lost data may have
 * ended its doubt among outdated replicas, so it doubts each partition whose levels count in another set now.
 *
 * @param hasLostData whether the member knows of such a loss. The layouts prove one if a move has passed a step that needed this member.
 */
export function partitionsToDoubt(
  previous: Layout,
  next: Layout,
  number: number,
  hasLostData: boolean,
): number[] {
  const moves = movesByPartition(previous);
  const wasNeeded = (partition: number): boolean => {
    const [before = [], move] = [previous.replicaSets[partition], moves.get(partition)];
    // Nothing moves without the only replica, and no move passes the step `both` without its newcomers.
    if (move === undefined) return hasSameMembers(before, [number]);
    const wasNewcomer = move.step === "copy" && move.replicas.includes(number) && !before.includes(number);
    return wasNewcomer && next.replicaSets[partition]?.includes(number) === true;
  };
  const lost = [...next.replicaSets.keys()].filter((partition) => hasLostData || wasNeeded(partition));
  return [
    ...new Set([...countedAnew(previous, next, number, lost), ...takenOverEarly(previous, next, number)]),
  ];
}

/** Those of the partitions in which a member votes beside others, and whose levels count in a set in which they did not count before. */
function countedAnew(
  previous: Layout,
  next: Layout,
  number: number,
  partitions: readonly number[],
): number[] {
  const [before, after] = [countingSets(previous), countingSets(next)];
  return partitions.filter((partition) => {
    const sets = after(partition);
    const voters = new Set(sets.flat());
    const isNew = (set: readonly number[]): boolean =>
      !before(partition).some((known) => hasSameMembers(known, set));
    return voters.size > 1 && voters.has(number) && sets.some(isNew);
  });
}

function countingSets(layout: Layout): (partition: number) => (readonly number[])[] {
  const moves = movesByPartition(layout);
  return (partition) => {
    const [set = [], move] = [layout.replicaSets[partition], moves.get(partition)];
    return move?.step === "both" ? [set, move.replicas] : [set];
  };
}

/**
 * The partitions of which a member becomes a replica before it has caught up with all that was acknowledged: they were moving to it,
 * or away from it, when another replica was removed as dead, and it takes that one's place. A member that has missed the layouts before
 * such a removal cannot tell which partitions these are, so all count that it has kept.
 */
export function takenOverEarly(previous: Layout, next: Layout, number: number): number[] {
  const { members, moves = [], replicaSets } = previous;
  const isGone = (member: Member): boolean => next.members.every((other) => other.number !== member.number);
  const hasMissed = mayHaveLeftUnawares(previous, next, number);
  // A member may have joined and been removed while this one was away.
  const isAnyRemoved = next.removed?.some(({ layoutVersion }) => layoutVersion > previous.version) === true;
  if (!hasMissed && !isAnyRemoved && !members.some(isGone)) return [];
  const moving = new Set(
    moves.filter(({ replicas }) => replicas.includes(number)).map(({ partition }) => partition),
  );
  return next.replicaSets.flatMap((set, partition) => {
    // The only replica of a partition has nobody to hear.
    if (set.length === 1 || !set.includes(number)) return [];
    const isEarly = replicaSets[partition]?.includes(number) === true ? hasMissed : moving.has(partition);
    return isEarly ? [partition] : [];
  });
}

/** Whether a partition has come back to a member with a removal, and the member has missed layouts before that one. */
function mayHaveLeftUnawares(previous: Layout, { removed = [] }: Layout, number: number): boolean {
  return removed.some(({ layoutVersion, returned }) => {
    const steps = layoutVersion - previous.version;
    return returned?.includes(number) === true && steps > 1 && steps !== EPOCH_VERSIONS;
  });
}

/**
 * The layout of a removal, with a note of the former replicas that get partitions back. One of them may have been away since before
 * these left it, and would take itself for a replica that has counted all along.
 */
export function withReturned({ moves = [], replicaSets }: Layout, next: Layout): Layout {
  const returned = moves.flatMap(({ partition, replicas, step }) => {
    const isBack = (number: number): boolean =>
      next.replicaSets[partition]?.includes(number) === true &&
      replicaSets[partition]?.includes(number) !== true;
    return step === "leave" ? replicas.filter(isBack) : [];
  });
  const { removed = [] } = next;
  const last = removed.at(-1);
  if (returned.length === 0 || last === undefined) return next;
  return {
    ...next,
    removed: removed.with(-1, { ...last, returned: [...new Set(returned)].sort((a, b) => a - b) }),
  };
}

/**
 * The replicas of the next layout that may have begun with nothing since the previous one. These are the new ones. If layouts were skipped, they are
 * also those that were coming or leaving, or are coming now, unless their step is still the same: such a replica may have dropped its copy in between.
 */
export function filledAnew(
  previous: Layout,
  next: Layout,
): { readonly partition: number; readonly member: number }[] {
  const [before, after] = [movesByPartition(previous), movesByPartition(next)];
  return next.replicaSets.flatMap((set, partition) => {
    const [former, move] = [before.get(partition), after.get(partition)];
    const staying =
      next.version === previous.version + 1 || former?.since === move?.since ? former : undefined;
    const isKept = (member: number): boolean =>
      previous.replicaSets[partition]?.includes(member) === true &&
      (set.includes(member) || move?.step === "leave");
    const isNew = (member: number): boolean => !isKept(member) && !staying?.replicas.includes(member);
    const moving = move?.replicas.filter((member) => !set.includes(member)) ?? [];
    return [...set, ...moving].filter(isNew).map((member) => ({ partition, member }));
  });
}

function movesByPartition({ moves }: Layout): Map<number, Move> {
  return new Map(moves?.map((move) => [move.partition, move]));
}
