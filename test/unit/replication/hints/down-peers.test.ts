/** What a node keeps for a peer that is down, for how long, and what it reports of that. */
import { describe, expect, it } from "vitest";
import { PeerClocks } from "../../../../src/replication/deltas/acks.js";
import { DownPeers } from "../../../../src/replication/hints/down-peers.js";
import {
  type Absence,
  openPeer,
  type PeerRecord,
  peerKey,
} from "../../../../src/replication/hints/peer-record.js";
import { clockAt, keysUpTo, ScriptedNode, WRITER } from "../scripted-node.js";

const WINDOW_MS = 60_000;
const BOTH = [1, 2, 3];
const NO_HINTS = {
  ...{ created: 0, delivered: 0, expired: 0, dropped: 0, pending: 0 },
  ...{ oldestAgeMs: 0, ratePerSecond: 0, estimatedMs: 0, isFullSyncDue: false },
};

/** Node 1 shares two partitions with members 2 and 3, and none with member 4. It has not started yet. */
function unstarted(budgetEntries = 1e6) {
  const node = new ScriptedNode([BOTH, BOTH]);
  const peerClocks = new PeerClocks();
  const settings = {
    maxHintWindowMs: WINDOW_MS,
    get hintBudgetBytes() {
      return budgetEntries * node.replica().log.entryBytes;
    },
  };
  const peers = new DownPeers(node.environment, peerClocks, { get: () => undefined }, settings);
  return {
    node,
    peerClocks,
    peers,
    lose: (member: number): void => {
      node.dead.add(member);
      peers.peerDown(member);
    },
    holds: (member: number, counter: number, partition = 0): void =>
      peerClocks.set(partition, member, clockAt(counter)),
    hints: (member = 2) => peers.report(() => 0).find(({ nodeId }) => nodeId === `eu-${member}`),
    stored: (member = 2) => {
      const bytes = node.environment.commit.readPending(peerKey(member));
      if (bytes === undefined) return undefined;
      const { absence, clocks } = openPeer(member, bytes);
      return { absence, counters: [...clocks.values()].map((clock) => clock.get(WRITER)) };
    },
    wallMs: (): number => node.environment.clock.wallMs(),
  };
}

function started(budgetEntries?: number) {
  const scene = unstarted(budgetEntries);
  scene.peers.start(new Map());
  return scene;
}

/** Member 2 had three of ten writes when it was lost. */
function withSevenHints() {
  const scene = started();
  scene.node.write(0, keysUpTo(10));
  scene.holds(2, 3);
  scene.lose(2);
  return scene;
}

function recordOf(absence: Absence | undefined, counter: number): ReadonlyMap<number, PeerRecord> {
  return new Map([[2, { absence, clocks: new Map([[0, clockAt(counter)]]) }]]);
}

describe("a peer that is down", () => {
  it("is the only one with hints in the report, which names all other members", () => {
    const { node, peers } = withSevenHints();
    node.runFor(3_000);
    node.write(1, keysUpTo(2));
    expect(peers.report(() => 0)).toMatchObject([
      { ...NO_HINTS, nodeId: "eu-2", created: 9, pending: 9, oldestAgeMs: expect.closeTo(3_050, -1) },
      { ...NO_HINTS, nodeId: "eu-3" },
      { ...NO_HINTS, nodeId: "eu-4" },
    ]);
    expect(node.counts).toEqual({ hints_created: 9 });
    expect(node.logged).toEqual([
      { level: "info", fields: { peer: 2 }, message: "a peer is down; hints are kept for it" },
    ]);
  });

  it("has its hints counted and its loss stored at once", () => {
    const { node, stored, wallMs } = withSevenHints();
    expect(node.counts).toEqual({ hints_created: 7 });
    expect(stored()).toEqual({ absence: { sinceMs: wallMs(), isCut: false }, counters: [3, 0] });
  });

  it("gets no hints for writes that the log has no more", () => {
    const { hints, lose, node } = started();
    node.write(0, keysUpTo(10));
    node.replica().raiseFloor(WRITER, 6);
    lose(2);
    expect(hints()).toMatchObject({ created: 4, pending: 4, delivered: 0 });
  });

  it("is not followed if it shares no partition with the node", () => {
    const { hints, lose, node, stored } = started();
    lose(4);
    node.runFor(20_000);
    expect([hints(4), stored(4), node.logged]).toMatchObject([
      { ...NO_HINTS, nodeId: "eu-4" },
      undefined,
      [],
    ]);
  });

  it("is not followed before the node has started, nor after it has ended", () => {
    const { lose, node, peers, stored } = unstarted();
    lose(2);
    peers.start(new Map());
    peers.close();
    lose(3);
    node.settle();
    expect([stored(2), stored(3), node.host.armedTimers]).toEqual([undefined, undefined, 0]);
  });

  it("counts as lost soon if it was seen, and only after the links had their time if it never was", () => {
    const { node } = started();
    const lost = () => node.logged.map(({ fields }) => fields);
    node.dead.add(3);
    node.runFor(2_500);
    node.dead.add(2);
    node.runFor(2_000);
    expect(lost()).toEqual([{ peer: 2 }]);
    node.runFor(20_000);
    expect(lost()).toEqual([{ peer: 2 }, { peer: 3 }]);
  });
});

