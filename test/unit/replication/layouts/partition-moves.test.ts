/**
 * When a next replica may say that it has finished the second step: then the former ones are no longer asked (rule 25). And when the
 * next layout is made.
 */
import { describe, expect, it, vi } from "vitest";
import { actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import { FEATURES } from "../../../../src/codec/index.js";
import type { LayoutOutcome, LayoutRequest } from "../../../../src/node/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { PeerClocks } from "../../../../src/replication/deltas/acks.js";
import { LayoutVotes, type Propose } from "../../../../src/replication/layouts/layout-votes.js";
import { PartitionMoves } from "../../../../src/replication/layouts/partition-moves.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { Views } from "../../../../src/replication/stability/views.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { SimulatedCluster } from "../../../../src/simulator/index.js";
import type { Move } from "../../../../src/topology/index.js";
import {
  advanceMoves,
  applyChange,
  type Layout,
  LayoutView,
  stageChange,
} from "../../../../src/topology/index.js";
import { isMoved, move } from "../../../simulation/moving.js";
import { live } from "../../crdt/row-builders.js";
import { rowKeyOf } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { write, writeAhead } from "../next-delta.js";
import { ScriptedNode } from "../scripted-node.js";

const OTHER_PARTS = {
  surviving: { awaits: () => false },
  room: { isLow: false },
  isAnswering: () => false,
  exchangeClocks: (): void => {},
};

interface NextReplica {
  readonly moves: PartitionMoves;
  /** The replicas that the partition still has. */
  readonly present: readonly number[];
  /** A present replica says what it holds, by the layout of this step or by the one before. */
  readonly hear: (from: number, by: "now" | "before", clock?: VersionVector) => void;
}

/** Of four members, one takes the place of another as a replica. This is the second step. */
function inBoth(lab: Lab): Layout {
  const [first] = lab.view.replicaSet(0);
  const edit = { capacities: new Map([[`eu-${first}`, 0]]) };
  const both = advanceMoves(applyChange(stageChange(lab.view.layout, edit)), () => true);
  if (both === undefined) throw new Error("nothing moves");
  expect(both.moves).toMatchObject([{ step: "both" }]);
  return both;
}

function nextReplica(): NextReplica {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const layout = inBoth(lab);
  const present = lab.view.replicaSet(0);
  const next = lab.nodes.find(({ number }) => !present.includes(number));
  if (next === undefined) throw new Error("every member holds the partition");
  const views = new Views({ version: layout.version, hash: "" }, next.number, new Map());
  const statements = new Statements();
  const moves = new PartitionMoves(
    { ...next.environment, view: new LayoutView(layout) },
    { peerClocks: new PeerClocks(), ...OTHER_PARTS, statements, views, votes: next.replicator.votes },
  );
  let version = 0;
  return {
    moves,
    present,
    hear: (from, by, clock = new VersionVector()) => {
      const layoutVersion = by === "now" ? layout.version : layout.version - 1;
      const nothing = { incarnations: new Map(), kept: [], releases: new Map() };
      views.receive(from, { type: "view", version: ++version, layoutVersion, layoutHash: "", ...nothing });
      statements.set(from, 0, { clock, isInDoubt: false, view: version, orphans: undefined });
    },
  };
}

it("has heard a majority of the present replicas since the step began", () => {
  const { hear, moves, present } = nextReplica();
  const [first = 0, , third = 0] = present;
  expect(moves.unfinished).toEqual([0]);
  for (const member of present) hear(member, "before");
  expect(moves.unfinished).toEqual([0]);
  hear(first, "now");
  expect(moves.unfinished).toEqual([0]);
  hear(third, "now");
  expect(moves.unfinished).toEqual([]);
});

it("has all that those held", () => {
  const { hear, moves, present } = nextReplica();
  const [first = 0, second = 0] = present;
  hear(first, "now");
  hear(second, "now", VersionVector.from([[actorOf(second, 7), 1]]));
  expect(moves.unfinished).toEqual([0]);
});

it("waits three seconds for other partitions once the first one is ready, and not if all are", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const [present, newcomer] = [[1, 2, 3], 4];
  const move = { since: 2, step: "copy", replicas: [2, 3, newcomer] } as const;
  const layout: Layout = {
    ...lab.view.layout,
    version: 2,
    replicaSets: [present, present],
    moves: [0, 1].map((partition) => ({ ...move, partition })),
  };
  const { environment, replica } = lab.node(1);
  let changes = 0;
  const votes = Object.assign(new LayoutVotes(environment, []), {
    change: (_propose: unknown, done: () => void) => {
      changes++;
      done();
    },
  });
  const moves = new PartitionMoves(
    { ...environment, view: new LayoutView(layout), replica: () => replica },
    {
      ...{ peerClocks: new PeerClocks(), ...OTHER_PARTS, statements: new Statements(), votes },
      views: new Views({ version: 2, hash: "" }, 1, new Map()),
    },
  );
  const report = (unfinished: readonly number[]): void => {
    for (const from of move.replicas) moves.receive(from, { type: "moves", version: 2, unfinished });
  };
  moves.start();
  report([0, 1]);
  lab.runFor(5_000);
  expect(changes).toBe(0);
  report([0]);
  lab.runFor(2_500);
  expect(changes).toBe(0);
  lab.runFor(1_000);
  expect(changes).toBe(1);
  report([]);
  lab.runFor(500);
  expect(changes).toBeGreaterThan(1);
  moves.close();
});

