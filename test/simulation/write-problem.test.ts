/** What a node tells of writes that it cannot take, and of regions that it does not hear. */
import { describe, expect, it } from "vitest";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";

describe("a node that reaches too few replicas for a write at the default level", () => {
  it("says so, stays ready for reads at LOCAL_ONE, and takes writes once they are back", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 4 });
    const node = cluster.node("eu-1");
    cluster.put("eu-1", "k", "v");
    expect(node.api.status()).toMatchObject({ state: "READY", writeProblem: "" });
    cluster.kill(cluster.node("eu-2"));
    cluster.runFor(10_000);
    expect(node.api.status().writeProblem).toBe("");
    cluster.kill(cluster.node("eu-3"));
    cluster.runFor(10_000);
    expect(node.api.status()).toMatchObject({
      state: "READY",
      writeProblem: "4 of 4 partitions have too few replicas for LOCAL_QUORUM; not reached: eu-2, eu-3",
    });
    expect(cluster.execute(node, putOf("k", "w"))).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    const level = { consistency: { level: "LOCAL_ONE" } } as const;
    expect(cluster.execute(node, getOf("k"), level)).toMatchObject({ kind: "read" });
    cluster.start(cluster.node("eu-2"));
    cluster.waitUntil("writes are taken", () => node.api.status().writeProblem === "", 60_000);
    expect(cluster.execute(node, putOf("k", "w"))).toMatchObject({ kind: "written" });
    cluster.stopAll();
  });

  it("says so if that holds only for partitions whose writes it forwards", () => {
    const shape = { regions: ["eu", "us"], nodesPerRegion: 2, replicas: 1, partitions: 4 };
    const cluster = SimulatedCluster.ready(shape);
    const node = cluster.node("eu-1");
    const countRefused = (): number =>
      [..."abcdefghijkl"].filter((key) => cluster.execute(node, putOf(key, "v")).kind === "failed").length;
    cluster.kill(cluster.node("eu-2"));
    cluster.runFor(10_000);
    expect([node.api.status().writeProblem, countRefused()]).toEqual(["", 0]);
    for (const nodeId of ["us-1", "us-2"]) cluster.kill(cluster.node(nodeId));
    cluster.runFor(10_000);
    expect(countRefused()).toBeGreaterThan(0);
    expect(node.api.status().writeProblem).toBe(
      "2 partitions that this node does not hold have too few replicas for LOCAL_QUORUM; not reached: eu-2, us-1, us-2",
    );
    cluster.stopAll();
  });

  it("is passed over by a node that forwards writes, while the other replicas have a quorum", () => {
    const cluster = SimulatedCluster.ready({
      regions: ["eu"],
      nodesPerRegion: 4,
      waiting: ["eu-4"],
      partitions: 1,
    });
    const replicas = ["eu-1", "eu-2", "eu-3"];
    for (const alone of replicas) {
      for (const other of replicas.filter((each) => each !== alone)) cluster.cut(alone, other);
      cluster.runFor(10_000);
      expect(cluster.node("eu-4").api.status().writeProblem).toBe("");
      // Which replica is the nearest changes with the round trips.
      for (let second = 0; second < 10; second++) {
        expect(cluster.put("eu-4", "k", alone)).toMatchObject({ kind: "written" });
        cluster.runFor(1_000);
      }
      cluster.healAll();
      cluster.runFor(10_000);
    }
    cluster.stopAll();
  });

  it("says so when its clock is off", () => {
    const cluster = SimulatedCluster.ready({
      regions: ["eu"],
      nodesPerRegion: 3,
      partitions: 1,
      clockOffsetsMs: { "eu-3": 60_000 },
    });
    cluster.runFor(5_000);
    expect(cluster.node("eu-3").api.status().writeProblem).toMatch(/^this node's clock is 6000\d ms from/);
    expect(cluster.node("eu-1").api.status().writeProblem).toBe("");
    cluster.stopAll();
  });
});

describe("a node whose disk is nearly full", () => {
  it("is no place for values in its region, and stays ready for reads and deletes", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 4 });
    const statusOf = (nodeId: string) => cluster.node(nodeId).api.status();
    cluster.node("eu-2").api.setDiskLow(true);
    cluster.runFor(1_000);
    const writeProblem =
      "4 of 4 partitions take no values, because a disk is nearly full: eu-2; deletes and reads go on";
    for (const nodeId of ["eu-1", "eu-2"])
      expect(statusOf(nodeId)).toMatchObject({ state: "READY", reason: "", writeProblem });
    expect(cluster.execute(cluster.node("eu-1"), putOf("k", "v"))).toMatchObject({ reason: "OVERLOADED" });
    expect(statusOf("us-1").writeProblem).toBe("");
    cluster.node("eu-2").api.setDiskLow(false);
    cluster.waitUntil("values are taken", () => statusOf("eu-1").writeProblem === "", 30_000);
    expect(cluster.execute(cluster.node("eu-1"), putOf("k", "v"))).toMatchObject({ kind: "written" });
    cluster.stopAll();
  });
});

describe("the lag of a region that is cut off", () => {
  it("says for how long nothing was heard", () => {
    const cluster = SimulatedCluster.ready({ partitions: 1 });
    const silentMs = (region: string) =>
      cluster
        .node("eu-1")
        .api.lag()
        .peers.find((peer) => peer.region === region)?.silentMs;
    expect([silentMs("us"), silentMs("ap")]).toEqual([0, 0]);
    cluster.cut("eu-1", "us-1");
    cluster.runFor(60_000);
    expect(silentMs("ap")).toBe(0);
    expect(silentMs("us")).toBeGreaterThan(55_000);
    expect(silentMs("us")).toBeLessThan(65_000);
    cluster.stopAll();
  });
});
