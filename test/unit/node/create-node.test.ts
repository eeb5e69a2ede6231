/** The life of a node object: what it answers before its start, while it runs, while it drains and after its stop. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import { FEATURE_LEVEL, rowKeysOfBucket } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { createNode, NO_CATCH_UP, type NodeApi, type NodeSettings } from "../../../src/node/index.js";
import { NO_COPIES } from "../../../src/node/reports/replica-copies.js";
import { FEATURE_LEVEL_KEY, sealFeatureLevel } from "../../../src/replication/gossip/feature-level.js";
import { type Failure, failure, type WatchListener } from "../../../src/replication/index.js";
import { getOf, putOf, SimulatedCluster } from "../../../src/simulator/index.js";
import { B, clockOf } from "../crdt/row-builders.js";
import { rowKeyOf } from "../replica/replica-fixture.js";

const ALONE = { regions: ["eu"], partitions: 1 } as const;
const PAIR = { regions: ["eu"], nodesPerRegion: 2, partitions: 1 } as const;
const NONE = Buffer.alloc(0);
const ADDRESS = { type: DataType.register, bucket: "b", key: Buffer.from("k") };
const WATCH = {
  range: rowKeysOfBucket(DataType.register, "b", { prefix: NONE, start: NONE, end: undefined }, false),
  partitions: [0],
  from: undefined,
};
const READ = { partition: 0, since: undefined, bucket: undefined, prefix: NONE };
const CONFLICTS = { bucket: undefined, prefix: NONE, limit: 10, below: undefined };
const ALTERATION = { kind: "alter-bucket", bucket: "b", settings: { siblings: "5" } } as const;
const NOT_RUNNING = failure("NOT_READY", "this node is starting or shutting down; nothing was done");
const SHUTTING_DOWN = failure("DRAINING", "this node is shutting down; nothing was done, use another node");
const OPENING = "the node is opening its store";

function listener(failures: Failure[] = []): WatchListener {
  return { began: () => undefined, changed: () => undefined, failed: (why) => failures.push(why) };
}

/** Collects what a call tells. An error is shown by its message. */
function telling(): { readonly told: unknown[]; readonly tell: (...values: unknown[]) => void } {
  const told: unknown[] = [];
  return {
    told,
    tell: (...values) => void told.push(...values.map((v) => (v instanceof Error ? v.message : v))),
  };
}

/** What eu-1 tells within a while. */
function answerOf(
  cluster: SimulatedCluster,
  ask: (api: NodeApi, tell: (...values: unknown[]) => void) => void,
): unknown[] {
  const { tell, told } = telling();
  ask(cluster.node("eu-1").api, tell);
  cluster.runFor(100);
  return told;
}

function clusterIn(state: "new" | "opening" | "draining" | "stopping" | "stopped"): SimulatedCluster {
  const cluster =
    state === "new" || state === "opening" ? new SimulatedCluster(ALONE) : SimulatedCluster.ready(ALONE);
  const node = cluster.node("eu-1");
  if (state === "opening") cluster.start(node);
  if (state === "draining") node.api.drain();
  if (state === "stopping") node.api.stop(() => undefined);
  if (state === "stopped") cluster.stopAll();
  return cluster;
}

