/** All copies of a write are lost. Whoever has seen it is told so, and nothing waits for it for ever. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import type { Failure, Outcome, PartitionReadHandle } from "../../src/replication/index.js";
import { StoreWitness } from "../../src/replication/stability/store-witness.js";
import type { ClusterOptions } from "../../src/simulator/cluster/cluster-processes.js";
import { addressesOn } from "../../src/simulator/faults/operator.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import type { Layout, Member } from "../../src/topology/index.js";
import { tombstones } from "./inspected.js";
import { change, isMoved, move, moveAndWait } from "./moving.js";

function clusterOf(options: ClusterOptions): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1, ...options });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

function seenBy(outcome: Outcome): VersionVector {
  if (outcome.kind === "failed" || !outcome.seen?.size) throw new Error("the session has seen nothing");
  return outcome.seen;
}

function backUp(
  cluster: SimulatedCluster,
  node: RunningNode,
  since: VersionVector | undefined,
): PartitionReadHandle {
  const reads: (PartitionReadHandle | Failure)[] = [];
  node.api.readPartition({ partition: 0, since, bucket: undefined, prefix: Buffer.alloc(0) }, (read) =>
    reads.push(read),
  );
  cluster.waitUntil("the read begins", () => reads.length > 0);
  const [read] = reads;
  if (read === undefined || "kind" in read) throw new Error(read?.message);
  return read;
}

/** Returns the layout that a node with an empty folder is given. */
function join(cluster: SimulatedCluster, nodeId: string): Layout {
  const newcomer = { nodeId, region: "eu", zone: "a", host: nodeId, ...addressesOn(nodeId) };
  const outcome = change(cluster, "eu-2", { kind: "join", newcomer, number: undefined });
  if (outcome.kind === "failed") throw new Error(outcome.message);
  return outcome.layout;
}

function takeIn(cluster: SimulatedCluster, nodeId: string): RunningNode {
  const layout = join(cluster, nodeId);
  return cluster.addNode(layout.members.at(-1) as Member, layout);
}

/** Other members may be away. */
function moveWholly(cluster: SimulatedCluster, at: string, capacities: Record<string, number>): void {
  cluster.runFor(5_000);
  move(cluster, at, capacities);
  cluster.waitUntil("it has moved", () => cluster.node(at).api.layout.moves === undefined, 120_000);
  cluster.runFor(2_000);
}

function remove(cluster: SimulatedCluster, nodeId: string, at = "eu-1"): void {
  cluster.kill(cluster.node(nodeId));
  cluster.runFor(10_000);
  let answer: string | undefined;
  cluster.node(at).api.removeMember(nodeId, ({ kind }) => {
    answer = kind;
  });
  cluster.waitUntil("it is removed", () => answer === "removed");
}

describe("a session whose write no other replica has heard of", () => {
  function withLoneWrite() {
    const cluster = clusterOf({});
    cluster.put("eu-1", "other", "v");
    cluster.isolate("eu-3");
    const options = { consistency: { level: "ONE" }, session: new VersionVector() } as const;
    const session = seenBy(cluster.put("eu-3", "k", "v", options));
    return { cluster, read: () => cluster.values("eu-1", "k", { session }) };
  }

  it("waits while its node is away, and is lost once that node is removed", () => {
    const { cluster, read } = withLoneWrite();
    cluster.runFor(10_000);
    expect(read()).toEqual(["! SESSION_BEHIND"]);
    remove(cluster, "eu-3");
    cluster.runFor(5_000);
    expect(read()).toEqual(["! SESSION_LOST"]);
  });

  it("is not lost while its node comes back from a restart", () => {
    const { cluster, read } = withLoneWrite();
    const node = cluster.node("eu-3");
    cluster.kill(node);
    cluster.runFor(10_000);
    cluster.healAll();
    // The reader's node hears of the restart from the third one, some time before it gets the write.
    cluster.cut("eu-1", "eu-3");
    cluster.start(node);
    const answers = new Set<string>();
    for (let left = 100; left > 0; left--) {
      answers.add(read().join());
      cluster.runFor(50);
    }
    answers.delete("! SESSION_BEHIND");
    expect([...answers]).toEqual(["v"]);
  });
});