describe("a peer that returns", () => {
  it("is reported with the rate at which it takes its hints, and with the time that the rest needs", () => {
    const { hints, holds, lose, node } = started();
    node.write(0, keysUpTo(60));
    lose(2);
    node.dead.clear();
    for (let second = 1; second <= 20; second++) {
      holds(2, second * 2);
      node.runFor(1_000);
    }
    expect(hints()).toMatchObject({
      created: 60,
      delivered: 40,
      pending: 20,
      ratePerSecond: expect.closeTo(2, 1),
    });
    expect(hints()?.estimatedMs).toBeCloseTo(10_000, -3);
    lose(2);
    node.runFor(1_000);
    expect(hints()).toMatchObject({ pending: 20, ratePerSecond: 0, estimatedMs: 0 });
  });

  it("is away no longer once it has what the node held at its return, whatever was written since", () => {
    const { hints, holds, node, stored } = withSevenHints();
    node.dead.clear();
    node.runFor(1_000);
    node.write(0, keysUpTo(5));
    holds(2, 9);
    node.runFor(1_000);
    expect([hints()?.pending, stored()?.absence?.isCut]).toEqual([1, false]);
    holds(2, 10);
    node.runFor(1_000);
    expect(hints()).toMatchObject({ ...NO_HINTS, nodeId: "eu-2", created: 7, delivered: 7 });
    expect(stored()).toEqual({ absence: undefined, counters: [10, 0] });
    expect(node.counts).toEqual({ hints_created: 7, hints_delivered: 7 });
    expect(node.logged.slice(1)).toEqual([
      {
        level: "info",
        fields: { peer: 2, hints: 7, dropped: 0 },
        message: "hints for a peer that was down are no longer needed",
      },
    ]);
  });

  it.each([
    ["its link goes down", true],
    ["it falls silent", false],
  ])("keeps the time of its first loss and gets further hints when %s again", (_how, isTold) => {
    const { hints, holds, lose, node, stored, wallMs } = withSevenHints();
    const sinceMs = wallMs();
    node.dead.clear();
    node.runFor(2_000);
    holds(2, 5);
    if (isTold) lose(2);
    else {
      node.dead.add(2);
      node.runFor(1_000);
    }
    node.write(0, keysUpTo(4));
    expect(hints()).toMatchObject({ created: 11, delivered: 2, pending: 9 });
    expect(stored()).toEqual({ absence: { sinceMs, isCut: false }, counters: [isTold ? 5 : 3, 0] });
  });

  it("with an empty store has the hints dropped of those partitions that it had held", () => {
    const { hints, holds, node } = withSevenHints();
    node.write(1, keysUpTo(2));
    holds(2, 0);
    expect(hints()).toMatchObject({ created: 9, dropped: 7, pending: 2 });
    node.write(0, keysUpTo(1));
    expect(hints()).toMatchObject({ created: 10, dropped: 7, pending: 3 });
  });

  it("keeps its hints if this node has forgotten its clock, and gets hints for what it had acknowledged of that partition", () => {
    const { hints, holds, node, peerClocks, peers, stored } = withSevenHints();
    node.write(1, keysUpTo(4));
    holds(2, 2, 1);
    node.replica().raiseFloor(WRITER, 1);
    expect(hints()).toMatchObject({ created: 11, delivered: 2, pending: 9 });
    peerClocks.forget(0, 2);
    peers.clocksForgotten(2);
    expect(hints()).toMatchObject({ created: 13, delivered: 2, dropped: 0, pending: 11 });
    expect(stored()?.counters).toEqual([0, 2]);
  });

  it("gets no hints for a forgotten clock once its hints have expired", () => {
    const { hints, node, peerClocks, peers } = withSevenHints();
    node.runFor(2 * WINDOW_MS);
    peerClocks.forget(0, 2);
    peers.clocksForgotten(2);
    expect(hints()).toMatchObject({ created: 7, expired: 7, pending: 0 });
  });

  it("has the hints of all its absences summed up", () => {
    const { hints, holds, lose, node } = withSevenHints();
    for (const counter of [10, 12]) {
      node.dead.clear();
      holds(2, counter);
      node.runFor(1_000);
      lose(2);
      node.write(0, keysUpTo(2));
      node.runFor(1_000);
    }
    expect(hints()).toMatchObject({ created: 11, delivered: 9, pending: 2 });
  });
});

