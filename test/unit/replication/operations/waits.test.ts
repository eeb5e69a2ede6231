import { expect, it } from "vitest";
import { Waits } from "../../../../src/replication/index.js";

it("lists waits in the order in which they ended", () => {
  const waits = new Waits();
  expect(waits.all).toEqual([]);
  waits.add("disk", undefined, 5, 8);
  waits.add("replica", 2, 3, 9, false);
  expect(waits.all).toEqual([
    { on: "disk", member: undefined, fromMs: 5, toMs: 8, isAnswered: true },
    { on: "replica", member: 2, fromMs: 3, toMs: 9, isAnswered: false },
  ]);
});

it("keeps only the first waits of an operation that asks again and again", () => {
  const waits = new Waits();
  for (let at = 0; at < 1_000; at++) waits.add("replica", 2, at, at + 1);
  const begun = waits.all.map(({ fromMs }) => fromMs);
  expect(begun.length).toBeLessThan(1_000);
  expect(begun).toEqual(begun.map((_, at) => at));
});
