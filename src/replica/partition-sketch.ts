/**
 * The sketch of one partition, which follows every write. It is known from the start for an empty replica, and from the
 * checkpoint of a clean stop. Otherwise a scan of the rows builds it, and until then it answers nothing. The scan runs
 * beside the writes: a write behind its cursor updates the new sketch, and a row before the cursor will still be read.
 *
 * The same scan is the scrub. A sketch that follows writes never notices what the disk loses. So from time to time a
 * scan builds a new sketch from the records themselves, which replaces the old one.
 */
import type { CodedCells, RowKey } from "../codec/index.js";
import type { LiveDot } from "../crdt/index.js";
import { emptyCells, SKETCH_CELLS, Sketch } from "./sketch.js";
import type { SketchItems } from "./sketch-items.js";

const URGENT_AUDITS = 5;

interface Scan {
  readonly made: Growing;
  /** The last row that the scan has added. */
  upTo: RowKey | undefined;
}

/** A sketch that takes no memory while it is empty. */
class Growing {
  readonly #items: SketchItems;
  #sketch: Sketch | undefined;

  constructor(items: SketchItems, cells?: CodedCells) {
    this.#items = items;
    if (cells !== undefined) this.#sketch = new Sketch(items.sketchKey, cells);
  }

  get isEmpty(): boolean {
    return this.#sketch === undefined;
  }

  get check(): bigint {
    return this.#sketch?.check ?? 0n;
  }

  replace(rowKey: RowKey, before: readonly LiveDot[], after: readonly LiveDot[]): void {
    if (before.length === 0 && after.length === 0) return;
    this.#sketch ??= new Sketch(this.#items.sketchKey);
    this.#items.replace(this.#sketch, rowKey, before, after);
  }

  cells(from: number, to: number): CodedCells {
    return this.#sketch?.cells(from, to) ?? emptyCells(to - from);
  }

  equals(other: Growing): boolean {
    const empty = new Sketch(this.#items.sketchKey);
    return (this.#sketch ?? empty).equals(other.#sketch ?? empty);
  }
}

export class PartitionSketch {
  /** If a scan has found other rows on the disk than were written, so many audits try to restore them however busy the partition is. */
  urgentAudits = 0;
  readonly items: SketchItems;
  #current: Growing;
  #isReady: boolean;
  #scan: Scan | undefined;

  /**
   * @param known the cells of a checkpoint, `"empty"` for a replica without rows, or undefined if the rows have to be
   * scanned
   */
  constructor(items: SketchItems, known: CodedCells | "empty" | undefined) {
    this.items = items;
    this.#isReady = known !== undefined;
    this.#current = new Growing(items, known === "empty" ? undefined : known);
  }

  /** Whether the sketch includes all rows. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Equal for equal sets of rows. */
  get check(): bigint {
    return this.#current.check;
  }

  /** A copy of the cells `[from, to)`. */
  cells(from = 0, to = SKETCH_CELLS): CodedCells {
    return this.#current.cells(from, to);
  }

  /** The value for `known` at the next start. Undefined if the sketch is not ready. */
  checkpoint(): CodedCells | "empty" | undefined {
    if (!this.#isReady) return undefined;
    return this.#current.isEmpty ? "empty" : this.cells();
  }

  /** Updates the sketch after a row was written. */
  replace(rowKey: RowKey, before: readonly LiveDot[], after: readonly LiveDot[]): void {
    if (this.#isReady) this.#current.replace(rowKey, before, after);
    if (this.#isScanned(rowKey)) this.#scan?.made.replace(rowKey, before, after);
  }

  /**
   * Notes that a row can no longer be read. Its item cannot be removed without its content, so the sketch has to be
   * built again.
   */
  markUnreadable(rowKey: RowKey): void {
    this.#isReady = false;
    if (this.#isScanned(rowKey)) this.#scan = undefined;
  }

  /** All rows are gone. */
  clear(): void {
    this.#current = new Growing(this.items);
    this.#isReady = true;
    this.#scan = undefined;
  }

  beginScan(): void {
    this.#scan = { made: new Growing(this.items), upTo: undefined };
  }

  /**
   * Adds the next rows of the scan, in order and in their present state. Returns false if the scan has to begin again.
   */
  addScanned(rows: Iterable<readonly [RowKey, readonly LiveDot[]]>): boolean {
    for (const [rowKey, live] of rows) {
      if (this.#scan === undefined) return false;
      this.#scan.made.replace(rowKey, [], live);
      this.#scan.upTo = rowKey;
    }
    return this.#scan !== undefined;
  }

  /** Ends the scan after the last row. Returns true if the old sketch was wrong. */
  endScan(): boolean {
    if (this.#scan === undefined) return false;
    const wasWrong = this.#isReady && !this.#scan.made.equals(this.#current);
    if (wasWrong) this.urgentAudits = URGENT_AUDITS;
    this.#current = this.#scan.made;
    this.#scan = undefined;
    this.#isReady = true;
    return wasWrong;
  }

  #isScanned(rowKey: RowKey): boolean {
    const upTo = this.#scan?.upTo;
    return upTo !== undefined && rowKey <= upTo;
  }
}
