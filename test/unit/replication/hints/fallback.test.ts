/** How a fallback hands home what it keeps for others. */
import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { type Delta, encodeRowKey, type RepairOutcome } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { Fallback } from "../../../../src/replication/hints/fallback.js";
import { FallbackCopies } from "../../../../src/replication/hints/fallback-copies.js";
import type { ClockGossip } from "../../../../src/replication/stability/clock-gossip.js";
import type { Views } from "../../../../src/replication/stability/views.js";
import { putOf } from "../../../../src/simulator/index.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { clockAt, deltaOf, keysUpTo, rowOf, ScriptedNode } from "../scripted-node.js";

const LEVEL = { isSloppy: true, consistency: { level: "LOCAL_QUORUM" } } as const;
const ROOM = { isLow: false };
const NOTHING_STORED = { peers: new Map(), catchUps: new Map(), logAges: new Map() };

/** One of three replicas takes writes while the others are away. The fallback keeps copies for both. */
function withCopies(keys: readonly string[]) {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const [first = 0, second = 0, home = 0] = lab.view.replicaSet(0);
  const [fallback = 0] = lab.view.fallbacksIn(0, "eu");
  lab.loses = (_message, _from, to) => lab.dead.has(to);
  for (const member of [second, home]) lab.dead.add(member);
  for (const key of keys)
    expect(lab.execute(first, putOf(key, "v"), LEVEL)).toMatchObject({ fallbackAcks: 1 });
  lab.runFor(100);
  const { environment, replicator, sent } = lab.node(fallback);
  const delivered = (): number => environment.counters.get("fallback_delivered");
  return { delivered, fallback, first, lab, replicas: [second, home], replicator, sent };
}

it("sends a copy a few times, and not for ever, over a line that needs longer than it waits at first", () => {
  const { delivered, lab, replicator, sent } = withCopies(["k"]);
  const sentHome = (): number => sent.filter(({ message }) => message.type === "repair-request").length;
  lab.wayMs = (message) => (message.type === "repair-reply" ? 25_000 : 5);
  lab.dead.clear();
  replicator.start(NOTHING_STORED);
  lab.world.time.runUntil(() => delivered() > 0, 300_000);
  expect(delivered()).toBeGreaterThan(0);
  expect(sentHome()).toBeLessThan(10);
  replicator.close();
});

it("takes no copy while its disk is nearly full, and the next fallback does", () => {
  const lab = new Lab({ eu: 5 }, 1, 3);
  const [first = 0, ...away] = lab.view.replicaSet(0);
  const fallbacks = lab.view.fallbacksIn(0, "eu").map((member) => lab.node(member));
  lab.loses = (_message, _from, to) => lab.dead.has(to);
  for (const member of away) lab.dead.add(member);
  fallbacks[0]?.replicator.setDiskLow(true);
  expect(lab.execute(first, putOf("k", "v"), LEVEL)).toMatchObject({ kind: "written" });
  lab.runFor(100);
  expect(fallbacks.map(({ replicator }) => replicator.copies.fill.size > 0)).toEqual([false, true]);
});

it("goes on with other copies while their home puts off the oldest, and sends those in the end", () => {
  const keys = Array.from({ length: 12 }, (_, at) => `k${at}`);
  const { delivered, first, lab, replicas, replicator } = withCopies(keys);
  const { actor } = lab.node(first).environment;
  for (const member of replicas)
    lab.node(member).replica.rows.sync = syncThroughAllRows(VersionVector.from([[actor, 9]]));
  lab.dead.clear();
  replicator.start(NOTHING_STORED);
  lab.runFor(10_000);
  expect(delivered()).toBe(3);
  for (const member of replicas) lab.node(member).replica.rows.sync = undefined;
  lab.runFor(10_000);
  expect(delivered()).toBe(12);
  replicator.close();
});

it("keeps the copies for itself where all replicas were given up, and it is the only one that is left", () => {
  const keys = Array.from({ length: 500 }, (_, at) => `k${at}`);
  const { delivered, fallback, lab, replicator } = withCopies(keys);
  vi.spyOn(lab.view, "replicaSet").mockReturnValue([fallback]);
  vi.spyOn(lab.view, "isVoter").mockImplementation((_partition, member) => member === fallback);
  replicator.start(NOTHING_STORED);
  lab.runFor(10_000);
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k499"));
  expect(lab.node(fallback).replica.rows.readPending(rowKey).live).toHaveLength(1);
  expect(delivered()).toBe(500);
  replicator.close();
});

const HOME = 3;

