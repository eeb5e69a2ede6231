/** Digests, by which operators compare the data of nodes. */
import { describe, expect, it, vi } from "vitest";
import { hash64, rowDigest } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { DigestProgress, DigestReport } from "../../../../src/node/index.js";
import { digestOf } from "../../../../src/node/reports/digest.js";
import type { PartitionReplica } from "../../../../src/replica/index.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { SimulatedCluster } from "../../../../src/simulator/index.js";
import { ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";
import { keysOf, ListedRows } from "../listed-rows.js";

it("is refused when the store cannot be read, and does not pass for that of a node without data", () => {
  const cluster = SimulatedCluster.ready({ partitions: 2 });
  cluster.put("eu-1", "k", "v");
  const { api, host } = cluster.node("eu-1");
  const told: (string | DigestReport | undefined)[] = [];
  host.disk.findDamage();
  api.digest((error, report) => told.push(error?.message ?? report));
  cluster.runFor(1_000);
  expect(told).toEqual(["a table of the simulated disk is damaged"]);
  cluster.stopAll();
});

function hex(value: bigint): string {
  return value.toString(16).padStart(16, "0");
}

/** The list that is returned gets the answers, and `pauses` gets what waits for a later turn. */
function begin(
  replicas: readonly PartitionReplica[],
  pauses: (() => void)[] = [],
  advanced = (_progress: DigestProgress): boolean => true,
): unknown[] {
  const told: unknown[] = [];
  digestOf(replicas, {
    pause: (next) => pauses.push(next),
    advanced,
    done: (error, report) => told.push(error?.message ?? report),
  });
  return told;
}

describe("a digest", () => {
  it("leaves out a partition that leaves the node while it is read", () => {
    const f = new ReplicaFixture();
    f.put(rowKeyOf("a"));
    f.settle();
    const told = begin([f.replica]);
    f.replica.giveUp();
    f.settle();
    expect(told).toMatchObject([{ partitions: new Map(), rows: 0 }]);
  });

  it("covers the live rows of each partition, in the order of the partitions, and no tombstones", () => {
    const high = new ReplicaFixture();
    const low = new ReplicaFixture(high.world, 2);
    Object.assign(low.replica, { partition: 2 });
    const [one, other, deleted] = [rowKeyOf("a"), rowKeyOf("b"), rowKeyOf("c", DataType.register)];
    for (const rowKey of [one, other, deleted]) high.put(rowKey);
    high.remove(deleted);
    high.settle();
    const told = begin([high.replica, low.replica]);
    high.settle();
    const [empty, full] = [hex(0n), hex(rowDigest(one, high.live(one)) ^ rowDigest(other, high.live(other)))];
    const partitions = new Map([
      [2, empty],
      [7, full],
    ]);
    expect(told).toEqual([{ partitions, all: hex(hash64(`2=${empty},7=${full}`)), rows: 2 }]);
  });

  it.each([
    ["many rows", 2_500, 1, 0],
    ["large rows, a few in each turn", 40, 100_000, 3],
  ])("reads each of %s once", (_what, rows, valueBytes, pausesAtLeast) => {
    const disk = new ListedRows();
    const pauses: (() => void)[] = [];
    const told = begin([disk.replica(keysOf("b", rows), valueBytes)], pauses);
    disk.settle();
    for (const resume of pauses) {
      resume();
      disk.settle();
    }
    expect(told).toMatchObject([{ rows }]);
    expect(disk.rowsRead).toBe(rows);
    expect(pauses.length).toBeGreaterThanOrEqual(pausesAtLeast);
    expect(pauses.length).toBeLessThan(rows / 2);
  });

  it("tells of its progress in each turn, and reads few rows in one", () => {
    const disk = new ListedRows();
    const steps: DigestProgress[] = [];
    const replicas = [disk.replica(keysOf("b", 1_000)), disk.replica(keysOf("b", 1_000))];
    begin(replicas, [], (progress) => steps.push(progress) > 0);
    disk.settle();
    expect(steps[0]).toEqual({ partitionsDone: 0, partitionsTotal: 2, rowsRead: 0 });
    expect(steps).toContainEqual({ partitionsDone: 1, partitionsTotal: 2, rowsRead: 1_000 });
    const ends = [...steps.slice(1).map(({ rowsRead }) => rowsRead), disk.rowsRead];
    expect(Math.max(...steps.map(({ rowsRead }, at) => (ends[at] ?? 0) - rowsRead))).toBeLessThan(200);
  });

  it("stops without an answer once it is not wanted any more", () => {
    const disk = new ListedRows();
    const replicas = [disk.replica(keysOf("b", 1_000)), disk.replica(keysOf("b", 1_000))];
    const told = begin(replicas, [], ({ rowsRead }) => rowsRead < 300);
    disk.settle();
    expect(told).toEqual([]);
    expect(disk.rowsRead).toBeLessThan(500);
  });

  it.each([
    ["tells the caller and the node of a row that the store cannot read", new StoreError("IO", "no"), ["no"]],
    ["lets an error through that is not one of the store", new TypeError("no"), []],
  ])("%s", (_what, error, expected) => {
    const disk = new ListedRows();
    const replica = disk.replica(keysOf("b", 1));
    vi.spyOn(replica.rows, "readDurable").mockImplementation(() => {
      throw error;
    });
    const told = begin([replica]);
    expect(() => disk.settle()).toThrow(error);
    expect(told).toEqual(expected);
  });
});
