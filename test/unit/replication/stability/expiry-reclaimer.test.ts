/** Who removes expired rows, how fast, and what operators are told of those that wait. */
import { describe, expect, it, vi } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import type { ChangesBody } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { DeltaSender } from "../../../../src/replication/deltas/sender.js";
import { ExpiryReclaimer } from "../../../../src/replication/stability/expiry-reclaimer.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { expirationRange } from "../../../../src/storage/index.js";
import { rowKeyOf } from "../../replica/replica-fixture.js";
import { nextDelta, write } from "../next-delta.js";
import { ScriptedNode } from "../scripted-node.js";

/** The members are in line by their numbers. */
function reclaimerOf(self: number, partitions = 1) {
  const member = ScriptedNode.among({ eu: 3 }, { self, partitions });
  member.goBy({ replicaSets: Array.from({ length: partitions }, () => [1, 2, 3]) });
  const { environment } = member;
  const statements = new Statements();
  /** A peer says that it has so many dots of an actor that wrote nothing here. */
  const tell = (peer: number, dots = 0, partition = 0): void => {
    const clock = VersionVector.from(dots === 0 ? [] : [[actorOf(2, 1), dots]]);
    statements.set(peer, partition, { clock, isInDoubt: false, view: 0, orphans: undefined });
  };
  for (let partition = 0; partition < partitions; partition++)
    for (const peer of [1, 2, 3]) tell(peer, 0, partition);
  /** The peers acknowledge everything at once, unless the test says otherwise. */
  const peers = { areBehind: false };
  const reclaimer = new ExpiryReclaimer(environment, new DeltaSender(environment), statements, {
    get: (partition) => (peers.areBehind ? VersionVector.from([]) : member.replica(partition).clock),
  });
  let keys = 0;
  /** Writes rows that expire after some time. */
  const expiring = (inMs: number, rows = 1, partition = 0, bytes = 1): void => {
    const part = { expiresAtMs: Math.floor(environment.clock.wallMs()) + inMs, data: Buffer.alloc(bytes) };
    for (let row = 0; row < rows; row++) write(member.replica(partition), actorOf(3, 1), `k${keys++}`, part);
  };
  const removed = (): number => environment.counters.get("rows_reclaimed");
  /** Returns how many rows the next turn removes. */
  const nextTurn = (): number => {
    const before = removed();
    member.timeUntil(() => removed() > before, 2_000);
    member.runFor(50);
    return removed() - before;
  };
  reclaimer.start();
  return { expiring, member, nextTurn, peers, reclaimer, removed, statements, tell };
}

