/** After the removal of a dead member, the status says SAFE only once the next disk may be lost. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { ClusterOptions } from "../../src/simulator/cluster/cluster-processes.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { awaitedMembers } from "../../src/topology/index.js";
import { apply, change, move, moveAndWait, remove } from "./moving.js";
import { risksAt } from "./risks.js";

const KEYS = Array.from({ length: 40 }, (_, at) => `k${at}`);
const THREE_REGIONS = { regions: ["ap", "eu", "us"], nodesPerRegion: 1 };

function slowCluster(options: ClusterOptions): SimulatedCluster {
  const settings = { catchUpPageBytes: 2_000, catchUpBytesPerSecond: 2_000 };
  const cluster = SimulatedCluster.ready({ regions: ["eu"], partitions: 1, settings, ...options });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

function writeAndDie(cluster: SimulatedCluster, nodeId: string): void {
  for (const key of KEYS) cluster.put(nodeId, key, "x".repeat(1_000), { consistency: { level: "QUORUM" } });
  cluster.kill(cluster.node(nodeId));
}

/** Two replicas have acknowledged writes, and one of them has died. The third one fetches these writes slowly. */
function afterDeath(options: ClusterOptions) {
  const cluster = slowCluster(options);
  const [dead = "", holder = "", lagging = ""] = cluster.replicasOf("k");
  cluster.runFor(15_000);
  cluster.isolate(lagging);
  cluster.runFor(5_000);
  writeAndDie(cluster, dead);
  cluster.healAll();
  cluster.runFor(6_000);
  return { cluster, dead, holder, lagging };
}

/** Replaces the disk as soon as the status says SAFE. Returns the keys that are missing afterwards. */
function lostWithDiskOf(cluster: SimulatedCluster, nodeId: string): string[] {
  cluster.waitUntil("SAFE", () => risksAt(cluster, nodeId).length === 0);
  cluster.wipe(cluster.node(nodeId));
  cluster.start(cluster.node(nodeId));
  cluster.runFor(60_000);
  return KEYS.filter((key) => cluster.values(nodeId, key, { consistency: { level: "ALL" } })[0]?.[0] !== "x");
}

it.each(["runs on", "restarts"])("a region is given up while a survivor lags, which then %s", (what) => {
  const { cluster, dead, holder, lagging } = afterDeath(THREE_REGIONS);
  change(cluster, holder, { kind: "give-up", nodeIds: [dead] });
  cluster.runFor(1_000);
  if (what === "restarts") {
    cluster.stop(cluster.node(lagging));
    cluster.start(cluster.node(lagging));
    cluster.runFor(3_000);
  }
  expect(risksAt(cluster, holder)).toContainEqual(
    expect.stringContaining(`${lagging}: 1 partitions may still lack writes`),
  );
  expect(lostWithDiskOf(cluster, holder)).toEqual([]);
});

it("a cluster of three goes on with two copies", () => {
  const { cluster, dead, holder } = afterDeath({ nodesPerRegion: 3 });
  remove(cluster, holder, dead);
  apply(cluster, holder, { replicasPerRegion: 2 });
  expect(lostWithDiskOf(cluster, holder)).toEqual([]);
});

it("a node that is to take over has not stored the removal yet", () => {
  const { cluster, dead, holder, lagging } = afterDeath({ nodesPerRegion: 5 });
  const others = cluster.nodes.filter(({ member }) => ![dead, holder, lagging].includes(member.nodeId));
  for (const { host } of others.slice(-1)) host.disk.slowFactor = 200;
  remove(cluster, holder, dead);
  cluster.runFor(100);
  expect(risksAt(cluster, holder)).toContainEqual(expect.stringContaining("has not taken in the removal"));
});

it("survivors that lack nothing are safe within some seconds, also while clients write", () => {
  const { cluster, dead, holder } = afterDeath({ ...THREE_REGIONS, settings: {} });
  change(cluster, holder, { kind: "give-up", nodeIds: [dead] });
  for (let left = 50; left > 0; left--) {
    cluster.put(holder, "busy", "v");
    cluster.runFor(90);
  }
  expect(risksAt(cluster, holder)).toEqual([]);
});