describe("a node that does not run", () => {
  const STARTING = failure(
    "NOT_READY",
    "this node is starting; nothing was done, try again or use another node",
  );

  it.each([
    ["new", STARTING],
    ["opening", STARTING],
    ["draining", SHUTTING_DOWN],
    ["stopping", SHUTTING_DOWN],
    ["stopped", SHUTTING_DOWN],
  ] as const)("refuses all requests at once while it is %s", (state, refusal) => {
    const cluster = clusterIn(state);
    const { api } = cluster.node("eu-1");
    const { tell, told } = telling();
    expect(cluster.begin("eu-1", getOf("k")).outcome).toEqual(refusal);
    tell(api.watch(WATCH, listener()), api.conflicts(CONFLICTS));
    api.readPartition(READ, tell);
    api.removeMember("eu-2", tell);
    api.changeLayout({ kind: "unstage" }, tell);
    api.changeAccess(ALTERATION, tell);
    api.finalize(tell);
    api.repair(false, tell)();
    api.askMembers(50, tell);
    api.readCopies(ADDRESS, 50, tell);
    expect(told).toEqual([...Array(8).fill(NOT_RUNNING), new Map(), NO_COPIES]);
  });

  it("reports that it has nothing yet while it opens its store", () => {
    const cluster = clusterIn("opening");
    const { api } = cluster.node("eu-1");
    api.setDiskLow(true);
    api.reachPeersAt({});
    expect(api.status()).toEqual({
      ...{ state: "JOINING", reason: OPENING, writeProblem: OPENING, incarnation: 0, layoutVersion: 1 },
      ...{
        partitionsHeld: 0,
        partitionsCatchingUp: 0,
        catchUp: NO_CATCH_UP,
        purgeBlockers: [],
        rowsToReclaim: 0,
      },
      ...{ reclaimBlockers: [], layoutDisputes: [], isUpgradeOpen: false, peers: [] },
    });
    expect([api.lag(), api.hints(), api.counters()]).toEqual([{ peers: [], regions: [] }, [], {}]);
    expect([api.watchesOpen, api.reclaimLagMs, api.isCatchingUp]).toEqual([0, 0, true]);
    expect([api.access, api.inspect(), api.layout]).toEqual([undefined, undefined, cluster.layout]);
    expect(api.unstable(0, clockOf([B, 3])).entries()).toEqual([[B, 3]]);
  });

  it("refuses to read its store before it is open", () => {
    const { api } = clusterIn("opening").node("eu-1");
    const { tell, told } = telling();
    api.digest(tell);
    api.bucketContents(50, tell);
    api.inspectRows(tell);
    api.unreplicated(tell, tell);
    expect(told).toEqual([OPENING, undefined, OPENING, undefined, OPENING, [], OPENING]);
  });
});

describe("the start of a node", () => {
  it("is told once, when the node takes requests", () => {
    const cluster = clusterIn("new");
    const { tell, told } = telling();
    const { api } = cluster.node("eu-1");
    api.start((error) => tell(error, api.conflicts(CONFLICTS).kind));
    cluster.runFor(500);
    expect(told).toEqual([undefined, "conflicts"]);
  });

  it("is refused the second time, and the node goes on", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    expect(answerOf(cluster, (api, tell) => api.start(tell))).toEqual(["a node object starts once"]);
    expect(cluster.put("eu-1", "k", "v").kind).toBe("written");
  });

  it("is refused if the layout does not name the node", () => {
    const cluster = new SimulatedCluster({ ...ALONE, settings: { nodeId: "eu-9" } });
    expect(answerOf(cluster, (api, tell) => api.start(tell))).toEqual([
      "node eu-9 is not a member of layout 1",
    ]);
  });

  it("fails with the error of a store that does not open, and leaves the node stopped", () => {
    const cluster = new SimulatedCluster(ALONE);
    cluster.node("eu-1").host.disk.unreadable = true;
    expect(answerOf(cluster, (api, tell) => api.start(tell))).toEqual([
      expect.stringContaining("a file of the simulated disk cannot be read"),
    ]);
    expect(answerOf(cluster, (api, tell) => api.stop(() => tell("stopped")))).toEqual(["stopped"]);
  });

  it("shows what the disk is busy with", () => {
    const { host } = new SimulatedCluster(ALONE).node("eu-1");
    const disk = { ...host.runtime.disk, busyWith: "the store is being repaired" };
    const settings = { nodeId: "eu-1", layout: new SimulatedCluster(ALONE).layout } as NodeSettings;
    expect(createNode({ ...host.runtime, disk }, settings, () => undefined).status()).toMatchObject({
      reason: disk.busyWith,
      writeProblem: disk.busyWith,
    });
  });
});

