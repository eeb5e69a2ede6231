import { expect, it } from "vitest";
import { hasServed, isClockDamaged, isUnsettledIn } from "../../../../src/node/folder/stored-partition.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { partitionKey } from "../../../../src/storage/index.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { clockOf, partitionRecord, type StoredRecord, WRITER } from "../stored-records.js";

const EMPTY = newDoubt("empty");

it.each<[string, StoredRecord[], string[]]>([
  ["has no record", [], []],
  ["is new and waits for the others", [partitionRecord(1, { doubt: EMPTY })], ["unsettled"]],
  ["is in no doubt", [partitionRecord(1)], ["served"]],
  ["went back", [partitionRecord(1, { doubt: newDoubt("regressed") })], ["served"]],
  [
    "has caught up from somebody",
    [partitionRecord(1, { doubt: { ...EMPTY, hasCaughtUp: true } })],
    ["served"],
  ],
  ["has heard of a write", [partitionRecord(1, { doubt: EMPTY, clock: clockOf(WRITER) })], ["served"]],
  ["has a damaged record", [[partitionKey(1), GARBAGE]], ["damaged", "served"]],
  ["is beyond the count of partitions", [partitionRecord(2)], []],
])("tells what became of a partition that %s", (_what, records, expected) => {
  const found = new FolderFixture().plant(...records).withStore((store) => ({
    damaged: isClockDamaged(store, 1),
    served: hasServed(store, 2),
    unsettled: isUnsettledIn(store, 1),
  }));
  expect(Object.entries(found).flatMap(([name, holds]) => (holds ? [name] : []))).toEqual(expected);
});

it("does not take a failing disk for a damaged clock", () => {
  const f = new FolderFixture();
  f.failsAt = (step) => step.startsWith("get");
  f.withStore((store) => expect(() => isClockDamaged(store, 1)).toThrow(f.failure));
});
