import { describe, expect, it } from "vitest";
import { DataType } from "../../../src/crdt/index.js";
import { Expirations } from "../../../src/replica/expirations.js";
import { rowExpiryMs } from "../../../src/replica/index.js";
import { expirationKey } from "../../../src/storage/index.js";
import { A, B, live } from "../crdt/row-builders.js";
import { CommitFixture } from "../storage/commit-fixture.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, failNextScan, keysOfKind } from "./replica-probes.js";

const [EARLY, LATE] = [rowKeyOf("z", DataType.register), rowKeyOf("a", DataType.register)];

/** A replica with rows that expire at 1 000 and at 2 000, and one that never does. */
function withExpiring(): ReplicaFixture {
  const f = new ReplicaFixture();
  f.put(LATE, "v", undefined, 2_000);
  f.put(EARLY, "v", undefined, 1_000);
  f.put(rowKeyOf("lasting"));
  f.settle();
  return f;
}

function dueAt(f: ReplicaFixture, nowMs: number, limit = 10): unknown {
  return answerOf(f, (done) =>
    f.replica.rows.expirations.due(nowMs, limit, (error, due) => done(error?.message ?? due)),
  );
}

describe("the index of expirations", () => {
  it("lists what has expired by a time, the earliest first and up to a limit", () => {
    const f = withExpiring();
    const [early, late] = [
      { rowKey: EARLY, expiresAtMs: 1_000 },
      { rowKey: LATE, expiresAtMs: 2_000 },
    ];
    expect([999, 1_000, 2_000].map((nowMs) => dueAt(f, nowMs))).toEqual([[], [early], [early, late]]);
    expect(dueAt(f, 2_000, 1)).toEqual([early]);
  });

  it("keeps its bound while it is searched, because an add asks for it", () => {
    const f = withExpiring();
    const { expirations } = f.replica.rows;
    dueAt(f, 0);
    expirations.findSoonest(() => undefined);
    expect(expirations.soonestMs).toBe(1_000);
    f.settle();
  });

  it("counts all entries, or those that have expired, up to a limit", () => {
    const f = withExpiring();
    const count = (nowMs: number | undefined, limit: number): unknown =>
      answerOf(f, (done) => f.replica.rows.expirations.count(nowMs, limit, (_error, found) => done(found)));
    expect([count(undefined, 9), count(1_000, 9), count(999, 9), count(undefined, 1)]).toEqual([2, 1, 0, 1]);
  });

  it("has one entry for a row, which moves with its time and goes with it", () => {
    const f = withExpiring();
    f.put(LATE, "v", undefined, 3_000);
    f.put(EARLY, "v");
    f.settle();
    expect(keysOfKind(f, "x")).toEqual([expirationKey(PARTITION, 3_000, LATE)]);
  });

  it("reads nothing from the store when an entry comes, moves and goes", () => {
    const f = new CommitFixture();
    const expirations = new Expirations(PARTITION, f.commit);
    for (const [beforeMs, afterMs] of [
      [0, 1_000],
      [1_000, 2_000],
      [2_000, 0],
    ] as const) {
      expirations.replace(LATE, beforeMs, afterMs);
      f.flush();
    }
    expect([f.store.syncs.length, f.store.readCount]).toEqual([3, 0]);
  });

  it("knows the soonest time after a search, and lowers it for a row that expires sooner", () => {
    const f = new ReplicaFixture();
    const { expirations } = f.replica.rows;
    const seen = [expirations.soonestMs];
    for (const step of [
      () => dueAt(f, 0),
      () => f.put(LATE, "v", undefined, 2_000),
      () => f.put(EARLY, "v", undefined, 1_000),
      () => f.put(EARLY, "v", undefined, 3_000),
      () => dueAt(f, 0),
    ]) {
      step();
      seen.push(expirations.soonestMs);
    }
    expect(seen).toEqual([0, Number.POSITIVE_INFINITY, 2_000, 1_000, 1_000, 2_000]);
  });

  it("keeps the soonest time that it knew if a search fails", () => {
    const f = withExpiring();
    dueAt(f, 0);
    failNextScan(f);
    expect(dueAt(f, 5_000)).toBe("the disk is broken");
    expect(f.replica.rows.expirations.soonestMs).toBe(1_000);
  });

  it("writes nothing to ensure an entry that is there, or one of a row that never expires", () => {
    const f = withExpiring();
    f.replica.rows.expirations.ensure(EARLY, 1_000);
    f.replica.rows.expirations.ensure(rowKeyOf("lasting"), 0);
    f.replica.rows.expirations.replace(LATE, 2_000, 2_000);
    expect(f.commit.fillingBytes.size).toBe(0);
  });

  it("loses an entry that contradicts its row when the row is to be reclaimed, and the row stays", () => {
    const f = withExpiring();
    f.replica.rows.expirations.replace(LATE, 0, 500);
    expect(f.replica.reclaim(f.actor, LATE, 500, 600)).toBeUndefined();
    expect(f.replica.reclaim(f.actor, EARLY, 1_000, 600)).toBeUndefined();
    f.settle();
    expect(keysOfKind(f, "x")).toEqual([
      expirationKey(PARTITION, 1_000, EARLY),
      expirationKey(PARTITION, 2_000, LATE),
    ]);
    expect(f.replica.clock.get(f.actor)).toBe(3);
  });
});

it("a row expires with the last of its siblings, and never if it is empty", () => {
  const siblings = [live(A, 1, 1, { expiresAtMs: 700 }), live(B, 1, 2, { expiresAtMs: 900 })];
  const rows = [[], siblings.slice(0, 1), siblings];
  expect(rows.map((dots) => rowExpiryMs(rowKeyOf("k"), dots))).toEqual([0, 700, 900]);
});

it("a row that did not expire before adds one key of the index to the batch, and removes none", () => {
  const f = new ReplicaFixture();
  f.replica.rows.expirations.replace(EARLY, 0, 1_000);
  expect(f.commit.fillingBytes.size).toBe(expirationKey(PARTITION, 1_000, EARLY).length);
});
