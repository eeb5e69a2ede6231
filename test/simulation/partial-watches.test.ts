/** The clock of a replica in the middle of a full sync lies below every log, so a new watch does not begin there if it can help it. */
import { expect, it } from "vitest";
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
