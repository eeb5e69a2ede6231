/** After a cut, a write or a session that needs the other region waits for the backlog of its own partition, and not for that of all. */
import { expect, it, onTestFinished } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const PARTITIONS = 32;
const ROWS = 40 * PARTITIONS;
const EACH_QUORUM = { consistency: { level: "EACH_QUORUM" } } as const;

/** Returns once eu has begun to fetch what us wrote during a cut. A page has one row, so each partition takes seconds. */
function withBacklog(nodesPerRegion: number): SimulatedCluster {
  const settings = { catchUpPageBytes: 100 };
  const cluster = SimulatedCluster.ready({
    regions: ["eu", "us"],
    nodesPerRegion,
    partitions: PARTITIONS,
    settings,
  });
  onTestFinished(() => cluster.stopAll());
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  const writes = Array.from({ length: ROWS }, (_, at) =>
    cluster.begin("us-1", putOf(`k${at}`, "x".repeat(200))),
  );
  for (const write of writes) cluster.waitFor(write);
  cluster.healAll();
  cluster.waitUntil("rows come", () => cluster.counter("eu-1", "catch_up_rows") > 0);
  return cluster;
}

/** A key of the backlog whose partition no node of eu has begun to fetch. */
function untouchedKey(cluster: SimulatedCluster, nodes: readonly string[]): string {
  const keys = Array.from({ length: ROWS }, (_, at) => `k${at}`);
  const isHere = (key: string): boolean => nodes.some((node) => cluster.held(node, key).length > 0);
  const begun = new Set(keys.filter(isHere).map((key) => cluster.partitionOf(key)));
  const untouched = keys.filter((key) => !begun.has(cluster.partitionOf(key)));
  return untouched.sort((a, b) => cluster.partitionOf(a) - cluster.partitionOf(b)).at(-1) ?? "";
}

/** How long a write at EACH_QUORUM takes, whose partition would be fetched among the last. */
function writeMs(
  nodes: readonly string[],
  prepare?: (cluster: SimulatedCluster, key: string) => void,
): number {
  return withKnobs({ "catch-up-sessions": 2 }, () => {
    const cluster = withBacklog(nodes.length);
    // By then the nodes have shared out the partitions.
    cluster.runFor(4_000);
    const key = untouchedKey(cluster, nodes);
    prepare?.(cluster, key);
    const beganAtMs = cluster.world.time.nowMs;
    const write = cluster.begin("us-1", putOf(key, "new"), EACH_QUORUM);
    expect(cluster.waitFor(write)).toMatchObject({ kind: "written" });
    for (const node of nodes) expect(cluster.counter(node, "catch_up_rows")).toBeLessThan(ROWS / 2);
    cluster.healAll();
    cluster.converge();
    return write.endedAtMs - beganAtMs;
  });
}

it("a write at EACH_QUORUM succeeds long before the other region has its backlog", () => {
  // With pages of the usual size, it would take 2.6 s of virtual time.
  expect(writeMs(["eu-1"])).toBeLessThan(2_300);
});

it("its second replica there gets the partition from the first, which takes much less time than from afar", () => {
  expect(writeMs(["eu-1", "eu-2", "eu-3"])).toBeLessThan(1.5 * writeMs(["eu-1"]));
});

it("a replica that the write waits for does not leave the partition to a neighbour that knows of no such write", () => {
  const cutOffFirstReplica = (cluster: SimulatedCluster, key: string): void => {
    cluster.cut("us-1", cluster.replicasOf(key)[0] ?? "");
  };
  expect(writeMs(["eu-1", "eu-2", "eu-3"], cutOffFirstReplica)).toBeLessThan(4_000);
});

it("the partition that a session from the other region has asked for is there soon afterwards", () => {
  withKnobs({ "catch-up-sessions": 2 }, () => {
    const cluster = withBacklog(1);
    const key = untouchedKey(cluster, ["eu-1"]);
    const written = cluster.put("us-1", key, "new", { session: new VersionVector() });
    const session = written.kind === "written" ? written.seen : undefined;
    expect(cluster.values("eu-1", key, { session })).toEqual(["new"]);
    cluster.runFor(1_000);
    expect(cluster.held("eu-1", key)).toEqual(["new"]);
    expect(cluster.counter("eu-1", "catch_up_rows")).toBeLessThan(ROWS / 2);
  });
});