it("lets no member go that is away, because it may keep writes for others", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const layout: Layout = { ...lab.view.layout, version: 2, leaving: [4] };
  const { environment, replicator } = lab.node(1);
  let changes = 0;
  const votes = Object.assign(Object.create(replicator.votes) as typeof replicator.votes, {
    change: () => changes++,
  });
  const views = new Views({ version: 2, hash: "" }, 1, new Map());
  const moves = new PartitionMoves(
    { ...environment, view: new LayoutView(layout) },
    { peerClocks: new PeerClocks(), ...OTHER_PARTS, statements: new Statements(), views, votes },
  );
  moves.start();
  lab.dead.add(4);
  lab.runFor(5_000);
  expect(changes).toBe(0);
  lab.dead.clear();
  const nothing = { incarnations: new Map(), kept: [], releases: new Map() };
  views.receive(4, { type: "view", version: 1, layoutVersion: 2, layoutHash: "", ...nothing });
  moves.receive(4, { type: "moves", version: 2, unfinished: [] });
  lab.runFor(500);
  expect(changes).toBe(1);
  moves.close();
});

it("gives the present replicas what no clock tells of, before a former one is finished", () => {
  const lab = new Lab({ eu: 4 }, 1, 4);
  const [former, ...present] = [1, 2, 3, 4];
  const layout: Layout = {
    ...lab.view.layout,
    version: 2,
    replicaSets: [present],
    moves: [{ partition: 0, since: 2, step: "leave", replicas: [former] }],
  };
  const { environment, replica, replicator } = lab.node(former);
  const [statements, views] = [new Statements(), new Views({ version: 2, hash: "" }, former, new Map())];
  const nothing = { layoutHash: "", incarnations: new Map(), kept: [], releases: new Map() };
  for (const member of present) {
    views.receive(member, { type: "view", version: 1, layoutVersion: 2, ...nothing });
    statements.set(member, 0, { clock: new VersionVector(), isInDoubt: false, view: 1, orphans: undefined });
  }
  const moves = new PartitionMoves(
    { ...environment, view: new LayoutView(layout) },
    { peerClocks: new PeerClocks(), ...OTHER_PARTS, statements, views, votes: replicator.votes },
  );
  // Two writes of an author whose disk is gone. What came before them went with it.
  const author = actorOf(9, 1);
  const rowKeys = ["a", "b"].map((key) => rowKeyOf(key));
  for (const [at, rowKey] of rowKeys.entries()) {
    const dot = live(author, 5 + at, 1_000);
    replica.join(rowKey, { live: [dot], context: Context.ofDots([dot]) });
  }
  const holders = (): number[][] =>
    rowKeys.map((rowKey) =>
      present.filter((member) => lab.node(member).replica.rows.readDurable(rowKey).live.length === 1),
    );
  // A majority of the three has to have both rows.
  for (const member of [3, 4]) lab.dead.add(member);
  for (let round = 0; round < 10; round++) {
    expect(moves.unfinished).toEqual([0]);
    lab.runFor(200);
  }
  expect(holders()).toEqual([[2], [2]]);
  lab.dead.delete(3);
  for (let round = 0; round < 20 && moves.unfinished.length > 0; round++) lab.runFor(200);
  expect(moves.unfinished).toEqual([]);
  expect(holders()).toEqual([
    [2, 3],
    [2, 3],
  ]);
  moves.close();
});

