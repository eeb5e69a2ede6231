/** Which replicas a read prefers, and what a read of one replica shows. */
import { expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { rowKeysBelow } from "../../../../src/codec/index.js";
import { DataType, rowState } from "../../../../src/crdt/index.js";
import type { Operation } from "../../../../src/replication/index.js";
import { getOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { AT_ALL, AT_ONE, damageRow, keyOf, registerRow, replaceLayout, sentBy } from "../lab-steps.js";

const TWO = { consistency: { level: "TWO" } } as const;
const GET = getOf("k", "multi");

function askedByOne(lab: Lab): number[] {
  return sentBy(lab, 1, "read-request").map(({ to }) => to);
}

it("asks a replica of its own region before a nearer one of another", () => {
  const lab = new Lab({ eu: 2, us: 1 });
  lab.node(1).environment.liveness.roundTripMs = (member) => (member === 2 ? 80 : 1);
  lab.execute(1, GET, TWO);
  expect(askedByOne(lab)).toEqual([2]);
});

it("asks the replicas of a new layout at once", () => {
  const lab = new Lab({ eu: 3 });
  replaceLayout(lab, { replicaSets: [[1, 2]] });
  lab.execute(1, GET, TWO);
  replaceLayout(lab, { replicaSets: [[1, 3]] });
  lab.node(1).replicator.layoutChanged({ left: [], opened: [] });
  lab.execute(1, GET, TWO);
  expect(askedByOne(lab)).toEqual([2, 3]);
});

it("reads a register from the others where its own record is damaged", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), AT_ALL);
  damageRow(lab, 1, registerRow("k"));
  expect(lab.execute(1, getOf("k"))).toMatchObject({ values: [{ data: Buffer.from("v") }] });
  expect(sentBy(lab, 1, "compare-request")).toEqual([]);
});

it("shows a value until it expires, and one that is written for ever without an end", () => {
  const lab = new Lab({ eu: 1 });
  const value = { data: Buffer.from("v"), encoding: 0 } as const;
  for (const [key, ttlMs] of [
    ["brief", 500],
    ["lasting", "never"],
  ] as const) {
    const address = keyOf(DataType.register, key);
    lab.execute(1, { kind: "put", address, value, context: Buffer.alloc(0), condition: undefined, ttlMs });
  }
  expect(lab.execute(1, getOf("brief"))).toMatchObject({ values: [value] });
  lab.runFor(500);
  expect(lab.execute(1, getOf("brief"))).toMatchObject({ values: [] });
  expect(lab.execute(1, getOf("lasting"))).toMatchObject({ values: [{ expiresAtMs: 0 }] });
});

const RANGE = {
  kind: "range",
  partition: 0,
  range: rowKeysBelow(registerRow("k")),
  isKeysOnly: false,
} as const;

/** Node 1 has a row of node 2 whose dot its clock does not cover. */
function withRowAhead(): Lab {
  const lab = new Lab({ eu: 2 });
  lab.loses = ({ type }) => type === "delta";
  for (const key of ["other", "k"]) lab.execute(2, putOf(key, "v"), AT_ONE);
  const { replica } = lab.node(2);
  lab
    .node(1)
    .replica.join(registerRow("k"), rowState(replica.rows.readDurable(registerRow("k")), replica.clock));
  lab.runFor(20);
  return lab;
}

it.each<[string, Operation, typeof AT_ONE | typeof TWO]>([
  ["a row that is ahead of its replica", getOf("k"), AT_ONE],
  ["a page with such a row", { ...RANGE, limit: 5 }, AT_ONE],
  ["the name of the next row", { ...RANGE, limit: 0 }, TWO],
])("lets a session see the dots behind %s", (_, read, level) => {
  const lab = withRowAhead();
  const outcome = lab.execute(1, read, { ...level, session: new VersionVector() });
  expect(outcome.kind !== "failed" && outcome.seen?.entries()).toEqual([[lab.node(2).environment.actor, 2]]);
});

it("hands out a context that covers a row which is ahead of its replica", () => {
  const lab = withRowAhead();
  const read = lab.execute(1, getOf("k"), AT_ONE);
  if (read.kind !== "read") throw new Error(read.kind);
  const value = { data: Buffer.from("new"), encoding: 0 } as const;
  const put = {
    kind: "put",
    address: keyOf(DataType.register),
    value,
    context: read.context,
    condition: "unchanged",
  } as const;
  expect(lab.execute(1, put, AT_ONE).kind).toBe("written");
});