describe("an expired row", () => {
  it("is removed by the first replica, which sends the removal to the others", () => {
    const { expiring, member, removed } = reclaimerOf(1);
    expiring(1_000);
    expiring(60_000);
    member.runFor(900);
    expect(removed()).toBe(0);
    member.runFor(400);
    const delta = { rowKey: rowKeyOf("k0", DataType.register), payload: { isTombstone: true } };
    expect([removed(), member.takeAll()]).toMatchObject([1, [2, 3].map((to) => ({ to, delta }))]);
  });

  it.each([
    { self: 2, dead: [], afterSeconds: 30 },
    { self: 3, dead: [], afterSeconds: 60 },
    { self: 3, dead: [1], afterSeconds: 30 },
    { self: 3, dead: [1, 2], afterSeconds: 0 },
  ])("is removed half a minute later for each live replica that is ahead in line: %j", (row) => {
    const { expiring, member, removed } = reclaimerOf(row.self);
    for (const number of row.dead) member.dead.add(number);
    expiring(0);
    expiring(5_000);
    expect(Math.round(member.timeUntil(() => removed() > 0, 100_000) / 1_000)).toBe(row.afterSeconds);
    expect(removed()).toBe(1);
  });

  it.each<[string, (member: ScriptedNode, reclaimer: ExpiryReclaimer) => void]>([
    ["has ended", (_member, reclaimer) => reclaimer.close()],
    ["sees too few clocks", (member) => Object.assign(member, { seesEnoughClocks: false })],
    ["is in doubt", (member) => member.replica().setDoubt(newDoubt("regressed"))],
    [
      "has a disk that is behind",
      ({ environment }) => vi.spyOn(environment.commit, "isBehind", "get").mockReturnValue(true),
    ],
    [
      "gives the partition up while it looks for such rows",
      (member) => {
        const { expirations } = member.replica().rows;
        const due = expirations.due.bind(expirations);
        expirations.due = (...asked) => {
          member.replica().giveUp();
          member.replicas.clear();
          due(...asked);
        };
      },
    ],
    [
      "still copies the partition",
      (member) =>
        member.goBy({
          replicaSets: [[2, 3]],
          moves: [{ partition: 0, step: "copy", since: 1, replicas: [1, 2] }],
        }),
    ],
  ])("is left alone by a node that %s", (_name, hinder) => {
    const { expiring, member, reclaimer, removed } = reclaimerOf(1);
    expiring(0);
    hinder(member, reclaimer);
    member.runFor(3_000);
    expect(removed()).toBe(0);
  });

  it("is left alone until every live peer has told its clock", () => {
    const { expiring, member, removed, statements, tell } = reclaimerOf(1);
    statements.peerDown(2);
    expiring(0);
    member.runFor(3_000);
    expect(removed()).toBe(0);
    tell(2);
    member.timeUntil(() => removed() > 0, 500);
  });

  it.each(["has got them", "has lost that peer"])(
    "waits for the writes of a peer until the replica %s",
    (end) => {
      const { expiring, member, removed, statements, tell } = reclaimerOf(1);
      tell(2, 1);
      expiring(0);
      member.runFor(3_000);
      expect(removed()).toBe(0);
      if (end === "has got them") {
        write(member.replica(), actorOf(2, 1), "other");
        tell(2, 2);
      } else {
        statements.peerDown(2);
        member.runFor(3_000);
        expect(removed()).toBe(0);
        member.dead.add(2);
      }
      member.timeUntil(() => removed() > 0, 500);
    },
  );

  it("waits for the writes of the live peers while another one is away", () => {
    const { expiring, member, removed, tell } = reclaimerOf(1);
    member.dead.add(3);
    tell(2, 1);
    expiring(0);
    member.runFor(15_000);
    expect(removed()).toBe(0);
  });

  it("is left alone for a while after the node was cut off, because the links to other replicas may still come", () => {
    const { expiring, member, removed, statements } = reclaimerOf(1);
    member.dead.add(2);
    statements.peerDown(2);
    member.seesEnoughClocks = false;
    expiring(0);
    member.runFor(1_000);
    member.seesEnoughClocks = true;
    expect(Math.round(member.timeUntil(() => removed() > 0, 20_000) / 1_000)).toBe(10);
  });

  it("is left alone for a while after the machine was suspended, because what the peers have told is old", () => {
    const { expiring, member, removed } = reclaimerOf(1);
    expiring(60_000);
    member.runFor(1_000);
    member.host.clock.step(120_000);
    expect(Math.round(member.timeUntil(() => removed() > 0, 20_000) / 1_000)).toBe(4);
  });

  it("waits for this node while its replica is behind", () => {
    const { expiring, member, reclaimer, tell } = reclaimerOf(1);
    tell(2, 1);
    expiring(0);
    member.runFor(15_000);
    expect(reclaimer.backlog.blockers).toMatchObject([{ member: 1 }]);
  });

  it("is left alone if the clocks get out of sight while the disk is searched", () => {
    const { expiring, member, removed } = reclaimerOf(1);
    const search = vi.spyOn(member.replica().rows.expirations, "due");
    expiring(0);
    member.timeUntil(() => search.mock.calls.length > 0, 1_000);
    member.seesEnoughClocks = false;
    member.runFor(1_000);
    expect(removed()).toBe(0);
  });
});

