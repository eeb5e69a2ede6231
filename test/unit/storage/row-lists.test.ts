/** The lists of rows of small sets and maps, as the group commit keeps them. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  afterRowKey,
  encodeRowKey,
  type RowKey,
  type RowKeyRange,
  rowKeysBelow,
} from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { rowRange, rowStoreKey, rowsWithin, type StoreKey } from "../../../src/storage/index.js";
import { CommitFixture } from "./commit-fixture.js";

/** Its two bytes are those that end a part of a row key. */
const PARTITION = 1;

function rowKey(key: string, ...parts: readonly string[]): RowKey {
  const element = parts.map((part) => Buffer.from(part));
  return encodeRowKey(DataType.map, "b", Buffer.from(key), element);
}

function row(key: string, ...parts: readonly string[]): StoreKey {
  return rowStoreKey(PARTITION, rowKey(key, ...parts));
}

const WHOLE = rowKeysBelow(rowKey("k"));
const [A, B, C] = [row("k", "a"), row("k", "b", "x"), row("k", "c")];

function withRows(...rows: readonly StoreKey[]): CommitFixture {
  const f = new CommitFixture();
  for (const each of rows) f.store.plant(each, "old");
  return f;
}

function begin(f: CommitFixture, range = WHOLE, limit = 100): ReturnType<CommitFixture["scan"]> {
  const { from, to } = rowsWithin(PARTITION, range);
  return f.scan("durable", limit, from, to);
}

function scan(f: CommitFixture, range = WHOLE, limit = 100): void {
  begin(f, range, limit);
  f.store.answerScan();
}

function listed(f: CommitFixture, range = WHOLE, limit = 100): StoreKey[] | undefined {
  return f.commit.listedKeys(rowsWithin(PARTITION, range), limit);
}

it("knows the rows of a map after one scan, and every part of them", () => {
  const f = withRows(A, B, C, row("k2", "a"));
  expect(listed(f)).toBeUndefined();
  scan(f);
  expect(listed(f)).toEqual([A, B, C]);
  expect(listed(f, rowKeysBelow(rowKey("k", "b")))).toEqual([B]);
  expect(listed(f, afterRowKey(WHOLE, rowKey("k", "a")), 1)).toEqual([B]);
  expect(listed(f, { ...WHOLE, isReverse: true }, 2)).toEqual([C, B]);
  expect(listed(f, { ...WHOLE, to: rowKey("j", "z") })).toEqual([]);
  expect(listed(f, { ...WHOLE, to: rowKeysBelow(rowKey("k2")).to })).toBeUndefined();
});

it("knows that a map is empty", () => {
  const f = withRows();
  scan(f);
  expect(listed(f)).toEqual([]);
});

it("knows a path of a map without the rest of it", () => {
  const f = withRows(A, B, C);
  const path = rowKeysBelow(rowKey("k", "b"));
  scan(f, path);
  f.write(row("k", "b", "w"), "new");
  f.flush();
  expect([listed(f, path), listed(f)]).toEqual([[row("k", "b", "w"), B], undefined]);
});

it.each<[string, RowKeyRange, number]>([
  ["that is full", WHOLE, 2],
  ["that begins within the map", afterRowKey(WHOLE, rowKey("k", "a")), 100],
  ["that ends within the map", { ...WHOLE, to: rowKey("k", "c") }, 100],
])("learns nothing from a page %s", (_, range, limit) => {
  const f = withRows(A, B, C);
  scan(f, range, limit);
  expect(listed(f)).toBeUndefined();
});

it("learns nothing from a scan backwards", () => {
  const f = withRows(A);
  f.commit.scanKeys(rowsWithin(PARTITION, { ...WHOLE, isReverse: true }), 100, "durable", () => undefined);
  f.store.answerScan();
  expect(listed(f)).toBeUndefined();
});

it("keeps no list with a damaged key that it could not tell from two", () => {
  const f = withRows(`${A}\x00\x02` as StoreKey, B);
  scan(f);
  expect(listed(f)).toBeUndefined();
});

it("enters a row that is written without a look at the one before", () => {
  const f = withRows(A);
  scan(f);
  f.commit.put(B, Buffer.from("copied"));
  f.flush();
  expect(listed(f)).toEqual([A, B]);
});

it("shows a write once it is durable, and to the pending view before", () => {
  const f = withRows(A, B);
  scan(f);
  f.write(A, undefined);
  f.write(C, "new");
  const { from, to } = rowsWithin(PARTITION, WHOLE);
  const pending = f.scan("pending", 100, from, to);
  expect([pending.keys, f.store.isScanning]).toEqual([undefined, false]);
  f.timers.turn();
  f.store.show();
  expect([pending.keys, listed(f)]).toEqual([
    [B, C],
    [A, B],
  ]);
  f.store.complete();
  expect(listed(f)).toEqual([B, C]);
});

