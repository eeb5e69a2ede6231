/** A long catch-up that is cut short again and again, on both sides, does not begin again. */
import { describe, expect, it } from "vitest";
import type { Message } from "../../src/codec/index.js";
import { bytesOf } from "../../src/replication/catch-up/throttle.js";
import { deleteOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { isMoved, move } from "./moving.js";

const ROWS = 1_500;
const VALUE = "x".repeat(4_000);
/** A page is 256 KiB. */
const PAGE_ROWS = 65;
const KILLS = 4;
/** A page that was sent when the receiver died, and one that was not on disk. */
const ROWS_MAX = ROWS + KILLS * 2 * PAGE_ROWS;

/** Writes all rows at us-1, and lets everyone that is there have them. */
function load(cluster: SimulatedCluster): void {
  let left = ROWS;
  for (let i = 0; i < ROWS; i++) {
    cluster.submit(cluster.node("us-1"), putOf(`k${i}`, VALUE), {}, () => left--);
    if (i % 100 === 99) cluster.runFor(20);
  }
  cluster.waitUntil("all are answered", () => left === 0);
  cluster.runFor(5_000);
}

/** Counts the rows that eu-1 is sent, and by what kind of page. */
function counted(seed: number, settings = {}) {
  const sent = { rows: 0, log: 0 };
  const cluster = SimulatedCluster.ready({
    seed,
    partitions: 1,
    settings: { catchUpBytesPerSecond: 2_000_000, ...settings },
    onMessage: (_from: string, to: string, message: Message): void => {
      if (message.type !== "catch-up-page" || to !== "eu-1") return;
      if (message.body.kind === "log" || message.body.kind === "rows")
        sent[message.body.kind] += message.body.rows.length;
    },
  });
  return { cluster, sent };
}

/** Kills the receiver, and every other time a source too, at moments that the seed decides. */
function catchUpUnderKills(cluster: SimulatedCluster): void {
  const eu = cluster.node("eu-1");
  for (let kill = 0; kill < KILLS; kill++) {
    if (!eu.isUp) cluster.start(eu);
    cluster.waitUntil("it has begun", () => cluster.counter("eu-1", "catch_up_rows") > 0);
    cluster.runFor(200 + cluster.world.random.below(300));
    const source = cluster.node(kill % 2 === 0 ? "us-1" : "ap-1");
    if (kill % 3 === 2) cluster.kill(source);
    cluster.kill(eu, kill % 2 === 0);
    if (!source.isUp) cluster.start(source);
  }
  cluster.start(eu);
  cluster.converge();
}

describe.each([1, 2])("a catch-up that is cut short, seed %d", (seed) => {
  it("goes on in the log behind the last page", () => {
    const { cluster, sent } = counted(seed);
    cluster.kill(cluster.node("eu-1"));
    load(cluster);
    catchUpUnderKills(cluster);
    expect(sent.rows).toBe(0);
    expect(sent.log).toBeLessThan(ROWS_MAX);
    expect(cluster.held("eu-1", `k${ROWS - 1}`)).toEqual([VALUE]);
    cluster.stopAll();
  });

  it("goes on in a full sync behind the last row, loses nothing and brings nothing back", () => {
    const { cluster, sent } = counted(seed, { requestIdWindowMs: 10_000, maxHintWindowMs: 60_000 });
    cluster.put("us-1", "gone", "v", { type: "multi" });
    cluster.put("us-1", "a", "v", { type: "multi" });
    cluster.converge();
    cluster.kill(cluster.node("eu-1"));
    load(cluster);
    for (const key of ["gone", "a"]) cluster.execute(cluster.node("us-1"), deleteOf(key, "multi"));
    cluster.runFor(100_000);
    catchUpUnderKills(cluster);
    expect(sent.rows).toBeGreaterThanOrEqual(ROWS);
    expect(sent.rows).toBeLessThan(ROWS_MAX);
    for (const key of ["gone", "a"]) expect(cluster.held("eu-1", key, "multi")).toEqual([]);
    cluster.stopAll();
  });
});

it("a partition that moves is sent about once, although its new node and its sources restart again and again", () => {
  const sent = { bytes: 0, lastFrom: "" };
  const cluster = SimulatedCluster.ready({
    regions: ["us"],
    nodesPerRegion: 3,
    partitions: 1,
    waiting: ["us-3"],
    settings: { catchUpBytesPerSecond: 500_000 },
    onMessage: (from: string, to: string, message: Message): void => {
      if (message.type !== "catch-up-page" || to !== "us-3") return;
      sent.bytes += bytesOf(message.body);
      sent.lastFrom = from;
    },
  });
  const dataBytes = ROWS * VALUE.length;
  load(cluster);
  cluster.put("us-1", "a", "old", { type: "multi" });
  move(cluster, "us-1", { "us-3": 1 });
  for (let kill = 1; kill <= KILLS; kill++) {
    cluster.waitUntil("more has come", () => sent.bytes > (dataBytes * kill) / (KILLS + 1));
    cluster.put("us-1", "k0", `new ${kill}`);
    if (kill === 2) cluster.execute(cluster.node("us-1"), deleteOf("a", "multi"));
    const node = cluster.node(kill % 2 === 0 ? sent.lastFrom : "us-3");
    cluster.kill(node, true);
    cluster.start(node);
  }
  cluster.waitUntil("all has moved", () => isMoved(cluster));
  // Each restart costs the log, and the page that was on its way.
  expect(sent.bytes).toBeLessThan(1.3 * dataBytes);
  expect([cluster.held("us-3", "k0"), cluster.held("us-3", "a", "multi")]).toEqual([[`new ${KILLS}`], []]);
  cluster.converge();
  cluster.stopAll();
});

it("a full sync whose source is removed does not keep the rows that it has passed from healing", () => {
  const settings = { maxHintWindowMs: 20_000, requestIdWindowMs: 10_000, catchUpBytesPerSecond: 100_000 };
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    replicas: 2,
    partitions: 1,
    settings,
  });
  const [source = "", syncing = ""] = cluster.replicasOf("k");
  const third = ["eu-1", "eu-2", "eu-3"].find((nodeId) => nodeId !== source && nodeId !== syncing) ?? "";
  for (let i = 0; i < 200; i++) cluster.put(source, `k${String(i).padStart(3, "0")}`, VALUE);
  cluster.stop(cluster.node(syncing));
  cluster.put(source, "missed", "v", { consistency: { level: "ONE" } });
  cluster.runFor(90_000);
  cluster.start(cluster.node(syncing));
  cluster.waitUntil("two pages", () => cluster.counter(syncing, "catch_up_rows") > PAGE_ROWS + 1);
  cluster.kill(cluster.node(source));
  cluster.runFor(6_000);
  cluster.node(third).api.removeMember(source, () => undefined);
  cluster.runFor(60_000);
  expect(cluster.held(syncing, "missed")).toEqual([]);

  const node = cluster.node(syncing);
  cluster.stop(node);
  expect(
    node.host.disk.flipBit((key) => key.toString("latin1", 0, 1) === "r" && key.includes("k005")),
  ).toBeDefined();
  cluster.start(node);
  cluster.waitUntil("the row is whole", () => cluster.counter(syncing, "rows_healed") === 1, 300_000);
  expect(cluster.held(syncing, "k005")).toEqual([VALUE]);
  cluster.stopAll();
});
