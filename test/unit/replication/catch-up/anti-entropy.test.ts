import { describe, expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import type { Message } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { AntiEntropy } from "../../../../src/replication/catch-up/anti-entropy.js";
import { AwaitedPartitions } from "../../../../src/replication/catch-up/awaited-partitions.js";
import type { CatchUp } from "../../../../src/replication/catch-up/catch-up.js";
import { PeerClocks } from "../../../../src/replication/deltas/acks.js";
import type { Environment } from "../../../../src/replication/index.js";
import type { ClockGossip } from "../../../../src/replication/stability/clock-gossip.js";
import type { Stability } from "../../../../src/replication/stability/stability.js";
import type { Views } from "../../../../src/replication/stability/views.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab, type LabNode } from "../lab.js";
import { alike, clockAt, keysUpTo, ScriptedNode, WRITER } from "../scripted-node.js";

const ONE = { consistency: { level: "ONE" } } as const;

/** A lab in which links came up and clocks are told. */
function connected(): Lab {
  const lab = new Lab({ eu: 3 });
  for (const { replicator } of lab.nodes)
    replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  for (const { number, replicator } of lab.nodes)
    for (const peer of lab.nodes) if (peer.number !== number) replicator.peerUp(peer.number);
  lab.runFor(100);
  return lab;
}

function dots({ replica }: LabNode): number {
  return [...replica.durableClock.entries()].reduce((sum, [, counter]) => sum + counter, 0);
}

function sent(lab: Lab, type: Message["type"]): number {
  const ofType = lab.nodes.flatMap((node) => node.sent.filter(({ message }) => message.type === type));
  return ofType.length;
}

describe("anti-entropy", () => {
  it("sends a clock when the link comes up, when it changed, and once in half a minute", () => {
    const lab = connected();
    expect(sent(lab, "clock")).toBe(6);
    lab.runFor(4_000);
    const repeated = sent(lab, "clock");
    lab.runFor(8_000);
    expect(sent(lab, "clock")).toBe(repeated);
    lab.execute(1, putOf("k", "v"), { consistency: { level: "ALL" } });
    lab.runFor(8_000);
    expect(sent(lab, "clock")).toBe(repeated + 6);
    lab.runFor(30_000);
    expect(sent(lab, "clock")).toBe(repeated + 12);
    expect(sent(lab, "catch-up-request")).toBe(0);
  });

  it("fetches what no live delta brought", () => {
    const lab = connected();
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    for (let i = 0; i < 20; i++) lab.execute(1, putOf(`k${i}`, "v"), ONE);
    lab.runFor(7_000);
    expect(lab.nodes.map(dots)).toEqual([20, 20, 20]);
    expect(sent(lab, "catch-up-request")).toBe(1);
  });

  it("fetches a gap soon after the delta that showed it, not rounds later", () => {
    const lab = connected();
    lab.loses = (message) => message.type === "delta";
    lab.execute(1, putOf("k", "lost"), ONE);
    lab.runFor(1);
    lab.loses = () => false;
    lab.execute(1, putOf("l", "shows it"), ONE);
    lab.runFor(100);
    expect(lab.nodes.map(dots)).toEqual([2, 0, 0]);
    // Its author may not have it on the disk yet, so a session must not be told that it has.
    expect(lab.node(2).replicator.peerClocks.get(0, 1).size).toBe(0);
    lab.runFor(150);
    expect(lab.nodes.map(dots)).toEqual([2, 2, 2]);
  });

  it("lets a late delta close a gap by itself", () => {
    const lab = connected();
    lab.holds = (message) => message.type === "delta";
    lab.execute(1, putOf("k", "late"), ONE);
    lab.runFor(1);
    lab.holds = () => false;
    lab.execute(1, putOf("l", "early"), ONE);
    lab.runFor(50);
    lab.release();
    lab.runFor(1_000);
    expect(lab.nodes.map(dots)).toEqual([2, 2, 2]);
    expect(sent(lab, "catch-up-request")).toBe(0);
  });

  it("passes over a source that refuses for a damaged row", () => {
    const lab = connected();
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    for (let i = 0; i < 20; i++) lab.execute(1, putOf(`k${i}`, "v"), ONE);
    lab.runFor(100);
    const [best] = lab.node(3).environment.replicaPeers(0).others;
    if (best === undefined) throw new Error("there is no source");
    expect(lab.node(best).host.disk.flipBit((key) => key[0] === "r".charCodeAt(0))).toBeDefined();
    lab.runFor(7_000);
    expect(lab.nodes.map(dots)).toEqual([20, 20, 20]);
    const asked = lab.node(3).sent.filter(({ message }) => message.type === "catch-up-request");
    expect(asked.map(({ to }) => to)).toEqual([best, best === 1 ? 2 : 1]);
  });

  it("fetches from a replica that is there, though one that has gone since had told that it has as much", () => {
    const lab = connected();
    const { environment, replicator } = lab.node(3);
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    for (let i = 0; i < 20; i++) lab.execute(1, putOf(`k${i}`, "v"), ONE);
    const { peerClocks } = replicator;
    lab.world.time.runUntil(() => [1, 2].every((peer) => peerClocks.get(0, peer).size > 0), 10_000);
    const [best = 0] = environment.replicaPeers(0).others;
    lab.dead.add(best);
    environment.links.down(best);
    replicator.peerDown(best);
    expect(dots(lab.node(3))).toBe(0);
    lab.runFor(7_000);
    expect(dots(lab.node(3))).toBe(20);
  });

  it("tells the others at once when a replica is in doubt no more: they may want to catch up from it", () => {
    const lab = connected();
    const { replica, sent: told } = lab.node(3);
    replica.setDoubt(newDoubt("regressed"));
    lab.world.time.runUntil(() => replica.doubt === undefined, 10_000);
    lab.runFor(1);
    const clocks = told.flatMap(({ message, to }) => (message.type === "clock" ? [{ message, to }] : []));
    expect(clocks.slice(-2)).toMatchObject([1, 2].map((to) => ({ to, message: { isInDoubt: false } })));
  });

  it("leaves no timer behind", () => {
    const lab = connected();
    lab.loses = (message) => message.type === "delta";
    lab.execute(1, putOf("k", "lost"), ONE);
    lab.runFor(1);
    lab.loses = () => false;
    lab.execute(1, putOf("l", "shows it"), ONE);
    lab.runFor(50);
    for (const { replicator } of lab.nodes) replicator.close();
    expect(lab.nodes.map(({ host }) => host.armedTimers)).toEqual([0, 0, 0]);
  });
});

it("replicas that are all in doubt fetch what each has from the others", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (message) => message.type === "delta";
  for (const { number } of lab.nodes) lab.execute(number, putOf(`k${number}`, "v"), ONE);
  for (const { replica } of lab.nodes) replica.setDoubt(newDoubt("regressed"));
  for (const { replicator } of lab.nodes)
    replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  lab.runFor(60_000);
  expect(lab.nodes.map(dots)).toEqual([3, 3, 3]);
  expect(lab.nodes.map(({ replica }) => replica.doubt)).toEqual([undefined, undefined, undefined]);
});

