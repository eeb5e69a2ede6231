import { describe, expect, it } from "vitest";
import { DotJournal, type StoredJournal } from "../../../../src/replica/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { journalKey, numberOfJournal, type StoreKey } from "../../../../src/storage/index.js";
import { B } from "../../crdt/row-builders.js";
import { PARTITION, rowKeyOf } from "../replica-fixture.js";
import { keysOfKind, replicaOf } from "../replica-probes.js";

const ENTRY = { rowKey: rowKeyOf("k"), requestId: undefined, following: 0, hlc: 9n };

/** A log that only counts its entries, and notes the numbers of its chunks. */
class CountingLog {
  tailSize = 0;
  readonly chunks: number[] = [];
  readonly #journal: DotJournal;

  constructor(journal: DotJournal) {
    this.#journal = journal;
  }

  add(entries = 1): void {
    for (let left = entries; left > 0; left--)
      this.#journal.add(this, { partition: PARTITION, actor: B, counter: ++this.tailSize, entry: ENTRY });
  }

  writeChunk(number: number): void {
    this.chunks.push(number);
    this.tailSize = 0;
    this.#journal.emptied(this);
  }
}

/** A journal with two logs, on a disk that has no other journal. */
function opened(stored?: StoredJournal) {
  const f = replicaOf(1, true);
  for (const number of [
    ...(stored?.damaged ?? []),
    ...(stored?.records ?? []).map((record) => record.number),
  ])
    f.commit.put(journalKey(number), Buffer.alloc(1));
  f.settle();
  const journal = new DotJournal(f.commit, stored);
  /** Writes a batch, and returns the numbers of the records on the disk. */
  const batch = (): number[] => {
    f.commit.touch();
    f.settle();
    return keysOfKind(f, "j").map((key) => numberOfJournal(key as StoreKey));
  };
  return { f, journal, batch, one: new CountingLog(journal), other: new CountingLog(journal) };
}

describe("the journal", () => {
  it("writes one record for a batch that adds entries, and none for a batch that does not", () => {
    const { batch, f, journal, one, other } = opened();
    one.add(2);
    other.add();
    f.settle();
    expect(keysOfKind(f, "j")).toEqual([journalKey(1)]);
    expect([batch(), journal.next]).toEqual([[1], 2]);
  });

  it("has a log write a chunk as soon as it is full, and keeps a record until no log needs it", () => {
    withKnobs({ "log-chunk-entries": 3 }, () => {
      const { batch, one, other } = opened();
      one.add();
      batch();
      one.add();
      other.add();
      batch();
      one.add();
      expect([batch(), one.chunks, other.chunks]).toEqual([[1, 2, 3], [3], []]);
      expect(batch()).toEqual([2, 3]);
      other.add(2);
      batch();
      expect([batch(), one.chunks, other.chunks]).toEqual([[], [3], [4]]);
    });
  });

  it("goes on after the records of an earlier run, and removes those that no log has asked for", () => {
    const records = [4, 5, 6].map((number) => ({ number, entries: 1 }));
    const { batch, journal, one, other } = opened({ records, damaged: [], last: 8 });
    journal.needsFrom(one, 5);
    other.add();
    expect(batch()).toEqual([5, 6, 9]);
  });

  it("gives its next records higher numbers than a chunk that was taken over", () => {
    const { f, journal } = opened();
    journal.tookOver(40);
    journal.tookOver(30);
    expect(journal.next).toBe(1);
    f.settle();
    expect(journal.next).toBe(41);
  });

  it("keeps a damaged record until every log has got over its loss", () => {
    const { batch, journal, one, other } = opened({ records: [], damaged: [3], last: 3 });
    journal.hasLost(one);
    journal.hasLost(other);
    journal.hasRecovered(one);
    expect(batch()).toEqual([3]);
    journal.hasRecovered(other);
    expect(batch()).toEqual([]);
  });

  it("has logs write small chunks only while it has more entries than it may", () => {
    withKnobs({ "journal-entries": 5 }, () => {
      const { batch, journal, one } = opened({ records: [{ number: 1, entries: 3 }], damaged: [], last: 1 });
      one.tailSize = 3;
      journal.needsFrom(one, 1);
      const afterAdding = (entries: number): number[] => {
        one.add(entries);
        batch();
        return [...one.chunks];
      };
      expect([2, 1, 5, 1].map(afterAdding)).toEqual([[], [3], [3], [3, 5]]);
    });
  });

  it("has only some of the logs write small chunks in one batch: those that waited longest, and more for a larger batch", () => {
    const writersAfter = (entries: number): number[] => {
      const { batch, journal, one } = opened();
      const logs = Array.from({ length: 100 }, () => new CountingLog(journal));
      for (const log of logs) log.add();
      batch();
      withKnobs({ "journal-entries": 10 }, () => {
        one.add(entries);
        batch();
      });
      return logs.flatMap(({ chunks }, at) => (chunks.length > 0 ? [at] : []));
    };
    const [few, more] = [writersAfter(1), writersAfter(100)];
    expect(more).toEqual(more.map((_, at) => at));
    expect(few.length).toBeGreaterThan(1);
    expect(more.length).toBeGreaterThan(few.length);
    expect(more.length).toBeLessThan(100);
  });
});