it("gives the next replicas what no clock tells of, before a present one is finished with the second step", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const layout = inBoth(lab);
  const next = layout.moves?.[0]?.replicas ?? [];
  const [former = 0, staying = 0] = lab.view.replicaSet(0);
  for (const number of [former, staying]) {
    const { environment, replica, replicator } = lab.node(number);
    const moves = new PartitionMoves(
      { ...environment, view: new LayoutView(layout) },
      {
        ...{
          peerClocks: new PeerClocks(),
          ...OTHER_PARTS,
          statements: new Statements(),
          votes: replicator.votes,
        },
        views: new Views({ version: layout.version, hash: "" }, number, new Map()),
      },
    );
    const rowKey = rowKeyOf(`of ${number}`);
    const dot = live(actorOf(9, 1), 5 + number, 1_000);
    replica.join(rowKey, { live: [dot], context: Context.ofDots([dot]) });
    const holders = (): number[] =>
      next.filter((member) => lab.node(member).replica.rows.readDurable(rowKey).live.length === 1);
    expect(moves.unfinished).toEqual([0]);
    for (let round = 0; round < 10; round++) {
      lab.runFor(200);
      if (!moves.unfinished.includes(0)) break;
    }
    expect(holders().length).toBeGreaterThanOrEqual(2);
    moves.close();
  }
});

it("tells members of an earlier version nothing of moves: they would end the link over what they do not know", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const { environment, replicator, sent } = lab.node(1);
  const view = new LayoutView(inBoth(lab));
  const liveness = {
    ...environment.liveness,
    featuresOf: (member: number) => (member === 3 ? FEATURES.layouts - 1 : FEATURES.layouts),
  };
  const moves = new PartitionMoves(
    { ...environment, liveness, view },
    {
      ...{
        peerClocks: new PeerClocks(),
        ...OTHER_PARTS,
        statements: new Statements(),
        votes: replicator.votes,
      },
      views: new Views({ version: view.layout.version, hash: "" }, 1, new Map()),
    },
  );
  moves.start();
  lab.runFor(300);
  moves.close();
  expect(sent.filter(({ message }) => message.type === "moves").map(({ to }) => to)).toEqual([2, 4]);
});

/** Both partitions are to move to a node whose disk is nearly full. With `keys`, they have data by then. */
function movingToLowDisk(keys: readonly string[]) {
  const cluster = SimulatedCluster.ready({
    ...{ regions: ["eu"], nodesPerRegion: 4, partitions: 2, waiting: ["eu-4"] },
  });
  for (const key of keys) cluster.put("eu-2", key, "v");
  const next = cluster.node("eu-4").api;
  next.setDiskLow(true);
  const change = (request: LayoutRequest): void => {
    let outcome: LayoutOutcome | undefined;
    cluster.node("eu-2").api.changeLayout(request, (made) => {
      outcome = made;
    });
    cluster.waitUntil("it is changed", () => outcome?.kind === "changed");
  };
  change({ kind: "stage", edit: { capacities: new Map([["eu-4", 1]]), leaving: ["eu-1"] } });
  change({ kind: "apply", version: undefined });
  cluster.runFor(30_000);
  return { change, cluster, next };
}

it("leaves a partition where it is while the disk of its next replica is nearly full", () => {
  const { cluster, next } = movingToLowDisk([]);
  // The nodes that have room serve it alone, so that it takes values.
  expect(cluster.view.layout.moves?.map(({ step }) => step)).toEqual(["copy", "copy"]);
  expect(cluster.put("eu-2", "k", "v")).toMatchObject({ kind: "written" });
  next.setDiskLow(false);
  cluster.waitUntil("all has moved", () => cluster.view.layout.moves === undefined);
  expect(cluster.view.layout.replicaSets.every((set) => set.includes(4))).toBe(true);
  cluster.stopAll();
});

