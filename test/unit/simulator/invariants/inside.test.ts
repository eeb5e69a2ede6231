/** The invariants that look at what nodes do, and not at what clients are told. */
import { describe, expect, it } from "vitest";
import { actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import {
  encodeRowKey,
  type PartitionRecord,
  sealRecord,
  writeLogEntry,
  writePartition,
  writeRow,
} from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import type { NodeApi, NodeCounters } from "../../../../src/node/index.js";
import { peerKey, sealPeer } from "../../../../src/replication/hints/peer-record.js";
import { catchUpKey, type PeerHints } from "../../../../src/replication/index.js";
import { CutPeers } from "../../../../src/simulator/invariants/cut-peers.js";
import { checkTombstonesLeft } from "../../../../src/simulator/invariants/deleted-values.js";
import { checkNothingOfThePast } from "../../../../src/simulator/invariants/dots.js";
import { checkDurable, checkReadDurable } from "../../../../src/simulator/invariants/durability.js";
import { checkNotForgottenEarly } from "../../../../src/simulator/invariants/forgetting.js";
import { checkFullSyncs, checkLogsKept } from "../../../../src/simulator/invariants/full-syncs.js";
import { CutHints } from "../../../../src/simulator/invariants/hints.js";
import { checkNothingRepaired } from "../../../../src/simulator/invariants/repairs.js";
import {
  checkStampAboveRead,
  checkStampNotFarAhead,
  checkStamps,
} from "../../../../src/simulator/invariants/stamps.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { DiskClocks } from "../../../../src/simulator/ledgers/disk-clocks.js";
import { DotLedger } from "../../../../src/simulator/ledgers/dot-ledger.js";
import { logKey, metaKey, partitionKey, rowStoreKey, tombstoneKey } from "../../../../src/storage/index.js";
import { viewOf } from "../../../../src/topology/index.js";
import { layoutOf } from "../ledgers/layouts.js";

const ONE = actorOf(1, 1);
const DOT = { actor: ONE, counter: 2 };

/** What saves partition 0 with a clock: up to a counter, and what is closed and forgotten of member 1. */
function recorded(record: PartitionRecord) {
  const key = partitionKey(0);
  return { key, value: sealRecord(key, (writer) => writePartition(writer, record)) };
}

function clocked(counter: number, closed = 0, forgotten = 0) {
  const clock = VersionVector.from([[ONE, counter]]);
  clock.close(1, closed);
  const floor = new VersionVector();
  floor.close(1, forgotten);
  return recorded({ clock, floor, doubt: undefined });
}

const ROW_KEY = encodeRowKey(DataType.register, "b", Buffer.from("k"));
const ROW = rowStoreKey(0, ROW_KEY);

function tombstone(counter: number, hlc = 1n, ahead = ABSENT_ROW.ahead) {
  const payload = { hlc, isTombstone: true, encoding: 0, expiresAtMs: 0, data: Buffer.alloc(0) } as const;
  const row = { ...ABSENT_ROW, ahead, live: [{ actor: ONE, counter, payload }] };
  return { key: ROW, value: sealRecord(ROW, (writer) => writeRow(writer, row)) };
}

function stamped(member: number, counter: number, hlc: bigint) {
  const key = logKey(0, actorOf(member, 1), counter);
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k"));
  const value = sealRecord(key, (writer) =>
    writeLogEntry(writer, { rowKey, requestId: undefined, following: 0, hlc }),
  );
  return { key, value };
}

describe("(k) an acknowledged write", () => {
  it("is on as many disks", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [clocked(2)]);
    clocks.batchWritten(2, [clocked(1)]);
    expect(() => checkDurable(clocks, 0, DOT, 1)).not.toThrow();
    expect(() => checkDurable(clocks, 0, DOT, 2)).toThrow("2 acknowledgements and is on 1 disks");
    clocks.batchWritten(2, [clocked(2)]);
    expect(() => checkDurable(clocks, 0, DOT, 2)).not.toThrow();
  });

  it("may be on the disk of a node that never heard so before it started anew", () => {
    const clocks = new DiskClocks();
    const { key, value } = clocked(2);
    clocks.started(3, 1, (asked) => (asked === key ? value : undefined));
    expect(() => checkDurable(clocks, 0, DOT, 1)).not.toThrow();
  });

  it("is on a disk before it is read", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [clocked(1)]);
    expect(() => checkReadDurable(clocks, 0, [{ actor: ONE, counter: 1 }])).not.toThrow();
    expect(() => checkReadDurable(clocks, 0, [DOT])).toThrow("1.1:2 of partition 0, which is on no disk");
  });
});

