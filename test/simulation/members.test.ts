/** A dead member is removed: the others go on without it, and it is refused when it comes back. */
import { describe, expect, it } from "vitest";
import type { RemovalOutcome } from "../../src/node/index.js";
import { NodeKeeper, putOf, type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { viewOf } from "../../src/topology/index.js";
import { copiesHeld, rowsOf, tombstones } from "./inspected.js";
import { change, move } from "./moving.js";

type Options = Parameters<typeof SimulatedCluster.ready>[0];

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const ALL = { consistency: { level: "ALL" } } as const;
const ONE = { consistency: { level: "ONE" } } as const;

/** A cluster whose nodes are built again when they end, as a server does. */
function kept(options: Options = {}): SimulatedCluster {
  const owner = {
    ended: (node: RunningNode) => keeper.ended(node),
    startFailed: (node: RunningNode, error: Error) => keeper.startFailed(node, error),
  };
  const cluster = new SimulatedCluster({ ...options, owner });
  const keeper = new NodeKeeper(cluster, true, {
    tell: (text) => cluster.log.push(text),
    ended: () => undefined,
    losesAcknowledged: () => undefined,
    mayLose: () => false,
  });
  keeper.startAll();
  cluster.waitUntil("all are ready", () =>
    cluster.nodes.every(({ api }) => api.status().state === "READY" && !api.isComparingClocks),
  );
  return cluster;
}

function remove(cluster: SimulatedCluster, at: string, nodeId: string): RemovalOutcome {
  let outcome: RemovalOutcome | undefined;
  cluster.node(at).api.removeMember(nodeId, (answer) => {
    outcome = answer;
  });
  cluster.waitUntil("an answer", () => outcome !== undefined);
  if (outcome === undefined) throw new Error("unreachable");
  return outcome;
}

/** `key = value`, or what else became of it. */
function quarantineOf(cluster: SimulatedCluster, nodeId: string): string[] {
  const texts = cluster
    .node(nodeId)
    .quarantine.map(
      ({ key, state }) => `${key} ${state.kind === "value" ? `= ${state.data}` : `is ${state.kind}`}`,
    );
  return [...new Set(texts)].sort();
}

function refusalOf(outcome: RemovalOutcome): string {
  return outcome.kind === "failed" ? `${outcome.reason} ${outcome.message}` : "none";
}

function staying(cluster: SimulatedCluster, ...gone: readonly string[]): RunningNode[] {
  return cluster.nodes.filter(({ member }) => !gone.includes(member.nodeId));
}

function isSettled(nodes: readonly RunningNode[], version: number): boolean {
  return nodes.every(
    ({ api, isUp }) =>
      isUp &&
      api.layout.version === version &&
      api.status().state === "READY" &&
      api.status().peers.every(({ isAlive }) => isAlive),
  );
}

/** Kills it, waits until it is missed, and has it removed. */
function killAndRemove(cluster: SimulatedCluster, at: string, nodeId: string): void {
  cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  expect(remove(cluster, at, nodeId)).toEqual({ kind: "removed", layoutVersion: 2 });
  const others = staying(cluster, nodeId);
  cluster.waitUntil("all have the layout", () => isSettled(others, 2));
}

describe("a dead member", () => {
  it("has the copies that were held for it go to a replica that stays", () => {
    const cluster = kept({ regions: ["eu"], nodesPerRegion: 5, partitions: 1 });
    const [coordinator = "", home = "", third = ""] = cluster.replicasOf("k");
    for (const nodeId of [home, third]) cluster.kill(cluster.node(nodeId));
    cluster.runFor(5_000);
    const written = cluster.execute(cluster.node(coordinator), putOf("k", "v"), { isSloppy: true });
    expect(written).toMatchObject({ kind: "written", fallbackAcks: 1 });
    cluster.start(cluster.node(third));
    cluster.runFor(10_000);
    expect(copiesHeld(cluster)).toBe(1);
    killAndRemove(cluster, coordinator, home);
    cluster.waitUntil("nobody holds a copy", () => copiesHeld(cluster) === 0, 30_000);
    expect(cluster.total("fallback_dropped")).toBe(0);
    expect(cluster.values(third, "k", ALL)).toEqual(["v"]);
    cluster.stopAll();
  });

  it("is removed while others write, and what it kept from being purged is purged", () => {
    const options = { regions: ["eu", "us"], nodesPerRegion: 2, partitions: 2 };
    const cluster = kept({ ...options, settings: { requestIdWindowMs: 5_000 } });
    for (let i = 0; i < 20; i++) cluster.put("eu-1", `k${i}`, "v", ALL);
    cluster.kill(cluster.node("us-1"));
    cluster.runFor(5_000);
    for (let i = 0; i < 10; i++) cluster.delete("eu-2", `k${i}`, QUORUM);
    cluster.runFor(30_000);
    expect(tombstones(cluster)).toBe(30);
    let failed = 0;
    for (let i = 0; i < 200; i++)
      cluster.world.time.schedule(i * 20, () =>
        cluster.submit(cluster.node("eu-2"), putOf(`w${i}`, "v"), ONE, ({ kind }) => {
          if (kind === "failed") failed++;
        }),
      );
    cluster.runFor(1_000);
    expect(remove(cluster, "eu-1", "us-1")).toEqual({ kind: "removed", layoutVersion: 2 });
    const others = staying(cluster, "us-1");
    cluster.waitUntil("all have the layout", () => isSettled(others, 2), 10_000);
    cluster.waitUntil("all are purged", () => tombstones(cluster) === 0, 60_000);
    expect(failed).toBeLessThan(100);
    for (const { api } of others) {
      expect(api.status().peers.map(({ nodeId }) => nodeId)).not.toContain("us-1");
      expect(api.hints().map(({ nodeId }) => nodeId)).not.toContain("us-1");
    }
    cluster.waitUntil("no log is kept", () =>
      others.every((node) => rowsOf(cluster, node)[0]?.logEntries === 0),
    );
    cluster.stopAll();
  });

  it("leaves its place to others of its region, which catch up before they vote", () => {
    const cluster = kept({ regions: ["eu"], nodesPerRegion: 5, partitions: 16 });
    for (let i = 0; i < 60; i++) cluster.put("eu-1", `k${i}`, `v${i}`, QUORUM);
    const heldBefore = cluster.node("eu-1").api.status().partitionsHeld;
    killAndRemove(cluster, "eu-1", "eu-4");
    expect(cluster.node("eu-1").api.status().partitionsHeld).toBeGreaterThan(heldBefore);
    const { layout } = cluster.node("eu-1").api;
    for (const set of layout.replicaSets) expect(set).toHaveLength(3);
    cluster.runFor(5_000);
    for (let i = 0; i < 60; i++)
      for (const { member } of staying(cluster, "eu-4"))
        expect(cluster.values(member.nodeId, `k${i}`, ONE)).toEqual([`v${i}`]);
    cluster.stopAll();
  });

  it("is unknown to one that was away during the removal until that one is back", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 4 });
    cluster.kill(cluster.node("ap-2"));
    killAndRemoveWithout(cluster, "eu-1", "us-2", "ap-2");
    cluster.start(cluster.node("ap-2"));
    cluster.waitUntil("it has learned", () => isSettled(staying(cluster, "us-2"), 2));
    // What it was told survives a restart, though its configuration says otherwise.
    cluster.kill(cluster.node("ap-2"));
    cluster.start(cluster.node("ap-2"));
    cluster.runFor(50);
    expect(cluster.node("ap-2").api.layout.version).toBe(2);
    cluster.stopAll();
  });

  it("comes back, is told, and ends; nothing changes for the others", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 2 });
    cluster.put("eu-1", "k", "before", ALL);
    cluster.isolate("us-1");
    cluster.runFor(5_000);
    expect(cluster.put("us-1", "k", "alone", ONE).kind).toBe("written");
    expect(remove(cluster, "eu-1", "us-1").kind).toBe("removed");
    const others = staying(cluster, "us-1");
    cluster.waitUntil("all have the layout", () => isSettled(others, 2));
    cluster.healAll();
    cluster.waitUntil("it has ended", () => cluster.node("us-1").isRemoved, 20_000);
    cluster.runFor(10_000);
    expect(isSettled(others, 2)).toBe(true);
    for (const { member } of others) expect(cluster.held(member.nodeId, "k")).toEqual(["before"]);
    expect(quarantineOf(cluster, "us-1")).toEqual(["k = alone"]);
    cluster.stopAll();
  });
});

