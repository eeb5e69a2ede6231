/** Replicas of which only the rows can be read. They cost so little that a test may have tens of thousands of rows. */
import { encodeRowKey, type RowKey, type RowKeyRange } from "../../../src/codec/index.js";
import { ABSENT_ROW, DataType, type Row } from "../../../src/crdt/index.js";
import type { PartitionReplica } from "../../../src/replica/index.js";
import { A, live } from "../crdt/row-builders.js";

type Listed = (error: Error | undefined, rowKeys: RowKey[]) => void;

/** All keys of a bucket have the same length. */
export function keysOf(bucket: string, count: number, type: DataType = DataType.register): RowKey[] {
  return Array.from({ length: count }, (_, at) =>
    encodeRowKey(type, bucket, Buffer.from(String(at).padStart(6, "0"))),
  );
}

export class ListedRows {
  scans = 0;
  rowsListed = 0;
  rowsRead = 0;
  /** The most scans that were under way at the same time. */
  scansAtOnce = 0;
  /** The scan with this number fails. The first one has 1. */
  failingScan = 0;
  readonly #turns: (() => void)[] = [];

  /** Each row has one value of this size. */
  replica(rowKeys: readonly RowKey[], valueBytes = 10): PartitionReplica {
    const sorted = rowKeys.toSorted();
    const row: Row = { ...ABSENT_ROW, live: [live(A, 1, 1, { data: Buffer.alloc(valueBytes) })] };
    const from = (isIn: (rowKey: RowKey) => boolean, limit: number): RowKey[] => {
      const first = sorted.findIndex(isIn);
      return first < 0 ? [] : sorted.slice(first, first + limit);
    };
    const rows = {
      scan: (after: RowKey | undefined, limit: number, _view: string, done: Listed) =>
        this.#answer(
          from((rowKey) => after === undefined || rowKey > after, limit),
          done,
        ),
      scanWithin: (range: RowKeyRange, limit: number, _view: string, done: Listed) =>
        this.#answer(
          from((rowKey) => rowKey >= range.from, limit).filter((rowKey) => rowKey < range.to),
          done,
        ),
      readDurable: () => {
        this.rowsRead++;
        return row;
      },
    };
    return { partition: 0, isHeld: true, rows } as unknown as PartitionReplica;
  }

  /** Answers scans until none is left. */
  settle(): void {
    for (let turn = this.#turns.shift(); turn !== undefined; turn = this.#turns.shift()) turn();
  }

  #answer(rowKeys: RowKey[], done: Listed): void {
    const isFailing = ++this.scans === this.failingScan;
    this.rowsListed += rowKeys.length;
    this.#turns.push(() => (isFailing ? done(new Error("the disk is gone"), []) : done(undefined, rowKeys)));
    this.scansAtOnce = Math.max(this.scansAtOnce, this.#turns.length);
  }
}
