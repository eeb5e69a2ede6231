/**
 * Reads one partition as its snapshot shows it, page by page as its reader asks: all rows, or those that have changed since an
 * earlier read. Nothing is read ahead.
 */
import type { VersionVector } from "../../causality/index.js";
import { afterRowKey, type RowKey, type RowKeyRange, readTypeOfRow } from "../../codec/index.js";
import { isShown, type Reading, readingOf } from "../../crdt/index.js";
import type { PartitionSnapshot, SnapshotRow } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { RowSelection } from "./row-selection.js";

/** A page ends with the row that fills it: about a millisecond of work, so that live requests wait no longer. */
const PAGE_ROWS = 128;
const PAGE_BYTES = 256 * 1024;

/** A row as a reader sees it at the moment of the snapshot. */
export interface PartitionRow {
  readonly rowKey: RowKey;
  readonly reading: Reading;
  /** It shows nothing. Only rows that have changed since an earlier read are told so. */
  readonly isDeleted: boolean;
}

export interface PartitionPage {
  readonly kind: "page";
  /** In order. There may be none. */
  readonly rows: readonly PartitionRow[];
  readonly isLast: boolean;
}

/** What is read, from where on. */
export type Rest =
  | { readonly kind: "all"; readonly ranges: readonly RowKeyRange[] }
  | { readonly kind: "changed"; readonly rowKeys: readonly RowKey[] };

interface ReadParts {
  readonly snapshot: PartitionSnapshot;
  readonly selection: RowSelection;
  /** What has expired by then is not shown. */
  readonly takenAtMs: number;
  readonly unheardRegions: readonly string[];
  readonly holdsSince: boolean | undefined;
  /** A row of the snapshot cannot be read. */
  damaged(rowKey: RowKey): void;
  closed(): void;
}

export class PartitionRead {
  /** The dots that the read covers. */
  readonly clock: VersionVector;
  /** A later read can go on from here. */
  readonly position: VersionVector;
  /** All rows are read, and not only those that have changed. */
  readonly isComplete: boolean;
  /** In milliseconds since 1970. */
  readonly takenAtMs: number;
  /** The read may lack writes that were acknowledged in these regions. */
  readonly unheardRegions: readonly string[];
  /** Whether the replica has all writes of the earlier read. Undefined: there was none, or the replica no longer knows. */
  readonly holdsSince: boolean | undefined;
  readonly #parts: ReadParts;
  #rest: Rest;
  #waiting: ((page: PartitionPage | Failure) => void) | undefined;
  #ended: Failure | undefined;

  constructor(clock: VersionVector, rest: Rest, parts: ReadParts) {
    this.clock = clock;
    this.position = parts.snapshot.position(clock);
    this.isComplete = rest.kind === "all";
    this.takenAtMs = parts.takenAtMs;
    this.unheardRegions = parts.unheardRegions;
    this.holdsSince = parts.holdsSince;
    this.#rest = rest;
    this.#parts = parts;
  }

  /** Calls back with the next page, or with why there is none; one at a time, and not after the last or a failure. */
  next(done: (page: PartitionPage | Failure) => void): void {
    if (this.#ended !== undefined) return done(this.#ended);
    this.#waiting = done;
    const rest = this.#rest;
    if (rest.kind === "all") this.#readOn(rest.ranges);
    else this.#readChanged(rest.rowKeys);
  }

  /** Whoever waits for a page hears why none comes. */
  fail(why: Failure): void {
    if (this.#ended !== undefined) return;
    this.#ended = why;
    this.#answer(why);
    this.#parts.snapshot.close();
    this.#parts.closed();
  }

  /** Lets the disk forget what was overwritten since. Idempotent. */
  close(): void {
    this.fail(CLOSED);
  }

  #readOn([range, ...others]: readonly RowKeyRange[]): void {
    if (range === undefined) return this.#show([], true);
    const most = { entries: knob("backup-page-rows", PAGE_ROWS), bytes: knob("page-bytes", PAGE_BYTES) };
    this.#parts.snapshot.rows(range, most, (rows, isRangeDone) => {
      const last = rows.at(-1);
      if (last === undefined) return this.#readOn(others);
      const ranges = isRangeDone ? others : [afterRowKey(range, last.rowKey), ...others];
      this.#rest = { kind: "all", ranges };
      this.#show(rows, ranges.length === 0);
    });
  }

  #readChanged(rowKeys: readonly RowKey[]): void {
    const page = rowKeys.slice(0, knob("backup-page-rows", PAGE_ROWS));
    this.#parts.snapshot.rowsAt(page, knob("page-bytes", PAGE_BYTES), (rows) => {
      const left = rowKeys.slice(rows.length);
      this.#rest = { kind: "changed", rowKeys: left };
      this.#show(rows, left.length === 0);
    });
  }

  #show(found: readonly SnapshotRow[], isLast: boolean): void {
    const rows: PartitionRow[] = [];
    for (const { row, rowKey } of found) {
      if (!this.#parts.selection.hasPrefix(rowKey)) continue;
      if (row.damagedAt !== undefined) {
        this.#parts.damaged(rowKey);
        return this.fail(DAMAGED);
      }
      const reading = readingOf(readTypeOfRow(rowKey), row.live, this.takenAtMs);
      const isDeleted = !isShown(reading);
      if (!isDeleted || !this.isComplete) rows.push({ rowKey, reading, isDeleted });
    }
    const answer = (): void => this.#answer({ kind: "page", rows, isLast });
    if (isLast) this.#parts.snapshot.verify(answer);
    else answer();
  }

  #answer(page: PartitionPage | Failure): void {
    const done = this.#waiting;
    this.#waiting = undefined;
    done?.(page);
  }
}

/** What its reader sees of a read. */
export type PartitionReadHandle = Pick<
  PartitionRead,
  "clock" | "position" | "isComplete" | "takenAtMs" | "unheardRegions" | "holdsSince" | "next" | "close"
>;

const CLOSED = failure("INTERNAL", "the read of the partition was closed by its reader");
const DAMAGED = failure(
  "ROW_DAMAGED",
  "a row of the partition is damaged on this node, and heals from the other replicas; read the partition from one of them",
);