describe("the stop of a node", () => {
  it("is done at once before its start, and the node does not start afterwards", () => {
    const { api } = clusterIn("new").node("eu-1");
    const { tell, told } = telling();
    api.stop(() => tell("stopped"));
    api.start(tell);
    expect(told).toEqual(["stopped", "a node object starts once"]);
  });

  it("during its start waits for the store and closes it, so that another node can open it", () => {
    const cluster = clusterIn("new");
    const { tell, told } = telling();
    const node = cluster.node("eu-1");
    node.api.start(tell);
    for (const which of ["first", "second"]) node.api.stop(() => tell(which));
    expect(told).toEqual([]);
    cluster.runFor(500);
    expect(told).toEqual(["first", "second", "the node was stopped while it started"]);
    cluster.start(node);
    cluster.runFor(500);
    expect(node.api.status().state).toBe("READY");
  });

  it("waits until the deltas that were gathered for other regions have left", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1 });
    cluster.runFor(2_000);
    const puts = ["first", "second"].map((key) => cluster.begin("eu-1", putOf(key, "v")));
    const { api } = cluster.node("eu-1");
    const sent = (): number | undefined => api.counters().deltas_sent;
    while (puts.some(({ outcome }) => outcome === undefined)) cluster.runFor(0.1);
    expect(sent()).toBe(1);
    api.stop(() => undefined);
    cluster.runFor(15);
    expect(sent()).toBe(2);
  });

  it("does not wait for gathered deltas once the store has failed, because they never leave", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1 });
    cluster.runFor(2_000);
    const { api, ends, host } = cluster.node("eu-1");
    const puts = ["first", "second"].map((key) => cluster.begin("eu-1", putOf(key, "v")));
    while (puts.some(({ outcome }) => outcome === undefined)) cluster.runFor(0.1);
    host.disk.failNextWrite("IO");
    cluster.begin("eu-1", putOf("third", "v"));
    while (ends.length === 0) cluster.runFor(0.1);
    expect(api.counters().deltas_sent).toBe(1);
    const { tell, told } = telling();
    api.stop(() => tell("stopped"));
    cluster.runFor(100);
    expect(told).toEqual(["stopped"]);
  });

  it("is told once to everybody who asks, also afterwards and in spite of a drain", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    const { api } = cluster.node("eu-1");
    const { tell, told } = telling();
    for (const which of ["first", "second"]) api.stop(() => tell(which));
    expect(told).toEqual([]);
    cluster.runFor(100);
    expect(told).toEqual(["first", "second"]);
    api.drain();
    api.stop(() => tell("third"));
    expect(told).toEqual(["first", "second", "third"]);
  });

  it("lets an operation in flight finish, and follows soon after it", () => {
    const cluster = SimulatedCluster.ready(PAIR);
    const write = cluster.begin("eu-1", putOf("k", "v"));
    const { tell, told } = telling();
    cluster.node("eu-1").api.stop(() => tell(write.outcome?.kind));
    cluster.runFor(300);
    expect(told).toEqual(["written"]);
  });

  it("gives up an operation that does not finish within some seconds", () => {
    const cluster = SimulatedCluster.ready(PAIR);
    cluster.node("eu-2").host.disk.slowFactor = 1e6;
    const write = cluster.begin("eu-1", putOf("k", "v"), { timeoutMs: 60_000, isOrdered: false });
    const { tell, told } = telling();
    cluster.node("eu-1").api.stop(() => tell(write.outcome));
    cluster.runFor(500);
    expect(told).toEqual([]);
    cluster.runFor(5_000);
    expect(told).toMatchObject([
      {
        reason: "MAYBE_APPLIED",
        message: expect.stringMatching(/^this node was stopped before the operation was answered;/),
      },
    ]);
  });
});

