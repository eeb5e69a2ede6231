/** What operators read about a node while it runs. */
import { describe, expect, it } from "vitest";
import type { Doubt } from "../../../../src/codec/index.js";
import { NO_CATCH_UP } from "../../../../src/node/index.js";
import type { StartedNode } from "../../../../src/node/node.js";
import type { PeerLag } from "../../../../src/node/node-api.js";
import { lagOf, statusOf } from "../../../../src/node/reports/report.js";
import { isUnfilled, newDoubt } from "../../../../src/replica/index.js";
import { SimulatedCluster } from "../../../../src/simulator/index.js";
import { createLayout, LayoutView } from "../../../../src/topology/index.js";
import { A, B, clockOf } from "../../crdt/row-builders.js";
import { member, members } from "../../topology/clusters.js";

const REGION = { regions: ["eu"], nodesPerRegion: 3, partitions: 2 } as const;

it("tells of each other member, and not of the node itself", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  const { api } = cluster.node("eu-1");
  expect(api.status().peers).toMatchObject([
    { nodeId: "ap-1", isAlive: true },
    { nodeId: "us-1", isAlive: true },
  ]);
  expect(api.lag().peers.map(({ nodeId }) => nodeId)).toEqual(["ap-1", "us-1"]);
  cluster.stopAll();
});

describe("why a node that has started serves nobody yet", () => {
  it.each([
    [
      "its disk is new, and nobody is there to fill it",
      "wipe",
      "2 partitions are new on this node or have lost data, and wait for their first catch-up; not reached: eu-2, eu-3",
    ],
    [
      "it reaches too few others, when it has all its data",
      "stop",
      "the node has just started, and has not reached enough peers for a quorum yet; not reached: eu-2, eu-3",
    ],
  ] as const)("is that %s", (_why, end, reason) => {
    const cluster = SimulatedCluster.ready(REGION);
    const node = cluster.node("eu-1");
    cluster[end](node);
    cluster.isolate("eu-1");
    cluster.start(node);
    cluster.runFor(1_000);
    expect(node.api.status()).toMatchObject({ state: "JOINING", reason });
    cluster.stopAll();
  });
});

describe("the start of a node that is ready", () => {
  /** Restarts eu-1, which then reaches nobody for longer than it listens for its peers. */
  function restartAlone(cluster: SimulatedCluster) {
    const node = cluster.node("eu-1");
    cluster.stop(node);
    cluster.isolate("eu-1");
    cluster.start(node);
    cluster.runFor(11_000);
    return () => node.api.status();
  }

  it("is not over before it has met a quorum and has what it missed, and stays over", () => {
    const cluster = SimulatedCluster.ready(REGION);
    const status = restartAlone(cluster);
    cluster.put("eu-2", "k", "missed");
    expect(status()).toMatchObject({
      ...{ state: "READY", reason: "" },
      startProblem:
        "since its start, the node has met too few replicas of 2 partitions for LOCAL_QUORUM; not reached: eu-2, eu-3",
    });
    cluster.kill(cluster.node("eu-3"));
    cluster.healAll();
    cluster.waitUntil("its start is over", () => status().startProblem === undefined, 10_000);
    expect(cluster.node("eu-1").api.lag().peers[0]).toMatchObject({ nodeId: "eu-2", writesMissing: 0 });
    cluster.kill(cluster.node("eu-2"));
    cluster.runFor(5_000);
    expect(status().writeProblem).toMatch(/too few replicas/);
    expect(status()).not.toHaveProperty("startProblem");
    cluster.stopAll();
  });

  it("is not over either when it meets one neighbour long before the others", () => {
    const cluster = SimulatedCluster.ready({ ...REGION, nodesPerRegion: 4, partitions: 16 });
    const [node, early, ...late] = ["eu-1", "eu-2", "eu-3", "eu-4"].map((id) => cluster.node(id));
    if (node === undefined || early === undefined) throw new Error("the region has four nodes");
    cluster.stop(node);
    const keys = Array.from({ length: 40 }, (_, at) => `k${at}`).filter(
      (key) => !cluster.replicasOf(key).includes("eu-2"),
    );
    for (const key of keys) cluster.put("eu-3", key, "missed");
    for (const other of late) cluster.stop(other);
    cluster.start(node);
    cluster.runFor(15_000);
    for (const other of late) cluster.start(other);
    cluster.waitUntil("its start is over", () => node.api.status().startProblem === undefined, 20_000);
    expect(keys).not.toEqual([]);
    expect(keys.map((key) => cluster.held("eu-1", key))).toEqual(keys.map(() => ["missed"]));
    cluster.stopAll();
  });

  it.each([
    ["it is the only node of its region", { regions: ["eu", "us"], nodesPerRegion: 1, partitions: 2 }],
    ["each partition has one copy", { ...REGION, nodesPerRegion: 2, replicas: 1 }],
  ])("needs nobody else if %s", (_when, shape) => {
    const cluster = SimulatedCluster.ready(shape);
    const status = restartAlone(cluster)();
    expect([status.state, status.startProblem]).toEqual(["READY", undefined]);
    cluster.stopAll();
  });
});

