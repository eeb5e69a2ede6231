/** The clock of a replica that needs a full sync lies below every log, so a watch neither begins there nor steps back to it if it can help it. */
import { expect, it, onTestFinished } from "vitest";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { ALL, clusterOf, cutOffUs, fetchPage, fill, LONG_CUT_MS } from "./partial-replicas.js";
import { WatchReader } from "./watch-reader.js";

it("a watch that begins at a node in a full sync shows changes at once, and outlives the sync", () => {
  const cluster = clusterOf(["eu"], 3);
  cluster.put("eu-2", "k", "1", ALL);
  cluster.isolate("eu-1");
  cluster.runFor(6_000);
  fill(cluster, "eu-2");
  cluster.runFor(LONG_CUT_MS);
  cluster.world.network.limitBandwidth("eu", "eu", 20_000);
  cluster.healAll();
  cluster.waitUntil("a page has come", () => cluster.counter("eu-1", "catch_up_rows") > 0);
  const reader = new WatchReader(cluster);
  reader.begin("eu-1");
  expect(cluster.node("eu-1").api.status().catchUp.fullSyncs).toBe(1);
  cluster.put("eu-2", "k", "2");
  reader.waitFor({ k: "2" });
  cluster.runFor(10_000);
  cluster.put("eu-2", "k", "3");
  reader.waitFor({ k: "3" });
});

it("a watch begins in a region that is cut off, although all its replicas are in a full sync", () => {
  const cluster = clusterOf(["eu", "us"], 2);
  cluster.put("us-1", "k", "1", ALL);
  cutOffUs(cluster);
  fill(cluster, "us-1");
  cluster.runFor(LONG_CUT_MS);
  fetchPage(cluster, "eu-1", "eu-2");
  const reader = new WatchReader(cluster);
  reader.begin("eu-1");
  cluster.put("eu-2", "k", "2");
  reader.waitFor({ k: "2" });
  expect(reader.history.get("k")).toEqual(["2"]);
});

/** Returns a current token of a node after a long cut, and deletes "k" there afterwards. */
function tokenBeforeDelete(cluster: SimulatedCluster, nodeId: string): Buffer {
  fill(cluster, nodeId);
  cluster.runFor(LONG_CUT_MS);
  const reader = new WatchReader(cluster);
  reader.begin(nodeId);
  const { token } = reader;
  reader.close();
  cluster.delete(nodeId, "k");
  return token;
}

/** The region eu has begun a full sync that takes over twenty seconds, and a watch goes on there from a token of us. */
function resumedAmidSync(nodesPerRegion: number) {
  const cluster = clusterOf(["eu", "us"], nodesPerRegion);
  cluster.put("us-1", "k", "1", ALL);
  cutOffUs(cluster);
  for (let at = 0; at < 50; at++) cluster.put("us-1", `n${at}`, "x".repeat(4_000));
  const token = tokenBeforeDelete(cluster, "us-1");
  cluster.world.network.limitBandwidth("us", "eu", 10_000);
  cluster.healAll();
  cluster.waitUntil("a page has come", () => cluster.total("catch_up_rows") > 0);
  const reader = new WatchReader(cluster);
  reader.begin("eu-1", token);
  return { cluster, reader, token };
}

it.each([1, 2])(
  "a watch keeps its position while the region fetches it, and ends if that takes long (%i)",
  (nodes) => {
    const { cluster, reader, token } = resumedAmidSync(nodes);
    cluster.waitUntil("the watch ends", () => reader.failure !== undefined, 15_000);
    expect(reader.failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    expect(reader.token).toEqual(token);
    cluster.converge();
    reader.begin("eu-1", reader.token);
    cluster.waitUntil("the delete is shown", () => reader.shown.has("k"), 10_000);
    expect([...reader.history]).toEqual([["k", [undefined]]]);
  },
);

it("a watch that waits for a sync shows the writes of its region once the source is cut off", () => {
  const { cluster, reader } = resumedAmidSync(1);
  cluster.cutRegions("eu", "us");
  cluster.put("eu-1", "k2", "local");
  reader.waitFor({ k2: "local" });
});

it.each([0, 100, 150])(
  "a watch keeps its position at a node that has served for %i ms, and has not heard its peers yet",
  (servedMs) => {
    const cluster = clusterOf(["eu", "us"], 1);
    cluster.put("us-1", "k", "1", ALL);
    cluster.kill(cluster.node("eu-1"));
    const token = tokenBeforeDelete(cluster, "us-1");
    cluster.start(cluster.node("eu-1"));
    cluster.waitUntil("the node serves", () =>
      ["READY", "CATCHING_UP"].includes(cluster.node("eu-1").api.status().state),
    );
    cluster.runFor(servedMs);
    const reader = new WatchReader(cluster);
    reader.begin("eu-1", token);
    cluster.waitUntil("the delete is shown", () => reader.shown.has("k"), 10_000);
    expect(cluster.total("watch_steps_back")).toBe(0);
  },
);

it("a watch goes on from its own token during a long catch-up, after it has shown a row that the catch-up had brought", () => {
  const cluster = clusterOf(["eu", "us"], 1);
  const reader = new WatchReader(cluster);
  reader.begin("eu-1");
  cutOffUs(cluster);
  cluster.put("us-1", "k", "us");
  fill(cluster, "us-1");
  cluster.world.network.limitBandwidth("us", "eu", 2_000);
  cluster.healAll();
  cluster.waitUntil("the row has come", () => cluster.held("eu-1", "k").length > 0);
  cluster.put("eu-1", "k", "eu");
  reader.waitFor({ k: "eu" });
  reader.begin("eu-1", reader.token);
  cluster.put("eu-1", "k2", "local");
  cluster.waitUntil("the local write is shown", () => reader.shown.has("k2"), 3_000);
  expect(cluster.node("eu-1").api.status().catchUp.partitions).toBe(1);
});

it("a watch does not wait for dots whose only source refuses catch-ups", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1, settings: { rowCacheBytes: 0 } });
  onTestFinished(() => cluster.stopAll());
  cluster.isolate("eu-1");
  cluster.runFor(6_000);
  const reader = new WatchReader(cluster);
  reader.begin("ap-1");
  cluster.put("ap-1", "key", "v", { consistency: { level: "QUORUM" } });
  reader.waitFor({ key: "v" });
  const { token } = reader;
  cluster.kill(cluster.node("ap-1"));
  cluster.node("us-1").host.disk.flipBit((key) => key[0] === "r".charCodeAt(0));
  cluster.held("us-1", "key");
  cluster.healAll();
  cluster.runFor(10_000);
  reader.begin("eu-1", token);
  cluster.put("eu-1", "k2", "local");
  cluster.waitUntil("the local write is shown", () => reader.shown.has("k2"), 5_000);
  expect(cluster.held("eu-1", "key")).toEqual([]);
});

it("a watch keeps its position at a node whose first link takes two seconds", () => {
  const cluster = clusterOf(["eu", "us"], 1);
  cluster.kill(cluster.node("eu-1"));
  const token = tokenBeforeDelete(cluster, "us-1");
  cluster.isolate("eu-1");
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(100);
  new WatchReader(cluster).begin("eu-1", token);
  cluster.runFor(2_000);
  expect(cluster.total("watch_steps_back")).toBe(0);
});
