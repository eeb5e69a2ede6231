import { expect, it, vi } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { openRecord, readRow } from "../../../../src/codec/index.js";
import { salvage } from "../../../../src/node/folder/salvage.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { catchUpKey } from "../../../../src/replication/index.js";
import { listChanges, type Store } from "../../../../src/runtime/index.js";
import { aheadKey, partitionKey, rowStoreKey, sketchKey } from "../../../../src/storage/index.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { clockOf, liveRow, partitionRecord, rowRecord, WRITER } from "../stored-records.js";

const MIB = 1024 * 1024;

/** Restarts the process, and salvages before it reads anything. Returns the bytes of the largest batch. */
function salvaged(f: ReplicaFixture, hasLostLogs: boolean): number {
  f.settle();
  f.host.crash({ loseUnsynced: false });
  f.host.restart();
  let bytesMax: number | undefined;
  f.host.runtime.disk.openStore((_error, store) => {
    if (store === undefined) throw new Error("the simulated disk did not open");
    const write = vi.spyOn(store, "write");
    salvage(store, [PARTITION], hasLostLogs, (error) => {
      expect(error).toBeUndefined();
      bytesMax = Math.max(...write.mock.calls.map(([changes]) => bytesOf(changes)));
    });
  });
  f.settle();
  if (bytesMax === undefined) throw new Error("the salvage did not end");
  f.crash();
  return bytesMax;
}

it("holds a few mebibytes of large rows at a time, and keeps them all", () => {
  const f = new ReplicaFixture();
  const rowKeys = Array.from({ length: 20 }, (_, i) => rowKeyOf(`k${i}`));
  for (const rowKey of rowKeys) f.put(rowKey, Buffer.alloc(MIB, 1));
  const bytesMax = salvaged(f, true);
  expect(bytesMax).toBeGreaterThan(MIB);
  expect(bytesMax).toBeLessThan(6 * MIB);
  for (const rowKey of rowKeys) expect(f.live(rowKey)).toHaveLength(1);
});

it("notes that request ids may be lost, until no retry can come any more", () => {
  const f = new ReplicaFixture();
  f.put(rowKeyOf("k"), "v", "ab".repeat(16));
  salvaged(f, true);
  const hasLost = (): boolean => f.replica.log.hasLostRequests;
  expect([f.replica.clock.size, hasLost()]).toEqual([0, true]);
  // The clock knows nothing of what was written before.
  f.replica.log.noteAged(undefined);
  expect(hasLost()).toBe(true);
  f.crash();
  expect(hasLost()).toBe(true);
  f.replica.log.noteAged(f.replica.clock);
  expect(hasLost()).toBe(false);
  f.settle();
  f.crash();
  expect(hasLost()).toBe(false);
});

it("trusts the logs where only a clock is damaged", () => {
  const f = new ReplicaFixture();
  f.put(rowKeyOf("k"), "v", "ab".repeat(16));
  salvaged(f, false);
  expect(f.replica.log.hasLostRequests).toBe(false);
  expect(f.replica.findRequest("ab".repeat(16))).toBeDefined();
});

function bytesOf(changes: Parameters<Store["write"]>[0]): number {
  return listChanges(changes).reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}

function salvageOf(f: FolderFixture, partitions: readonly number[]): Error | undefined {
  return f.withStore((store) =>
    f.outcomeOf<[Error | undefined]>((done) => salvage(store, partitions, false, done)),
  )[0];
}

it("keeps a row as the dots that are known to have lived, and removes one that is damaged or has none", () => {
  const row = { ...liveRow(), damagedAt: clockOf(WRITER) };
  const [key] = rowRecord(3, "live", row);
  const f = new FolderFixture().plant(
    rowRecord(3, "live", row),
    rowRecord(3, "dead", { ...row, live: [] }),
    [rowStoreKey(3, rowKeyOf("damaged")), GARBAGE],
    ...["dead", "damaged"].map((name) => [aheadKey(3, rowKeyOf(name)), Buffer.alloc(0)] as const),
  );
  expect(salvageOf(f, [3])).toBeUndefined();
  expect(f.keysOf("ar")).toEqual([aheadKey(3, rowKeyOf("live")), key]);
  expect(openRecord(key, f.host.disk.peek(key) ?? GARBAGE, readRow)).toEqual({
    live: row.live,
    ahead: Context.ofDots(row.live),
    damagedAt: undefined,
  });
  expect(f.steps.filter((step) => step === "snapshot")).toHaveLength(1);
  expect(f.unclosed.size).toBe(0);
});

it("forgets the clock, the sketch and the catch-up of each partition that it is given, and of no other", () => {
  const f = new FolderFixture();
  for (const partition of [1, 2, 3])
    f.plant(
      partitionRecord(partition, { clock: clockOf(WRITER) }),
      [sketchKey(partition), GARBAGE],
      [catchUpKey(partition), GARBAGE],
    );
  salvageOf(f, [1, 3]);
  expect(f.keysOf("ms")).toEqual([catchUpKey(2), sketchKey(2)]);
  for (const [key, record] of [
    partitionRecord(1, { doubt: newDoubt("empty") }),
    partitionRecord(2, { clock: clockOf(WRITER) }),
    partitionRecord(3, { doubt: newDoubt("empty") }),
  ])
    expect(f.host.disk.peek(key)).toEqual(record);
});

it.each(["snapshot", "snapshot scan", "write and flush"])(
  "leaves the clock that asks for it again when its first %s fails",
  (failing) => {
    const f = new FolderFixture().plant(rowRecord(3, "k", liveRow()), [partitionKey(3), GARBAGE]);
    f.failsAt = (step) => step === failing && f.steps.indexOf(step) === f.steps.length - 1;
    expect(salvageOf(f, [3, 4])).toBe(f.failure);
    expect(f.keysOf("p")).toEqual([partitionKey(3)]);
    expect(f.host.disk.peek(partitionKey(3))).toEqual(GARBAGE);
  },
);

it("marks every row of a partition that has several pages of them", () => {
  const row = liveRow();
  const f = new FolderFixture().plant(...Array.from({ length: 1_200 }, (_, i) => rowRecord(3, `k${i}`, row)));
  expect(salvageOf(f, [3])).toBeUndefined();
  expect(f.keysOf("a")).toHaveLength(1_200);
});
