/** Without whom the moves of partitions do not go on. Operators see it; no decision depends on it. */
import type { Move } from "./layout.js";
import type { LayoutView } from "./layout-view.js";
import { blockingCount, groupsOf, majorityOf } from "./majorities.js";

type Test = (member: number) => boolean;

/** The members that are away, and that the present steps wait for. */
export function awaitedMembers(view: LayoutView, isHere: Test): ReadonlySet<number> {
  const { leaving = [], members, moves = [] } = view.layout;
  const away = new Set(members.map(({ number }) => number).filter((number) => !isHere(number)));
  if (away.size === 0) return away;
  // Members leave last, and say before that they keep nothing for others.
  const isLast = moves.length === 0 || moves.some(({ step }) => step === "leave");
  const awaited = [...(isLast ? leaving : []), ...moves.flatMap((move) => awaitedBy(view, move, isHere))];
  // Each step is a change of the layout, and needs the votes of a majority.
  if (moves.length > 0 && members.length - away.size < majorityOf(members.length)) return away;
  return new Set(awaited.filter((member) => away.has(member)));
}

function awaitedBy(view: LayoutView, { partition, replicas, step }: Move, isHere: Test): readonly number[] {
  const present = view.layout.replicaSets[partition] ?? [];
  // Next replicas copy the data. In the last step, these are the former ones, which hand over what only they have.
  const others = replicas.filter((member) => !present.includes(member));
  if (step === "leave") return others;
  const isThere = (member: number): boolean => isHere(member) || others.includes(member);
  // After a removal, half of an even set may have to hear the other half.
  const needed = step === "both" && view.layout.removed !== undefined ? majorityOf : blockingCount;
  return [
    ...others,
    ...groupsOf(view, present)
      .filter((group) => group.filter(isHere).length < needed(group.length))
      .flat(),
    ...groupsOf(view, replicas)
      .filter((group) => group.filter(isThere).length < majorityOf(group.length))
      .flat(),
  ];
}