describe("a node that has handed its writes over", () => {
  function handedOver(waiting = ["eu-2", "eu-3"]) {
    const cluster = clusterOf({ nodesPerRegion: 1 + waiting.length, replicas: 1, waiting });
    cluster.put("eu-1", "k", "v");
    move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
    cluster.waitUntil("it has moved", () => isMoved(cluster));
    // The check at the end of the move is over by then.
    cluster.runFor(10_000);
    return { cluster, author: cluster.node("eu-1"), owner: cluster.node("eu-2") };
  }

  it("goes on if their owner is away for a while", () => {
    const { author, cluster, owner } = handedOver();
    cluster.kill(owner);
    cluster.kill(cluster.node("eu-3"));
    cluster.start(cluster.node("eu-3"));
    cluster.runFor(20_000);
    cluster.start(owner);
    cluster.runFor(20_000);
    expect(author.ends).toEqual([]);
  });

  it("starts again if no clock has them any more, so that sessions go on and tombstones are purged", () => {
    const { author, cluster, owner } = handedOver();
    cluster.kill(owner);
    owner.host.disk.findDamage();
    cluster.start(owner);
    cluster.runFor(10_000);
    expect(author.ends).toMatchObject([{ kind: "incarnation-behind" }]);
    cluster.replace(author);
    cluster.runFor(20_000);
    const read = cluster.get("eu-2", "k", { session: new VersionVector() });
    expect(read).toMatchObject({ values: [{ data: Buffer.from("v") }] });
    const session = read.kind === "failed" ? undefined : read.seen;
    expect(cluster.delete("eu-2", "k", { session }).kind).toBe("written");
    cluster.waitUntil("the tombstone is purged", () => tombstones(cluster) === 0);
  });

  it("starts again if their only owner is removed", () => {
    const { author, cluster } = handedOver();
    move(cluster, "eu-1", { "eu-2": 100, "eu-3": 1 });
    cluster.waitUntil("all have the layout", () => isMoved(cluster));
    remove(cluster, "eu-2");
    cluster.runFor(10_000);
    expect(author.ends).toMatchObject([{ kind: "incarnation-behind" }]);
  });

  it("starts again if their only owner has joined and was removed while it was cut off", () => {
    const { author, cluster } = handedOver(["eu-2", "eu-3", "eu-4", "eu-5"]);
    cluster.isolate("eu-1");
    const owner = takeIn(cluster, "new");
    cluster.isolate("eu-1");
    cluster.start(owner);
    moveWholly(cluster, "eu-2", { "eu-2": 0, new: 100 });
    moveWholly(cluster, "eu-2", { "eu-3": 1 });
    expect(cluster.replicasOf("k")).toEqual(["new"]);
    remove(cluster, "new", "eu-2");
    cluster.healAll();
    cluster.runFor(30_000);
    expect(author.ends).toMatchObject([{ kind: "incarnation-behind" }]);
  });

  it("starts again if it hears of the owner's restart before the end of the move", () => {
    let beforeVote = (_version: number): void => undefined;
    const cluster = clusterOf({
      replicas: 1,
      waiting: ["eu-1", "eu-2"],
      onMessage: (_from, _to, message) => {
        if (message.type === "vote-request") beforeVote(message.version);
      },
    });
    const [owner, author] = [cluster.node("eu-2"), cluster.node("eu-3")];
    cluster.put("eu-3", "k", "v");
    beforeVote = (version) => {
      const { layout } = cluster.node("eu-1").api;
      if (layout.moves?.[0]?.step === "leave" && version > layout.version)
        cluster.world.time.schedule(0, () => cluster.isolate("eu-3"));
    };
    moveWholly(cluster, "eu-1", { "eu-2": 1, "eu-3": 0 });
    expect(author.api.layout.moves).toBeDefined();
    cluster.kill(owner);
    owner.host.disk.findDamage();
    cluster.start(owner);
    cluster.runFor(10_000);
    cluster.healAll();
    cluster.cut("eu-1", "eu-3");
    cluster.runFor(30_000);
    expect(author.ends).toMatchObject([{ kind: "incarnation-behind" }]);
  });
});