/** As `killAndRemove`, with another one that is away. */
function killAndRemoveWithout(cluster: SimulatedCluster, at: string, nodeId: string, away: string): void {
  cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  expect(remove(cluster, at, nodeId).kind).toBe("removed");
  cluster.waitUntil("all that are there have the layout", () =>
    staying(cluster, nodeId, away).every(({ api }) => api.layout.version === 2),
  );
}

describe("removing a member", () => {
  it("is refused when it is alive, unknown, the node itself, or the last of its region", () => {
    const cluster = kept({ partitions: 1 });
    expect(refusalOf(remove(cluster, "eu-1", "us-1"))).toMatch(/^REMOVAL_REFUSED node us-1 is alive/);
    expect(refusalOf(remove(cluster, "eu-1", "eu-1"))).toMatch(/^REMOVAL_REFUSED node eu-1 cannot remove/);
    expect(refusalOf(remove(cluster, "eu-1", "us-9"))).toMatch(/^BAD_REQUEST node_id: us-9 is not a member/);
    cluster.stopAll();
  });

  it("says by which layout it was removed", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 1 });
    killAndRemove(cluster, "eu-1", "us-1");
    cluster.waitUntil("it is there again", () => cluster.node("eu-1").api.status().state === "READY");
    expect(refusalOf(remove(cluster, "eu-1", "us-1"))).toMatch(
      /^REMOVAL_REFUSED us-1 was removed by layout 2; nothing was done/,
    );
    cluster.stopAll();
  });

  it("is refused on the smaller side of a partition", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 1 });
    cluster.cutRegions("us", "eu");
    cluster.cutRegions("us", "ap");
    cluster.runFor(5_000);
    expect(refusalOf(remove(cluster, "us-1", "eu-1"))).toMatch(/reaches 2 of the 6 members/);
    expect(remove(cluster, "eu-1", "us-1").kind).toBe("removed");
    cluster.stopAll();
  });

  it("is refused on one side of two equal halves, so that these cannot remove each other", () => {
    const cluster = kept({ regions: ["eu", "us"], nodesPerRegion: 2, partitions: 1 });
    cluster.cutRegions("us", "eu");
    cluster.runFor(5_000);
    expect(refusalOf(remove(cluster, "us-1", "eu-1"))).toMatch(/reaches 2 of the 4 members.*--lost/);
    expect(remove(cluster, "eu-1", "us-1").kind).toBe("removed");
    cluster.stopAll();
  });

  it("that was the last of its region ends the reports of that region's lag", () => {
    const cluster = kept({ partitions: 2 });
    const regions = (): string[] =>
      cluster
        .node("eu-1")
        .api.lag()
        .regions.map(({ region }) => region);
    for (const at of ["ap-1", "us-1"]) cluster.put(at, "key", "v", ALL);
    expect(regions()).toEqual(["ap", "us"]);
    cluster.kill(cluster.node("us-1"));
    cluster.runFor(5_000);
    cluster.node("eu-1").api.changeLayout({ kind: "give-up", nodeIds: ["us-1"] }, () => undefined);
    cluster.waitUntil("it is given up", () => cluster.node("eu-1").api.layout.members.length === 2);
    expect(regions()).toEqual(["ap"]);
    cluster.stopAll();
  });

  it("of two members at once, asked of two nodes, is one removal after the other", () => {
    for (const [first, second] of [
      ["us-1", "us-2"],
      ["us-2", "us-1"],
    ] as const) {
      const cluster = kept({ regions: ["eu", "us"], nodesPerRegion: 4, partitions: 4 });
      for (const nodeId of [first, second]) cluster.kill(cluster.node(nodeId));
      cluster.runFor(5_000);
      const outcomes: RemovalOutcome[] = [];
      cluster.node("eu-1").api.removeMember(first, (outcome) => outcomes.push(outcome));
      cluster.node("eu-2").api.removeMember(second, (outcome) => outcomes.push(outcome));
      cluster.waitUntil("both are answered", () => outcomes.length === 2);
      expect(outcomes).toEqual([
        { kind: "removed", layoutVersion: 2 },
        { kind: "removed", layoutVersion: 3 },
      ]);
      const others = staying(cluster, first, second);
      cluster.waitUntil("all have the last layout", () => isSettled(others, 3));
      expect(new Set(others.map(({ api }) => JSON.stringify(api.layout))).size).toBe(1);
      cluster.stopAll();
    }
  });

  it("of one member, asked of two nodes at once, is one removal", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 4 });
    cluster.kill(cluster.node("us-2"));
    cluster.runFor(5_000);
    for (const at of ["eu-1", "ap-1"]) cluster.node(at).api.removeMember("us-2", () => undefined);
    cluster.waitUntil("all have it", () => isSettled(staying(cluster, "us-2"), 2));
    expect(cluster.log.filter((line) => line.includes("two changes were made at once"))).toEqual([]);
    cluster.stopAll();
  });
});

