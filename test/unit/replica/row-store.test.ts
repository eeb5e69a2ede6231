import { describe, expect, it } from "vitest";
import { actorOf, Context, VersionVector } from "../../../src/causality/index.js";
import { type RowKey, recordDigest } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { FullSync, PartitionSketch } from "../../../src/replica/index.js";
import {
  aheadKey,
  aheadRange,
  rowStoreKey,
  type StoreKey,
  tombstoneKey,
} from "../../../src/storage/index.js";
import { clockOf, live } from "../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf, syncThroughAllRows } from "./replica-fixture.js";
import { keysOfKind } from "./replica-probes.js";

const B = actorOf(2, 1);

/** A row whose context is ahead by the dots that somebody removed. */
function leaveAhead(f: ReplicaFixture, name: string, ...counters: readonly number[]): void {
  const context = new Context();
  for (const counter of counters) context.add(B, counter);
  f.replica.join(rowKeyOf(name), { live: [], context });
}

function marks(f: ReplicaFixture): StoreKey[] {
  let found: StoreKey[] = [];
  f.commit.scanKeys(aheadRange(PARTITION), 10_000, "pending", (_error, keys) => {
    found = keys;
  });
  f.settle();
  return found;
}

function sweep(f: ReplicaFixture): void {
  let isDone = false;
  f.replica.aheadRows.sweep(
    () => false,
    () => {
      isDone = true;
    },
  );
  f.settle();
  expect(isDone).toBe(true);
}

describe("the sweep of rows that were ahead", () => {
  it("drops rows and marks of which the clock covers everything, and keeps what it does not", () => {
    const f = new ReplicaFixture();
    leaveAhead(f, "covered", 1, 2);
    leaveAhead(f, "partly", 2, 9);
    f.settle();
    expect(marks(f)).toHaveLength(2);
    f.replica.adopt(VersionVector.from([[B, 3]]), undefined);
    sweep(f);
    expect(marks(f)).toHaveLength(1);
    f.crash();
    expect(f.durable(rowKeyOf("partly")).ahead.dots).toEqual([{ actor: B, counter: 9 }]);
    expect(rowCount(f)).toBe(1);
  });

  it("drops the mark of a row that was written again after the clock had caught up", () => {
    const f = new ReplicaFixture();
    leaveAhead(f, "k", 1);
    f.settle();
    f.replica.adopt(VersionVector.from([[B, 1]]), undefined);
    f.put(rowKeyOf("k"));
    f.settle();
    sweep(f);
    expect(marks(f)).toEqual([]);
    expect(f.live(rowKeyOf("k"))).toHaveLength(1);
  });

  it("finds a row that was written again after a damaged log had lost its mark", () => {
    const f = new ReplicaFixture();
    leaveAhead(f, "k", 1);
    f.settle();
    f.commit.write(aheadKey(PARTITION, rowKeyOf("k")), undefined);
    f.settle();
    leaveAhead(f, "k", 2);
    f.settle();
    expect(marks(f)).toHaveLength(1);
  });

  it("goes through all of them, page by page, and ends", () => {
    const f = new ReplicaFixture();
    for (let at = 0; at < 600; at++) leaveAhead(f, `k${at}`, 1);
    f.settle();
    expect(marks(f)).toHaveLength(600);
    f.replica.adopt(VersionVector.from([[B, 1]]), undefined);
    sweep(f);
    expect(marks(f)).toEqual([]);
    expect(rowCount(f)).toBe(0);
  });
});

describe("the scan of rows", () => {
  it("finds the rows of this partition in order, after one, in either view", () => {
    const f = new ReplicaFixture();
    const rows = (...names: readonly string[]): RowKey[] => names.map((name) => rowKeyOf(name));
    for (const name of ["c", "a", "b"]) f.put(rowKeyOf(name));
    f.settle();
    f.remove(rowKeyOf("a"));
    f.put(rowKeyOf("d"));
    expect(scan(f, "pending")).toEqual(rows("b", "c", "d"));
    expect(scan(f, "durable")).toEqual(rows("b", "c", "d"));
    expect(scan(f, "durable", rowKeyOf("b"))).toEqual(rows("c", "d"));
  });
});

function scan(f: ReplicaFixture, view: "pending" | "durable", after?: RowKey): RowKey[] {
  let found: RowKey[] = [];
  f.replica.rows.scan(after, 10_000, view, (_error, rowKeys) => {
    found = rowKeys;
  });
  f.settle();
  return found;
}

function rowCount(f: ReplicaFixture): number {
  return scan(f, "durable").length;
}

