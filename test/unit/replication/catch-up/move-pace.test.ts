/** What the pages of partitions cost that move to a node at a bounded pace. */
import { expect, it } from "vitest";
import { newDoubt } from "../../../../src/replica/index.js";
import { MovePace } from "../../../../src/replication/catch-up/move-pace.js";
import { ScriptedNode } from "../scripted-node.js";

const PAGE_BYTES = 10_000;
const PAGE_MS = 10_000;

/** Partitions 0 and 1 move to the node, and partition 2 is its own. One page has come, and time stands still. */
function afterOnePage() {
  const node = new ScriptedNode([]);
  const moves = [0, 1].map((partition) => ({ partition, replicas: [1, 2], step: "copy" as const, since: 1 }));
  node.place([[2], [2], [1, 2]], { moves, maxMbps: 0.008 });
  for (const replica of node.replicas.values()) replica.setDoubt(newDoubt("empty"));
  const pace = new MovePace(node.environment);
  pace.took(0, 0, PAGE_BYTES);
  /** Asks for a page, and returns how many pages it waits for. */
  const ask = (partition: number): number => Math.round(pace.pauseBefore(partition, 0) / PAGE_MS);
  return { ask, pace };
}

it("a page is paid for once, when it is asked for, even if it has to be asked for again", () => {
  const { ask, pace } = afterOnePage();
  expect([ask(0), ask(0)]).toEqual([1, 2]);
  pace.took(0, 0, PAGE_BYTES);
  expect([ask(1), ask(0)]).toEqual([2, 3]);
});

it("an empty page costs nothing, and the next ones are still expected to be full", () => {
  const { ask, pace } = afterOnePage();
  ask(0);
  pace.took(0, 0, 0);
  expect([ask(0), ask(1)]).toEqual([1, 2]);
});

it("a page of a partition that does not move costs nothing, and waits for nothing", () => {
  const { ask, pace } = afterOnePage();
  pace.took(2, 0, 5 * PAGE_BYTES);
  expect([ask(2), ask(0), ask(1)]).toEqual([0, 1, 2]);
});