it("after a change of the layout, the clocks of moving partitions go out a few at a time, and soon", () => {
  const { environment } = new Lab({ eu: 1 }).node(1);
  const moves = Array.from({ length: 40 }, (_, partition) => ({ partition }));
  const told: number[][] = [];
  const clockGossip = { viewChanged: () => undefined, tell: (some: number[]) => void told.push(some) };
  const world = new SimulatedWorld(1);
  const { timers } = world.addNode(1, { region: "eu" }).runtime;
  const view = { layout: { moves }, partitionsOf: () => [] };
  const own = {
    ...environment,
    timers,
    view,
    replica: (partition: number) => (partition === 7 ? undefined : {}),
  };
  const antiEntropy = new AntiEntropy(
    own as unknown as Environment,
    { clockGossip } as unknown as ConstructorParameters<typeof AntiEntropy>[1],
  );
  antiEntropy.layoutChanged([]);
  expect(told[0]?.length).toBeLessThan(20);
  world.time.runFor(100);
  expect(Math.max(...told.map((some) => some.length))).toBeLessThan(20);
  expect(told.flat()).toEqual(moves.map(({ partition }) => partition).filter((partition) => partition !== 7));
  antiEntropy.close();
});

const ROUND_MS = 2_000;

/** The anti-entropy of node 1, with a record of what it asks of the parts around it. Member 4 is of another region. */
function deciding(replicaSets = alike(1, [1, 2, 3, 4])) {
  const node = new ScriptedNode(replicaSets, { regions: ["eu", "eu", "eu", "us"] });
  const state = {
    isFull: false,
    isFilling: false,
    isLayoutConfirmed: true,
    hasLeftovers: false,
    hasForgotten: false,
  };
  const room = { isLow: false };
  const started: [partition: number, source: number, counter: number][] = [];
  const [missing, advanced, blockers]: [number[], number[], number[]] = [[], [], []];
  const told: string[] = [];
  const sessions = new Map<number, number>();
  const awaited = new AwaitedPartitions(node.environment);
  const catchUp: Partial<CatchUp> = {
    leaveSilentSource: () => undefined,
    outdate: () => undefined,
    awaited,
    isFullFor: () => state.isFull,
    sessionsFrom: (peer) => sessions.get(peer) ?? 0,
    get isFilling() {
      return state.isFilling;
    },
    start: ({ partition }, source, clock) => void started.push([partition, source, clock.get(WRITER)]),
    dropIfOutdated: () => undefined,
    hasLeftovers: () => state.hasLeftovers,
    discardLeftovers: () => {
      state.hasLeftovers = false;
    },
    noteMissing: (dots) => void missing.push(dots),
  };
  const clockGossip: Partial<ClockGossip> = {
    gossip: () => undefined,
    tell: (partitions) => void told.push(`partitions ${partitions}`),
    tellAll: () => void told.push("all"),
    viewChanged: () => void told.push("view"),
    sendToAllPeers: (partition) => void told.push(`partition ${partition}`),
  };
  const stability: Partial<Stability> = {
    advance: ({ partition }) => void advanced.push(partition),
    noteBlockers: (replicas) => void blockers.push([...replicas].length),
  };
  const views: Partial<Views> = {
    layoutVersionUnder: () => 1,
    isLayoutConfirmed: (isEstablished) => state.isLayoutConfirmed || isEstablished(2),
  };
  const peerClocks = new PeerClocks();
  const antiEntropy = new AntiEntropy(node.environment, {
    mayHaveLostLayouts: () => state.hasForgotten,
    peerClocks,
    catchUp: catchUp as CatchUp,
    clockGossip: clockGossip as ClockGossip,
    room,
    stability: stability as Stability,
    views: views as Views,
  });
  return {
    ...{ advanced, antiEntropy, awaited, blockers, missing, node, room, sessions, state, told },
    /** The catch-ups that were begun since the last call. */
    started: () => started.splice(0),
    tell: (from: number, counter: number, { partition = 0, isInDoubt = false, hlc = 1n } = {}): void => {
      peerClocks.set(partition, from, clockAt(counter));
      antiEntropy.receive(from, {
        type: "clock",
        partition,
        hlc,
        clock: clockAt(counter),
        isInDoubt,
        view: 1,
        orphans: undefined,
      });
    },
  };
}