describe("the hint window", () => {
  it("ends the hints of a peer that is down for longer, and the log is kept for it no more", () => {
    const { hints, node, peers, stored } = withSevenHints();
    node.runFor(WINDOW_MS - 1_000);
    expect([hints()?.pending, peers.isLogKeptFor(2, 0)]).toEqual([7, true]);
    node.runFor(2_000);
    expect(node.counts).toEqual({ hints_created: 7, hints_expired: 7 });
    expect(stored()?.absence?.isCut).toBe(true);
    expect([peers.isLogKeptFor(2, 0), peers.isLogKeptFor(3, 0)]).toEqual([false, true]);
    node.write(0, keysUpTo(2));
    node.runFor(5_000);
    expect(hints()).toMatchObject({ created: 7, expired: 7, dropped: 0, pending: 0, isFullSyncDue: true });
    expect(node.logged.slice(1)).toEqual([
      {
        level: "warn",
        fields: { peer: 2, awayMs: expect.closeTo(WINDOW_MS, -4), hints: 7 },
        message: expect.stringContaining("longer than the hint window"),
      },
    ]);
  });

  it("begins anew when that peer returns, and a full sync is due until it has what the log lacks", () => {
    const { hints, holds, node, peers, stored, wallMs } = withSevenHints();
    node.runFor(WINDOW_MS + 1_000);
    node.replica().raiseFloor(WRITER, 8);
    node.dead.clear();
    expect(peers.isLogKeptFor(2, 0)).toBe(true);
    node.runFor(1_000);
    expect(stored()?.absence).toEqual({ sinceMs: expect.closeTo(wallMs(), -4), isCut: false });
    expect(hints()).toMatchObject({ created: 9, expired: 7, pending: 2, isFullSyncDue: true });
    node.runFor(2_000);
    expect(hints()?.isFullSyncDue).toBe(true);
    holds(2, 8);
    node.runFor(1_000);
    expect(hints()).toMatchObject({ pending: 2, isFullSyncDue: false });
  });
});

describe("the budget of hints", () => {
  /** Member 3 lacks all of ten writes, and member 2, which was lost after it, lacks four. */
  function twoDown(budgetEntries: number) {
    const scene = started(budgetEntries);
    scene.node.write(0, keysUpTo(10));
    scene.holds(2, 6);
    scene.lose(3);
    scene.node.runFor(1_000);
    scene.lose(2);
    return scene;
  }

  it.each([
    [10, [0, 0]],
    [9, [0, 10]],
    [4, [0, 10]],
    [3, [4, 10]],
  ])("of %i entries is kept at the cost of those who are down longest", (budgetEntries, dropped) => {
    const { hints, node } = twoDown(budgetEntries);
    node.runFor(20_000);
    expect([2, 3].map((member) => hints(member)?.dropped)).toEqual(dropped);
    expect([2, 3].map((member) => hints(member)?.isFullSyncDue)).toEqual(dropped.map((count) => count > 0));
    expect(node.logged.filter(({ level }) => level === "warn").map(({ message }) => message)).toEqual(
      dropped.filter((count) => count > 0).map(() => expect.stringContaining("exceed their budget")),
    );
  });

  it("costs nobody anything while the node starts, nor a peer that is back", () => {
    const { hints, holds, node } = twoDown(1);
    node.runFor(5_000);
    expect(node.counts).toEqual({ hints_created: 14 });
    node.dead.delete(3);
    holds(3, 9);
    node.runFor(15_000);
    expect([2, 3].map((member) => hints(member)?.dropped)).toEqual([4, 0]);
  });
});

