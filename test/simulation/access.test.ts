/** Users and their rights on a whole cluster: what is changed on one side of a cut, after losses, and on an empty disk. */
import { describe, expect, it } from "vitest";
import type { AccessChange } from "../../src/access/index.js";
import type { AccessOutcome } from "../../src/replication/index.js";
import { SimulatedCluster } from "../../src/simulator/cluster/simulated-cluster.js";
import { apply } from "./moving.js";

const ANN = { kind: "add-user", user: { name: "ann", id: "1", passwordHash: undefined } } as const;
const WRITE = { verb: "write", bucket: "orders", prefix: Buffer.alloc(0) } as const;

function change(cluster: SimulatedCluster, nodeId: string, made: AccessChange): AccessOutcome {
  let outcome: AccessOutcome | undefined;
  cluster.node(nodeId).api.changeAccess(made, (given) => {
    outcome = given;
  });
  cluster.waitUntil("an outcome", () => outcome !== undefined, 5_000);
  if (outcome === undefined) throw new Error("unreachable");
  return outcome;
}

/** What each node that runs knows of ann's rights. */
function rights(cluster: SimulatedCluster): string[] {
  return cluster.nodes
    .filter(({ isUp }) => isUp)
    .map(({ api }) => {
      const ann = api.access?.user("ann");
      return ann === undefined ? "nobody" : (api.access?.rightsOf(ann) ?? []).map(({ verb }) => verb).join();
    });
}

const agree = (cluster: SimulatedCluster, on: string): void =>
  cluster.waitUntil(`"${on}" everywhere`, () => rights(cluster).every((each) => each === on), 10_000);

