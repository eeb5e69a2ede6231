/** A replica in the middle of a catch-up shows no one moment, so it leaves backups to the others if it can. */
import { expect, it } from "vitest";
import type { Operation } from "../../src/replication/index.js";
import { putOf, type SimulatedCluster } from "../../src/simulator/index.js";
import { ALL, backUp, clusterOf, cutOffUs, fetchPage, fill, LONG_CUT_MS } from "./partial-replicas.js";

/** The first page brings one row of the batch, and the last page the other. */
function withBatchInUs(cutMs: number): SimulatedCluster {
  const cluster = clusterOf(["eu", "us"], 2);
  const batchOf = (value: string) =>
    ({ kind: "batch", writes: [putOf("{t}a", value), putOf("{t}z", value)] }) as Operation;
  cluster.execute(cluster.node("us-1"), batchOf("old"), ALL);
  cutOffUs(cluster);
  cluster.execute(cluster.node("us-1"), batchOf("new"));
  fill(cluster, "us-1");
  cluster.put("us-1", "{t}z", "newer");
  cluster.runFor(cutMs);
  return cluster;
}

it.each([
  ["catch-up", 0],
  ["full sync", LONG_CUT_MS],
])("a replica amid a %s leaves a backup to its neighbour, also after a restart", (_, cutMs) => {
  const cluster = withBatchInUs(cutMs);
  fetchPage(cluster, "eu-1");
  expect([cluster.held("eu-1", "{t}a"), cluster.held("eu-1", "{t}z")]).toEqual([["new"], ["old"]]);
  expect([backUp(cluster, "eu-1"), backUp(cluster, "eu-2")]).toEqual(["NOT_READY", "old old"]);
  cluster.stop(cluster.node("eu-1"));
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(6_000);
  expect(backUp(cluster, "eu-1")).toBe("NOT_READY");
  cluster.healAll();
  cluster.runFor(10_000);
  expect(backUp(cluster, "eu-1")).toBe("new newer");
});

it("a region that is cut off takes a backup at once if all its replicas are amid a catch-up", () => {
  const cluster = withBatchInUs(0);
  fetchPage(cluster, "eu-1", "eu-2");
  expect([backUp(cluster, "eu-1"), backUp(cluster, "eu-2")]).toEqual(["new old", "new old"]);
});

it("a replica knows after a restart that it is partial, although a later catch-up has taken the place of the unfinished one", () => {
  const cluster = withBatchInUs(0);
  fetchPage(cluster, "eu-1");
  for (const value of ["first", "second"]) {
    cluster.stop(cluster.node("eu-1"));
    cluster.runFor(4_000);
    cluster.put("eu-2", "{t}m", value, { consistency: { level: "ONE" } });
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(8_000);
  }
  expect([cluster.held("eu-1", "{t}m"), backUp(cluster, "eu-1")]).toEqual([["second"], "NOT_READY"]);
  cluster.healAll();
  cluster.runFor(10_000);
  expect(cluster.node("eu-1").host.disk.flipBit((key) => key.includes("fetched/"))).toBeUndefined();
});
