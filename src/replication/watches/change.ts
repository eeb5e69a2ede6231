/** A change as a watch shows it: what a read of the row would return, and the dots that identify the change. */
import { Context, type Dot, type Hlc, type VersionVector } from "../../causality/index.js";
import { type ChangedRow, type ContextMark, type RowKey, readTypeOfRow } from "../../codec/index.js";
import { isShown, type Reading, readingOf } from "../../crdt/index.js";
import { contextOf } from "../reads/paging.js";

/** A changed row in its present state. Several writes to it may appear as one change. */
export interface WatchChange {
  /** Names the key, and of a set or a map the element. */
  readonly rowKey: RowKey;
  readonly reading: Reading;
  /** Whether the row shows nothing any more. */
  readonly isDeleted: boolean;
  /** Opaque, of a register or a multi: for the put or delete that replaces what is shown. Otherwise empty. */
  readonly context: Buffer;
  readonly partition: number;
  /** The writes that it shows for the first time, unless the watch was set back: then they come again, or some of them. */
  readonly dots: readonly Dot[];
  /** The highest stamp of these writes. */
  readonly hlc: Hlc;
}

/** The bytes of all values in the rows. */
export function bytesOf(rows: readonly ChangedRow[]): number {
  let bytes = 0;
  for (const { live } of rows) for (const { payload } of live) bytes += payload.data.length;
  return bytes;
}

/** @param nowMs what has expired by then is not shown */
export function changesOf(
  partition: number,
  { clock, rows }: { readonly clock: VersionVector; readonly rows: readonly ChangedRow[] },
  nowMs: number,
  mark: ContextMark,
): WatchChange[] {
  return rows.map(({ ahead, dots, hlc, live, rowKey }) => {
    const reading = readingOf(readTypeOfRow(rowKey), live, nowMs);
    const context = new Context(clock).joined(ahead);
    return {
      rowKey,
      reading,
      isDeleted: !isShown(reading),
      context: contextOf(rowKey, reading, { live, context }, nowMs, mark),
      partition,
      dots,
      hlc,
    };
  });
}
