import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  ByteReader,
  CodecError,
  StoredEntries,
  type StoredEntry,
  written,
} from "../../../src/codec/index.js";

const anyBytes = fc.uint8Array({ maxLength: 300, size: "max" }).map((bytes) => Buffer.from(bytes));

/** The entries `a` = 07 08 and `bc` = nothing, as every build sends them. */
const TWO_ENTRIES = Buffer.from("02016102070802626300", "hex");

function bytesOf(entries: readonly StoredEntry[]): Buffer {
  return written((writer) => StoredEntries.of(entries).write(writer));
}

it("writes a count, and then each key and record with its length", () => {
  expect(
    bytesOf([
      [Buffer.from("a"), Buffer.of(7, 8)],
      [Buffer.from("bc"), Buffer.of()],
    ]),
  ).toEqual(TWO_ENTRIES);
});

it("gives the entries back, and leaves the reader behind them", async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(anyBytes, anyBytes)), (entries) => {
      const reader = new ByteReader(Buffer.concat([bytesOf(entries), Buffer.of(9)]));
      const read = StoredEntries.read(reader);
      const found: StoredEntry[] = [];
      read.eachAsBytes((key, record) => found.push([key, record]));
      read.each((key, record) => found.push([Buffer.from(key, "latin1"), record]));
      expect(found).toEqual([...entries, ...entries]);
      expect([read.firstKey, read.lastKey]).toEqual([entries[0]?.[0], entries.at(-1)?.[0]]);
      expect(reader.remaining).toBe(1);
    }),
  );
});

it("refuses entries that are cut anywhere", () => {
  for (let end = 0; end < TWO_ENTRIES.length; end++)
    expect(() => StoredEntries.read(new ByteReader(TWO_ENTRIES, 0, end))).toThrow(CodecError);
});

it("spans the keys from its first one to its last one", () => {
  const entries = StoredEntries.read(new ByteReader(TWO_ENTRIES));
  expect(["", "a", "b", "bc", "bc\x00"].filter((key) => entries.spans(key))).toEqual(["a", "b", "bc"]);
  expect(StoredEntries.of([]).spans("a")).toBe(false);
});