it("a survivor does not wait for writes whose last copy is lost meanwhile", () => {
  const { cluster, dead, holder } = afterDeath(THREE_REGIONS);
  change(cluster, holder, { kind: "give-up", nodeIds: [dead] });
  cluster.runFor(1_000);
  cluster.wipe(cluster.node(holder));
  cluster.start(cluster.node(holder));
  cluster.runFor(90_000);
  expect(risksAt(cluster, holder)).toEqual([]);
});

it("the store with the last copy is repaired, so that no clock tells of its writes", () => {
  const { cluster, dead, holder } = afterDeath(THREE_REGIONS);
  change(cluster, holder, { kind: "give-up", nodeIds: [dead] });
  const node = cluster.node(holder);
  cluster.kill(node);
  node.host.disk.findDamage();
  cluster.start(node);
  cluster.runFor(500);
  expect(lostWithDiskOf(cluster, holder)).toEqual([]);
});

it("the store with the last copy is repaired while the survivor that lags restarts", () => {
  const { cluster, dead, holder, lagging } = afterDeath({ nodesPerRegion: 4, waiting: ["eu-4"] });
  remove(cluster, holder, dead);
  apply(cluster, holder, { replicasPerRegion: 2 });
  const node = cluster.node(holder);
  cluster.kill(node);
  node.host.disk.findDamage();
  cluster.stop(cluster.node(lagging));
  cluster.start(node);
  cluster.runFor(8_000);
  cluster.start(cluster.node(lagging));
  cluster.runFor(500);
  expect(lostWithDiskOf(cluster, holder)).toEqual([]);
});

it.each([
  ["the removed member", "eu-4", "eu-1"],
  ["the other survivor", "eu-1", "eu-4"],
])("a survivor has missed the layouts in which %s got the partition", (_, dead, holder) => {
  const cluster = slowCluster({ nodesPerRegion: 5, waiting: ["eu-4", "eu-5"] });
  cluster.runFor(15_000);
  cluster.isolate("eu-2");
  cluster.runFor(5_000);
  moveAndWait(cluster, "eu-1", { "eu-3": 0, "eu-4": 1 });
  cluster.runFor(10_000);
  writeAndDie(cluster, dead);
  cluster.runFor(10_000);
  remove(cluster, holder, dead);
  apply(cluster, holder, { replicasPerRegion: 2 });
  cluster.healAll();
  expect(lostWithDiskOf(cluster, holder)).toEqual([]);
});

describe("one of two survivors, which has not caught up from the other one", () => {
  function leftAlone() {
    const { cluster, dead, holder, lagging } = afterDeath({ nodesPerRegion: 4, waiting: ["eu-4"] });
    remove(cluster, holder, dead);
    cluster.runFor(500);
    cluster.isolate(holder);
    cluster.runFor(10_000);
    return { cluster, holder, lagging };
  }

  it("warns that its backup may lack writes", () => {
    const { cluster, lagging } = leftAlone();
    const reads: unknown[] = [];
    const plan = { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) };
    cluster.node(lagging).api.readPartition(plan, (read) => reads.push(read));
    cluster.waitUntil("the backup begins", () => reads.length > 0);
    expect(reads).toMatchObject([{ unheardRegions: ["eu"] }]);
  });

  it("forms no quorum with a new replica", () => {
    const { cluster, holder, lagging } = leftAlone();
    move(cluster, lagging, { "eu-4": 1 });
    cluster.runFor(60_000);
    expect(cluster.get(lagging, "k39")).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    const { number } = cluster.node(holder).member;
    expect([...awaitedMembers(cluster.view, (member) => member !== number)]).toEqual([number]);
    cluster.healAll();
    cluster.waitUntil("the move ends", () => cluster.view.layout.moves === undefined, 120_000);
    expect(KEYS.filter((key) => cluster.values(lagging, key)[0]?.[0] === "x")).toEqual(KEYS);
  });
});
