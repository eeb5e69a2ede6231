import { expect, it } from "vitest";
import { PacedQueue } from "../../../../src/replication/gossip/paced-queue.js";
import { Lab } from "../lab.js";

/** Each task takes so long by the clock of the queue. */
function queueOf(taskMs: number) {
  const lab = new Lab({ eu: 1 });
  const { clock, timers } = lab.node(1).environment;
  const done: number[] = [];
  const slowClock = Object.create(clock, {
    monotonicMs: { value: () => lab.world.time.nowMs + done.length * taskMs },
  });
  const queue = new PacedQueue({ clock: slowClock, timers });
  const add = (count: number): boolean[] =>
    Array.from({ length: count }, (_, at) => queue.add(() => done.push(at)));
  return { add, done, lab, queue };
}

it("runs quick tasks at once", () => {
  const { add, done } = queueOf(0);
  add(2_000);
  expect(done).toHaveLength(2_000);
});

it("rests between slow ones for longer than they take, and keeps their order", () => {
  const { add, done, lab } = queueOf(30);
  add(3);
  lab.runFor(30);
  expect(done).toEqual([0]);
  lab.runFor(200);
  expect(done).toEqual([0, 1, 2]);
});

it("refuses tasks beyond a bound, and runs those that wait when it is closed", () => {
  const { add, done, queue } = queueOf(30);
  const taken = add(2_000).filter(Boolean).length;
  expect(taken).toBeLessThan(2_000);
  queue.close();
  expect(done).toHaveLength(taken);
});
