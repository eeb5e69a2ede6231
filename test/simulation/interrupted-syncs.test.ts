/** What a catch-up or a full sync leaves behind when its source is gone misleads nobody, and holds nothing up for good. */
import { expect, it, onTestFinished } from "vitest";
import { INCARNATION_MAX, VersionVector } from "../../src/causality/index.js";
import { DataType } from "../../src/crdt/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import type { Level } from "../../src/simulator/plan/plan.js";
import { change } from "./moving.js";

type Deed = "add-members" | "remove-members";

const SET = { type: DataType.set, bucket: "b", key: Buffer.from("jobs") } as const;
const ALL = { consistency: { level: "ALL" } } as const;
const LOCAL_QUORUM = { consistency: { level: "LOCAL_QUORUM" } } as const;
const ROWS = 900;
/** After a cut of this length, the logs no longer reach back, and a full sync is due. */
const LONG_CUT_MS = 90_000;

function twoRegions(): SimulatedCluster {
  const settings = { maxHintWindowMs: 20_000, requestIdWindowMs: 10_000 };
  const shape = { regions: ["eu", "us"], nodesPerRegion: 2, partitions: 1, replicas: 2 };
  const cluster = SimulatedCluster.ready({ ...shape, settings });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

/** Cuts the regions apart, and writes some pages of rows in us. Returns what a session has seen that wrote the last one. */
function backlog(cluster: SimulatedCluster): VersionVector | undefined {
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  for (let at = 0; at < ROWS; at++) cluster.put("us-1", `k${at}`, "x".repeat(500));
  const last = cluster.put("us-1", "the last one", "v", { session: new VersionVector() });
  cluster.world.network.limitBandwidth("us", "eu", 250_000);
  return "seen" in last ? last.seen : undefined;
}

/** Heals the cut until each node of eu has more than so many rows, and then ends all nodes of us. */
function loseUsAmidSync(cluster: SimulatedCluster, rows = 0): void {
  cluster.healAll();
  const hasRows = (nodeId: string): boolean => cluster.counter(nodeId, "catch_up_rows") > rows;
  cluster.waitUntil("rows have come", () => ["eu-1", "eu-2"].every(hasRows));
  for (const node of cluster.inRegion("us")) cluster.kill(node);
  cluster.cutRegions("eu", "us");
  cluster.runFor(10_000);
}

function giveUpUs(cluster: SimulatedCluster): void {
  expect(change(cluster, "eu-2", { kind: "give-up", nodeIds: ["us-1", "us-2"] }).kind).toBe("changed");
}

/** The members whose actors the node has closed for good. */
function closedAt({ api }: SimulatedCluster["nodes"][number]): number[] {
  const closed = api.inspect()?.partitions[0]?.closed ?? [];
  return closed.flatMap(([member, incarnation]) => (incarnation === INCARNATION_MAX ? [member] : []));
}

it("a replica does not finish it from a neighbour that has only closed the lost writer", () => {
  const cluster = twoRegions();
  cluster.put("us-1", "first", "v", ALL);
  cluster.runFor(30_000);
  const session = backlog(cluster);
  cluster.runFor(LONG_CUT_MS);
  loseUsAmidSync(cluster);
  giveUpUs(cluster);
  const eu = cluster.inRegion("eu");
  const hasClosed = (node: (typeof eu)[number]): boolean => closedAt(node).includes(3);
  cluster.waitUntil("one has closed us-1", () => eu.some(hasClosed));
  const late = eu.filter((node) => !hasClosed(node));
  expect(late).toHaveLength(1);
  for (const node of late) {
    cluster.stop(node);
    cluster.start(node);
  }
  cluster.runFor(30_000);
  for (const { member } of eu)
    expect(cluster.get(member.nodeId, "the last one", { session })).toMatchObject({ reason: "SESSION_LOST" });
});

it("a replica with a new disk is ready once the source of its full sync was given up", () => {
  const cluster = twoRegions();
  const node = cluster.node("eu-1");
  cluster.put("us-1", "first", "v", ALL);
  cluster.runFor(30_000);
  backlog(cluster);
  cluster.wipe(node);
  cluster.start(node);
  cluster.runFor(LONG_CUT_MS);
  loseUsAmidSync(cluster);
  cluster.stop(node);
  cluster.start(node);
  cluster.runFor(20_000);
  giveUpUs(cluster);
  cluster.runFor(60_000);
  expect([node.api.status().state, cluster.values("eu-2", "first", ALL)]).toEqual(["READY", ["v"]]);
});

it("a region that is cut off again reads a row that its replicas have fetched at different moments", () => {
  const cluster = twoRegions();
  const addSibling = (text: string, level = LOCAL_QUORUM as typeof ALL | typeof LOCAL_QUORUM): void =>
    void cluster.put("us-1", "a", text, { type: "multi", ...level });
  addSibling("shared", ALL);
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  for (let at = 0; at < ROWS; at++) cluster.put("us-1", `k${at}`, "x".repeat(500), { type: "multi" });
  cluster.runFor(LONG_CUT_MS);
  cluster.world.network.limitBandwidth("us", "eu", 250_000);
  for (const [nodeId, other] of [
    ["eu-1", "eu-2"],
    ["eu-2", "eu-1"],
  ] as const) {
    addSibling(`before ${nodeId}`);
    cluster.healAll();
    for (const source of ["us-1", "us-2"]) cluster.cut(other, source);
    cluster.waitUntil("a page has come", () => cluster.counter(nodeId, "catch_up_rows") > 0);
    cluster.cutRegions("eu", "us");
    cluster.runFor(5_000);
  }
  expect(cluster.held("eu-1", "a", "multi")).toHaveLength(2);
  expect(cluster.values("eu-1", "a", { type: "multi", ...LOCAL_QUORUM })).toHaveLength(3);
  // A replica that refuses the repair serves the read, too, but only after it has given its sync up.
  cluster.runFor(5_000);
  expect(cluster.inRegion("eu").map(({ api }) => api.status().catchUp.partitions)).toEqual([1, 1]);
});

it("a lost member is closed although only the contexts of fetched rows name it", () => {
  const cluster = twoRegions();
  cluster.runFor(30_000);
  backlog(cluster);
  loseUsAmidSync(cluster, 500);
  giveUpUs(cluster);
  cluster.runFor(120_000);
  expect(cluster.inRegion("eu").map(closedAt)).toEqual([
    [3, 4],
    [3, 4],
  ]);
});

it("one that no replica can finish is dropped, although it has brought no row", () => {
  const cluster = twoRegions();
  cluster.runFor(30_000);
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  // The row comes with the last of its log entries.
  for (let at = 0; at < ROWS; at++) cluster.put("us-1", "hot", String(at));
  cluster.world.network.limitBandwidth("us", "eu", 20_000);
  cluster.healAll();
  const unfinished = (): number => cluster.node("eu-1").api.status().catchUp.partitions;
  cluster.waitUntil("a page has come", () => cluster.node("eu-1").api.status().catchUp.dotsDone > 0);
  for (const node of cluster.inRegion("us")) cluster.kill(node);
  cluster.cutRegions("eu", "us");
  cluster.runFor(30_000);
  expect([unfinished(), cluster.held("eu-1", "hot")]).toEqual([1, []]);
  giveUpUs(cluster);
  cluster.runFor(10_000);
  expect(unfinished()).toBe(0);
});

/** Adds members to the set, or removes them. */
function update(cluster: SimulatedCluster, nodeId: string, kind: Deed, member: string, level: Level): string {
  const changes = [{ path: [], action: { kind, members: [Buffer.from(member)] } }];
  const options = { consistency: { level } };
  return cluster.execute(cluster.node(nodeId), { kind: "update", address: SET, changes }, options).kind;
}

function hasMember(
  cluster: SimulatedCluster,
  nodeId: string,
  member: string,
  level: Level,
): boolean | string {
  const get = { kind: "get", address: SET, element: [Buffer.from(member)] } as const;
  const outcome = cluster.execute(cluster.node(nodeId), get, { consistency: { level } });
  return outcome.kind === "flag" ? outcome.isEnabled : outcome.kind;
}

/** Writes some pages of members, of which a third lie before "m". */
function fillSet(cluster: SimulatedCluster, nodeId: string): void {
  for (let at = 0; at < ROWS; at++)
    update(cluster, nodeId, "add-members", `${at % 3 === 0 ? "a" : "z"}${at}${"x".repeat(400)}`, "LOCAL_ONE");
}

it.each(["goes on", "restarts"])(
  "a replica that %s does not take a row for removed when the removal was lost with the source of its sync",
  (receiver) => {
    const cluster = twoRegions();
    const [synced, source] = [cluster.node("eu-1"), cluster.node("eu-2")];
    update(cluster, "eu-2", "add-members", "0", "ALL");
    cluster.isolate("eu-1");
    cluster.runFor(6_000);
    update(cluster, "eu-2", "add-members", "m", "QUORUM");
    fillSet(cluster, "eu-2");
    cluster.runFor(LONG_CUT_MS);
    cluster.world.network.limitBandwidth("eu", "eu", 100_000);
    cluster.healAll();
    cluster.cutRegions("eu", "us");
    const rows = (): number => cluster.counter("eu-1", "catch_up_rows");
    cluster.waitUntil("the first page has come", () => rows() > 0);
    expect(update(cluster, "eu-2", "remove-members", "m", "LOCAL_ONE")).toBe("written");
    cluster.waitUntil("the sync has passed the member", () => rows() > ROWS / 2);
    cluster.runFor(100);
    cluster.wipe(source);
    // The live delta of the removal waits for its predecessors. It is refused once its writer has a later incarnation.
    cluster.start(source);
    cluster.runFor(20_000);
    if (receiver === "restarts") {
      cluster.stop(synced);
      cluster.start(synced);
    }
    cluster.healAll();
    cluster.waitUntil("the sync is over", () =>
      (synced.api.inspect()?.partitions[0]?.clock ?? []).some(([, counter]) => counter > ROWS),
    );
    expect(hasMember(cluster, "eu-1", "m", "LOCAL_ONE")).toBe(true);
  },
);

it("a region that is cut off again reads a row that was removed between the syncs of its replicas", () => {
  const cluster = twoRegions();
  update(cluster, "us-1", "add-members", "0", "ALL");
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  update(cluster, "us-1", "add-members", "1", "LOCAL_QUORUM");
  fillSet(cluster, "us-1");
  cluster.runFor(LONG_CUT_MS);
  cluster.world.network.limitBandwidth("us", "eu", 250_000);
  const fetchPage = (nodeId: string, other: string): void => {
    cluster.healAll();
    for (const source of ["us-1", "us-2"]) cluster.cut(other, source);
    cluster.waitUntil("a page has come", () => cluster.counter(nodeId, "catch_up_rows") > 0);
  };
  fetchPage("eu-1", "eu-2");
  update(cluster, "us-1", "remove-members", "1", "LOCAL_QUORUM");
  fetchPage("eu-2", "eu-1");
  cluster.cutRegions("eu", "us");
  expect([
    hasMember(cluster, "eu-1", "1", "LOCAL_ONE"),
    hasMember(cluster, "eu-2", "1", "LOCAL_ONE"),
  ]).toEqual([true, false]);
  cluster.waitUntil("a quorum answers", () => hasMember(cluster, "eu-1", "1", "LOCAL_QUORUM") === true);
  cluster.healAll();
  cluster.waitUntil("the removal has come", () => hasMember(cluster, "eu-2", "1", "LOCAL_ONE") === false);
});
