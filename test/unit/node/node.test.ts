/** A running node: what it makes of a bad disk and of news about members, and what is left of it when it stops. */
import { describe, expect, it, vi } from "vitest";
import { hlcAt } from "../../../src/causality/index.js";
import {
  encodeRowKey,
  FEATURE_LEVEL,
  FEATURES,
  PROTOCOL_VERSION,
  rowKeysBelow,
} from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { decodeMark, encodeMark } from "../../../src/node/folder/mark.js";
import type { RemovalOutcome } from "../../../src/node/index.js";
import { statusOf } from "../../../src/node/reports/report.js";
import { WITNESS_KEY } from "../../../src/replication/index.js";
import { StoreError } from "../../../src/runtime/index.js";
import { getOf, putOf, SimulatedCluster } from "../../../src/simulator/index.js";
import { chunkKey, partitionKey, rowRange } from "../../../src/storage/index.js";
import type { Layout } from "../../../src/topology/index.js";
import { encodeLayout, removeMember, withMember } from "../../../src/topology/index.js";
import { HEARTBEAT } from "../codec/heartbeat.js";
import { member, members } from "../topology/clusters.js";
import { FolderFixture } from "./folder-fixture.js";
import { layoutWith, peerHello, StartedFixture } from "./started-fixture.js";
import { liveRow, partitionRecord, rowRecord } from "./stored-records.js";

const ALL = { consistency: { level: "ALL" } } as const;

it("does not vouch for its data after its store went back to an earlier moment of the same life", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const node = cluster.node("eu-1");
  cluster.put("eu-1", "k", "old", ALL);
  const earlier = node.host.disk.snapshot();
  cluster.put("eu-1", "k", "new", ALL);
  cluster.runFor(5_000);
  // A power cut, after which only what was flushed can tell.
  cluster.kill(node, true);
  node.host.disk.rollback(earlier, "store");
  cluster.isolate("eu-1");
  cluster.start(node);
  cluster.runFor(1_000);
  expect(node.api.status()).toMatchObject({ partitionsHeld: 1, partitionsCatchingUp: 1 });
  expect(cluster.held("eu-1", "k")).not.toEqual(["old"]);
  cluster.stopAll();
});

it("ends once when its disk fails, and answers everything that is in flight", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  const node = cluster.node("eu-1");
  cluster.isolate("eu-1");
  const read = cluster.begin("eu-1", getOf("k"), ALL);
  node.host.disk.failNextWrite("IO");
  const write = cluster.begin("eu-1", putOf("k", "v"), ALL);
  cluster.runFor(100);
  expect(read.outcome).toMatchObject({ reason: "STORAGE_FAILED" });
  expect(write.outcome).toMatchObject({ reason: "MAYBE_APPLIED" });
  cluster.runFor(10_000);
  expect(node.ends).toMatchObject([{ kind: "storage-failed" }]);
  cluster.stopAll();
});

it("ends within seconds when the files of its store prove damaged, though nobody reads anything", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  const node = cluster.node("eu-1");
  cluster.runFor(5_000);
  node.host.disk.findDamage();
  cluster.runFor(2_500);
  expect(node.ends).toMatchObject([{ kind: "storage-failed" }]);
  cluster.stopAll();
});

it("hears that it was removed while it was away, and that the others may lack what it holds", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const node = cluster.node("eu-3");
  cluster.kill(node);
  cluster.runFor(5_000);
  cluster.node("eu-1").api.removeMember("eu-3", () => undefined);
  cluster.waitUntil("it is removed", () => cluster.view.layout.members.length === 2);
  cluster.start(node);
  cluster.waitUntil("it hears of it", () => node.ends.length > 0);
  expect(node.ends).toMatchObject([{ kind: "removed", wasEmptied: false }]);
  cluster.stopAll();
});

