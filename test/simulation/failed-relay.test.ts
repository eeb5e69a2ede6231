/** The replica that relays deltas within another region stands still or stops. */
import { expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

/** Returns another replica of the relay's region, too. */
function withPausedRelay(): [SimulatedCluster, string] {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
  cluster.runFor(4_100);
  const [relay = "", other = ""] = cluster.replicasOf("k").filter((nodeId) => nodeId.startsWith("us"));
  const { host } = cluster.node(relay);
  // Only the first silence of a peer makes the others compare their clocks at once (`last-deltas.test.ts`).
  host.pause();
  cluster.runFor(1_500);
  host.resume();
  cluster.runFor(4_500);
  host.pause();
  return [cluster, other];
}

it.each(["QUORUM", "EACH_QUORUM"] as const)("does not make a write at %s time out", (level) => {
  const [cluster] = withPausedRelay();
  cluster.put("eu-1", "earlier", "v");
  expect(cluster.put("eu-1", "k", "v", { consistency: { level }, timeoutMs: 1_500 })).toMatchObject({
    kind: "written",
  });
});

it("does not make a session time out that goes on in its region", () => {
  const [cluster, other] = withPausedRelay();
  const put = cluster.put("eu-1", "k", "v", { session: new VersionVector() });
  const session = put.kind === "written" ? put.seen : undefined;
  expect(cluster.values(other, "k", { session, timeoutMs: 2_000 })).toEqual(["v"]);
  expect(cluster.counter(other, "operations_forwarded")).toBe(1);
});

it("is not assumed where the line is full: each value crosses it once", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 8 });
  cluster.runFor(4_000);
  const line = cluster.world.network.limitBandwidth("eu", "us", 125_000);
  const options = { consistency: { level: "EACH_QUORUM" }, timeoutMs: 5_000 } as const;
  const puts = ["eu-1", "eu-2"].map((nodeId) =>
    cluster.begin(nodeId, putOf(nodeId, "v".repeat(100_000)), options),
  );
  for (const put of puts) expect(cluster.waitFor(put)).toMatchObject({ kind: "written" });
  cluster.runFor(5_000);
  expect(line.carriedBytes).toBeLessThan(300_000);
});

it("holds up no write if it stops in order, although nobody waits for its region", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 64 });
  cluster.runFor(4_100);
  const keys = Array.from({ length: 100 }, (_, at) => `k${at}`);
  for (const [at, key] of keys.entries())
    cluster.world.time.schedule(3 * at, () => cluster.begin("eu-1", putOf(key, "v")));
  cluster.runFor(100);
  cluster.stop(cluster.node("us-1"));
  cluster.runFor(300);
  for (const nodeId of ["us-2", "us-3"])
    expect(keys.filter((key) => cluster.held(nodeId, key).length === 0)).toEqual([]);
});
