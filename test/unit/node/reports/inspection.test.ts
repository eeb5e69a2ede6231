/** What an inspection tells of the clocks of a node and of the rows on its disk. */
import { describe, expect, it, vi } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { RowInspection } from "../../../../src/node/index.js";
import type { StartedNode } from "../../../../src/node/node.js";
import { inspect, inspectRows } from "../../../../src/node/reports/inspection.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { rowStoreKey } from "../../../../src/storage/index.js";
import { B, C, clockOf, live } from "../../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";
import { keysOf, ListedRows } from "../listed-rows.js";

const NOTHING: RowInspection = {
  ...{
    partition: PARTITION,
    rows: 0,
    tombstones: 0,
    tombstonesAhead: 0,
    rowsAhead: 0,
    actorsAhead: new Set(),
    rowsDamaged: 0,
  },
  ...{ rowsExpiring: 0, expirations: 0, siblingsMax: 0, logEntries: 0, logEntriesDue: 0 },
};
const FILLS = { operations_in_flight: { size: 1, max: 2 } };

function register(name: string): ReturnType<typeof rowKeyOf> {
  return rowKeyOf(name, DataType.register);
}

function nodeOf(...fixtures: readonly ReplicaFixture[]): StartedNode {
  const replicas = new Map(fixtures.map(({ replica }) => [replica.partition, replica]));
  return { incarnation: 5, replicas, fills: () => FILLS } as unknown as StartedNode;
}

/** Two empty replicas on one time. The first one has the higher partition. */
function pair(): [ReplicaFixture, ReplicaFixture] {
  const high = new ReplicaFixture();
  const low = new ReplicaFixture(high.world, 2);
  Object.assign(low.replica, { partition: 2 });
  return [high, low];
}

function rowsOf(first: ReplicaFixture, ...others: readonly ReplicaFixture[]): unknown[] {
  const told: unknown[] = [];
  first.settle();
  inspectRows(nodeOf(first, ...others), (error, partitions) => told.push(error?.message, partitions));
  first.settle();
  return told;
}

it("an inspection tells the clocks and the doubt of each partition, in their order", () => {
  const [high, low] = pair();
  for (const name of ["a", "b"]) high.put(rowKeyOf(name));
  high.replica.raiseFloor(high.actor, 1);
  high.replica.closeActors(4, 6);
  high.settle();
  high.put(rowKeyOf("pending"));
  low.replica.setDoubt(newDoubt("empty"));
  const at = (counter: number): unknown => [[high.actor, counter]];
  expect(inspect(nodeOf(high, low))).toEqual({
    incarnation: 5,
    partitions: [
      { partition: 2, clock: [], durableClock: [], floor: [], closed: [], doubt: newDoubt("empty") },
      {
        partition: PARTITION,
        clock: at(3),
        durableClock: at(2),
        floor: at(1),
        closed: [[4, 6]],
        doubt: undefined,
      },
    ],
    fills: FILLS,
  });
});