describe("a state of a row is part of a sync under way", () => {
  const isPart = (f: ReplicaFixture, name: string, ...counters: readonly number[]): boolean =>
    f.replica.rows.refusesRepair(rowKeyOf(name), { live: counters.map((counter) => live(B, counter, 1)) });

  it("if the target of the sync covers one of its dots", () => {
    const f = new ReplicaFixture();
    expect(isPart(f, "a", 5)).toBe(false);
    f.replica.rows.sync = syncThroughAllRows(clockOf([B, 5]));
    expect([isPart(f, "a", 5, 6), isPart(f, "a", 6), isPart(f, "a")]).toEqual([true, false, false]);
  });

  it("unless the sync will read the log entry of that dot", () => {
    const f = new ReplicaFixture();
    f.replica.rows.sync = new FullSync(clockOf([B, 5]), clockOf([B, 3]), undefined);
    expect([isPart(f, "a", 3), isPart(f, "a", 4)]).toEqual([true, false]);
  });

  it("which is noted only where a client or a move may wait", () => {
    const f = new ReplicaFixture();
    const { rows } = f.replica;
    rows.sync = syncThroughAllRows(clockOf([B, 5]));
    expect([isPart(f, "a", 5), rows.sync.hasRefusedRepair]).toEqual([true, false]);
    expect(rows.refusesReadRepair(rowKeyOf("a"), { live: [live(B, 5, 1)] })).toBe(true);
    expect(rows.sync.hasRefusedRepair).toBe(true);
  });

  it("only if the sync has come as far as the row", () => {
    const f = new ReplicaFixture();
    f.replica.rows.sync = new FullSync(clockOf([B, 5]), clockOf([B, 5]), rowKeyOf("b"));
    expect(["a", "b", "c"].map((name) => isPart(f, name, 5))).toEqual([true, true, false]);
  });

  it("in any case while the partition is being copied", () => {
    const f = new ReplicaFixture();
    f.replica.rows.isCopying = true;
    expect(isPart(f, "a", 5)).toBe(true);
  });
});

describe("the record of a row", () => {
  const K = rowKeyOf("k", DataType.register);

  it("has a size as soon as it is written, and a digest once it is durable", () => {
    const f = new ReplicaFixture();
    const { rows } = f.replica;
    const told = () => ({
      bytes: rows.pendingBytes(K),
      digest: recordDigest(rows.durableRecord(K)),
      isDurable: rows.isDurable,
    });
    expect(told()).toEqual({ bytes: 0, digest: 0n, isDurable: true });
    f.put(K);
    const pending = told();
    f.settle();
    expect(pending).toEqual({
      bytes: f.host.disk.peek(rowStoreKey(PARTITION, K))?.length,
      digest: 0n,
      isDurable: false,
    });
    expect(told()).toEqual({
      bytes: pending.bytes,
      digest: expect.toSatisfy((digest) => digest !== 0n),
      isDurable: true,
    });
  });

  it("is not marked as damaged over a pending write that replaces it", () => {
    const f = new ReplicaFixture();
    f.put(K, "first");
    f.settle();
    const key = rowStoreKey(PARTITION, K);
    const [whole, before] = [f.host.disk.peek(key), f.live(K)];
    f.rot(key);
    f.commit.write(key, whole);
    expect(f.durable(K).damagedAt).toBeDefined();
    f.settle();
    expect(f.durable(K)).toMatchObject({ live: before, damagedAt: undefined });
    expect(f.damageNews).toEqual(["met"]);
  });

  it("lacks dots of all actors of the clock once it is damaged, except for those that have come since", () => {
    const f = new ReplicaFixture();
    const { actor } = f.put(K);
    f.replica.adopt(clockOf([B, 2]), undefined);
    expect(f.replica.rows.missingOf(K)).toBeUndefined();
    f.rot(rowStoreKey(PARTITION, K));
    expect(f.replica.rows.missingOf(K)).toEqual([actor, B]);
    f.replica.join(K, { live: [], context: new Context(clockOf([B, 2])) });
    expect(f.replica.rows.missingOf(K)).toEqual([actor]);
  });
});

describe("a write of a row", () => {
  const K = rowKeyOf("k", DataType.register);

  it("marks it as a tombstone for as long as it is one", () => {
    const f = new ReplicaFixture();
    const marksAfter = (write: () => void): string[] => {
      write();
      f.settle();
      return keysOfKind(f, "at");
    };
    expect([() => f.put(K), () => f.remove(K), () => f.put(K)].map(marksAfter)).toEqual([
      [],
      [tombstoneKey(PARTITION, K)],
      [],
    ]);
  });

  it("adds nothing but the record to the batch if the row needs no mark", () => {
    const f = new ReplicaFixture();
    f.put(K);
    expect(f.commit.fillingBytes.size).toBe(
      rowStoreKey(PARTITION, K).length + f.replica.rows.pendingBytes(K),
    );
  });

  it("replaces its item in the sketch", () => {
    const f = new ReplicaFixture();
    f.replica.sketch.clear();
    f.put(K, "first");
    f.put(K, "second");
    const expected = new PartitionSketch(f.replica.sketch.items, "empty");
    expected.replace(K, [], f.live(K));
    expect(f.replica.sketch.check).toBe(expected.check);
  });

  it("as damaged leaves the sketch unknown", () => {
    const f = new ReplicaFixture();
    f.put(K);
    f.rot(rowStoreKey(PARTITION, K));
    f.replica.sketch.clear();
    f.durable(K);
    expect(f.replica.sketch.isReady).toBe(false);
  });
});
