/** A wall clock that is grossly wrong, after a start or a step, leaves no trace in the cluster (rule 21). */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type AccessChange, tokenIdOf } from "../../src/access/index.js";
import { hlcWallMs } from "../../src/causality/index.js";
import { encodeRowKey, rowKeysBelow } from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { AccessOutcome, Operation } from "../../src/replication/index.js";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { ALL, backUp } from "./partial-replicas.js";
import { WatchReader } from "./watch-reader.js";

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

const RANGE: Operation = {
  kind: "range",
  partition: 0,
  range: rowKeysBelow(encodeRowKey(DataType.register, "b", Buffer.from("k"))),
  limit: 10,
  isKeysOnly: false,
};

const lasting = (value: string) => ({ ...putOf("k", value), ttlMs: 60_000 });

function clusterOf(nodesPerRegion = 1): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ partitions: 1, nodesPerRegion });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

/** Starts the nodes anew with clocks that are wrong by so much, and returns as soon as the first one serves. */
function restart(cluster: SimulatedCluster, byMs: number, nodeIds = ["eu-1"]): void {
  const nodes = nodeIds.map((nodeId) => cluster.node(nodeId));
  for (const node of nodes) cluster.stop(node);
  for (const node of nodes) {
    node.host.clock.step(byMs);
    cluster.start(node);
  }
  cluster.waitUntil("it serves", () => nodes[0]?.api.status().state === "READY");
}

/** How far the stamps of a node with a right clock are ahead of that clock, once all have heard each other. */
function stampsAheadMs(cluster: SimulatedCluster): number {
  cluster.runFor(3_000);
  const outcome = cluster.put("us-1", "other", "v");
  if (outcome.kind !== "written") throw new Error(`the put has ended as ${outcome.kind}`);
  return hlcWallMs(outcome.hlc) - cluster.node("us-1").host.clock.wallMs();
}

function change(cluster: SimulatedCluster, nodeId: string, made: AccessChange): AccessOutcome | undefined {
  const outcomes: AccessOutcome[] = [];
  cluster.node(nodeId).api.changeAccess(made, (outcome) => outcomes.push(outcome));
  cluster.waitUntil("an outcome", () => outcomes.length > 0);
  return outcomes[0];
}

describe("a node that starts with a wrong clock", () => {
  it.each([HOUR_MS, -HOUR_MS])("decides nothing by it (%i ms)", (byMs) => {
    const cluster = clusterOf();
    cluster.execute(cluster.node("eu-1"), lasting("first"), ALL);
    restart(cluster, byMs);
    const askedAtMs = cluster.world.time.nowMs;
    expect(cluster.values("eu-1", "k")).toEqual(["first"]);
    expect(cluster.world.time.nowMs - askedAtMs).toBeLessThan(600);
    expect(cluster.execute(cluster.node("eu-1"), lasting("second")).kind).toBe("written");
    expect(stampsAheadMs(cluster)).toBeLessThan(1_000);
    expect([cluster.counter("eu-1", "writes_coordinated"), cluster.values("us-1", "k")]).toEqual([
      0,
      ["second"],
    ]);
  });

  it.each([
    ["get", getOf("k")],
    ["scan", RANGE],
  ])("does not call a value absent to a %s that cannot wait", (_, read) => {
    const cluster = clusterOf();
    cluster.execute(cluster.node("eu-1"), lasting("first"), ALL);
    restart(cluster, HOUR_MS);
    const outcome = cluster.execute(cluster.node("eu-1"), read, { timeoutMs: 200 });
    expect(outcome).toMatchObject({ reason: "NOT_READY" });
  });

  it("goes on refusing writes while another of three nodes is down", () => {
    const cluster = clusterOf();
    restart(cluster, YEAR_MS);
    cluster.runFor(1_000);
    cluster.stop(cluster.node("ap-1"));
    cluster.runFor(1_000);
    expect(cluster.put("eu-1", "k", "v").kind).toBe("written");
    expect(stampsAheadMs(cluster)).toBeLessThan(1_000);
  });

  it("does not believe neighbours that are as wrong", () => {
    const cluster = clusterOf(3);
    cluster.execute(cluster.node("eu-1"), lasting("first"), ALL);
    cluster.cutRegions("eu", "ap");
    cluster.cutRegions("eu", "us");
    restart(cluster, HOUR_MS, ["eu-1", "eu-2", "eu-3"]);
    const put = cluster.begin("eu-1", lasting("second"));
    cluster.runFor(500);
    expect(put.outcome).toBeUndefined();
  });

  it("shows a watch no delete of a value that lives", () => {
    const cluster = clusterOf();
    const reader = new WatchReader(cluster);
    reader.begin("eu-1");
    const { token } = reader;
    reader.close();
    cluster.execute(cluster.node("eu-1"), lasting("first"), ALL);
    restart(cluster, HOUR_MS);
    reader.begin("eu-1", token);
    cluster.runFor(1_000);
    expect(reader.history.get("k")).toEqual(["first"]);
  });

  it("leaves no such value out of a backup", () => {
    const cluster = clusterOf();
    cluster.execute(cluster.node("eu-1"), lasting("first"), ALL);
    restart(cluster, HOUR_MS);
    expect(backUp(cluster, "eu-1")).toBe("first");
  });

  it.each([
    ["among its peers", "failed"],
    ["alone", "changed"],
  ])("forgets no token when users are changed there %s", (where, kind) => {
    const cluster = clusterOf();
    const id = tokenIdOf(Math.floor(cluster.node("us-1").host.clock.wallMs()) + HOUR_MS, "ab");
    change(cluster, "us-1", { kind: "add-user", user: { name: "ann", id: "1", passwordHash: undefined } });
    change(cluster, "us-1", { kind: "add-token", user: "ann", token: { id, secretHash: "h", note: "" } });
    if (where === "alone") cluster.isolate("eu-1");
    restart(cluster, YEAR_MS);
    expect(change(cluster, "eu-1", { kind: "set-password", user: "ann", passwordHash: "h" })?.kind).toBe(
      kind,
    );
    expect(cluster.node("eu-1").api.access?.token(id)).toBeDefined();
  });
});

