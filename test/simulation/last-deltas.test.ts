/** A node fails when its last deltas have reached only some replicas. Requests at the others must not wait for rounds of anti-entropy. */
import { describe, expect, it, onTestFinished } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { backUp } from "./partial-replicas.js";
import { WatchReader } from "./watch-reader.js";

const US = ["us-1", "us-2", "us-3"];
const SOON_MS = 1_600;

describe.each(["killed", "frozen"])("after a node was %s", (fault) => {
  /** The seed also chooses the moment within a round. */
  function started(seed: number): SimulatedCluster {
    const cluster = SimulatedCluster.ready({ seed, regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
    onTestFinished(() => cluster.stopAll());
    cluster.runFor(6_050 + 650 * seed);
    return cluster;
  }

  function loseDeltas(cluster: SimulatedCluster, from: string, to: readonly string[]): void {
    const numberOf = (nodeId: string): number => cluster.node(nodeId).member.number;
    for (const nodeId of to)
      cluster.messageFaults.disturb(numberOf(from), numberOf(nodeId), { dropDelta: 1 }, 50);
  }

  function failAndExpectSoon(
    cluster: SimulatedCluster,
    nodeId: string,
    request: () => void,
    withinMs = SOON_MS,
  ): void {
    const node = cluster.node(nodeId);
    if (fault === "killed") cluster.kill(node);
    else node.host.pause();
    const startMs = cluster.world.time.nowMs;
    try {
      request();
      expect(cluster.world.time.nowMs - startMs).toBeLessThan(withinMs);
    } finally {
      if (fault === "frozen") node.host.resume();
    }
  }

  describe.each([1, 2, 3])("seed %i", (seed) => {
    it.each(["eu-2", "eu-3", "us-2"])(
      "a retry at %s meets its level, although only eu-2 had the write",
      (nodeId) => {
        const cluster = started(seed);
        const options = { type: "multi", requestId: "ab".repeat(16) } as const;
        loseDeltas(cluster, "eu-1", ["eu-3", ...US]);
        cluster.put("eu-1", "k", "v", options);
        failAndExpectSoon(cluster, "eu-1", () =>
          expect(cluster.put(nodeId, "k", "v", { ...options, isRetry: true }).kind).toBe("written"),
        );
        cluster.runFor(1_000);
        expect(cluster.held(nodeId, "k", "multi")).toEqual(["v"]);
      },
    );

    it("a session reads its write in another region", () => {
      const cluster = started(seed);
      loseDeltas(cluster, "eu-1", US);
      const put = cluster.put("eu-1", "k", "v", { session: new VersionVector() });
      if (put.kind === "failed") throw new Error(put.message);
      failAndExpectSoon(cluster, "eu-1", () =>
        expect(cluster.values("us-1", "k", { session: put.seen })).toEqual(["v"]),
      );
    });

    it("a watch at a neighbour shows the last write", () => {
      const cluster = started(seed);
      const reader = new WatchReader(cluster);
      reader.begin("eu-3");
      loseDeltas(cluster, "eu-1", ["eu-3"]);
      cluster.put("eu-1", "k", "v");
      failAndExpectSoon(cluster, "eu-1", () => reader.waitFor({ k: "v" }));
    });

    it("a backup reads in another region while writes go on", () => {
      const cluster = started(seed);
      for (let atMs = 0; atMs < 12_000; atMs += 200)
        cluster.world.time.schedule(atMs, () => cluster.begin("eu-2", putOf("other", "v")));
      cluster.runFor(4_000);
      loseDeltas(cluster, "eu-1", US);
      cluster.put("eu-1", "k", "v");
      // It waits two seconds for the clock of a frozen replica.
      failAndExpectSoon(cluster, "eu-1", () => expect(backUp(cluster, "us-1", 2_500)).toBe("v v"), 2_500);
    });

    it("a write is acknowledged by a replica that was fetching a gap from that node", () => {
      const cluster = started(seed);
      const [relay = "", , last = ""] = cluster.replicasOf("k").filter((nodeId) => US.includes(nodeId));
      loseDeltas(cluster, relay, [last]);
      for (const key of ["lost", "after"]) {
        cluster.put(relay, key, "v");
        cluster.runFor(55);
      }
      const put = (): void =>
        expect(cluster.put("eu-1", "k", "v", { consistency: { level: "EACH_QUORUM" } }).kind).toBe("written");
      failAndExpectSoon(cluster, relay, put, 2_000);
    });
  });
});

it("a backlog does not come from another region because a neighbour pauses for two seconds", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
  onTestFinished(() => cluster.stopAll());
  const { network } = cluster.world;
  cluster.kill(cluster.node("us-2"));
  cluster.isolate("us-3");
  cluster.runFor(6_000);
  for (let at = 0; at < 300; at++) cluster.put("eu-1", `k${at}`, "x".repeat(50_000));
  cluster.runFor(6_000);
  const line = network.limitBandwidth("eu", "us", 1_000_000);
  network.limitBandwidth("us", "us", 3_000_000);
  cluster.healAll();
  for (const { member } of cluster.inRegion("eu")) cluster.cut("us-3", member.nodeId);
  cluster.waitUntil("the catch-up begins", () => cluster.counter("us-3", "catch_up_sessions") > 0);
  cluster.healAll();
  const { api } = cluster.node("us-3");
  cluster.waitUntil(
    "it has its links",
    () => api.status().peers.filter(({ isAlive }) => isAlive).length === 4,
  );
  cluster.runFor(300);
  const { host } = cluster.node("us-1");
  host.pause();
  cluster.runFor(2_000);
  host.resume();
  cluster.runFor(15_000);
  expect(cluster.counter("us-3", "catch_up_rows")).toBeGreaterThanOrEqual(300);
  expect(line.carriedBytes).toBeLessThan(1_000_000);
});
