/** Ranges as a scan reads them: what a partition has next, and pages that are bounded by bytes. Pages that are compared by a digest. */
import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import {
  afterRowKey,
  decodeRowKey,
  encodeRowKey,
  FEATURES,
  type RowKey,
  type RowKeyRange,
  rowKeysOfBucket,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Operation, Outcome } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { AT_ALL, AT_ONE, listOf, sentBy, updateOf } from "../lab-steps.js";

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

describe("a small set that was read before", () => {
  const list = listOf(DataType.set);
  const change = (kind: "add-members" | "remove-members", member: string): Operation =>
    updateOf(DataType.set, { kind, members: [Buffer.from(member)] });

  function labWithSet(members: number): Lab {
    const lab = Lab.withCache(members);
    for (const member of "ab") lab.execute(1, change("add-members", member), AT_ALL);
    lab.execute(1, list, AT_ALL);
    return lab;
  }

  function membersAt(lab: Lab): string[] {
    const outcome = lab.execute(1, list, AT_ALL);
    if (outcome.kind !== "page") throw new Error(JSON.stringify(outcome));
    return outcome.rows.map((row) => String(decodeRowKey(row.rowKey).element[0]));
  }

  function lastAnswerOf(lab: Lab, member: number): string | undefined {
    return sentBy(lab, member, "range-reply").at(-1)?.body.kind;
  }

  it("is not sent again by a replica that has the same rows", () => {
    const lab = labWithSet(2);
    expect(lastAnswerOf(lab, 2)).toBe("rows");
    expect([membersAt(lab), lastAnswerOf(lab, 2)]).toEqual([["a", "b"], "same"]);
  });

  it.each([
    ["add-members", "c", ["a", "b", "c"]],
    ["remove-members", "a", ["b"]],
  ] as const)("is joined and repaired where one of three replicas has more (%s)", (kind, member, members) => {
    const lab = labWithSet(3);
    lab.loses = ({ type }) => type === "delta" || type === "catch-up-request";
    lab.execute(3, change(kind, member), AT_ONE);
    expect(membersAt(lab)).toEqual(members);
    expect([lastAnswerOf(lab, 2), lastAnswerOf(lab, 3)]).toEqual(["same", "rows"]);
    expect(sentBy(lab, 1, "repair-request").map(({ to }) => to)).toEqual([2]);
  });

  it("is sent again by a replica that has the same members with other dots", () => {
    const lab = labWithSet(2);
    lab.loses = ({ type }) => type === "delta" || type === "catch-up-request";
    lab.execute(2, change("add-members", "a"), AT_ONE);
    expect([membersAt(lab), lastAnswerOf(lab, 2)]).toEqual([["a", "b"], "rows"]);
  });

  it("takes no removal for a loss that only a replica with the same page knows of", () => {
    const lab = labWithSet(3);
    lab.loses = ({ type }, _from, to) => (type === "delta" && to === 1) || type === "catch-up-request";
    lab.execute(2, change("add-members", "c"), AT_ONE);
    lab.runFor(50);
    lab.loses = ({ type }) => type === "delta" || type === "catch-up-request";
    lab.execute(2, change("remove-members", "c"), AT_ONE);
    expect(membersAt(lab)).toEqual(["a", "b"]);
    expect([lastAnswerOf(lab, 2), lastAnswerOf(lab, 3)]).toEqual(["same", "rows"]);
  });

  it("goes on after a page that only the other replica has cut short", () => {
    const lab = labWithSet(2);
    lab.loses = ({ type }) => type === "delta" || type === "catch-up-request";
    lab.execute(2, updateOf(DataType.set, { kind: "add-members", members: [Buffer.from("c")] }), AT_ONE);
    const pending = lab.begin(1, list, AT_ALL);
    withKnobs({ "range-page-bytes": 60 }, () => lab.runFor(100));
    expect(sentBy(lab, 2, "range-reply").at(-1)?.body).toMatchObject({ rows: { length: 2 } });
    expect(pending.outcome).toMatchObject({ rows: { length: 2 }, upTo: expect.any(String) });
  });

  it("tells a session what the other replica has seen", () => {
    const lab = labWithSet(2);
    lab.loses = ({ type }) => type === "delta" || type === "catch-up-request";
    lab.execute(2, putOf("elsewhere", "v"), AT_ONE);
    const outcome = lab.execute(1, list, { ...AT_ALL, session: new VersionVector() });
    expect(lastAnswerOf(lab, 2)).toBe("same");
    expect(outcome.kind === "page" && outcome.seen?.get(lab.node(2).environment.actor)).toBe(1);
  });

  it("is asked of an earlier version without a digest", () => {
    const lab = labWithSet(2);
    vi.spyOn(lab.node(1).environment.liveness, "featuresOf").mockReturnValue(FEATURES.samePages - 1);
    expect([membersAt(lab), lastAnswerOf(lab, 2)]).toEqual([["a", "b"], "rows"]);
  });
});
