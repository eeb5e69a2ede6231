/** A store whose files were damaged or lost, and repaired with losses that nothing tells. */
import { describe, expect, it } from "vitest";
import { DataType } from "../../src/crdt/index.js";
import { LAYOUT_KEY } from "../../src/node/folder/node-record.js";
import type { LayoutOutcome, LayoutRequest } from "../../src/node/index.js";
import type { Outcome } from "../../src/replication/index.js";
import { putOf, type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";

const ALL = { consistency: { level: "ALL" } } as const;
const ROWS = 60;

/** Stops it, with nothing left in the log of its store: an opening turns that into a table. */
function toTables(cluster: SimulatedCluster, node: RunningNode): void {
  cluster.stop(node);
  cluster.start(node);
  cluster.runFor(100);
  cluster.stop(node);
}

function loseFiles(cluster: SimulatedCluster, node: RunningNode): void {
  toTables(cluster, node);
  let lost = 0;
  for (let file = 0; file < 3; file++) lost += node.host.disk.loseTableNoticed();
  expect(lost).toBeGreaterThan(0);
}

describe("a repaired store", () => {
  it.each([1, 2, 3, 4, 5, 6])("votes in nothing before it has all back from the others (seed %i)", (seed) => {
    const cluster = SimulatedCluster.ready({ seed, regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
    const node = cluster.node("eu-1");
    for (let i = 0; i < ROWS; i++) cluster.put("eu-2", `k${i}`, `v${i}`, ALL);
    for (let i = 0; i < ROWS; i += 3) cluster.delete("eu-2", `k${i}`, ALL);
    loseFiles(cluster, node);
    cluster.isolate("eu-1");
    cluster.start(node);
    cluster.runFor(5_000);
    expect(node.api.status()).toMatchObject({ state: "JOINING", partitionsCatchingUp: 2 });
    expect(cluster.values("eu-1", "k1", { consistency: { level: "LOCAL_ONE" } })).toEqual([
      expect.stringMatching(/^! /),
    ]);
    cluster.healAll();
    cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
    cluster.converge();
    for (let i = 0; i < ROWS; i++)
      expect(cluster.held("eu-1", `k${i}`)).toEqual(i % 3 === 0 ? [] : [`v${i}`]);
    cluster.stopAll();
  });

  it.each(["is repaired", "is emptied"])(
    "serves its rows again if its only source %s before it has caught up",
    (how) => {
      const settings = { catchUpBytesPerSecond: 100_000 };
      const cluster = SimulatedCluster.ready({
        regions: ["eu"],
        nodesPerRegion: 3,
        replicas: 2,
        partitions: 1,
        settings,
      });
      const [first = "", second = ""] = cluster.replicasOf("k");
      const third =
        cluster.nodes.find(({ member }) => ![first, second].includes(member.nodeId))?.member.nodeId ?? "";
      const restart = (nodeId: string, damage: "findDamage" | "wipe"): void => {
        const node = cluster.node(nodeId);
        cluster.kill(node);
        node.host.disk[damage]();
        cluster.start(node);
      };
      for (let i = 0; i < ROWS; i++) cluster.put(first, `k${i}`, "v".repeat(20_000), ALL);
      restart(first, "findDamage");
      cluster.waitUntil("it catches up", () => cluster.counter(first, "catch_up_rows") > 0);
      // The first write of a node needs no earlier one, so it gets into the clock.
      expect(cluster.put(second, "live", "v", { ...ALL, type: "multi" }).kind).toBe("written");
      // While a member is away, the two do not take each other for empty. By its return, both have that write.
      cluster.isolate(third);
      restart(second, how === "is repaired" ? "findDamage" : "wipe");
      cluster.runFor(30_000);
      cluster.healAll();
      cluster.waitUntil("all are ready", () =>
        cluster.nodes.every(({ api }) => api.status().state === "READY"),
      );
      cluster.converge();
      expect([cluster.held(second, `k${ROWS - 1}`).length, cluster.held(second, "live", "multi")]).toEqual([
        1,
        ["v"],
      ]);
      cluster.stopAll();
    },
  );

  it("gives the others what only it had, though its clock was damaged", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const node = cluster.node("eu-1");
    cluster.put("eu-1", "shared", "v", ALL);
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    cluster.put("eu-1", "mine", "v", { consistency: { level: "LOCAL_ONE" } });
    cluster.stop(node);
    expect(node.host.disk.flipBit((key) => key.toString("latin1").startsWith("p"))).toBeDefined();
    cluster.healAll();
    cluster.start(node);
    cluster.converge();
    cluster.waitUntil("all have it", () =>
      cluster.nodes.every(({ member }) => cluster.held(member.nodeId, "mine").includes("v")),
    );
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "shared")).toEqual(["v"]);
    cluster.stopAll();
  });

  it("gives the others what only it had and did not lose", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const node = cluster.node("eu-1");
    cluster.put("eu-1", "shared", "v", ALL);
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    cluster.put("eu-1", "mine", "v", { consistency: { level: "LOCAL_ONE" } });
    toTables(cluster, node);
    expect(node.host.disk.loseTableNoticed((key) => key.includes("shared"))).toBeGreaterThan(0);
    cluster.healAll();
    cluster.start(node);
    cluster.converge();
    cluster.waitUntil("all have it", () =>
      cluster.nodes.every(({ member }) => cluster.held(member.nodeId, "mine").includes("v")),
    );
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "shared")).toEqual(["v"]);
    cluster.stopAll();
  });

  it("keeps the only copy of a partition that the latest layout gives to it, though it has lost that layout", () => {
    const cluster = SimulatedCluster.ready({
      ...{ regions: ["eu"], nodesPerRegion: 2, partitions: 4, replicas: 1 },
      waiting: ["eu-2"],
    });
    const node = cluster.node("eu-2");
    const change = (request: LayoutRequest): void => {
      let outcome: LayoutOutcome | undefined;
      cluster.node("eu-1").api.changeLayout(request, (answer) => {
        outcome = answer;
      });
      cluster.waitUntil("an answer", () => outcome !== undefined);
      expect(outcome).toMatchObject({ kind: "changed" });
    };
    for (let i = 0; i < ROWS; i++) cluster.put("eu-1", `k${i}`, "v");
    const edit = { capacities: new Map([["eu-2", 1]]) };
    change({ kind: "stage", edit });
    cluster.waitUntil("both know it", () => node.api.layout.version === 2);
    const former = node.host.disk.peek(LAYOUT_KEY);
    change({ kind: "apply", version: undefined });
    cluster.waitUntil(
      "its share is here",
      () => node.api.layout.moves === undefined && node.api.status().partitionsHeld === 2,
    );
    cluster.runFor(1_000);
    cluster.stop(node);
    node.host.restart().disk.openStore((_error, store) => {
      // An earlier record shows again where the latest one was in a damaged table.
      store?.write([{ key: Buffer.from(LAYOUT_KEY), value: former }], true, () =>
        store.close(() => undefined),
      );
    });
    cluster.runFor(100);
    node.host.disk.findDamage();
    cluster.isolate("eu-2");
    for (let start = 0; start < 3; start++) {
      cluster.kill(node);
      cluster.start(node);
      cluster.runFor(1_000);
    }
    cluster.healAll();
    cluster.waitUntil("it has the layout again", () => node.api.status().partitionsHeld === 2);
    for (let i = 0; i < ROWS; i++) expect(cluster.values("eu-1", `k${i}`)).toEqual(["v"]);
    cluster.stopAll();
  });

  it("is taken over again when the node dies while it does so", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
    const node = cluster.node("eu-1");
    for (let i = 0; i < ROWS; i++) cluster.submit(node, putOf(`k${i}`, `v${i}`), ALL, () => undefined);
    cluster.runFor(1_000);
    loseFiles(cluster, node);
    for (let ms = 1; ms < 30; ms += 3) {
      cluster.start(node);
      cluster.runFor(ms);
      cluster.kill(node);
    }
    cluster.start(node);
    cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
    cluster.converge();
    for (let i = 0; i < ROWS; i++) expect(cluster.held("eu-1", `k${i}`)).toEqual([`v${i}`]);
    cluster.stopAll();
  });
});