/** Node 1 holds no replica. Member 2 writes, and asks it to keep copies for member 3, which is down. */
function standingIn(keys: readonly string[], regions = ["eu", "eu", "eu", "eu"]) {
  const node = new ScriptedNode([[2, HOME, 4]], { regions });
  const { calls, commit } = node.environment;
  const copies = new FallbackCopies(commit, 2 ** 20, []);
  /** The partitions that the view names, each time that peers are told of it. */
  const told: number[][] = [];
  const state = { named: [] as number[], isPast: false };
  const views: Pick<Views, "isPast" | "setPartitionsHeldForOthers"> = {
    isPast: () => state.isPast,
    setPartitionsHeldForOthers: (partitions) => {
      const before = state.named;
      state.named = [...partitions];
      return before.length !== state.named.length;
    },
  };
  const gossip: Pick<ClockGossip, "viewChanged"> = { viewChanged: () => void told.push(state.named) };
  const fallback = new Fallback(node.environment, views as Views, gossip as ClockGossip, copies, ROOM);
  const hold = (delta: Delta): void =>
    fallback.take(2, { type: "hold-request", id: delta.counter, home: HOME, delta });
  node.dead.add(HOME);
  for (const [at, key] of keys.entries()) hold(deltaOf(0, key, at + 1));
  fallback.start();
  return {
    ...{ copies, fallback, hold, node, state, told },
    comeBack: (): void => {
      node.settle();
      node.dead.delete(HOME);
      fallback.peerUp(HOME);
    },
    /** Answers the copies that are under way, and returns where they went. */
    answer: (outcome: RepairOutcome) =>
      node.take("repair-request").map(({ id, to: peer, rowKey }) => {
        calls.reply(peer, { type: "repair-reply", id, outcome });
        return [peer, rowKey];
      }),
    damageFirst: (): void => {
      for (const key of [...copies.keysFor(HOME)].slice(0, 1)) commit.put(key, Buffer.from("no record"));
    },
  };
}

function droppedAs(why: string) {
  return [{ level: "error", fields: { peer: HOME, partition: 0 }, message: expect.stringContaining(why) }];
}

