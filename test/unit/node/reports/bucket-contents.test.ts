/** Which buckets a node tells of, and how it counts or estimates what is in them. */
import { describe, expect, it, vi } from "vitest";
import { DataType } from "../../../../src/crdt/index.js";
import { type BucketContents, bucketContents } from "../../../../src/node/reports/bucket-contents.js";
import type { PartitionReplica } from "../../../../src/replica/index.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { keysOf, ListedRows } from "../listed-rows.js";

/** The bytes of a row of a bucket whose name has one letter, without its value. */
const KEY_BYTES = keysOf("a", 1).join("").length;

interface Told {
  readonly error: string | undefined;
  readonly contents: readonly BucketContents[];
}

function told(disk: ListedRows, replicas: readonly PartitionReplica[], partitions = replicas.length): Told[] {
  const answers: Told[] = [];
  bucketContents(replicas, partitions, (error, contents) =>
    answers.push({ error: error?.message, contents }),
  );
  disk.settle();
  return answers;
}

function bucket(name: string, rows: number, isEstimated: boolean, valueBytes = 10): BucketContents {
  return { bucket: name, type: DataType.register, rows, bytes: rows * (KEY_BYTES + valueBytes), isEstimated };
}

function once(...contents: readonly BucketContents[]): Told[] {
  return [{ error: undefined, contents }];
}