it.each([
  ["a restart", false],
  ["the loss of the only disk", true],
])("a backup of changes tells whether %s has taken writes of a forgotten writer", (_, isLost) => {
  const cluster = clusterOf({ nodesPerRegion: 1, settings: { requestIdWindowMs: 5_000 } });
  const node = cluster.node("eu-1");
  const backUpAfterRestart = (since: VersionVector | undefined): PartitionReadHandle => {
    cluster.start(node);
    cluster.runFor(60_000);
    return backUp(cluster, node, since);
  };
  cluster.put("eu-1", "k", "v");
  cluster.kill(node);
  const first = backUpAfterRestart(undefined);
  expect(first.clock.dots).toEqual([]);
  if (isLost) cluster.wipe(node);
  else cluster.kill(node);
  expect(backUpAfterRestart(first.position)).toMatchObject({ holdsSince: !isLost, isComplete: isLost });
});

it.each([
  ["a restart", false],
  ["the loss of the disk", true],
])(
  "a backup from just after the repair of the only copy lets the next one tell whether %s has taken its rows",
  (_, isLost) => {
    const cluster = clusterOf({ nodesPerRegion: 1 });
    const node = cluster.node("eu-1");
    const backUpOnceReady = (since: VersionVector | undefined): PartitionReadHandle => {
      cluster.start(node);
      cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
      return backUp(cluster, node, since);
    };
    cluster.put("eu-1", "k", "v");
    cluster.kill(node);
    node.host.disk.findDamage();
    const first = backUpOnceReady(undefined);
    if (isLost) cluster.wipe(node);
    else cluster.kill(node);
    expect(backUpOnceReady(first.position)).toMatchObject({ holdsSince: !isLost, isComplete: isLost });
  },
);

describe("a node that comes back with an empty folder", () => {
  function countAfterEmptying(cluster: SimulatedCluster, nodeId: string): number {
    cluster.waitUntil("nothing moves", () => isMoved(cluster));
    cluster.runFor(2_000);
    cluster.wipe(cluster.node(nodeId));
    cluster.start(cluster.node(nodeId));
    cluster.runFor(2_000);
    return cluster.total("sole_copies_damaged");
  }

  it("counts the partitions of which it had the only copy, until it is restarted", () => {
    const cluster = clusterOf({ partitions: 8, replicas: 1 });
    expect(countAfterEmptying(cluster, "eu-1")).toBe(cluster.view.partitionsOf(1).length);
    cluster.stop(cluster.node("eu-1"));
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(10_000);
    expect(cluster.total("sole_copies_damaged")).toBe(0);
  });

  it("counts a partition that a later layout had given to it", () => {
    const cluster = clusterOf({ replicas: 1, waiting: ["eu-2", "eu-3"] });
    move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
    expect(countAfterEmptying(cluster, "eu-2")).toBe(1);
  });

  it.each(["with", "without"])(
    "counts if it comes back by a join, %s witnesses, and not at its first join",
    (which) => {
      if (which === "without") {
        // Its peers have kept no count of its batches, so only their Hellos show that it has run before.
        const unheard = vi.spyOn(StoreWitness.prototype, "receive").mockReturnValue();
        onTestFinished(() => unheard.mockRestore());
      }
      const cluster = clusterOf({ replicas: 1, waiting: ["eu-2", "eu-3"] });
      const node = takeIn(cluster, "new");
      cluster.start(node);
      moveWholly(cluster, "eu-1", { "eu-1": 0, new: 1 });
      cluster.runFor(10_000);
      expect(cluster.total("sole_copies_damaged")).toBe(0);
      cluster.wipe(node);
      cluster.runFor(10_000);
      cluster.start(node, join(cluster, "new"));
      cluster.runFor(10_000);
      expect(cluster.total("sole_copies_damaged")).toBe(1);
    },
  );

  it("counts no partition that it had only begun to copy, though a peer connects after the move", () => {
    const cluster = clusterOf({ replicas: 1, waiting: ["eu-2", "eu-3"] });
    cluster.put("eu-1", "k", "v");
    cluster.wipe(cluster.node("eu-2"));
    move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
    cluster.cut("eu-2", "eu-3");
    cluster.start(cluster.node("eu-2"));
    cluster.waitUntil("it has moved", () => isMoved(cluster), 3_000);
    cluster.healAll();
    cluster.runFor(10_000);
    expect(cluster.total("sole_copies_damaged")).toBe(0);
  });

  it.each([1, 2, 3, 4, 5, 6])("does not go by the old layout of a peer that was away (seed %i)", (seed) => {
    const cluster = clusterOf({ seed, nodesPerRegion: 4, waiting: ["eu-2", "eu-3", "eu-4"] });
    cluster.stop(cluster.node("eu-4"));
    moveWholly(cluster, "eu-1", { "eu-2": 1, "eu-3": 1 });
    cluster.wipe(cluster.node("eu-1"));
    cluster.runFor(5_000);
    for (const nodeId of ["eu-4", "eu-1"]) cluster.start(cluster.node(nodeId));
    cluster.runFor(20_000);
    expect(cluster.total("sole_copies_damaged")).toBe(0);
  });

  it("counts no partition that has got more copies since the first layout", () => {
    const cluster = clusterOf({ waiting: ["eu-2", "eu-3"] });
    move(cluster, "eu-1", { "eu-2": 1, "eu-3": 1 });
    expect(countAfterEmptying(cluster, "eu-1")).toBe(0);
  });
});