it.each(["it has room", "the move is aborted"])(
  "copies nothing to a disk that is nearly full, and ends the move once %s",
  (end) => {
    const { change, cluster, next } = movingToLowDisk(["a", "b", "c", "d"]);
    expect(cluster.put("eu-2", "a", "later")).toMatchObject({ kind: "written" });
    cluster.runFor(3_000);
    expect(cluster.counter("eu-4", "catch_up_sessions")).toBe(0);
    if (end === "it has room") next.setDiskLow(false);
    else change({ kind: "abort" });
    cluster.waitUntil("nothing moves", () => cluster.view.layout.moves === undefined);
    expect(cluster.view.partitionsOf(4)).toEqual(end === "it has room" ? [0, 1] : []);
    expect(cluster.values("eu-2", "a")).toEqual(["later"]);
    cluster.stopAll();
  },
);

it("adds nothing to a finished copy on a disk that is nearly full, and has it catch up before it serves", () => {
  const { cluster, next } = movingToLowDisk([]);
  for (const key of ["a", "b", "c", "d"])
    expect(cluster.put("eu-2", key, "v")).toMatchObject({ kind: "written" });
  cluster.runFor(10_000);
  expect(["deltas_applied", "catch_up_sessions"].map((name) => cluster.counter("eu-4", name))).toEqual([
    0, 0,
  ]);
  next.setDiskLow(false);
  cluster.waitUntil("it serves", () => [0, 1].every((partition) => cluster.view.isVoter(partition, 4)));
  expect(cluster.counter("eu-4", "catch_up_rows")).toBe(4);
  cluster.waitUntil("nothing moves", () => cluster.view.layout.moves === undefined);
  expect(cluster.values("eu-4", "a")).toEqual(["v"]);
  cluster.stopAll();
});

it("takes the three steps of a move of little data sooner than its rounds would", () => {
  const tookMs = (): number => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 4, waiting: ["eu-4"] });
    cluster.put("eu-2", "k", "v");
    move(cluster, "eu-2", { "eu-4": 1 });
    const begunAtMs = cluster.world.time.nowMs;
    cluster.waitUntil("all has moved", () => isMoved(cluster));
    const endedAtMs = cluster.world.time.nowMs;
    cluster.stopAll();
    return endedAtMs - begunAtMs;
  };
  expect(tookMs()).toBeLessThan(withKnobs({ "move-looks": 0 }, tookMs) / 2);
});

const WRITER = actorOf(2, 7);

/** By layout 5, each partition moves from members 1, 2 and 3 to members 2, 3 and 4. */
function moving(self: number, step: Move["step"], partitions = 1) {
  const member = ScriptedNode.among({ eu: 5 }, { self, partitions, replicas: 3 });
  const beginStep = (since: number): void => {
    const [former, next] = [
      [1, 2, 3],
      [2, 3, 4],
    ];
    const replicaSets = Array.from({ length: partitions }, () => (step === "leave" ? next : former));
    const replicas = step === "leave" ? former : next;
    const moves = replicaSets.map((_, partition) => ({ partition, step, since, replicas }));
    member.goBy({ version: since, isManaged: true, replicaSets, moves });
  };
  beginStep(5);
  for (const { rows } of member.replicas.values()) rows.mayBeAhead = false;
  const changes: { readonly propose: Propose; readonly end: () => void }[] = [];
  const votes = new LayoutVotes(member.environment, []);
  votes.change = (propose, done) =>
    void changes.push({ propose, end: () => done({ kind: "adopted", layout: member.layout }) });
  const exchanged: (readonly number[])[] = [];
  const parts = {
    ...{ peerClocks: new PeerClocks(), ...OTHER_PARTS, statements: new Statements(), votes },
    exchangeClocks: (awaited: readonly number[]) => void exchanged.push(awaited),
    views: new Views({ version: 5, hash: "" }, self, new Map()),
  };
  const moves = new PartitionMoves(member.environment, parts);
  const report = (members: readonly number[], version = 5, unfinished: readonly number[] = []): void => {
    for (const from of members) moves.receive(from, { type: "moves", version, unfinished });
  };
  const hear = (
    from: number,
    { clock = new VersionVector(), isInDoubt = false, kept = [] as number[] } = {},
  ): void => {
    const nothing = { layoutHash: "", incarnations: new Map(), releases: new Map() };
    parts.views.receive(from, { type: "view", version: 1, layoutVersion: 5, kept, ...nothing });
    parts.statements.set(from, 0, { clock, isInDoubt, view: 1, orphans: undefined });
  };
  if (step === "leave" || (step === "both" && self === 1)) for (const from of [2, 3, 4]) hear(from);
  moves.start();
  return { beginStep, changes, exchanged, hear, member, moves, peerClocks: parts.peerClocks, report };
}

