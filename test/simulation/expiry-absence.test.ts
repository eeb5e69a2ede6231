/** Who was away when values ended and were reclaimed brings nothing of them back, and loses nothing that it was told meanwhile. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { Outcome } from "../../src/replication/index.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { tombstones } from "./inspected.js";
import { ALL, kept, ONE, shown, shownAlone, TYPES, write } from "./lasting.js";

const TTL_MS = 10_000;
const LONGER_MS = 150_000;
/** One more than two: without three clocks nobody knows the time well enough to reclaim. */
const REGIONS = ["ap", "eu", "sa", "us"];
const NOTHING = REGIONS.map(() => "");

/** One of each type in one partition; the register replaced a value without an end. */
function withValues(
  settings: { maxHintWindowMs?: number; requestIdWindowMs?: number } = {},
): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ partitions: 1, regions: REGIONS, settings });
  cluster.execute(cluster.node("ap-1"), write("register", "old"), { consistency: ALL });
  for (const type of TYPES) {
    const outcome = cluster.execute(cluster.node("eu-1"), write(type, "v", TTL_MS), { consistency: ALL });
    expect(outcome.kind).toBe("written");
  }
  return cluster;
}

function expectNothing(cluster: SimulatedCluster): void {
  for (const type of TYPES) {
    expect([type, ...shownAlone(cluster, type)]).toEqual([type, ...NOTHING]);
    expect([type, shown(cluster, "us-1", type, ALL)]).toEqual([type, ""]);
  }
}

function waitUntilNothingIsLeft(cluster: SimulatedCluster): void {
  cluster.waitUntil("nothing is left", () => tombstones(cluster) === 0 && kept(cluster) === 0);
}

/** Each of three nodes keeps its row and its entry of the index, because the member that is away may have prolonged it. */
function waitUntilCounterIsLeft(cluster: SimulatedCluster): void {
  cluster.waitUntil("all but the counter is reclaimed", () => kept(cluster) === 6);
}

describe("what ends while a member is away", () => {
  it("does not come back with it, nor once nothing is left of it", () => {
    const cluster = withValues();
    const away = cluster.node("us-1");
    cluster.kill(away);
    waitUntilCounterIsLeft(cluster);
    cluster.runFor(60_000);
    // Until all have seen it, a register is remembered as gone.
    expect(tombstones(cluster)).toBe(3);
    cluster.start(away);
    cluster.converge();
    expectNothing(cluster);
    waitUntilNothingIsLeft(cluster);
    cluster.converge();
    expectNothing(cluster);
    cluster.stopAll();
  });

  it("does not come back with it where no log tells any more that it was removed", () => {
    const windowMs = 60_000;
    const cluster = withValues({ maxHintWindowMs: windowMs, requestIdWindowMs: TTL_MS });
    cluster.kill(cluster.node("us-1"));
    waitUntilCounterIsLeft(cluster);
    cluster.runFor(2 * windowMs);
    expect(cluster.total("hints_expired")).toBeGreaterThan(0);
    cluster.start(cluster.node("us-1"));
    cluster.converge();
    expectNothing(cluster);
    waitUntilNothingIsLeft(cluster);
    cluster.stopAll();
  });

  it("does not come back with a disk of before, once all have purged it", () => {
    const cluster = withValues();
    const back = cluster.node("us-1");
    const snapshot = back.host.disk.snapshot();
    cluster.runFor(TTL_MS);
    waitUntilNothingIsLeft(cluster);
    cluster.kill(back);
    back.host.disk.rollback(snapshot, "disk");
    cluster.start(back);
    cluster.waitUntil("it has heard of the others", () => kept(cluster) === 0);
    cluster.converge();
    expectNothing(cluster);
    waitUntilNothingIsLeft(cluster);
    expectNothing(cluster);
    cluster.stopAll();
  });
});

describe("what is written for longer at the side of one, while the others reclaim what was there", () => {
  it.each([
    ["before its end", TTL_MS / 2],
    ["after its end", TTL_MS + 1],
    ["long after it", TTL_MS + 60_000],
  ])("stays: %s", (_when, atMs) => {
    const cluster = withValues();
    cluster.isolate("us-1");
    cluster.runFor(atMs);
    for (const type of TYPES)
      expect(
        cluster.execute(cluster.node("us-1"), write(type, "new", LONGER_MS), { consistency: ONE }).kind,
      ).toBe("written");
    cluster.runFor(20_000);
    expect(cluster.total("rows_reclaimed")).toBeGreaterThan(0);
    cluster.healAll();
    cluster.converge();
    // An add after the end begins the counter anew.
    const counter = atMs < TTL_MS ? "2" : "1";
    const expected = { register: "new", multi: "new", counter, flag: "there", set: "there", map: "new" };
    for (const type of TYPES)
      expect([type, ...shownAlone(cluster, type)]).toEqual([type, ...REGIONS.map(() => expected[type])]);
    cluster.runFor(LONGER_MS);
    expectNothing(cluster);
    waitUntilNothingIsLeft(cluster);
    cluster.stopAll();
  });
});

