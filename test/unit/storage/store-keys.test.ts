import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Actor, actorOf, INCARNATION_MAX, MEMBER_NUMBER_MAX } from "../../../src/causality/index.js";
import { encodeRowKey, type RowKey } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import {
  addressOfChunk,
  aheadKey,
  aheadRange,
  chunkHeadKey,
  chunkHeadRange,
  chunkKey,
  copyAddressOf,
  copyKey,
  copyRange,
  dotOfLogKey,
  expirationKey,
  expirationOf,
  expirationRange,
  journalKey,
  journalRange,
  logKey,
  logRanges,
  markedRowRanges,
  metaKey,
  numberOfJournal,
  partitionKey,
  partitionOfKey,
  requestKey,
  rowKeyOf,
  rowRange,
  rowStoreKey,
  type StoreKey,
  type StoreKeyRange,
} from "../../../src/storage/index.js";

fc.configureGlobal({ seed: 4003, numRuns: 300 });

const anyPartition = fc.integer({ min: 0, max: 0xffff });
const anyByteString = fc.uint8Array({ maxLength: 5 }).map((bytes) => Buffer.from(bytes));
const anyRowKey: fc.Arbitrary<RowKey> = anyByteString.map((raw) => encodeRowKey(DataType.register, "b", raw));
const anyActor: fc.Arbitrary<Actor> = fc
  .tuple(fc.integer({ min: 1, max: MEMBER_NUMBER_MAX }), fc.integer({ min: 1, max: INCARNATION_MAX }))
  .map(([member, incarnation]) => actorOf(member, incarnation));
const anyCounter = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });

function holds(range: StoreKeyRange, key: StoreKey): boolean {
  return key >= range.from && key < range.to;
}

