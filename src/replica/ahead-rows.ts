/**
 * The rows of one partition that are ahead of its clock. The clock overtakes most of them in a moment. It may never
 * reach a row whose `ahead` holds a dot of a past actor, if the dots before that one died with a disk. Such a row is
 * announced again as a whole under a new dot (rule 8).
 *
 * The mark of a row records which of these dots were announced from here. Another replica may have announced its own
 * state of the row, which may lack what is here.
 */

import { type Actor, Context, VersionVector } from "../causality/index.js";
import {
  type Announcement,
  openRecord,
  RecordDamagedError,
  type RowKey,
  readContext,
  sealRecord,
  writeContext,
} from "../codec/index.js";
import type { Row } from "../crdt/index.js";
import { knob } from "../runtime/index.js";
import { aheadKey, aheadRange, type GroupCommit, rowKeyOf } from "../storage/index.js";
import { rowBytes } from "./row-bytes.js";
import type { RowStore } from "./row-store.js";

/** A page ends after so many rows or bytes. Its rows are written again, and the batch keeps what they were before. */
const PAGE_ROWS = 256;
const PAGE_BYTES = 256 * 1024;
/** The first page of a sweep waits for nobody, so it is short. Most sweeps need no other. */
const FIRST_PAGE_ROWS = 16;
/** The most rows that one sweep lists for an announcement. */
export const ORPHANED_MAX = 1_000;

export interface AheadReport {
  /** By past actor, the highest of its dots that are ahead in some row and were not announced. */
  readonly orphans: VersionVector;
  /** By past actor, the highest of its dots that are ahead in some row and were announced. It also names the closed members of these rows. */
  readonly announced: VersionVector;
  readonly orphaned: readonly RowKey[];
}

/** Runs a task when it is its turn. The task calls `leave` at its end. */
type Queue = (task: (leave: () => void) => void) => void;

/** One page of a sweep. It ends with a call of either `next` or `done`. */
interface Page {
  readonly afterRow: RowKey | undefined;
  readonly limit: number;
  /** More rows follow behind this one. */
  readonly next: (lastRow: RowKey | undefined) => void;
  readonly done: (isComplete: boolean) => void;
}

interface Sweep {
  readonly orphans: VersionVector;
  readonly announced: VersionVector;
  readonly orphaned: RowKey[];
  found: number;
}

export class AheadRows {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #rows: RowStore;

  constructor(partition: number, commit: GroupCommit, rows: RowStore) {
    this.#partition = partition;
    this.#commit = commit;
    this.#rows = rows;
  }

