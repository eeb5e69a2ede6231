import { expect, it } from "vitest";
import { LayoutFence } from "../../../../src/replication/links/layout-fence.js";

it("holds what a level would decide back until the node has the latest layout that it has heard of", () => {
  let present = 3;
  const fence = new LayoutFence(() => present);
  const done: string[] = [];
  expect(fence.note(1, 3)).toBe(false);
  fence.whenCurrent(() => done.push("at once"));
  expect(fence.note(1, 5)).toBe(true);
  expect(fence.note(2, 4)).toBe(true);
  fence.whenCurrent(() => done.push("later"));
  present = 4;
  fence.layoutChanged([1, 2]);
  expect(done).toEqual(["at once"]);
  present = 5;
  fence.layoutChanged([1, 2]);
  expect(done).toEqual(["at once", "later"]);
  expect(fence.isBehind).toBe(false);
});

it("waits for no layout that the only member to name it does not have, or that left with that member", () => {
  let present = 1;
  const fence = new LayoutFence(() => present);
  const done: string[] = [];
  fence.note(1, 2 ** 40);
  fence.whenCurrent(() => done.push("after the member has told its layout"));
  fence.correct(1, 1);
  expect([fence.isBehind, done]).toEqual([false, ["after the member has told its layout"]]);
  fence.correct(1, 2);
  expect(fence.isBehind).toBe(false);
  fence.note(2, 2 ** 40);
  present = 2;
  fence.layoutChanged([1, 2]);
  expect(fence.isBehind).toBe(true);
  present = 3;
  fence.layoutChanged([1]);
  expect(fence.isBehind).toBe(false);
});

it("forgets a task that was taken back", () => {
  let present = 1;
  const fence = new LayoutFence(() => present);
  const done: string[] = [];
  fence.note(1, 2);
  fence.whenCurrent(() => done.push("given up"))();
  fence.whenCurrent(() => done.push("still wanted"));
  present = 2;
  fence.layoutChanged([1]);
  expect(done).toEqual(["still wanted"]);
});

it("goes on by its own layout once a lost member's word is forgotten", () => {
  const fence = new LayoutFence(() => 1);
  const done: string[] = [];
  fence.note(1, 2);
  fence.whenCurrent(() => done.push("by the present layout"));
  expect(done).toEqual([]);
  fence.forget(1);
  expect([fence.isBehind, done]).toEqual([false, ["by the present layout"]]);
});

it("waits for the layout on its way to the disk, and for no later one, when a member takes its word back", () => {
  let present = 2;
  const fence = new LayoutFence(() => present);
  fence.note(1, 9);
  fence.layoutStored(5);
  fence.correct(1, 1);
  expect(fence.isBehind).toBe(true);
  present = 5;
  fence.layoutChanged([1]);
  expect(fence.isBehind).toBe(false);
});
