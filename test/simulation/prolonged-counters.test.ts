/** A counter keeps its earlier adds, wherever the add that prolongs it is at the former end. */
import { expect, it, onTestFinished } from "vitest";
import { DataType } from "../../src/crdt/index.js";
import type { Operation } from "../../src/replication/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { ALL, kept, shown, write } from "./lasting.js";
import { moveAndWait } from "./moving.js";

const TTL_MS = 20_000;
const LONGER_MS = 900_000;

/** The replicas are named by their place in the line of those that reclaim. */
function withNodes(nodesPerRegion: number) {
  const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu"], nodesPerRegion, replicas: 3 });
  onTestFinished(() => cluster.stopAll());
  const [first = "", second = "", third = ""] = cluster.replicasOf("k");
  const run = (nodeId: string, operation: Operation, level: "ONE" | "QUORUM" | "ALL"): void =>
    expect(cluster.execute(cluster.node(nodeId), operation, { consistency: { level } }).kind).toBe("written");
  const numberOf = (nodeId: string): number => cluster.node(nodeId).member.number;
  const delay = (one: string, other: string, baseMs: number): void =>
    cluster.world.network.setLatency(numberOf(one), numberOf(other), { baseMs, jitterMs: 0 });
  return { cluster, delay, first, run, second, third };
}

function add(ttlMs: number): Operation {
  return write("counter", "", ttlMs);
}

it("keeps its adds while the prolonging one waits for a disk", () => {
  const { cluster, run, second, third } = withNodes(3);
  run(second, add(TTL_MS), "ALL");
  cluster.runFor(TTL_MS - 300);
  const { disk } = cluster.node(third).host;
  disk.slowFactor = 1_000;
  cluster.begin(third, write("register", "x"), { consistency: { level: "ONE" } });
  cluster.runFor(50);
  disk.slowFactor = 1;
  run(third, add(LONGER_MS), "ALL");
  cluster.runFor(10_000);
  expect(shown(cluster, second, "counter", ALL)).toBe("2");
});

it("keeps its adds while only a former replica has the prolonging one", () => {
  const { cluster, first, run, second, third } = withNodes(4);
  run(second, add(3 * TTL_MS), "ALL");
  cluster.isolate(third);
  run(third, add(LONGER_MS), "ONE");
  cluster.runFor(6_000);
  moveAndWait(cluster, first, { [third]: 0 });
  cluster.runFor(4 * TTL_MS);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(shown(cluster, second, "counter", ALL)).toBe("2");
});

it("keeps its adds after all clocks were an hour ahead", () => {
  const { cluster, first, run, second, third } = withNodes(5);
  run(second, add(TTL_MS), "ALL");
  for (const { host } of cluster.nodes) host.clock.step(3_600_000);
  cluster.waitUntil("it is reclaimed", () => kept(cluster) === 0);
  for (const { host } of cluster.nodes) host.clock.step(-3_600_000);
  cluster.runFor(60_000);
  run(second, add(TTL_MS), "ALL");
  for (const other of [second, third]) cluster.cut(first, other);
  run(third, add(LONGER_MS), "QUORUM");
  cluster.runFor(2 * TTL_MS);
  cluster.healAll();
  cluster.converge();
  expect(shown(cluster, second, "counter", ALL)).toBe("2");
});

it("keeps its adds if it ends at a replica while an update reads other rows first", () => {
  const { cluster, delay, first, run, second, third } = withNodes(3);
  const address = { type: DataType.map, bucket: "b", key: Buffer.from("k") };
  const increment = (ttlMs: number) =>
    ({ path: [Buffer.from("n")], action: { kind: "increment", amount: 1 }, ttlMs }) as const;
  const disable = {
    path: [Buffer.from("f")],
    action: { kind: "set-flag", isEnabled: false },
    ttlMs: undefined,
  } as const;
  const { time } = cluster.world;
  const endMs = time.nowMs + TTL_MS;
  run(second, { kind: "update", address, changes: [increment(TTL_MS)] }, "QUORUM");
  delay(first, second, 50);
  cluster.runFor(endMs - 150 - time.nowMs);
  cluster.cut(first, third);
  run(third, { kind: "update", address, changes: [increment(LONGER_MS)] }, "QUORUM");
  cluster.runFor(endMs - 50 - time.nowMs);
  const changes = [increment(LONGER_MS), disable];
  // An ordered add would read the counter in any case.
  const options = { consistency: { level: "QUORUM" }, isOrdered: false } as const;
  expect(cluster.execute(cluster.node(first), { kind: "update", address, changes }, options).kind).toBe(
    "written",
  );
  cluster.healAll();
  cluster.converge();
  expect(shown(cluster, second, "map", ALL)).toBe("3");
});

it("stays on the disks while a live replica answers too late, and the status names that replica", () => {
  const { cluster, delay, first, run, second, third } = withNodes(5);
  run(second, add(TTL_MS), "ALL");
  for (const other of [first, second]) delay(other, third, 2_200);
  cluster.runFor(300_000);
  expect(kept(cluster)).toBe(6);
  expect(cluster.node(first).api.status().reclaimBlockers).toMatchObject([{ nodeId: third }]);
});