it("(a) only a removed node's disk had a write, though the others have closed its actors", () => {
  const clocks = new DiskClocks();
  clocks.batchWritten(1, [clocked(2)]);
  clocks.batchWritten(2, [clocked(1, 1)]);
  expect(clocks.isHeldAlone(1, 0, DOT)).toBe(true);
  expect(clocks.isHeldAlone(1, 0, { actor: ONE, counter: 1 })).toBe(false);
  clocks.batchWritten(2, [tombstone(2, 1n, Context.ofDots([DOT]))]);
  expect(clocks.isHeldAlone(1, 0, DOT)).toBe(false);
});

describe("(h) what is forgotten", () => {
  const early = (clocks: DiskClocks) => () => checkNotForgottenEarly(clocks);

  it("is a tombstone that all have seen", () => {
    const clocks = new DiskClocks();
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(2)]);
    clocks.batchWritten(1, [tombstone(2)]);
    clocks.batchWritten(1, [{ key: ROW, value: undefined }]);
    expect(early(clocks)).not.toThrow();
    clocks.batchWritten(1, [tombstone(3)]);
    clocks.batchWritten(1, [{ key: ROW, value: undefined }]);
    expect(early(clocks)).toThrow("purges the tombstone 1.1:3 of partition 0");
  });

  it("is a tombstone that a node has not seen whose disk was lost, and which has none of the partition since", () => {
    const purged = (isLost: boolean): DiskClocks => {
      const clocks = new DiskClocks();
      for (const node of [1, 2]) clocks.batchWritten(node, [clocked(node === 1 ? 2 : 1)]);
      if (isLost) clocks.diskLost(2, "seen");
      clocks.started(2, 1, () => undefined);
      clocks.batchWritten(1, [tombstone(2)]);
      clocks.batchWritten(1, [{ key: ROW, value: undefined }]);
      return clocks;
    };
    expect(early(purged(true))).not.toThrow();
    expect(early(purged(false))).toThrow("node 2 has not seen it");
  });

  it("is not what a node had before it gave up the partition, and got it again", () => {
    const clocks = new DiskClocks();
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(1)]);
    clocks.batchWritten(2, [clocked(2)]);
    clocks.batchWritten(2, [{ key: partitionKey(0), value: undefined }]);
    clocks.batchWritten(2, [clocked(1)]);
    clocks.batchWritten(1, [clocked(1, 1)]);
    expect(early(clocks)).not.toThrow();
  });

  it("is no tombstone above what its node lacks of the row, and another one holds", () => {
    const clocks = new DiskClocks();
    const purge = (node: number): void => {
      clocks.batchWritten(node, [tombstone(2, 5n)]);
      clocks.batchWritten(node, [{ key: ROW, value: undefined }]);
    };
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(2)]);
    clocks.batchWritten(2, [stamped(1, 3, 6n), clocked(3)]);
    purge(1);
    expect(early(clocks)).not.toThrow();
    clocks.batchWritten(2, [stamped(1, 4, 4n), clocked(4)]);
    purge(2);
    expect(early(clocks)).not.toThrow();
    purge(1);
    expect(early(clocks)).toThrow("node 1 purges the tombstone 1.1:2 of partition 0, and has not seen 1.1:4");
  });

  it("may be a tombstone above what only a closed actor's own disk had", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(3, [stamped(1, 4, 4n)]);
    clocks.batchWritten(1, [clocked(2)]);
    clocks.batchWritten(2, [clocked(2, 1)]);
    clocks.batchWritten(1, [tombstone(2, 5n)]);
    clocks.batchWritten(1, [{ key: ROW, value: undefined }]);
    expect(early(clocks)).not.toThrow();
  });

  it("is an actor of whom all hold the same when it is closed", () => {
    const clocks = new DiskClocks();
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(2)]);
    clocks.batchWritten(1, [clocked(2, 1)]);
    expect(early(clocks)).not.toThrow();
    const others = new DiskClocks();
    for (const node of [1, 2, 3]) others.batchWritten(node, [clocked(node === 3 ? 1 : 2)]);
    others.batchWritten(2, [clocked(2, 1)]);
    expect(early(others)).toThrow("node 2 closes 1.1:2 in partition 0, and node 3 holds 1");
  });

  it("may be closed by whoever takes over the clock of one that has, though a replica is new since then", () => {
    const clocks = new DiskClocks();
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(2)]);
    clocks.batchWritten(1, [clocked(2, 1)]);
    clocks.batchWritten(3, [clocked(1)]);
    clocks.batchWritten(2, [clocked(2, 1)]);
    expect(early(clocks)).not.toThrow();
  });

  it("is an entry that all have closed", () => {
    const clocks = new DiskClocks();
    for (const node of [1, 2]) clocks.batchWritten(node, [clocked(2)]);
    clocks.batchWritten(1, [clocked(2, 1)]);
    clocks.batchWritten(1, [clocked(2, 1, 1)]);
    expect(early(clocks)).toThrow("node 1 forgets member 1 up to 1 in partition 0, and node 2");
  });

  it("may have been lost by a disk since all had said that they hold it", () => {
    const closedBeside = (lost: number): DiskClocks => {
      const clocks = new DiskClocks();
      clocks.diskLost(lost, "seen");
      for (const node of [1, 2, 3]) clocks.batchWritten(node, [clocked(node === 3 ? 1 : 2)]);
      clocks.batchWritten(1, [clocked(2, 1)]);
      return clocks;
    };
    expect(early(closedBeside(3))).not.toThrow();
    expect(early(closedBeside(2))).toThrow("node 1 closes 1.1:2 in partition 0, and node 3 holds 1");
  });
});

