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
const OTHER: Delta = { ...PUT, counter: 4 };
const CLOCK = VersionVector.from([[actor, 4]]);

function rowWith(...deltas: Delta[]): Row {
  return { ...ABSENT_ROW, live: deltas.flatMap((delta) => changeState(delta).live) };
}

it.each([
  ["put", PUT],
  ["removal", REMOVAL],
])("a %s that is all of its row knows what the row knew", (_name, delta) => {
  const copy = copyOf(delta, { ...rowWith(delta), ahead: Context.ofDots([{ actor, counter: 6 }]) }, CLOCK);
  const { context, live } = stateOfCopy(copy);
  expect([1, 5, 6].map((counter) => context.covers(actor, counter))).toEqual([true, false, true]);
  expect([isCopy(copy), live]).toEqual([true, rowWith(delta).live]);
});

it.each([
  ["a sibling stays beside a put", PUT, rowWith(PUT, OTHER)],
  ["a sibling stays after a removal", REMOVAL, rowWith(OTHER)],
  ["the put was replaced since", PUT, rowWith(OTHER)],
  ["the put was removed since", PUT, rowWith()],
  ["the row is damaged", REMOVAL, { ...ABSENT_ROW, damagedAt: CLOCK }],
  ["nothing was replaced", { ...PUT, replaced: [] }, rowWith(PUT)],
  ["the stamp decides", { ...PUT, rowKey: OF_REGISTER.rowKey }, rowWith(PUT)],
])("a copy is the delta alone if %s", (_name, delta, row) => {
  expect(stateOfCopy(copyOf(delta, row, CLOCK))).toEqual(changeState(delta));
});
