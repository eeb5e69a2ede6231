/** The merge of a scan against a naive one, over pages of any size, forwards and backwards. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  afterKey,
  encodeRowKey,
  keyOfRow,
  type RowKey,
  type RowKeyRange,
  rowKeysOfBucket,
} from "../../../../src/codec/index.js";
import { DataType, type ShownValue } from "../../../../src/crdt/index.js";
import { failure } from "../../../../src/replication/index.js";
import type { Outcome, PageRow } from "../../../../src/replication/operations/operation.js";
import { Scan, type ScanPage } from "../../../../src/replication/reads/scan.js";
import { lowerBound } from "../../../../src/runtime/simulated/sorted-keys.js";

fc.configureGlobal({ seed: 3004, numRuns: 200 });

const NOTHING = Buffer.alloc(0);

function rowKey(key: string): RowKey {
  return encodeRowKey(DataType.register, "b", Buffer.from(key));
}

function elementKey(key: string, member: number): RowKey {
  return encodeRowKey(DataType.set, "b", Buffer.from(key), [Buffer.from(String(member).padStart(5, "0"))]);
}

function bucket(isReverse: boolean, type: DataType = DataType.register): RowKeyRange {
  return rowKeysOfBucket(type, "b", { prefix: NOTHING, start: NOTHING, end: undefined }, isReverse);
}

function inside({ from, to, isReverse }: RowKeyRange, keys: readonly RowKey[]): RowKey[] {
  const sorted = keys.filter((key) => from <= key && key < to).sort();
  return isReverse ? sorted.reverse() : sorted;
}

/** Partitions that answer with pages of their keys, some of which show nothing any more. */
class Partitions {
  readonly #keys: readonly (readonly RowKey[])[];
  readonly #dead: ReadonlySet<RowKey>;
  largestPage = 0;
  rowsRead = 0;

  readonly #value: ShownValue;

  constructor(keys: readonly (readonly RowKey[])[], dead: ReadonlySet<RowKey> = new Set(), valueBytes = 10) {
    this.#keys = keys.map((ofPartition) => ofPartition.toSorted());
    this.#dead = dead;
    this.#value = { data: Buffer.alloc(valueBytes), encoding: 0, hlc: 1n, expiresAtMs: 0 };
  }