it("closes the former life of a peer that was restarted, so that clocks do not grow with each start", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const peer = cluster.node("eu-2");
  cluster.put("eu-2", "k", "v", ALL);
  const { incarnation } = peer.api.status();
  cluster.stop(peer);
  cluster.start(peer);
  const closed = () => cluster.node("eu-1").api.inspect()?.partitions[0]?.closed ?? [];
  const isClosed = () => closed().some(([member, upTo]) => member === 2 && upTo >= incarnation);
  cluster.waitUntil("it is closed", isClosed);
  cluster.stopAll();
});

it("leaves no timer behind when it stops", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  const { api, host } = cluster.node("eu-1");
  let isStopped = false;
  api.stop(() => {
    isStopped = true;
  });
  cluster.waitUntil("it stopped", () => isStopped);
  expect(host.armedTimers).toBe(0);
  cluster.stopAll();
});

it("finds its cluster again though all members that it knows were replaced while it was away", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const away = cluster.node("eu-3");
  cluster.stop(away);
  for (const number of [4, 5, 6]) {
    const at = (base: number): string => `127.0.0.1:${base + number}`;
    const addresses = { clientAddress: at(1000), peerAddress: at(2000), adminAddress: at(3000) };
    const name = `eu-${number}`;
    const newcomer = { nodeId: name, region: "eu", zone: "a", host: name, ...addresses };
    let layout: Layout | undefined;
    cluster.node("eu-2").api.changeLayout({ kind: "join", newcomer, number: undefined }, (outcome) => {
      if (outcome.kind === "changed") layout = outcome.layout;
    });
    cluster.waitUntil(`${name} is a member`, () => layout !== undefined);
    const member = layout?.members.find(({ nodeId }) => nodeId === name);
    if (layout === undefined || member === undefined) throw new Error("unreachable");
    cluster.start(cluster.addNode(member, layout));
    cluster.runFor(5_000);
  }
  for (const nodeId of ["eu-1", "eu-2"]) {
    cluster.kill(cluster.node(nodeId));
    cluster.runFor(10_000);
    const outcomes: RemovalOutcome[] = [];
    cluster.node("eu-4").api.removeMember(nodeId, (outcome) => outcomes.push(outcome));
    cluster.runFor(10_000);
    expect(outcomes).toMatchObject([{ kind: "removed" }]);
  }
  cluster.start(away);
  cluster.waitUntil(
    "it goes by the present layout",
    () => away.api.layout.version === cluster.view.layout.version,
  );
  expect(away.ends).toEqual([]);
  cluster.stopAll();
});

const THREE = layoutWith(members(3));

/** The layout that follows when the next node has joined. */
function grown(layout: Layout): Layout {
  const { number: _number, ...newcomer } = member(layout.members.length + 1);
  return withMember(layout, newcomer, undefined);
}

