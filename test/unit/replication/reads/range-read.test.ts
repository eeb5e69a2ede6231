/** Ranges as a scan reads them: what a partition has next, and pages that are bounded by bytes. */
import { describe, expect, it } from "vitest";
import {
  afterRowKey,
  encodeRowKey,
  type RowKey,
  type RowKeyRange,
  rowKeysOfBucket,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Outcome } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";

const NOTHING = Buffer.alloc(0);
const QUORUM = { consistency: { level: "QUORUM" } } as const;

function bucket(isReverse: boolean): RowKeyRange {
  return rowKeysOfBucket(
    DataType.register,
    "b",
    { prefix: NOTHING, start: NOTHING, end: undefined },
    isReverse,
  );
}

function rowKey(key: string): RowKey {
  return encodeRowKey(DataType.register, "b", Buffer.from(key));
}

function read(lab: Lab, range: RowKeyRange, limit: number): Extract<Outcome, { kind: "page" }> {
  const operation = { kind: "range", partition: 0, range, limit, isKeysOnly: false } as const;
  const outcome = lab.execute(1, operation, QUORUM);
  if (outcome.kind !== "page") throw new Error(JSON.stringify(outcome));
  return outcome;
}

describe("the name of the next row", () => {
  it("is the first that any replica of the quorum has, and costs no value", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to !== 2;
    lab.execute(3, putOf("a", "only on 2 and 3"), QUORUM);
    lab.loses = () => false;
    lab.execute(1, putOf("m", "x".repeat(100_000)), QUORUM);
    lab.dead.add(3);
    const from = lab.node(2).sent.length;
    expect(read(lab, bucket(false), 0)).toMatchObject({ rows: [], upTo: rowKey("a") });
    expect(read(lab, bucket(true), 0)).toMatchObject({ rows: [], upTo: rowKey("m") });
    const replies = lab
      .node(2)
      .sent.slice(from)
      .flatMap(({ message }) => (message.type === "range-reply" ? [message.body] : []));
    expect(replies).toMatchObject([
      { rows: [], upTo: rowKey("a") },
      { rows: [], upTo: rowKey("m") },
    ]);
  });

  it("is none where nothing is left", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, putOf("a", "v"), QUORUM);
    expect(read(lab, afterRowKey(bucket(false), rowKey("a")), 0)).toMatchObject({
      rows: [],
      upTo: undefined,
    });
  });
});

describe("a page of large rows", () => {
  it("ends by its bytes, and the next one goes on behind it", () => {
    const lab = new Lab({ eu: 3 });
    const keys = ["a", "b", "c", "d", "e"];
    for (const key of keys) lab.execute(1, putOf(key, "x".repeat(150_000)), QUORUM);
    const found: RowKey[][] = [];
    for (let range: RowKeyRange | undefined = bucket(false); range !== undefined;) {
      const { rows, upTo } = read(lab, range, 100);
      found.push(rows.map((row) => row.rowKey));
      range = upTo === undefined ? undefined : afterRowKey(range, upTo);
    }
    expect(found).toEqual([["a", "b"], ["c", "d"], ["e"]].map((page) => page.map(rowKey)));
  });
});

it.each([
  [false, ["a", "b"]],
  [true, ["c", "b"]],
])("includes the row at which a page ends (backwards: %s)", (isReverse, keys) => {
  const lab = new Lab({ eu: 3 });
  for (const key of "abc") lab.execute(1, putOf(key, "v"), { consistency: { level: "ALL" } });
  const { rows, upTo } = read(lab, bucket(isReverse), 2);
  expect([rows.map((row) => row.rowKey), upTo]).toEqual([keys.map(rowKey), rowKey("b")]);
});

it("names the row itself where a replica of an earlier version sends one instead of its name", () => {
  const lab = new Lab({ eu: 2 });
  lab.loses = ({ type }) => type === "delta";
  for (const key of "ab") lab.execute(2, putOf(key, "v"), { consistency: { level: "ONE" } });
  const { replicator } = lab.node(2);
  const receive = replicator.receive.bind(replicator);
  replicator.receive = (from, message) =>
    receive(from, message.type === "range-request" ? { ...message, limit: 1 } : message);
  expect(read(lab, bucket(false), 0)).toEqual({ kind: "page", rows: [], upTo: rowKey("a") });
});
