import { describe, expect, it } from "vitest";
import type { Actor, Dot } from "../../../../src/causality/index.js";
import {
  headOf,
  openRecord,
  readLoggedDots,
  sealRecord,
  writeLoggedDots,
} from "../../../../src/codec/index.js";
import { type JournaledDot, type LogChunk, LogContents } from "../../../../src/replica/log/log-contents.js";
import { addressOfChunk, chunkKey, type StoreKey } from "../../../../src/storage/index.js";
import { A, B, C, dot } from "../../crdt/row-builders.js";
import { PARTITION, rowKeyOf } from "../replica-fixture.js";

function logged(actor: Actor, counter: number, record = 30, name = `k${counter}`): JournaledDot {
  const entry = { rowKey: rowKeyOf(name), requestId: undefined, following: 0, hlc: 9n };
  return { partition: PARTITION, actor, counter, entry, record };
}

/** The contents of a log, over records in memory. */
class Log {
  readonly records = new Map<StoreKey, Buffer>();
  readonly reads: number[] = [];
  readonly readRecord = (key: StoreKey): Buffer | undefined => {
    this.reads.push(addressOfChunk(key).number);
    return this.records.get(key);
  };
  readonly contents = new LogContents(PARTITION, this.readRecord);

  addChunk(number: number, actor: Actor, counters: readonly number[]): LogChunk {
    const [key, dots] = [chunkKey(PARTITION, number), counters.map((counter) => logged(actor, counter))];
    this.records.set(
      key,
      sealRecord(key, (writer) => writeLoggedDots(writer, dots)),
    );
    const chunk = { number, runs: headOf(dots).runs };
    this.contents.addChunk(chunk);
    return chunk;
  }
}

/** One actor has the counters 3, 4 and 9, 10 in two chunks, and 1, 6, 7, 12 and 15 in the tail. */
function scattered(): Log {
  const log = new Log();
  log.addChunk(10, B, [3, 4]);
  log.addChunk(20, B, [9, 10]);
  for (const counter of [12, 6, 15, 1, 7]) expect(log.contents.addNew(logged(B, counter))).toBe(true);
  return log;
}

const HELD = [1, 3, 4, 6, 7, 9, 10, 12, 15];
const COUNTERS = Array.from({ length: 17 }, (_, at) => at);

