import { expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import { sealCheckpoint } from "../../../../src/node/folder/checkpoint.js";
import { formerPlacementFault } from "../../../../src/node/folder/former-placement.js";
import { incarnationKey, sealIncarnation } from "../../../../src/node/folder/node-record.js";
import { partitionKey, sketchKey } from "../../../../src/storage/index.js";
import { createLayout } from "../../../../src/topology/index.js";
import { members } from "../../topology/clusters.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { clockOf, partitionRecord, type StoredRecord } from "../stored-records.js";

/** Node 1 is to hold the first two partitions. */
const LAYOUT = {
  ...createLayout({ clusterId: "c", partitionCount: 4, replicasPerRegion: 1, members: members(3) }),
  replicaSets: [[1], [1], [2], [3]],
};
const LAST_LIFE = { incarnation: 50, batches: 7, hlc: 0n };
const ELSEWHERE = "partition 2 is here, and would be on other nodes";

const written = (partition: number, ...actors: Parameters<typeof actorOf>[]): StoredRecord =>
  partitionRecord(partition, { clock: clockOf(...actors.map((actor) => actorOf(...actor))) });
const sketched = (batches: number): StoredRecord => [sketchKey(2), sealCheckpoint(2, batches, "empty")];
const met = (member: number): StoredRecord => [incarnationKey(member), sealIncarnation(member, 30)];

it.each<[string, StoredRecord[], string]>([
  ["a sketch of the last stop", [sketched(7)], `${ELSEWHERE}; new to this node: n2, n3`],
  ["a write of the last life", [written(2, [1, 50], [2, 3]), met(3)], `${ELSEWHERE}; new to this node: n2`],
  ["a sketch, and no member is new", [sketched(7), met(2), met(3)], ELSEWHERE],
  [
    "a sketch, and no member is new for certain",
    [sketched(7), met(2), [incarnationKey(3), GARBAGE]],
    ELSEWHERE,
  ],
  [
    "writers that are no members",
    [written(0, [2, 1], [8, 1], [9, 1])],
    "member 8, member 9 wrote here and is missing",
  ],
  ["such a writer in its last partition", [written(1, [8, 1])], "member 8 wrote here and is missing"],
])("contradicts the configuration by %s", (_what, records, fault) => {
  const f = new FolderFixture().plant(...records);
  expect(f.withStore((store) => formerPlacementFault(store, LAYOUT, 1, LAST_LIFE))).toBe(fault);
});

it.each<[string, StoredRecord[]]>([
  ["nothing", []],
  ["a sketch of an earlier stop", [sketched(6)]],
  ["a write of an earlier life", [written(2, [1, 49])]],
  ["a write of another member with the same incarnation", [written(2, [2, 50])]],
  ["a damaged clock", [[partitionKey(2), GARBAGE]]],
  ["a writer that is no member, and something of each of its partitions", [written(0, [8, 1]), written(1)]],
])("takes the configuration at its word where the folder has %s", (_what, records) => {
  const f = new FolderFixture().plant(...records);
  expect(f.withStore((store) => formerPlacementFault(store, LAYOUT, 1, LAST_LIFE))).toBeUndefined();
});

it("does not take a failing disk for a folder that says nothing", () => {
  const f = new FolderFixture();
  f.failsAt = (step) => step === `get ${partitionKey(0)}`;
  f.withStore((store) => expect(() => formerPlacementFault(store, LAYOUT, 1, LAST_LIFE)).toThrow(f.failure));
});
