/** More is sent to a peer at once than the queue of its link takes. All limits are the usual ones. */
import { expect, it, onTestFinished, vi } from "vitest";
import { ReplicaRanges } from "../../src/replication/reads/replica-ranges.js";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { rangeOf, WatchReader } from "./watch-reader.js";

const LARGE = "x".repeat(1_000_000);
const AT_ONE = { consistency: { level: "ONE" }, timeoutMs: 1_000 } as const;
const PAGE = { kind: "range", partition: 0, range: rangeOf("k"), limit: 1, isKeysOnly: false } as const;
const ALL = { consistency: { level: "ALL" } } as const;

/** The fourth node of each region holds nothing. */
function healthy(regions = ["eu"], replicas = 3): SimulatedCluster {
  const waiting = regions.map((region) => `${region}-4`);
  const cluster = SimulatedCluster.ready({ regions, nodesPerRegion: 4, partitions: 1, replicas, waiting });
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

it("leaves no write in doubt that it could not forward, and sends none to another region", () => {
  const cluster = healthy(["eu", "us"]);
  const puts = times(60, (at) => cluster.begin("eu-4", putOf(`k${at}`, LARGE)));
  const verdicts = puts.map((put, at) => {
    const outcome = cluster.waitFor(put);
    return outcome.kind === "failed"
      ? `${outcome.reason}, ${cluster.values("eu-1", `k${at}`, ALL).length} values`
      : outcome.kind;
  });
  expect(new Set(verdicts)).toEqual(new Set(["written", "NOT_READY, 0 values"]));
});

it("serves readers in turn whose answers together are larger than the queue", () => {
  const cluster = healthy(["eu"], 1);
  cluster.put("eu-1", "k", LARGE, ALL);
  cluster.world.network.limitBandwidth("eu", "eu", 50_000_000);
  const endMs = cluster.world.time.nowMs + 2_500;
  const kinds = new Set<string>();
  const read = (): void =>
    cluster.submit(cluster.node("eu-4"), getOf("k"), { ...AT_ONE, timeoutMs: 2_000 }, ({ kind }) => {
      kinds.add(kind);
      if (cluster.world.time.nowMs < endMs) read();
    });
  times(30, read);
  cluster.runFor(4_000);
  expect([...kinds]).toEqual(["read"]);
});

it("does not fill the line with answers whose deadline has passed", () => {
  const cluster = healthy();
  cluster.put("eu-1", "k", LARGE, ALL);
  const line = cluster.world.network.limitBandwidth("eu", "eu", 10_000_000);
  times(100, () => cluster.begin("eu-4", getOf("k"), AT_ONE));
  cluster.runFor(10_000);
  expect(line.carriedBytes).toBeLessThan(30_000_000);
});

it.each([
  ["gets", getOf("k")],
  ["pages", PAGE],
])("answers 40 %s at a quorum that need a value of 1 MB from the only other replica", (_, operation) => {
  const cluster = healthy();
  cluster.messageFaults.disturb(1, 3, { dropDelta: 1 }, 100);
  cluster.put("eu-1", "k", LARGE);
  cluster.kill(cluster.node("eu-1"));
  const reads = times(40, () => cluster.begin("eu-3", operation));
  expect(reads.map((read) => cluster.waitFor(read)).filter(({ kind }) => kind === "failed")).toEqual([]);
});

it("reads a page that has found its link full about once more", () => {
  const cluster = healthy();
  cluster.put("eu-1", "k", LARGE, ALL);
  cluster.kill(cluster.node("eu-1"));
  cluster.world.network.limitBandwidth("eu", "eu", 100_000_000);
  const read = vi.spyOn(ReplicaRanges.prototype, "read");
  onTestFinished(() => read.mockRestore());
  for (const page of times(80, () => cluster.begin("eu-3", PAGE)))
    expect(cluster.waitFor(page).kind).toBe("page");
  // The coordinator reads each page, too.
  expect(read.mock.calls.length).toBeLessThanOrEqual(3 * 80);
});
