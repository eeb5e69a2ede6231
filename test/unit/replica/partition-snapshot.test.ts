import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import { openRecord, type RowKey, readRequestRecord, type StoredEntry } from "../../../src/codec/index.js";
import type { PartitionSnapshot, SnapshotRow } from "../../../src/replica/index.js";
import { walkLog } from "../../../src/replica/log-walk.js";
import { type PageLimits, withKnobs } from "../../../src/runtime/index.js";
import { logKey, requestKey, rowStoreKey } from "../../../src/storage/index.js";
import { B, C, clockOf, dot } from "../crdt/row-builders.js";
import { copyAll } from "./replica-copy.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, idOf, replicaOf, snapshotOf } from "./replica-probes.js";

const NOTHING = new VersionVector();
const AMPLE: PageLimits = { entries: 100, bytes: 1_000_000 };
const [K1, K2, K3] = [rowKeyOf("a"), rowKeyOf("b"), rowKeyOf("c")];

type LogAs = Parameters<PartitionSnapshot["stored"]>[2];

/** A replica with three rows, each written by a request and in a batch of its own. */
function withRows(isOfFormat1 = false): ReplicaFixture {
  const f = replicaOf(1, isOfFormat1);
  for (const [at, rowKey] of [K1, K2, K3].entries()) {
    f.put(rowKey, "v", idOf(at + 1));
    f.settle();
  }
  return f;
}

/** All pages of a copy that have entries. */
function pagesOf(f: ReplicaFixture, most: PageLimits, logAs: LogAs): (readonly StoredEntry[])[] {
  const snapshot = snapshotOf(f);
  const pages: (readonly StoredEntry[])[] = [];
  for (let isLast = false; !isLast && pages.length < 20;) {
    const [entries, isEnd] = answerOf<readonly [readonly StoredEntry[], boolean]>(f, (done) =>
      snapshot.stored({ after: pages.at(-1)?.at(-1)?.[0] }, most, logAs, (read, isEnd) =>
        done([read, isEnd]),
      ),
    );
    if (entries.length > 0) pages.push(entries);
    isLast = isEnd;
  }
  return pages;
}

const keyOf = ([key]: StoredEntry): string => key.toString("latin1");
const kindsOf = (page: readonly StoredEntry[]): string =>
  page.map((entry) => keyOf(entry).charAt(0)).join("");
const bytesOf = (page: readonly StoredEntry[] = []): number =>
  page.reduce((sum, [key, record]) => sum + key.length + record.length, 0);

describe("a snapshot of a replica", () => {
  it("shows the clock and the rows of its moment, whatever is written later", () => {
    const f = withRows();
    const [snapshot, before] = [snapshotOf(f), f.live(K1)];
    f.remove(K1);
    f.put(rowKeyOf("later"));
    f.settle();
    expect(snapshot.record?.clock.entries()).toEqual([[f.actor, 3]]);
    const rowsAt = (bytesMax: number) =>
      answerOf<readonly SnapshotRow[]>(f, (done) => snapshot.rowsAt([K1, rowKeyOf("later")], bytesMax, done));
    expect(rowsAt(1_000)).toMatchObject([
      { rowKey: K1, row: { live: before, damagedAt: undefined } },
      { row: { live: [], damagedAt: undefined } },
    ]);
    expect(rowsAt(1)).toHaveLength(1);
  });

  it("shows a row whose record cannot be read as damaged, among the others of a range", () => {
    const f = withRows();
    const { actor } = f;
    f.rot(rowStoreKey(PARTITION, K2));
    const snapshot = snapshotOf(f);
    const rows = answerOf<readonly SnapshotRow[]>(f, (done) =>
      snapshot.rows({ from: K1, to: K3, isReverse: false }, AMPLE, done),
    );
    expect(rows.map(({ rowKey, row }) => [rowKey, row.live.length, row.damagedAt?.entries()])).toEqual([
      [K1, 1, undefined],
      [K2, 0, [[actor, 3]]],
    ]);
  });

  it("has the floor of a trim that is not on the disk yet", () => {
    const f = withRows();
    f.replica.trimLog(clockOf([f.actor, 2]));
    expect(snapshotOf(f).record?.floor.entries()).toEqual([[f.actor, 2]]);
  });

  it("has the floor of such a trim if its actor was forgotten since, so that a copy takes no entry for lost", () => {
    const [f, copy] = [withRows(), replicaOf(2)];
    f.replica.closeActors(1, 1);
    f.settle();
    f.replica.trimLog(clockOf([f.actor, 3]));
    f.replica.forgetActors(1, 1);
    copyAll(f, copy);
    expect(walkLog(copy.replica, new VersionVector(), copy.replica.clock, () => true)).toBe("below-floor");
    expect(copy.replica.log.hasLostRequests).toBe(false);
  });

  it("has no floor above its clock while the end of a full sync waits for the disk, so that a copy serves later writes", () => {
    const [f, author, copy] = [withRows(), replicaOf(2), replicaOf(3)];
    const [first, second] = [author.put(K1), author.put(K2)];
    f.replica.apply(first);
    f.settle();
    f.replica.adopt(author.replica.clock, author.replica.clock);
    copyAll(f, copy);
    const position = copy.replica.clock.copy();
    expect(copy.replica.apply(second)).toBe("applied");
    expect(walkLog(copy.replica, position, copy.replica.clock, () => true)).toBe("all-taken");
  });

  it("names the last dot of each actor that is beyond a position, unless the log is trimmed beyond it", () => {
    const f = new ReplicaFixture();
    expect(snapshotOf(f).endsBeyond(NOTHING)).toEqual([]);
    f.replica.adopt(clockOf([B, 5], [C, 7]), clockOf([C, 3]));
    f.settle();
    const snapshot = snapshotOf(f);
    expect(snapshot.endsBeyond(clockOf([B, 4], [C, 3]))).toEqual([dot(B, 5), dot(C, 7)]);
    expect(snapshot.endsBeyond(clockOf([B, 5], [C, 6]))).toEqual([dot(C, 7)]);
    expect(snapshot.endsBeyond(clockOf([B, 4], [C, 2]))).toBeUndefined();
  });

  it("cannot serve a position that lacks dots of an actor which was forgotten", () => {
    const f = new ReplicaFixture();
    f.replica.adopt(clockOf([B, 5]), undefined);
    f.replica.closeActors(2, 1);
    f.replica.forgetActors(2, 1);
    f.settle();
    const snapshot = snapshotOf(f);
    expect([4, 5].map((counter) => snapshot.endsBeyond(clockOf([B, counter])))).toEqual([undefined, []]);
  });

  it.each([false, true])(
    "names the rows of a stretch of the log, if it has all of it (in format 1: %s)",
    (isOfFormat1) => {
      const f = withRows(isOfFormat1);
      const snapshot = snapshotOf(f);
      const written = (first: number, last: number) =>
        answerOf<readonly RowKey[] | undefined>(f, (done) =>
          snapshot.rowsWritten(dot(f.actor, last), first, done),
        );
      expect([written(1, 2), written(2, 3), written(2, 4)]).toEqual([[K1, K2], [K2, K3], undefined]);
    },
  );

  it("names the rows of a stretch of the log in parts, if its chunks are large", () => {
    const f = new ReplicaFixture();
    const rowKeys = Array.from({ length: 100 }, (_, at) => rowKeyOf(String(at).padEnd(4_000)));
    withKnobs({ "log-chunk-entries": 1 }, () => {
      for (const rowKey of rowKeys) {
        f.put(rowKey);
        f.settle();
      }
    });
    const snapshot = snapshotOf(f);
    const from = (first: number) =>
      answerOf<readonly RowKey[] | undefined>(f, (done) =>
        snapshot.rowsWritten(dot(f.actor, 100), first, done),
      ) ?? [];
    const { length } = from(1);
    expect(length).toBeLessThan(100);
    expect([...from(1), ...from(length + 1)]).toEqual(rowKeys);
  });

  it("answers nothing once it is closed", () => {
    const f = withRows();
    const snapshot = snapshotOf(f);
    const answers: unknown[] = [];
    snapshot.rowsWritten(dot(f.actor, 1), 1, (rowKeys) => answers.push(rowKeys));
    snapshot.close();
    f.settle();
    expect(answers).toEqual([]);
  });
});