describe("the contents of a log", () => {
  it("have exactly the entries that were added, in whatever order and wherever they are", () => {
    const { contents } = scattered();
    expect(COUNTERS.filter((counter) => contents.has(B, counter))).toEqual(HELD);
    expect(COUNTERS.filter((counter) => contents.has(A, counter))).toEqual([]);
    expect(COUNTERS.map((counter) => contents.read(B, counter)?.rowKey)).toEqual(
      COUNTERS.map((counter) => (HELD.includes(counter) ? rowKeyOf(`k${counter}`) : undefined)),
    );
  });

  it("list the counters above any given one in order, between chunks, too", () => {
    const { contents } = scattered();
    for (const above of COUNTERS)
      expect([...contents.countersAfter(B, above)]).toEqual(HELD.filter((counter) => counter > above));
  });

  it("take no dot twice", () => {
    const { contents } = scattered();
    expect(HELD.filter((counter) => contents.addNew(logged(B, counter, 31, "again")))).toEqual([]);
    expect(contents.tailSize).toBe(5);
    const log = new Log();
    log.addChunk(10, B, [3, 4]);
    expect([4, 5].map((counter) => log.contents.addNew(logged(B, counter)))).toEqual([false, true]);
  });

  it("let an entry take the place of one of the same dot in the tail", () => {
    const { contents } = scattered();
    contents.add(logged(B, 7, 31, "again"));
    expect([contents.read(B, 7)?.rowKey, contents.tailSize]).toEqual([rowKeyOf("again"), 5]);
  });

  it("list their dots by actor and counter after a given one, and read no chunk for that", () => {
    const log = new Log();
    log.addChunk(10, B, [1, 2]);
    log.addChunk(20, B, [3]);
    for (const each of [logged(C, 1), logged(A, 2), logged(B, 4)]) log.contents.add(each);
    const dotsAfter = (last?: Dot) =>
      [...log.contents.dotsAfter(last)].map(({ actor, counter }) => dot(actor, counter));
    expect(dotsAfter()).toEqual([dot(A, 2), dot(B, 1), dot(B, 2), dot(B, 3), dot(B, 4), dot(C, 1)]);
    expect(dotsAfter(dot(B, 1))).toEqual([dot(B, 2), dot(B, 3), dot(B, 4), dot(C, 1)]);
    expect([3, 4].map((counter) => log.contents.keyOf(dot(B, counter)))).toEqual([
      chunkKey(PARTITION, 20),
      undefined,
    ]);
    expect(log.reads).toEqual([]);
    expect(log.contents.tailDots()).toMatchObject([dot(A, 2), dot(B, 4), dot(C, 1)]);
  });

  it("read a chunk once for its entries, and again only after it has changed", () => {
    const log = new Log();
    const [first, second] = [log.addChunk(10, B, [1, 2, 3]), log.addChunk(20, B, [4])];
    log.contents.read(B, 1);
    log.contents.changed(second);
    log.contents.read(B, 2);
    expect(log.reads).toEqual([10]);
    log.contents.changed(first);
    log.contents.read(B, 3);
    expect(log.reads).toEqual([10, 10]);
  });

  it("lose the entries of a chunk that is removed, and no others", () => {
    const log = new Log();
    const [first, second] = [log.addChunk(10, B, [1, 2, 6]), log.addChunk(20, B, [3, 4, 7])];
    log.contents.removeChunk(first);
    expect([...log.contents.countersAfter(B, 0)]).toEqual([3, 4, 7]);
    expect([...log.contents.chunks.keys()]).toEqual([20]);
    log.contents.removeChunk(second);
    expect([...log.contents.countersAfter(B, 0)]).toEqual([]);
  });

  it("are empty after they were cleared", () => {
    const { contents } = scattered();
    contents.clear();
    expect([contents.tailSize, contents.chunks.size, [...contents.countersAfter(B, 0)]]).toEqual([0, 0, []]);
  });

  it("trim the tail as far as entries are due, and know the oldest journal record of the rest", () => {
    const { contents } = new Log();
    for (const each of [logged(A, 1, 5), logged(B, 1, 6), logged(B, 2, 8), logged(C, 1, 7), logged(C, 2, 9)])
      contents.add(each);
    expect(contents.oldestRecord).toBe(5);
    expect(contents.trimTail((actor, counter) => actor !== C && counter < 2)).toBe(2);
    expect(contents.tailDots()).toMatchObject([dot(B, 2), dot(C, 1), dot(C, 2)]);
    expect([contents.tailSize, contents.oldestRecord]).toEqual([3, 7]);
  });

  it("are sent as their chunks and then the tail, which takes the number of the next journal record", () => {
    const log = scattered();
    log.contents.add(logged(B, 16, 31));
    const view = log.contents.before(31, log.readRecord);
    const sent = (after: number | undefined) =>
      [...(view.chunksAfter(after) ?? [])].map(({ key, record = log.records.get(key) ?? Buffer.of() }) => [
        addressOfChunk(key).number,
        openRecord(key, record, readLoggedDots).map(({ counter }) => counter),
      ]);
    const all = [
      [10, [3, 4]],
      [20, [9, 10]],
      [31, [1, 6, 7, 12, 15]],
    ];
    expect([undefined, 10, 20, 31].map(sent)).toEqual([all, all.slice(1), all.slice(2), []]);
  });

  it("are not sent as chunks if the tail is too long for a frame", () => {
    const { contents } = new Log();
    const first = logged(B, 1);
    for (let counter = 1; counter <= 20_000; counter++) contents.addNew({ ...first, counter });
    expect(contents.chunksAfter()).toBeUndefined();
  });
});

describe("a chunk of another node", () => {
  const chunkOf = (number: number, ...runs: readonly (readonly [Actor, number, number])[]): LogChunk => ({
    number,
    runs: runs.map(([actor, first, last]) => ({ actor, first, last })),
  });

  it.each([
    ["follows all dots", chunkOf(11, [B, 9, 12]), true],
    ["ends before the first dot", chunkOf(11, [B, 1, 4]), true],
    ["has the same counters of another actor", chunkOf(11, [C, 5, 8]), true],
    ["ends with the first dot", chunkOf(11, [B, 1, 5]), false],
    ["begins with the last dot", chunkOf(11, [B, 8, 12]), false],
    ["overlaps in one of its runs", chunkOf(11, [A, 1, 2], [B, 6, 6]), false],
    ["has the number of the last chunk", chunkOf(10, [B, 9, 12]), false],
  ])("that %s can be appended only if nothing of it is here", (_name, chunk, canAppend) => {
    const log = new Log();
    log.addChunk(10, B, [5, 6, 7, 8]);
    expect(log.contents.canAppend(chunk)).toBe(canAppend);
  });

  it("cannot be appended while the tail has entries", () => {
    const { contents } = new Log();
    contents.add(logged(A, 1));
    expect(contents.canAppend(chunkOf(40, [B, 1, 2]))).toBe(false);
  });
});

it("a log whose tail was trimmed away takes no dot again that a later chunk has brought", () => {
  const log = new Log();
  log.contents.addNew(logged(B, 1));
  log.contents.trimTail(() => true);
  log.addChunk(40, B, [2, 3]);
  expect(log.contents.addNew(logged(B, 3))).toBe(false);
});