it("a session that has seen a forgotten writer goes on at a replica that a full sync has filled", () => {
  const cluster = clusterOf({ settings: { requestIdWindowMs: 5_000 } });
  const options = { consistency: { level: "ONE" }, session: new VersionVector() } as const;
  const session = seenBy(cluster.put("eu-1", "k", "v", options));
  for (const node of [cluster.node("eu-1"), cluster.node("eu-2")]) {
    cluster.stop(node);
    if (node.member.nodeId === "eu-2") node.host.disk.findDamage();
    cluster.start(node);
    cluster.runFor(60_000);
  }
  expect(cluster.counter("eu-2", "full_syncs")).toBe(1);
  expect(cluster.values("eu-2", "k", { session })).toEqual(["v"]);
  const beyond = VersionVector.from(session.entries().map(([actor, counter]) => [actor, counter + 1]));
  expect(cluster.values("eu-2", "k", { session: beyond })).toEqual(["! SESSION_LOST"]);
});

it("such a session also goes on if the replica has restarted in the middle of its full sync", () => {
  const cluster = clusterOf({
    settings: { requestIdWindowMs: 5_000, catchUpPageBytes: 2_000, catchUpBytesPerSecond: 10_000 },
  });
  const session = seenBy(
    cluster.put("eu-1", "k", "v", { consistency: { level: "ONE" }, session: new VersionVector() }),
  );
  for (let row = 0; row < 60; row++) cluster.put("eu-1", `k${row}`, "x".repeat(1_000));
  const [writer, filled] = [cluster.node("eu-1"), cluster.node("eu-2")];
  cluster.stop(writer);
  cluster.start(writer);
  cluster.runFor(60_000);
  cluster.stop(filled);
  filled.host.disk.findDamage();
  cluster.start(filled);
  cluster.waitUntil("some rows have come", () => cluster.counter("eu-2", "catch_up_rows") > 10);
  cluster.stop(filled);
  cluster.start(filled);
  cluster.runFor(60_000);
  expect(cluster.counter("eu-2", "catch_up_rows")).toBeGreaterThan(10);
  expect(cluster.values("eu-2", "k", { session })).toEqual(["v"]);
});

describe("the only copy of a partition that has moved to a node", () => {
  function moved() {
    const cluster = clusterOf({ replicas: 1, waiting: ["eu-2", "eu-3"] });
    const node = cluster.node("eu-2");
    cluster.runFor(2_000);
    const before = node.host.disk.snapshot();
    move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
    cluster.runFor(10_000);
    const after = node.host.disk.snapshot();
    cluster.put("eu-2", "k", "v");
    cluster.runFor(2_000);
    cluster.kill(node);
    return { cluster, node, copies: { before, after } };
  }

  it.each([
    ["store", "before"],
    ["store", "after"],
    ["disk", "before"],
    ["disk", "after"],
  ] as const)("is reported once if the %s goes back to just %s the move", (what, when) => {
    const { cluster, copies, node } = moved();
    node.host.disk.rollback(copies[when], what);
    cluster.start(node);
    cluster.runFor(20_000);
    expect([cluster.values("eu-1", "k"), cluster.total("sole_copies_damaged")]).toEqual([[], 1]);
  });

  it("keeps its rows through the next move if one table has taken its clock and the layout", () => {
    const { cluster, node } = moved();
    const copy = node.host.disk.snapshot();
    for (const key of copy.bytes.range("m", "q", 1_000, false)) copy.bytes.set(key, undefined);
    node.host.disk.rollback(copy, "disk");
    node.host.disk.findDamage();
    cluster.start(node);
    cluster.runFor(5_000);
    expect(cluster.log.join()).toContain("has lost the layout of the cluster");
    cluster.kill(node);
    cluster.start(node, cluster.view.layout);
    cluster.runFor(30_000);
    move(cluster, "eu-1", { "eu-2": 0, "eu-3": 1 });
    cluster.runFor(30_000);
    expect(cluster.values("eu-3", "k")).toEqual(["v"]);
  });
});

