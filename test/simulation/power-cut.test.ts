/** Power cuts where writes of clients are not flushed. What an operator changes for the whole cluster survives them, and no add counts twice. */
import { expect, it } from "vitest";
import type { LayoutRequest } from "../../src/node/index.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { shown, shownAlone, write } from "./lasting.js";
import { change, isMoved, move } from "./moving.js";

const PLAN: LayoutRequest = { kind: "stage", edit: { capacities: new Map([["eu-3", 7]]) } };

function unflushed(): SimulatedCluster {
  return SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 2,
    settings: { fsync: "never" },
  });
}

function cutPower(cluster: SimulatedCluster): void {
  for (const node of cluster.nodes) cluster.kill(node, true);
}

function start(cluster: SimulatedCluster, nodes: readonly RunningNode[]): void {
  for (const node of nodes) cluster.start(node);
  cluster.runFor(5_000);
}

it("a node still has the layout by which it went", () => {
  const cluster = unflushed();
  change(cluster, "eu-1", PLAN);
  cutPower(cluster);
  start(cluster, [cluster.node("eu-1")]);
  expect(cluster.node("eu-1").api.layout.version).toBe(2);
  cluster.stopAll();
});

it("members still have their votes, and finish a change whose proposer stays away", () => {
  const cluster = unflushed();
  const proposer = cluster.node("eu-1").api;
  proposer.changeLayout(PLAN, () => undefined);
  cluster.world.time.runUntil(() => proposer.layout.version === 2, 1_000);
  const others = cluster.nodes.slice(1);
  expect(others.map(({ api }) => api.layout.version)).toEqual([1, 1]);
  cutPower(cluster);
  start(cluster, others);
  cluster.runFor(5_000);
  expect(others.map(({ api }) => api.layout.staged?.capacities)).toEqual([[[3, 7]], [[3, 7]]]);
  cluster.stopAll();
});

it("a user that was removed stays removed", () => {
  const cluster = unflushed();
  const { api } = cluster.node("eu-1");
  const user = { name: "ann", id: "1", passwordHash: undefined };
  api.changeAccess({ kind: "add-user", user }, () => undefined);
  cluster.runFor(1_000);
  for (const node of cluster.nodes) cluster.stop(node);
  start(cluster, cluster.nodes);
  const known = () => cluster.nodes.map((node) => node.api.access?.user("ann") !== undefined);
  expect(known()).toEqual([true, true, true]);
  cluster.node("eu-1").api.changeAccess({ kind: "remove-user", name: "ann" }, () => undefined);
  cluster.runFor(1_000);
  cutPower(cluster);
  start(cluster, cluster.nodes);
  expect(known()).toEqual([false, false, false]);
  cluster.stopAll();
});

it("a partition that has moved keeps its old data, although the former replica has dropped it", () => {
  const shape = { regions: ["eu"], nodesPerRegion: 2, partitions: 1, replicas: 1, waiting: ["eu-2"] };
  const cluster = SimulatedCluster.ready({ ...shape, settings: { fsync: "never" } });
  cluster.runFor(1_000);
  cluster.put("eu-1", "k", "old");
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.waitUntil("it has moved", () => isMoved(cluster));
  cluster.runFor(1_000);
  cluster.stop(cluster.node("eu-1"));
  cluster.kill(cluster.node("eu-2"), true);
  start(cluster, cluster.nodes);
  expect(cluster.values("eu-2", "k")).toEqual(["old"]);
  cluster.stopAll();
});

it("each add counts once if a node adds again before it has got back the add that it lost", () => {
  const settings = { fsync: "interval" } as const;
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1, settings });
  const node = cluster.node("eu-1");
  const add = (level: "ALL" | "ONE"): void =>
    expect(cluster.execute(node, write("counter", ""), { consistency: { level } }).kind).toBe("written");
  add("ALL");
  cluster.runFor(10_000);
  add("ALL");
  cluster.kill(node, true);
  cluster.isolate("eu-1");
  start(cluster, [node]);
  add("ONE");
  expect(shownAlone(cluster, "counter")).toEqual(["2", "2", "2"]);
  cluster.healAll();
  cluster.converge();
  expect(shown(cluster, "eu-1", "counter")).toBe("3");
  cluster.stopAll();
});