describe("a node that drains", () => {
  it("says so, and finishes the operations in flight", () => {
    const cluster = SimulatedCluster.ready(PAIR);
    const { api } = cluster.node("eu-1");
    const write = cluster.begin("eu-1", putOf("k", "v"));
    api.drain();
    const reason = "the node is shutting down";
    expect(api.status()).toMatchObject({ state: "DRAINING", reason, writeProblem: reason });
    expect(cluster.waitFor(write).kind).toBe("written");
  });

  it("ends its watches and its reads of partitions", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    const { api } = cluster.node("eu-1");
    const failures: Failure[] = [];
    api.watch(WATCH, listener(failures));
    cluster.runFor(100);
    expect(api.watchesOpen).toBe(1);
    cluster.begin("eu-1", putOf("other", "v"));
    const { tell, told } = telling();
    api.readPartition(READ, tell);
    api.drain();
    cluster.runFor(100);
    expect([api.watchesOpen, ...failures, ...told]).toEqual([
      0,
      failure("DRAINING", "this node is shutting down; go on with the watch at another node"),
      failure("DRAINING", "this node is shutting down; read the partition from another one"),
    ]);
  });
});

describe("a node that is stopped", () => {
  const ONE = { consistency: { level: "ONE" } } as const;

  function warningsAtStop(cluster: SimulatedCluster): string[] {
    cluster.stop(cluster.node("eu-1"));
    return cluster.log.filter((line) => line.includes("no other replica has confirmed"));
  }

  it("warns of its writes that no peer has confirmed, also of those of an earlier start", () => {
    const cluster = SimulatedCluster.ready({ ...PAIR, partitions: 4 });
    cluster.put("eu-1", "shared", "v");
    cluster.isolate("eu-1");
    for (const key of ["a", "b", "c"]) cluster.put("eu-1", key, "v", ONE);
    const warning = expect.stringContaining("no other replica has confirmed 3 of this node's writes");
    expect(warningsAtStop(cluster)).toEqual([warning]);
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(1_000);
    expect(warningsAtStop(cluster)).toEqual([warning, warning]);
  });

  it.each([
    ["one peer has them, while another one is away", { ...PAIR, nodesPerRegion: 3 }],
    ["its data has no other replica", ALONE],
  ])("does not warn of its writes if %s", (_why, options) => {
    const cluster = SimulatedCluster.ready(options);
    for (const node of cluster.nodes.slice(2)) cluster.kill(node);
    expect(cluster.put("eu-1", "k", "v")).toMatchObject({ kind: "written" });
    expect(warningsAtStop(cluster)).toEqual([]);
  });
});