describe("clocks are exchanged out of turn", () => {
  it("for the partitions that a member waits for, in the first seconds of each layout", () => {
    const { beginStep, exchanged, member, report } = moving(2, "leave", 4);
    report([1], 5, [1]);
    member.runFor(5_000);
    expect(new Set(exchanged.splice(0).flat())).toEqual(new Set([1]));
    member.runFor(5_000);
    beginStep(6);
    member.runFor(500);
    expect(exchanged).toEqual([]);
    report([1], 6, [2]);
    member.runFor(500);
    expect(new Set(exchanged.flat())).toEqual(new Set([2]));
  });

  it("while partitions copy, only by a replica that stays and is behind", () => {
    const { exchanged, hear, member, report } = moving(2, "copy");
    report([4], 5, [0]);
    member.runFor(500);
    expect(exchanged.splice(0)).toEqual([[0]]);
    hear(1);
    member.runFor(5_000);
    expect(exchanged).toEqual([]);
  });
});

describe("a member that has handed everything over", () => {
  /** Member 1 has run since it was alone with `founders`. Now the others have joined, and `leaving` are to leave. */
  function leavingAfterJoins(founders: number, leaving: readonly number[]) {
    const member = ScriptedNode.among({ eu: 3 }, { self: 1, partitions: 1, replicas: 1 });
    const { members } = member.layout;
    member.goBy({ members: members.slice(0, founders), replicaSets: [[1]] });
    const moves = new PartitionMoves(member.environment, {
      ...{ peerClocks: new PeerClocks(), ...OTHER_PARTS, statements: new Statements() },
      views: new Views({ version: 1, hash: "" }, 1, new Map()),
      votes: new LayoutVotes(member.environment, []),
    });
    moves.start();
    member.goBy({ version: 9, isManaged: true, members, replicaSets: [[3]], leaving });
    moves.layoutChanged();
    return { member, moves };
  }

  it("stays until a quiet client has asked for the layout, if all that stay are new", () => {
    const { member, moves } = leavingAfterJoins(2, [1, 2]);
    member.runFor(10_500);
    expect(moves.unfinished).not.toEqual([]);
    member.runFor(2_000);
    expect(moves.unfinished).toEqual([]);
  });

  it("only shows the last step for a second if an earlier member stays", () => {
    const { member, moves } = leavingAfterJoins(2, [1]);
    member.runFor(800);
    moves.layoutChanged();
    expect(moves.unfinished).not.toEqual([]);
    member.runFor(400);
    expect(moves.unfinished).toEqual([]);
  });
});

describe("between the rounds", () => {
  it("the first member proposes the next layout soon after the last report", () => {
    const { changes, member, report } = moving(1, "copy");
    report([2, 3]);
    member.runFor(50);
    expect(changes).toEqual([]);
    report([4]);
    member.runFor(50);
    expect(changes).toHaveLength(1);
  });

  it("a member looks again while it has unfinished partitions, but only for a while", () => {
    const { hear, member, moves } = moving(4, "copy");
    const looks = vi.spyOn(moves, "unfinished", "get");
    member.replica().setDoubt(newDoubt("empty"));
    moves.lookSoon();
    member.runFor(190);
    expect(looks.mock.calls.length).toBeGreaterThan(2);
    looks.mockClear();
    member.runFor(1_000);
    expect(looks).toHaveBeenCalledTimes(5);

    for (const from of [1, 2]) hear(from);
    member.replica().setDoubt(undefined);
    member.runFor(20);
    looks.mockClear();
    moves.lookSoon();
    member.runFor(150);
    expect(looks).toHaveBeenCalledTimes(1);
  });

  it("a node that has stopped does not look", () => {
    const { member, moves } = moving(4, "copy");
    moves.lookSoon();
    moves.close();
    member.runFor(100);
    moves.lookSoon();
    member.runFor(1_000);
    expect(member.takeAll()).toEqual([]);
  });
});