describe("(g) a past actor", () => {
  const key = metaKey("incarnation/1");
  const value = sealRecord(key, (writer) => writer.varint(2));
  const catchUp = { key: catchUpKey(0), value: undefined };

  it("sends nothing live any more, and may be caught up with", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(2, [clocked(1)]);
    clocks.batchWritten(2, [clocked(2), { key, value }]);
    clocks.batchWritten(2, [clocked(3), catchUp]);
    expect(() => checkNothingOfThePast(clocks)).not.toThrow();
    clocks.batchWritten(2, [clocked(4)]);
    expect(() => checkNothingOfThePast(clocks)).toThrow("node 2 applies 1.1:4 of partition 0 live");
  });
});

describe("(l) a stamp", () => {
  it("lies above all that the disk held before", () => {
    const ledger = new DotLedger();
    ledger.batchWritten(2, [stamped(1, 1, 7n)], () => undefined);
    ledger.batchWritten(2, [stamped(2, 1, 8n)], () => undefined);
    expect(() => checkStamps(ledger)).not.toThrow();
    ledger.batchWritten(2, [stamped(2, 2, 8n)], () => undefined);
    expect(() => checkStamps(ledger)).toThrow("dot 2.1:2 of partition 0 has stamp 8");
  });

  it("lies above what the client had read", () => {
    expect(() => checkStampAboveRead(8n, 7n)).not.toThrow();
    expect(() => checkStampAboveRead(7n, 7n)).toThrow("had read 7");
  });

  it("is at most a minute ahead of the true time, on any disk", () => {
    const ledger = new DotLedger();
    ledger.batchWritten(2, [stamped(1, 1, 100_000n << 16n), stamped(1, 2, 7n)], () => undefined);
    expect(() => checkStampNotFarAhead(ledger.highestStamp, 40_000)).not.toThrow();
    expect(() => checkStampNotFarAhead(ledger.highestStamp, 39_000)).toThrow("61000 ms ahead");
  });

  it("may lie below what the disk has lost", () => {
    const ledger = new DotLedger();
    ledger.batchWritten(2, [stamped(1, 1, 7n)], () => undefined);
    ledger.diskLost(2);
    ledger.batchWritten(2, [stamped(2, 1, 5n)], () => undefined);
    expect(() => checkStamps(ledger)).not.toThrow();
  });
});

