/** An upgraded cluster writes nothing that its former version could not read, until an operator finalizes the upgrade. */
import { describe, expect, it } from "vitest";
import { FEATURE_LEVEL } from "../../src/codec/index.js";
import { FORMAT_VERSION, FORMER_FORMAT_VERSION, IDENTITY_KEY } from "../../src/node/folder/node-record.js";
import type { NodeApi } from "../../src/node/index.js";
import { FEATURE_LEVEL_KEY, type FinalizeOutcome, type Outcome } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { metaKey } from "../../src/storage/index.js";
import { EPOCH_VERSIONS } from "../../src/topology/index.js";

const PLAN = { kind: "stage", edit: { capacities: new Map([["eu-1", 2]]) } } as const;
const FINAL = { kind: "finalized", level: FEATURE_LEVEL, isRepeated: false, lacking: [] };
const NOT_FINAL = { kind: "failed", reason: "NOT_FINALIZED" };

function answerOf<Answer>(cluster: SimulatedCluster, ask: (done: (outcome: Answer) => void) => void) {
  let answer: Answer | undefined;
  ask((outcome) => {
    answer = outcome;
  });
  cluster.waitUntil("an answer", () => answer !== undefined, 10_000);
  return answer;
}

function addUser(cluster: SimulatedCluster, nodeId: string, name: string) {
  const user = { name, id: name, passwordHash: undefined };
  return answerOf(cluster, (done) => cluster.node(nodeId).api.changeAccess({ kind: "add-user", user }, done));
}

function plan(cluster: SimulatedCluster, nodeId: string) {
  return answerOf<Parameters<Parameters<NodeApi["changeLayout"]>[1]>[0]>(cluster, (done) =>
    cluster.node(nodeId).api.changeLayout(PLAN, done),
  );
}

function finalize(cluster: SimulatedCluster, nodeId: string) {
  return answerOf<FinalizeOutcome>(cluster, (done) => cluster.node(nodeId).api.finalize(done));
}

const open = (cluster: SimulatedCluster): boolean[] =>
  cluster.nodes.map(({ api }) => api.status().isUpgradeOpen);

/** Takes records out of the folder of a node that stands: it is then as a version left it that did not have them. */
function forget(cluster: SimulatedCluster, { host }: RunningNode, keys: readonly string[]): void {
  let isDone = false;
  host.restart().disk.openStore((_error, store) => {
    const changes = keys.map((key) => ({ key: Buffer.from(key, "latin1"), value: undefined }));
    store?.write(changes, true, () =>
      store.close(() => {
        isDone = true;
      }),
    );
  });
  cluster.waitUntil("the records to be gone", () => isDone);
}

function restartedBy(cluster: SimulatedCluster, change: (node: RunningNode) => void): void {
  for (const node of cluster.nodes) cluster.stop(node);
  for (const node of cluster.nodes) change(node);
  for (const node of cluster.nodes) cluster.start(node);
  cluster.waitUntil("all are ready", () => cluster.nodes.every(({ api }) => api.status().state === "READY"));
  cluster.runFor(2_000);
}

const FIRST_RELEASE_LACKS = [FEATURE_LEVEL_KEY, metaKey("layout")];

/** @param lacking the records that the version did not have with which the cluster began */
function upgraded(lacking: readonly string[] = FIRST_RELEASE_LACKS): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
  cluster.put("eu-1", "k", "v");
  restartedBy(cluster, (node) => forget(cluster, node, lacking));
  return cluster;
}

it("a new cluster uses all at once, also after it was restarted", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
  expect(addUser(cluster, "eu-1", "ann")).toMatchObject({ kind: "changed" });
  restartedBy(cluster, () => undefined);
  expect(open(cluster)).toEqual([false, false, false]);
  expect(plan(cluster, "eu-2")).toMatchObject({ kind: "changed" });
  cluster.stopAll();
});

it("an upgraded one refuses what its former version does not know, until it is finalized with all members", () => {
  const cluster = upgraded();
  expect(open(cluster)).toEqual([true, true, true]);
  expect(addUser(cluster, "eu-1", "ann")).toMatchObject(NOT_FINAL);
  expect(plan(cluster, "eu-1")).toMatchObject({
    ...NOT_FINAL,
    message: expect.stringContaining("`atoll admin finalize`"),
  });
  cluster.kill(cluster.node("eu-3"));
  cluster.runFor(5_000);
  expect(finalize(cluster, "eu-1")).toMatchObject({
    ...NOT_FINAL,
    message: expect.stringMatching(/away.*eu-3; nothing was done: start them/),
  });
  cluster.start(cluster.node("eu-3"));
  cluster.converge();
  expect(finalize(cluster, "eu-1")).toEqual(FINAL);
  expect(open(cluster)).toEqual([false, false, false]);
  expect(plan(cluster, "eu-3")).toMatchObject({ kind: "changed" });
  restartedBy(cluster, () => undefined);
  expect(addUser(cluster, "eu-2", "ann")).toMatchObject({ kind: "changed" });
  cluster.kill(cluster.node("eu-3"));
  expect(finalize(cluster, "eu-2")).toMatchObject({ kind: "finalized", isRepeated: true });
  cluster.stopAll();
});