describe("the next step of a partition", () => {
  it.each([
    { step: "copy", finished: [2, 3, 4], dead: [], isReady: true },
    { step: "copy", finished: [3, 4], dead: [], isReady: false },
    { step: "copy", finished: [2, 3], dead: [], isReady: false },
    { step: "copy", finished: [2, 3], dead: [4], isReady: false },
    { step: "copy", finished: [3, 4], dead: [2], isReady: true },
    { step: "copy", finished: [4], dead: [2, 3], isReady: false },
    { step: "both", finished: [2, 3, 4], dead: [], isReady: true },
    { step: "both", finished: [2, 4], dead: [], isReady: false },
    { step: "both", finished: [2, 4], dead: [3], isReady: true },
    { step: "leave", finished: [], dead: [], isReady: true },
  ] as const)("waits for all next replicas but dead ones that have a copy, and for a majority: %j", (row) => {
    const { changes, member, report } = moving(1, row.step);
    for (const number of row.dead) member.dead.add(number);
    report(row.finished);
    member.runFor(500);
    expect(changes).toHaveLength(row.isReady ? 1 : 0);
  });

  it("waits in the second step until enough present replicas have handed over their rows", () => {
    const { changes, member, report } = moving(2, "both");
    member.goBy({ moves: [{ partition: 0, step: "both", since: 5, replicas: [3, 4, 5] }] });
    member.dead.add(1);
    report([3, 4, 5]);
    writeAhead(member.replica(), actorOf(9, 1), 5, "k");
    member.runFor(500);
    expect(changes).toEqual([]);
    report([1]);
    member.runFor(500);
    expect(changes).toHaveLength(1);
  });

  it("waits in the last step for the former replica, and for what members that leave keep for others", () => {
    const { changes, hear, member, report } = moving(2, "leave");
    member.goBy({ leaving: [1] });
    hear(1);
    member.runFor(500);
    hear(1, { kept: [0] });
    report([1]);
    member.runFor(500);
    expect(changes).toEqual([]);
    hear(1);
    member.runFor(500);
    expect(changes).toHaveLength(1);
  });

  it("does not count a report from before the step, or over a link that is down", () => {
    const { changes, member, moves, report } = moving(1, "copy");
    report([2, 3]);
    report([4], 4);
    member.runFor(500);
    report([4]);
    moves.peerDown(4);
    member.runFor(500);
    expect(changes).toEqual([]);
  });

  it("is put to all members for the partitions that are ready when its turn comes", () => {
    const { changes, member, report } = moving(1, "copy", 2);
    report([2, 3, 4]);
    member.runFor(500);
    report([4], 5, [0]);
    expect(changes[0]?.propose(member.layout)).toMatchObject({
      kind: "next",
      voters: [1, 2, 3, 4, 5],
      layout: { version: 6, moves: [{ step: "copy" }, { step: "both" }] },
    });
    report([4], 5, [0, 1]);
    expect(changes[0]?.propose(member.layout)).toMatchObject({ reason: "LAYOUT_REFUSED" });
  });

  it("is proposed by another member if the first one makes no layout for half a minute", () => {
    const { changes, hear, member, report } = moving(2, "copy");
    hear(1);
    report([1, 3, 4]);
    member.runFor(20_000);
    member.goBy({ version: 6 });
    member.runFor(20_000);
    expect(changes).toEqual([]);
    member.runFor(15_000);
    expect(changes).toHaveLength(1);
  });

  it.each([
    { movingMs: 30_000, gatherMs: 10_000 },
    { movingMs: 3_600_000, gatherMs: 20_000 },
  ])("waits longer for other partitions in a long move: %j", ({ gatherMs, movingMs }) => {
    const { changes, member, report } = moving(1, "copy", 2);
    member.runFor(movingMs);
    report([2, 3, 4], 5, [0]);
    member.runFor(gatherMs - 1_000);
    expect(changes).toEqual([]);
    member.runFor(2_000);
    expect(changes).toHaveLength(1);
  });

  it("is not put off by other layouts while the first member gathers partitions", () => {
    const { changes, member, report } = moving(1, "copy", 2);
    report([2, 3, 4], 5, [0]);
    member.runFor(2_000);
    member.goBy({ version: 6 });
    member.runFor(2_000);
    expect(changes).toHaveLength(1);
    changes[0]?.end();
    member.runFor(2_000);
    expect(changes).toHaveLength(1);
  });
});