  read(partition: number, range: RowKeyRange, limit: number): Outcome {
    this.largestPage = Math.max(this.largestPage, limit);
    const all = this.#keys[partition] ?? [];
    const keys = all.slice(lowerBound(all, range.from), lowerBound(all, range.to));
    if (range.isReverse) keys.reverse();
    if (limit === 0) return { kind: "page", rows: [], upTo: keys[0] };
    const page = keys.slice(0, limit);
    this.rowsRead += page.length;
    const rows = page.filter((key) => !this.#dead.has(key)).map((key) => this.#row(key));
    return { kind: "page", rows, upTo: keys.length > limit ? page.at(-1) : undefined };
  }

  #row(rowKey: RowKey): PageRow {
    return { rowKey, reading: { kind: "values", values: [this.#value] }, context: NOTHING };
  }
}

/** @param dropsAt whether the scan forgets what it has read ahead after the page of this number */
function scanAll(scan: Scan, limit: number, dropsAt = (_page: number): boolean => false): RowKey[] {
  const found: RowKey[] = [];
  for (let number = 0; ; number++) {
    let page: ScanPage | undefined;
    scan.next(limit, (result) => {
      if ("kind" in result) throw new Error(result.message);
      page = result;
    });
    if (page === undefined) throw new Error("a page did not come");
    found.push(...page.rows.map(({ rowKey: key }) => key));
    if (page.isEnd) expect(scan.heldBytes).toBe(0);
    if (page.isEnd) return found;
    expect(page.rows.length > 0 || page.upTo !== undefined).toBe(true);
    if (dropsAt(number)) scan.dropHeldRows();
  }
}

const anyPartitions = fc
  .uniqueArray(fc.string({ minLength: 1, maxLength: 4, unit: "binary-ascii" }), { maxLength: 80 })
  .chain((keys) =>
    fc.tuple(
      fc.constant(keys.map(rowKey)),
      fc.array(fc.nat({ max: 4 }), { minLength: keys.length, maxLength: keys.length }),
      fc.subarray(keys.map(rowKey)),
    ),
  );

describe("a scan", () => {
  it("returns every row that shows something once, in order, whatever the sizes of pages, and however often it drops what it has read ahead", async () => {
    await fc.assert(
      fc.property(
        anyPartitions,
        fc.integer({ min: 1, max: 50 }),
        fc.boolean(),
        fc.func(fc.boolean()),
        fc.constantFrom(10, 300_000),
        ([keys, homes, dead], limit, isReverse, dropsAt, valueBytes) => {
          const byPartition = [0, 1, 2, 3, 4].map((home) => keys.filter((_, index) => homes[index] === home));
          const partitions = new Partitions(byPartition, new Set(dead), valueBytes);
          const scan = new Scan([0, 1, 2, 3, 4], bucket(isReverse), (partition, range, rows, done) =>
            done(partitions.read(partition, range, rows)),
          );
          const expected = inside(
            bucket(isReverse),
            keys.filter((key) => !dead.includes(key)),
          );
          expect(scanAll(scan, limit, dropsAt)).toEqual(expected);
        },
      ),
    );
  });

  it("of sets returns every key that has a member once, in order", async () => {
    const anySets = fc.uniqueArray(
      fc.tuple(fc.string({ minLength: 1, maxLength: 2, unit: "binary-ascii" }), fc.nat({ max: 60 })),
      { maxLength: 12, selector: ([key]) => key },
    );
    await fc.assert(
      fc.property(
        anySets,
        fc.func(fc.boolean()),
        fc.integer({ min: 1, max: 20 }),
        fc.boolean(),
        fc.func(fc.boolean()),
        (sets, isDead, limit, isReverse, dropsAt) => {
          const rows = sets.map(([key, members]) =>
            Array.from({ length: members }, (_, member) => elementKey(key, member)),
          );
          const dead = new Set(rows.flat().filter((row) => isDead(row)));
          const byPartition = [0, 1, 2].map((home) => rows.filter((_, index) => index % 3 === home).flat());
          const partitions = new Partitions(byPartition, dead);
          const scan = new Scan([0, 1, 2], bucket(isReverse, DataType.set), (partition, range, count, done) =>
            done(partitions.read(partition, range, count)),
          );
          const shown = rows.filter((members) => members.some((row) => !dead.has(row)));
          const expected = shown.flatMap(([first]) => (first === undefined ? [] : keyOfRow(first))).sort();
          expect(scanAll(scan, limit, dropsAt).map(keyOfRow)).toEqual(
            isReverse ? expected.reverse() : expected,
          );
        },
      ),
    );
  });

  it("of large sets reads a few members of each", () => {
    const keys = Array.from({ length: 20 }, (_, index) => `set${index}`);
    const partitions = new Partitions([
      keys.flatMap((key) => Array.from({ length: 5_000 }, (_, member) => elementKey(key, member))),
    ]);
    const scan = new Scan([0], bucket(false, DataType.set), (partition, range, limit, done) =>
      done(partitions.read(partition, range, limit)),
    );
    expect(scanAll(scan, 100).length).toBe(20);
    expect(partitions.rowsRead).toBeLessThanOrEqual(20 * 20);
  });

  it.each([
    { members: 20, readsOfKey: 0.3, rowsOfKey: 30 },
    { members: 200, readsOfKey: 1.1, rowsOfKey: 17 },
  ])("of sets with $members members fits its pages to them", ({ members, readsOfKey, rowsOfKey }) => {
    const keys = Array.from({ length: 400 }, (_, index) => `set${index}`);
    const partitions = new Partitions([
      keys.flatMap((key) => Array.from({ length: members }, (_, member) => elementKey(key, member))),
    ]);
    let reads = 0;
    const scan = new Scan([0], bucket(false, DataType.set), (partition, range, limit, done) => {
      reads++;
      done(partitions.read(partition, range, limit));
    });
    expect(scanAll(scan, 100).length).toBe(keys.length);
    expect(reads / keys.length).toBeLessThan(readsOfKey);
    expect(partitions.rowsRead / keys.length).toBeLessThan(rowsOfKey);
  });

  it("of large values reads what it hands out and little more, from the first row on", () => {
    const bytes = 1024 * 1024;
    const keys = Array.from({ length: 300 }, (_, index) => rowKey(`k${String(index).padStart(3, "0")}`));
    const homes = Array.from({ length: 256 }, (_, home) =>
      keys.filter((_key, index) => index % 256 === home),
    );
    const partitions = new Partitions(homes, new Set(), bytes);
    const scan = new Scan([...homes.keys()], bucket(false), (partition, range, limit, done) =>
      done(partitions.read(partition, range, limit)),
    );
    const found: RowKey[] = [];
    for (let isEnd = false; !isEnd;) {
      scan.next(found.length === 0 ? 1 : 100, (result) => {
        if ("kind" in result) throw new Error(result.message);
        found.push(...result.rows.map(({ rowKey: key }) => key));
        isEnd = result.isEnd;
        expect(result.rows.length).toBeLessThanOrEqual(2);
      });
      if (found.length === 1) expect(partitions.rowsRead).toBe(1);
      expect(partitions.rowsRead).toBeLessThanOrEqual(found.length + 6);
    }
    expect(found).toEqual(keys);
  });

  it("goes on behind any of its rows", () => {
    const keys = Array.from({ length: 30 }, (_, index) => rowKey(`k${String(index).padStart(2, "0")}`));
    for (const isReverse of [false, true])
      for (const [index, last] of inside(bucket(isReverse), keys).entries()) {
        const rest = afterKey(bucket(isReverse), last);
        expect(inside(rest, keys)).toEqual(inside(bucket(isReverse), keys).slice(index + 1));
      }
  });

  it("ends with the failure of a page, once", () => {
    const outcomes: unknown[] = [];
    const scan = new Scan([0, 1, 2], bucket(false), (partition, _range, _limit, done) =>
      done(
        partition === 1
          ? failure("QUORUM_UNAVAILABLE", "too few")
          : { kind: "page", rows: [], upTo: undefined },
      ),
    );
    scan.next(10, (result) => outcomes.push(result));
    expect(outcomes).toMatchObject([{ reason: "QUORUM_UNAVAILABLE" }]);
  });

  it.each([false, true])(
    "reads few rows of each of many partitions at a time, and few partitions; far: %s",
    (isFar) => {
      const partitions = Array.from({ length: 256 }, (_, partition) =>
        Array.from({ length: 500 }, (_row, index) => rowKey(`${index}-${partition}`)),
      );
      const source = new Partitions(partitions);
      let under = 0;
      let most = 0;
      let mostNamed = 0;
      const waiting: (() => void)[] = [];
      const scan = new Scan(
        partitions.map((_, partition) => partition),
        bucket(false),
        (partition, range, limit, done) => {
          under++;
          if (limit === 0) mostNamed = Math.max(mostNamed, under);
          else most = Math.max(most, under);
          waiting.push(() => {
            under--;
            done(source.read(partition, range, limit));
          });
        },
        isFar,
      );
      let count = 0;
      scan.next(100, (result) => {
        count = "kind" in result ? 0 : result.rows.length;
      });
      while (waiting.length > 0) waiting.shift()?.();
      expect([count, most, mostNamed]).toEqual([100, 32, isFar ? 128 : 32]);
      expect(source.largestPage).toBeLessThanOrEqual(8);
      // Who reads on gets longer pages, up to a bound.
      const drained = { isEnd: false };
      while (!drained.isEnd) {
        scan.next(100, (result) => {
          drained.isEnd = "kind" in result || result.isEnd;
        });
        while (waiting.length > 0) waiting.shift()?.();
      }
      expect([most, source.largestPage]).toEqual([32, 64]);
    },
  );
});

describe("the range of a bucket", () => {
  const anyKey = fc.uint8Array({ minLength: 1, maxLength: 5 }).map((bytes) => Buffer.from(bytes));
  const anyEdge = fc
    .array(fc.constantFrom(0x00, 0x01, 0xff, 0x61), { maxLength: 3 })
    .map((bytes) => Buffer.from(bytes));

  it("has exactly the keys with the prefix, from the start to before the end", async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          anyKey,
          anyEdge.filter((key) => key.length > 0),
        ),
        anyEdge,
        anyEdge,
        fc.option(anyEdge, { nil: undefined }),
        (key, prefix, start, end) => {
          const range = rowKeysOfBucket(DataType.register, "b", { prefix, start, end }, false);
          const row = encodeRowKey(DataType.register, "b", key);
          const isInside =
            key.subarray(0, prefix.length).equals(prefix) &&
            Buffer.compare(key, start) >= 0 &&
            (end === undefined || Buffer.compare(key, end) < 0);
          expect(range.from <= row && row < range.to).toBe(isInside);
        },
      ),
      { numRuns: 3_000 },
    );
  });

