import { expect, it, vi } from "vitest";
import { QuorumTracker } from "../../../../src/replication/operations/quorum.js";
import { PendingWrites } from "../../../../src/replication/writes/pending-writes.js";

function waiting() {
  const tracker = new QuorumTracker([{ count: 2, members: [1, 2, 3] }]);
  return { tracker, consistency: { level: "QUORUM" } as const, changed: vi.fn() };
}

it("counts for a new write who has acknowledged its dot or a later one before", () => {
  const [pending, write] = [new PendingWrites(), waiting()];
  for (const member of [1, 2, 3]) pending.acknowledge(7, member, 10 + member);
  pending.add(7, 12, write);
  expect(write.tracker.silent).toEqual([1]);
});

it.each([
  [2, [10, 11]],
  [9, [10, 11]],
])(
  "tells the writes up to an acknowledgement, once each, where the one before was for %i",
  (before, told) => {
    const pending = new PendingWrites();
    const writes = new Map([10, 11, 12].map((counter) => [counter, waiting()]));
    pending.acknowledge(7, 3, before);
    for (const [counter, write] of writes) pending.add(7, counter, write);
    for (const counter of [11, 11, 1, 11]) pending.acknowledge(7, 3, counter);
    pending.acknowledge(8, 3, 12);
    expect([...writes].flatMap(([counter, { changed }]) => changed.mock.calls.map(() => counter))).toEqual(
      told,
    );
    pending.remove(7, 10);
    expect(pending.size).toBe(2);
  },
);

it("counts the acknowledgements of a write anew after a change of the layout, unless its level cannot be met there", () => {
  const [pending, moved, stuck] = [new PendingWrites(), waiting(), waiting()];
  for (const [partition, write] of [moved, stuck].entries()) {
    pending.add(partition, 1, write);
    pending.acknowledge(partition, 2, 1);
    write.changed.mockClear();
  }
  pending.layoutChanged((_level, partition) =>
    partition === 0 ? [{ count: 2, members: [2, 4] }] : undefined,
  );
  expect([moved.tracker.silent, stuck.tracker.silent]).toEqual([[4], [1, 3]]);
  expect(moved.changed).toHaveBeenCalledOnce();
});