it("each folder claims the present format from the finalization on, so that the first release refuses it", () => {
  const cluster = withKnobs({ "former-logs": 1 }, upgraded);
  // The number follows the version of the record.
  const formats = () => cluster.nodes.map(({ host }) => host.disk.snapshot().bytes.get(IDENTITY_KEY)?.[1]);
  cluster.put("eu-1", "k", "before", { consistency: { level: "ALL" } });
  expect(new Set(formats())).toEqual(new Set([FORMER_FORMAT_VERSION]));
  expect(finalize(cluster, "eu-1")).toEqual(FINAL);
  expect(new Set(formats())).toEqual(new Set([FORMAT_VERSION]));
  cluster.kill(cluster.node("eu-3"), true);
  cluster.put("eu-1", "k", "after");
  for (const node of cluster.nodes) cluster.kill(node, true);
  for (const node of cluster.nodes) cluster.start(node);
  cluster.converge();
  expect(cluster.held("eu-3", "k")).toEqual(["after"]);
  expect(cluster.total("full_syncs")).toBe(0);
  cluster.stopAll();
});

it("contexts name their cluster from the finalization on, and those from before stay valid", () => {
  const cluster = upgraded();
  const contextOf = (outcome: Outcome): Buffer => ("context" in outcome ? outcome.context : Buffer.alloc(0));
  const contexts = (): Buffer[] => [cluster.put("eu-1", "k", "v"), cluster.get("eu-2", "k")].map(contextOf);
  const earlier = contexts();
  // The first release reads only version 1.
  expect(earlier.map(([version]) => version)).toEqual([1, 1]);
  expect(finalize(cluster, "eu-1")).toEqual(FINAL);
  const marked = contexts();
  expect(marked.map(([version]) => version)).toEqual([2, 2]);
  for (const context of [...earlier, ...marked])
    expect(cluster.put("eu-3", "k", "w", { context }).kind).toBe("written");
  cluster.stopAll();
});

it("an emptied host changes no layout before another host has told it of the upgrade", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 6, cores: 2, partitions: 2 });
  cluster.put("eu-1-core-1", "k", "v");
  restartedBy(cluster, (node) => forget(cluster, node, FIRST_RELEASE_LACKS));
  const [emptied, others] = [cluster.nodes.slice(0, 2), cluster.nodes.slice(2)];
  for (const core of emptied)
    for (const other of others) cluster.cut(core.member.nodeId, other.member.nodeId);
  for (const core of emptied) cluster.wipe(core);
  for (const core of emptied) cluster.start(core);
  cluster.runFor(3_000);
  const outcome = answerOf(cluster, (done) => {
    cluster.node("eu-1-core-1").api.changeLayout({ kind: "stage", edit: { replicasPerRegion: 2 } }, done);
    cluster.healAll();
  });
  expect(outcome).toMatchObject(NOT_FINAL);
  cluster.stopAll();
});

it("it stays finalized after a power cut of all nodes, also where writes of clients are not flushed", () => {
  const shape = { regions: ["eu"], nodesPerRegion: 3, partitions: 2 };
  const cluster = SimulatedCluster.ready({ ...shape, settings: { fsync: "never" } });
  restartedBy(cluster, (node) => forget(cluster, node, FIRST_RELEASE_LACKS));
  expect(finalize(cluster, "eu-1")).toEqual(FINAL);
  for (const node of cluster.nodes) cluster.kill(node, true);
  for (const node of cluster.nodes) cluster.start(node);
  cluster.runFor(5_000);
  expect(open(cluster)).toEqual([false, false, false]);
  cluster.stopAll();
});