  it("has no keys of other buckets and types", () => {
    const { from, to } = bucket(false);
    for (const [type, name] of [
      [DataType.register, "a"],
      [DataType.register, "b-"],
      [DataType.register, "bb"],
      [DataType.multi, "b"],
    ] as const) {
      const row = encodeRowKey(type, name, Buffer.from("k"));
      expect(from <= row && row < to).toBe(false);
    }
  });
});

it("ends a page after many deleted rows, behind which another scan can go on", () => {
  const keys = Array.from({ length: 20_000 }, (_, at) => rowKey(String(at).padStart(5, "0")));
  const [last] = keys.slice(-1);
  const partitions = new Partitions([keys], new Set(keys.slice(0, -1)));
  const read = (
    partition: number,
    range: RowKeyRange,
    rows: number,
    done: (outcome: Outcome) => void,
  ): void => done(partitions.read(partition, range, rows));
  let range = bucket(false);
  for (let pages = 0; pages < 100; pages++) {
    let page: ScanPage | undefined;
    // At another node each time.
    new Scan([0], range, read).next(100, (result) => {
      if (!("kind" in result)) page = result;
    });
    if (page === undefined) throw new Error("a page did not come");
    if (page.isEnd) {
      expect(page.rows.map(({ rowKey: key }) => key)).toEqual([last]);
      expect(pages).toBeGreaterThan(1);
      return;
    }
    expect(page.rows).toEqual([]);
    if (page.upTo === undefined) throw new Error("nothing to go on from");
    range = afterKey(range, page.upTo);
  }
  throw new Error("the scan comes to no end");
});

