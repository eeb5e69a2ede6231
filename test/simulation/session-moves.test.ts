/** A session keeps its write in its token while its coordinator has outdated knowledge of the other replicas. */
import { expect, it, onTestFinished } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import type { Operation } from "../../src/replication/index.js";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { hasAllOf } from "./inspected.js";
import { change, isMoved, moveAndWait, moveUntilCopied } from "./moving.js";

/** Starts a cluster with one partition, in which all replicas have an old value, and a session. */
function begin(options: Parameters<typeof SimulatedCluster.ready>[0]) {
  const cluster = SimulatedCluster.ready({ partitions: 1, ...options });
  onTestFinished(() => cluster.stopAll());
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  let session = new VersionVector();
  const call = (at: string, operation: Operation): string => {
    const outcome = cluster.execute(cluster.node(at), operation, {
      consistency: { level: "LOCAL_ONE" },
      session,
    });
    if (outcome.kind === "failed") return outcome.reason;
    session = outcome.seen ?? session;
    return outcome.kind === "read" ? outcome.values.map(({ data }) => data).join() : outcome.kind;
  };
  const connect = (nodeId: string, others: readonly string[]): void => {
    const numberOf = (id: string): number => cluster.node(id).member.number;
    for (const other of others) cluster.world.network.heal(numberOf(nodeId), numberOf(other));
  };
  return { call, cluster, connect, tokenSize: () => session.size };
}

it("when a replica that had the write gets the partition anew after an abort", () => {
  const { call, cluster, connect } = begin({ regions: ["eu"], nodesPerRegion: 5, waiting: ["eu-4", "eu-5"] });
  const rest = ["eu-2", "eu-3", "eu-5"];
  moveUntilCopied(cluster, "eu-2", { "eu-3": 0, "eu-4": 1 });
  for (const one of ["eu-1", "eu-4"]) for (const other of rest) cluster.cut(one, other);
  expect(call("eu-1", putOf("k", "mine"))).toBe("written");
  cluster.runFor(15_000);
  expect(hasAllOf(cluster, "eu-4", "eu-1")).toBe(true);

  expect(change(cluster, "eu-2", { kind: "abort" })).toMatchObject({ kind: "changed" });
  cluster.isolate("eu-1");
  connect("eu-4", rest);
  cluster.runFor(15_000);
  moveAndWait(cluster, "eu-2", { "eu-3": 0, "eu-4": 1 });
  cluster.runFor(15_000);

  cluster.isolate("eu-4");
  connect("eu-1", rest);
  cluster.runFor(30_000);
  expect(isMoved(cluster)).toBe(true);
  expect(call("eu-1", getOf("k"))).toBe("mine");
  expect(call("eu-4", getOf("k"))).toBe("SESSION_BEHIND");
});

it("when a replica that had the write is emptied and filled again", () => {
  const { call, cluster, connect, tokenSize } = begin({ regions: ["eu", "us", "ap"], nodesPerRegion: 3 });
  const pair = ["eu-1", "us-1"];
  const rest = cluster.nodes.map(({ member }) => member.nodeId).filter((nodeId) => !pair.includes(nodeId));
  for (const one of pair) for (const other of rest) cluster.cut(one, other);
  expect(call("eu-1", putOf("k", "mine"))).toBe("written");
  cluster.runFor(20_000);
  expect(cluster.held("us-1", "k")).toEqual(["mine"]);

  cluster.isolate("eu-1");
  const emptied = cluster.node("us-1");
  cluster.kill(emptied);
  cluster.wipe(emptied);
  cluster.start(emptied);
  connect("us-1", rest);
  cluster.runFor(40_000);

  cluster.isolate("us-1");
  connect("eu-1", rest);
  cluster.runFor(40_000);
  expect(call("eu-1", getOf("k"))).toBe("mine");
  expect(call("us-1", getOf("k"))).toBe("SESSION_BEHIND");

  cluster.healAll();
  cluster.runFor(40_000);
  expect([call("us-1", getOf("k")), tokenSize()]).toEqual(["mine", 0]);
});

it("when the coordinator has missed a new region, and is still storing its layout", () => {
  const waiting = ["us-1", "us-2", "us-3"];
  const { call, cluster, connect } = begin({ regions: ["eu", "us"], nodesPerRegion: 3, waiting });
  cluster.isolate("eu-1");
  cluster.runFor(15_000);
  expect(call("eu-1", putOf("k", "mine"))).toBe("written");
  moveAndWait(cluster, "eu-2", { "us-1": 1, "us-2": 1, "us-3": 1 });
  cluster.runFor(15_000);

  cluster.cutRegions("eu", "us");
  const { api, host } = cluster.node("eu-1");
  const { version } = api.layout;
  host.disk.slowFactor = 200;
  connect("eu-1", ["eu-2", "eu-3"]);
  for (let ms = 0; api.layout.version === version && ms < 30_000; ms += 5) {
    call("eu-1", getOf("k"));
    cluster.runFor(5);
  }
  expect(api.layout.version).toBeGreaterThan(version);
  expect(call("us-1", getOf("k"))).toBe("SESSION_BEHIND");
});

it("but leaves out the writes of a closed actor, even while a replica is away", () => {
  const { call, cluster, tokenSize } = begin({ regions: ["eu"], nodesPerRegion: 3 });
  expect([call("eu-1", putOf("k", "mine")), tokenSize()]).toEqual(["written", 1]);
  cluster.stop(cluster.node("eu-1"));
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(60_000);
  cluster.isolate("eu-3");
  cluster.runFor(15_000);
  expect([call("eu-2", getOf("k")), tokenSize()]).toEqual(["mine", 0]);
});
