import { expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import { AwaitedPartitions } from "../../../../src/replication/catch-up/awaited-partitions.js";
import { Lab } from "../lab.js";

const actor = actorOf(2, 7);

it("a partition is awaited for a while after a reminder of a write that it lacks", () => {
  const lab = new Lab({ eu: 2 });
  const awaited = new AwaitedPartitions(lab.node(1).environment);
  awaited.remind({ partition: 0, actor, counter: 1 });
  lab.runFor(1_000);
  expect([awaited.has(0), awaited.has(1)]).toEqual([true, false]);
  lab.runFor(10_000);
  expect(awaited.has(0)).toBe(false);
});

it("it is not if the replica has the write", () => {
  const { environment, replica } = new Lab({ eu: 2 }).node(1);
  const awaited = new AwaitedPartitions(environment);
  replica.clock.raise(actor, 1);
  awaited.remind({ partition: 0, actor, counter: 1 });
  expect(awaited.has(0)).toBe(false);
});
