import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import { type RowKey, receiptRowKey } from "../../../src/codec/index.js";
import { changedRows } from "../../../src/replica/index.js";
import { B, C, clockOf } from "../crdt/row-builders.js";
import { ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, snapshotOf } from "./replica-probes.js";

const NOTHING = new VersionVector();

/** Adds the next dots of an actor to log and clock, one for each of the rows. */
function log(f: ReplicaFixture, actor: typeof B, names: readonly string[]): void {
  const before = f.replica.clock.get(actor);
  f.replica.addPointers(
    names.map((name, at) => ({
      actor,
      counter: before + at + 1,
      entry: { rowKey: rowKeyOf(name), requestId: undefined, following: 0, hlc: 9n },
    })),
  );
  f.replica.adopt(clockOf([actor, before + names.length]), undefined);
  f.settle();
}

function changedSince(f: ReplicaFixture, since: VersionVector, isWanted = (_rowKey: RowKey) => true) {
  const snapshot = snapshotOf(f);
  return answerOf<readonly RowKey[] | undefined>(f, (done) => changedRows(snapshot, since, isWanted, done));
}

const keysOf = (names: readonly string[]): RowKey[] => names.map((name) => rowKeyOf(name));

describe("the rows that have changed since a position", () => {
  it("are listed once each and in order, whichever actor wrote them", () => {
    const f = new ReplicaFixture();
    log(f, B, ["old", "d", "b", "d"]);
    log(f, C, ["older", "oldest", "b", "a"]);
    expect(changedSince(f, clockOf([B, 1], [C, 2]))).toEqual(keysOf(["a", "b", "d"]));
    expect(changedSince(f, f.replica.clock)).toEqual([]);
  });

  it("leave out the rows that are not wanted", () => {
    const f = new ReplicaFixture();
    log(f, B, ["a", "b", "c"]);
    expect(changedSince(f, NOTHING, (rowKey) => rowKey !== rowKeyOf("b"))).toEqual(keysOf(["a", "c"]));
  });

  it("leave out receipts, which change nothing", () => {
    const f = new ReplicaFixture();
    const entry = {
      rowKey: receiptRowKey("b", Buffer.from("k")),
      requestId: undefined,
      following: 0,
      hlc: 9n,
    };
    f.replica.addPointers([{ actor: C, counter: 1, entry }]);
    f.replica.adopt(clockOf([C, 1]), undefined);
    log(f, B, ["a"]);
    expect(changedSince(f, NOTHING)).toEqual(keysOf(["a"]));
  });

  it("are complete where the log is longer than a page", () => {
    const f = new ReplicaFixture();
    const names = Array.from({ length: 1_100 }, (_, at) => `k${10_000 + at}`);
    log(f, B, names);
    expect(changedSince(f, clockOf([B, 3]))).toEqual(keysOf(names.slice(3)));
  });

  it("are not known below the floor", () => {
    const f = new ReplicaFixture();
    log(f, B, ["a", "b", "c"]);
    f.replica.raiseFloor(B, 2);
    expect(changedSince(f, clockOf([B, 1]))).toBeUndefined();
    expect(changedSince(f, clockOf([B, 2]))).toEqual(keysOf(["c"]));
  });

  it("are not known if an entry is missing in the log", () => {
    const f = new ReplicaFixture();
    log(f, B, ["a"]);
    f.replica.adopt(clockOf([B, 2]), undefined);
    log(f, B, ["c"]);
    expect(changedSince(f, NOTHING)).toBeUndefined();
  });

  it("are not listed if their keys would take too much memory, where a row counts once however often it was written", () => {
    const f = new ReplicaFixture();
    const long = "x".repeat(4_000);
    const snapshot = snapshotOf(f);
    const listed = (keyAt: (counter: number) => string) => {
      snapshot.endsBeyond = () => [{ actor: B, counter: 5_000 }];
      snapshot.rowsWritten = (_end, first, done) =>
        done(Array.from({ length: 500 }, (_, at) => keyAt(first + at) as RowKey));
      return answerOf<readonly RowKey[] | undefined>(f, (done) =>
        changedRows(snapshot, NOTHING, () => true, done),
      );
    };
    expect(listed((counter) => `${counter}${long}`)?.length).toBeUndefined();
    expect(listed(() => long)?.length).toBe(1);
  });
});
