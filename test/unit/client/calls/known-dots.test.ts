/** Which changes a watch leaves out after its stream has broken. */
import { expect, it } from "vitest";
import { KnownDots } from "../../../../src/client/calls/known-dots.js";
import type { kv } from "../../../../src/wire/index.js";

/** A change of the key k. With a member, that is a set. */
function change(counter: number, member?: string): kv.Change__Output {
  const element =
    member === undefined ? null : { type: "DATA_TYPE_SET", path: [], member: Buffer.from(member) };
  const dots = [{ actor: "1", counter: String(counter) }];
  return { key: Buffer.from("k"), partition: 0, element, dots } as unknown as kv.Change__Output;
}

function newsAfterBreak(
  before: readonly kv.Change__Output[],
  after: readonly kv.Change__Output[],
): boolean[] {
  const known = new KnownDots();
  for (const each of before) known.isNews(each);
  known.broken();
  return after.map((each) => known.isNews(each));
}

it("leaves out what comes again, unless the row has changed in between", () => {
  expect(newsAfterBreak([change(1)], [change(1), change(2)])).toEqual([false, true]);
  expect(newsAfterBreak([change(1)], [change(2), change(1)])).toEqual([true, true]);
});

it("does not add a removed member again because another member of its set has changed", () => {
  const [added, removed] = [change(1, "m"), change(2, "m")];
  expect(newsAfterBreak([added, removed], [change(3, "other"), added])).toEqual([true, false]);
});
