/** An emptied node goes by its member list, in which it has the only copies. The cluster has two copies by now. */
import { describe, expect, it, onTestFinished } from "vitest";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { apply, change, isMoved } from "./moving.js";

const NOT_READY = { kind: "failed", reason: "NOT_READY" };
const UNCONFIRMED =
  /^the node has started empty, and no other host has confirmed its layout yet.*not reached: eu-/;

/** Two hosts. The first node has the key by the member list. */
function withSecondCopy(cores = 1) {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 2 * cores,
    cores,
    partitions: 8,
    replicas: 1,
  });
  onTestFinished(() => cluster.stopAll());
  const name = cores === 1 ? "eu-1" : "eu-1-core-1";
  const key = [..."abcdefghijklmnopqrstuvwxyz"].find((key) => cluster.replicasOf(key).includes(name)) ?? "";
  expect(cluster.put(name, key, "old").kind).toBe("written");
  apply(cluster, name, { replicasPerRegion: 2 });
  cluster.waitUntil("it has moved", () => isMoved(cluster));
  return { cluster, key, name, emptied: cluster.node(name) };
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
  const addresses = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const newcomer = { nodeId: "eu-3", region: "eu", zone: "a", host: "h", ...addresses };
  change(cluster, name, { kind: "join", newcomer, number: undefined });
  cluster.start(cluster.addNode({ ...newcomer, number: 3 }, cluster.view.layout));
  cluster.runFor(5_000);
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