describe("a node that waits for the clocks of its peers", () => {
  it("reads at once what does not expire", () => {
    const cluster = clusterOf();
    cluster.put("eu-1", "k", "v", ALL);
    cluster.isolate("eu-1");
    restart(cluster, 0);
    const askedAtMs = cluster.world.time.nowMs;
    expect(cluster.values("eu-1", "k")).toEqual(["v"]);
    expect(cluster.execute(cluster.node("eu-1"), RANGE)).toMatchObject({ rows: [{}] });
    expect(cluster.world.time.nowMs - askedAtMs).toBeLessThan(50);
  });

  it("lets a read wait that needs peers which it has not met yet", () => {
    const cluster = clusterOf();
    cluster.put("eu-1", "k", "v", ALL);
    cluster.stop(cluster.node("eu-1"));
    cluster.start(cluster.node("eu-1"));
    cluster.world.time.runUntil(() => cluster.node("eu-1").api.status().state === "READY", 1_000);
    // The wait ends with the first peer that agrees, so a read at `ALL` may still be sent to another node.
    expect(cluster.values("eu-1", "k", { consistency: { level: "QUORUM" } })).toEqual(["v"]);
  });

  it("lets no write overtake those that have waited", () => {
    const cluster = clusterOf();
    restart(cluster, 0);
    cluster.begin("eu-1", putOf("k", "first"));
    cluster.world.time.runUntil(() => !cluster.node("eu-1").api.isComparingClocks, 1_000);
    cluster.put("eu-1", "k", "second");
    cluster.runFor(100);
    expect(cluster.values("eu-1", "k")).toEqual(["second"]);
  });

  it("writes after three seconds if it stays alone", () => {
    const cluster = clusterOf();
    cluster.isolate("eu-1");
    restart(cluster, 0);
    expect(cluster.put("eu-1", "k", "v", { timeoutMs: 200 })).toMatchObject({ reason: "NOT_READY" });
    const waitedMs = [0, 1].map(() => {
      const askedAtMs = cluster.world.time.nowMs;
      expect(cluster.put("eu-1", "k", "v", { timeoutMs: 60_000 }).kind).toBe("written");
      return cluster.world.time.nowMs - askedAtMs;
    });
    expect(waitedMs.map((ms) => Math.round(ms / 1_000))).toEqual([3, 0]);
  });

  it.each([0, HOUR_MS])(
    "does not wait for a member that is down, if most agree on the time (%i ms)",
    (byMs) => {
      const cluster = clusterOf(2);
      cluster.kill(cluster.node("ap-1"));
      restart(cluster, byMs);
      cluster.runFor(600);
      expect(cluster.node("eu-1").api.isComparingClocks).toBe(false);
    },
  );
});

describe("a write whose client has given up while its node stood still", () => {
  it.each(["clocks", "stamps"])("is not applied after a wait for %s", (awaited) => {
    const cluster = clusterOf(awaited === "clocks" ? 1 : 3);
    if (awaited === "clocks") restart(cluster, 0);
    const old = cluster.begin("eu-1", putOf("k", "old"), { timeoutMs: 1_000 });
    cluster.runFor(0.2);
    cluster.node("eu-1").host.pause();
    cluster.runFor(5_000);
    cluster.put("us-1", "k", "newer");
    cluster.runFor(1_000);
    cluster.node("eu-1").host.resume();
    cluster.runFor(5_000);
    expect(old.outcome).toMatchObject({ reason: "NOT_READY" });
    expect(cluster.values("us-1", "k", ALL)).toEqual(["newer"]);
  });
});

