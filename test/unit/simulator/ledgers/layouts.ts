/** Layouts for the tests of what the simulator notes about them. */
import { createLayout, type Layout } from "../../../../src/topology/index.js";

/** One region and one partition. The nodes get their numbers in the order of their ids. */
export function layoutOf(version: number, nodeIds: readonly string[]): Layout {
  const members = nodeIds.map((nodeId, at) => ({
    number: at + 1,
    nodeId,
    region: "eu",
    zone: "a",
    host: nodeId,
    clientAddress: `${nodeId}:1000`,
    peerAddress: `${nodeId}:2000`,
    adminAddress: `${nodeId}:3000`,
  }));
  return {
    ...createLayout({ clusterId: "simulated", partitionCount: 1, replicasPerRegion: 3, members }),
    version,
  };
}
