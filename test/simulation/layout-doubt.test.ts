/** An emptied node goes by its member list, in which it has the only copies. The cluster has two copies by now. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { createLayout } from "../../src/topology/index.js";
import { apply, change, isMoved } from "./moving.js";
import { rangeOf } from "./watch-reader.js";

const NOT_READY = { kind: "failed", reason: "NOT_READY" };
const UNCONFIRMED =
  /^the node has started empty, and no other host has confirmed its layout yet.*not reached: eu-/;

/** The first node has the key by the member list. */
function listed(nodesPerRegion: number, { cores = 1, replicas = 1 } = {}) {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion, cores, partitions: 8, replicas });
  onTestFinished(() => cluster.stopAll());
  const name = cores === 1 ? "eu-1" : "eu-1-core-1";
  const key = [..."abcdefghijklmnopqrstuvwxyz"].find((key) => cluster.replicasOf(key).includes(name)) ?? "";
  expect(cluster.put(name, key, "old").kind).toBe("written");
  return { cluster, key, name, emptied: cluster.node(name) };
}

function withSecondCopy(cores = 1) {
  const hosts = listed(2 * cores, { cores });
  apply(hosts.cluster, hosts.name, { replicasPerRegion: 2 });
  hosts.cluster.waitUntil("it has moved", () => isMoved(hosts.cluster));
  return hosts;
}

function joinThird(cluster: SimulatedCluster): void {
  const addresses = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const newcomer = { nodeId: "eu-3", region: "eu", zone: "a", host: "h", ...addresses };
  change(cluster, "eu-1", { kind: "join", newcomer, number: undefined });
  cluster.start(cluster.addNode({ ...newcomer, number: 3 }, cluster.view.layout));
  cluster.runFor(5_000);
}

it("holds a read until a member has told it of the present layout", () => {
  const { cluster, emptied, key, name } = withSecondCopy();
  cluster.isolate(name);
  cluster.wipe(emptied);
  cluster.start(emptied);
  cluster.runFor(500);
  expect(cluster.get(name, key, { timeoutMs: 1_000 })).toMatchObject(NOT_READY);
  cluster.healAll();
  expect(cluster.values(name, key, { consistency: { level: "ONE" } })).toEqual(["old"]);
});

describe.each([1, 2])("on a host with %i cores that reaches nobody", (cores) => {
  it("says that its start is not complete, also after a restart", () => {
    const { cluster, emptied, key, name } = withSecondCopy(cores);
    const [host, others] = [cluster.nodes.slice(0, cores), cluster.nodes.slice(cores)];
    for (const node of others) cluster.stop(node);
    for (const node of host) cluster.wipe(node);
    for (const isRestart of [false, true]) {
      if (isRestart) for (const node of host) cluster.stop(node);
      for (const node of host) cluster.start(node);
      cluster.runFor(2_000);
      expect(emptied.api.status().state).toBe("JOINING");
      cluster.runFor(10_000);
      // It may be the first node of a new cluster, whose next node is started once this one is ready.
      const unconfirmed = expect.stringMatching(UNCONFIRMED);
      expect(emptied.api.status()).toMatchObject({
        state: "READY",
        reason: unconfirmed,
        startProblem: unconfirmed,
      });
    }
    for (const node of others) cluster.start(node);
    cluster.waitUntil("its start is complete", () => {
      const { startProblem, state } = emptied.api.status();
      return state === "READY" && startProblem === undefined;
    });
    expect(cluster.held(name, key)).toEqual(["old"]);
  });
});

it("serves nothing once a member that has joined has dialled it, until it has the layout", () => {
  const { cluster, emptied, key, name } = withSecondCopy();
  joinThird(cluster);
  cluster.cut(name, "eu-2");
  cluster.wipe(emptied);
  cluster.start(emptied);
  cluster.runFor(500);
  const long = { timeoutMs: 60_000 };
  const held = [cluster.begin(name, putOf(key, "new"), long), cluster.begin(name, getOf(key), long)];
  cluster.waitUntil("it has refused a stranger", () => emptied.api.status().layoutDisputes.length > 0);
  cluster.isolate(name);
  for (const pending of held) expect(cluster.waitFor(pending, 60_000)).toMatchObject(NOT_READY);

  cluster.stop(emptied);
  cluster.start(emptied);
  cluster.runFor(10_000);
  expect(emptied.api.status()).toMatchObject({
    state: "JOINING",
    reason: expect.stringContaining("later layout"),
  });
  expect(cluster.get(name, key)).toMatchObject(NOT_READY);
  const backups: unknown[] = [];
  const plan = {
    partition: cluster.partitionOf(key),
    since: undefined,
    bucket: undefined,
    prefix: Buffer.alloc(0),
  };
  emptied.api.readPartition(plan, (read) => backups.push(read));
  expect(backups).toMatchObject([NOT_READY]);
  const listener = { began: vi.fn(), changed: vi.fn(), failed: vi.fn(), steppedBack: vi.fn() };
  const watched = { range: rangeOf(key), partitions: [plan.partition], from: undefined };
  expect(emptied.api.watch(watched, listener)).toMatchObject(NOT_READY);
  expect(change(cluster, name, { kind: "give-up", nodeIds: ["eu-2"] })).toMatchObject(NOT_READY);

  cluster.healAll();
  cluster.waitUntil("it is ready", () => emptied.api.status().state === "READY");
  expect(cluster.held(name, key)).toEqual(["old"]);
  expect(emptied.ends).toEqual([]);
});