describe("an expired counter", () => {
  function withCounters(count: number) {
    const scene = reclaimerOf(1);
    const { member } = scene;
    const part = { expiresAtMs: Math.floor(member.environment.clock.wallMs()), data: Buffer.alloc(1) };
    for (let at = 0; at < count; at++) {
      const delta = nextDelta(member.replica(), actorOf(3, 1), `c${at}`, part);
      member.replica().apply({ ...delta, rowKey: rowKeyOf(`c${at}`, DataType.counter) });
    }
    /** By peer, the dots with which it answers a survey. */
    const dots = new Map([
      [2, 0],
      [3, 0],
    ]);
    member.environment.timers.every(10, () => {
      for (const { id, to } of member.take("changes-request")) {
        const count = dots.get(to);
        const clock = VersionVector.from(count ? [[actorOf(2, 1), count]] : []);
        const body = { kind: "changes", clock, isMore: false } as ChangesBody;
        if (count !== undefined) member.environment.calls.reply(to, { type: "changes-reply", id, body });
      }
    });
    return { ...scene, dots };
  }

  it("stays until a peer is back, holds up no other row, and is not searched again and again", () => {
    const { expiring, member, reclaimer, removed } = withCounters(250);
    member.dead.add(2);
    expiring(1_000);
    member.runFor(15_000);
    const due = vi.spyOn(member.replica().rows.expirations, "due");
    member.runFor(5_000);
    expect([removed(), due.mock.calls.length, reclaimer.lagMs]).toEqual([1, 0, 0]);
    expect([reclaimer.backlog.rows, reclaimer.backlog.blockers]).toMatchObject([250, [{ member: 2 }]]);
    member.dead.delete(2);
    member.timeUntil(() => removed() === 251, 1_000);
  });

  it("stays while a peer that counts as alive does not answer", () => {
    const { dots, member, removed } = withCounters(1);
    dots.delete(2);
    member.runFor(15_000);
    expect(removed()).toBe(0);
    dots.set(2, 0);
    member.timeUntil(() => removed() === 1, 4_000);
  });

  it.each(["the replica has got them, though not later ones", "the peer has lost them"])(
    "waits for writes of which only a survey tells, until %s",
    (end) => {
      const { dots, member, removed } = withCounters(1);
      for (const count of [1, 2]) {
        dots.set(2, count);
        member.runFor(5_000);
      }
      expect(removed()).toBe(0);
      if (end === "the peer has lost them") dots.set(2, 0);
      else write(member.replica(), actorOf(2, 1), "other");
      member.timeUntil(() => removed() === 1, 2_000);
    },
  );

  it("stays if a peer goes before the replica has got its writes", () => {
    const { dots, member, removed, statements, tell } = withCounters(1);
    dots.set(2, 1);
    tell(2, 1);
    member.runFor(1_000);
    statements.peerDown(2);
    member.dead.add(2);
    member.runFor(15_000);
    expect(removed()).toBe(0);
  });
});