/** What differs from a healthy node. */
interface Condition {
  readonly away?: readonly number[];
  /** Members that are away, although one half of their link is there. */
  readonly halfLinked?: readonly number[];
  readonly ageMs?: number;
  readonly isDiscovering?: boolean;
  readonly hasOldUsers?: boolean;
  readonly refusal?: string;
  readonly drift?: string;
  readonly isDiskBehind?: boolean;
  /** By partition. */
  readonly doubts?: readonly Doubt[];
  /** The partitions were given to the node while it ran, or are moving to it. */
  readonly given?: "added" | "moving";
  /** By partition, the replica whose disk is nearly full. */
  readonly full?: readonly (string | undefined)[];
  readonly auditAgeMs?: number;
  /** The peer whose first partition is in doubt. */
  readonly doubting?: number;
}

/** Node n1 has three partitions. So have n2 and n3 of its region, and n4 of another one. Node n5 has none. */
function nodeIn(condition: Condition): StartedNode {
  const {
    auditAgeMs,
    away = [],
    doubts = [],
    drift,
    full,
    given,
    isDiscovering = false,
    refusal,
  } = condition;
  const all = [...members(3), member(4, { region: "us" }), member(5, { region: "us", capacity: 0 })];
  const view = new LayoutView(
    createLayout({ clusterId: "test", partitionCount: 4, replicasPerRegion: 3, members: all }),
  );
  if (given === "moving") view.isNewcomer = (_partition, number) => number === 1;
  const isAlive = (number: number): boolean => !away.includes(number);
  const durableClock = clockOf([A, 10], [B, 10]);
  const theirs = [clockOf([A, 7], [B, 11]), clockOf([A, 10], [B, 15]), clockOf([A, 9], [B, 10])];
  return {
    ...{
      view,
      self: member(1),
      incarnation: 9,
      wallMs: 1_234,
      isDiskBehind: condition.isDiskBehind === true,
    },
    replicas: new Map(
      [0, 1, 2].map((partition) => [
        partition,
        { partition, durableClock, doubt: doubts[partition], mayMint: () => !isUnfilled(doubts[partition]) },
      ]),
    ),
    replicaPeers: () => ({ others: [2, 3, 4], local: [2, 3] }),
    isAdded: () => given === "added",
    membership: {
      ...{
        isAlive,
        hasMet: isAlive,
        isDiscovering,
        clockDrift: () => drift,
        ageMs: condition.ageMs ?? 5_000,
      },
      refusals: new Map(refusal === undefined ? [] : [[2, refusal]]),
      disputes: () => [{ nodeId: "stranger", difference: "another cluster" }],
      featuresOf: (number: number) => (number < 4 ? 1 : 0),
      incarnationOf: (number: number) => 10 + number,
      silentMs: (number: number) => 20 + number,
      health: (number: number) => ({
        ...{ isLinked: true, isAlive: isAlive(number), roundTripMs: 30 + number, silentMs: 40 + number },
        isFlapping: number === 2,
        clockOffsetMs: isAlive(number) ? 50 + number : undefined,
      }),
    },
    links: {
      queuedBytes: (number: number) => 60 + number,
      sentBytes: (number: number) => 70 + number,
      savedBytes: (number: number) => 80 + number,
      isHalfLinked: (number: number) => condition.halfLinked?.includes(number) === true,
      problem: (number: number) => (isAlive(number) ? undefined : "no route"),
    },
    replicator: {
      auditAgeMs,
      isSound: () => true,
      countPartitionsBehind: () => 0,
      countPartitionsBehindLate: () => 0,
      countRowsUnhealed: () => 6,
      countPartitionsUnconfirmed: () => 2,
      countPartitionsWithBacklog: () => 3,
      isInDoubt: (partition: number, number: number) => partition === 0 && number === condition.doubting,
      hasDoubt: (number: number) => (number === 1 ? doubts.length > 0 : number === condition.doubting),
      catchUp: { report: () => NO_CATCH_UP },
      stability: { purgeBlockers: [{ member: 2, blockingMs: 5, partitions: 1 }] },
      reclaimer: { backlog: { rows: 8, blockers: [{ member: 99, blockingMs: 6, partitions: 2 }] } },
      layouts: {
        disputes: new Map([
          [3, "other members"],
          [99, "other partitions"],
        ]),
      },
      featureLevel: { isOpen: true, isOutdated: (member: number) => member === 3 },
      access: { hasOldUsers: condition.hasOldUsers === true },
      room: { isTight: full !== undefined, fullReplicaOf: (partition: number) => full?.[partition] },
      peerClocks: {
        get: (partition: number, number: number) =>
          number === 2 ? theirs[partition] : number === 5 ? clockOf() : durableClock,
      },
      lag: { report: (wallMs: number) => [{ region: "us", maxMs: wallMs }] },
    },
    layoutDoubt: {},
  } as unknown as StartedNode;
}

