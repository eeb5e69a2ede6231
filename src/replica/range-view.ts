/** A replica's answer to a coordinator that reads a range: a page of its rows, from durable state only. */
import type { VersionVector } from "../causality/index.js";
import type { RangeBody, RowKey, RowKeyRange, RowSnapshot } from "../codec/index.js";
import { knob } from "../runtime/index.js";
import type { PartitionReplica } from "./partition-replica.js";
import { touchedBeyond } from "./read-view.js";

/**
 * A page ends with the row that exceeds this size, or after this many rows, because it is read in one turn of the event
 * loop.
 */
const BYTES_MAX = 256 * 1024;
const ROWS_MAX = 1_000;
/** A page also ends with the key of a touched row that exceeds this size. */
const TOUCHED_BYTES_MAX = 1024 * 1024;
/** The key, lengths, stamp and dot of a row. */
const ROW_OVERHEAD_BYTES = 40;
/** An answer without rows takes about as long as so many of them. */
const ANSWER_ROWS = 8;

/** The part of a range that a coordinator asks for. */
export interface RangeQuestion {
  readonly range: RowKeyRange;
  /** With 0, only the key of the next row is returned, and no row is read. */
  readonly limit: number;
  /** The coordinator's clock. */
  readonly against: VersionVector;
  readonly isThorough?: boolean | undefined;
}

/** Reads the rows that have live dots or an `ahead`. If one of them is damaged, the whole page is refused. */
export function readRange(
  replica: PartitionReplica,
  question: RangeQuestion,
  done: (body: RangeBody) => void,
): void {
  if (replica.doubt !== undefined) return done({ kind: "refused", reason: "in-doubt" });
  replica.rows.scanWithin(question.range, rowsMaxOf(question), "durable", (error, rowKeys) =>
    // A failed disk ends the node. Until then, this replica cannot answer.
    done(error === undefined ? answerOf(replica, question, rowKeys) : { kind: "refused", reason: "damaged" }),
  );
}

/** Like `readRange`, for a small set or map whose rows the node knows. Undefined if it has to scan the store. */
export function readListedRange(replica: PartitionReplica, question: RangeQuestion): RangeBody | undefined {
  const rowKeys = replica.rows.listedWithin(question.range, rowsMaxOf(question));
  return rowKeys && answerOf(replica, question, rowKeys);
}

/** About which part of the work for a full page an answer has taken. */
export function partOfPage(body: RangeBody): number {
  const rows = body.kind === "rows" ? body.rows : [];
  let bytes = 0;
  for (const row of rows) bytes += bytesOf(row);
  return Math.max((rows.length + ANSWER_ROWS) / ROWS_MAX, bytes / BYTES_MAX);
}

function rowsMaxOf({ limit }: RangeQuestion): number {
  return Math.max(1, Math.min(limit, ROWS_MAX));
}

function bytesOf({ live, rowKey }: RowSnapshot): number {
  let bytes = ROW_OVERHEAD_BYTES + rowKey.length;
  for (const { payload } of live) bytes += payload.data.length;
  return bytes;
}

function answerOf(replica: PartitionReplica, question: RangeQuestion, rowKeys: readonly RowKey[]): RangeBody {
  if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };
  if (!replica.isHeld) return { kind: "refused", reason: "not-held" };
  if (question.limit === 0) return nameOf(replica, rowKeys);
  return withFewTouched(stretchOf(replica, question, rowKeys), question.range);
}

function nameOf(replica: PartitionReplica, [next]: readonly RowKey[]): RangeBody {
  return { kind: "rows", clock: replica.durableClock.copy(), rows: [], upTo: next, touched: undefined };
}

function touchedWithin(
  replica: PartitionReplica,
  { against, isThorough, range: { from, to } }: RangeQuestion,
): Set<RowKey> | undefined {
  const touched = touchedBeyond(replica, against, { isThorough });
  if (touched !== undefined)
    for (const rowKey of touched) if (rowKey < from || rowKey >= to) touched.delete(rowKey);
  return touched;
}

/** A thorough look may find thousands of long keys. The page then ends early, because it has to name all touched rows that it covers. */
function withFewTouched(body: RangeBody, { isReverse }: RowKeyRange): RangeBody {
  if (body.kind !== "rows" || body.touched === undefined) return body;
  const most = knob("range-touched-bytes", TOUCHED_BYTES_MAX);
  const rowKeys = [...body.touched];
  if (rowKeys.reduce((sum, { length }) => sum + length, 0) <= most) return body;
  const isUpTo = (rowKey: RowKey, end: RowKey | undefined): boolean =>
    end === undefined || (isReverse ? rowKey >= end : rowKey <= end);
  const ordered = rowKeys.filter((rowKey) => isUpTo(rowKey, body.upTo)).sort();
  if (isReverse) ordered.reverse();
  let bytes = 0;
  const upTo =
    ordered.find(({ length }) => {
      bytes += length;
      return bytes > most;
    }) ?? body.upTo;
  const rows = body.rows.filter(({ rowKey }) => isUpTo(rowKey, upTo));
  return { ...body, rows, upTo, touched: new Set(ordered.filter((rowKey) => isUpTo(rowKey, upTo))) };
}

/** Reads all rows at the same moment, so that one clock is valid for all of them. */
function stretchOf(
  replica: PartitionReplica,
  question: RangeQuestion,
  rowKeys: readonly RowKey[],
): RangeBody {
  const rows: RowSnapshot[] = [];
  const body = {
    kind: "rows",
    clock: replica.durableClock.copy(),
    rows,
    touched: touchedWithin(replica, question),
  } as const;
  const most = knob("range-page-bytes", BYTES_MAX);
  let bytes = 0;
  for (const rowKey of rowKeys) {
    if (bytes > most) return { ...body, upTo: rows.at(-1)?.rowKey };
    const { live, ahead, damagedAt } = replica.rows.readDurable(rowKey);
    if (damagedAt !== undefined) return { kind: "refused", reason: "damaged" };
    const row = { rowKey, live, ahead };
    rows.push(row);
    bytes += bytesOf(row);
  }
  return { ...body, upTo: rowKeys.length < rowsMaxOf(question) ? undefined : rowKeys.at(-1) };
}