it.each<[string, boolean, (scene: ReturnType<typeof deciding>) => unknown]>([
  ["stay while a peer is away", true, () => undefined],
  ["stay while there is a source", true, ({ tell }) => tell(3, 1)],
  ["go if all peers are in doubt", false, ({ tell }) => tell(3, 0, { isInDoubt: true })],
  [
    "go if the peer that is away was heard before",
    false,
    ({ node }) => node.replica().setDoubt({ ...newDoubt("empty"), settled: [3] }),
  ],
  ["go if the disk is nearly full", false, ({ room }) => Object.assign(room, { isLow: true })],
])("the leftovers of a copy %s", (_name, areKept, prepare) => {
  const scene = deciding(alike(1, [1, 2, 3]));
  scene.state.hasLeftovers = true;
  scene.node.replica().setDoubt(newDoubt("empty"));
  scene.node.replica().rows.isCopying = true;
  scene.antiEntropy.start();
  scene.tell(2, 0, { isInDoubt: true });
  prepare(scene);
  scene.node.runFor(2 * ROUND_MS);
  expect(scene.state.hasLeftovers).toBe(areKept);
});

describe("the clock of a peer", () => {
  it("begins a catch-up at once on a new link, and later only if the replica is still behind after a round", () => {
    const { antiEntropy, node, started, tell } = deciding();
    antiEntropy.start();
    node.runFor(100);
    tell(2, 1);
    expect(started()).toEqual([[0, 2, 1]]);
    for (const counter of [2, 3]) {
      node.write(0, ["k"]);
      node.runFor(ROUND_MS);
      tell(2, counter);
      node.runFor(ROUND_MS);
      expect(started()).toEqual([]);
    }
    node.runFor(ROUND_MS);
    expect(started()).toEqual([[0, 2, 3]]);
  });

  it.each([
    [2, 3],
    [3, 2],
  ])("lets a replica that has nothing pass over member %i, which fills others, for %i", (busy, free) => {
    const { antiEntropy, node, sessions, started, tell } = deciding();
    node.replica().setDoubt(newDoubt("empty"));
    tell(busy, 101);
    tell(free, 100);
    started();
    sessions.set(busy, 1);
    antiEntropy.fetch(0);
    expect(started()).toEqual([[0, free, 100]]);
  });

  it("begins none if it has nothing new, is in doubt, or is of a partition that the two do not share", () => {
    const { node, started, tell } = deciding([
      [1, 2, 3],
      [2, 3],
    ]);
    const hlc = node.environment.hlc.next() + 1_000_000_000n;
    tell(2, 0);
    tell(3, 5, { isInDoubt: true });
    tell(4, 5);
    tell(2, 5, { partition: 1, hlc });
    expect(started()).toEqual([]);
    expect(node.environment.hlc.last).toBeGreaterThanOrEqual(hlc);
  });

  it("tells whether its replica is in doubt, until its link goes down", () => {
    const { antiEntropy, tell } = deciding();
    tell(2, 1, { isInDoubt: true });
    tell(3, 1);
    expect([2, 3, 4].map((peer) => antiEntropy.sources.isInDoubt(0, peer))).toEqual([true, false, false]);
    antiEntropy.peerDown(2);
    expect(antiEntropy.sources.isInDoubt(0, 2)).toBe(false);
  });

  it("that waits for room begins its catch-up once, as soon as a session has ended", () => {
    const { antiEntropy, started, state, tell } = deciding();
    state.isFull = true;
    tell(2, 5);
    antiEntropy.startWaiting();
    expect(started()).toEqual([]);
    state.isFull = false;
    antiEntropy.startWaiting();
    antiEntropy.startWaiting();
    expect(started()).toEqual([[0, 2, 5]]);
  });

  it("that waits for room comes before the others if a call waits for its partition", () => {
    const { antiEntropy, awaited, started, state, tell } = deciding([
      [1, 2],
      [1, 2],
    ]);
    state.isFull = true;
    for (const partition of [0, 1]) tell(2, 5, { partition });
    awaited.add(1);
    state.isFull = false;
    antiEntropy.startWaiting();
    expect(started().map(([partition]) => partition)).toEqual([1, 0]);
  });
});