it("a node of a new cluster that has met its peers does not doubt its layout after a restart", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, replicas: 1 });
  onTestFinished(() => cluster.stopAll());
  cluster.stopAll();
  const node = cluster.node("eu-1");
  cluster.start(node);
  cluster.runFor(1_000);
  expect(node.api.status()).toMatchObject({ state: "READY", reason: "" });
});

it.each([1, 2])("with %i copies, it removes nobody by a layout that it knows to be old", (replicas) => {
  const { cluster, emptied, name } = listed(2, { replicas });
  joinThird(cluster);
  cluster.cut(name, "eu-2");
  cluster.wipe(emptied);
  cluster.start(emptied);
  cluster.waitUntil("it has refused a stranger", () => emptied.api.status().layoutDisputes.length > 0);
  cluster.isolate(name);
  cluster.runFor(5_000);
  const outcomes: unknown[] = [];
  emptied.api.removeMember("eu-2", (outcome) => outcomes.push(outcome));
  cluster.waitUntil("an answer", () => outcomes.length > 0);
  expect(outcomes).toMatchObject([
    { kind: "failed", message: expect.stringContaining("ask another member") },
  ]);
  cluster.healAll();
  cluster.converge();
  expect(cluster.nodes.flatMap(({ ends }) => ends)).toEqual([]);
});

describe("beside a single member that has missed the second copy", () => {
  function misled() {
    const hosts = listed(2);
    const { cluster, emptied, name } = hosts;
    joinThird(cluster);
    cluster.isolate("eu-3");
    apply(cluster, name, { replicasPerRegion: 2 });
    cluster.runFor(60_000);
    cluster.wipe(emptied);
    cluster.healAll();
    cluster.isolate("eu-2");
    cluster.start(emptied);
    cluster.runFor(15_000);
    expect(emptied.api.layout.version).toBe(2);
    return hosts;
  }

  it("serves nothing, also after a restart, and doubts its replicas under the present layout", () => {
    const { cluster, emptied, key, name } = misled();
    expect(cluster.put(name, key, "new")).toMatchObject(NOT_READY);
    cluster.stop(emptied);
    cluster.start(emptied);
    cluster.runFor(10_000);
    expect(emptied.api.status()).toMatchObject({
      state: "JOINING",
      reason: expect.stringMatching(/not reached: eu-2$/),
    });
    cluster.world.network.heal(2, 3);
    cluster.runFor(10_000);
    expect(emptied.api.layout.replicasPerRegion).toBe(2);
    expect(cluster.get(name, key, { consistency: { level: "ONE" } }).kind).toBe("failed");
    cluster.healAll();
    cluster.waitUntil("it is ready", () => emptied.api.status().state === "READY");
    expect(cluster.held(name, key)).toEqual(["old"]);
  });

  it("serves once the member that is away was removed", () => {
    const { cluster, emptied, key, name } = misled();
    emptied.api.removeMember("eu-2", () => undefined);
    cluster.waitUntil("it is ready", () => emptied.api.status().state === "READY");
    expect(cluster.put(name, key, "new").kind).toBe("written");
  });
});

it("serves beside a dead member if no change of the layout is known, but its start is not complete", () => {
  const { cluster, emptied, key, name } = listed(3);
  cluster.kill(cluster.node("eu-3"));
  cluster.wipe(emptied);
  cluster.start(emptied);
  cluster.runFor(10_000);
  expect(cluster.put(name, key, "new").kind).toBe("written");
  expect(emptied.api.status().startProblem).toMatch(
    /too few members have confirmed its layout yet; not reached: eu-3$/,
  );
  cluster.start(cluster.node("eu-3"));
  cluster.runFor(10_000);
  expect(emptied.api.status()).toMatchObject({ state: "READY", reason: "" });
});

it("serves nothing by a member list that differs from that of its peers", () => {
  const { cluster, emptied, key, name } = listed(3);
  const shorter = createLayout({ ...cluster.layout, members: cluster.layout.members.slice(0, 2) });
  cluster.wipe(emptied);
  for (const _life of [1, 2]) {
    cluster.start(emptied, shorter);
    cluster.runFor(10_000);
    expect(emptied.api.status()).toMatchObject({
      state: "JOINING",
      reason: expect.stringContaining("member lists"),
    });
    expect(cluster.get(name, key)).toMatchObject(NOT_READY);
    cluster.stop(emptied);
  }
});

describe("a node that has its data", () => {
  it("completes its start although it was away while a member was given up, and cannot recall its votes", () => {
    const { cluster, emptied: node, key, name } = listed(5);
    cluster.stop(node);
    cluster.kill(cluster.node("eu-5"));
    cluster.runFor(10_000);
    expect(change(cluster, "eu-2", { kind: "give-up", nodeIds: ["eu-5"] }).kind).toBe("changed");
    cluster.runFor(5_000);
    cluster.stop(cluster.node("eu-3"));
    cluster.start(node);
    cluster.runFor(60_000);
    const { startProblem, state } = node.api.status();
    expect([state, startProblem, cluster.values(name, key)]).toEqual(["READY", undefined, ["old"]]);
  });

  it("reads at once after a restart, although the other member has never started", () => {
    const { cluster, emptied: node, key, name } = listed(2);
    for (const each of cluster.nodes) cluster.wipe(each);
    cluster.start(node);
    cluster.runFor(5_000);
    cluster.put(name, key, "new");
    cluster.stop(node);
    cluster.start(node);
    cluster.runFor(300);
    expect(cluster.values(name, key, { timeoutMs: 1_000 })).toEqual(["new"]);
  });
});
