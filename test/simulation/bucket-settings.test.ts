/** Settings of buckets on a whole cluster: which of two changes stays. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { AccessOutcome } from "../../src/replication/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const RESET = "";

function setTtl(cluster: SimulatedCluster, nodeId: string, ttl: string): void {
  const outcomes: AccessOutcome[] = [];
  const change = { kind: "alter-bucket", bucket: "b", settings: { ttl } } as const;
  cluster.node(nodeId).api.changeAccess(change, (outcome) => outcomes.push(outcome));
  cluster.waitUntil("an outcome", () => outcomes.length > 0);
  expect(outcomes).toMatchObject([{ kind: "changed" }]);
}

function ttls(cluster: SimulatedCluster): (string | undefined)[] {
  return cluster.nodes.map(({ api }) => api.access?.bucketSettings().get("b")?.ttl);
}

describe("of two changes of a setting on two sides of a cut, the later one stays", () => {
  it.each([
    { before: "1000", earlier: RESET, later: "never", stays: "never" },
    { before: "1000", earlier: "never", later: RESET, stays: undefined },
    { before: RESET, earlier: "1000", later: RESET, stays: undefined },
  ])("%j", ({ before, earlier, later, stays }) => {
    const cluster = SimulatedCluster.ready();
    setTtl(cluster, "us-1", before);
    cluster.isolate("us-1");
    setTtl(cluster, "eu-1", earlier);
    cluster.runFor(5_000);
    setTtl(cluster, "us-1", later);
    cluster.healAll();
    cluster.runFor(10_000);
    expect(ttls(cluster)).toEqual([stays, stays, stays]);
    cluster.stopAll();
  });
});

it.each(["by an operator", "in the configuration"])(
  "a node that starts gives no value a lifetime that was set %s, and lifted in its absence",
  (how) => {
    const isConfigured = how === "in the configuration";
    const defaultTtlsMs = new Map(isConfigured ? [["b", 60_000]] : []);
    const cluster = SimulatedCluster.ready({
      partitions: 1,
      regions: ["eu", "us"],
      settings: { defaultTtlsMs },
    });
    onTestFinished(() => cluster.stopAll());
    if (!isConfigured) setTtl(cluster, "us-1", "60000");
    cluster.stop(cluster.node("eu-1"));
    setTtl(cluster, "us-1", "never");
    cluster.runFor(5_000);
    cluster.start(cluster.node("eu-1"));
    const puts = Array.from({ length: 100 }, (_, at) => {
      cluster.runFor(8);
      return { key: `k${at}`, put: cluster.begin("eu-1", putOf(`k${at}`, "v")) };
    });
    cluster.runFor(61_000);
    const written = puts.filter(({ put }) => put.outcome?.kind === "written");
    expect(written.length).toBeGreaterThan(50);
    expect(written.filter(({ key }) => cluster.values("us-1", key).length === 0)).toEqual([]);
  },
);

it("a node that starts reads at the level that was set in its absence", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu", "us"] });
  onTestFinished(() => cluster.stopAll());
  setTtl(cluster, "us-1", "never");
  cluster.stop(cluster.node("eu-1"));
  cluster.put("us-1", "k", "v");
  const change = { kind: "alter-bucket", bucket: "b", settings: { level: "ALL" } } as const;
  cluster.node("us-1").api.changeAccess(change, () => undefined);
  cluster.runFor(5_000);
  cluster.start(cluster.node("eu-1"));
  cluster.world.time.runUntil(() => cluster.node("eu-1").api.status().state === "READY", 1_000);
  expect(cluster.values("eu-1", "k", { timeoutMs: 5_000 })).toEqual(["v"]);
});