it.each([false, true])(
  "names no row as passed that a partition has not reached (backwards: %s)",
  (isReverse) => {
    const name = (at: number): RowKey => rowKey(String(isReverse ? 9_999 - at : at).padStart(4, "0"));
    // The rows of the second partition are dense, so it lags behind. Only its last one shows something.
    const sparse = Array.from({ length: 1_500 }, (_, at) => name(6 * at + 1));
    const dense = Array.from({ length: 1_500 }, (_, at) => name(2 * at));
    const partitions = new Partitions([sparse, dense, sparse], new Set([...sparse, ...dense.slice(0, -1)]));
    const pages: unknown[] = [];
    const reached = new Map<number, RowKey | undefined>();
    new Scan([0, 1, 2], bucket(isReverse), (partition, range, rows, done) => {
      const outcome = partitions.read(partition, range, rows);
      if (outcome.kind === "page") reached.set(partition, outcome.upTo);
      done(outcome);
    }).next(10, (page) => pages.push(page));
    expect(pages).toEqual([{ rows: [], isEnd: false, upTo: reached.get(1) }]);
  },
);

it("returns rows that are no whole values, such as those of counters", () => {
  const reading = { kind: "counter", value: 3n, isFound: true, expiresAtMs: 0 } as const;
  const row = { rowKey: encodeRowKey(DataType.counter, "b", Buffer.from("k")), reading, context: NOTHING };
  const scan = new Scan([0], bucket(false, DataType.counter), (_partition, _range, _rows, done) =>
    done({ kind: "page", rows: [row], upTo: undefined }),
  );
  expect(scanAll(scan, 10)).toEqual([row.rowKey]);
});

function numbered(count: number): RowKey[] {
  return Array.from({ length: count }, (_, at) => rowKey(String(at).padStart(4, "0")));
}

it("fills each page up to its limit, and reads small rows many at a time", () => {
  const partitions = new Partitions([numbered(500)]);
  let reads = 0;
  const scan = new Scan([0], bucket(false), (partition, range, rows, done) => {
    reads++;
    done(partitions.read(partition, range, rows));
  });
  const sizes: number[] = [];
  for (const limit of [1, 3, 400, 400])
    scan.next(limit, (page) => sizes.push("rows" in page ? page.rows.length : -1));
  expect(sizes).toEqual([1, 3, 400, 96]);
  expect(reads).toBeLessThan(15);
});