describe("a copy that a fallback takes", () => {
  it("is named in its view at once, and acknowledged when it is durable", () => {
    const { node, told } = standingIn(["a", "b"]);
    expect([told, node.sent]).toEqual([[[0]], []]);
    node.settle();
    expect(node.take("hold-reply")).toEqual(
      [1, 2].map((id) => ({ type: "hold-reply", id, isHeld: true, to: 2 })),
    );
    expect(node.counts).toEqual({ fallback_held: 2 });
  });

  it("is refused if it is of a past incarnation, or if the fallback is leaving", () => {
    const { hold, node, state, told } = standingIn([]);
    state.isPast = true;
    hold(deltaOf(0, "a", 1));
    state.isPast = false;
    node.place([[2, HOME, 4]], { leaving: [1] });
    hold(deltaOf(0, "a", 2));
    expect(node.take("hold-reply").map(({ isHeld }) => isHeld)).toEqual([false, false]);
    expect([node.counts, told]).toEqual([{ fallback_refused: 2 }, []]);
  });

  it("stays while its home is down, goes there when that returns, and then leaves the view", () => {
    const { answer, comeBack, node, told } = standingIn(["a"]);
    node.runFor(5_000);
    expect([answer("done"), told]).toEqual([[], [[0]]]);
    comeBack();
    expect(answer("done")).toEqual([[HOME, rowOf("a")]]);
    node.runFor(10_000);
    expect([answer("done"), told]).toEqual([[], [[0], []]]);
    expect(node.counts).toEqual({ fallback_held: 1, fallback_delivered: 1 });
  });

  it("waits behind a few older ones, and follows as soon as those are answered", () => {
    const keys = keysUpTo(30);
    const { answer, comeBack, copies } = standingIn(keys);
    comeBack();
    const handed = answer("done");
    expect(handed.length).toBeLessThan(keys.length);
    for (const _ of keys) handed.push(...answer("done"));
    expect(handed).toEqual(keys.map((key) => [HOME, rowOf(key)]));
    expect(copies.homes).toEqual([]);
  });

  it("is dropped with an error in the log if its home does not want it", () => {
    const { answer, comeBack, copies, node } = standingIn(["a"]);
    comeBack();
    answer("unwanted");
    expect([copies.homes, node.counts]).toEqual([[], { fallback_held: 1, fallback_dropped: 1 }]);
    expect(node.logged).toEqual(droppedAs("not wanted"));
  });

  it("is dropped with an error in the log if it is damaged, and the next one goes home", () => {
    const { answer, comeBack, copies, damageFirst, node } = standingIn(["a", "b"]);
    damageFirst();
    comeBack();
    expect(answer("done")).toEqual([[HOME, rowOf("b")]]);
    expect([copies.homes, node.logged]).toEqual([[], droppedAs("damaged")]);
    expect(node.counts).toEqual({ fallback_held: 2, fallback_dropped: 1, fallback_delivered: 1 });
  });

  it("is kept for the next round if the link does not take it, and no other one is tried meanwhile", () => {
    const { answer, comeBack, node } = standingIn(["a", "b"]);
    const send = vi.spyOn(node.environment.links, "send");
    node.unlinked.add(HOME);
    comeBack();
    expect(send).toHaveBeenCalledTimes(1);
    node.unlinked.clear();
    node.runFor(2_000);
    expect(answer("done")).toHaveLength(2);
  });

  it("is sent again after a while without an answer, and as soon as before once the home has answered", () => {
    const { answer, comeBack, hold, node } = standingIn(["a"]);
    const untilAgainMs = (): number => {
      node.take("repair-request");
      const beginMs = node.world.time.nowMs;
      node.world.time.runUntil(
        () => node.sent.some(({ message }) => message.type === "repair-request"),
        600_000,
      );
      return node.world.time.nowMs - beginMs;
    };
    comeBack();
    const [firstMs, secondMs] = [untilAgainMs(), untilAgainMs()];
    expect(firstMs).toBeGreaterThan(5_000);
    expect(secondMs).toBeGreaterThan(firstMs * 1.5);
    expect(node.environment.calls.inFlight).toBe(1);
    answer("done");
    hold(deltaOf(0, "b", 2));
    comeBack();
    expect(untilAgainMs()).toBeLessThan(secondMs);
  });

  it("goes to the first other replica that is alive if its home has given up the partition", () => {
    const { answer, node } = standingIn(["a"]);
    node.place([[2, 4]]);
    node.dead.add(2);
    node.runFor(2_100);
    expect(answer("done")).toEqual([[4, rowOf("a")]]);
  });

  it("stays in the region of the fallback then, if a replica there is alive", () => {
    const { answer, node } = standingIn(["a"], ["us", "eu", "us", "us"]);
    node.place([[2, 4]]);
    node.runFor(2_100);
    expect(answer("done")).toEqual([[4, rowOf("a")]]);
  });

  it("is joined into the only replica, which is the fallback's own, once no full sync has to bring its row", () => {
    const { copies, damageFirst, node } = standingIn(["a", "b", "c"]);
    damageFirst();
    node.place([[1]]);
    node.replica().rows.sync = syncThroughAllRows(clockAt(2));
    node.runFor(2_100);
    expect([node.present(0, ["a", "b", "c"]), copies.countFor(HOME)]).toEqual([["c"], 1]);
    node.replica().rows.sync = undefined;
    node.runFor(2_000);
    expect([node.present(0, ["a", "b", "c"]), copies.countFor(HOME)]).toEqual([["b", "c"], 0]);
    expect(node.logged).toEqual(droppedAs("damaged"));
  });

  it("goes nowhere after the node has ended", () => {
    const { answer, fallback, node } = standingIn(["a"]);
    fallback.close();
    node.dead.clear();
    node.runFor(10_000);
    expect(answer("done")).toEqual([]);
  });
});

it("a fallback that starts with copies on its disk names their partitions in its view from the beginning", () => {
  const { copies, node } = standingIn(["a"]);
  const named: number[][] = [];
  const views: Pick<Views, "setPartitionsHeldForOthers"> = {
    setPartitionsHeldForOthers: (partitions) => named.push([...partitions]) > 0,
  };
  new Fallback(node.environment, views as Views, {} as ClockGossip, copies, ROOM);
  expect(named).toEqual([[0]]);
});

it("a fallback that has become one of several replicas still sends its copies home", () => {
  const { answer, comeBack, node } = standingIn(["a"]);
  node.place([[1, 2, HOME]]);
  comeBack();
  expect(answer("done")).toEqual([[HOME, rowOf("a")]]);
});

it("a fallback that has become the only replica joins very many copies in several batches", () => {
  const { comeBack, copies, node } = standingIn(keysUpTo(300));
  node.place([[1]]);
  comeBack();
  expect(copies.countFor(HOME)).toBeGreaterThan(0);
  node.runFor(500);
  expect(copies.countFor(HOME)).toBe(0);
});