describe("after a restart of the node", () => {
  it("a peer is away since its first loss, and has no hints for what it had acknowledged", () => {
    const { hints, node, peers, wallMs } = unstarted();
    node.write(0, keysUpTo(10));
    node.dead.add(2);
    peers.start(recordOf({ sinceMs: wallMs() - 40_000, isCut: false }, 6));
    expect(hints()).toMatchObject({
      ...NO_HINTS,
      nodeId: "eu-2",
      created: 4,
      pending: 4,
      oldestAgeMs: expect.closeTo(40_000),
    });
  });

  it("a peer that was there is not away, and its clock is known", () => {
    const { hints, node, peerClocks, peers } = unstarted();
    node.write(0, keysUpTo(10));
    peers.start(recordOf(undefined, 6));
    expect([hints(), peerClocks.get(0, 2).get(WRITER)]).toMatchObject([{ ...NO_HINTS, nodeId: "eu-2" }, 6]);
  });

  it("a peer whose window has passed meanwhile has time to connect before it loses its hints", () => {
    const { hints, node, peers, wallMs } = unstarted();
    node.write(0, keysUpTo(10));
    node.runFor(100_000);
    node.dead.add(2);
    peers.start(recordOf({ sinceMs: wallMs() - 2 * WINDOW_MS, isCut: false }, 6));
    node.runFor(5_000);
    expect(hints()).toMatchObject({ pending: 4, expired: 0 });
    node.runFor(15_000);
    expect(hints()).toMatchObject({ pending: 0, expired: 4 });
  });

  it("the store has the clocks of peers from shortly before a crash, and the latest ones after an orderly end", () => {
    const { holds, node, peers, stored } = started();
    holds(2, 4);
    node.runFor(60_000);
    expect(stored()).toEqual({ absence: undefined, counters: [4, 0] });
    holds(2, 5, 1);
    peers.close();
    expect(stored()).toEqual({ absence: undefined, counters: [4, 5] });
  });
});

describe("a change of the layout", () => {
  it("drops the hints of a partition that leaves the peer, and the peer need not fetch them", () => {
    const { hints, holds, node, peers, stored } = withSevenHints();
    node.write(1, keysUpTo(2));
    node.dead.clear();
    node.runFor(1_000);
    node.place([[1, 3], BOTH]);
    peers.layoutChanged();
    node.runFor(1_000);
    expect(hints()).toMatchObject({ created: 9, dropped: 7, pending: 2 });
    expect(stored()?.absence).toBeDefined();
    holds(2, 2, 1);
    node.runFor(1_000);
    expect(hints()).toMatchObject({ ...NO_HINTS, nodeId: "eu-2", created: 9, dropped: 7, delivered: 2 });
  });

  it("gives the peer hints for a partition that comes to it, as far as the log reaches", () => {
    const { hints, lose, node, peers } = started();
    node.place([BOTH, [1, 3]]);
    node.write(1, keysUpTo(10));
    node.replica(1).raiseFloor(WRITER, 7);
    lose(2);
    node.place([BOTH, BOTH]);
    peers.layoutChanged();
    expect(hints()).toMatchObject({ created: 3, pending: 3 });
  });

  it("ends the absence of a peer that shares nothing with the node any more", () => {
    const { hints, node, peers, stored } = withSevenHints();
    node.runFor(500);
    node.place([
      [1, 3],
      [2, 3],
    ]);
    peers.layoutChanged();
    expect(node.counts).toEqual({ hints_created: 7, hints_dropped: 7 });
    expect(hints()).toMatchObject({ ...NO_HINTS, nodeId: "eu-2", created: 7, dropped: 7 });
    expect(stored()).toEqual({ absence: undefined, counters: [] });
  });

  it("forgets a member that was removed, with its hints, its clocks and its record", () => {
    const { holds, node, peerClocks, peers, stored } = withSevenHints();
    const members = node.environment.view.layout.members.filter(({ number }) => number !== 2);
    node.place(
      [
        [1, 3],
        [1, 3],
      ],
      { members },
    );
    peers.layoutChanged();
    expect(node.counts).toEqual({ hints_created: 7, hints_dropped: 7 });
    expect([stored(), peerClocks.get(0, 2).size]).toEqual([undefined, 0]);
    expect(node.logged.at(-1)?.fields).toEqual({ peer: 2, hints: 0, dropped: 7 });
    // Its last acknowledgement comes late.
    holds(2, 4);
    node.runFor(WINDOW_MS);
    expect([stored(), peerClocks.get(0, 2).size]).toEqual([undefined, 0]);
  });
});

it("the report tells how many copies of sloppy writes are held for each member", () => {
  const report = started().peers.report((member) => member * 10);
  expect(report.map(({ copiesHeld }) => copiesHeld)).toEqual([20, 30, 40]);
});

it("a member that is removed has its latest hints counted before they are dropped", () => {
  const { holds, node, peers } = withSevenHints();
  node.write(0, keysUpTo(2));
  holds(2, 4);
  peers.memberRemoved(2);
  expect(node.counts).toEqual({ hints_created: 9, hints_delivered: 1, hints_dropped: 8 });
});

it("counts the latest writes as hints as soon as a peer that had come back falls silent again", () => {
  const { hints, node, peers } = withSevenHints();
  node.dead.delete(2);
  node.runFor(1_000);
  node.write(0, keysUpTo(2));
  expect(hints()?.pending).toBe(7);
  node.dead.add(2);
  expect(hints()?.pending).toBe(9);
  peers.close();
});