describe("a scan of many partitions that answer later", () => {
  function begun() {
    const keys = numbered(200);
    const partitions = new Partitions(keys.map((key) => [key]));
    const waiting: ((instead?: Outcome) => void)[] = [];
    const pages: unknown[] = [];
    new Scan([...keys.keys()], bucket(false), (partition, range, rows, done) =>
      waiting.push((instead) => done(instead ?? partitions.read(partition, range, rows))),
    ).next(1_000, (page) => pages.push(page));
    return { keys, waiting, pages };
  }

  it("asks the next partition whenever one has answered", () => {
    const { keys, pages, waiting } = begun();
    for (const answer of waiting) answer();
    expect(pages).toMatchObject([{ rows: keys.map((key) => ({ rowKey: key })), isEnd: true }]);
  });

  it("asks no further one after a failure, and reports that once the others have answered", () => {
    const { pages, waiting } = begun();
    const asked = waiting.length;
    expect(asked).toBeLessThan(200);
    const failed = failure("QUORUM_TIMEOUT", "late");
    for (const [at, answer] of waiting.entries()) answer(at === 0 ? failed : undefined);
    expect([pages, waiting.length]).toEqual([[failed], asked]);
  });
});

it("ends no page inside a set, however many of its members are deleted", () => {
  const members = Array.from({ length: 300 }, (_, at) => elementKey("k", at));
  const partitions = new Partitions([members], new Set(members.slice(0, -1)));
  const pages: unknown[] = [];
  new Scan([0], bucket(false, DataType.set), (partition, range, rows, done) =>
    done(partitions.read(partition, range, rows)),
  ).next(10, (page) => pages.push(page));
  expect(pages).toMatchObject([{ rows: [{ rowKey: members.at(-1) }], isEnd: true }]);
});

/** The next page of a scan whose partitions answer at once. */
function pageOf(scan: Scan, limit: number): ScanPage {
  let page: ScanPage | undefined;
  scan.next(limit, (result) => {
    if (!("kind" in result)) page = result;
  });
  if (page === undefined) throw new Error("a page did not come");
  return page;
}

function scanOf(partitions: Partitions, range: RowKeyRange, count = 1): Scan {
  return new Scan([...Array(count).keys()], range, (partition, left, rows, done) =>
    done(partitions.read(partition, left, rows)),
  );
}

it("hands out the few rows that it has before it goes through many deleted ones", () => {
  const keys = numbered(10_000);
  const partitions = new Partitions([keys], new Set(keys.toSpliced(5, 1)));
  const page = pageOf(scanOf(partitions, bucket(false)), 100);
  expect(page).toMatchObject({ rows: [{ rowKey: keys[5] }], isEnd: false });
  expect(partitions.rowsRead).toBeLessThan(3_000);
});

describe("a scan of sets whose members have expired", () => {
  it("ends a page amid a large one without naming a row, and reads it in long pages", () => {
    const members = Array.from({ length: 10_000 }, (_, at) => elementKey("k", at));
    const scan = scanOf(
      new Partitions([members], new Set(members.slice(0, -1))),
      bucket(false, DataType.set),
    );
    const pages = [pageOf(scan, 10)];
    while (pages.at(-1)?.isEnd === false) pages.push(pageOf(scan, 10));
    expect(pages.at(0)).toEqual({ rows: [], isEnd: false });
    expect(pages.at(-1)?.rows).toMatchObject([{ rowKey: members.at(-1) }]);
    expect(pages.length).toBeLessThan(10);
  });

  it.each([false, true])(
    "can go on elsewhere after each page, and misses no set (backwards: %s)",
    (isReverse) => {
      const sets = Array.from({ length: 60 }, (_, set) =>
        Array.from({ length: 300 }, (_row, at) => elementKey(`k${10 + set}`, isReverse ? 299 - at : at)),
      );
      for (const shown of sets.slice(4, 10).flatMap((members) => members.slice(-1))) {
        const rows = sets.flat();
        const partitions = new Partitions([rows], new Set(rows.filter((row) => row !== shown)));
        const found: RowKey[] = [];
        let range = bucket(isReverse, DataType.set);
        let pages = 0;
        for (let isEnd = false; !isEnd; pages++) {
          const page = pageOf(scanOf(partitions, range), 10);
          found.push(...page.rows.map(({ rowKey: key }) => key));
          isEnd = page.isEnd;
          const last = found.length > 0 && page.rows.length > 0 ? found.at(-1) : page.upTo;
          if (last !== undefined) range = afterKey(range, keyOfRow(last));
          else expect(isEnd).toBe(true);
        }
        expect([found, pages > 5]).toEqual([[shown], true]);
      }
    },
  );
});

