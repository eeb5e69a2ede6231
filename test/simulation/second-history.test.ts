/** The founders of a cluster that has grown lose their disks, and begin it a second time. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { sealOrigins } from "../../src/node/folder/origins.js";
import { HistoryCheck } from "../../src/node/history-check.js";
import type { LayoutOutcome, LayoutRequest } from "../../src/node/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";

type Node = SimulatedCluster["nodes"][number];

const OLD = Array.from({ length: 40 }, (_, at) => `old${at}`);
const NEW = Array.from({ length: 20 }, (_, at) => `new${at}`);
const ALL = { consistency: { level: "ALL" } } as const;

function change(cluster: SimulatedCluster, request: LayoutRequest): void {
  let outcome: LayoutOutcome | undefined;
  cluster.node("eu-1").api.changeLayout(request, (answer) => {
    outcome = answer;
  });
  cluster.waitUntil("an answer", () => outcome !== undefined);
  expect(outcome).toMatchObject({ kind: "changed" });
}

function untilReady(cluster: SimulatedCluster, nodes: readonly Node[]): void {
  // A node with the only copies is ready before it has met the others, to which it forwards.
  const isReady = ({ api }: Node): boolean => {
    const { peers, state } = api.status();
    return state === "READY" && peers.filter(({ isAlive }) => isAlive).length >= nodes.length - 1;
  };
  cluster.waitUntil("they are ready", () => nodes.every(isReady));
}

function untilMoved(cluster: SimulatedCluster): void {
  const isMoved = ({ api: { layout } }: Node): boolean =>
    layout.moves === undefined && layout.version === cluster.view.layout.version;
  cluster.waitUntil("all has moved", () => cluster.nodes.every(isMoved), 120_000);
}

/** A cluster with old keys, to which a node of another region was added. That node has all keys. */
function grown(nodesPerRegion: number, replicas: number) {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion, replicas, partitions: 8 });
  const founders = [...cluster.nodes];
  for (const key of OLD) cluster.put("eu-1", key, key, ALL);
  const addresses = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const newcomer = { nodeId: "us-1", region: "us", zone: "a", host: "h", ...addresses };
  change(cluster, { kind: "join", newcomer, number: undefined });
  const { layout } = cluster.view;
  const member = layout.members.at(-1);
  if (member === undefined) throw new Error("it has joined");
  const joined = cluster.addNode(member, layout);
  cluster.start(joined);
  untilReady(cluster, [joined]);
  change(cluster, { kind: "stage", edit: { capacities: new Map([["us-1", 1]]) } });
  change(cluster, { kind: "apply", version: undefined });
  untilMoved(cluster);
  cluster.converge();
  return { cluster, founders, joined };
}

function startEmpty(cluster: SimulatedCluster, nodes: readonly Node[]): void {
  for (const node of nodes) {
    cluster.wipe(node);
    node.ends.length = 0;
  }
  for (const node of nodes) cluster.start(node);
}

/** The founders take writes while the node that has joined is down, and close their past incarnations. */
function foundedAgain(nodesPerRegion: number, replicas: number, keys: readonly string[]) {
  const { cluster, founders, joined } = grown(nodesPerRegion, replicas);
  cluster.stop(joined);
  startEmpty(cluster, founders);
  untilReady(cluster, founders);
  for (const key of keys) expect(cluster.put("eu-1", key, key, ALL)).toMatchObject({ kind: "written" });
  cluster.runFor(10_000);
  return { cluster, founders, joined };
}

/** The keys that the nodes which have ended would put into quarantine. */
function quarantined(cluster: SimulatedCluster): string[] {
  const keys = new Set<string>();
  for (const { api, ends } of cluster.nodes) {
    if (ends.length === 0) continue;
    expect(ends).toMatchObject([{ kind: "second-history" }]);
    let isDone = false;
    api.unreplicated(
      (writes, next) => {
        for (const { key } of writes) keys.add(key.toString());
        next();
      },
      (error) => {
        isDone = error === undefined;
      },
    );
    cluster.waitUntil("all writes are told", () => isDone);
  }
  return [...keys].sort();
}

function lacking(cluster: SimulatedCluster, nodeId: string, keys: readonly string[]): string[] {
  return keys.filter((key) => cluster.held(nodeId, key)[0] !== key);
}

function expectWhole(cluster: SimulatedCluster): void {
  untilMoved(cluster);
  untilReady(cluster, cluster.nodes);
  cluster.converge();
  for (const { ends, member } of cluster.nodes) {
    expect(ends).toEqual([]);
    expect(lacking(cluster, member.nodeId, OLD)).toEqual([]);
  }
}

describe.each([
  ["a single founder", 1, 1],
  ["two founders with one copy", 2, 1],
  ["three founders with three copies", 3, 3],
])("%s", (_name, nodes, replicas) => {
  it("harm no old data, and give up their new writes for quarantine", () => {
    const { cluster, founders, joined } = foundedAgain(nodes, replicas, NEW);
    cluster.start(joined);
    cluster.runFor(10_000);
    expect(lacking(cluster, "us-1", OLD)).toEqual([]);
    expect(quarantined(cluster)).toEqual(NEW.toSorted());
    startEmpty(cluster, founders);
    expectWhole(cluster);
    cluster.stopAll();
  });

  it("are filled again if they took no write", () => {
    const { cluster, joined } = foundedAgain(nodes, replicas, []);
    cluster.start(joined);
    expectWhole(cluster);
    // Their writes belong to the cluster from now on.
    expect(cluster.put("eu-1", "later", "later", ALL).kind).toBe("written");
    for (const node of cluster.nodes) cluster.stop(node);
    for (const node of cluster.nodes) cluster.start(node);
    expectWhole(cluster);
    cluster.stopAll();
  });
});

