import * as fc from "fast-check";
import { expect, it } from "vitest";
import { actorOf } from "../../../src/causality/index.js";
import {
  encodeRowKey,
  fingerprintOf,
  headOf,
  type LoggedDot,
  openRecord,
  PackedDot,
  readChunkHead,
  readHeadOfDots,
  readLoggedDots,
  sealRecord,
  writeChunkHead,
  writeLoggedDots,
} from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";

const KEY = "j";

const anyRequestId = fc
  .uint8Array({ minLength: 16, maxLength: 16 })
  .map((bytes) => Buffer.from(bytes).toString("hex"));

const anyDot: fc.Arbitrary<LoggedDot> = fc
  .record({
    partition: fc.nat({ max: 4 }),
    member: fc.integer({ min: 1, max: 3 }),
    counter: fc.integer({ min: 1, max: 12 }),
    requestId: fc.option(anyRequestId, { nil: undefined }),
    following: fc.nat({ max: 3 }),
    hlc: fc.bigInt({ min: 0n, max: 2n ** 62n }),
    isLostInPart: fc.boolean(),
    key: fc.string({ maxLength: 8 }),
  })
  .map(({ partition, member, counter, key, ...entry }) => ({
    partition,
    actor: actorOf(member, 1),
    counter,
    entry: { ...entry, rowKey: encodeRowKey(DataType.register, "b", Buffer.from(key)) },
  }));

it("gives the entries of a journal record back", async () => {
  await fc.assert(
    fc.property(fc.array(anyDot, { maxLength: 30 }), (dots) => {
      const record = sealRecord(KEY, (writer) => writeLoggedDots(writer, dots));
      expect(openRecord(KEY, record, readLoggedDots)).toEqual(dots);
    }),
  );
});

it("makes the same bytes and the same head of packed entries, also across pages and with keys longer than a page", async () => {
  const long = encodeRowKey(DataType.register, "b", Buffer.alloc(20_000, "k"));
  await fc.assert(
    fc.property(fc.array(anyDot, { maxLength: 30 }), fc.nat({ max: 60 }), (any, longAt) => {
      const dots = any.map((dot, at) =>
        at === longAt ? { ...dot, entry: { ...dot.entry, rowKey: long } } : dot,
      );
      const packed = dots.map(
        ({ actor, counter, entry, partition }) => new PackedDot(partition, actor, counter, entry, 1),
      );
      const sealed = (some: readonly LoggedDot[]): Buffer =>
        sealRecord(KEY, (writer) => writeLoggedDots(writer, some));
      expect(sealed(packed).equals(sealed(dots))).toBe(true);
      expect(headOf(packed)).toEqual(headOf(dots));
      expect(packed.map(({ entry }) => entry)).toEqual(dots.map(({ entry }) => entry));
    }),
  );
});

it("says what is in a chunk", async () => {
  await fc.assert(
    fc.property(fc.array(anyDot, { maxLength: 30 }), (any) => {
      const byDot = new Map(any.map((dot) => [`${dot.actor}/${dot.counter}`, dot]));
      const dots = [...byDot.values()].sort((a, b) => a.actor - b.actor || a.counter - b.counter);
      const record = sealRecord(KEY, (writer) => writeChunkHead(writer, headOf(dots)));
      const head = openRecord(KEY, record, readChunkHead);
      expect(head).toEqual(headOf(dots));
      const named = head.runs.flatMap(({ actor, first, last }) =>
        Array.from({ length: last - first + 1 }, (_, at) => `${actor}/${first + at}`),
      );
      expect(named).toEqual(dots.map(({ actor, counter }) => `${actor}/${counter}`));
      expect(head.ids).toEqual(dots.flatMap(({ entry }) => entry.requestId ?? []).map(fingerprintOf));
    }),
  );
});

it("finds the same head in the bytes of a chunk as in its entries", async () => {
  await fc.assert(
    fc.property(fc.array(anyDot, { maxLength: 30 }), (dots) => {
      const record = sealRecord(KEY, (writer) => writeLoggedDots(writer, dots));
      expect(openRecord(KEY, record, readHeadOfDots)).toEqual(headOf(dots));
    }),
  );
});
