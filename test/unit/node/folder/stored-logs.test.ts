import { describe, expect, it } from "vitest";
import { readStoredLogs, StoredLogs } from "../../../../src/node/folder/stored-logs.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { chunkHeadKey, journalKey } from "../../../../src/storage/index.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { chunkRecords, journalRecord, loggedDot, WRITER } from "../stored-records.js";

function read(f: FolderFixture, hasHoles = false): [Error | undefined, StoredLogs] {
  return f.withStore((store) =>
    f.outcomeOf<[Error | undefined, StoredLogs]>((done) => readStoredLogs(f.runtime, store, hasHoles, done)),
  );
}

describe("the tail of a log", () => {
  it.each<[string, number[], number[], number[]]>([
    ["all records where there is no chunk", [], [], [1, 2, 3, 4, 5, 6, 7]],
    ["the records after the last chunk", [2, 5], [], [6, 7]],
    ["the records of a damaged first chunk", [4, 6], [2], [1, 2, 7]],
    ["the records of a damaged chunk between others", [2, 6], [4], [3, 4, 7]],
    ["the records of a damaged last chunk", [2, 4], [6], [5, 6, 7]],
    ["the records of several damaged chunks", [2, 5, 7], [1, 4], [1, 3, 4]],
  ])("has %s", (_what, whole, damaged, tail) => {
    const logs = new StoredLogs();
    for (const number of whole) logs.addChunk(chunkHeadKey(3, number), { runs: [], ids: [] });
    for (const number of damaged) logs.addChunk(chunkHeadKey(3, number), undefined);
    for (let number = 1; number <= 7; number++) logs.addRecord(number, [loggedDot(3, 10 + number)]);
    expect(logs.take(3)).toMatchObject({
      damaged,
      tail: tail.map((record) => ({ record, counter: 10 + record })),
      hasLostEntries: damaged.length > 0,
    });
  });
});

it("the number in a damaged key does not carry the journal beyond what can be counted", () => {
  const logs = new StoredLogs();
  logs.addRecord(7, []);
  logs.addRecord(2 ** 56 + 8, undefined);
  expect(logs.last).toBe(7);
});

describe("reading the logs of a store", () => {
  it("gives each partition its chunks and its part of the journal, once", () => {
    const f = new FolderFixture().plant(
      ...chunkRecords(3, 4, 11),
      ...chunkRecords(5, 9, 21),
      journalRecord(4, loggedDot(3, 11)),
      journalRecord(6, loggedDot(3, 12), loggedDot(5, 21)),
    );
    const [error, logs] = withKnobs({ "stored-page-entries": 1 }, () => read(f));
    expect([error, f.logged]).toEqual([undefined, []]);
    const records = [
      { number: 4, entries: 1 },
      { number: 6, entries: 2 },
    ];
    expect(logs).toMatchObject({ records, damaged: [], last: 9 });
    const nothing = { chunks: [], damaged: [], tail: [], hasLostEntries: false };
    const chunk = (number: number, at: number) => ({
      number,
      runs: [{ actor: WRITER, first: at, last: at }],
      ids: [],
    });
    expect(logs.take(3)).toEqual({
      ...nothing,
      chunks: [chunk(4, 11)],
      tail: [{ ...loggedDot(3, 12), record: 6 }],
    });
    expect(logs.take(5)).toEqual({ ...nothing, chunks: [chunk(9, 21)] });
    expect(logs.take(3)).toEqual(nothing);
  });

  it("takes a damaged record of the journal for a loss in every partition, and logs it", () => {
    const f = new FolderFixture().plant([journalKey(8), GARBAGE]);
    const [, logs] = read(f);
    expect(logs).toMatchObject({ records: [], damaged: [8], last: 8 });
    expect(logs.take(1).hasLostEntries).toBe(true);
    expect(f.logged).toEqual([["error", expect.stringMatching(/^a record of the journal is damaged/), {}]]);
  });

  it("takes a damaged head for a loss in its own partition, and names all such partitions in one line", () => {
    const f = new FolderFixture().plant([chunkHeadKey(3, 4), GARBAGE], [chunkHeadKey(5, 2), GARBAGE]);
    const [, logs] = read(f);
    expect([3, 4, 5].map((partition) => logs.take(partition).hasLostEntries)).toEqual([true, false, true]);
    expect(f.logged).toEqual([
      ["error", expect.stringMatching(/^parts of the logs/), { partitions: [3, 5] }],
    ]);
  });

  it("looks for the chunk of each head after a repair, and only then", () => {
    const f = new FolderFixture().plant(chunkRecords(3, 4, 11)[0], ...chunkRecords(3, 6, 12));
    expect(read(f)[1].take(3).damaged).toEqual([]);
    expect(f.steps.filter((step) => step.startsWith("get"))).toEqual([]);
    expect(read(f, true)[1].take(3)).toMatchObject({ damaged: [4], chunks: [{ number: 6 }] });
    f.failsAt = (step) => step.startsWith("get");
    expect(read(f, true)[1].take(3)).toMatchObject({ damaged: [4, 6], chunks: [] });
  });

  it.each(["scan i", "scan j"])("fails with the disk, at the %s", (failing) => {
    const f = new FolderFixture();
    f.failsAt = (step) => step === failing;
    expect(read(f)[0]).toBe(f.failure);
  });
});