describe("(m) repairs", () => {
  const check = (number: number, counters: NodeCounters, budget: DamageBudget) => () =>
    checkNothingRepaired({ nodeId: `n${number}`, number }, counters, budget);

  it("are for disks that lost something", () => {
    const budget = new DamageBudget(1);
    expect(check(1, { rows_repaired: 3 }, budget)).not.toThrow();
    expect(check(1, { rows_outvoted: 1 }, budget)).toThrow(
      "no disk lost anything, and n1 counts 1 rows_outvoted",
    );
    expect(check(2, { stores_regressed: 1 }, budget)).toThrow("1 stores_regressed");
    budget.destroyed(1, 5, "seen");
    expect(check(1, { rows_outvoted: 1 }, budget)).not.toThrow();
    expect(check(2, { stores_regressed: 1 }, budget)).not.toThrow();
    expect(check(2, { rows_outvoted: 1 }, budget)).toThrow(
      "no disk of its own lost anything, and n2 counts 1",
    );
  });

  it("are not of rows that differ when a copy older than a loss brought back what others were done with", () => {
    const budget = new DamageBudget(1);
    budget.destroyed(1, 5, "seen", 3);
    budget.destroyed(1, 9, "unseen", 6);
    expect(check(2, { rows_outvoted: 1 }, budget)).toThrow("n2 counts 1 rows_outvoted");
    budget.destroyed(1, 12, "unseen", 8);
    expect(check(2, { rows_outvoted: 1 }, budget)).not.toThrow();
    expect(check(2, { rows_lost: 1 }, budget)).toThrow("n2 counts 1 rows_lost");
  });

  it("are not of rows that a replica lacks because it fetched them from a disk that had lost them", () => {
    const budget = new DamageBudget(1);
    budget.fetched(2, 1);
    budget.destroyed(1, 5, "seen");
    budget.fetched(3, 2);
    expect(check(2, { rows_outvoted: 1 }, budget)).toThrow("n2 counts 1 rows_outvoted");
    budget.fetched(2, 1);
    budget.fetched(4, 2);
    for (const number of [2, 4]) {
      expect(check(number, { rows_outvoted: 1 }, budget)).not.toThrow();
      expect(check(number, { rows_lost: 1 }, budget)).toThrow(`n${number} counts 1 rows_lost`);
    }
    expect(check(3, { rows_outvoted: 1 }, budget)).toThrow("n3 counts 1 rows_outvoted");
  });

  it("are not excused by the removal of a member", () => {
    const budget = new DamageBudget(1);
    budget.destroyed(1, 5, "removed");
    expect(check(2, { rows_outvoted: 1 }, budget)).toThrow("n2 counts 1 rows_outvoted");
  });
});

describe("(d) a register", () => {
  it("leaves a tombstone when a write removes it, and nothing when that is purged", () => {
    const ledger = new DotLedger();
    const removal = { key: ROW, value: undefined };
    ledger.batchWritten(1, [stamped(1, 1, 1n), tombstone(1)], () => undefined);
    ledger.batchWritten(1, [removal], () => undefined);
    expect(() => checkTombstonesLeft(ledger)).not.toThrow();
    ledger.batchWritten(1, [stamped(1, 2, 2n), removal], () => undefined);
    expect(() => checkTombstonesLeft(ledger)).toThrow("1.1:2 of partition 0 removes a register");
  });

  it("may lose an earlier tombstone to a purge in the batch of a write that has left it there", () => {
    const ledger = new DotLedger();
    const purge = [ROW, tombstoneKey(0, ROW_KEY)].map((key) => ({ key, value: undefined }));
    ledger.batchWritten(1, [stamped(1, 1, 1n), tombstone(1)], () => undefined);
    ledger.batchWritten(1, [stamped(1, 2, 2n), ...purge], () => undefined);
    expect(() => checkTombstonesLeft(ledger)).not.toThrow();
  });
});