describe("an emptied node whose peers are given up before it was filled", () => {
  it("takes writes without another restart", () => {
    const cluster = kept({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
    cluster.put("eu-1", "k", "v", ALL);
    for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
    const node = cluster.node("eu-1");
    cluster.wipe(node);
    cluster.start(node);
    cluster.runFor(15_000);
    expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: ["eu-2", "eu-3"] }).kind).toBe("changed");
    cluster.runFor(15_000);
    expect(cluster.put("eu-1", "k", "w")).toMatchObject({ kind: "written" });
    cluster.stopAll();
  });
});

describe("what only a removed member had", () => {
  /** us-1 alone for a while, then removed, and back. */
  function returned(cluster: SimulatedCluster, alone: () => void): void {
    cluster.isolate("us-1");
    cluster.runFor(5_000);
    alone();
    expect(remove(cluster, "eu-1", "us-1").kind).toBe("removed");
    cluster.waitUntil("all have the layout", () => isSettled(staying(cluster, "us-1"), 2));
    cluster.healAll();
    cluster.waitUntil(
      "it has ended",
      () => cluster.node("us-1").isRemoved && !cluster.node("us-1").isUp,
      20_000,
    );
  }

  it("is found: puts, deletes of both types, siblings, and the last of what was overwritten; nothing that others have", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 2 });
    for (const key of ["shared", "gone"]) cluster.put("us-1", key, "before", ALL);
    for (const key of ["m", "m-gone"]) cluster.put("us-1", key, "before", { ...ALL, type: "multi" });
    cluster.runFor(10_000);
    returned(cluster, () => {
      for (const value of ["one", "two", "three"]) cluster.put("us-1", "k", value, ONE);
      cluster.put("us-1", "m", "sibling", { ...ONE, type: "multi" });
      cluster.delete("us-1", "gone", ONE);
      cluster.delete("us-1", "m-gone", { ...ONE, type: "multi" });
    });
    expect(quarantineOf(cluster, "us-1")).toEqual([
      "gone is deleted",
      "k = three",
      "m = sibling",
      "m-gone is deleted",
    ]);
    expect(cluster.held("eu-1", "m", "multi")).toEqual(["before"]);
    cluster.stopAll();
  });

  it("is found at each node of a region that was given up, whichever of them had coordinated it", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 2 });
    const [level, lost] = [
      { consistency: { level: "LOCAL_QUORUM" } } as const,
      ["us-1", "us-2", "ap-1", "ap-2"],
    ];
    cluster.put("us-1", "shared", "before", ALL);
    cluster.runFor(10_000);
    cluster.cutRegions("us", "eu");
    cluster.cutRegions("ap", "eu");
    cluster.runFor(5_000);
    for (const at of lost) expect(cluster.put(at, `by-${at}`, "v", level).kind).toBe("written");
    cluster.runFor(10_000);
    let isGivenUp = false;
    cluster.node("eu-1").api.changeLayout({ kind: "give-up", nodeIds: lost }, ({ kind }) => {
      isGivenUp = kind === "changed";
    });
    cluster.waitUntil("they are given up", () => isGivenUp);
    cluster.healAll();
    const areOut = (): boolean => lost.every((at) => cluster.node(at).isRemoved && !cluster.node(at).isUp);
    cluster.waitUntil("they have ended", areOut, 20_000);
    for (const at of lost) expect(quarantineOf(cluster, at)).toEqual(lost.map((by) => `by-${by} = v`).sort());
    cluster.stopAll();
  });

  it("is found at a fallback, as far as no later copy has replaced it, if the coordinator of sloppy writes is lost", () => {
    const cluster = kept({ regions: ["eu", "us"], nodesPerRegion: 3, replicas: 2, partitions: 1 });
    const lost = ["us-1", "us-2", "us-3"];
    const [coordinator = "", home = ""] = cluster.replicasOf("k").filter((id) => lost.includes(id));
    const fallback = cluster.node(lost.find((id) => id !== coordinator && id !== home) ?? "");
    cluster.cutRegions("us", "eu");
    cluster.kill(cluster.node(home));
    cluster.runFor(5_000);
    for (const put of [putOf("k", "old"), putOf("k", "new"), putOf("other", "v")])
      expect(cluster.execute(cluster.node(coordinator), put, { isSloppy: true })).toMatchObject({
        fallbackAcks: 1,
      });
    cluster.kill(cluster.node(coordinator));
    cluster.node("eu-1").api.changeLayout({ kind: "give-up", nodeIds: lost }, () => undefined);
    cluster.runFor(10_000);
    cluster.healAll();
    cluster.waitUntil("it has ended", () => fallback.isRemoved && !fallback.isUp, 20_000);
    expect(quarantineOf(cluster, fallback.member.nodeId)).toEqual(["k = new", "other = v"]);
    cluster.stopAll();
  });

  it("has nothing of a delete that found nothing", () => {
    const cluster = kept({ partitions: 1 });
    cluster.isolate("us-1");
    cluster.delete("us-1", "absent", { ...ONE, type: "multi", requestId: "ab".repeat(16) });
    cluster.put("us-1", "key", "v", ONE);
    cluster.runFor(5_000);
    cluster.node("eu-1").api.changeLayout({ kind: "give-up", nodeIds: ["us-1"] }, () => undefined);
    cluster.runFor(5_000);
    cluster.healAll();
    cluster.waitUntil("it has ended", () => !cluster.node("us-1").isUp, 20_000);
    expect(quarantineOf(cluster, "us-1")).toEqual(["key = v"]);
    cluster.stopAll();
  });

  it("has no copy of a sloppy write whose coordinator stays", () => {
    const cluster = kept({ regions: ["eu"], nodesPerRegion: 5, replicas: 2, partitions: 1 });
    const [coordinator = "", home = ""] = cluster.replicasOf("k");
    cluster.kill(cluster.node(home));
    cluster.runFor(5_000);
    cluster.execute(cluster.node(coordinator), putOf("k", "v"), { isSloppy: true });
    const fallback = cluster.nodes.find(({ member }) => cluster.counter(member.nodeId, "fallback_held") > 0);
    if (fallback === undefined) throw new Error("no node holds a copy");
    cluster.kill(fallback);
    cluster.runFor(5_000);
    expect(refusalOf(remove(cluster, coordinator, fallback.member.nodeId))).toBe("none");
    cluster.start(fallback);
    cluster.waitUntil("it has ended", () => fallback.isRemoved && !fallback.isUp, 20_000);
    expect(quarantineOf(cluster, fallback.member.nodeId)).toEqual([]);
    cluster.stopAll();
  });

  it("is found after a crash, which loses what was known of the others, and though the log was cut", () => {
    const settings = { requestIdWindowMs: 1_000, maxHintWindowMs: 20_000 };
    const cluster = kept({ nodesPerRegion: 2, partitions: 2, settings });
    cluster.put("us-1", "shared", "before", ALL);
    cluster.runFor(10_000);
    returned(cluster, () => {
      for (let i = 0; i < 50; i++) cluster.put("us-1", `k${i}`, "alone", ONE);
      cluster.runFor(90_000);
      expect(cluster.counter("us-1", "log_entries_trimmed")).toBeGreaterThan(40);
      cluster.kill(cluster.node("us-1"));
      cluster.start(cluster.node("us-1"));
      cluster.runFor(2_000);
      cluster.put("us-1", "last", "alone", ONE);
    });
    const names = Array.from({ length: 50 }, (_, i) => `k${i} = alone`);
    expect(quarantineOf(cluster, "us-1")).toEqual([...names, "last = alone"].sort());
    cluster.stopAll();
  });

  it("leaves out what the others had confirmed some seconds before a crash", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 2 });
    for (let second = 0; second < 20; second++) {
      cluster.put("us-1", `k${second}`, "shared", ALL);
      cluster.runFor(1_000);
    }
    cluster.runFor(5_000);
    const node = cluster.node("us-1");
    cluster.kill(node);
    cluster.runFor(10_000);
    expect(refusalOf(remove(cluster, "eu-1", "us-1"))).toBe("none");
    cluster.runFor(2_000);
    cluster.start(node);
    cluster.waitUntil("it has ended", () => node.isRemoved && !node.isUp, 20_000);
    expect(quarantineOf(cluster, "us-1")).toEqual([]);
    cluster.stopAll();
  });

  it("is all that it held of partitions that had no other copy, whoever wrote it and however long ago", () => {
    const cluster = kept({ regions: ["eu"], nodesPerRegion: 3, replicas: 1, partitions: 8 });
    const keys = Array.from({ length: 30 }, (_, at) => `k${at}`);
    cluster.runFor(5_000);
    for (const key of keys) expect(cluster.put("eu-1", key, "v").kind).toBe("written");
    const node = cluster.node("eu-3");
    // Its first incarnation is closed after this.
    cluster.stop(node);
    cluster.start(node);
    cluster.runFor(30_000);
    const written = keys.filter((key) => cluster.replicasOf(key).includes("eu-3"));
    move(cluster, "eu-1", { "eu-2": 0 });
    cluster.runFor(60_000);
    const view = viewOf(node.api.layout);
    const held = keys.filter((key) => view.isReplica(cluster.partitionOf(key), node.member.number));
    expect([written.length > 0, held.length > written.length]).toEqual([true, true]);
    cluster.kill(node);
    cluster.runFor(10_000);
    expect(refusalOf(remove(cluster, "eu-1", "eu-3"))).toBe("none");
    cluster.runFor(2_000);
    cluster.start(node);
    cluster.waitUntil("it has ended", () => node.isRemoved && !node.isUp, 20_000);
    expect(quarantineOf(cluster, "eu-3")).toEqual(held.map((key) => `${key} = v`).sort());
    cluster.stopAll();
  });

  it("is told page by page", () => {
    const cluster = kept({ nodesPerRegion: 2, partitions: 1 });
    returned(cluster, () => {
      for (let i = 0; i < 900; i++) cluster.begin("us-1", putOf(`k${i}`, "v"), ONE);
      cluster.runFor(1_000);
      for (let i = 0; i < 3; i++) cluster.begin("us-1", putOf(`l${i}`, "x".repeat(700_000)), ONE);
      cluster.runFor(5_000);
    });
    expect(quarantineOf(cluster, "us-1")).toHaveLength(903);
    cluster.stopAll();
  });
});
