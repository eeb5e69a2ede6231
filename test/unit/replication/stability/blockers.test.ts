import { expect, it } from "vitest";
import { Blockers } from "../../../../src/replication/stability/blockers.js";

it("each member is reported with the partitions that wait for it, and for how long without a break", () => {
  let nowMs = 1_000;
  const blockers = new Blockers({ monotonicMs: () => nowMs, wallMs: () => 0 });
  blockers.note([[2, 3], [2]]);
  nowMs = 3_000;
  blockers.note([[2], [], [2], [2]]);
  nowMs = 7_000;
  blockers.note([[2, 3], [2]]);
  nowMs = 7_500;
  expect(blockers.report()).toEqual([
    { member: 2, blockingMs: 6_500, partitions: 2 },
    { member: 3, blockingMs: 500, partitions: 1 },
  ]);
});
