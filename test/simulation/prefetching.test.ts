/** Nodes whose reads wait for the disk. Whatever reads rows in bulk has them prefetched, and overload costs only the operations beyond the disk's rate. */
import { expect, it, onTestFinished, vi } from "vitest";
import { Waits } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { SimulatedReaders } from "../../src/runtime/simulated/simulated-readers.js";
import { SimulatedStore } from "../../src/runtime/simulated/simulated-store.js";
import type { SimulatedCluster } from "../../src/simulator/index.js";
import { getOf, putOf } from "../../src/simulator/plan/operations.js";
import { isRow, type StoreKey } from "../../src/storage/store-keys.js";
import { ALL, ONE, TYPES, write } from "./lasting.js";
import { eu, wired } from "./wiring.js";

/** For so long, a row that was read or written stays in the system's cache. */
const CACHED_MS = 1_000;
const KEYS = Array.from({ length: 40 }, (_, at) => `k${at}`);

/** Three nodes without row caches, whose disks are always slow. `stops` gets each row for which a node has waited itself. */
function slowDisks(threads = 2, shape: { partitions?: number; replicas?: number } = {}) {
  const readAtMs = new Map<unknown, Map<string, number>>();
  const stops: string[] = [];
  /** What the next loads take beside their usual time. */
  const delaysMs: number[] = [];
  const touch = (readers: unknown, key: string): boolean => {
    const rows = readAtMs.getOrInsertComputed(readers, () => new Map());
    const isCached =
      wiring.cluster.world.time.nowMs - (rows.get(key) ?? Number.NEGATIVE_INFINITY) < CACHED_MS;
    rows.set(key, wiring.cluster.world.time.nowMs);
    return isCached;
  };
  const { load } = SimulatedReaders.prototype;
  const { get } = SimulatedStore.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(SimulatedReaders.prototype, "loadsMax", "get").mockReturnValue(threads);
  vi.spyOn(SimulatedReaders.prototype, "load").mockImplementation(function (
    this: SimulatedReaders,
    keys,
    done,
  ) {
    load.call(this, keys, () => {
      wiring.cluster.world.time.schedule(delaysMs.shift() ?? 0, () => {
        for (const key of keys) touch(this, key);
        done();
      });
    });
  });
  vi.spyOn(SimulatedStore.prototype, "get").mockImplementation(function (this: SimulatedStore, key) {
    if (typeof key === "string" && isRow(key as StoreKey) && !touch(this.readers, key)) stops.push(key);
    return get.call(this, key);
  });
  const settings = { rowCacheBytes: 0, auditIntervalMs: 3_600_000 };
  const wiring = withKnobs({ "read-threads": threads }, () =>
    wired({ regions: ["eu"], nodesPerRegion: 3, settings, ...shape }),
  );
  wiring.cluster.runFor(3_000);
  return { ...wiring, delaysMs, stops };
}

function writeAll(cluster: SimulatedCluster, value: string): void {
  for (const key of KEYS) expect(cluster.put("eu-1", key, value).kind).toBe("written");
  cluster.runFor(2 * CACHED_MS);
}

it("no node stops for the rows of writes, at their coordinator or at the other replicas", () => {
  const { cluster, stops } = slowDisks();
  for (const type of TYPES)
    expect(cluster.execute(cluster.node("eu-1"), write(type, "v"), { consistency: ALL }).kind).toBe(
      "written",
    );
  const batch = { kind: "batch", writes: [putOf("a", "v"), putOf("b", "v")] } as Parameters<
    typeof cluster.execute
  >[1];
  expect(cluster.execute(cluster.node("eu-2"), batch, { consistency: ALL }).kind).toBe("written");
  expect(stops).toEqual([]);
  expect(cluster.total("operations_prefetched")).toBe(TYPES.length + 1);
});

it.each([ONE, { level: "QUORUM" } as const, ALL])("no node stops for a get at $level", (consistency) => {
  const { cluster, stops } = slowDisks();
  writeAll(cluster, "v");
  for (const key of KEYS) expect(cluster.values("eu-2", key, { consistency })).toEqual(["v"]);
  expect(stops).toEqual([]);
});

it("neither side of a catch-up stops", () => {
  const { cluster, split, stops, until } = slowDisks();
  writeAll(cluster, "old");
  split(eu(3));
  cluster.runFor(10_000);
  writeAll(cluster, "new");
  cluster.healAll();
  until("eu-3 has caught up", () => cluster.counter("eu-3", "catch_up_rows") >= KEYS.length);
  cluster.runFor(500);
  expect(stops).toEqual([]);
  expect(cluster.held("eu-3", "k7")).toEqual(["new"]);
});

it("no node stops to reclaim expired values, or to purge tombstones", () => {
  const { cluster, stops } = slowDisks();
  cluster.execute(cluster.node("eu-1"), write("register", "v", 5_000), { consistency: ALL });
  cluster.delete("eu-1", "gone", { consistency: ALL });
  cluster.waitUntil(
    "both are gone",
    () => cluster.total("rows_reclaimed") === 1 && cluster.total("tombstones_purged") >= 3,
    300_000,
  );
  expect(stops).toEqual([]);
});

