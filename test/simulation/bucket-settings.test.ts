/** Settings of buckets on a whole cluster: which of two changes stays. */
import { describe, expect, it } from "vitest";
import type { AccessOutcome } from "../../src/replication/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";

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
