/** Bits that rot on one disk: never served, never spread, and made good from the other replicas. */
import { describe, expect, it, onTestFinished } from "vitest";
import { keyHash } from "../../src/codec/index.js";
import type { RepairStep } from "../../src/replication/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { rowsOf } from "./inspected.js";
import { move } from "./moving.js";

const isRow = (key: Buffer): boolean => key[0] === "r".charCodeAt(0);

/** The audit would find it by itself. */
const NO_AUDIT = { auditIntervalMs: 1e9 };

/** Three nodes that hold one row; that of eu-1 is damaged on its disk, and the node started anew. */
function withDamage(): SimulatedCluster {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 1,
    settings: NO_AUDIT,
  });
  cluster.put("eu-1", "k", "v", { consistency: { level: "ALL" } });
  const node = cluster.node("eu-1");
  cluster.stop(node);
  expect(node.host.disk.flipBit(isRow)).toBeDefined();
  cluster.start(node);
  waitUntilBack(cluster);
  return cluster;
}

function waitUntilBack(cluster: SimulatedCluster): void {
  cluster.waitUntil("eu-1 is back", () => {
    const { peers } = cluster.node("eu-1").api.status();
    return peers.length === 2 && peers.every(({ isAlive }) => isAlive);
  });
}

describe("a damaged row", () => {
  it("is whole again after the first write that it refuses, though nobody reads it", () => {
    const cluster = withDamage();
    const write = putOf("k", "w");
    expect(cluster.execute(cluster.node("eu-1"), write)).toMatchObject({ reason: "ROW_DAMAGED" });
    cluster.runFor(100);
    expect(cluster.held("eu-1", "k")).toEqual(["v"]);
    expect(cluster.execute(cluster.node("eu-1"), write)).toMatchObject({ kind: "written" });
    expect(cluster.counter("eu-1", "rows_damaged")).toBe(1);
    expect(cluster.counter("eu-1", "rows_healed")).toBe(1);
    cluster.converge();
    cluster.stopAll();
  });

  it("that an unfinished catch-up had brought is not made whole by a replica that lacks its write", () => {
    const settings = { ...NO_AUDIT, rowCacheBytes: 0, catchUpPageBytes: 5_000 };
    const cluster = SimulatedCluster.ready({ partitions: 1, settings });
    cluster.put("us-1", "key", "old", { consistency: { level: "ALL" } });
    cluster.isolate("us-1");
    cluster.runFor(6_000);
    cluster.put("us-1", "key", "new");
    for (let at = 0; at < 40; at++) cluster.put("us-1", `m${at}`, "x".repeat(500));
    cluster.healAll();
    cluster.cut("ap-1", "us-1");
    cluster.waitUntil("a page has come", () => cluster.counter("eu-1", "catch_up_rows") > 0);
    cluster.isolate("us-1");
    cluster.runFor(6_000);
    expect(cluster.held("eu-1", "key")).toEqual(["new"]);
    cluster.node("eu-1").host.disk.flipBit((key) => isRow(key) && key.includes("key"));
    cluster.held("eu-1", "key");
    cluster.runFor(3_000);
    expect(["rows_damaged", "rows_healed"].map((name) => cluster.counter("eu-1", name))).toEqual([1, 0]);
    cluster.healAll();
    cluster.cut("ap-1", "us-1");
    cluster.runFor(15_000);
    expect([cluster.held("eu-1", "key"), cluster.held("ap-1", "key")]).toEqual([["new"], ["new"]]);
    cluster.stopAll();
  });

  it("is named in the log by its type, its bucket and a hash of its key, and never by its key", () => {
    const cluster = withDamage();
    cluster.execute(cluster.node("eu-1"), putOf("k", "w"));
    const [line, ...more] = cluster.log.filter((text) => text.includes("fails its checksum"));
    expect(more).toEqual([]);
    expect(line).toContain(`"type":"register","bucket":"b","keyHash":"${keyHash(Buffer.from("k"))}"`);
    cluster.stopAll();
  });

  it("is whole again by itself, when nobody could be asked as it was found", () => {
    const cluster = withDamage();
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    expect(cluster.held("eu-1", "k")).toEqual(["! ROW_DAMAGED"]);
    cluster.healAll();
    waitUntilBack(cluster);
    cluster.runFor(5_000);
    expect(cluster.put("eu-1", "k", "w")).toMatchObject({ kind: "written" });
    cluster.stopAll();
  });

  it("is whole again after a catch-up that it could not be the source of", () => {
    const cluster = withDamage();
    cluster.runFor(2_000);
    cluster.kill(cluster.node("eu-2"));
    cluster.put("eu-3", "l", "v");
    cluster.wipe(cluster.node("eu-2"));
    cluster.start(cluster.node("eu-2"));
    cluster.converge();
    expect(cluster.held("eu-1", "k")).toEqual(["v"]);
    expect(cluster.held("eu-2", "k")).toEqual(["v"]);
    cluster.stopAll();
  });

  it("stays damaged while no other replica is there, and never reads as absent", () => {
    const cluster = withDamage();
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    for (let i = 0; i < 3; i++) expect(cluster.held("eu-1", "k")).toEqual(["! ROW_DAMAGED"]);
    const node = cluster.node("eu-1");
    cluster.kill(node);
    cluster.start(node);
    cluster.runFor(1_000);
    expect(cluster.held("eu-1", "k")).toEqual(["! ROW_DAMAGED"]);
    cluster.healAll();
    waitUntilBack(cluster);
    expect(cluster.values("eu-1", "k")).toEqual(["v"]);
    cluster.runFor(100);
    expect(cluster.held("eu-1", "k")).toEqual(["v"]);
    cluster.converge();
    cluster.stopAll();
  });

  it("that nobody else has does not stop the others for ever: what was in it is lost, said so, and all go on", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const alone = { consistency: { level: "LOCAL_ONE" } } as const;
    cluster.put("eu-2", "before", "v", { consistency: { level: "ALL" } });
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    const requestId = "ab".repeat(16);
    expect(cluster.put("eu-1", "only here", "v", { ...alone, requestId }).kind).toBe("written");
    expect(cluster.put("eu-1", "after", "v", alone).kind).toBe("written");
    const node = cluster.node("eu-1");
    cluster.stop(node);
    const isOnly = (key: Buffer): boolean => isRow(key) && key.includes("only here");
    expect(node.host.disk.flipBit(isOnly)).toBeDefined();
    cluster.healAll();
    cluster.start(node);
    cluster.converge();
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "after")).toEqual(["v"]);
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "only here")).toEqual([]);
    expect(cluster.counter("eu-1", "rows_lost")).toBe(1);
    // Whoever asks again for what was lost is not told that it is there.
    const again = { requestId, isRetry: true, consistency: { level: "ALL" } } as const;
    expect(cluster.put("eu-2", "only here", "v", again)).toMatchObject({ kind: "written", acksReceived: 3 });
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "only here")).toEqual(["v"]);
    cluster.stopAll();
  });

  it("with writes of the present incarnation that nobody else has ends that incarnation first", () => {
    const cluster = SimulatedCluster.ready({
      regions: ["eu"],
      nodesPerRegion: 3,
      partitions: 1,
      settings: { rowCacheBytes: 0 },
    });
    const node = cluster.node("eu-1");
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    cluster.put("eu-1", "only here", "v", { consistency: { level: "LOCAL_ONE" } });
    node.host.disk.flipBit((key) => isRow(key) && key.includes("only here"));
    cluster.healAll();
    cluster.waitUntil("it ends", () => node.ends.length > 0);
    expect(node.ends[0]).toMatchObject({ kind: "storage-failed" });
    cluster.replace(node);
    cluster.converge();
    expect(cluster.counter("eu-1", "rows_lost")).toBe(1);
    cluster.stopAll();
  });
});

