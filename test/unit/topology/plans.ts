/** Layouts of one region, and plans to change them. */
import { createLayout, type Layout, stageChange } from "../../../src/topology/index.js";
import { members } from "./clusters.js";

export function layoutOf(count: number, replicasPerRegion = 3, partitionCount = 16): Layout {
  return createLayout({
    clusterId: "test",
    partitionCount,
    replicasPerRegion,
    members: members(count),
  });
}

export function staged(
  layout: Layout,
  capacities: Readonly<Record<string, number>>,
  leaving?: string[],
): Layout {
  return stageChange(layout, {
    capacities: new Map(Object.entries(capacities)),
    ...(leaving === undefined ? {} : { leaving }),
  });
}