describe("a node that starts", () => {
  it("introduces itself, and dials the other members where it is told to reach them", () => {
    const f = new StartedFixture(THREE, undefined, { peerAddressOverrides: { n3: "detour.test:1" } });
    expect(f.started.hello).toEqual({
      clusterId: "c",
      nodeId: "n1",
      number: 1,
      incarnation: f.opened.incarnation,
      instance: expect.stringMatching(/^[0-9a-f]{16}$/),
      protocolVersion: PROTOCOL_VERSION,
      features: FEATURE_LEVEL,
    });
    expect(f.dialled).toEqual([
      { number: 2, nodeId: "n2", address: member(2).peerAddress, isInOwnRegion: true },
      { number: 3, nodeId: "n3", address: "detour.test:1", isInOwnRegion: true },
    ]);
    f.node.reachPeersAt({ n2: "moved.test:2" });
    expect(f.dialled?.map(({ address }) => address)).toEqual(["moved.test:2", member(3).peerAddress]);
  });

  it.each([
    [1, 4],
    [2, 0],
  ])("of %i nodes counts %i partitions whose only copy a repair may have cut", (nodes, count) => {
    const [folder, layout] = [new FolderFixture(), layoutWith(members(nodes), 3, 4)];
    new StartedFixture(layout, folder).stop();
    folder.repair();
    const f = new StartedFixture(layout, folder);
    f.stop();
    expect(f.node.counters.get("sole_copies_damaged")).toBe(count);
  });

  it("counts the only copy of a partition if the store is older than its mark", () => {
    const folder = new FolderFixture();
    new StartedFixture(undefined, folder).stop();
    const mark = { incarnation: 1, batches: 1_000, salvagedIn: 0, wasStoppedCleanly: false };
    folder.runtime.disk.mark.write(encodeMark(mark));
    const f = new StartedFixture(undefined, folder);
    f.stop();
    expect(f.node.counters.get("sole_copies_damaged")).toBe(1);
  });

  it.each([
    [1_000, 1],
    [0, 0],
  ])("alone, with an empty store and a mark of %i batches, counts %i lost copies", (batches, count) => {
    const folder = new FolderFixture();
    folder.runtime.disk.mark.write(
      encodeMark({ incarnation: 1, batches, salvagedIn: 0, wasStoppedCleanly: true }),
    );
    const f = new StartedFixture(undefined, folder);
    folder.world.time.runFor(2_000);
    f.stop();
    expect(f.node.counters.get("sole_copies_damaged")).toBe(count);
  });

  it("counts a repair of its store in the life that salvages it, and in no other", () => {
    const folder = new FolderFixture();
    const repairs = (): number => {
      const f = new StartedFixture(undefined, folder);
      f.stop();
      return f.node.counters.snapshot().stores_repaired ?? 0;
    };
    expect(repairs()).toBe(0);
    folder.repair();
    expect([repairs(), repairs()]).toEqual([1, 0]);
  });

  it("goes on emptying a partition that an earlier life has left", () => {
    const layout = removeMember(layoutWith(members(3), 1, 4), "n3");
    const left = layout.replicaSets.findIndex((replicas) => !replicas.includes(1));
    const { folder } = stopped(new StartedFixture(layout));
    folder.plant(partitionRecord(left), rowRecord(left, "k", liveRow()));
    expect(new StartedFixture(layout, folder).node.replicas.has(left)).toBe(false);
    folder.compacted.length = 0;
    folder.runFor(1_000);
    expect(folder.keysOf("r")).toEqual([]);
    expect(folder.compacted).toContainEqual(rowRange(left));
  });

  it("has the store free the room of all partitions that it does not hold, once the layout has changed", () => {
    const first = layoutWith(members(3), 1, 16);
    expect(stopped(new StartedFixture(first)).folder.compacted).toEqual([]);
    const layout = removeMember(first, "n3");
    const { compacted } = stopped(new StartedFixture(layout)).folder;
    const isCompacted = (key: string): boolean => compacted.some(({ from, to }) => from <= key && key < to);
    const isAway = layout.replicaSets.map((replicas) => !replicas.includes(1));
    expect(new Set(isAway).size).toBe(2);
    expect(isAway.map((_, partition) => isCompacted(rowRecord(partition, "k", liveRow())[0]))).toEqual(
      isAway,
    );
    expect(isAway.map((_, partition) => isCompacted(chunkKey(partition, 7)))).toEqual(isAway);
  });

  it("has the store free the room of what an earlier life has removed, once its disk is nearly full", () => {
    const { folder, node } = new StartedFixture(THREE);
    const counts = [false, true, true, false, true].map((isLow) => {
      node.replicator.setDiskLow(isLow);
      folder.runFor(10_000);
      return folder.wholeCompactions;
    });
    expect(counts).toEqual([0, 1, 1, 1, 1]);
  });

  it("stamps above all that its last life has heard, and tells no stamp of its wall clock", () => {
    const stampOf = (f: StartedFixture): bigint => {
      f.link(peerHello(2));
      return f.sent("heartbeat")[0]?.hlc ?? -1n;
    };
    const first = new StartedFixture(THREE);
    expect(stampOf(first)).toBe(0n);
    const second = new StartedFixture(THREE, stopped(first).folder);
    expect(stampOf(second)).toBe(0n);
    const hlc = hlcAt(second.node.wallMs + 3_600_000);
    second.receive(2, { ...HEARTBEAT, hlc });
    expect(stampOf(new StartedFixture(THREE, stopped(second).folder))).toBe(hlc);
  });

  it("refuses incarnations of its peers that its last life knew to be over", () => {
    const first = new StartedFixture(THREE);
    first.link(peerHello(2, { incarnation: 71 }));
    const { handler } = new StartedFixture(THREE, stopped(first).folder).started;
    expect(handler.onHello(peerHello(2, { incarnation: 70 }))).toMatch(/^INCARNATION 71 /);
  });
});

