/** A member dies while partitions move, and is removed. The copies that the move has made, or not yet dropped, may be the last ones. */
import { describe, expect, it } from "vitest";
import { SimulatedCluster } from "../../src/simulator/index.js";
import type { Move } from "../../src/topology/index.js";
import { apply, change, isMoved, move } from "./moving.js";

const ALL = { consistency: { level: "ALL" } } as const;
const QUORUM = { consistency: { level: "LOCAL_QUORUM" } } as const;

/** Stops within a millisecond, before the next step of a move can begin. */
function runUntil(cluster: SimulatedCluster, isReached: () => boolean): void {
  for (let ms = 0; !isReached(); ms++) {
    if (ms > 60_000) throw new Error("the move does not get there");
    cluster.runFor(1);
  }
}

function waitForStep(cluster: SimulatedCluster, at: string, step: Move["step"]): void {
  runUntil(cluster, () => cluster.node(at).api.layout.moves?.[0]?.step === step);
}

function hasCopy(cluster: SimulatedCluster, nodeId: string): boolean {
  return (cluster.node(nodeId).api.inspect()?.partitions[0]?.clock.length ?? 0) > 0;
}

/** Kills a node with its disk, and waits until all know that it is away. */
function lose(cluster: SimulatedCluster, nodeId: string): void {
  cluster.kill(cluster.node(nodeId), true);
  cluster.runFor(10_000);
}

function remove(cluster: SimulatedCluster, at: string, nodeId: string): void {
  let outcome: unknown;
  cluster.node(at).api.removeMember(nodeId, (answer) => {
    outcome = answer;
  });
  cluster.waitUntil("the removal", () => outcome !== undefined);
  expect(outcome).toMatchObject({ kind: "removed" });
}

function expectKeptAt(cluster: SimulatedCluster, at: string): void {
  cluster.waitUntil("the end of the move", () => cluster.node(at).api.layout.moves === undefined);
  cluster.runFor(5_000);
  expect(cluster.values(at, "k", ALL)).toEqual(["v"]);
  cluster.stopAll();
}

describe("the last copy of a partition is kept", () => {
  it.each([1, 3])("by next replicas that have copied it from %i that are lost", (replicas) => {
    const waiting = ["us-1", "us-2", "us-3", "us-4"];
    const cluster = SimulatedCluster.ready({
      regions: ["eu", "us"],
      nodesPerRegion: 4,
      replicas,
      partitions: 1,
      waiting,
    });
    const holders = cluster.replicasOf("k");
    const next = waiting.slice(0, replicas);
    cluster.put("eu-1", "k", "v", ALL);
    move(cluster, "us-4", Object.fromEntries(next.map((nodeId) => [nodeId, 1])));
    runUntil(cluster, () => next.every((nodeId) => hasCopy(cluster, nodeId)));
    for (const nodeId of holders) cluster.kill(cluster.node(nodeId), true);
    cluster.runFor(20_000);
    expect(cluster.node("us-4").api.layout.moves).toMatchObject([{ step: "copy" }]);
    if (replicas === 1) remove(cluster, "us-4", holders.join());
    else
      expect(change(cluster, "us-4", { kind: "give-up", nodeIds: holders })).toMatchObject({
        kind: "changed",
      });
    expectKeptAt(cluster, "us-4");
  });

  it("by a former replica that had handed it to a member that is lost", () => {
    const cluster = SimulatedCluster.ready({
      regions: ["us", "eu"],
      nodesPerRegion: 3,
      replicas: 1,
      partitions: 1,
      settings: { catchUpBytesPerSecond: 200_000, catchUpPageBytes: 20_000 },
      waiting: ["us-1", "us-2", "us-3", "eu-2", "eu-3"],
    });
    cluster.put("eu-1", "k", "v", ALL);
    for (let i = 0; i < 100; i++) cluster.put("eu-1", `a${i}`, "x".repeat(10_000), ALL);
    apply(cluster, "us-1", {
      capacities: new Map([
        ["us-2", 1],
        ["us-3", 1],
      ]),
      leaving: ["eu-1", "eu-2", "eu-3"],
    });
    // The last step waits for a member that is to leave.
    cluster.kill(cluster.node("eu-3"));
    waitForStep(cluster, "us-1", "leave");
    cluster.runFor(10_000);
    const holder = cluster.view.memberByNumber(cluster.view.layout.replicaSets[0]?.[0] ?? 0)?.nodeId ?? "";
    lose(cluster, holder);
    remove(cluster, "us-1", holder);
    expectKeptAt(cluster, "us-1");
  });

  it("by a next replica, if the change is aborted after the present one was lost", () => {
    const shape = { regions: ["eu"], nodesPerRegion: 3, replicas: 1, partitions: 1 };
    const cluster = SimulatedCluster.ready({ ...shape, waiting: ["eu-2", "eu-3"] });
    cluster.put("eu-1", "k", "v", ALL);
    apply(cluster, "eu-3", { capacities: new Map([["eu-2", 1]]), leaving: ["eu-1"] });
    waitForStep(cluster, "eu-3", "both");
    lose(cluster, "eu-1");
    expect(change(cluster, "eu-3", { kind: "abort" })).toMatchObject({ kind: "changed" });
    cluster.runFor(10_000);
    remove(cluster, "eu-3", "eu-1");
    expectKeptAt(cluster, "eu-2");
  });
});

