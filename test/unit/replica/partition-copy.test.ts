import { describe, expect, it } from "vitest";
import { actorOf, Context } from "../../../src/causality/index.js";
import {
  CodecError,
  RecordDamagedError,
  StoredEntries,
  type StoredEntry,
  sealRecord,
  writeRow,
} from "../../../src/codec/index.js";
import { ABSENT_ROW, DataType, damagedRow, type Row } from "../../../src/crdt/index.js";
import { scrub } from "../../../src/replica/index.js";
import { SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import {
  chunkKey,
  logKey,
  partitionKey,
  requestKey,
  rowRange,
  rowStoreKey,
} from "../../../src/storage/index.js";
import { B, clockOf, dot, live } from "../crdt/row-builders.js";
import { copyAll } from "./replica-copy.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, failNextScan, idOf, keysOfKind } from "./replica-probes.js";

const KEPT = rowKeyOf("kept");
const BRIEF = rowKeyOf("brief");
const REMOVED = rowKeyOf("removed", DataType.register);
const AHEAD = rowKeyOf("ahead");

it("a copy of a partition has all rows, and finds among them what expires, what is removed, and what is ahead of the clock", () => {
  const source = new ReplicaFixture();
  source.put(KEPT, "v");
  source.put(BRIEF, "v", undefined, 1_000);
  source.put(REMOVED, "v");
  source.remove(REMOVED);
  const context = new Context();
  context.add(actorOf(3, 1), 9);
  source.replica.join(AHEAD, { live: [], context });
  source.settle();
  const copy = new ReplicaFixture(new SimulatedWorld(2), 2);
  copyAll(source, copy);
  copy.crash();
  for (const rowKey of [KEPT, BRIEF, REMOVED, AHEAD])
    expect(copy.durable(rowKey)).toEqual(source.durable(rowKey));
  const found: { ahead?: unknown; due?: unknown; purged?: number } = {};
  const { aheadRows, rows, tombstones } = copy.replica;
  aheadRows.list(undefined, (rowKeys) => {
    found.ahead = rowKeys;
  });
  rows.expirations.due(1_001, 10, (_error, due) => {
    found.due = due.map(({ rowKey }) => rowKey);
  });
  copy.settle();
  tombstones.purge(
    () => true,
    (purged) => {
      found.purged = purged;
    },
  );
  copy.settle();
  expect(found).toEqual({ ahead: [AHEAD], due: [BRIEF], purged: 1 });
});

it("a copy that is discarded leaves nothing, and another one can take its place", () => {
  const source = new ReplicaFixture();
  source.put(KEPT, "v");
  source.settle();
  const copy = new ReplicaFixture(new SimulatedWorld(2), 2);
  copyAll(source, copy);
  copy.replica.copy.discard(() => undefined);
  copy.settle();
  expect(copy.durable(KEPT).live).toEqual([]);
  expect(copy.replica.sketch.checkpoint()).toBe("empty");
  copyAll(source, copy);
  expect(copy.durable(KEPT).live).toEqual(source.durable(KEPT).live);
  const wereWrong: boolean[] = [];
  scrub(copy.replica, { pause: (next) => next(), done: (wasWrong) => wereWrong.push(wasWrong) });
  copy.settle();
  expect(wereWrong).toEqual([false]);
});

function pageOf(entries: readonly StoredEntry[]) {
  return { entries: StoredEntries.of(entries), isLast: false };
}

function stored(key: string, row: Row = { ...ABSENT_ROW, live: [live(B, 1, 1)] }): StoredEntry {
  return [Buffer.from(key, "latin1"), sealRecord(key, (writer) => writeRow(writer, row))];
}

describe("a copy", () => {
  it.each<[string, (f: ReplicaFixture) => void, boolean]>([
    ["begins on a replica without rows", () => undefined, true],
    ["does not begin on a replica with a row, durable or not", (f) => f.put(KEPT), false],
    ["does not begin if the disk cannot tell whether there are rows", failNextScan, false],
  ])("%s, and keeps other writers away while it looks", (_name, prepare, hasBegun) => {
    const f = new ReplicaFixture();
    prepare(f);
    const answer = answerOf<boolean>(f, (done) => {
      f.replica.copy.begin(done);
      expect(f.replica.rows.isCopying).toBe(true);
    });
    expect([answer, f.replica.rows.isCopying]).toEqual([hasBegun, hasBegun]);
  });

  it("lets others write again once it is discarded", () => {
    const f = new ReplicaFixture();
    answerOf<boolean>(f, (done) => f.replica.copy.begin(done));
    answerOf<void>(f, (done) => f.replica.copy.discard(done));
    expect(f.replica.rows.isCopying).toBe(false);
  });

  it("counts the rows that it takes, and passes over an index of request ids, and notes a chunk that cannot be read as a loss", () => {
    const f = new ReplicaFixture();
    const rows = [rowStoreKey(PARTITION, KEPT), rowStoreKey(PARTITION, BRIEF)];
    const keys = [chunkKey(PARTITION, 3), requestKey(PARTITION, idOf(1)), ...rows];
    expect(f.replica.copy.take(pageOf(keys.map((key) => stored(key))))).toEqual({ brought: 2, kept: 0 });
    expect(f.replica.rows.isDurable).toBe(false);
    f.settle();
    expect(keysOfKind(f, "jklqr")).toEqual(rows.toSorted());
    expect(f.replica.log.hasLostRequests).toBe(true);
  });

  it.each([
    ["a row of the partition before", rowStoreKey(PARTITION - 1, KEPT)],
    ["a row of the next partition", rowStoreKey(PARTITION + 1, KEPT)],
    ["the first key after its rows", rowRange(PARTITION).to],
    ["a log entry of another partition", logKey(PARTITION + 1, B, 1)],
    ["the record of the partition itself", partitionKey(PARTITION)],
  ])("refuses %s", (_name, key) => {
    const { copy } = new ReplicaFixture().replica;
    expect(() => copy.take(pageOf([stored(key)]))).toThrow(
      new CodecError("a copied entry is of another partition"),
    );
  });

  it("refuses a row that its source has marked as damaged", () => {
    const { copy } = new ReplicaFixture().replica;
    const entry = stored(rowStoreKey(PARTITION, KEPT), damagedRow(clockOf([B, 1])));
    expect(() => copy.take(pageOf([entry]))).toThrow(RecordDamagedError);
  });

  it.each<[string, Row, readonly boolean[]]>([
    ["an ordinary row", { ...ABSENT_ROW, live: [live(B, 1, 1)] }, [false, false]],
    ["a tombstone", { ...ABSENT_ROW, live: [live(B, 1, 1, { isTombstone: true })] }, [true, false]],
    ["a row that is ahead", { ...ABSENT_ROW, ahead: Context.ofDots([dot(B, 4)]) }, [false, true]],
  ])("that takes %s tells whether a purge or a sweep is needed", (_name, row, needs) => {
    const { copy, rows } = new ReplicaFixture().replica;
    rows.mayHaveTombstones = false;
    rows.mayBeAhead = false;
    copy.take(pageOf([stored(rowStoreKey(PARTITION, REMOVED), row)]));
    expect([rows.mayHaveTombstones, rows.mayBeAhead]).toEqual(needs);
  });
});