function stopped(f: StartedFixture): StartedFixture {
  f.stop();
  return f;
}

describe("a node that stops", () => {
  it("marks the stop as clean, flushes the mark, and leaves the sketches for its next start", () => {
    const f = new StartedFixture();
    f.execute(putOf("k", "v"));
    expect(f.folder.keysOf("s")).toEqual([]);
    const { folder, node } = stopped(f);
    expect(folder.steps.slice(-2)).toEqual(["mark write", "mark sync"]);
    expect(decodeMark(folder.runtime.disk.mark.read())).toEqual({
      incarnation: node.incarnation,
      batches: node.counters.snapshot().commits,
      salvagedIn: 0,
      wasStoppedCleanly: true,
    });
    expect([f.ends, folder.unclosed.size]).toEqual([[], 0]);
    expect(new StartedFixture(undefined, folder).opened.sketches.get(0)).toEqual(
      node.replicas.get(0)?.sketch.checkpoint(),
    );
    expect(folder.keysOf("s")).toHaveLength(1);
  });

  it("takes no more operations, frames or layouts, and reports no end", () => {
    const f = new StartedFixture(THREE);
    f.link(peerHello(2));
    f.node.layoutChange.adopt(grown(THREE), () => undefined);
    f.node.halt("the test stops it", "DRAINING");
    f.receive(2, { type: "report-request", id: 4 });
    f.started.handler.onRefused(2, "REMOVED 9 node n1 was removed");
    expect(f.execute(getOf("k"))).toMatchObject({
      reason: "NOT_READY",
      message: expect.stringMatching(/^this node is restarting; nothing was done/),
    });
    expect([f.sent("report-reply"), f.ends, f.node.view.layout.version]).toEqual([[], [], 1]);
  });

  it("still runs a task that was put off to a later turn", () => {
    const { folder, node } = new StartedFixture();
    let runs = 0;
    node.inLaterTurn(() => runs++);
    node.halt("the test stops it", "DRAINING");
    expect(runs).toBe(0);
    folder.runFor(10);
    expect(runs).toBe(1);
  });
});

describe("a node whose disk fails", () => {
  it.each([
    ["write and flush", "DISK_FULL", true],
    ["mark write", "IO", false],
    ["mark sync", "IO", false],
  ] as const)("at a %s ends with %s, and does not mark its stop as clean", (failing, code, isDiskFull) => {
    const f = new StartedFixture();
    const { folder } = f;
    folder.failure = new StoreError(code, "so it goes");
    folder.failsAt = (step) => step === failing;
    f.execute(putOf("k", "v"));
    folder.runFor(10_000);
    const message = `the store failed (${code}): so it goes`;
    expect(f.ends).toEqual([{ kind: "storage-failed", message, isDiskFull }]);
    expect(folder.logged).toContainEqual(["error", message, { end: "storage-failed" }]);
    folder.failsAt = () => false;
    folder.steps.length = 0;
    f.stop();
    expect(folder.steps).not.toContain("mark sync");
    expect(decodeMark(folder.runtime.disk.mark.read())?.wasStoppedCleanly).toBe(false);
  });

  it("at the read of an operation ends, and says so in the answer", () => {
    const f = new StartedFixture();
    f.folder.failsAt = (step) => step.startsWith("get r");
    expect(f.execute(getOf("k"))).toMatchObject({ reason: "STORAGE_FAILED" });
    expect(f.ends).toMatchObject([{ kind: "storage-failed" }]);
  });

  it("in a task of a later turn ends, but does not take a mistake of the program for that", () => {
    const { ends, folder, node } = new StartedFixture();
    const throwLater = (error: Error): void => {
      node.inLaterTurn(() => {
        throw error;
      });
      folder.runFor(10);
    };
    expect(() => throwLater(new TypeError("a mistake"))).toThrow("a mistake");
    expect(ends).toEqual([]);
    throwLater(folder.failure);
    expect(ends).toMatchObject([{ kind: "storage-failed" }]);
  });
});

