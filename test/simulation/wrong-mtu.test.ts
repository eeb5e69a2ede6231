/** One replica gets small frames and no large ones. It counts as alive most of the time, and no write may depend on it. */
import { expect, it } from "vitest";
import { SimulatedCluster } from "../../src/simulator/index.js";

const LARGE = "x".repeat(2_000);

it.each([
  ["another replica relays the writes of other regions", "EACH_QUORUM"],
  ["a node without a copy forwards writes to another replica", "LOCAL_QUORUM"],
] as const)("once a link has fallen silent, %s", (_, level) => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 4, partitions: 1 });
  const { network } = cluster.world;
  const replicas = cluster.replicasOf("k");
  const victim = cluster.node(replicas.find((nodeId) => nodeId.startsWith("eu")) ?? "").member;
  const forwarder = cluster.inRegion("eu").find(({ member }) => !replicas.includes(member.nodeId));
  const remote = replicas.find((nodeId) => nodeId.startsWith("us"));
  const at = (level === "EACH_QUORUM" ? remote : forwarder?.member.nodeId) ?? "";
  // The victim is the first of its region in the layout, and the nearest to all.
  for (const { member } of cluster.nodes) {
    network.setLatency(member.number, victim.number, { baseMs: 0, jitterMs: 0 });
    network.loseLargePackets(member.number, victim.number, 1_400);
  }
  cluster.runFor(4_000);
  const put = (): string => cluster.put(at, "k", LARGE, { consistency: { level }, timeoutMs: 600 }).kind;
  expect(put()).toBe("failed");
  cluster.runFor(5_000);
  for (let round = 0; round < 5; round++) {
    expect(put()).toBe("written");
    cluster.runFor(700);
  }
  cluster.stopAll();
});