describe("the source of a catch-up", () => {
  it("is of the own region before others, then the one furthest ahead, and none that has refused in this round", () => {
    const { antiEntropy, node, started, tell } = deciding();
    for (const peer of [2, 3, 4]) tell(peer, peer * 10);
    started();
    antiEntropy.fetch(0);
    for (const peer of [3, 2, 4]) antiEntropy.refused(node.replica(), peer);
    expect(started().map(([, source]) => source)).toEqual([3, 2, 4]);
    antiEntropy.start();
    node.runFor(ROUND_MS * 2.5);
    expect(started()).toEqual([[0, 3, 30]]);
  });

  it("is whoever minted the dots behind a gap, once for all gaps that open close together", () => {
    const { antiEntropy, node, started, tell } = deciding();
    for (const peer of [3, 2]) tell(peer, 0);
    for (const counter of [4, 6]) antiEntropy.gap({ partition: 0, actor: WRITER, counter });
    expect(started()).toEqual([]);
    node.runFor(1_000);
    antiEntropy.gap({ partition: 0, actor: actorOf(3, 7), counter: 2 });
    node.runFor(1_000);
    expect(started()).toEqual([
      [0, 2, 6],
      [0, 3, 0],
    ]);
  });

  it("is the next one that has more, as soon as a catch-up is complete", () => {
    const { antiEntropy, node, started, tell } = deciding();
    tell(2, 1);
    tell(3, 5);
    node.write(0, ["k"]);
    started();
    antiEntropy.adopted(node.replica(), 2, true);
    expect(started()).toEqual([[0, 3, 5]]);
  });

  it("is not in another region while it is the turn of a neighbour to fetch from there", () => {
    const { antiEntropy, node, started, tell } = deciding([[2, 1, 4]]);
    node.replica().setDoubt(newDoubt("empty"));
    tell(4, 5);
    expect(started()).toEqual([]);
    node.dead.add(2);
    tell(4, 5);
    node.dead.clear();
    expect(started()).toEqual([[0, 4, 5]]);
    antiEntropy.layoutChanged([0]);
    tell(4, 5);
    expect(started()).toEqual([]);
  });

  it("is nobody for a partition that has left the node", () => {
    const { antiEntropy, node, started, tell } = deciding();
    tell(2, 0);
    antiEntropy.gap({ partition: 0, actor: WRITER, counter: 4 });
    node.place([[2, 3]]);
    node.runFor(1_000);
    expect(started()).toEqual([]);
  });
});