describe("a running node", () => {
  it("answers an operation that throws as an internal error, logs why, and goes on", () => {
    const f = new StartedFixture();
    const error = new TypeError("a mistake");
    f.folder.failsAt = (step) => {
      if (step.startsWith("get r")) throw error;
      return false;
    };
    expect(f.execute(getOf("k"))).toMatchObject({ reason: "INTERNAL" });
    expect(f.folder.logged).toContainEqual([
      "error",
      "an operation failed with an unexpected error",
      { error },
    ]);
    expect([f.ends, f.node.operations.size]).toEqual([[], 0]);
  });

  it("reads the copies of a key", () => {
    const f = new StartedFixture();
    const address = { bucket: "b", key: Buffer.from("k"), type: DataType.register };
    expect(f.folder.outcomeOf((done) => f.node.readCopies(address, 100, done))).toMatchObject([
      { copies: [{ nodeId: "n1", state: "read" }] },
    ]);
  });

  it("tells what it holds in memory, with a queue for each peer", () => {
    const fills = new StartedFixture(THREE).node.fills();
    expect(fills).toMatchObject({
      operations_in_flight: { size: 0, max: 50 },
      calls_in_flight: { size: 0, max: undefined },
      scans_in_flight: { max: undefined },
      row_cache_bytes: { size: 0, max: 65_536 },
    });
    const queues = Object.keys(fills).filter((name) => name.startsWith("peer_queue_bytes"));
    expect(queues).toEqual(["peer_queue_bytes/n2", "peer_queue_bytes/n3"]);
  });

  it("knows the other replicas of a partition: all, those of its region, and the groups in which quorums count", () => {
    const { node } = new StartedFixture(layoutWith([...members(2), ...members(2, { region: "us" }, 3)], 2));
    const { groups, local, others } = node.replicaPeers(0);
    expect([[...others].sort(), local]).toEqual([[2, 3, 4], [2]]);
    expect(groups?.map(({ size, others: peers }) => [size, [...peers].sort()])).toEqual([
      [4, [2, 3, 4]],
      [2, [2]],
    ]);
  });

  it("answers a request for its report, unless that comes from an incarnation that is over", () => {
    const f = new StartedFixture(THREE, undefined, { describeSelf: () => Buffer.from("well") });
    f.link(peerHello(2));
    f.receive(2, { type: "report-request", id: 4 });
    f.node.membership.learn(2, 71);
    f.receive(2, { type: "report-request", id: 5 });
    expect(f.sent("report-reply")).toEqual([{ type: "report-reply", id: 4, bytes: Buffer.from("well") }]);
  });

  it.each([
    ["a changed layout to a peer that knows of layouts", grown(THREE), FEATURES.layouts, [2]],
    ["no layout to a peer that does not", grown(THREE), FEATURES.layouts - 1, []],
    ["no layout that was never changed", THREE, FEATURE_LEVEL, []],
  ])("names %s at the head of its frames", (_what, layout, features, versions) => {
    const f = new StartedFixture(layout);
    f.link(peerHello(2, { features }));
    f.frames.length = 0;
    f.receive(2, { type: "report-request", id: 4 });
    const frame = f.frames.find(({ messages }) => messages.some(({ type }) => type === "report-reply"));
    expect(frame?.messages.flatMap((each) => (each.type === "layout-version" ? [each.version] : []))).toEqual(
      versions,
    );
  });

  it("shows its layout once to a peer that does not know it as a member", () => {
    const { handler } = new StartedFixture(THREE).started;
    handler.onRefused(2, "IDENTITY member 1 is not in layout 1");
    handler.onRefused(3, "PROTOCOL this node speaks version 9");
    expect([2, 2, 3].map((peer) => handler.layoutFor?.(peer))).toEqual([
      encodeLayout(THREE),
      undefined,
      undefined,
    ]);
  });

  it("learns a later layout from a member that it does not know, and from nobody else that it refuses", () => {
    const f = new StartedFixture(THREE);
    const { handler } = f.started;
    const layout = encodeLayout(grown(THREE));
    expect(handler.onHello(peerHello(4, { layout, protocolVersion: 99 }))).toMatch(/^PROTOCOL /);
    expect(handler.onHello(peerHello(4))).toMatch(/^IDENTITY member 4 /);
    f.folder.runFor(100);
    expect(f.node.view.layout.version).toBe(1);
    expect(handler.onHello(peerHello(4, { layout }))).toMatch(/^IDENTITY member 4 /);
    f.folder.runFor(100);
    expect(handler.onHello(peerHello(4))).toBeUndefined();
    expect(f.dialled?.map(({ number }) => number)).toEqual([2, 3, 4]);
  });

  it("takes on the partitions of a member that a later layout removes", () => {
    const layout = layoutWith(members(2), 1, 2);
    const partition = layout.replicaSets.findIndex((replicas) => replicas.includes(2));
    const { folder, node } = new StartedFixture(layout);
    const standing = () => [
      node.replicas.has(partition),
      node.isAdded(partition),
      node.replicaPeers(partition).others,
    ];
    expect(standing()).toEqual([false, false, [2]]);
    folder.outcomeOf((done) => node.layoutChange.adopt(removeMember(layout, "n2"), done));
    expect(standing()).toEqual([true, true, []]);
  });
});