describe("rows that were stored as damaged before a restart, and that no client reads", () => {
  function rotten(nodesPerRegion: number, rows: number) {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion, partitions: 1 });
    onTestFinished(() => cluster.stopAll());
    for (let row = 0; row < rows; row++)
      cluster.put("eu-1", `<${row}>`, "v", { consistency: { level: "ALL" } });
    const node = cluster.node("eu-1");
    node.host.disk.flipBits(isRow);
    cluster.isolate("eu-1");
    cluster.runFor(100_000);
    expect(cluster.total("rows_damaged")).toBe(rows);
    return { cluster, node };
  }

  it("are given up by their only replica, so that its backups go on", () => {
    const { cluster, node } = rotten(1, 3);
    cluster.replace(node);
    cluster.runFor(5_000);
    expect(cluster.total("rows_lost")).toBe(3);
    expect(rowsOf(cluster, node)).toMatchObject([{ rowsDamaged: 0 }]);
  });

  it("heal once a peer is back, though more wait than the node remembers, and cause no endless scrubs", () => {
    const { cluster, node } = rotten(2, 1_100);
    cluster.kill(node);
    cluster.start(node);
    cluster.runFor(20_000);
    expect(cluster.counter("eu-1", "partitions_scrubbed")).toBeLessThan(5);
    cluster.healAll();
    cluster.runFor(100_000);
    expect(cluster.total("rows_healed")).toBe(1_100);
  });
});