describe("what was put at the side of one, before what the others put with an end", () => {
  it.each([
    ["before that end", TTL_MS / 2],
    ["when that is reclaimed, and only its tombstone tells of it", TTL_MS + 60_000],
  ])("has lost, and does not show when it comes: %s", (_when, apartMs) => {
    const cluster = SimulatedCluster.ready({ partitions: 1, regions: REGIONS });
    cluster.isolate("us-1");
    cluster.execute(cluster.node("us-1"), write("register", "older"), { consistency: ONE });
    cluster.runFor(2_000);
    cluster.execute(cluster.node("eu-1"), write("register", "newer", TTL_MS), { consistency: ONE });
    cluster.runFor(apartMs);
    expect(tombstones(cluster)).toBe(apartMs > TTL_MS ? 3 : 0);
    cluster.healAll();
    cluster.converge();
    cluster.runFor(TTL_MS);
    expect(shownAlone(cluster, "register")).toEqual(NOTHING);
    waitUntilNothingIsLeft(cluster);
    expect(shownAlone(cluster, "register")).toEqual(NOTHING);
    cluster.stopAll();
  });
});

describe("a counter that was prolonged while its first replica was away", () => {
  const QUORUM = { level: "QUORUM" } as const;

  /** The first in line knows one add, whose end has passed. The others know a second one, which comes last in their logs. */
  function prolonged(leave: (cluster: SimulatedCluster, first: RunningNode) => void, nodesPerRegion = 3) {
    const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu"], nodesPerRegion, replicas: 3 });
    onTestFinished(() => cluster.stopAll());
    const [first, second, third] = cluster.replicasOf("k").map((nodeId) => cluster.node(nodeId));
    if (first === undefined || second === undefined || third === undefined) throw new Error("three replicas");
    const add = (node: RunningNode, ttlMs: number): Outcome =>
      cluster.execute(node, write("counter", "", ttlMs), { consistency: QUORUM, isOrdered: false });
    add(second, 3 * TTL_MS);
    cluster.runFor(1_000);
    leave(cluster, first);
    cluster.runFor(5_000);
    for (let at = 0; at < 400; at++) cluster.put(third.member.nodeId, `k${at}`, "x".repeat(500));
    add(third, LONGER_MS);
    cluster.runFor(3 * TTL_MS);
    expect(shown(cluster, second.member.nodeId, "counter", QUORUM)).toBe("2");
    cluster.world.network.limitBandwidth("eu", "eu", 100_000);
    const count = (): string => {
      cluster.runFor(15_000);
      return shown(cluster, second.member.nodeId, "counter", ALL);
    };
    return { add, cluster, count, first };
  }

  it("is not reclaimed by that replica while it catches up", () => {
    const { cluster, count, first } = prolonged((cluster, node) => cluster.stop(node));
    cluster.start(first);
    expect(count()).toBe("2");
  });

  it("is not reclaimed by that replica when it has stood still", () => {
    const { count, first } = prolonged((_cluster, node) => node.host.pause());
    first.host.resume();
    expect(count()).toBe("2");
  });

  it("is not reclaimed by that replica when it has stood still, and hears other nodes sooner than the replicas", () => {
    const { cluster, count, first } = prolonged((_cluster, node) => node.host.pause(), 5);
    for (const other of cluster.replicasOf("k").slice(1)) cluster.cut(first.member.nodeId, other);
    first.host.resume();
    cluster.runFor(8_000);
    cluster.healAll();
    expect(count()).toBe("2");
  });

  it("is not reclaimed by replicas that are cut off from those that have prolonged it, while other rows are", () => {
    const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu", "us"], nodesPerRegion: 3 });
    onTestFinished(() => cluster.stopAll());
    cluster.execute(cluster.node("us-1"), write("counter", "", TTL_MS), { consistency: ALL });
    cluster.execute(cluster.node("us-1"), write("flag", "", TTL_MS + 1), { consistency: ALL });
    cluster.cutRegions("eu", "us");
    cluster.execute(cluster.node("us-2"), write("counter", "", LONGER_MS));
    cluster.runFor(4 * TTL_MS);
    const reclaimed = ["eu-1", "eu-2", "eu-3"].map((nodeId) => cluster.counter(nodeId, "rows_reclaimed"));
    expect(reclaimed.toSorted()).toEqual([0, 0, 1]);
    cluster.healAll();
    cluster.converge();
    expect(shown(cluster, "eu-1", "counter", ALL)).toBe("2");
  });

  it("is not reclaimed by a replica that was cut off just before its end, and has not noticed that yet", () => {
    const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu"], nodesPerRegion: 3 });
    onTestFinished(() => cluster.stopAll());
    const [first = "", second = "", third = ""] = cluster.replicasOf("k");
    cluster.execute(cluster.node(second), write("counter", "", TTL_MS), { consistency: ALL });
    cluster.runFor(TTL_MS - 700);
    cluster.isolate(first);
    cluster.execute(cluster.node(third), write("counter", "", LONGER_MS), { consistency: QUORUM });
    cluster.runFor(TTL_MS);
    cluster.healAll();
    cluster.converge();
    expect(shown(cluster, second, "counter", ALL)).toBe("2");
  });

  it("does not begin at zero with an add at that replica, even if the add is not ordered", () => {
    const { add, cluster, count, first } = prolonged((cluster, node) => cluster.stop(node));
    cluster.start(first);
    cluster.waitUntil("a page has come", () => cluster.counter(first.member.nodeId, "catch_up_rows") > 0);
    cluster.world.network.liftLimit("eu", "eu");
    expect([add(first, LONGER_MS).kind, count()]).toEqual(["written", "3"]);
  });
});