it("a node whose clock is right takes no stamp from a wrong majority at its start", () => {
  const cluster = clusterOf();
  const wrong = ["ap-1", "eu-1"].map((nodeId) => cluster.node(nodeId).host.clock);
  for (const clock of wrong) clock.step(YEAR_MS);
  restart(cluster, 0, ["us-1"]);
  cluster.runFor(2_000);
  for (const clock of wrong) clock.step(-YEAR_MS);
  cluster.runFor(5_000);
  expect(stampsAheadMs(cluster)).toBeLessThan(1_000);
});

it("a clock that jumps between two writes of one millisecond puts no stamp ahead", () => {
  const cluster = clusterOf();
  cluster.begin("eu-1", putOf("a", "v"));
  cluster.node("eu-1").host.clock.step(YEAR_MS);
  cluster.begin("eu-1", putOf("b", "v"));
  expect(stampsAheadMs(cluster)).toBeLessThan(1_000);
});

it("a clock that jumps between any two readings of one write puts no stamp ahead", () => {
  for (let jumpsAt = 1, readings = 1; jumpsAt <= readings; jumpsAt++) {
    const cluster = clusterOf();
    const { clock } = cluster.node("eu-1").host;
    const read = clock.wallMs.bind(clock);
    readings = 0;
    const spy = vi.spyOn(clock, "wallMs").mockImplementation(() => {
      if (++readings === jumpsAt) clock.step(YEAR_MS);
      return read();
    });
    cluster.begin("eu-1", putOf("k", "v"));
    spy.mockRestore();
    expect(stampsAheadMs(cluster)).toBeLessThan(1_000);
  }
});

it("a node stamps its first writes above what a crash may have lost", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1, regions: ["eu", "us"] });
  onTestFinished(() => cluster.stopAll());
  const startMs = cluster.node("eu-1").host.clock.wallMs();
  restart(cluster, 0);
  const outcome = cluster.put("eu-1", "k", "v");
  expect(outcome.kind === "written" && hlcWallMs(outcome.hlc)).toBeGreaterThanOrEqual(startMs + 1_000);
});

it("a node tells its peers a stamp above what a crash may have lost, before it has written anything", () => {
  const cluster = clusterOf();
  const startMs = cluster.node("eu-1").host.clock.wallMs();
  restart(cluster, 0);
  cluster.runFor(300);
  const outcome = cluster.put("us-1", "k", "v", { consistency: { level: "QUORUM" }, isOrdered: true });
  expect(outcome.kind === "written" && hlcWallMs(outcome.hlc)).toBeGreaterThanOrEqual(startMs + 1_000);
});

describe("behind a line that is full in one direction", () => {
  const LOCAL = { consistency: { level: "LOCAL_QUORUM" } } as const;

  /** eu-1 writes twice as much as its lines carry, so that its heartbeats wait for seconds. Returns how the writes have ended. */
  function overfill(cluster: SimulatedCluster): Set<string> {
    for (const region of ["us", "ap"]) cluster.world.network.limitBandwidth("eu", region, 50_000);
    const outcomes = new Set<string>();
    for (let at = 0; at < 100; at++) {
      outcomes.add(cluster.put("eu-1", `k${at}`, "x".repeat(20_000), LOCAL).kind);
      cluster.runFor(200);
    }
    return outcomes;
  }

  function offsetsMs(cluster: SimulatedCluster): number[] {
    const { peers } = cluster.node("eu-1").api.status();
    expect(Math.min(...peers.map(({ roundTripMs }) => roundTripMs))).toBeGreaterThan(3_000);
    return peers.map(({ clockOffsetMs }) => clockOffsetMs);
  }

  it("a right clock is not taken for a wrong one", () => {
    const cluster = clusterOf();
    cluster.runFor(2_000);
    expect([...overfill(cluster)]).toEqual(["written"]);
    expect(cluster.counter("eu-1", "writes_coordinated")).toBe(100);
    for (const offsetMs of offsetsMs(cluster)) expect(Math.abs(offsetMs)).toBeLessThan(50);
  });

  it.each([1_000, -1_000])("a step of the own clock by %i ms is still found", (byMs) => {
    const cluster = clusterOf();
    cluster.runFor(2_000);
    overfill(cluster);
    cluster.node("eu-1").host.clock.step(byMs);
    cluster.runFor(1_000);
    for (const offsetMs of offsetsMs(cluster)) expect(Math.abs(offsetMs + byMs)).toBeLessThan(50);
  });
});

it("writes do not count as late at a node whose clock is known to be ahead", () => {
  const cluster = clusterOf();
  cluster.runFor(2_000);
  cluster.node("eu-1").host.clock.step(HOUR_MS);
  cluster.put("us-1", "k", "v", ALL);
  cluster.runFor(100);
  const [fromUs] = cluster.node("eu-1").api.lag().regions;
  expect(fromUs?.count).toBe(1);
  expect(fromUs?.maxMs).toBeLessThan(1_000);
});