describe("the pages of a copy", () => {
  it.each<[LogAs, boolean, string[]]>([
    ["chunks", false, ["kk", "k", "rr", "r"]],
    ["chunks", true, ["ll", "l", "rr", "r"]],
    ["entries", false, ["ll", "l", "rr", "r"]],
    ["entries and index", false, ["ql", "ql", "ql", "rr", "r"]],
  ])(
    "have the log as %s (in format 1: %s) and then the rows, with a limited number of entries",
    (logAs, isOfFormat1, kinds) => {
      const f = withKnobs({ "log-chunk-entries": 1 }, () => withRows(isOfFormat1));
      expect(pagesOf(f, { ...AMPLE, entries: 2 }, logAs).map(kindsOf)).toEqual(kinds);
    },
  );

  it("go on after a part of the log of which nothing can be read", () => {
    const f = withRows(true);
    const { actor } = f;
    for (const counter of [1, 2]) f.rot(logKey(PARTITION, actor, counter));
    expect(pagesOf(f, { ...AMPLE, entries: 2 }, "entries").map(kindsOf)).toEqual(["l", "rr", "r"]);
  });

  it("end with the log entry that reaches the limit of bytes", () => {
    const f = withRows();
    const bytes = bytesOf(pagesOf(f, { ...AMPLE, entries: 2 }, "entries")[0]);
    const firstPage = (most: number) => pagesOf(f, { ...AMPLE, bytes: most }, "entries").map(kindsOf)[0];
    expect([firstPage(bytes), firstPage(bytes + 1)]).toEqual(["ll", "lll"]);
  });

  it("end with the chunk that reaches the limit of bytes", () => {
    const f = withKnobs({ "log-chunk-entries": 1 }, () => withRows());
    const bytes = pagesOf(f, AMPLE, "chunks")[0]?.[0]?.[1].length ?? 0;
    const firstPage = (most: number) => pagesOf(f, { ...AMPLE, bytes: most }, "chunks").map(kindsOf)[0];
    expect([firstPage(bytes), firstPage(bytes + 1)]).toEqual(["k", "kk"]);
  });

  it("have an index that leads from a request id to the last dot of its write, unless that is lost in part", () => {
    const f = new ReplicaFixture();
    const { actor, hlc } = f.put(K1, "v", idOf(1), 0, 1);
    f.put(K2, "v", idOf(1));
    f.put(K1, "v");
    f.put(K1, "v", idOf(2), 0, 1);
    f.put(K3, "v", idOf(2));
    f.replica.log.dropRequest(actor, 5, K3);
    f.settle();
    const [page = []] = pagesOf(f, AMPLE, "entries and index");
    const [index, entry] = [
      requestKey(PARTITION, idOf(1)),
      (counter: number) => logKey(PARTITION, actor, counter),
    ];
    expect(page.map(keyOf)).toEqual([index, entry(1), index, entry(2), entry(3), entry(4), entry(5)]);
    expect(page[0] && openRecord(index, page[0][1], readRequestRecord)).toEqual({ actor, counter: 2, hlc });
  });
});