it("forgets a list that grows beyond its bound", () => {
  withKnobs({ "row-list-bytes": 20 }, () => {
    const f = withRows(A, C);
    scan(f);
    expect(listed(f)).toEqual([A, C]);
    f.write(row("k", "a longer step"), "new");
    f.flush();
    expect(listed(f)).toBeUndefined();
  });
});

it("takes no more of the cache while rows come and go", () => {
  const f = withRows(...Array.from({ length: 50 }, (_, at) => row("k", `step ${at}`)));
  const cachedAfter = (changes: number, isListed: boolean): number => {
    if (isListed) scan(f);
    const before = f.commit.cacheBytes.size;
    for (let change = 0; change < changes; change++) {
      f.write(A, change % 2 === 0 ? "new" : undefined);
      f.flush();
    }
    return f.commit.cacheBytes.size - before;
  };
  const [without, beside] = [cachedAfter(20, false), cachedAfter(20, true)];
  expect(listed(f)).toHaveLength(50);
  // One slab more may have been begun.
  expect(beside - without).toBeLessThanOrEqual(f.commit.cacheBytes.max / 32);
});

it("forgets the lists of a partition that is cleared, also those of scans under way", () => {
  const f = withRows(A, row("k2", "a"));
  const other = rowKeysBelow(rowKey("k2"));
  scan(f);
  begin(f, other);
  f.commit.clear([rowRange(PARTITION)], () => undefined);
  f.timers.turn();
  f.store.endClear();
  f.store.answerScan();
  expect([listed(f), listed(f, other)]).toEqual([undefined, undefined]);
});

it("enters a row that the disk had lost when it is written again", () => {
  const f = withRows(A, B);
  expect(f.durable(B)).toBe("old");
  f.store.lose(B);
  scan(f);
  f.write(B, "new");
  f.flush();
  expect(listed(f)).toEqual([A, B]);
});

it("follows the disk where a row is read past the cache", () => {
  const f = withRows(A, B);
  scan(f);
  f.store.lose(B);
  f.store.plant(C, "back");
  for (const each of [B, C]) f.commit.readStored(each);
  expect(listed(f)).toEqual([A, C]);
});

it("leaves the rows of a slow disk to a scan, unless the cache has them all", () => {
  const f = withRows(A, B);
  scan(f);
  f.store.readers.loadsMax = 1;
  f.durable(A);
  expect(listed(f)).toBeUndefined();
  f.durable(B);
  expect(listed(f)).toEqual([A, B]);
});

const ROWS = [A, B, C, row("k", "b", "y"), row("k", "b\x00"), row("k\x00", "a"), row("k2", "a")].sort();
const RANGES = [rowKey("k"), rowKey("k", "b"), rowKey("k\x00"), rowKey("k2")].map(rowKeysBelow);

const anyStep = fc.oneof(
  fc.record({ kind: fc.constant("write"), row: fc.constantFrom(...ROWS), isPut: fc.boolean() }),
  fc.record({ kind: fc.constantFrom("turn", "show", "complete", "answer") }),
  fc.record({
    kind: fc.constant("scan"),
    range: fc.constantFrom(...RANGES),
    view: fc.constantFrom("pending", "durable"),
    limit: fc.constantFrom(2, 100),
    isEarly: fc.boolean(),
  }),
);

it.each([2_048, 64 * 1024])(
  "agrees with the rows under any order of writes, commits and scans (cache of %d bytes)",
  async (cacheBytes) => {
    let lists = 0;
    const property = fc.property(fc.array(anyStep, { maxLength: 80, size: "max" }), (steps) => {
      const f = new CommitFixture("always", cacheBytes);
      const rowsIn = (range: RowKeyRange, view: "pending" | "durable"): StoreKey[] => {
        const { from, to } = rowsWithin(PARTITION, range);
        return ROWS.filter((each) => each >= from && each < to && f[view](each) !== undefined);
      };
      for (const step of steps) {
        if (step.kind === "write") f.write(step.row, step.isPut ? "new" : undefined);
        else if (step.kind === "turn") f.timers.turn();
        else if (step.kind === "answer") f.store.answerScan();
        else if (step.kind === "scan") {
          f.store.scansEarly = step.isEarly;
          f.commit.scanKeys(rowsWithin(PARTITION, step.range), step.limit, step.view, (_, keys) =>
            expect(keys).toEqual(rowsIn(step.range, step.view).slice(0, step.limit)),
          );
        } else f.store[step.kind]();
        for (const range of RANGES) {
          const keys = listed(f, range);
          if (keys === undefined) continue;
          lists++;
          expect(keys).toEqual(rowsIn(range, "durable"));
        }
      }
    });
    await fc.assert(property, { seed: 4002, numRuns: 300 });
    expect(lists).toBeGreaterThan(100);
  },
);