describe("the contents of buckets", () => {
  it("are empty on a node without partitions, and on one without rows", () => {
    const disk = new ListedRows();
    expect(told(disk, [], 4)).toEqual(once());
    expect(told(disk, [disk.replica([]), disk.replica([])])).toEqual(once());
  });

  it("are counted exactly over all partitions if the buckets are small, and are ordered by name", () => {
    const disk = new ListedRows();
    const replicas = [
      disk.replica([...keysOf("c", 3), ...keysOf("d", 1)]),
      disk.replica([]),
      disk.replica([...keysOf("a", 2), ...keysOf("c", 4)]),
    ];
    expect(told(disk, replicas)).toEqual(
      once(bucket("a", 2, false), bucket("c", 7, false), bucket("d", 1, false)),
    );
  });

  it("are told apart by type where buckets have the same name", () => {
    const disk = new ListedRows();
    const [answer] = told(disk, [disk.replica([...keysOf("a", 2), ...keysOf("a", 5, DataType.multi)])]);
    expect(new Set(answer?.contents)).toEqual(
      new Set([bucket("a", 2, false), { ...bucket("a", 5, false), type: DataType.multi }]),
    );
  });

  it("are estimated for the whole cluster by a node that holds only some partitions", () => {
    const disk = new ListedRows();
    const replicas = [disk.replica(keysOf("a", 3)), disk.replica(keysOf("a", 4))];
    expect(told(disk, replicas, 6)).toEqual(once(bucket("a", 21, true)));
  });

  it.each([15_000, 50_000])("are estimated from whole partitions, though each has %i rows", (rows) => {
    const disk = new ListedRows();
    const replica = disk.replica(keysOf("a", rows));
    expect(told(disk, [replica, replica, replica])).toEqual(once(bucket("a", 3 * rows, true)));
  });

  it("are told for thousands of buckets, but not for any number", () => {
    const disk = new ListedRows();
    const rowKeys = Array.from({ length: 12_000 }, (_, at) => keysOf(`b${at}`, 1)).flat();
    const [answer] = told(disk, [disk.replica(rowKeys)]);
    expect(answer?.contents.length).toBeGreaterThan(9_000);
    expect(answer?.contents.length).toBeLessThan(rowKeys.length);
  });

  it("fail if the store cannot read a row", () => {
    const disk = new ListedRows();
    const replica = disk.replica(keysOf("a", 1));
    replica.rows.readDurable = () => {
      throw new StoreError("IO", "unreadable");
    };
    const errors: (string | undefined)[] = [];
    bucketContents([replica], 1, (error) => errors.push(error?.message));
    expect(() => disk.settle()).toThrow(StoreError);
    expect(errors).toEqual(["unreadable"]);
  });

  it("of a small bucket take one pass over its rows", () => {
    const disk = new ListedRows();
    told(disk, [disk.replica(keysOf("a", 20))]);
    expect(disk.rowsListed).toBeLessThan(40);
  });

  it("of a large bucket are estimated from its keys and a few of its values", () => {
    const disk = new ListedRows();
    const replicas = [
      disk.replica([...keysOf("a", 1), ...keysOf("b", 2_500), ...keysOf("c", 2), ...keysOf("d", 300)]),
      disk.replica(keysOf("b", 1_000)),
      disk.replica(keysOf("b", 7)),
    ];
    expect(told(disk, replicas)).toEqual(
      once(bucket("a", 1, false), bucket("b", 3_507, true), bucket("c", 2, false), bucket("d", 300, true)),
    );
    expect(disk.rowsRead).toBeLessThan(1_000);
  });

  it("of a very large bucket are estimated from some of its partitions", () => {
    const disk = new ListedRows();
    const replicas = Array(400).fill(disk.replica(keysOf("a", 900)));
    expect(told(disk, replicas)).toEqual(once(bucket("a", 360_000, true)));
    expect(disk.rowsListed).toBeLessThan(180_000);
  });

  it("of many large buckets take about one scan for each bucket and partition, and few rows", () => {
    const disk = new ListedRows();
    const names = [..."abcdefghijklmnopqrstuvwxyz"];
    const replicas = Array(256).fill(disk.replica(names.flatMap((name) => keysOf(name, 80))));
    expect(told(disk, replicas)).toEqual(once(...names.map((name) => bucket(name, 20_480, true))));
    expect(disk.scans).toBeLessThan(1.5 * 256 * names.length);
    expect(disk.rowsListed).toBeLessThan(250_000);
    expect(disk.rowsRead).toBeLessThan(1_100 * names.length);
  });

  it("of many small buckets share their scans", () => {
    const disk = new ListedRows();
    const names = [..."abcdefghijklmnopqrstuvwxyz"];
    const replica = disk.replica(names.flatMap((name) => keysOf(name, 3)));
    expect(told(disk, [replica])).toEqual(once(...names.map((name) => bucket(name, 3, false))));
    expect(disk.scans).toBeLessThan(names.length / 2);
  });

  it("count all rows of thousands that are spread thinly, and read a part of their values", () => {
    const disk = new ListedRows();
    const replicas = Array(1_000).fill(disk.replica(keysOf("a", 5)));
    expect(told(disk, replicas)).toEqual(once(bucket("a", 5_000, true)));
    expect(disk.rowsRead).toBeLessThan(1_100);
  });

  it("are exact for each number of rows that a small bucket may have between two others", () => {
    for (let before = 0; before <= 33; before++)
      for (let rows = 1; rows <= 63; rows++) {
        const disk = new ListedRows();
        const replica = disk.replica([...keysOf("a", before), ...keysOf("b", rows), ...keysOf("c", 1)]);
        const first = before === 0 ? [] : [bucket("a", before, false)];
        expect(told(disk, [replica])).toEqual(
          once(...first, bucket("b", rows, false), bucket("c", 1, false)),
        );
      }
  });

  it("are searched in several partitions at once, but not in all, because each scan waits for a turn of a busy node", () => {
    const disk = new ListedRows();
    told(disk, Array(256).fill(disk.replica(keysOf("a", 1))));
    expect(disk.scansAtOnce).toBeGreaterThan(2);
    expect(disk.scansAtOnce).toBeLessThan(32);
  });

  it("of a bucket that is large in one partition, as with one large set, do not count it for the others", () => {
    const disk = new ListedRows();
    const replicas = [disk.replica(keysOf("a", 25_000)), disk.replica(keysOf("a", 3)), disk.replica([])];
    expect(told(disk, replicas)).toEqual(once(bucket("a", 25_003, true)));
  });

  it.each([70, 900])("do not take one large set for the size of partitions with %i rows", (rows) => {
    const disk = new ListedRows();
    const others = Array(100).fill(disk.replica(keysOf("a", rows)));
    const replicas = [disk.replica(keysOf("a", 50_000)), ...others];
    expect(told(disk, replicas)).toEqual(once(bucket("a", 50_000 + 100 * rows, true)));
  });

  it("take their values from all over a page, because the first members of a set may be shorter than the others", () => {
    const disk = new ListedRows();
    const rowKeys = keysOf("a", 640);
    const replica = disk.replica(rowKeys);
    const read = vi.spyOn(replica.rows, "readDurable");
    told(disk, [replica]);
    const places = read.mock.calls.map(([rowKey]) => rowKeys.indexOf(rowKey));
    expect(places.length).toBeLessThan(100);
    expect(places.filter((place) => place >= 320).length).toBe(places.length / 2);
  });

  it("weigh a large value like any other that was read, and not by the rows of its partition", () => {
    const disk = new ListedRows();
    const small = Array(20).fill(disk.replica(keysOf("a", 50)));
    const [answer] = told(disk, [disk.replica(keysOf("a", 50), 1_000_000), ...small]);
    expect(answer?.contents[0]?.bytes).toBeLessThan(2_000_000);
  });

  it("of a bucket with large values are estimated from the first of them", () => {
    const disk = new ListedRows();
    const replicas = [disk.replica(keysOf("a", 40), 200_000), disk.replica(keysOf("a", 1), 200_000)];
    expect(told(disk, replicas)).toEqual(once(bucket("a", 41, true, 200_000)));
    expect(disk.rowsRead).toBeLessThan(20);
  });

  it("are refused once, whichever of the scans fails", () => {
    const ask = (disk: ListedRows): Told[] =>
      told(disk, [disk.replica([...keysOf("a", 1), ...keysOf("b", 200)]), disk.replica(keysOf("b", 1))]);
    const whole = new ListedRows();
    ask(whole);
    for (let scan = 1; scan <= whole.scans; scan++) {
      const disk = new ListedRows();
      disk.failingScan = scan;
      expect(ask(disk)).toEqual([{ error: "the disk is gone", contents: [] }]);
    }
  });
});