it("writes of incarnations that were closed are saved, too, and the folder serves no more", () => {
  const { cluster, joined } = foundedAgain(1, 1, NEW);
  const founder = cluster.node("eu-1");
  cluster.stop(founder);
  cluster.start(founder);
  cluster.runFor(10_000);
  cluster.start(joined);
  cluster.waitUntil("it has ended", () => founder.ends.length > 0);
  cluster.stop(joined);
  cluster.replace(founder);
  cluster.runFor(1_000);
  expect(quarantined(cluster)).toEqual(NEW.toSorted());
  cluster.stopAll();
});

it("a founder hears of the first history through another one that took no write", () => {
  const { cluster, founders, joined } = foundedAgain(2, 1, ["new0"]);
  const [writer = ""] = cluster.replicasOf("new0");
  cluster.cut(writer, "us-1");
  cluster.start(joined);
  cluster.runFor(10_000);
  const ended = founders.filter(({ ends }) => ends.length > 0);
  expect(ended.map(({ member }) => member.nodeId)).toEqual([writer]);
  expect(quarantined(cluster)).toEqual(["new0"]);
  expect(lacking(cluster, "us-1", OLD)).toEqual([]);
  cluster.stopAll();
});

it("a founder that is emptied once more still belongs to the second history", () => {
  const { cluster, founders, joined } = foundedAgain(2, 1, []);
  startEmpty(cluster, founders.slice(0, 1));
  untilReady(cluster, founders);
  for (const key of NEW) expect(cluster.put("eu-1", key, key, ALL)).toMatchObject({ kind: "written" });
  cluster.start(joined);
  cluster.runFor(10_000);
  expect(quarantined(cluster)).toEqual(NEW.toSorted());
  cluster.stopAll();
});

it("a founder that was filled again, and then missed a change of the layout, goes on", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3 });
  const third = cluster.node("eu-3");
  for (const key of OLD) cluster.put("eu-1", key, key, ALL);
  startEmpty(cluster, [third]);
  untilReady(cluster, [third]);
  expect(cluster.put("eu-3", "later", "later", ALL).kind).toBe("written");
  cluster.stop(third);
  change(cluster, { kind: "stage", edit: { capacities: new Map([["eu-1", 2]]) } });
  cluster.start(third);
  expectWhole(cluster);
  cluster.stopAll();
});

it("a founder that was filled again goes on when a peer reaches further back than the one before", () => {
  const { cluster, joined } = grown(3, 3);
  const third = cluster.node("eu-3");
  startEmpty(cluster, [third]);
  expectWhole(cluster);
  // The folders of an upgraded cluster begin with the incarnations that each one knew last.
  const earliest = new Map([[third.member.number, 1]]);
  const origins = sealOrigins({ begunIn: 0, writtenIn: 0, layoutVersion: 1, earliest });
  const tells = vi.spyOn(HistoryCheck.prototype, "originsFor").mockReturnValue(origins);
  onTestFinished(() => tells.mockRestore());
  cluster.stop(joined);
  cluster.start(joined);
  expectWhole(cluster);
  cluster.stopAll();
});

it("a member that has lost its disk does not vote a second time for one version", () => {
  const cluster = new SimulatedCluster({ regions: ["eu"], nodesPerRegion: 3 });
  const [first, second, emptied] = [cluster.node("eu-1"), cluster.node("eu-2"), cluster.node("eu-3")];
  const { network } = cluster.world;
  // The second member never meets the first folder of the third. It only hears of it.
  network.cut(2, 3);
  for (const node of [first, emptied]) cluster.start(node);
  cluster.runFor(2_000);
  cluster.start(second);
  cluster.runFor(2_000);
  network.cut(1, 2);
  cluster.runFor(4_000);
  change(cluster, { kind: "stage", edit: { capacities: new Map([["eu-1", 2]]) } });

  network.cut(1, 3);
  startEmpty(cluster, [emptied]);
  network.heal(2, 3);
  cluster.runFor(5_000);
  let outcome: LayoutOutcome | undefined;
  second.api.changeLayout({ kind: "stage", edit: { capacities: new Map([["eu-2", 3]]) } }, (answer) => {
    outcome = answer;
  });
  cluster.waitUntil("an answer", () => outcome !== undefined);
  expect(outcome).toMatchObject({ kind: "failed" });

  network.healAll();
  cluster.waitUntil("one layout", () => cluster.nodes.every(({ api }) => api.layout.version === 2));
  for (const { api } of cluster.nodes) expect(api.layout.staged?.capacities).toEqual([[1, 2]]);
  // It votes again: without the second member, the first one has no other majority.
  network.cut(1, 2);
  cluster.runFor(4_000);
  change(cluster, { kind: "unstage" });
});

it("an emptied member and a dead one allow no change but the removal of the dead one, and the refusal says so", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3 });
  const plan = { kind: "stage", edit: { capacities: new Map([["eu-1", 2]]) } } as const;
  const { api } = cluster.node("eu-1");
  cluster.kill(cluster.node("eu-3"));
  startEmpty(cluster, [cluster.node("eu-2")]);
  cluster.runFor(5_000);
  const outcomes: unknown[] = [];
  api.changeLayout(plan, (outcome) => outcomes.push(outcome));
  cluster.waitUntil("an answer", () => outcomes.length === 1);
  api.removeMember("eu-3", (outcome) => outcomes.push(outcome));
  cluster.waitUntil("another answer", () => outcomes.length === 2);
  expect(outcomes).toMatchObject([
    { kind: "failed", message: expect.stringContaining("remove-member") },
    { kind: "removed" },
  ]);
  cluster.runFor(2_000);
  change(cluster, plan);
});
