import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import {
  appendMessage,
  beginFrame,
  encodeRowKey,
  sealRecord,
  writePartition,
  writeRow,
} from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { checkBackupDurable, checkDurable } from "../../../../src/simulator/invariants/durability.js";
import { DiskClocks } from "../../../../src/simulator/ledgers/disk-clocks.js";
import { partitionKey, rowStoreKey } from "../../../../src/storage/index.js";
import { layoutOf } from "./layouts.js";

const ACTOR = actorOf(1, 1);
const DOT = { actor: ACTOR, counter: 2 };
const DROP = { key: partitionKey(0), value: undefined };

function clockAt(counter: number): VersionVector {
  return VersionVector.from(counter === 0 ? [] : [[ACTOR, counter]]);
}

function holding(counter: number, floor = 0) {
  const key = partitionKey(0);
  const record = { clock: clockAt(counter), floor: clockAt(floor), doubt: undefined };
  return { key, value: sealRecord(key, (writer) => writePartition(writer, record)) };
}

it("a dot is lost once the disk of its minter is, unless another disk has it", () => {
  const clocks = new DiskClocks();
  clocks.batchWritten(1, [holding(2)]);
  expect(clocks.isLost(0, DOT)).toBe(false);
  clocks.diskLost(1, "seen");
  clocks.started(1, 1, () => undefined);
  expect(clocks.isLost(0, DOT)).toBe(true);
  clocks.batchWritten(2, [holding(1)]);
  expect(clocks.isLost(0, DOT)).toBe(true);
  clocks.batchWritten(3, [holding(2)]);
  expect(clocks.isLost(0, DOT)).toBe(false);
});

it("a disk that has lost data still shows the purge of a tombstone from before", () => {
  const key = rowStoreKey(0, encodeRowKey(DataType.register, "b", Buffer.from("k")));
  const payload = { hlc: 7n, isTombstone: true, encoding: 0, expiresAtMs: 0, data: Buffer.alloc(0) } as const;
  const row = { ...ABSENT_ROW, live: [{ ...DOT, payload }] };
  const clocks = new DiskClocks();
  clocks.batchWritten(1, [{ key, value: sealRecord(key, (writer) => writeRow(writer, row)) }], 10);
  clocks.diskLost(1, "seen");
  clocks.batchWritten(1, [{ key, value: undefined }], 30);
  expect(clocks.isPurged(key, 7n, 20)).toBe(false);
  expect(clocks.isPurged(key, 7n, 30)).toBe(true);
  expect(clocks.isPurged(key, 8n, 30)).toBe(false);
});

it("names a replica that lacks a dot now, although it had it before its disk was emptied", () => {
  const clocks = new DiskClocks();
  clocks.batchWritten(2, [holding(2)]);
  expect(clocks.replicaWithout(0, DOT)).toBeUndefined();
  clocks.diskLost(2, "wiped");
  clocks.batchWritten(2, [holding(1)]);
  expect(clocks.replicaWithout(0, DOT)).toBe(2);
  clocks.diskLost(2, "unseen");
  expect(clocks.replicaWithout(0, DOT)).toBeUndefined();
});

it("an emptied disk counts for a write until the coordinator has a link with its node, and again once it has the write", () => {
  const clocks = new DiskClocks();
  for (const node of [1, 2]) clocks.batchWritten(node, [holding(2)]);
  clocks.diskLost(2, "wiped");
  clocks.started(2, 1, () => undefined);
  const check = (isLinked: boolean) => () => checkDurable(clocks, 0, DOT, 2, () => isLinked);
  expect(check(false)).not.toThrow();
  expect(check(true)).toThrow("has 2 acknowledgements and is on 1 disks");
  clocks.batchWritten(2, [holding(2)]);
  expect(check(true)).not.toThrow();
});

