import { expect, it } from "vitest";
import { SimulatedCluster } from "../../../src/simulator/index.js";

it("a node logs its peers by name, also one that is removed", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  cluster.log.length = 0;
  cluster.kill(cluster.node("eu-3"));
  cluster.put("eu-1", "k", "v");
  cluster.runFor(10_000);
  cluster.node("eu-1").api.removeMember("eu-3", () => undefined);
  cluster.runFor(10_000);
  const peers = cluster.log.flatMap((line) => /"peer":([^,}]*)/.exec(line)?.[1] ?? []);
  expect(new Set(peers)).toEqual(new Set(['"eu-3"']));
  cluster.stopAll();
});