describe("the key layout", () => {
  it("keeps the rows of a partition, and their marks, in one range each, apart from all else", async () => {
    await fc.assert(
      fc.property(anyPartition, anyPartition, anyRowKey, (partition, other, rowKey) => {
        expect(holds(rowRange(partition), rowStoreKey(other, rowKey))).toBe(partition === other);
        expect(holds(aheadRange(partition), aheadKey(other, rowKey))).toBe(partition === other);
        expect(holds(rowRange(partition), aheadKey(partition, rowKey))).toBe(false);
        expect(holds(aheadRange(partition), rowStoreKey(partition, rowKey))).toBe(false);
        for (const key of [
          metaKey("identity"),
          partitionKey(partition),
          requestKey(partition, "00".repeat(16)),
        ]) {
          expect(holds(rowRange(partition), key)).toBe(false);
          expect(holds(aheadRange(partition), key)).toBe(false);
        }
      }),
    );
  });

  it("keeps the copies for all homes in one range, by home and then by partition, from any copy on", async () => {
    const anyAddress = fc.record({
      home: fc.integer({ min: 1, max: MEMBER_NUMBER_MAX }),
      partition: anyPartition,
      actor: anyActor,
      counter: anyCounter,
    });
    await fc.assert(
      fc.property(anyAddress, anyAddress, anyRowKey, (a, b, rowKey) => {
        const [one, other] = [copyKey(a), copyKey(b)];
        expect(copyAddressOf(one)).toEqual(a);
        expect(holds(copyRange(), one)).toBe(true);
        expect(holds(copyRange(one), one)).toBe(false);
        expect(holds(copyRange(one), other)).toBe(one < other);
        const order = a.home - b.home || a.partition - b.partition;
        if (order !== 0) expect(one < other).toBe(order < 0);
        for (const key of [rowStoreKey(a.partition, rowKey), partitionKey(a.partition), metaKey("identity")])
          expect(holds(copyRange(), key)).toBe(false);
      }),
    );
  });

  it("keeps the journal, and all chunks, in one range each, from any of them on", async () => {
    await fc.assert(
      fc.property(anyPartition, anyCounter, anyCounter, (partition, a, b) => {
        expect(holds(journalRange(), journalKey(a))).toBe(true);
        expect(holds(journalRange(journalKey(b)), journalKey(a))).toBe(a > b);
        expect(holds(chunkHeadRange(), chunkHeadKey(partition, a))).toBe(true);
        expect(holds(chunkHeadRange(chunkHeadKey(partition, b)), chunkHeadKey(partition, a))).toBe(a > b);
        expect(holds(journalRange(), chunkKey(partition, a))).toBe(false);
        expect(holds(chunkHeadRange(), journalKey(a))).toBe(false);
        expect(holds(chunkHeadRange(), chunkKey(partition, a))).toBe(false);
        expect(partitionOfKey(chunkKey(partition, a))).toBe(partition);
      }),
    );
  });

  it("keeps all that a replica has of a partition in the ranges of its rows and of its log", async () => {
    await fc.assert(
      fc.property(
        anyPartition,
        anyPartition,
        anyRowKey,
        anyActor,
        anyCounter,
        (partition, other, rowKey, actor, n) => {
          const rows = [rowStoreKey(other, rowKey), aheadKey(other, rowKey)];
          const former = [logKey(other, actor, n), requestKey(other, "00".repeat(16))];
          const present = [chunkHeadKey(other, n), chunkKey(other, n)];
          const isIn = (ranges: readonly StoreKeyRange[], keys: readonly StoreKey[]): boolean[] =>
            keys.map((key) => ranges.some((range) => holds(range, key)));
          const isOurs = partition === other;
          for (const [ranges, keys] of [
            [markedRowRanges(partition), rows],
            [logRanges(partition, true), former],
            [logRanges(partition, false), present],
          ] as const) {
            expect(isIn(ranges, keys)).toEqual([isOurs, isOurs]);
            const others = [...rows, ...former, ...present].filter((key) => !keys.includes(key));
            expect(isIn(ranges, others)).not.toContain(true);
          }
        },
      ),
    );
  });

  it("gives the row key back", async () => {
    await fc.assert(
      fc.property(anyPartition, anyRowKey, (partition, rowKey) => {
        expect(rowKeyOf(rowStoreKey(partition, rowKey))).toBe(rowKey);
        expect(rowKeyOf(aheadKey(partition, rowKey))).toBe(rowKey);
      }),
    );
  });

  it("goes on right after a row: without it, and with every later one", async () => {
    await fc.assert(
      fc.property(anyPartition, anyRowKey, anyRowKey, (partition, after, rowKey) => {
        expect(holds(rowRange(partition, after), rowStoreKey(partition, rowKey))).toBe(rowKey > after);
        expect(holds(aheadRange(partition, after), aheadKey(partition, rowKey))).toBe(rowKey > after);
      }),
    );
  });

  it("orders the log by partition, actor and counter, as numbers", async () => {
    const anyEntry = fc.tuple(anyPartition, anyActor, anyCounter);
    await fc.assert(
      fc.property(anyEntry, anyEntry, (a, b) => {
        const at = [0, 1, 2].find((index) => a[index] !== b[index]);
        const isBefore = at !== undefined && Number(a[at]) < Number(b[at]);
        expect(logKey(...a) < logKey(...b)).toBe(isBefore);
      }),
    );
  });

  it("gives a dot back, and what is in the key of a chunk or a journal record", async () => {
    await fc.assert(
      fc.property(anyPartition, anyActor, anyCounter, (partition, actor, counter) => {
        expect(dotOfLogKey(logKey(partition, actor, counter))).toEqual({ actor, counter });
        expect(addressOfChunk(chunkKey(partition, counter))).toEqual({ partition, number: counter });
        expect(numberOfJournal(journalKey(counter))).toBe(counter);
      }),
    );
  });

  it("consists of code units that are bytes", async () => {
    await fc.assert(
      fc.property(anyPartition, anyActor, anyCounter, anyRowKey, (partition, actor, counter, rowKey) => {
        for (const key of [
          logKey(partition, actor, counter),
          rowStoreKey(partition, rowKey),
          partitionKey(partition),
        ])
          expect(Buffer.from(key, "latin1").toString("latin1")).toBe(key);
      }),
    );
  });
});

describe("the keys of one row", () => {
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k"));

  it("differ from partition to partition", () => {
    expect([1, 258, 1].map((partition) => rowStoreKey(partition, rowKey))).toEqual(
      ["r\x00\x01", "r\x01\x02", "r\x00\x01"].map((prefix) => prefix + rowKey),
    );
  });

  it("are among the expirations up to a time if it expires then or before", () => {
    const atMs = 1_735_689_600_000;
    const key = expirationKey(3, atMs, rowKey);
    const ranges = [atMs - 1, atMs, undefined].map((upToMs) => expirationRange(3, upToMs));
    expect(ranges.map(({ from, to }) => key >= from && key < to)).toEqual([false, true, true]);
    expect(expirationOf(key)).toEqual({ expiresAtMs: atMs, rowKey });
  });
});
