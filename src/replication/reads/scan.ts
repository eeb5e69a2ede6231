/**
 * Scans a bucket in key order. Every partition is read in pages at the requested level, and the pages are merged. A row
 * that exists throughout the scan is returned exactly once, whichever nodes fail meanwhile, because each page continues
 * after the key of the last row and needs no state on a node.
 *
 * A set or a map consists of many rows. The first row that shows something stands for its key, and the next page begins
 * after all rows of the key. So the cost of listing keys depends on their number and not on their size. A key is found
 * if one of its elements exists throughout the scan.
 *
 * A row can be returned only when the next key of every partition is known. If rows are large, or their size is still
 * unknown, the scan therefore first asks each partition for the key of its next row, and then reads the rows in the
 * order in which it returns them. For small rows, that would only cost a round trip. A scan of one partition reads whole pages
 * from the start, because the replicas bound the bytes of each page.
 */

import {
  afterKey,
  afterRowKey,
  fromRowKey,
  keyOfRow,
  type RowKey,
  type RowKeyRange,
  rowKeyType,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { knob } from "../../runtime/index.js";
import type { Failure, Outcome, PageRow } from "../operations/operation.js";

/** Partitions that are read at the same time. */
const WIDTH = 32;
/**
 * The same for the keys of their next rows, if each wave takes a round trip between regions. Keys take no memory to speak of, but within a
 * region such waves would only keep gets waiting.
 */
const FAR_NAMING_WIDTH = 128;
/**
 * The lowest page size for one partition if rows are small. The next page is read when fewer rows than this are in
 * memory.
 */
const ROWS_MIN = 4;
/** How many times the page size doubles for a caller that keeps reading. */
const DOUBLINGS = 4;
const ROWS_MAX = 256;
/** A page ends after so many rounds of reading, however few rows they have found: a caller that waits may go elsewhere, and would begin anew there. */
const REFILLS_MAX = 8;
/** The largest page for sets and maps. These rows cost about as much as one more read would. */
const ELEMENTS_MAX = 64;
/** The largest page if the sets and maps are so large that a longer one would mostly hold rows of one key. */
const LARGE_KEY_ELEMENTS = 16;
/** Amid expired elements, a round may read so many of all partitions together. */
const EXPIRED_ELEMENTS = 4_096;
/** The approximate size of what is read at the same time, and of what waits in memory. */
const READ_BYTES = 4 * 1024 * 1024;
/** Large rows that wait for other partitions are kept up to this size in all. Those that come later are read again. */
const WAITING_BYTES_MAX = 4 * READ_BYTES;
/** A page ends with the row that exceeds this size. */
const PAGE_BYTES = 1024 * 1024;
/** The assumed size of a row before any was read. */
const ROW_BYTES_START = 256 * 1024;
/** Rows up to this size are read without asking for their keys first. */
const SMALL_ROW_BYTES = 64 * 1024;

/** About what the objects of a row take in memory. */
const ROW_OVERHEAD_BYTES = 256;

/** Reads a page of one partition. With a limit of 0, it returns only the key of the next row, as `upTo`. */
export type ReadPage = (
  partition: number,
  range: RowKeyRange,
  limit: number,
  done: (outcome: Outcome) => void,
) => void;

interface Source {
  readonly partition: number;
  /** The range that is still to be read. Undefined at the end. */
  left: RowKeyRange | undefined;
  /** Whether `left` begins with the key of an existing row. */
  isNamed: boolean;
  rows: PageRow[];
  /** The last row that was read. */
  upTo: RowKey | undefined;
  /** The last read has returned no rows, as amid deleted or expired ones. */
  wasPageEmpty: boolean;
}

export interface ScanPage {
  readonly rows: readonly PageRow[];
  /** Whether no rows follow. */
  readonly isEnd: boolean;
  /**
   * Of a page without rows that is not the end: a row that was passed, with all other rows of its key. Another scan may go on behind that key.
   * There is none if the page lies within a single set or map.
   */
  readonly upTo?: RowKey;
}

export class Scan {
  readonly #sources: Source[];
  readonly #range: RowKeyRange;
  readonly #hasElements: boolean;
  readonly #read: ReadPage;
  readonly #isFar: boolean;
  /** The size of the rows so far, or since they became much larger. Their mean size decides how many are requested. */
  #bytes = ROW_BYTES_START;
  #rows = 1;
  #refills = 0;
  #hasBegun = false;
  #hasMetLargeRows = false;
  /** Each page beyond `LARGE_KEY_ELEMENTS` adds 1 if it had several keys, and subtracts 1 otherwise. */
  #longPageScore = 0;
  /** Rows that are merged and not returned yet. */
  #ready: PageRow[] = [];
  #heldBytes = 0;

  /** @param isFar whether reads wait for other regions */
  constructor(partitions: readonly number[], range: RowKeyRange, read: ReadPage, isFar = false) {
    this.#sources = partitions.map((partition) => ({
      partition,
      left: range,
      isNamed: false,
      rows: [],
      upTo: undefined,
      wasPageEmpty: false,
    }));
    this.#range = range;
    const type = rowKeyType(range.from);
    this.#hasElements = type === DataType.set || type === DataType.map;
    this.#read = read;
    this.#isFar = isFar;
  }

  /**
   * Returns the next rows in order, at most `limit`. If rows are large, it returns fewer, and the first ones as soon as
   * possible. It also returns fewer, or none, where it has passed many rows that are deleted or expired. Call it again only after `done`.
   *
   * @param isLate whether the caller has waited long enough. The page then ends as soon as it can
   */
  next(limit: number, done: (result: ScanPage | Failure) => void, isLate = (): boolean => false): void {
    let refills = 0;
    /** How far all partitions were read before each round. */
    const passed: RowKey[] = [];
    const goOn = (): void => {
      const { count, isFull } = this.#readyPage(limit);
      const isRead = this.#sources.every(({ left, rows }) => left === undefined && rows.length === 0);
      const isLong = ++refills > knob("scan-refills", REFILLS_MAX) || (refills > 1 && isLate());
      if (isFull || isRead || (count > 0 && (isLong || !(this.#hasBegun || this.#areSmall)))) {
        this.#hasBegun = true;
        const rows = this.#ready.splice(0, count);
        this.#heldBytes -= memoryOf(rows);
        return done({ rows, isEnd: isRead && this.#ready.length === 0 });
      }
      const upTo = count === 0 ? this.#passed : undefined;
      if (upTo !== undefined && isLong) return done(this.#emptyPage(upTo, passed));
      if (upTo !== undefined) passed.push(upTo);
      this.#refill(limit, (failure) => {
        this.#merge();
        if (this.#hasMetLargeRows) this.#dropDistantRows();
        if (failure === undefined) goOn();
        else done(failure);
      });
    };
    goOn();
  }

  /** About how much memory the rows take that were read and are not returned yet. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Forgets the rows that were read ahead. Later pages read them again. Call it only between two pages. */
  dropHeldRows(): void {
    // A merged row may be of any partition.
    const [merged] = this.#ready;
    for (const source of this.#sources) {
      const next = merged ?? source.rows[0];
      if (next === undefined) continue;
      source.rows = [];
      source.left = fromRowKey(this.#range, next.rowKey);
      source.isNamed = merged === undefined;
      source.upTo = undefined;
    }
    this.#ready = [];
    this.#heldBytes = 0;
    // It begins with small pages again, because it may lose these, too.
    this.#refills = 0;
  }

  /** The rest of the last set or map may still show something, so another scan has to go on behind an earlier key. */
  #emptyPage(last: RowKey, earlier: readonly RowKey[]): ScanPage {
    const upTo = this.#hasElements ? earlier.findLast((rowKey) => !rowKey.startsWith(keyOfRow(last))) : last;
    return { rows: [], isEnd: false, ...(upTo === undefined ? {} : { upTo }) };
  }

  /** The row up to which all partitions were read. There is none where of a partition only the next row is known. */
  get #passed(): RowKey | undefined {
    const next = this.#hindmost;
    return next?.isNamed === true ? undefined : next?.upTo;
  }

  /** The partition whose unread keys come first. Undefined if all are read to their end. */
  get #hindmost(): Source | undefined {
    let hindmost: Source | undefined;
    for (const source of this.#sources) {
      if (source.left === undefined) continue;
      if (hindmost?.left === undefined || this.#order(source.left, hindmost.left) < 0) hindmost = source;
    }
    return hindmost;
  }

  get #areSmall(): boolean {
    return this.#bytes <= knob("scan-large-bytes", SMALL_ROW_BYTES) * this.#rows;
  }

  #readyPage(limit: number): { readonly count: number; readonly isFull: boolean } {
    let bytes = 0;
    for (const [index, row] of this.#ready.entries()) {
      bytes += bytesOf(row);
      if (bytes > knob("page-bytes", PAGE_BYTES) || index + 1 === limit)
        return { count: index + 1, isFull: true };
    }
    return { count: this.#ready.length, isFull: false };
  }

  /** Merges the rows that come before all that is still unread. */
  #merge(): void {
    const unread = this.#hindmost?.left;
    const merged: PageRow[] = [];
    for (const source of this.#sources) {
      const [first] = source.rows;
      if (first === undefined || (unread !== undefined && !isBefore(first.rowKey, unread))) continue;
      const count = source.rows.findIndex(({ rowKey }) => unread !== undefined && !isBefore(rowKey, unread));
      merged.push(...source.rows.splice(0, count < 0 ? source.rows.length : count));
    }
    merged.sort((a, b) => this.#rowOrder(a, b));
    for (const row of merged) this.#ready.push(row);
  }

  /** A read ends with a large row, however far that is from the rows of other partitions. Without a bound, each partition would keep one. */
  #dropDistantRows(): void {
    const large = this.#sources
      .flatMap((source) => source.rows.flatMap((row) => (isLarge(row) ? [{ source, row }] : [])))
      .sort((a, b) => this.#rowOrder(a.row, b.row));
    let bytes = 0;
    for (const { row, source } of large) {
      bytes += bytesOf(row);
      const at = bytes > knob("scan-large-bytes", WAITING_BYTES_MAX) ? source.rows.indexOf(row) : -1;
      if (at < 0) continue;
      this.#heldBytes -= memoryOf(source.rows.splice(at));
      source.left = fromRowKey(this.#range, row.rowKey);
      source.isNamed = true;
    }
  }

  #rowOrder(a: PageRow, b: PageRow): number {
    return a.rowKey > b.rowKey === this.#range.isReverse ? -1 : 1;
  }

  /** Compares two ranges by the key at which reading continues. */
  #order(a: RowKeyRange, b: RowKeyRange): number {
    const [first, second] = this.#range.isReverse ? [b.to, a.to] : [a.from, b.from];
    return first < second ? -1 : first > second ? 1 : 0;
  }

  /**
   * Reads the next pages of the partitions that have few rows waiting to be merged. The partition whose keys come next
   * is first.
   */
  #refill(limit: number, done: (failure: Failure | undefined) => void): void {
    const unread = this.#sources.filter(({ left }) => left !== undefined);
    if (this.#sources.length === 1) {
      this.#refills++;
      return this.#readEach(unread, this.#rowsOfPage(limit, unread), done);
    }
    const unnamed = this.#areSmall ? [] : unread.filter(({ isNamed }) => !isNamed);
    if (unnamed.length > 0) return this.#readEach(unnamed, 0, done);
    const due = unread
      .filter(({ rows }) => rows.length < (this.#areSmall ? ROWS_MIN : 1))
      .sort((a, b) => (a.left === undefined || b.left === undefined ? 0 : this.#order(a.left, b.left)));
    const rowsInAll = Math.max(1, Math.floor((READ_BYTES * this.#rows) / this.#bytes));
    // A short page needs few partitions, unless their next rows turn out to be deleted.
    const width = this.#sources.some(({ wasPageEmpty }) => wasPageEmpty) ? Math.max(limit, WIDTH) : limit;
    const sources = due.slice(0, Math.min(width, rowsInAll));
    const rowsEach = Math.min(this.#rowsOfPage(limit, sources), Math.floor(rowsInAll / sources.length));
    this.#refills++;
    this.#readEach(sources, this.#areSmall ? Math.max(1, rowsEach) : 1, done);
  }

  /** @param rows the most rows to read of each partition; 0 asks only for the key of its next row */
  #readEach(sources: readonly Source[], rows: number, done: (failure: Failure | undefined) => void): void {
    let [begun, under] = [0, 0];
    let failure: Failure | undefined;
    const before = { bytes: this.#bytes, rows: this.#rows };
    // The rows have become much larger than those before. The other partitions wait for a round that goes by the new size.
    const isOverrun = (): boolean => this.#bytes - before.bytes > 2 * READ_BYTES;
    const width = rows === 0 && this.#isFar ? FAR_NAMING_WIDTH : WIDTH;
    const pump = (): void => {
      if (isOverrun()) begun = sources.length;
      while (failure === undefined && under < width) {
        const source = sources[begun];
        if (source?.left === undefined) break;
        begun++;
        under++;
        const range = source.left;
        this.#read(source.partition, range, rows, (outcome) => {
          under--;
          if (outcome.kind === "failed") failure ??= outcome;
          else if (outcome.kind === "page" && rows === 0) takeName(source, range, outcome);
          else if (outcome.kind === "page") this.#take(source, range, outcome);
          pump();
        });
      }
      if (under === 0 && (begun === sources.length || failure !== undefined)) {
        under = -1;
        if (isOverrun()) [this.#bytes, this.#rows] = [this.#bytes - before.bytes, this.#rows - before.rows];
        done(failure);
      }
    };
    pump();
  }

  /** @param limit how many rows the caller asks for */
  #rowsOfPage(limit: number, sources: readonly Source[]): number {
    if (this.#hasElements && sources[0]?.wasPageEmpty === true) {
      const share = Math.floor(EXPIRED_ELEMENTS / sources.length);
      return knob("scan-page-rows", Math.min(ROWS_MAX, Math.max(LARGE_KEY_ELEMENTS, share)));
    }
    const elementsMax = this.#longPageScore < 0 ? LARGE_KEY_ELEMENTS : ELEMENTS_MAX;
    const rowsMax = knob("scan-page-rows", this.#hasElements ? elementsMax : ROWS_MAX);
    const rowsMin = ROWS_MIN * 2 ** Math.min(DOUBLINGS, this.#refills - 1);
    return Math.min(rowsMax, Math.max(rowsMin, Math.ceil((2 * limit) / this.#sources.length)));
  }

  #take(source: Source, range: RowKeyRange, { rows, upTo }: Page): void {
    for (const row of rows) this.#bytes += bytesOf(row);
    this.#hasMetLargeRows ||= rows.some(isLarge);
    // A page whose rows show nothing any more counts as one small row. Otherwise the scan would go on to read such rows
    // one by one.
    this.#rows += Math.max(1, rows.length);
    const kept = this.#hasElements ? firstOfEachKey(rows) : rows;
    if (rows.length > LARGE_KEY_ELEMENTS) this.#longPageScore += kept.length > 1 ? 1 : -1;
    source.rows.push(...kept);
    this.#heldBytes += memoryOf(kept);
    source.upTo = upTo;
    source.wasPageEmpty = rows.length === 0;
    source.left = upTo === undefined ? undefined : this.#rangeBehind(range, upTo, rows.at(-1));
    source.isNamed = false;
  }

  #rangeBehind(range: RowKeyRange, upTo: RowKey, last: PageRow | undefined): RowKeyRange {
    if (!this.#hasElements || last === undefined) return afterRowKey(range, upTo);
    const key = keyOfRow(last.rowKey);
    return upTo.startsWith(key) ? afterKey(range, key) : afterRowKey(range, upTo);
  }
}

type Page = Extract<Outcome, { kind: "page" }>;

/** Takes the key of the next row. A node of an earlier version sends the row itself. */
function takeName(source: Source, range: RowKeyRange, { rows, upTo }: Page): void {
  const next = rows[0]?.rowKey ?? upTo;
  source.left = next === undefined ? undefined : fromRowKey(range, next);
  source.isNamed = true;
}

/** Whether a row comes before everything in a range. */
function isBefore(rowKey: RowKey, { from, to, isReverse }: RowKeyRange): boolean {
  return isReverse ? rowKey >= to : rowKey < from;
}

function firstOfEachKey(rows: readonly PageRow[]): PageRow[] {
  let key: RowKey | undefined;
  return rows.filter(({ rowKey }) => {
    if (key !== undefined && rowKey.startsWith(key)) return false;
    key = keyOfRow(rowKey);
    return true;
  });
}

function isLarge(row: PageRow): boolean {
  return bytesOf(row) > knob("scan-large-bytes", SMALL_ROW_BYTES);
}

function memoryOf(rows: readonly PageRow[]): number {
  return rows.reduce((sum, row) => sum + bytesOf(row) + ROW_OVERHEAD_BYTES, 0);
}

function bytesOf({ context, reading, rowKey }: PageRow): number {
  const bytes = rowKey.length + context.length;
  if (reading.kind !== "values") return bytes;
  return reading.values.reduce((sum, { data }) => sum + data.length, bytes);
}