it("writes of one key keep their order, also if the later ones would find the row in memory", () => {
  const { cluster } = slowDisks();
  const options = { consistency: ONE };
  const node = cluster.node("eu-1");
  cluster.submit(node, putOf("k", "1"), options, () => undefined);
  cluster.submit(node, getOf("k"), options, () => cluster.submit(node, putOf("k", "3"), options, () => {}));
  cluster.submit(node, putOf("k", "2"), options, () => undefined);
  cluster.runFor(1_000);
  expect(cluster.values("eu-1", "k", { consistency: ALL })).toEqual(["3"]);
});

it("a disk with many times too much to read serves what it can, and refuses the rest in time for another node", () => {
  const { cluster, stops } = slowDisks(1);
  const timeoutMs = 1_000;
  cluster.node("eu-1").host.disk.slowFactor = 20;
  const outcomes: { readonly reason: string; readonly tookMs: number }[] = [];
  for (let count = 0; count < 6_000; count++) {
    const begunAtMs = cluster.world.time.nowMs;
    cluster.submit(cluster.node("eu-1"), getOf(`k${count}`), { consistency: ONE, timeoutMs }, (outcome) => {
      const reason = outcome.kind === "failed" ? outcome.reason : "served";
      outcomes.push({ reason, tookMs: cluster.world.time.nowMs - begunAtMs });
    });
    if (count % 10 === 0) cluster.runFor(5);
  }
  cluster.runFor(timeoutMs);
  const { served = [], NOT_READY: refused = [] } = Object.groupBy(outcomes, ({ reason }) => reason);
  // Eight rows take about 21 ms, so three seconds give more than a thousand.
  expect(served.length).toBeGreaterThan(900);
  expect([served.length + refused.length, cluster.total("operations_shed")]).toEqual([6_000, refused.length]);
  expect(Math.max(...refused.map(({ tookMs }) => tookMs))).toBeLessThan(timeoutMs / 3);
  expect(stops).toEqual([]);
});

it("a write that was refused for a busy disk is not applied once the disk gets to it", () => {
  const { cluster } = slowDisks();
  const { disk } = cluster.node("eu-1").host;
  disk.slowFactor = 10_000;
  const waits = new Waits();
  const outcome = cluster.put("eu-1", "k", "late", { timeoutMs: 500, waits });
  disk.slowFactor = 1;
  expect(outcome).toMatchObject({ kind: "failed", reason: "NOT_READY" });
  expect(waits.all).toMatchObject([{ on: "disk", isAnswered: false }]);
  cluster.runFor(30_000);
  expect(cluster.values("eu-1", "k", { consistency: ALL })).toEqual([]);
});

it("a forwarded write is not applied if it has waited behind other frames for longer than its client", () => {
  const { cluster, delaysMs, untilSent } = slowDisks(2, { partitions: 16, replicas: 2 });
  const keyAt = (...nodes: string[]): string =>
    KEYS.find((key) => nodes.every((node) => cluster.replicasOf(key).includes(node))) ?? "";
  const [shared, foreign] = [keyAt("eu-1", "eu-2"), keyAt("eu-2", "eu-3")];
  cluster.cut("eu-1", "eu-3");
  cluster.runFor(10_000);
  cluster.begin("eu-1", putOf(shared, "v"), { consistency: ONE });
  untilSent("eu-1 eu-2 delta");
  delaysMs.push(300);
  const outcome = cluster.put("eu-1", foreign, "late", { consistency: ONE, timeoutMs: 150 });
  expect(outcome).toMatchObject({ kind: "failed", reason: "MAYBE_APPLIED" });
  cluster.runFor(10_000);
  expect([cluster.held("eu-2", shared), cluster.held("eu-2", foreign)]).toEqual([["v"], []]);
  expect(cluster.counter("eu-2", "operations_shed")).toBe(1);
});

it("a replica whose disk is too slow for the writes of the others sends its clients away at once, and catches up later", () => {
  const { cluster } = slowDisks(1);
  const { disk } = cluster.node("eu-3").host;
  disk.slowFactor = 400;
  const writeFor = (steps: number, prefix: string): void => {
    for (let count = 0; count < steps; count++) {
      cluster.begin("eu-1", putOf(`${prefix}${count}`, "v"));
      cluster.runFor(10);
    }
  };
  writeFor(250, "a");
  expect(cluster.begin("eu-3", getOf("k")).outcome).toMatchObject({ reason: "NOT_READY" });
  const hasClosedLink = (): boolean =>
    cluster.log.some((line) => line.includes("does not keep up with reading"));
  expect(hasClosedLink()).toBe(false);
  writeFor(500, "b");
  expect(hasClosedLink()).toBe(true);
  disk.slowFactor = 1;
  cluster.converge();
});