describe("a round", () => {
  it("looks at each partition once, a few in a turn, and then notes what is missing and who blocks", () => {
    const { advanced, antiEntropy, blockers, missing, node, tell } = deciding(alike(64, [1, 2, 3]));
    node.write(0, keysUpTo(2));
    tell(2, 5);
    tell(3, 9);
    tell(2, 4, { partition: 63 });
    antiEntropy.start();
    node.runFor(ROUND_MS * 0.6);
    expect([advanced.length > 0, advanced.length < 64, missing]).toEqual([true, true, []]);
    node.runFor(ROUND_MS * 1.5);
    expect(advanced).toEqual([...node.replicas.keys(), ...node.replicas.keys()]);
    expect([missing, blockers]).toEqual([
      [11, 11],
      [64, 64],
    ]);
  });

  it("tells the region while the node fills replicas, and only then", () => {
    const { antiEntropy, node, state } = deciding();
    antiEntropy.start();
    node.runFor(ROUND_MS * 1.5);
    expect(node.sent).toEqual([]);
    state.isFilling = true;
    node.runFor(ROUND_MS);
    expect(node.take("filling").map(({ to }) => to)).toEqual([2, 3]);
  });

  it("keeps its pace after a change of the layout, which peers hear of with the clocks of moving partitions that are held", () => {
    const { advanced, antiEntropy, node, told } = deciding();
    antiEntropy.start();
    const moves = [0, 1].map((partition) => ({
      partition,
      replicas: [3, 4],
      step: "copy" as const,
      since: 1,
    }));
    node.place(
      [
        [1, 2],
        [2, 3],
      ],
      { moves },
    );
    antiEntropy.layoutChanged([]);
    node.runFor(ROUND_MS * 2.5);
    expect([told, advanced]).toEqual([
      ["view", "partitions 0"],
      [0, 0],
    ]);
    antiEntropy.layoutChanged([]);
    antiEntropy.gap({ partition: 0, actor: WRITER, counter: 4 });
    antiEntropy.close();
    expect(node.host.armedTimers).toBe(0);
  });
});