describe("an inspection of rows", () => {
  it("tells of each partition, in their order", () =>
    expect(rowsOf(...pair())).toEqual([undefined, [{ ...NOTHING, partition: 2 }, NOTHING]]));

  it("leaves out a partition that the node gives up meanwhile", () => {
    const [high, low] = pair();
    high.put(register("a"));
    high.settle();
    const done = vi.fn();
    inspectRows(nodeOf(high, low), done);
    high.replica.giveUp();
    high.replica.copy.discard(() => undefined);
    high.settle();
    expect(done.mock.calls).toEqual([[undefined, [{ ...NOTHING, partition: 2 }]]]);
  });

  it("counts tombstones, rows that expire, and the entries of the log", () => {
    const fixture = new ReplicaFixture();
    for (const name of ["a", "b", "c"]) fixture.put(register(name));
    fixture.remove(register("a"));
    for (const name of ["d", "e"]) fixture.put(register(name), "v", undefined, 2 ** 45);
    const counts = {
      rows: 5,
      tombstones: 1,
      rowsExpiring: 2,
      expirations: 2,
      logEntries: 6,
      logEntriesDue: 6,
    };
    expect(rowsOf(fixture)).toEqual([undefined, [{ ...NOTHING, ...counts }]]);
  });

  it("tells the most siblings that a multi has", () => {
    const fixture = new ReplicaFixture();
    for (const name of ["a", "b", "b", "b", "c", "c"]) fixture.put(rowKeyOf(name));
    expect(rowsOf(fixture)).toMatchObject([undefined, [{ rows: 3, siblingsMax: 3 }]]);
  });

  it("counts the rows that are ahead of the clock, and names the actors in them", () => {
    const fixture = new ReplicaFixture();
    fixture.put(register("own"));
    for (const [name, dot] of [
      ["a", live(B, 1, 5)],
      ["b", live(C, 9, 5)],
    ] as const)
      fixture.replica.join(register(name), { live: [dot], context: Context.ofDots([dot]) });
    expect(rowsOf(fixture)).toMatchObject([
      undefined,
      [{ rows: 3, rowsAhead: 2, actorsAhead: new Set([B, C]) }],
    ]);
  });

  it("counts the tombstones that are ahead of the clock apart from other rows that are", () => {
    const fixture = new ReplicaFixture();
    const [value, tombstone] = [live(B, 1, 5), live(C, 9, 5, { isTombstone: true })];
    fixture.replica.join(register("a"), { live: [value], context: Context.ofDots([value]) });
    fixture.replica.join(register("b"), { live: [tombstone], context: Context.ofDots([tombstone]) });
    expect(rowsOf(fixture)).toMatchObject([undefined, [{ rowsAhead: 2, tombstones: 1, tombstonesAhead: 1 }]]);
  });

  it("counts the rows that fail their checksum", () => {
    const fixture = new ReplicaFixture();
    for (const name of ["a", "b", "c"]) fixture.put(register(name));
    fixture.rot(rowStoreKey(PARTITION, register("b")));
    expect(rowsOf(fixture)).toMatchObject([undefined, [{ rows: 3, rowsDamaged: 1 }]]);
  });

  it("counts the log between the floor and the clock, and shows that entries are missing", () => {
    const fixture = new ReplicaFixture();
    const [first] = ["a", "b", "c", "d", "e"].map((name) => fixture.put(register(name)));
    if (first === undefined) throw new Error("unreachable");
    fixture.replica.raiseFloor(fixture.actor, 2);
    fixture.replica.adopt(clockOf([B, 4]), undefined);
    fixture.replica.addPointers([{ actor: B, counter: 5, entry: first }]);
    expect(rowsOf(fixture)).toMatchObject([undefined, [{ logEntries: 3, logEntriesDue: 7 }]]);
  });

  it("counts each row once where there are many pages of them", () => {
    const fixture = new ReplicaFixture();
    for (let at = 0; at < 1_100; at++) fixture.put(register(`k${at}`));
    expect(rowsOf(fixture)).toMatchObject([undefined, [{ rows: 1_100 }]]);
  });

  it.each(["rows", "expirations"])("ends with the failure of a scan of %s, and tells no part", (what) => {
    const [high, low] = pair();
    const [{ rows }, error] = [low.replica, new Error("the disk is gone")];
    if (what === "rows")
      vi.spyOn(rows, "scan").mockImplementation((_after, _limit, _view, done) => done(error, []));
    else vi.spyOn(rows.expirations, "count").mockImplementation((_nowMs, _limit, done) => done(error, 0));
    expect(rowsOf(high, low)).toEqual(["the disk is gone", []]);
  });

  it.each([
    [
      "tells the caller and the node of a row that the store cannot read",
      new StoreError("IO", "no"),
      ["no", []],
    ],
    ["lets an error through that is not one of the store", new TypeError("no"), []],
  ])("%s", (_what, error, expected) => {
    const disk = new ListedRows();
    const replica = disk.replica(keysOf("b", 1));
    vi.spyOn(replica.rows, "readDurable").mockImplementation(() => {
      throw error;
    });
    const told: unknown[] = [];
    const node = { replicas: new Map([[0, replica]]) } as unknown as StartedNode;
    inspectRows(node, (failure, partitions) => told.push(failure?.message, partitions));
    expect(() => disk.settle()).toThrow(error);
    expect(told).toEqual(expected);
  });

  it("tells the caller of a log that the store cannot read", () => {
    const fixture = new ReplicaFixture();
    const error = new StoreError("IO", "no");
    fixture.put(register("a"));
    fixture.settle();
    vi.spyOn(fixture.replica.rows, "scan").mockImplementation((_after, _limit, _view, done) =>
      done(undefined, []),
    );
    vi.spyOn(fixture.replica.rows.expirations, "count").mockImplementation((_nowMs, _limit, done) =>
      done(undefined, 0),
    );
    vi.spyOn(fixture.replica.log, "countersAfter").mockImplementation(() => {
      throw error;
    });
    const done = vi.fn();
    expect(() => inspectRows(nodeOf(fixture), done)).toThrow(error);
    expect(done.mock.calls).toEqual([[error, []]]);
  });
});