describe("the removal of expired rows", () => {
  it("counts and sends nothing for an entry of the index that has no row", () => {
    const { member, removed } = reclaimerOf(1);
    const { expirations } = member.replica().rows;
    expirations.replace(rowKeyOf("gone"), 0, 5);
    member.runFor(1_000);
    expect([removed(), member.takeAll(), expirations.soonestMs]).toEqual([0, [], Number.POSITIVE_INFINITY]);
  });

  it("does not search the disk before a row is this node's to remove", () => {
    const { expiring, member } = reclaimerOf(2);
    member.runFor(500);
    expiring(1_000);
    const search = vi.spyOn(member.replica().rows.expirations, "due");
    member.runFor(10_000);
    expect(search).not.toHaveBeenCalled();
  });

  it("begins no turn while the search of the last one goes on", () => {
    const { expiring, member } = reclaimerOf(1);
    expiring(0);
    const search = vi.spyOn(member.replica().rows.expirations, "due").mockImplementation(() => undefined);
    member.runFor(1_000);
    expect(search).toHaveBeenCalledTimes(1);
  });

  it("gets faster while rows are left, and begins slowly again afterwards", () => {
    const { expiring, member, nextTurn, removed } = reclaimerOf(1);
    expiring(500, 350);
    const first = nextTurn();
    expect(nextTurn()).toBe(2 * first);
    member.runFor(500);
    expect(removed()).toBe(350);
    expiring(500, first + 1);
    expect(nextTurn()).toBe(first);
  });

  it("gets no faster while its peers have not acknowledged its removals, unless new rows outrun it", () => {
    const { expiring, nextTurn, peers } = reclaimerOf(1);
    peers.areBehind = true;
    expiring(500, 600);
    const first = nextTurn();
    expect([nextTurn(), nextTurn()]).toEqual([first, first]);
    expiring(60_000, 4 * first);
    expect(nextTurn()).toBe(2 * first);
  });

  it("keeps up with all new rows of the partitions in which it is first, though its peers are behind", () => {
    const { expiring, member, peers, removed } = reclaimerOf(1);
    peers.areBehind = true;
    for (let turn = 0; turn < 40; turn++) {
      expiring(0, 180);
      member.runFor(100);
    }
    expect(40 * 180 - removed()).toBeLessThan(5 * 180);
  });

  it("gets no faster for new rows of a partition in which none is due", () => {
    const { expiring, nextTurn, peers } = reclaimerOf(1, 2);
    peers.areBehind = true;
    expiring(500, 300);
    const first = nextTurn();
    expiring(60_000, 4 * first, 1);
    expect(nextTurn()).toBe(first);
  });

  it("takes few rows in a turn if they are large", () => {
    const { expiring, member, nextTurn, removed } = reclaimerOf(1);
    expiring(1_000, 7, 0, 2 ** 20);
    expect(nextTurn()).toBeLessThan(7);
    member.runFor(2_000);
    expect(removed()).toBe(7);
  });

  it("lets no partition keep the others waiting", () => {
    const { expiring, member, nextTurn } = reclaimerOf(1, 2);
    for (const partition of [0, 1]) expiring(500, 310, partition);
    const partitions = [1, 2].map(() => {
      nextTurn();
      return [...new Set(member.take("delta").map(({ delta }) => delta.partition))];
    });
    expect(partitions.toSorted()).toEqual([[0], [1]]);
  });

  it("goes through all partitions in one turn if they have few rows", () => {
    const { expiring, nextTurn } = reclaimerOf(1, 2);
    expiring(550, 3, 0);
    expiring(550, 4, 1);
    expect(nextTurn()).toBe(7);
  });
});

describe("the lag of the removal", () => {
  it("is zero before the disk was searched, and while no row has expired", () => {
    const { expiring, member, reclaimer } = reclaimerOf(1);
    expect(reclaimer.lagMs).toBe(0);
    expiring(60_000);
    member.runFor(1_000);
    expect(reclaimer.lagMs).toBe(0);
  });

  it("is the time for which the oldest row has been this node's to remove", () => {
    const { expiring, member, reclaimer } = reclaimerOf(2, 2);
    member.runFor(500);
    member.seesEnoughClocks = false;
    expiring(1_000, 1, 0);
    expiring(4_000, 1, 1);
    member.runFor(20_000);
    expect(reclaimer.lagMs).toBe(0);
    member.runFor(20_000);
    expect(reclaimer.lagMs).toBeCloseTo(9_000, -1);
  });

  it.each<[string, (member: ScriptedNode) => void]>([
    ["is being filled", (member) => member.replica().setDoubt(newDoubt("empty"))],
    [
      "is still moving to this node",
      (member) =>
        member.goBy({
          replicaSets: [[2, 3]],
          moves: [{ partition: 0, step: "copy", since: 1, replicas: [1, 2] }],
        }),
    ],
  ])("leaves out a replica that %s", (_name, hinder) => {
    const { expiring, member, reclaimer } = reclaimerOf(1);
    hinder(member);
    expiring(1_000);
    member.runFor(60_000);
    expect(reclaimer.lagMs).toBe(0);
  });
});

