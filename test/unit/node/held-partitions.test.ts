/** Partitions that a node gives up and gets again while its process lives. */
import { expect, it } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import { openRecord, readPartition } from "../../../src/codec/index.js";
import { StoredLogs } from "../../../src/node/folder/stored-logs.js";
import { HeldPartitions } from "../../../src/node/held-partitions.js";
import { DotJournal, newDoubt, SketchItems } from "../../../src/replica/index.js";
import { catchUpKey, sealCopy } from "../../../src/replication/index.js";
import { chunkHeadKey, partitionKey, sketchKey } from "../../../src/storage/index.js";
import { Lab } from "../replication/lab.js";
import { clockOf, liveRow, loggedDot, partitionRecord, rowRecord, WRITER } from "./stored-records.js";

/** The partition that no other member holds. */
const ALONE = 9;

/** @param kept partitions that a repair has left */
function partitionsOf(lab: Lab, kept?: readonly number[], logs?: StoredLogs) {
  const { actor, commit, hlc } = lab.node(1).environment;
  const environment = {
    commit,
    journal: new DotJournal(commit),
    hlc,
    markDirty: () => commit.touch(),
    reportDamage: () => undefined,
  };
  const hasPeers = (partition: number): boolean => partition !== ALONE;
  const held = new HeldPartitions(new SketchItems("lab"), actor, environment, hasPeers, kept, logs);
  return { actor, commit, held };
}

it("remember the last dot of this process, so that its number is not given to another write", () => {
  const lab = new Lab({ eu: 2 });
  const { actor, held } = partitionsOf(lab);
  const clock = VersionVector.from([[actor, 5]]);
  held.open(3, { clock, floor: new VersionVector(), doubt: undefined }, undefined);
  expect(held.inDoubt).toEqual([]);
  expect(held.hold([])).toEqual({ opened: [], left: [3] });
  lab.runFor(1_000);
  expect(held.hold([3])).toEqual({ opened: [3], left: [] });
  expect(held.replicas.get(3)).toMatchObject({ mintedBefore: { actor, counter: 5 } });
  expect(held.replicas.get(3)?.clock.size).toBe(0);
  expect(held.inDoubt).toEqual([3]);
  // It goes again before it has caught up.
  held.hold([]);
  expect(held.inDoubt).toEqual([]);
  lab.runFor(1_000);
  held.hold([3]);
  expect(held.replicas.get(3)).toMatchObject({ mintedBefore: { actor, counter: 5 } });
});

it("are kept after a repair until a later layout has come, which the store remembers", () => {
  const lab = new Lab({ eu: 2 });
  const { commit, held } = partitionsOf(lab, [3, 4]);
  held.hold([3]);
  const [given, other] = [3, 4].map((partition) => commit.readPending(partitionKey(partition)));
  expect(given).toBeUndefined();
  expect(other && openRecord(partitionKey(4), other, readPartition).doubt?.cause).toBe("regressed");
});

const SETTLED = { clock: clockOf(), floor: clockOf(), doubt: undefined };

it("are listed in order while they are in doubt, which one without peers never is", () => {
  const { held } = partitionsOf(new Lab({ eu: 2 }));
  for (const partition of [10, ALONE, 2, 3])
    held.open(partition, { ...SETTLED, doubt: newDoubt("empty") }, undefined);
  expect(held.inDoubt).toEqual([2, 3, 10]);
  const replica = held.replicas.get(3);
  if (replica === undefined) throw new Error("it was not opened");
  replica.setDoubt(undefined);
  held.noteDoubt(replica);
  expect(held.inDoubt).toEqual([2, 10]);
});

it("count as added from the layout that gives them until the one that takes them, and others stay as they are", () => {
  const { held } = partitionsOf(new Lab({ eu: 2 }));
  held.open(3, SETTLED, undefined);
  const staying = held.replicas.get(3);
  expect(held.hold([3, 4, 5])).toEqual({ opened: [4, 5], left: [] });
  expect(held.hold([3, 5])).toEqual({ opened: [], left: [4] });
  expect([3, 4, 5].map((partition) => held.isAdded(partition))).toEqual([false, false, true]);
  expect(held.replicas.get(3)).toBe(staying);
  expect(held.replicas.get(5)?.sketch.checkpoint()).toBe("empty");
});

it.each<[string, (held: HeldPartitions) => void]>([
  [
    "this life",
    (held) => {
      held.open(3, SETTLED, undefined);
      held.hold([]);
    },
  ],
  ["an earlier life", (held) => held.emptyLeft(3)],
])("are emptied when %s has left them, with a mark in the store until that is done", (_who, leave) => {
  const lab = new Lab({ eu: 2 });
  const { commit, held } = partitionsOf(lab);
  const row = rowRecord(3, "k", liveRow());
  for (const [key, value] of [row, partitionRecord(3), [sketchKey(3), Buffer.alloc(1)] as const])
    commit.put(key, value);
  lab.runFor(100);
  const stored = () =>
    [partitionKey(3), sketchKey(3), catchUpKey(3), row[0]].map((key) => commit.readPending(key));
  leave(held);
  expect(stored()).toEqual([undefined, undefined, sealCopy(3), row[1]]);
  lab.runFor(1_000);
  expect(stored()).toEqual([undefined, undefined, undefined, undefined]);
  expect(held.replicas.size).toBe(0);
});

it("are opened anew once they are empty, if they come back before", () => {
  const lab = new Lab({ eu: 2 });
  const { held } = partitionsOf(lab);
  held.open(3, SETTLED, undefined);
  const former = held.replicas.get(3);
  if (former === undefined) throw new Error("it was not opened");
  held.hold([]);
  expect(former.rows.isFrozen).toBe(true);
  expect(held.hold([3])).toEqual({ opened: [3], left: [] });
  expect(held.replicas.has(3)).toBe(false);
  lab.runFor(1_000);
  expect(held.replicas.get(3)).toMatchObject({ mintedBefore: undefined, doubt: { cause: "empty" } });
  // The replica that is gone takes no writes, and has no say in the doubt of the present one.
  expect(former.rows.isFrozen).toBe(true);
  former.setDoubt(undefined);
  held.noteDoubt(former);
  expect(held.inDoubt).toEqual([3]);
});

it("come with the log that the store has of them if they were kept, and otherwise with none", () => {
  const logs = new StoredLogs();
  for (const partition of [3, 4])
    logs.addChunk(chunkHeadKey(partition, 1), { runs: [{ actor: WRITER, first: 1, last: 1 }], ids: [] });
  logs.addRecord(2, [loggedDot(3, 2), loggedDot(4, 2)]);
  const { held } = partitionsOf(new Lab({ eu: 2 }), [3], logs);
  held.hold([3, 4]);
  const [kept, other] = [3, 4].map((partition) => held.replicas.get(partition));
  expect([kept, other].map((replica) => [...(replica?.log.countersAfter(WRITER, 0) ?? [])])).toEqual([
    [1, 2],
    [],
  ]);
  // The rows of a kept partition have yet to be read.
  expect(kept?.sketch.checkpoint()).toBeUndefined();
});
