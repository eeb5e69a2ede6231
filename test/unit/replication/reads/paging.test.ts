/** Which elements and pages a client may ask for, and what a page shows. */
import { expect, it } from "vitest";
import { encodeRowKey, mapElement, rowKeysBelow } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Operation } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { keyOf, listOf, registerRow } from "../lab-steps.js";

const PART = Buffer.from("p");

function get(type: DataType, element: Buffer[]): Operation {
  return { kind: "get", address: keyOf(type), element };
}

function setAfter(key: string, element: Buffer[]): Operation {
  return { ...listOf(DataType.set), after: encodeRowKey(DataType.set, "b", Buffer.from(key), element) };
}

it.each<[string, string, Operation]>([
  ["a get of a set without a member", "element", get(DataType.set, [])],
  ["a get of a set with two members", "element", get(DataType.set, [PART, PART])],
  ["a get of a register with an element", "element", get(DataType.register, [PART])],
  ["a get of a map that names no leaf", "element", get(DataType.map, [PART])],
  ["a list of a counter", "address.type", listOf(DataType.counter)],
  ["a list of a set below a path", "path", { ...listOf(DataType.set), path: [PART] }],
  ["a list with the token of an earlier key", "page_token", setAfter("j", [PART])],
  ["a list with the token of a later key", "page_token", setAfter("l", [PART])],
  ["a list with a token that names no member", "page_token", setAfter("k", [])],
])("refuses %s, and names the field %s", (_, field, operation) => {
  expect(new Lab({ eu: 1 }).execute(1, operation)).toMatchObject({
    reason: "BAD_REQUEST",
    metadata: { field },
  });
});

it("shows a register in a map without a context, because only updates change it", () => {
  const lab = new Lab({ eu: 1 });
  const action = { kind: "assign", value: { data: PART, encoding: 0 } } as const;
  lab.execute(1, { kind: "update", address: keyOf(DataType.map), changes: [{ path: [PART], action }] });
  const element = mapElement({ path: [PART], type: DataType.register, member: undefined });
  expect(lab.execute(1, { ...listOf(DataType.map), path: [PART] })).toMatchObject({
    rows: [{ rowKey: encodeRowKey(DataType.map, "b", Buffer.from("k"), element), context: Buffer.alloc(0) }],
  });
});

it("leaves values and contexts out of a page of keys", () => {
  const lab = new Lab({ eu: 1 });
  lab.execute(1, putOf("k", "v"));
  const rowKey = registerRow("k");
  const range = rowKeysBelow(rowKey);
  expect(lab.execute(1, { kind: "range", partition: 0, range, limit: 5, isKeysOnly: true })).toEqual({
    kind: "page",
    rows: [{ rowKey, reading: { kind: "values", values: [] }, context: Buffer.alloc(0) }],
    upTo: undefined,
  });
});
