/** More is sent to a peer at once than the queue of its link takes. All limits are the usual ones. */
import { expect, it, onTestFinished } from "vitest";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { WatchReader } from "./watch-reader.js";

const LARGE = "x".repeat(1_000_000);
const ALL = { consistency: { level: "ALL" } } as const;

/** Three replicas, and eu-4, which holds nothing. */
function healthy(): SimulatedCluster {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 4,
    partitions: 1,
    waiting: ["eu-4"],
  });
  onTestFinished(() => cluster.stopAll());
  cluster.runFor(10_000);
  return cluster;
}

function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

it("answers all of 40 forwarded gets of 1 MB", () => {
  const cluster = healthy();
  cluster.put("eu-1", "k", LARGE, ALL);
  const gets = times(40, () => cluster.begin("eu-4", getOf("k")));
  cluster.runFor(500);
  expect(gets.map(({ outcome }) => outcome?.kind)).toEqual(times(40, () => "read"));
});

it("shows a value of 1 MB to 40 watches within a second", () => {
  const cluster = healthy();
  const readers = times(40, () => new WatchReader(cluster));
  for (const reader of readers) reader.begin("eu-4");
  cluster.put("eu-1", "k", LARGE);
  const startMs = cluster.world.time.nowMs;
  for (const reader of readers) reader.waitFor({ k: LARGE });
  expect(cluster.world.time.nowMs - startMs).toBeLessThan(1_000);
});

it("serves a small read at a quorum beside large writes", () => {
  const cluster = healthy();
  times(40, (at) => cluster.begin("eu-1", putOf(`k${at}`, LARGE), { consistency: { level: "ONE" } }));
  expect(cluster.get("eu-1", "small").kind).toBe("read");
  expect(cluster.counter("eu-1", "messages_dropped")).toBeGreaterThan(0);
});

it("leaves no write in doubt that it could not forward", () => {
  const cluster = healthy();
  const puts = times(60, (at) => cluster.begin("eu-4", putOf(`k${at}`, LARGE)));
  const verdicts = puts.map((put, at) => {
    const outcome = cluster.waitFor(put);
    return outcome.kind === "failed"
      ? `${outcome.reason}, ${cluster.values("eu-1", `k${at}`, ALL).length} values`
      : outcome.kind;
  });
  expect(new Set(verdicts)).toEqual(new Set(["written", "NOT_READY, 0 values"]));
});