describe("a node that its peers refuse", () => {
  it("ends to start again above the incarnation that they know", () => {
    const f = new StartedFixture(THREE);
    const knownIncarnation = f.node.incarnation + 5;
    const message = `INCARNATION ${knownIncarnation} of node n1 is known`;
    f.started.handler.onRefused(2, message);
    expect(f.ends).toEqual([{ kind: "incarnation-behind", message, knownIncarnation }]);
  });

  it("ends when they keep saying that another process has its id", () => {
    const f = new StartedFixture(THREE);
    const message = "IN_USE another live process is node n1";
    f.started.handler.onRefused(2, message);
    f.folder.runFor(30_000);
    f.started.handler.onRefused(2, message);
    expect(f.ends).toEqual([{ kind: "identity-refused", message }]);
  });

  it("is not ready, and takes no write or watch, while they say so", () => {
    const f = new StartedFixture(THREE);
    const put = () => f.execute(putOf("k", "v"));
    const refused = { reason: "NOT_READY", message: expect.stringContaining("another live process") };
    f.started.handler.onRefused(2, "IN_USE another live process is node n1");
    expect(put()).toMatchObject(refused);
    const plan = {
      range: rowKeysBelow(encodeRowKey(DataType.set, "b", Buffer.from("k"))),
      partitions: [0],
      from: undefined,
    };
    const listener = { began: vi.fn(), changed: vi.fn(), failed: vi.fn() };
    expect(f.node.watch(plan, listener)).toMatchObject(refused);
    expect(statusOf(f.node, false).reason).toMatch(/^peers say that another live process is this node/);
    // The peer may have been wrong, and be out of reach by now.
    f.folder.runFor(6_000);
    expect(put()).not.toMatchObject(refused);
  });

  it.each([
    ["held a partition", THREE, false],
    ["was leaving", { ...THREE, leaving: [1] }, true],
    ["held nothing", layoutWith([member(1, { capacity: 0 }), ...members(2, {}, 2)], 2), true],
  ])(
    "ends as removed, knows who stays, and tells whether it was emptied: it %s",
    (_what, layout, wasEmptied) => {
      const f = new StartedFixture(layout);
      expect(f.node.isStaying(3)).toBe(true);
      f.started.handler.onRefused(2, "REMOVED 9 node n1 was removed; members: 2.");
      expect(f.ends).toEqual([{ kind: "removed", message: "node n1 was removed", wasEmptied }]);
      expect([2, 3].map((each) => f.node.isStaying(each))).toEqual([true, false]);
    },
  );
});