it("keeps few large rows in memory where they follow many small ones", () => {
  const small = new Partitions(Array.from({ length: 256 }, (_, home) => [rowKey(`a${home}`)]));
  const large = new Partitions(
    Array.from({ length: 256 }, (_, home) => [rowKey(`b${home}`)]),
    new Set(),
    1024 * 1024,
  );
  const scan = new Scan([...Array(256).keys()], bucket(false), (partition, range, limit, done) => {
    const first = small.read(partition, range, limit);
    if (first.kind !== "page" || (first.upTo ?? first.rows[0]) === undefined)
      return done(large.read(partition, range, limit));
    done({ ...first, upTo: rowKey(`a${partition}`) });
  });
  let taken = 0;
  for (let isEnd = false; !isEnd;) {
    const page = pageOf(scan, 1_000);
    taken += page.rows.length;
    isEnd = page.isEnd;
    expect(large.rowsRead - Math.max(0, taken - 256)).toBeLessThan(50);
  }
  expect(taken).toBe(512);
});

it("reads again the large rows that lie far ahead, and does not keep one of each partition", () => {
  const homes = Array.from({ length: 256 }, (_, home) => [rowKey(`a${home}`), rowKey(`b${home}`)]);
  const [small, large] = [new Partitions(homes), new Partitions(homes, new Set(), 1024 * 1024)];
  let largeRead = 0;
  const scan = new Scan([...homes.keys()], bucket(false), (partition, range, limit, done) => {
    // Each read brings both rows.
    const asked = limit === 0 ? 0 : 2;
    const [one, other] = [small.read(partition, range, asked), large.read(partition, range, asked)];
    if (one.kind !== "page" || other.kind !== "page") throw new Error("no page");
    const rows = one.rows.map((row, at) => (row.rowKey < rowKey("b") ? row : (other.rows[at] ?? row)));
    largeRead += rows.filter((row) => row.rowKey >= rowKey("b")).length;
    done({ ...one, rows });
  });
  expect(scanAll(scan, 100)).toEqual(homes.flat().sort());
  expect(largeRead).toBeGreaterThan(256 + 200);
  expect(largeRead).toBeLessThan(3 * 256);
});

it("reads many partitions at a time amid deleted keys, however short the page", () => {
  const homes = Array.from({ length: 256 }, (_, home) => [rowKey(`k${home}`)]);
  const partitions = new Partitions(homes, new Set(homes.flat()));
  const waiting: (() => void)[] = [];
  const pages: unknown[] = [];
  new Scan([...homes.keys()], bucket(false), (partition, range, rows, done) =>
    waiting.push(() => done(partitions.read(partition, range, rows))),
  ).next(1, (page) => pages.push(page));
  let roundTrips = 0;
  for (; waiting.length > 0; roundTrips++) for (const answer of waiting.splice(0)) answer();
  expect([pages, roundTrips < 30]).toEqual([[{ rows: [], isEnd: true }], true]);
});

it("ends a page after one round of reading if its caller has waited long enough", () => {
  const keys = numbered(1_000);
  const partitions = new Partitions([keys], new Set(keys));
  const pages: unknown[] = [];
  scanOf(partitions, bucket(false)).next(
    100,
    (page) => pages.push(page),
    () => true,
  );
  expect(pages).toEqual([{ rows: [], isEnd: false, upTo: keys[partitions.rowsRead - 1] }]);
  expect(partitions.rowsRead).toBe(partitions.largestPage);
});

it("reads the few rows of one partition at once", () => {
  const keys = [..."abcdefgh"].map(rowKey);
  const partitions = new Partitions([keys]);
  let reads = 0;
  const scan = new Scan([0], bucket(false), (partition, range, limit, done) => {
    reads++;
    done(partitions.read(partition, range, limit));
  });
  const pages: unknown[] = [];
  scan.next(100, (page) => pages.push(page));
  expect([reads, pages]).toMatchObject([1, [{ rows: { length: keys.length }, isEnd: true }]]);
});