describe("a backup of a node that has no copy", () => {
  const REFUSAL = "covers what is not on the disk of member 2";
  const backup = (clocks: DiskClocks, counter: number, askedAtMs: number) => () =>
    checkBackupDurable(clocks, 2, 0, clockAt(counter), askedAtMs);

  it("may cover the copy that the node has dropped during the request", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(2, [holding(2)], 10);
    clocks.batchWritten(2, [DROP], 30);
    expect(backup(clocks, 2, 20)).not.toThrow();
    expect(backup(clocks, 3, 20)).toThrow(REFUSAL);
  });

  it("must not cover a copy that was dropped before the request", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(2, [holding(2)], 10);
    clocks.batchWritten(2, [DROP], 30);
    expect(backup(clocks, 2, 40)).toThrow(REFUSAL);
    clocks.batchWritten(2, [holding(1)], 50);
    clocks.batchWritten(2, [DROP], 70);
    expect(backup(clocks, 2, 60)).toThrow(REFUSAL);
  });

  it("must not cover what was lost with the disk", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(2, [holding(2)], 10);
    clocks.diskLost(2, "wiped");
    clocks.started(2, 1, () => undefined);
    expect(backup(clocks, 2, 20)).toThrow(REFUSAL);
  });
});

describe("a replica that lacks the latest layout, and says that it needs no log", () => {
  const NODES = ["a", "b", "c"];

  function tell(clocks: DiskClocks, awaitsFirstCatchUp: boolean): void {
    const frame = beginFrame();
    const said = { partition: 0, hlc: 0n, clock: clockAt(1), isInDoubt: true, view: 1, orphans: undefined };
    appendMessage(frame, { type: "clock", ...said, awaitsFirstCatchUp });
    clocks.frameDelivered(3, 1, frame.take());
  }

  /** Node 3 has one of two dots, and has told node 1 alone. */
  function waived(storedVersion = 1): DiskClocks {
    const clocks = new DiskClocks();
    clocks.layoutChanged(layoutOf(2, NODES));
    clocks.layoutStored(3, layoutOf(storedVersion, NODES));
    for (const node of [1, 2]) clocks.batchWritten(node, [holding(2)]);
    clocks.batchWritten(3, [holding(1)]);
    tell(clocks, true);
    return clocks;
  }

  it("excuses only the peers that have heard it", () => {
    const clocks = waived();
    for (const node of [1, 2]) clocks.batchWritten(node, [holding(2, 2)]);
    expect(clocks.trimmed).toEqual(["node 2 trims its log of partition 0 up to 1.1:2, and node 3 holds 1"]);
  });

  it("needs the log of what is written after its catch-up has begun", () => {
    const clocks = waived();
    clocks.layoutStored(3, layoutOf(2, NODES));
    tell(clocks, false);
    for (const node of [1, 2]) clocks.batchWritten(node, [holding(3)]);
    clocks.batchWritten(1, [holding(3, 2)]);
    expect(clocks.trimmed).toEqual([]);
    clocks.batchWritten(1, [holding(3, 3)]);
    expect(clocks.trimmed).toEqual(["node 1 trims its log of partition 0 up to 1.1:3, and node 3 holds 1"]);
  });

  it("excuses nothing once its disk has that layout, and shows no doubt", () => {
    const clocks = waived(2);
    clocks.batchWritten(1, [holding(2, 2)]);
    expect(clocks.trimmed).toHaveLength(1);
  });
});

describe("an emptied node that drops a partition which the latest layout gives to it", () => {
  const NODES = ["a", "b", "c"];
  const LATER = actorOf(3, 1);

  /** Node 2 has lost two dots and layout 5. It has got a dot of another actor since, and drops the partition under this layout. */
  function heldAfterDrop(version: number): number[] {
    const clocks = new DiskClocks();
    clocks.layoutChanged(layoutOf(8, NODES));
    clocks.layoutStored(2, layoutOf(5, NODES));
    clocks.batchWritten(2, [holding(2)]);
    clocks.diskLost(2, "wiped");
    clocks.started(2, 1, () => undefined);
    clocks.layoutStored(2, layoutOf(1, NODES));
    const key = partitionKey(0);
    const record = { clock: VersionVector.from([[LATER, 1]]), floor: clockAt(0), doubt: undefined };
    clocks.batchWritten(2, [{ key, value: sealRecord(key, (writer) => writePartition(writer, record)) }]);
    clocks.layoutStored(2, layoutOf(version, NODES));
    clocks.batchWritten(2, [DROP]);
    return [ACTOR, LATER].map((actor) => clocks.heldBy(2, 0)?.get(actor) ?? 0);
  }

  it("still counts for the writes that it has lost, and not for those that it has dropped", () => {
    expect(heldAfterDrop(3)).toEqual([2, 0]);
  });

  it("counts for nothing if it would have dropped the partition without the loss, too", () => {
    expect(heldAfterDrop(6)).toEqual([0, 0]);
  });
});