describe("doubt", () => {
  it.each([
    ["error", undefined],
    ["info", newDoubt("regressed")],
  ])(
    "begins, with a line of level %s, for all replicas that have others when the store went back",
    (level, before) => {
      const { antiEntropy, node, told } = deciding([[1, 2], [1, 3], [1]]);
      node.replica(0).setDoubt({ ...newDoubt("empty"), settled: [2] });
      node.replica(1).setDoubt(before);
      antiEntropy.storeWentBack();
      expect([0, 1, 2].map((partition) => node.replica(partition).doubt)).toEqual([
        newDoubt("empty"),
        newDoubt("regressed"),
        undefined,
      ]);
      expect([node.logged.map((line) => line.level), node.counts, told]).toEqual([
        [level],
        { stores_regressed: 1 },
        ["all"],
      ]);
    },
  );

  it("begins for a replica that is distrusted, and for no other", () => {
    const { antiEntropy, node } = deciding([
      [1, 2],
      [1, 2],
      [2, 3],
    ]);
    for (const partition of [1, 2]) antiEntropy.distrust(partition);
    expect([node.replica(0).doubt, node.replica(1).doubt]).toEqual([undefined, newDoubt("regressed")]);
  });

  it("takes a peer for heard if the replica has all of its clock, or all of a catch-up from it", () => {
    const { antiEntropy, node, started, tell } = deciding();
    const replica = node.replica();
    replica.setDoubt(newDoubt("regressed"));
    tell(2, 0);
    tell(3, 5);
    tell(3, 5);
    expect(started()).toEqual([
      [0, 3, 5],
      [0, 3, 5],
    ]);
    antiEntropy.adopted(replica, 3, false);
    tell(4, 7, { isInDoubt: true });
    antiEntropy.adopted(replica, 4, true);
    expect(replica.doubt).toEqual({ cause: "regressed", settled: [2], hasCaughtUp: true });
    antiEntropy.adopted(replica, 3, true);
    expect(replica.doubt?.settled).toEqual([2, 3]);
  });

  it("ends the doubt of one of two replicas in the round after its votes are recalled", () => {
    const { antiEntropy, node, state, tell } = deciding(alike(1, [1, 2]));
    node.goBy({ isManaged: true });
    node.replica().setDoubt(newDoubt("empty"));
    state.hasForgotten = true;
    antiEntropy.start();
    tell(2, 0);
    node.runFor(5_000);
    expect(node.replica().doubt?.settled).toEqual([2]);
    state.hasForgotten = false;
    node.runFor(2_500);
    expect(node.replica().doubt).toBeUndefined();
  });

  it("takes nobody for heard while the node waits for a later layout, and asks again afterwards", () => {
    const { antiEntropy, node, started, tell } = deciding();
    const { fence, view } = node.environment;
    const replica = node.replica();
    replica.setDoubt(newDoubt("regressed"));
    fence.note(3, view.layout.version + 1);
    tell(2, 0);
    started();
    antiEntropy.adopted(replica, 2, true);
    expect([replica.doubt?.settled, started()]).toEqual([[], []]);
    fence.forget(3);
    expect(started()).toEqual([[0, 2, 0]]);
  });

  it.each(["a round", "an empty clock"])(
    "takes empty peers for heard only once the layout is known to be the cluster's, at %s",
    (when) => {
      const { antiEntropy, node, state, tell } = deciding(alike(3, [1, 2, 3]));
      const settled = () => [0, 1].map((partition) => node.replica(partition).doubt?.settled);
      state.isLayoutConfirmed = false;
      for (const partition of [0, 1]) {
        node.replica(partition).setDoubt(newDoubt("empty"));
        tell(2, 0, { partition, isInDoubt: true });
      }
      tell(3, 4, { isInDoubt: true });
      expect(settled()).toEqual([[], []]);
      tell(2, 0, { partition: 2 });
      if (when === "an empty clock") tell(2, 0, { isInDoubt: true });
      else {
        antiEntropy.start();
        node.runFor(ROUND_MS * 1.5);
      }
      expect(settled()).toEqual([[2], [2]]);
    },
  );

  it("takes empty peers for heard at the end of a copy, during which nobody was", () => {
    const { antiEntropy, node, tell } = deciding();
    const replica = node.replica();
    replica.setDoubt(newDoubt("empty"));
    replica.rows.isCopying = true;
    tell(3, 0, { isInDoubt: true });
    expect(replica.doubt?.settled).toEqual([]);
    replica.rows.isCopying = false;
    antiEntropy.adopted(replica, 2, true);
    expect(replica.doubt?.settled).toEqual([2, 3]);
  });

  it("of all replicas lets one fetch from the others in turn, and ends when it has what each has", () => {
    const { antiEntropy, node, started, tell, told } = deciding([[1, 2, 3]]);
    node.replica().setDoubt(newDoubt("regressed"));
    for (const peer of [2, 3]) tell(peer, peer, { isInDoubt: true });
    antiEntropy.refused(node.replica(), 2);
    expect(started().map(([, source]) => source)).toEqual([2, 2, 3]);
    node.write(0, keysUpTo(3));
    antiEntropy.fetch(0);
    node.settle();
    expect([node.replica().doubt, told, started()]).toEqual([undefined, ["partition 0"], []]);
  });
});