describe("a node that runs", () => {
  it.each([0, -1])("refuses an operation that has %i ms left", (timeoutMs) => {
    const cluster = SimulatedCluster.ready(ALONE);
    expect(cluster.begin("eu-1", putOf("k", "v"), { timeoutMs }).outcome).toEqual(
      failure("DEADLINE_PASSED", "the deadline had passed before any work began"),
    );
    expect(cluster.held("eu-1", "k")).toEqual([]);
  });

  it("refuses more operations than it may have in flight", () => {
    const cluster = SimulatedCluster.ready({ ...ALONE, settings: { maxOperationsInFlight: 1 } });
    const [first, second] = ["a", "b"].map((key) => cluster.begin("eu-1", putOf(key, "v")));
    cluster.runFor(100);
    expect([first?.outcome, second?.outcome]).toMatchObject([{ kind: "written" }, { reason: "OVERLOADED" }]);
  });

  it("counts as catching up for some seconds after its start", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    const { api } = cluster.node("eu-1");
    expect(api.isCatchingUp).toBe(true);
    cluster.runFor(10_000);
    expect(api.isCatchingUp).toBe(false);
  });

  it("tells what its store holds", () => {
    const cluster = SimulatedCluster.ready({ ...ALONE, partitions: 2 });
    cluster.put("eu-1", "k", "value");
    const bytes = rowKeyOf("k", DataType.register).length + "value".length;
    expect(answerOf(cluster, (api, tell) => api.bucketContents(50, tell))).toEqual([
      undefined,
      {
        contents: [{ bucket: "b", type: DataType.register, rows: 1, bytes, isEstimated: false }],
        partitionsUnsearched: 0,
      },
    ]);
    expect(answerOf(cluster, (api, tell) => api.inspectRows(tell))).toMatchObject([
      undefined,
      [0, 1].map((partition) => ({ partition, rows: partition === cluster.partitionOf("k") ? 1 : 0 })),
    ]);
    const { api } = cluster.node("eu-1");
    expect(api.inspect()?.partitions).toHaveLength(2);
    expect(api.conflicts(CONFLICTS)).toEqual({ kind: "conflicts", conflicts: [], below: undefined });
  });

  it("asks its peers for their reports and their copies", () => {
    const cluster = SimulatedCluster.ready({
      ...PAIR,
      settings: { describeSelf: () => Buffer.from("well") },
    });
    cluster.put("eu-1", "k", "v");
    expect(answerOf(cluster, (api, tell) => api.askMembers(50, tell))).toEqual([
      new Map(["eu-1", "eu-2"].map((nodeId) => [nodeId, Buffer.from("well")])),
    ]);
    expect(answerOf(cluster, (api, tell) => api.readCopies(ADDRESS, 50, tell))).toMatchObject([
      { copies: ["eu-1", "eu-2"].map((nodeId) => ({ nodeId, state: "read" })) },
    ]);
  });

  it("names no dot as unstable that all replicas hold", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    cluster.put("eu-1", "k", "v");
    const { api } = cluster.node("eu-1");
    const held = api.inspect()?.partitions[0]?.clock ?? [];
    expect(api.unstable(0, VersionVector.from([...held, [B, 3]])).entries()).toEqual([[B, 3]]);
  });

  it("reads a partition for a backup, and repairs its replicas", () => {
    const cluster = SimulatedCluster.ready(PAIR);
    expect(
      answerOf(cluster, (api, tell) => api.readPartition(READ, (read) => tell("close" in read))),
    ).toEqual([true]);
    const steps = answerOf(cluster, (api, tell) => api.repair(false, ({ kind }) => tell(kind)));
    cluster.runFor(2_000);
    expect(steps.at(-1)).toBe("done");
  });

  it("changes access only once an upgrade from the first release is finalized", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    const node = cluster.node("eu-1");
    cluster.stop(node);
    node.host
      .restart()
      .disk.openStore((_error, store) =>
        store?.write(
          [{ key: Buffer.from(FEATURE_LEVEL_KEY, "latin1"), value: sealFeatureLevel(1) }],
          true,
          () => store.close(() => undefined),
        ),
      );
    cluster.runFor(200);
    cluster.start(node);
    cluster.runFor(500);
    const alter = (): unknown[] => answerOf(cluster, (api, tell) => api.changeAccess(ALTERATION, tell));
    expect(node.api.status().isUpgradeOpen).toBe(true);
    expect(node.api.finalizedLevel).toBe(1);
    expect(alter()).toMatchObject([{ reason: "NOT_FINALIZED" }]);
    expect(answerOf(cluster, (api, tell) => api.finalize(tell))).toEqual([
      { kind: "finalized", level: FEATURE_LEVEL, isRepeated: false, lacking: [] },
    ]);
    expect(node.api.finalizedLevel).toBe(FEATURE_LEVEL);
    expect(alter()).toEqual([{ kind: "changed", lacking: [] }]);
  });

  it("tells the failure of its disk instead of the writes that only it has", () => {
    const cluster = SimulatedCluster.ready(ALONE);
    cluster.node("eu-1").host.disk.failNextWrite("IO");
    cluster.begin("eu-1", putOf("k", "v"));
    expect(answerOf(cluster, (api, tell) => api.unreplicated(tell, tell))).toEqual([expect.any(String)]);
  });
});
