/** What a member concludes from the layout that it had and the one that it gets. */
import { describe, expect, it } from "vitest";
import {
  advanceMoves,
  applyChange,
  filledAnew,
  partitionsToDoubt,
  removeMember,
} from "../../../src/topology/index.js";
import { layoutOf, staged } from "./plans.js";

describe("a member that becomes a replica", () => {
  /** The partitions of member 1 move to the one that does not have them, and are in their second step. */
  const both = advanceMoves(applyChange(staged(layoutOf(4), { n1: 0 })), () => true) ?? layoutOf(4);
  const moves = both.moves ?? [];

  function newcomerTo(partition: number): number {
    const present = both.replicaSets[partition] ?? [];
    return [1, 2, 3, 4].find((number) => !present.includes(number)) ?? 0;
  }

  it("may have begun with nothing when its move began, or in any layout that was skipped", () => {
    const newcomers = moves.map(({ partition }) => ({ partition, member: newcomerTo(partition) }));
    const after = advanceMoves(both, () => true) ?? both;
    expect(filledAnew(layoutOf(4), both)).toEqual(newcomers);
    expect(filledAnew(both, after)).toEqual([]);
    expect(filledAnew(both, { ...both, version: both.version + 2 })).toEqual([]);
    expect(filledAnew(both, { ...after, version: after.version + 1 })).toEqual(newcomers);
  });

  it("has begun with nothing if it was a replica before, and is coming now", () => {
    const before = { ...layoutOf(4), replicaSets: advanceMoves(both, () => true)?.replicaSets ?? [] };
    for (const { partition } of moves)
      expect(filledAnew(before, both)).toContainEqual({ partition, member: newcomerTo(partition) });
  });

  it("has lost data if it was a newcomer, and has missed the step in which both sets count", () => {
    const copying = applyChange(staged(layoutOf(4), { n1: 0 }));
    const after = advanceMoves(both, () => true) ?? both;
    const coming = moves.map(({ partition }) => partition).filter((partition) => newcomerTo(partition) === 2);
    expect(coming.length).toBeGreaterThan(0);
    expect(partitionsToDoubt(copying, after, 2, false)).toEqual(coming);
    expect(partitionsToDoubt(copying, both, 2, false)).toEqual([]);
  });

  it("doubts, after a loss of data, the partitions whose levels count in another set", () => {
    const after = advanceMoves(both, () => true) ?? both;
    expect(partitionsToDoubt(both, after, 2, true)).toEqual([]);
    expect(partitionsToDoubt(layoutOf(4), after, 2, true)).toEqual(moves.map(({ partition }) => partition));
  });

  it("has caught up, if its move has gone through all steps", () => {
    const after = advanceMoves(both, () => true) ?? both;
    expect(moves.length).toBeGreaterThan(0);
    for (const { partition } of moves) {
      expect(after.replicaSets[partition]).toContain(newcomerTo(partition));
      expect(partitionsToDoubt(both, after, newcomerTo(partition), false)).toEqual([]);
    }
  });

  it("has not, if it takes the place of the one that was to hand over its data, and died", () => {
    const leaving = advanceMoves(applyChange(staged(layoutOf(4), { n1: 0 }, ["n1"])), () => true) ?? both;
    const after = removeMember(leaving, "n1");
    const [move] = leaving.moves ?? [];
    const partition = move?.partition ?? 0;
    expect(partitionsToDoubt(leaving, after, newcomerTo(partition), false)).toContain(partition);
  });

  it("has not, if it had handed over its data already, and gets the partition back", () => {
    const moved = advanceMoves(both, () => true) ?? both;
    const after = removeMember(moved, "n2");
    const back = moves.filter(({ partition }) => after.replicaSets[partition]?.includes(1));
    expect(back.length).toBeGreaterThan(0);
    for (const { partition } of back) expect(partitionsToDoubt(moved, after, 1, false)).toContain(partition);
  });

  it("has not, if a member that it has never known was removed meanwhile", () => {
    const after = removeMember(both, "n2");
    const unaware = { ...both, members: both.members.filter(({ nodeId }) => nodeId !== "n2") };
    const taken = moves.map(({ partition }) => partition).filter((partition) => newcomerTo(partition) !== 2);
    expect(taken.length).toBeGreaterThan(0);
    for (const partition of taken)
      expect(partitionsToDoubt(unaware, after, newcomerTo(partition), false)).toContain(partition);
  });

  it("has not, if it takes the place of one that was removed meanwhile", () => {
    const taken = moves.filter(({ partition }) => newcomerTo(partition) !== 2);
    expect(taken.length).toBeGreaterThan(0);
    const after = removeMember(both, "n2");
    for (const { partition } of taken) {
      expect(partitionsToDoubt(both, after, newcomerTo(partition), false)).toContain(partition);
      expect(partitionsToDoubt(both, after, 1, false)).toEqual([]);
    }
  });
});