describe("more damaged rows than a node remembers", () => {
  const ROWS = 1_500;
  function rotten(waiting: readonly string[]) {
    const options = {
      regions: ["eu"],
      nodesPerRegion: 1 + waiting.length,
      partitions: 8,
      waiting,
      settings: NO_AUDIT,
    };
    const cluster = SimulatedCluster.ready(options);
    onTestFinished(() => cluster.stopAll());
    for (let row = 0; row < ROWS; row++) cluster.put("eu-1", `<${row}>`, "v");
    for (const node of cluster.nodes) cluster.stop(node);
    const node = cluster.node("eu-1");
    node.host.disk.flipBits(isRow);
    cluster.start(node);
    cluster.runFor(1_000);
    const steps: RepairStep[] = [];
    node.api.repair(true, (step) => steps.push(step));
    cluster.runFor(40_000);
    return { cluster, outcome: steps.at(-1) };
  }

  it("are all given up by one repair of the only copy, which says so", () => {
    expect(rotten([]).outcome).toMatchObject({ kind: "done", progress: { rowsLost: ROWS } });
  });

  it("wait for a member that the log names, and are all given up once it is back", () => {
    const { cluster, outcome } = rotten(["eu-2"]);
    expect(outcome).toMatchObject({ kind: "done", progress: { rowsHealed: 0, rowsWaiting: 1_000 } });
    expect(cluster.total("rows_lost")).toBe(0);
    expect(cluster.log.filter((line) => /damaged rows wait for .*eu-2/.test(line))).toHaveLength(1);
    expect(cluster.node("eu-1").api.status().rowsUnhealed).toBe(1_000);
    cluster.start(cluster.node("eu-2"));
    cluster.runFor(20_000);
    expect(cluster.node("eu-1").api.status().rowsUnhealed).toBe(0);
    expect(cluster.total("rows_lost")).toBe(ROWS);
  });
});

it("a replica is not sent the same rows again and again while a row of its only source is damaged", () => {
  const settings = { rowCacheBytes: 0, catchUpPageBytes: 5_000, requestIdWindowMs: 5_000 };
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 1,
    waiting: ["eu-3"],
    settings,
  });
  onTestFinished(() => cluster.stopAll());
  for (let row = 0; row < 20; row++) cluster.put("eu-1", `k${row}`, "x".repeat(3_000));
  cluster.put("eu-1", "last", "v");
  cluster.runFor(30_000);
  const [source, emptied, bystander] = [cluster.node("eu-1"), cluster.node("eu-2"), cluster.node("eu-3")];
  cluster.stop(source);
  cluster.stop(bystander);
  cluster.wipe(emptied);
  source.host.disk.flipBit((key) => isRow(key) && key.includes("last"));
  for (const node of [source, emptied]) cluster.start(node);
  cluster.runFor(60_000);
  expect(cluster.total("catch_up_rows")).toBeLessThan(4 * 20);
  cluster.start(bystander);
  cluster.waitUntil("it is filled", () => emptied.api.status().state === "READY");
});

it("rows of a former partition that a damaged log brings back without their clock are removed again", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 2,
    partitions: 1,
    waiting: ["eu-2"],
  });
  onTestFinished(() => cluster.stopAll());
  const node = cluster.node("eu-1");
  const { disk } = node.host;
  const storedRows = () => disk.snapshot().bytes.range("r", "s", 10, false);
  cluster.put("eu-1", "k", "v");
  const rows = storedRows().map((key) => [key, disk.peek(key)] as const);
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.runFor(10_000);
  cluster.stop(node);
  const damaged = disk.snapshot();
  for (const [key, record] of rows) damaged.bytes.set(key, record);
  disk.rollback(damaged, "disk");
  disk.findDamage();
  cluster.start(node);
  cluster.runFor(5_000);
  expect(storedRows()).toHaveLength(1);
  // Only a later layout shows that the partition is not this node's.
  move(cluster, "eu-2", { "eu-2": 2 });
  cluster.runFor(5_000);
  cluster.stop(node);
  cluster.start(node);
  cluster.runFor(5_000);
  expect(storedRows()).toEqual([]);
});

it("a row heals from its peer while more rows than there is room for wait for a member", () => {
  const options = { regions: ["eu"], nodesPerRegion: 3, partitions: 1, waiting: ["eu-3"] };
  const cluster = SimulatedCluster.ready({ ...options, settings: { rowCacheBytes: 0 } });
  onTestFinished(() => cluster.stopAll());
  const keys = Array.from({ length: 1_010 }, (_, row) => `<${row}>`);
  for (const key of [...keys, "good"]) cluster.put("eu-1", key, "v");
  for (const node of cluster.nodes) cluster.stop(node);
  for (const node of cluster.nodes.slice(0, 2)) {
    node.host.disk.flipBits((key) => isRow(key) && !key.includes("good"));
    cluster.start(node);
  }
  cluster.runFor(1_000);
  const node = cluster.node("eu-1");
  node.api.repair(true, () => undefined);
  cluster.runFor(20_000);
  // A scrub takes in no row that it has met before. Otherwise each scrub would ask for the next one.
  node.api.repair(true, () => undefined);
  cluster.runFor(5_000);
  expect(node.api.status().rowsUnhealed).toBe(1_000);
  node.host.disk.flipBit((key) => isRow(key) && key.includes("good"));
  cluster.put("eu-1", "good", "w");
  cluster.runFor(3_000);
  expect(cluster.counter("eu-1", "rows_healed")).toBe(1);
});