describe("users of a cluster", () => {
  it("are known to all nodes when a change is answered", () => {
    const cluster = SimulatedCluster.ready({ nodesPerRegion: 2 });
    expect(change(cluster, "eu-1", ANN)).toEqual({ kind: "changed", lacking: [] });
    expect(change(cluster, "us-2", { kind: "grant", user: "ann", right: WRITE })).toEqual({
      kind: "changed",
      lacking: [],
    });
    expect(rights(cluster)).toEqual(Array(6).fill("write"));
    cluster.stopAll();
  });

  it("lose a right for good that one side of a cut revokes while the other grants it", () => {
    const cluster = SimulatedCluster.ready();
    change(cluster, "eu-1", ANN);
    change(cluster, "eu-1", { kind: "grant", user: "ann", right: WRITE });
    cluster.isolate("us-1");
    const cut = change(cluster, "eu-1", { kind: "revoke", user: "ann", right: WRITE });
    expect(cut).toEqual({ kind: "changed", lacking: ["us-1"] });
    // The side that is cut off still checks, by what it knows.
    expect(rights(cluster)).toEqual(["", "", "write"]);
    change(cluster, "us-1", { kind: "grant", user: "ann", right: WRITE });
    cluster.healAll();
    agree(cluster, "");
    change(cluster, "us-1", { kind: "grant", user: "ann", right: WRITE });
    agree(cluster, "write");
    cluster.stopAll();
  });

  it("come to a node with an empty disk, and until then it does not take nobody for everybody", () => {
    const cluster = SimulatedCluster.ready();
    change(cluster, "eu-1", ANN);
    const node = cluster.node("us-1");
    cluster.wipe(node);
    cluster.isolate("us-1");
    cluster.start(node);
    cluster.runFor(15_000);
    expect(node.api.access).toBeUndefined();
    cluster.healAll();
    agree(cluster, "");
    cluster.stopAll();
  });

  it.each([
    ["keeps its disk", false],
    ["loses its disk", true],
  ])("are not confirmed by the cores of one host to each other, if it %s", (_what, isWiped) => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, cores: 2, partitions: 1 });
    change(cluster, "eu-3", ANN);
    const cores = [cluster.node("eu-1-core-1"), cluster.node("eu-1-core-2")];
    for (const core of cores) isWiped ? cluster.wipe(core) : cluster.stop(core);
    change(cluster, "eu-3", { kind: "grant", user: "ann", right: WRITE });
    cluster.isolate("eu-3");
    for (const core of cores) cluster.start(core);
    cluster.runFor(isWiped ? 10_000 : 2_000);
    expect(cores.map(({ api }) => api.access)).toEqual([undefined, undefined]);
    cluster.healAll();
    agree(cluster, "write");
    cluster.stopAll();
  });

  describe.each([
    { what: "two of three nodes", shape: { regions: ["eu"], nodesPerRegion: 3 }, kept: ["eu-3"] },
    { what: "four of five nodes", shape: { regions: ["eu"], nodesPerRegion: 5 }, kept: ["eu-5"] },
    {
      what: "two of three nodes without other copies",
      shape: { regions: ["eu"], nodesPerRegion: 3, replicas: 1 },
      kept: ["eu-3"],
    },
    { what: "a region", shape: { regions: ["eu", "us"], nodesPerRegion: 2 }, kept: ["us-1", "us-2"] },
    {
      what: "a host with cores and another one",
      shape: { regions: ["eu"], nodesPerRegion: 4, cores: 2 },
      kept: ["eu-4"],
    },
  ])("after $what came back empty while the rest is down", ({ kept, shape }) => {
    it("are not taken for none, so that nobody adds a user in the place of one with rights", () => {
      const cluster = SimulatedCluster.ready(shape);
      const survivors = kept.map((id) => cluster.node(id));
      const emptied = cluster.nodes.filter((node) => !survivors.includes(node));
      const first = cluster.nodes[0]?.member.nodeId ?? "";
      change(cluster, first, ANN);
      change(cluster, first, { kind: "grant", user: "ann", right: WRITE });
      for (const node of survivors) cluster.stop(node);
      for (const node of emptied) cluster.wipe(node);
      for (const node of emptied) cluster.start(node);
      cluster.runFor(15_000);
      expect(change(cluster, first, { ...ANN, user: { ...ANN.user, id: "2" } })).toMatchObject({
        reason: "NOT_READY",
      });
      expect(emptied.filter(({ api }) => api.access !== undefined)).toHaveLength(0);
      for (const node of survivors) cluster.start(node);
      agree(cluster, "write");
      cluster.stopAll();
    });
  });

  it("can be added at an emptied node beside a dead one, once it has data of the third", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3 });
    cluster.stop(cluster.node("eu-3"));
    cluster.wipe(cluster.node("eu-1"));
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(15_000);
    expect(change(cluster, "eu-1", ANN)).toEqual({ kind: "changed", lacking: ["eu-3"] });
    cluster.stopAll();
  });

  it("are unknown to a first node that waits to rejoin its cluster", () => {
    const cluster = SimulatedCluster.ready({
      regions: ["eu"],
      partitions: 1,
      settings: { isRejoining: true },
    });
    cluster.runFor(10_000);
    expect(cluster.node("eu-1").api.access).toBeUndefined();
    cluster.stopAll();
  });

  it("are told again until they arrive, and outlive a power cut", () => {
    const cluster = SimulatedCluster.ready();
    for (const from of [1, 2, 3])
      for (const to of [1, 2, 3])
        if (from !== to) cluster.messageFaults.disturb(from, to, { drop: 0.7 }, 5_000);
    change(cluster, "eu-1", ANN);
    agree(cluster, "");
    change(cluster, "ap-1", { kind: "grant", user: "ann", right: WRITE });
    agree(cluster, "write");
    for (const node of cluster.nodes) cluster.kill(node, true);
    for (const node of cluster.nodes) cluster.start(node);
    agree(cluster, "write");
    cluster.stopAll();
  });
});

it.each([
  { leaver: "us-1", options: { regions: ["eu", "us"], nodesPerRegion: 1 } },
  { leaver: "eu-4", options: { regions: ["eu"], nodesPerRegion: 4 } },
  { leaver: "eu-4", options: { regions: ["eu"], nodesPerRegion: 4, waiting: ["eu-4"] } },
])("a node that leaves takes no change of users with it: %j", ({ leaver, options }) => {
  const cluster = SimulatedCluster.ready({ ...options, partitions: 4 });
  const { api } = cluster.node(leaver);
  const staying = cluster.node("eu-1").api;
  const made: string[] = [];
  const refusals = new Set<string>();
  apply(cluster, "eu-1", { leaving: [leaver] });
  for (let count = 0; count < 400; count++) {
    const name = `u${count}`;
    api.changeAccess({ kind: "add-user", user: { name, id: name, passwordHash: undefined } }, (outcome) => {
      if (outcome.kind === "changed") made.push(name);
      else refusals.add(outcome.reason);
    });
    cluster.runFor(50);
  }
  cluster.runFor(5_000);
  expect(staying.layout.members.map(({ nodeId }) => nodeId)).not.toContain(leaver);
  expect(made.filter((name) => staying.access?.user(name) === undefined)).toEqual([]);
  expect(refusals).toContain("DRAINING");
  cluster.stopAll();
});