describe.each(["eu-1", "eu-2"])(
  "%s removes a dead member, without which the emptied eu-2 cannot recall its votes",
  (asked) => {
    function removed(cluster: SimulatedCluster): unknown {
      cluster.put("eu-1", "kept", "v", { consistency: { level: "ALL" } });
      cluster.kill(cluster.node("eu-3"));
      cluster.wipe(cluster.node("eu-2"));
      cluster.start(cluster.node("eu-2"));
      cluster.runFor(15_000);
      const askedAtMs = cluster.world.time.nowMs;
      const outcome = answerOf(cluster, (done) => cluster.node(asked).api.removeMember("eu-3", done));
      expect(cluster.world.time.nowMs - askedAtMs).toBeLessThan(4_000);
      cluster.waitUntil("it is filled", () => cluster.node("eu-2").api.status().state === "READY");
      cluster.runFor(2_000);
      expect(cluster.get("eu-2", "kept", { consistency: { level: "ALL" } })).toMatchObject({ values: [{}] });
      return outcome;
    }

    it("in a new cluster by a version that the dead one cannot have made", () => {
      const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
      expect(removed(cluster)).toEqual({ kind: "removed", layoutVersion: 1 + EPOCH_VERSIONS });
      expect(plan(cluster, "eu-2")).toMatchObject({ kind: "changed" });
      cluster.stopAll();
    });

    it("in an upgraded one as the first release does, and keeps the way back", () => {
      const cluster = upgraded();
      expect(removed(cluster)).toEqual({ kind: "removed", layoutVersion: 2 });
      expect(cluster.view.layout.isManaged).toBeUndefined();
      cluster.stopAll();
    });
  },
);

it("a member with an empty disk takes an upgraded cluster for no new one", () => {
  const cluster = upgraded();
  const node = cluster.node("eu-2");
  cluster.wipe(node);
  cluster.start(node);
  cluster.converge();
  cluster.runFor(5_000);
  expect(open(cluster)).toEqual([true, true, true]);
  expect(addUser(cluster, "eu-2", "ann")).toMatchObject(NOT_FINAL);
  cluster.stopAll();
});

it("a member with an empty disk adds no user that it was asked for before its first link", () => {
  const cluster = upgraded();
  const node = cluster.node("eu-3");
  cluster.wipe(node);
  cluster.isolate("eu-3");
  cluster.start(node);
  cluster.runFor(500);
  const outcome = answerOf(cluster, (done) => {
    node.api.changeAccess(
      { kind: "add-user", user: { name: "ann", id: "1", passwordHash: undefined } },
      done,
    );
    cluster.healAll();
  });
  expect(outcome).toMatchObject(NOT_FINAL);
  cluster.runFor(5_000);
  expect(cluster.nodes.map(({ api }) => api.access?.users())).toEqual([[], [], []]);
  cluster.stopAll();
});

it("one of a later version that kept no level goes on to use all that this version knew, and can go back to it", () => {
  const cluster = upgraded([FEATURE_LEVEL_KEY]);
  expect(open(cluster)).toEqual([true, true, true]);
  expect(addUser(cluster, "eu-1", "ann")).toMatchObject({ kind: "changed" });
  expect(plan(cluster, "eu-2")).toMatchObject({ kind: "changed" });
  expect(finalize(cluster, "eu-3")).toEqual(FINAL);
  cluster.stopAll();
});

it("members that were lost can be given up before the upgrade is finalized, for nobody could finalize it", () => {
  const cluster = upgraded();
  for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  const request = { kind: "give-up", nodeIds: ["eu-2", "eu-3"] } as const;
  const outcome = answerOf(cluster, (done) => cluster.node("eu-1").api.changeLayout(request, done));
  expect(outcome).toMatchObject({ kind: "changed" });
  expect(finalize(cluster, "eu-1")).toEqual(FINAL);
  cluster.stopAll();
});

it("a member that has only just gone silent does not keep an upgrade open, and learns of its end later", () => {
  const cluster = upgraded();
  for (const nodeId of ["eu-1", "eu-2"]) cluster.cut("eu-3", nodeId);
  expect(finalize(cluster, "eu-1")).toEqual({ ...FINAL, lacking: ["eu-3"] });
  expect(finalize(cluster, "eu-2")).toEqual({ ...FINAL, isRepeated: true, lacking: ["eu-3"] });
  expect(open(cluster)).toEqual([false, false, true]);
  cluster.healAll();
  cluster.waitUntil("all know", () => !open(cluster).includes(true));
  cluster.stopAll();
});

it("a first node that waits to rejoin its cluster has no level, and changes no layout", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], partitions: 1, settings: { isRejoining: true } });
  expect(plan(cluster, "eu-1")).toMatchObject({ kind: "failed", reason: "NOT_READY" });
  expect(cluster.node("eu-1").api.finalizedLevel).toBe(0);
});