describe("the backlog", () => {
  it.each<[string, number, (member: ScriptedNode) => void, number[]]>([
    ["the first in line", 3, () => undefined, [1]],
    ["the first in line that is alive", 3, ({ dead }) => dead.add(1), [2]],
    ["this node, if its clock is wrong", 2, (member) => Object.assign(member, { clockDrift: "ahead" }), [2]],
    ["this node, if it is in doubt", 1, (member) => member.replica().setDoubt(newDoubt("regressed")), [1]],
    [
      "those who are away, if too few clocks are in sight",
      1,
      (member) => Object.assign(member, { seesEnoughClocks: false }).dead.add(2).add(3),
      [2, 3],
    ],
    [
      "nobody, if this node is about to remove the rows",
      1,
      ({ environment }) => vi.spyOn(environment.commit, "isBehind", "get").mockReturnValue(true),
      [],
    ],
  ])("waits for %s", (_name, self, hinder, members) => {
    const { expiring, member, reclaimer } = reclaimerOf(self);
    member.runFor(500);
    hinder(member);
    expiring(0, 3);
    expiring(60_000);
    member.runFor(10_000);
    expect(reclaimer.backlog.rows).toBe(3);
    expect(reclaimer.backlog.blockers).toMatchObject(
      members.map((number) => ({ member: number, partitions: 1 })),
    );
  });

  it("blames nobody for rows that have just expired, and is empty once they are removed", () => {
    const { expiring, member, reclaimer } = reclaimerOf(2, 2);
    member.runFor(500);
    expiring(0, 2, 0);
    expiring(0, 3, 1);
    member.runFor(3_000);
    const { backlog } = reclaimer;
    expect([backlog.rows, backlog.blockers]).toEqual([5, []]);
    member.runFor(10_000);
    expect(backlog.blockers).toMatchObject([{ member: 1, partitions: 2 }]);
    member.runFor(25_000);
    expect([backlog.rows, backlog.blockers]).toEqual([0, []]);
  });

  it("blames nobody for a partition without expired rows that was not searched yet", () => {
    const { member, reclaimer } = reclaimerOf(1);
    member.clockDrift = "ahead";
    member.runFor(10_000);
    expect([reclaimer.backlog.rows, reclaimer.backlog.blockers]).toEqual([0, []]);
  });

  it("searches a replica that may remove nothing once, and not in every round", () => {
    const { expiring, member, reclaimer } = reclaimerOf(1, 2);
    member.clockDrift = "ahead";
    expiring(0, 3, 1);
    const scans = vi.spyOn(member.environment.commit, "scanKeys");
    member.runFor(10_000);
    expect(scans.mock.calls.filter(([{ from }]) => from === expirationRange(0).from)).toHaveLength(1);
    expect(reclaimer.backlog.rows).toBe(3);
  });

  it("is counted now and then, once at a time, and only where rows have expired", () => {
    const { expiring, member } = reclaimerOf(2);
    member.runFor(500);
    const count = vi.spyOn(member.replica().rows.expirations, "count");
    expiring(5_000);
    member.runFor(4_900);
    expect(count).not.toHaveBeenCalled();
    member.runFor(10_000);
    expect(count.mock.calls.length).toBeLessThanOrEqual(10);
    count.mockClear().mockImplementation(() => undefined);
    member.runFor(10_000);
    expect(count).toHaveBeenCalledTimes(1);
  });
});

it("a partition whose replica is not open yet does not keep expired rows in the others", () => {
  const { expiring, member, reclaimer, removed } = reclaimerOf(1, 2);
  member.replicas.delete(0);
  expiring(0, 1, 1);
  member.runFor(500);
  expect([removed(), reclaimer.lagMs]).toEqual([1, 0]);
});