describe("a node that halts", () => {
  it("ends its watches and its reads of partitions, and says where to go on", () => {
    const { folder, node } = new StartedFixture();
    const told: unknown[] = [];
    const range = rowKeysBelow(encodeRowKey(DataType.register, "b", Buffer.from("k")));
    node.replicator.watches.begin(
      { range, partitions: [0], from: undefined },
      { began: () => undefined, changed: () => undefined, failed: (failure) => told.push(failure) },
    );
    node.replicator.partitionReads.begin(
      { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) },
      (read) => told.push(read),
    );
    node.halt("it is over", "DRAINING");
    folder.runFor(100);
    expect(told).toMatchObject([
      { reason: "DRAINING", message: "it is over; go on with the watch at another node" },
      { reason: "DRAINING", message: "it is over; read the partition from another node" },
    ]);
  });

  it("answers an operator who waits for its peers", () => {
    const f = new StartedFixture(THREE);
    for (const peer of [2, 3]) f.link(peerHello(peer));
    const outcomes: unknown[] = [];
    f.node.replicator.featureLevel.finalize((outcome) => outcomes.push(outcome));
    f.folder.runFor(100);
    expect(outcomes).toEqual([]);
    f.node.halt("it is over", "DRAINING");
    expect(outcomes).toHaveLength(1);
  });
});

describe("the batches of a node", () => {
  it("carry the clock of a partition that has changed, and of no other", () => {
    const f = new StartedFixture();
    f.execute(putOf("k", "v"));
    expect(f.folder.batches.find((keys) => keys.some((key) => key.startsWith("r")))).toContain(
      partitionKey(0),
    );
    const { batches } = stopped(f).folder;
    expect(batches.at(-1)).not.toContain(partitionKey(0));
    expect(new StartedFixture(undefined, f.folder).opened.partitions.get(0)?.clock.size).toBe(1);
  });

  it("carry how far the stores of its peers have got", () => {
    const f = new StartedFixture(THREE);
    f.link(peerHello(2));
    f.receive(2, { type: "batches", own: 33, known: 0 });
    expect(stopped(f).folder.batches.flat()).toContain(WITNESS_KEY);
    expect(new StartedFixture(THREE, f.folder).opened.witnessed.get(2)).toEqual({
      incarnation: 70,
      batches: 33,
    });
  });
});

it("sends what it says by a later layout in another frame than what it said before", () => {
  const layout = grown(THREE);
  const f = new StartedFixture(layout);
  f.link(peerHello(2));
  const ask = (id: number) => () => f.node.links.send(2, { type: "report-request", id });
  // The first request waits for the same batch as the layout, and is ahead of it.
  f.node.membership.learn(3, 5);
  f.node.whenSettled(ask(1));
  f.node.layoutChange.adopt(grown(layout), ask(2));
  f.folder.runFor(100);
  const heads = f.frames.flatMap(({ messages }) =>
    messages.flatMap((message) => (message.type === "report-request" ? [[message.id, messages[0]]] : [])),
  );
  expect(heads).toEqual([
    [1, { type: "layout-version", version: 2 }],
    [2, { type: "layout-version", version: 3 }],
  ]);
});

it("keeps the conflicts of a bucket for which it is told to", () => {
  const conflictLog = { buckets: new Set(["b"]), recordsMax: 10, bytesMax: 10_000 };
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], partitions: 1, settings: { conflictLog } });
  cluster.cutRegions("eu", "us");
  for (const nodeId of ["eu-1", "us-1"])
    cluster.put(nodeId, "k", nodeId, { consistency: { level: "LOCAL_ONE" } });
  cluster.healAll();
  cluster.converge();
  const query = { bucket: undefined, prefix: Buffer.alloc(0), limit: 10, below: undefined };
  expect(cluster.node("eu-1").api.conflicts(query)).toMatchObject({
    conflicts: [{ bucket: "b", kept: { region: "us" }, discarded: { region: "eu" } }],
  });
  cluster.stopAll();
});
