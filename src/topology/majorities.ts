/** How many of the replicas of a partition a step of its move needs (rule 25). Each region counts by itself, and so do all together. */
import type { LayoutView } from "./layout-view.js";

type Test = (member: number) => boolean;

/** So many of these that no majority is without one of them. */
export function blockingCount(members: number): number {
  return members - majorityOf(members) + 1;
}

export function majorityOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** The members in each region, and all together. */
export function groupsOf(view: LayoutView, members: readonly number[]): readonly (readonly number[])[] {
  const byRegion = Map.groupBy(members, (member) => view.memberByNumber(member)?.region ?? "");
  return [members, ...byRegion.values()];
}

/** Whether so many of these have something that no majority of them lacks it. */
export function isMajority(view: LayoutView, of: readonly number[], hasIt: Test): boolean {
  return groupsOf(view, of).every((members) => members.filter(hasIt).length >= majorityOf(members.length));
}

/** Whether so many of these are meant that each majority has one of them. */
export function meetsMajority(view: LayoutView, of: readonly number[], isMeant: Test): boolean {
  return groupsOf(view, of).every(
    (members) => members.filter(isMeant).length >= blockingCount(members.length),
  );
}
