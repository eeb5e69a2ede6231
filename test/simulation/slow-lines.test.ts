/** Work between regions comes to an end on a slow line, and does not send its bytes many times. */
import { describe, expect, it, onTestFinished } from "vitest";
import { rowKeysOfBucket } from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { WatchHandle } from "../../src/replication/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const LOCAL_QUORUM = { consistency: { level: "LOCAL_QUORUM" } } as const;
const US = ["us-1", "us-2", "us-3"];
const BYTES_OF_KILOBIT = 125;
const WITHIN_MS = 600_000;
const NOTHING = Buffer.alloc(0);

function twoRegions(partitions: number, waiting: readonly string[] = []): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions, waiting });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

/** Returns the line from eu to us. */
function slowDown({ world }: SimulatedCluster, kilobits: number): { readonly carriedBytes: number } {
  world.network.limitBandwidth("us", "eu", kilobits * BYTES_OF_KILOBIT);
  return world.network.limitBandwidth("eu", "us", kilobits * BYTES_OF_KILOBIT);
}

/** Returns the keys. */
function fill(cluster: SimulatedCluster, count: number, valueBytes: number): string[] {
  const keys = Array.from({ length: count }, (_, at) => `k${at}`);
  for (const key of keys) cluster.put("eu-1", key, "x".repeat(valueBytes), LOCAL_QUORUM);
  return keys;
}

/** The operator does not wait for the answer, which may be that the members are still voting. */
function addUs(cluster: SimulatedCluster): void {
  const { api } = cluster.node("eu-1");
  const edit = { capacities: new Map(US.map((nodeId) => [nodeId, 1])) };
  api.changeLayout({ kind: "stage", edit }, () =>
    api.changeLayout({ kind: "apply", version: undefined }, () => undefined),
  );
  const isAdded = ({ api: { layout } }: SimulatedCluster["nodes"][number]): boolean =>
    layout.moves === undefined && layout.replicaSets.every(({ length }) => length === 6);
  cluster.waitUntil("the region is added", () => cluster.nodes.every(isAdded), WITHIN_MS);
}

it("members agree on layouts that take longer to cross the line than a ballot usually waits", () => {
  const cluster = twoRegions(16, US);
  const line = slowDown(cluster, 64);
  addUs(cluster);
  expect(line.carriedBytes).toBeLessThan(1_000_000);
});

it("a new region gets its data about once, although each page takes seconds", () => {
  const cluster = twoRegions(16, US);
  fill(cluster, 100, 50_000);
  const line = slowDown(cluster, 512);
  addUs(cluster);
  expect(line.carriedBytes / (100 * 50_000)).toBeLessThan(1.5);
});

describe("a long backlog", () => {
  const [ROWS, ROW_BYTES] = [600, 20_000];

  /** Returns how many times the rows had crossed the line when these nodes had all of them. */
  function crossings(cluster: SimulatedCluster, nodeIds: readonly string[], heal: () => void): number {
    cluster.cutRegions("eu", "us");
    cluster.runFor(6_000);
    const left = fill(cluster, ROWS, ROW_BYTES);
    const line = slowDown(cluster, 4_000);
    heal();
    const isThere = (key: string): boolean => nodeIds.every((nodeId) => cluster.held(nodeId, key).length > 0);
    const hasArrived = (): boolean => {
      while (left.length > 0 && isThere(left.at(-1) ?? "")) left.pop();
      return left.length === 0;
    };
    cluster.waitUntil("the backlog has arrived", hasArrived, 120_000);
    return line.carriedBytes / (ROWS * ROW_BYTES);
  }

  it("is shared by the replicas of a region, which pass it on to each other", () => {
    const cluster = twoRegions(256);
    expect(crossings(cluster, US, () => cluster.healAll())).toBeLessThan(2);
  });

  describe("is not taken for damage while replicas with equal clocks have different parts of it", () => {
    const BACKLOG = 1_500;

    /** us-1 has no link to the other region. */
    function healing(): SimulatedCluster {
      const settings = { catchUpBytesPerSecond: 20_000, auditIntervalMs: 1_000 };
      const cluster = SimulatedCluster.ready({
        regions: ["eu", "us"],
        nodesPerRegion: 3,
        partitions: 1,
        settings,
      });
      onTestFinished(() => cluster.stopAll());
      cluster.cutRegions("eu", "us");
      cluster.runFor(6_000);
      fill(cluster, BACKLOG, 1);
      cluster.healAll();
      for (const source of ["eu-1", "eu-2", "eu-3"]) cluster.cut("us-1", source);
      return cluster;
    }

    function expectNoDamage(cluster: SimulatedCluster): void {
      expect(cluster.counter("us-1", "audit_rounds")).toBeGreaterThan(2);
      for (const counter of ["audit_mismatches", "rows_repaired"] as const)
        expect(US.map((nodeId) => cluster.counter(nodeId, counter))).toEqual([0, 0, 0]);
    }

    it("until it has arrived", () => {
      const cluster = healing();
      cluster.waitUntil("it has arrived", () => cluster.counter("us-1", "catch_up_rows") >= BACKLOG, 120_000);
      expectNoDamage(cluster);
    });

    it("during a second cut", () => {
      const cluster = healing();
      const fetched = (): number[] =>
        ["us-2", "us-3"].map((nodeId) => cluster.counter(nodeId, "catch_up_rows"));
      cluster.waitUntil("two pages have arrived", () => Math.min(...fetched()) >= 512, 120_000);
      cluster.cutRegions("eu", "us");
      cluster.runFor(30_000);
      expect(Math.max(...fetched())).toBeLessThan(BACKLOG);
      expectNoDamage(cluster);
    });
  });

  it("does not wait for a replica that stays cut off from its sources", () => {
    const cluster = twoRegions(64);
    const heal = (): void => {
      cluster.healAll();
      for (const source of ["eu-1", "eu-2", "eu-3"]) cluster.cut("us-1", source);
    };
    expect(crossings(cluster, US, heal)).toBeLessThan(2.5);
  });

  it("does not wait for that replica while new writes keep the others busy", () => {
    const cluster = twoRegions(64);
    cluster.cutRegions("eu", "us");
    cluster.runFor(6_000);
    let left = fill(cluster, 150, 10_000);
    slowDown(cluster, 1_000);
    cluster.healAll();
    for (const source of ["eu-1", "eu-2", "eu-3"]) cluster.cut("us-1", source);
    // They take four fifths of the line.
    for (let written = 0; written < 6_000 && left.length > 0; written++) {
      const node = cluster.node(`eu-${1 + (written % 3)}`);
      cluster.submit(node, putOf(`new-${written}`, "x".repeat(10_000)), {}, () => undefined);
      cluster.runFor(100);
      if (written % 100 === 0) left = left.filter((key) => cluster.held("us-2", key).length === 0);
    }
    expect(left).toEqual([]);
  });

  it("does not keep a restarted node from being ready once its sources are gone", () => {
    const cluster = twoRegions(64);
    const node = cluster.node("us-2");
    cluster.cutRegions("eu", "us");
    cluster.runFor(6_000);
    fill(cluster, 400, ROW_BYTES);
    cluster.kill(node);
    slowDown(cluster, 512);
    cluster.healAll();
    cluster.start(node);
    cluster.runFor(15_000);
    expect(node.api.status().state).toBe("CATCHING_UP");
    cluster.cutRegions("eu", "us");
    cluster.runFor(30_000);
    expect(node.api.status().state).toBe("READY");
  });
});

