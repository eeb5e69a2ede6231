/** Which replicas a level waits for, while the partition stays and while it moves. */
import { expect, it } from "vitest";
import type { ConsistencyLevel } from "../../../../src/replication/operations/consistency.js";
import { Levels } from "../../../../src/replication/operations/levels.js";
import {
  advanceMoves,
  applyChange,
  createLayout,
  type Layout,
  LayoutView,
  stageChange,
} from "../../../../src/topology/index.js";
import { member, members } from "../../topology/clusters.js";

const FIVE = createLayout({
  clusterId: "test",
  partitionCount: 1,
  replicasPerRegion: 3,
  members: [...members(4), member(5, { region: "us" })],
});

/** The three replicas of eu are emptied, one by one as they come, in favour of the fourth node. */
function moving(): Layout {
  const [first = 0] = FIVE.replicaSets[0] ?? [];
  return applyChange(stageChange(FIVE, { capacities: new Map([[`n${first}`, 0]]) }));
}

function partsOf(layout: Layout, level: ConsistencyLevel, region = "eu"): unknown {
  const parts = new Levels(
    region,
    () => new LayoutView(layout),
    () => true,
  ).of({ level }, 0);
  if ("kind" in parts) return parts.message;
  return parts.map(({ members: of, count }) => [count, [...of].sort()]);
}

it("waits for the present replicas while the next ones copy", () => {
  const layout = moving();
  const present = [...(layout.replicaSets[0] ?? [])].filter((number) => number !== 5).sort();
  expect(partsOf(layout, "LOCAL_QUORUM")).toEqual([[2, present]]);
});

it("waits for the level among the present replicas and among the next ones, once these have caught up", () => {
  const before = moving();
  const both = advanceMoves(before, () => true) ?? before;
  const [present, next] = [both.replicaSets[0] ?? [], both.moves?.[0]?.replicas ?? []].map((set) =>
    set.filter((number) => number !== 5).sort(),
  );
  expect(next).not.toEqual(present);
  expect(partsOf(both, "LOCAL_QUORUM")).toEqual([
    [2, present],
    [2, next],
  ]);
  expect(partsOf(both, "LOCAL_QUORUM", "us")).toEqual([
    [1, [5]],
    [1, [5]],
  ]);
  const after = advanceMoves(both, () => true) ?? both;
  expect(partsOf(after, "LOCAL_QUORUM")).toEqual([[2, next]]);
});

it("gives the same parts for the same replicas, and those of the present layout", () => {
  let present = new LayoutView(FIVE);
  const levels = new Levels(
    "eu",
    () => present,
    () => true,
  );
  const before = levels.of({ level: "ALL" }, 0);
  expect(levels.of({ level: "ALL" }, 0)).toBe(before);
  present = new LayoutView(advanceMoves(moving(), () => true) ?? FIVE);
  levels.layoutChanged();
  expect(levels.of({ level: "ALL" }, 0)).toHaveLength(2);
});

it("refuses a level that the partition has too few replicas for, and says so", () => {
  expect(partsOf(FIVE, "LOCAL_ONE", "asia")).toBe(
    "options.consistency: consistency LOCAL_ONE needs 1 replicas, and the key has 0 that count for it",
  );
});

it("waits for each number of replicas that it is asked for", () => {
  const levels = new Levels(
    "eu",
    () => new LayoutView(FIVE),
    () => true,
  );
  expect([1, 3].map((replicas) => levels.of({ replicas }, 0))).toMatchObject([
    [{ count: 1 }],
    [{ count: 3 }],
  ]);
});

it("gives the same parts to all partitions that need the same replicas, in whatever order and beside whatever other regions", () => {
  const layout = {
    ...FIVE,
    partitionCount: 2,
    replicaSets: [
      [1, 2, 3],
      [3, 1, 2, 5],
    ],
  };
  const members = FIVE.members.map((member) => (member.number === 5 ? { ...member, region: "us" } : member));
  const view = new LayoutView({ ...layout, members });
  const levels = new Levels(
    "eu",
    () => view,
    () => true,
  );
  expect(levels.of({ level: "LOCAL_QUORUM" }, 1)).toBe(levels.of({ level: "LOCAL_QUORUM" }, 0));
  expect(levels.of({ level: "ALL" }, 1)).not.toEqual(levels.of({ level: "ALL" }, 0));
});
