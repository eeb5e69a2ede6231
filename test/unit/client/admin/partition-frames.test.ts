import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  countRows,
  readFrame,
  splitFrame,
  withMoment,
} from "../../../../src/client/admin/partition-frames.js";
import { CodecError } from "../../../../src/codec/index.js";
import { type admin, adminService } from "../../../../src/wire/index.js";

const { responseDeserialize, responseSerialize } = adminService.ReadPartition;

const row = fc.record({
  type: fc.constantFrom("DATA_TYPE_REGISTER", "DATA_TYPE_MULTI", "DATA_TYPE_COUNTER", "DATA_TYPE_FLAG"),
  bucket: fc.constantFrom("a", "people", "places", "b".repeat(64)),
  key: fc.uint8Array({ minLength: 1, maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
  counter: fc.maxSafeInteger(),
  expiresAtMs: fc.maxSafeNat(),
}) satisfies fc.Arbitrary<admin.PartitionRow>;

test("a message says what it holds without being decoded", async () => {
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 20 }), fc.boolean(), fc.nat(), (rows, isLast, rowsTotal) => {
      const frame = responseSerialize({
        rows,
        isLast,
        rowsTotal,
        takenAtMs: 5,
        position: Buffer.from("here"),
      });
      const seen: { type: string; bucket: string }[] = [];
      expect(readFrame(frame, (type, bucket) => seen.push({ type, bucket }))).toEqual({
        isLast,
        rowsTotal,
        takenAtMs: 5,
      });
      expect(seen).toEqual(rows.map(({ bucket, type }) => ({ type, bucket })));
      const { runs } = countRows(frame);
      expect(runs.flatMap(({ bucket, type, rows: count }) => Array(count).fill({ type, bucket }))).toEqual(
        seen,
      );
    }),
  );
});

test("the pieces of a message have all of its rows, in order, and no more than asked for", async () => {
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 30 }), fc.integer({ min: 1, max: 7 }), (rows, rowsMax) => {
      const frame = responseSerialize({ rows, isLast: true, rowsTotal: rows.length, takenAtMs: 5 });
      const pieces = [...splitFrame(frame, rowsMax, 500)].map((piece) => ({
        piece,
        rows: responseDeserialize(piece).rows,
      }));
      expect(pieces.flatMap((each) => each.rows)).toEqual(responseDeserialize(frame).rows);
      for (const { piece, rows: some } of pieces) {
        expect(some.length).toBeLessThanOrEqual(rowsMax);
        expect(piece.length <= 500 || some.length === 1).toBe(true);
      }
    }),
  );
});

test("bytes that are no message end in an error", () => {
  const frame = responseSerialize({ rows: [{ type: "DATA_TYPE_FLAG", bucket: "a", key: Buffer.from("k") }] });
  for (const wrong of [frame.subarray(0, -1), Buffer.from([0x27]), Buffer.alloc(12, 0xff)])
    expect(() => readFrame(wrong, () => {})).toThrow(CodecError);
});

test("a message is given another moment, and keeps its rows", () => {
  const rows = [{ type: "DATA_TYPE_FLAG" as const, bucket: "a", key: Buffer.from("k"), flag: true }];
  const frame = responseSerialize({ rows, takenAtMs: 5 });
  for (const takenAtMs of [0, 6, Date.UTC(2026, 11, 20), Number.MAX_SAFE_INTEGER]) {
    const dated = withMoment(frame, takenAtMs);
    expect(countRows(dated)).toEqual({ ...countRows(frame), takenAtMs });
    expect(responseDeserialize(dated)).toEqual({ ...responseDeserialize(frame), takenAtMs: `${takenAtMs}` });
  }
});