describe("(n) full syncs", () => {
  const kept = { maxHintWindowMs: 1e8, hintBudgetBytes: 1e9 };
  const short = { ...kept, hintBudgetBytes: 300 };

  /** Node 1 has given up the hints for a peer. */
  function cutFor(peer: number): DiskClocks {
    const clocks = new DiskClocks();
    const value = sealPeer(peer, { absence: { sinceMs: 0, isCut: true }, clocks: new Map() });
    clocks.batchWritten(1, [{ key: peerKey(peer), value }]);
    return clocks;
  }

  it("are for those whose log was cut, or who lost what they held", () => {
    const budget = new DamageBudget(1);
    const check = (clocks: DiskClocks) => () => checkFullSyncs("eu-1", { full_syncs: 1 }, clocks, budget);
    expect(check(new DiskClocks())).toThrow("eu-1 had to fetch all rows");
    expect(check(cutFor(2))).not.toThrow();
    budget.destroyed(1, 5, "seen");
    expect(check(new DiskClocks())).not.toThrow();
  });

  /** Node 1 has trimmed its log up to 2; and `others` have clocks up to these counters. */
  function trimmed(others: readonly number[], clocks = new DiskClocks()): DiskClocks {
    for (const [i, counter] of others.entries()) clocks.batchWritten(i + 2, [clocked(counter)]);
    trimAtOne(clocks);
    return clocks;
  }

  function trimAtOne(clocks: DiskClocks, atMs?: number): void {
    clocks.batchWritten(1, [clocked(3)]);
    const clock = VersionVector.from([[ONE, 3]]);
    const floor = VersionVector.from([[ONE, 2]]);
    clocks.batchWritten(1, [recorded({ clock, floor, doubt: undefined })], atMs);
  }

  it("are not needed for what was in every log", () => {
    expect(() => checkLogsKept(trimmed([2, 3]), kept)).not.toThrow();
    expect(() => checkLogsKept(trimmed([3, 1]), kept)).toThrow(
      "node 1 trims its log of partition 0 up to 1.1:2, and node 3 holds 1",
    );
  });

  it("are needed only by the peer whose hints were given up, which takes a short window or budget", () => {
    expect(() => checkLogsKept(trimmed([3, 1], cutFor(3)), short)).not.toThrow();
    expect(() => checkLogsKept(trimmed([3, 1], cutFor(2)), short)).toThrow("node 3 holds 1");
    expect(() => checkLogsKept(cutFor(3), kept)).toThrow("a log was cut");
  });

  it("may be needed by a replica that a later layout has added, and by no other", () => {
    const grown = (): DiskClocks => {
      const clocks = new DiskClocks();
      clocks.placed(viewOf(layoutOf(1, ["a", "b"])));
      clocks.layoutChanged(layoutOf(2, ["a", "b"]));
      expect(clocks.hasNewReplica).toBe(false);
      clocks.layoutChanged(layoutOf(3, ["a", "b", "c"]));
      return clocks;
    };
    expect(() => checkFullSyncs("c", { full_syncs: 1 }, grown(), new DamageBudget(1))).not.toThrow();
    expect(() => checkLogsKept(trimmed([3, 1], grown()), kept)).not.toThrow();
    expect(() => checkLogsKept(trimmed([1, 3], grown()), kept)).toThrow("node 2 holds 1");
  });

  it("are not needed by a replica that had nothing, until all have heard that it is filled", () => {
    const filledAndTrimmed = (trimmedAtMs: number): DiskClocks => {
      const clocks = new DiskClocks();
      const doubt = { cause: "empty", settled: [], hasCaughtUp: false } as const;
      const nothing = new VersionVector();
      clocks.batchWritten(2, [recorded({ clock: nothing, floor: nothing, doubt })], 1_000);
      clocks.batchWritten(2, [clocked(1)], 2_000);
      trimAtOne(clocks, trimmedAtMs);
      return clocks;
    };
    expect(() => checkLogsKept(filledAndTrimmed(4_000), kept)).not.toThrow();
    expect(() => checkLogsKept(filledAndTrimmed(30_000), kept)).toThrow("node 2 holds 1");
  });
});

describe("(o) nodes between which one direction is cut", () => {
  function nodeNamed(nodeId: string, number: number, peer: string, isAlive: boolean) {
    return {
      member: { nodeId, number },
      isUp: true,
      api: { status: () => ({ peers: [{ nodeId: peer, isAlive }] }) },
    };
  }
  /** From the first to the second, since the beginning. */
  const cut = (from: number, to: number): number | undefined => (from === 1 && to === 2 ? 0 : undefined);

  it.each([
    ["the one that is not heard", true, false, "a takes b"],
    ["the one that does not hear", false, true, "b takes a"],
  ])("stop counting on each other: %s", (_who, isBAlive, isAAlive, message) => {
    const nodes = [nodeNamed("a", 1, "b", isBAlive), nodeNamed("b", 2, "a", isAAlive)];
    const peers = new CutPeers([]);
    peers.check(nodes, cut, 0);
    expect(() => peers.check(nodes, cut, 5_000)).not.toThrow();
    expect(() => peers.check(nodes, cut, 6_000)).toThrow(message);
    expect(() => peers.check(nodes, () => undefined, 6_000)).not.toThrow();
  });

  it("are not looked at where faults delay what was sent before", () => {
    const nodes = [nodeNamed("a", 1, "b", true), nodeNamed("b", 2, "a", true)];
    const peers = new CutPeers(["packet-loss"]);
    peers.check(nodes, cut, 0);
    expect(() => peers.check(nodes, cut, 6_000)).not.toThrow();
  });
});