it("a neighbour that has nothing new does not keep a replica from fetching in another region", () => {
  const { antiEntropy, started, tell } = deciding();
  tell(2, 0);
  tell(4, 5);
  started();
  antiEntropy.fetch(0);
  expect(started()).toEqual([[0, 4, 5]]);
});

describe("a replica in doubt that finds no source", () => {
  it("does not fetch from a peer whose link has gone down", () => {
    const { antiEntropy, node, started, tell } = deciding();
    node.replica().setDoubt(newDoubt("regressed"));
    tell(2, 5, { isInDoubt: true });
    started();
    antiEntropy.peerDown(2);
    antiEntropy.fetch(0);
    expect(started()).toEqual([]);
  });

  it("does not take an empty peer for heard while the layout may not be the cluster's", () => {
    const { antiEntropy, node, state, tell } = deciding([[1, 2]]);
    state.isLayoutConfirmed = false;
    node.replica().setDoubt(newDoubt("regressed"));
    tell(2, 0, { isInDoubt: true });
    antiEntropy.fetch(0);
    node.settle();
    expect(node.replica().doubt).toEqual(newDoubt("regressed"));
  });

  it("does not count whom an earlier replica of the partition had heard", () => {
    const { antiEntropy, node, tell } = deciding([[1, 2, 3]]);
    node.write(0, ["k"]);
    node.replica().setDoubt(newDoubt("regressed"));
    tell(2, 1, { isInDoubt: true });
    antiEntropy.peerDown(2);
    antiEntropy.layoutChanged([0]);
    tell(3, 1, { isInDoubt: true });
    node.settle();
    expect(node.replica().doubt).toEqual(newDoubt("regressed"));
  });
});