it("a watch in a region without replicas waits for a page that takes seconds", () => {
  const cluster = twoRegions(1, US);
  const line = slowDown(cluster, 1_000);
  const told: string[] = [];
  const range = rowKeysOfBucket(
    DataType.register,
    "b",
    { prefix: NOTHING, start: NOTHING, end: undefined },
    false,
  );
  const watch = cluster.node("us-1").api.watch(
    { range, partitions: [0], from: undefined },
    {
      began: () => watch.pull(),
      changed: () => told.push("changed"),
      failed: ({ reason }) => told.push(reason),
    },
  ) as WatchHandle;
  cluster.runFor(2_000);
  fill(cluster, 1, 1_000_000);
  cluster.waitUntil("the watch has told something", () => told.length > 0, WITHIN_MS);
  expect([told, line.carriedBytes < 1_500_000]).toEqual([["changed"], true]);
  watch.close();
});

it("a member that has lost its votes recalls them, although a round trip takes longer than it usually waits", () => {
  const cluster = twoRegions(4);
  const { network } = cluster.world;
  for (const { member: a } of cluster.inRegion("eu"))
    for (const { member: b } of cluster.inRegion("us")) {
      network.setLatency(a.number, b.number, { baseMs: 490, jitterMs: 0 });
      network.setLatency(b.number, a.number, { baseMs: 490, jitterMs: 0 });
    }
  cluster.wipe(cluster.node("us-3"));
  cluster.start(cluster.node("us-3"));
  cluster.runFor(20_000);
  const outcomes: string[] = [];
  const edit = { capacities: new Map([["eu-1", 2]]) };
  cluster.node("eu-2").api.changeLayout({ kind: "stage", edit }, ({ kind }) => outcomes.push(kind));
  cluster.waitUntil("the operator has an answer", () => outcomes.length > 0, WITHIN_MS);
  expect(outcomes).toEqual(["changed"]);
});

it("a large row that a disk lost is healed without crossing the lines again and again", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  onTestFinished(() => cluster.stopAll());
  fill(cluster, 1, 1_000_000);
  cluster.converge();
  const node = cluster.node("us-1");
  // The first start makes tables of the store's log, and only they can be lost alone.
  cluster.stop(node);
  cluster.start(node);
  cluster.runFor(2_000);
  cluster.stop(node);
  expect(node.host.disk.loseTable((key) => key.toString("latin1").startsWith("r"))).toBe(1);
  const { network } = cluster.world;
  network.limitBandwidth("us", "ap", 512 * BYTES_OF_KILOBIT);
  const fromAp = network.limitBandwidth("ap", "us", 512 * BYTES_OF_KILOBIT);
  const fromEu = slowDown(cluster, 512);
  cluster.start(node);
  cluster.runFor(2_000);
  cluster.waitUntil("the row is healed", () => cluster.counter("us-1", "rows_repaired") > 0, WITHIN_MS);
  expect(fromAp.carriedBytes + fromEu.carriedBytes).toBeLessThan(2_500_000);
});