describe("(f) hints that are given up", () => {
  const HINTS: PeerHints = {
    nodeId: "b",
    created: 3,
    delivered: 0,
    expired: 0,
    dropped: 0,
    pending: 3,
    copiesHeld: 0,
    oldestAgeMs: 10,
    ratePerSecond: 0,
    estimatedMs: 0,
    isFullSyncDue: false,
  };
  const GONE = { api: {}, isUp: false, member: { number: 2 } };
  const A = { member: { nodeId: "a", number: 1 }, host: { isPaused: false } };
  const layoutOf = (version: number) => ({ version }) as NodeApi["layout"];

  it.each([
    ["expired", { expired: 3 }, undefined],
    ["delivered", { delivered: 3 }, "gave up 3 hints for b"],
  ])("are counted: %s", (_how, counts, message) => {
    let told: PeerHints = HINTS;
    const node = { ...A, api: { hints: () => [told], layout: layoutOf(1) } };
    const hints = new CutHints(5_000, []);
    for (const nowMs of [0, 3_000]) hints.check(node, () => GONE, nowMs);
    told = { ...HINTS, pending: 0, isFullSyncDue: true, ...counts };
    const check = () => hints.check(node, () => GONE, 4_000);
    if (message === undefined) expect(check).not.toThrow();
    else expect(check).toThrow(message);
  });

  it("may be delivered to who comes back for a moment", () => {
    let told: PeerHints = HINTS;
    const node = { ...A, api: { hints: () => [told], layout: layoutOf(1) } };
    const hints = new CutHints(5_000, []);
    for (const nowMs of [0, 3_000]) hints.check(node, () => GONE, nowMs);
    told = { ...HINTS, pending: 0, isFullSyncDue: true, delivered: 3 };
    expect(() => hints.check(node, () => ({ ...GONE, api: {} }), 4_000)).not.toThrow();
  });

  it("are given up once the window is over", () => {
    let told: PeerHints = { ...HINTS, oldestAgeMs: 8_000 };
    const node = { ...A, api: { hints: () => [told], layout: layoutOf(1) } };
    const hints = new CutHints(5_000, []);
    const check = (nowMs: number) => () => hints.check(node, () => GONE, nowMs);
    check(0)();
    expect(check(16_000)).not.toThrow();
    told = { ...HINTS, oldestAgeMs: 9_500 };
    expect(check(17_000)).toThrow("a keeps hints for b for 9500 ms");
    told = { ...told, isFullSyncDue: true, expired: 3, pending: 0 };
    expect(check(18_000)).not.toThrow();
  });

  it("need not be there yet where a layout has just made the two share partitions", () => {
    const api = { hints: () => [HINTS], layout: layoutOf(1) };
    const hints = new CutHints(5_000, []);
    const check = (nowMs: number): boolean => {
      hints.check({ ...A, api }, () => GONE, nowMs);
      return hints.isKnown("a", "b", nowMs);
    };
    expect([0, 14_000, 16_000].map(check)).toEqual([false, false, true]);
    api.layout = layoutOf(2);
    expect([17_000, 24_000, 26_000].map(check)).toEqual([false, false, true]);
  });

  it.each(["stood still", "heard a late frame of the peer"])(
    "may be kept for some more seconds by a node that has %s",
    (why) => {
      const api = { hints: () => [{ ...HINTS, oldestAgeMs: 9_500 }], layout: layoutOf(1) };
      const hints = new CutHints(5_000, []);
      hints.check({ ...A, api }, () => GONE, 0);
      if (why === "stood still") hints.check({ ...A, api, host: { isPaused: true } }, () => GONE, 16_000);
      else hints.frameDelivered(2, 1, 16_000);
      expect(() => hints.check({ ...A, api }, () => GONE, 21_000)).not.toThrow();
      expect(() => hints.check({ ...A, api }, () => GONE, 22_000)).toThrow("a keeps hints for b");
    },
  );

  it("may count as delivered if an acknowledgement arrives after the end of the peer", () => {
    let told: PeerHints = HINTS;
    const node = { ...A, api: { hints: () => [told], layout: layoutOf(1) } };
    const hints = new CutHints(5_000, []);
    for (const nowMs of [0, 3_000]) hints.check(node, () => GONE, nowMs);
    hints.frameDelivered(2, 1, 3_500);
    told = { ...HINTS, pending: 0, isFullSyncDue: true, delivered: 3 };
    expect(() => hints.check(node, () => GONE, 4_000)).not.toThrow();
  });
});