describe("the status of a node", () => {
  const [EMPTY, FILLED] = [newDoubt("empty"), { ...newDoubt("empty"), hasCaughtUp: true }];
  const WAITING = "1 partitions are new on this node or have lost data, and wait for their first catch-up";
  const CATCHING_UP = "2 partitions catch up and do not vote in reads yet";

  it("has what each of its parts knows, with the names of the members", () => {
    const peer = (number: number, region: string) => ({
      ...{ nodeId: `n${number}`, region, isConnected: true, isAlive: true, incarnation: 10 + number },
      ...{ roundTripMs: 30 + number, lastHeardMs: 40 + number, clockOffsetMs: 50 + number, problem: "" },
      ...{
        queueBytes: 60 + number,
        sentBytes: 70 + number,
        savedBytes: 80 + number,
        isFlapping: number === 2,
      },
    });
    expect(statusOf(nodeIn({ away: [4], auditAgeMs: 77 }), false)).toEqual({
      ...{
        state: "READY",
        reason: "",
        writeProblem: "",
        isDiskBehind: false,
        rowsUnhealed: 6,
        partitionsUnconfirmed: 2,
        partitionsWithBacklog: 3,
        incarnation: 9,
        layoutVersion: 1,
      },
      ...{
        partitionsHeld: 3,
        partitionsCatchingUp: 0,
        partitionsEmpty: [],
        partitionsInDoubt: [],
        catchUp: NO_CATCH_UP,
      },
      ...{ auditAgeMs: 77, rowsToReclaim: 8, isUpgradeOpen: true },
      ...{ outdatedMembers: ["n3"], firstReleaseMembers: ["n5"] },
      purgeBlockers: [{ nodeId: "n2", blockingMs: 5, partitions: 1 }],
      reclaimBlockers: [{ nodeId: "", blockingMs: 6, partitions: 2 }],
      layoutDisputes: [
        { nodeId: "n3", difference: "other members" },
        { nodeId: "", difference: "other partitions" },
        { nodeId: "stranger", difference: "another cluster" },
      ],
      peers: [
        peer(2, "eu"),
        peer(3, "eu"),
        { ...peer(4, "us"), isAlive: false, clockOffsetMs: 0, problem: "no route" },
        peer(5, "us"),
      ],
    });
    expect(statusOf(nodeIn({}), false)).not.toHaveProperty("auditAgeMs");
  });

  it.each<[string, Condition, string, string]>([
    ["a partition waits for its first catch-up", { doubts: [FILLED, EMPTY] }, "JOINING", WAITING],
    [
      "it waits, and a peer refuses it",
      { doubts: [EMPTY], away: [2, 4], refusal: "another cluster" },
      "JOINING",
      `${WAITING}; not reached: n2, n4; refused: another cluster`,
    ],
    ["its partitions in doubt have caught up once", { doubts: [FILLED, FILLED] }, "CATCHING_UP", CATCHING_UP],
    [
      "its empty partitions were added",
      { doubts: [EMPTY, EMPTY], given: "added" },
      "CATCHING_UP",
      CATCHING_UP,
    ],
    [
      "its empty partitions move to it",
      { doubts: [EMPTY, EMPTY], given: "moving" },
      "CATCHING_UP",
      CATCHING_UP,
    ],
    ["it has met a quorum, and not yet all", { away: [3, 4], isDiscovering: true }, "READY", ""],
    [
      "no peer has confirmed its users",
      { hasOldUsers: true },
      "JOINING",
      "the node has just started, and has not heard yet whether users have changed meanwhile",
    ],
  ])("tells its state and the reason if %s", (_when, condition, state, reason) =>
    expect(statusOf(nodeIn(condition), false)).toMatchObject({
      ...{ state, reason, writeProblem: state === "JOINING" ? reason : "" },
      partitionsCatchingUp: condition.doubts?.length ?? 0,
    }),
  );

  it("does not count a replica in doubt for writes while another one is away, and names both", () => {
    const tooFew = "partitions have too few replicas for LOCAL_QUORUM; not reached: n3; being filled:";
    expect(statusOf(nodeIn({ away: [3], doubting: 2 }), false).writeProblem).toBe(`1 of 3 ${tooFew} n2`);
    expect(statusOf(nodeIn({ away: [3], doubts: [FILLED, FILLED] }), false)).toMatchObject({
      reason: `${CATCHING_UP}; not reached: n3`,
      writeProblem: `2 of 3 ${tooFew} n1`,
      partitionsInDoubt: [0, 1],
    });
    expect(statusOf(nodeIn({ doubting: 2 }), false).writeProblem).toBe("");
  });

  it("takes no writes while too many replicas are being filled, although all nodes are there", () => {
    expect(statusOf(nodeIn({ doubting: 2, doubts: [FILLED] }), false).writeProblem).toBe(
      "1 of 3 partitions have too few replicas for LOCAL_QUORUM; being filled: n1, n2",
    );
  });

  it("names the partitions that are no copy yet", () =>
    expect(
      statusOf(nodeIn({ doubts: [EMPTY, FILLED, EMPTY], given: "added" }), false).partitionsEmpty,
    ).toEqual([0, 2]));

  it.each<[string, Condition, string]>([
    ["its clock drifts", { drift: "the clock is ahead", isDiskBehind: true }, "the clock is ahead"],
    [
      "its disk is behind",
      { isDiskBehind: true, away: [2, 3] },
      "the disk of this node does not keep up with what is to be written",
    ],
    [
      "too few of its region are alive",
      { away: [2, 3, 4], full: ["n1"] },
      "3 of 3 partitions have too few replicas for LOCAL_QUORUM; not reached: n2, n3",
    ],
    [
      "disks of its region are nearly full",
      { full: ["n3", "n2", "n3"] },
      "3 of 3 partitions take no values, because a disk is nearly full: n2, n3; deletes and reads go on",
    ],
    [
      "the disk of one replica is nearly full",
      { full: [undefined, "n2"] },
      "1 of 3 partitions take no values, because a disk is nearly full: n2; deletes and reads go on",
    ],
    ["only disks elsewhere are nearly full", { full: [] }, ""],
  ])("tells the first thing that keeps it from writing if %s", (_when, condition, writeProblem) =>
    expect(statusOf(nodeIn(condition), false)).toMatchObject({
      state: "READY",
      reason: condition.drift ?? "",
      writeProblem,
    }),
  );

  it.each<[string, Condition]>([
    ["its clock drifts", { drift: "the clock is ahead" }],
    ["its disk is nearly full", { full: ["n1"] }],
    ["one neighbour is away and the other is being filled", { away: [3], doubting: 2 }],
  ])("has started without taking writes if %s", (_when, condition) =>
    expect(statusOf(nodeIn(condition), false)).not.toHaveProperty("startProblem"),
  );

  it("has not started while a neighbour runs that has not found it yet, although it has a quorum", () =>
    expect(statusOf(nodeIn({ away: [3], halfLinked: [3] }), false)).toMatchObject({
      writeProblem: "",
      startProblem: expect.stringContaining("in one direction only: n3;"),
    }));

  it.each<[string, Condition]>([
    ["that is down", { away: [3] }],
    ["of another region", { away: [4], halfLinked: [4] }],
    ["that it has met before", { halfLinked: [3] }],
    ["after two minutes", { away: [3], halfLinked: [3], ageMs: 120_000 }],
  ])("does not wait with its start for a member %s", (_which, condition) =>
    expect(statusOf(nodeIn(condition), false)).not.toHaveProperty("startProblem"),
  );

  it("shows that its own disk is nearly full for as long as it is told so", () => {
    const { api } = SimulatedCluster.ready({ regions: ["eu"], partitions: 1 }).node("eu-1");
    api.setDiskLow(true);
    expect(api.status().writeProblem).toMatch(/a disk is nearly full: eu-1;/);
    api.setDiskLow(false);
    expect(api.status().writeProblem).toBe("");
  });
});

