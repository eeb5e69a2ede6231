/** What a log does with the request of a lost write, however the disk has it. */
import { describe, expect, it } from "vitest";
import type { LogEntry, RowKey } from "../../../../src/codec/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { B } from "../../crdt/row-builders.js";
import { type ReplicaFixture, rowKeyOf } from "../replica-fixture.js";
import { idOf, replicaOf } from "../replica-probes.js";

const ROW_KEYS = ["a", "b", "c", "d", "e", "f"].map((name) => rowKeyOf(name));
const rowOf = (counter: number): RowKey => ROW_KEYS[counter - 1] ?? rowKeyOf("none");

/** The first request wrote one row, the second one three, and the third one again one. The last dot has no request. */
const ENTRIES: readonly LogEntry[] = [
  { requestId: idOf(1), following: 0 },
  { requestId: idOf(2), following: 2 },
  { requestId: idOf(2), following: 1 },
  { requestId: idOf(2), following: 0 },
  { requestId: idOf(3), following: 0 },
  { requestId: undefined, following: 0 },
].map((part, at) => ({ rowKey: rowOf(at + 1), hlc: 9n, ...part }));

/** For each of the three requests, its last counter or what else the log says of it. */
function requestsOf({ replica }: ReplicaFixture): unknown[] {
  return [1, 2, 3].map((number) => {
    const found = replica.log.findRequest(idOf(number));
    return typeof found === "object" ? found.counter : found;
  });
}

describe.each([
  ["in the journal", false, 100],
  ["in a chunk", false, 1],
  ["of format 1", true, 100],
])("a log %s", (_where, isOfFormat1, chunkEntries) => {
  function withEntries(count = ENTRIES.length): ReplicaFixture {
    const f = replicaOf(1, isOfFormat1);
    withKnobs({ "log-chunk-entries": chunkEntries }, () => {
      for (const [at, entry] of ENTRIES.slice(0, count).entries()) f.replica.log.add(B, at + 1, entry);
      f.settle();
    });
    return f;
  }

  const isPartOfRequest = (entry: LogEntry | undefined): boolean =>
    entry?.requestId !== undefined && entry.isLostInPart !== true;

  it("forgets the request of a lost write of one row, and keeps the entry", () => {
    const f = withEntries();
    f.replica.log.dropRequest(B, 5, rowOf(5));
    expect(requestsOf(f)).toEqual([1, 4, undefined]);
    expect(f.replica.log.read(B, 5)).toMatchObject({ rowKey: rowOf(5), requestId: undefined });
  });

  it.each([2, 3, 4])(
    "no longer knows whether a write of several rows was applied once its dot %i is lost",
    (lost) => {
      const f = withEntries();
      f.replica.log.dropRequest(B, lost, rowOf(lost));
      f.settle();
      f.crash();
      expect(requestsOf(f)).toEqual([1, "damaged", 5]);
      const entries = ENTRIES.map((_, at) => f.replica.log.read(B, at + 1));
      expect(entries.map((entry) => entry?.rowKey)).toEqual(ROW_KEYS);
      expect(entries.map(isPartOfRequest)).toEqual([true, false, false, false, true, false]);
    },
  );

  it("makes up no entry for a part of the lost write that has not arrived", () => {
    const f = withEntries(3);
    f.replica.log.dropRequest(B, 2, rowOf(2));
    expect(requestsOf(f)).toEqual([1, "damaged", undefined]);
    expect(f.replica.log.read(B, 4)).toBeUndefined();
  });

  it("changes nothing for a dot of another row, a dot without a request, or one that it does not have", () => {
    const f = withEntries();
    f.replica.log.dropRequest(B, 1, rowOf(2));
    f.replica.log.dropRequest(B, 6, rowOf(6));
    f.replica.log.dropRequest(B, 7, rowOf(1));
    expect(requestsOf(f)).toEqual([1, 4, 5]);
    expect(f.commit.fillingBytes.size).toBe(0);
  });
});
