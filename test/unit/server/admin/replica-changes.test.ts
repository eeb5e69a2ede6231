/** From where to where a plan moves data. */
import { expect, it } from "vitest";
import { flowsOf } from "../../../../src/server/admin/replica-changes.js";
import { createLayout } from "../../../../src/topology/index.js";
import { members } from "../../topology/clusters.js";

const LAYOUT = {
  ...createLayout({
    clusterId: "test",
    partitionCount: 2,
    members: [...members(4), ...members(2, { region: "us" }, 5)],
  }),
  replicaSets: [
    [1, 2, 5],
    [1, 2, 5],
  ],
};

it.each([
  ["two nodes take the places of two others", ["3 4 5"], ["n1>n3 1", "n2>n4 1"]],
  ["the largest flow is first", ["3 2 6", "1 2 6"], ["n5>n6 2", "n1>n3 1"]],
  ["a region gets a copy, and another one drops one", ["1 5 6"], [">n6 1", "n2> 1"]],
])("sums the flows up: %s", (_what, sets, flows) => {
  const moves = sets.map((set, partition) => ({ partition, replicas: set.split(" ").map(Number) }));
  expect(flowsOf(LAYOUT, moves).map(({ from, partitions, to }) => `${from}>${to} ${partitions}`)).toEqual(
    flows,
  );
});