describe("request ids of a repaired store", () => {
  const address = { type: DataType.counter, bucket: "b", key: Buffer.from("count") };
  const [known, lost] = ["ab".repeat(16), "cd".repeat(16)];
  const WINDOW_MS = 10 * 60_000;

  function add(cluster: SimulatedCluster, requestId: string, isRetry = false): Outcome {
    const changes = [{ path: [], action: { kind: "increment", amount: 20 } }] as const;
    return cluster.execute(
      cluster.node("eu-1"),
      { kind: "update", address, changes },
      { requestId, isRetry },
    );
  }

  function count(cluster: SimulatedCluster): Outcome {
    return cluster.execute(cluster.node("eu-1"), { kind: "get", address, element: [] });
  }

  function restart(cluster: SimulatedCluster): void {
    const node = cluster.node("eu-1");
    if (node.isUp) cluster.stop(node);
    cluster.start(node);
    cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
  }

  /** One node, with two increments that are in a table. */
  function counted(): SimulatedCluster {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 1, partitions: 1 });
    for (const requestId of [lost, known]) expect(add(cluster, requestId).kind).toBe("written");
    restart(cluster);
    return cluster;
  }

  function loseJournal({ host }: RunningNode): void {
    const isJournal = (key: Buffer): boolean => key.toString("latin1", 0, 1) === "j";
    let lost = 0;
    for (let more = 1; more > 0; lost += more) more = host.disk.loseTableNoticed(isJournal);
    expect(lost).toBeGreaterThan(1);
  }

  it("may be lost with their journal, and no write is applied twice for that", () => {
    const cluster = counted();
    const node = cluster.node("eu-1");
    const before = count(cluster);
    cluster.stop(node);
    loseJournal(node);
    for (const waitMs of [0, 60_000, 0]) {
      restart(cluster);
      cluster.runFor(waitMs);
      expect(add(cluster, lost, true)).toMatchObject({ reason: "MAYBE_APPLIED" });
      expect(count(cluster)).toEqual(before);
    }
    cluster.runFor(2 * WINDOW_MS);
    expect(add(cluster, "ef".repeat(16), true).kind).toBe("written");
    cluster.stopAll();
  });

  it("are all there after an ordinary start", () => {
    const cluster = counted();
    const before = count(cluster);
    restart(cluster);
    expect([lost, known].map((requestId) => add(cluster, requestId, true).kind)).toEqual([
      "written",
      "written",
    ]);
    expect(count(cluster)).toEqual(before);
    expect(add(cluster, "ef".repeat(16), true).kind).toBe("written");
    cluster.stopAll();
  });

  it("are found after a repair that lost nothing", () => {
    const cluster = counted();
    const before = count(cluster);
    cluster.node("eu-1").host.disk.findDamage();
    cluster.kill(cluster.node("eu-1"));
    restart(cluster);
    expect([lost, known].map((requestId) => add(cluster, requestId, true).kind)).toEqual([
      "written",
      "written",
    ]);
    expect(count(cluster)).toEqual(before);
    cluster.stopAll();
  });
});