it("the lag of a peer is counted in both directions, over the partitions that it holds", () => {
  const even = { dotsBehind: 0, dotsMissing: 0, writesBehind: 0, writesMissing: 0, partitionsBehind: 0 };
  const uneven = { dotsBehind: 4, dotsMissing: 6, writesBehind: 4, writesMissing: 6, partitionsBehind: 2 };
  expect(lagOf(nodeIn({}))).toEqual({
    peers: [
      { nodeId: "n2", region: "eu", silentMs: 22, ...uneven },
      { nodeId: "n3", region: "eu", silentMs: 23, ...even },
      { nodeId: "n4", region: "us", silentMs: 24, ...even },
      { nodeId: "n5", region: "us", silentMs: 25, ...even },
    ],
    regions: [{ region: "us", maxMs: 1_234 }],
  });
});

it("no writes are lacking while replicas close the past incarnations of a node that was restarted", () => {
  const cluster = SimulatedCluster.ready(REGION);
  for (const key of ["a", "b", "c", "d"]) cluster.put("eu-1", key, "v");
  cluster.converge();
  cluster.runFor(20_000);
  cluster.stop(cluster.node("eu-1"));
  cluster.start(cluster.node("eu-1"));
  const seen: PeerLag[] = [];
  for (let looks = 0; looks < 200; looks++) {
    cluster.runFor(100);
    seen.push(...cluster.nodes.slice(1).flatMap(({ api }) => api.lag().peers));
  }
  expect(seen.some(({ dotsBehind }) => dotsBehind > 0)).toBe(true);
  expect(seen.filter((peer) => peer.writesBehind + peer.writesMissing + peer.partitionsBehind > 0)).toEqual(
    [],
  );
  cluster.stopAll();
});

it.each([
  ["a peer that is in no doubt", "ours", false, [0, 0]],
  ["a peer that may have lost data", "ours", true, [1, 0]],
  ["this node, while it is in no doubt", "theirs", false, [0, 0]],
  ["this node, after it has lost data", "theirs", true, [0, 1]],
] as const)(
  "a closed member stands for lacking writes only after a loss: %s",
  (_who, closer, hasLost, counts) => {
    const closed = clockOf();
    closed.close(1, 3);
    const [durableClock, theirs] = closer === "ours" ? [closed, clockOf()] : [clockOf(), closed];
    const doubt = hasLost && closer === "theirs" ? newDoubt("empty") : undefined;
    const node = {
      ...nodeIn({}),
      replicas: new Map([[0, { partition: 0, durableClock, doubt }]]),
      replicator: {
        isSound: () => !hasLost || closer === "theirs",
        peerClocks: { get: () => theirs },
        lag: { report: () => [] },
      },
    } as unknown as StartedNode;
    const [peer] = lagOf(node).peers;
    expect([peer?.writesBehind, peer?.writesMissing]).toEqual(counts);
  },
);