it("a replica that was away while its partition left it and came back does not vote with what it had", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 6,
    partitions: 1,
    waiting: ["eu-4", "eu-5", "eu-6"],
  });
  cluster.put("eu-2", "k", "old", ALL);
  cluster.kill(cluster.node("eu-1"));
  cluster.runFor(4_000);
  move(cluster, "eu-2", { "eu-1": 0, "eu-4": 1 });
  waitForStep(cluster, "eu-2", "leave");
  cluster.runFor(4_000);
  for (const nodeId of ["eu-3", "eu-4"]) cluster.cut("eu-2", nodeId);
  cluster.runFor(4_000);
  expect(cluster.put("eu-3", "k", "new", QUORUM).kind).toBe("written");
  lose(cluster, "eu-4");
  remove(cluster, "eu-5", "eu-4");
  cluster.cut("eu-1", "eu-3");
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(10_000);
  expect(cluster.values("eu-1", "k", QUORUM)).toEqual(["! QUORUM_UNAVAILABLE"]);
  cluster.healAll();
  cluster.runFor(10_000);
  expect(cluster.values("eu-1", "k", QUORUM)).toEqual(["new"]);
  cluster.stopAll();
});

it("a region that is being added serves its local levels with any other region, and says when it reaches none", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["ap", "eu", "us"],
    nodesPerRegion: 1,
    partitions: 1,
    waiting: ["us-1"],
  });
  const { api } = cluster.node("us-1");
  move(cluster, "eu-1", { "us-1": 1 });
  waitForStep(cluster, "us-1", "both");
  lose(cluster, "ap-1");
  expect(api.layout.moves).toMatchObject([{ step: "both" }]);
  expect(cluster.put("us-1", "k", "v", QUORUM).kind).toBe("written");
  expect(cluster.held("eu-1", "k")).toEqual(["v"]);
  expect(api.status().writeProblem).toBe("");
  lose(cluster, "eu-1");
  expect(cluster.put("us-1", "k", "w", QUORUM)).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  expect(api.status().writeProblem).toContain("not reached: ap-1, eu-1");
  cluster.stopAll();
});

it("a replica that was away while another member was replaced votes as soon as it is back", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 5,
    partitions: 1,
    waiting: ["eu-4", "eu-5"],
  });
  cluster.put("eu-1", "k", "v", ALL);
  cluster.stop(cluster.node("eu-3"));
  cluster.runFor(4_000);
  apply(cluster, "eu-1", { leaving: ["eu-4"] });
  cluster.waitUntil("it has left", () => cluster.node("eu-1").api.layout.members.length === 4);
  cluster.kill(cluster.node("eu-2"));
  cluster.start(cluster.node("eu-3"));
  cluster.runFor(10_000);
  expect(cluster.values("eu-3", "k", QUORUM)).toEqual(["v"]);
  cluster.node("eu-4").ends.length = 0;
  cluster.stopAll();
});

it("a node gives no dot twice if a partition comes back to it whose only copy was lost", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 2,
    replicas: 1,
    partitions: 1,
    waiting: ["eu-2"],
  });
  const node = cluster.node("eu-1");
  const multi = { type: "multi" } as const;
  const lost = cluster.put("eu-1", "k", "lost", multi);
  if (lost.kind !== "written") throw new Error(JSON.stringify(lost));
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.waitUntil("it has moved", () => isMoved(cluster));
  move(cluster, "eu-1", { "eu-1": 1, "eu-2": 100 });
  cluster.kill(cluster.node("eu-2"));
  cluster.runFor(10_000);
  const answers: string[] = [];
  node.api.removeMember("eu-2", ({ kind }) => answers.push(kind));
  cluster.waitUntil("it takes a write", () => {
    if (node.ends.length > 0) cluster.replace(node);
    return answers.length > 0 && cluster.put("eu-1", "k", "unseen", multi).kind === "written";
  });
  cluster.put("eu-1", "k", "after the lost one", { ...multi, context: lost.context });
  expect([answers, cluster.values("eu-1", "k", multi)]).toEqual([
    ["removed"],
    ["after the lost one", "unseen"],
  ]);
  cluster.stopAll();
});
