/** When the copy of a sloppy write carries the context of its row. */
import { expect, it } from "vitest";
import { Context, VersionVector } from "../../../../src/causality/index.js";
import { type Delta, encodeRowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, changeState, DataType, type Row } from "../../../../src/crdt/index.js";
import { copyOf, isCopy, stateOfCopy } from "../../../../src/replication/hints/copy-state.js";
import { deltaOf } from "../scripted-node.js";

const OF_REGISTER = deltaOf(0, "k", 3);
const { actor } = OF_REGISTER;
const rowKey = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
const PUT: Delta = { ...OF_REGISTER, rowKey, replaced: [{ actor, counter: 2 }] };
const REMOVAL: Delta = { ...PUT, payload: undefined };
const CLOCK = VersionVector.from([[actor, 4]]);
const WITH_VALUE: Row = { ...ABSENT_ROW, live: changeState(PUT).live };

it("a removal that empties its row knows what the row knew", () => {
  const copy = copyOf(REMOVAL, { ...ABSENT_ROW, ahead: Context.ofDots([{ actor, counter: 6 }]) }, CLOCK);
  const { context, live } = stateOfCopy(copy);
  expect([1, 5, 6].map((counter) => context.covers(actor, counter))).toEqual([true, false, true]);
  expect([isCopy(copy), live]).toEqual([true, []]);
});

it.each([
  ["it is a put", PUT, WITH_VALUE],
  ["it is a put that was removed since", PUT, ABSENT_ROW],
  ["a sibling stays", REMOVAL, WITH_VALUE],
  ["the row is damaged", REMOVAL, { ...ABSENT_ROW, damagedAt: CLOCK }],
  ["it is a receipt", { ...REMOVAL, replaced: [] }, ABSENT_ROW],
  ["the stamp decides", { ...REMOVAL, rowKey: OF_REGISTER.rowKey }, ABSENT_ROW],
])("a copy is the delta alone if %s", (_name, delta, row) => {
  expect(stateOfCopy(copyOf(delta, row, CLOCK))).toEqual(changeState(delta));
});