  /**
   * Goes through all marked rows, page by page. It removes from `ahead` what the clock covers, and reports the dots of
   * past actors that are left. There is no report if the disk fails first. Where no row can be ahead, the disk is not searched: LevelDB
   * passes all that was removed behind an empty range before it says that the range is empty.
   *
   * @param queue where a sweep waits that has more to do than its first page
   */
  sweep(
    isPast: (actor: Actor) => boolean,
    done: (report: AheadReport | undefined) => void,
    queue: Queue = (task) => task(() => undefined),
  ): void {
    const sweep = { orphans: new VersionVector(), announced: new VersionVector(), orphaned: [], found: 0 };
    // A delta that came while the removal of its author was being stored may still be ahead of the durable clock.
    if (!this.#rows.mayBeAhead)
      return this.#rows.isDurable ? done(sweep) : this.#commit.whenDurable(() => done(sweep));
    const end = this.#rows.beginSweep();
    const finish = (isComplete: boolean): void => {
      // Peers hear the result beside the durable clock. That clock must have the dots that have overtaken or announced the rows.
      this.#commit.whenDurable(() => {
        end(!isComplete || sweep.found > 0);
        done(isComplete ? sweep : undefined);
      });
    };
    const limit = knob("ahead-page-rows", PAGE_ROWS);
    const goOn = (afterRow: RowKey | undefined, leave: () => void): void =>
      this.#sweepPage(sweep, isPast, {
        afterRow,
        limit,
        next: (lastRow) => goOn(lastRow, leave),
        done: (isComplete) => {
          finish(isComplete);
          this.#commit.whenDurable(leave);
        },
      });
    this.#sweepPage(sweep, isPast, {
      afterRow: undefined,
      limit: Math.min(limit, FIRST_PAGE_ROWS),
      next: (lastRow) => queue((leave) => goOn(lastRow, leave)),
      done: finish,
    });
  }

  /**
   * Lists the next rows that are marked as ahead, a page of them. Undefined: the disk failed, or the rows are frozen. While a row is
   * being written, its mark is written again, and is not in the durable view.
   */
  list(afterRow: RowKey | undefined, done: (rowKeys: readonly RowKey[] | undefined) => void): void {
    const limit = knob("ahead-page-rows", PAGE_ROWS);
    this.#commit.scanKeys(aheadRange(this.#partition, afterRow), limit, "pending", (error, keys) =>
      done(error !== undefined || this.#rows.isFrozen ? undefined : keys.map(rowKeyOf)),
    );
  }

  /** The past actors that have a dot in the row's `ahead` which was not announced. */
  unannounced(rowKey: RowKey, ahead: Context, isPast: (actor: Actor) => boolean): Actor[] {
    const known = this.#announcedOf(rowKey);
    return actorsOf(ahead).filter((actor) => isPast(actor) && !known.includes(ahead.onlyActors([actor])));
  }

  /** Marks the dots as announced, in the batch of this turn. Call it after the row was written. */
  markAnnounced(rowKey: RowKey, { actors, state }: Announcement): void {
    if (this.#rows.readPending(rowKey).ahead.isEmpty) return;
    const all = this.#announcedOf(rowKey).joined(state.context.onlyActors(actors));
    const key = aheadKey(this.#partition, rowKey);
    const record = sealRecord(key, (writer) => writeContext(writer, all));
    this.#commit.put(key, record);
  }

  #sweepPage(sweep: Sweep, isPast: (actor: Actor) => boolean, { afterRow, done, limit, next }: Page): void {
    this.#commit.scanKeys(aheadRange(this.#partition, afterRow), limit, "pending", (error, keys) => {
      if (error !== undefined || this.#rows.isFrozen) return done(false);
      let bytes = 0;
      const taken: RowKey[] = [];
      for (const rowKey of keys.map(rowKeyOf)) {
        if (bytes >= knob("page-bytes", PAGE_BYTES)) break;
        const row = this.#rows.stripAhead(rowKey);
        this.#note(sweep, isPast, rowKey, row);
        taken.push(rowKey);
        bytes += rowBytes(row);
      }
      if (taken.length === keys.length && keys.length < limit) return done(true);
      // Without the wait, a slow disk would let all rows of the partition pile up in memory.
      this.#commit.whenDurable(() => next(taken.at(-1)));
    });
  }

  #note(sweep: Sweep, isPast: (actor: Actor) => boolean, rowKey: RowKey, { ahead, damagedAt }: Row): void {
    if (ahead.isEmpty) return;
    sweep.found++;
    if (damagedAt !== undefined) return;
    sweep.announced.closeAll(ahead.vector.lastClosed);
    const left = new Set(this.unannounced(rowKey, ahead, isPast));
    if (left.size > 0 && sweep.orphaned.length < knob("orphaned-rows", ORPHANED_MAX))
      sweep.orphaned.push(rowKey);
    for (const { actor, counter } of tops(ahead))
      if (left.has(actor)) sweep.orphans.raise(actor, counter);
      else if (isPast(actor)) sweep.announced.raise(actor, counter);
  }

  #announcedOf(rowKey: RowKey): Context {
    const key = aheadKey(this.#partition, rowKey);
    const record = this.#commit.readPending(key);
    if (record === undefined || record.length === 0) return NOTHING;
    try {
      return openRecord(key, record, readContext);
    } catch (error) {
      // The dots are then announced once more, which does no harm.
      if (error instanceof RecordDamagedError) return NOTHING;
      throw error;
    }
  }
}

const NOTHING = new Context();

function tops(ahead: Context): { actor: Actor; counter: number }[] {
  return [...ahead.vector.dots, ...ahead.dots];
}

function actorsOf(ahead: Context): Actor[] {
  return [...new Set(tops(ahead).map(({ actor }) => actor))];
}