describe("the part of a member in a step", () => {
  it.each([
    ["copy", [1, 2, 3, 4]],
    ["both", [1, 2, 3, 4]],
    ["leave", [1]],
  ] as const)("is open in %s for members %j while they have no replica", (step, members) => {
    const isOpen = (self: number): boolean => {
      const { member, moves } = moving(self, step);
      member.replicas.clear();
      return moves.unfinished.length > 0;
    };
    expect([1, 2, 3, 4, 5].filter(isOpen)).toEqual(members);
  });

  it.each(["copy", "both"] as const)("is open in %s while a next replica is in doubt", (step) => {
    const { hear, member, moves } = moving(4, step);
    for (const from of [1, 2]) hear(from);
    expect(moves.unfinished).toEqual([]);
    member.replica().setDoubt(newDoubt("empty"));
    expect(moves.unfinished).toEqual([0]);
  });

  it("is done for a replica that stays once it has heard one other, which is in no doubt", () => {
    const { beginStep, hear, moves } = moving(2, "both");
    hear(3, { isInDoubt: true });
    expect(moves.unfinished).toEqual([0]);
    hear(3);
    expect(moves.unfinished).toEqual([]);
    // Later writes of the other one do not undo that, but another step does.
    hear(3, { clock: VersionVector.from([[WRITER, 1]]) });
    expect(moves.unfinished).toEqual([]);
    beginStep(6);
    expect(moves.unfinished).toEqual([0]);
  });

  it("is done for a former replica once a majority has what it had when the last step began", () => {
    const { member, moves, peerClocks } = moving(1, "leave");
    write(member.replica(), WRITER, "before");
    expect(moves.unfinished).toEqual([0]);
    write(member.replica(), WRITER, "afterwards");
    peerClocks.raise(0, 2, WRITER, 1);
    expect(moves.unfinished).toEqual([0]);
    peerClocks.raise(0, 4, WRITER, 1);
    expect(moves.unfinished).toEqual([]);
  });

  it.each([
    ["both", []],
    ["leave", [0]],
  ] as const)("takes in a row that is repaired later only in the last step: %s", (step, unfinished) => {
    const { member, moves } = moving(1, step);
    expect(moves.unfinished).toEqual([]);
    writeAhead(member.replica(), actorOf(9, 1), 5, "k");
    member.replica().rows.repaired++;
    expect(moves.unfinished).toEqual(unfinished);
  });

  it("is told to the others when it changes, and otherwise now and then", () => {
    const { hear, member } = moving(4, "copy");
    for (const from of [1, 2]) hear(from);
    const toldIn = (ms: number): unknown[] => {
      member.runFor(ms);
      return member.take("moves").filter(({ to }) => to === 1);
    };
    member.replica().setDoubt(newDoubt("empty"));
    expect(toldIn(700)).toEqual([{ to: 1, type: "moves", version: 5, unfinished: [0] }]);
    member.replica().setDoubt(undefined);
    expect(toldIn(200)).toEqual([{ to: 1, type: "moves", version: 5, unfinished: [] }]);
    const repeats = toldIn(10_000).length;
    expect(repeats).toBeGreaterThan(1);
    expect(repeats).toBeLessThan(15);
  });

  it.each(["the move", "the node"])("ends with %s: nothing is told, and no call waits", (what) => {
    const { member, moves } = moving(1, "leave");
    const { calls } = member.environment;
    writeAhead(member.replica(), actorOf(9, 1), 5, "k");
    member.runFor(500);
    expect(calls.inFlight).toBe(3);
    member.takeAll();
    const { moves: _moves, ...settled } = member.layout;
    if (what === "the node") moves.close();
    else member.view = new LayoutView(settled);
    member.runFor(5_000);
    expect([calls.inFlight, member.takeAll()]).toEqual([0, []]);
  });
});