it("a node that hears late that its disk has gone back reports no partition which it has got since", () => {
  const cluster = clusterOf({ replicas: 1, waiting: ["eu-2", "eu-3"] });
  const [node, witness] = [cluster.node("eu-2"), cluster.node("eu-3")];
  cluster.cut("eu-1", "eu-2");
  cluster.runFor(6_000);
  const copy = node.host.disk.snapshot();
  // The node stores the new incarnation, and only the witness hears of that batch.
  cluster.stop(witness);
  cluster.start(witness);
  cluster.runFor(5_000);
  cluster.kill(node);
  node.host.disk.rollback(copy, "disk");
  cluster.healAll();
  cluster.cut("eu-2", "eu-3");
  cluster.start(node);
  cluster.runFor(10_000);
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.runFor(30_000);
  cluster.healAll();
  cluster.runFor(20_000);
  expect([cluster.total("stores_regressed"), cluster.total("sole_copies_damaged")]).toEqual([1, 0]);
});

it("a node that hears late that its disk has gone back reports an only copy which has moved on since", () => {
  const cluster = clusterOf({ replicas: 1, waiting: ["eu-1", "eu-3"] });
  const node = cluster.node("eu-2");
  cluster.runFor(15_000);
  cluster.cut("eu-1", "eu-2");
  cluster.runFor(6_000);
  const earlier = node.host.disk.snapshot();
  expect(cluster.put("eu-2", "k", "v").kind).toBe("written");
  cluster.runFor(5_000);
  cluster.kill(node);
  node.host.disk.rollback(earlier, "disk");
  cluster.healAll();
  cluster.cut("eu-2", "eu-3");
  cluster.start(node);
  cluster.runFor(10_000);
  moveAndWait(cluster, "eu-1", { "eu-1": 1, "eu-2": 0 });
  cluster.healAll();
  cluster.runFor(20_000);
  expect(cluster.values("eu-1", "k")).toEqual([]);
  expect(cluster.total("sole_copies_damaged")).toBe(1);
});

describe("a backup at one of two replicas warns of a write that was made after a move without it", () => {
  function expectWarning(cluster: SimulatedCluster, writer: string, reader: string): void {
    expect(cluster.put(writer, "k", "v", { consistency: { level: "QUORUM" } }).kind).toBe("written");
    const { clock, unheardRegions } = backUp(cluster, cluster.node(reader), undefined);
    expect([clock.dots, unheardRegions]).toEqual([[], ["eu"]]);
  }

  it("while it still counts the others as alive", () => {
    const cluster = clusterOf({ replicas: 2, waiting: ["eu-3"] });
    cluster.runFor(15_000);
    // A move waits for a replica that counts as alive. The others see their links end, and eu-2 does not.
    for (const other of [1, 3]) {
      cluster.world.network.cut(other, 2, "a-to-b");
      cluster.world.network.dropLink(other, 2);
    }
    moveAndWait(cluster, "eu-1", { "eu-2": 0, "eu-3": 1 });
    expectWarning(cluster, "eu-1", "eu-2");
    expect(cluster.node("eu-2").api.status().peers).toMatchObject([{ isAlive: true }, { isAlive: true }]);
  });

  it("if it has voted for a join, and has missed the layout with the newcomer", () => {
    let replies = 0;
    const cluster = clusterOf({
      nodesPerRegion: 2,
      replicas: 2,
      onMessage: (_from, _to, { type }) => {
        // The first reply is the promise, and the second one is the vote.
        if (type === "vote-reply" && ++replies === 2) cluster.cut("eu-2", "eu-1", "a-to-b");
      },
    });
    cluster.runFor(15_000);
    const newcomer = takeIn(cluster, "new");
    cluster.isolate("eu-1");
    cluster.start(newcomer);
    cluster.runFor(10_000);
    moveAndWait(cluster, "eu-2", { "eu-1": 0, new: 1 });
    expect(cluster.node("eu-1").api.layout.version).toBe(1);
    expectWarning(cluster, "eu-2", "eu-1");
  });
});
