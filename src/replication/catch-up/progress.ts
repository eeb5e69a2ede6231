/** The progress of catch-ups: how far each session is, and the report about all of them. */

import type { VersionVector } from "../../causality/index.js";
import type { CatchUpLogPage, RowKey } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";

/** The most left-out rows that a session remembers. */
const LEFT_OUT_MAX = 1_000;

/** Where a catch-up stands; all but the source survives the loss of the source. */
export interface Progress {
  /** Our clock at the beginning, and what came live since. */
  readonly begin: VersionVector;
  rowsReceived: number;
  target: VersionVector | undefined;
  /**
   * The replica has to hear its peers anew since this catch-up began, so the target may lack writes that it needs. This is not stored, because
   * all peers tell new clocks after a restart.
   */
  isOutdated?: true;
  position: VersionVector;
  /** The full sync of the rows, while it is under way. */
  rows: { readonly after: RowKey | undefined } | undefined;
  /** The last page of the full sync had mostly rows that were written after it began (`areMostlyFresh`). This is not stored. */
  isChasing?: boolean;
  /** The clocks under which the pages of the full sync have shown their rows. See `noteShown`. */
  shown: VersionVector | undefined;
  /** The copy of the whole partition, while it is under way. */
  copy: { readonly after: Buffer | undefined } | undefined;
  /** Where the source's log began, once a full sync was needed. */
  floor: VersionVector | undefined;
  /** The last counters of the actors that `floor` has closed. They come with pages of rows, and are not stored before the end. */
  forgotten?: VersionVector | undefined;
  /** Rows that pointers came without, since they come with a later dot; undefined: nobody knows which. */
  leftOut: ReadonlySet<RowKey> | undefined;
}

/** The progress of all catch-ups that run or wait for a source. */
export interface CatchUpReport {
  readonly partitions: number;
  /** Catch-ups that fetch all rows, because no source's log reaches back far enough. */
  readonly fullSyncs: number;
  /** Dots that were lacking in the beginning, and how many of them were read out of the sources' logs. */
  readonly dotsTotal: number;
  readonly dotsDone: number;
  readonly rowsReceived: number;
}

/** The progress of a new session. @param clock our clock at its start */
export function progressFrom(clock: VersionVector): Progress {
  return {
    begin: clock.copy(),
    rowsReceived: 0,
    target: undefined,
    position: clock.copy(),
    rows: undefined,
    shown: undefined,
    copy: undefined,
    floor: undefined,
    leftOut: new Set(),
  };
}

/**
 * A page of a full sync came. It does not list a row that was removed since the sync began, and nothing here records that removal. If the clock then
 * rose to the first target, it would cover the writes of the row, and not what has removed them. So the log is read up to the clocks of all pages.
 *
 * Another source may have closed an actor without its last dots. These stay open, so that such a source refuses to finish the sync.
 */
export function noteShown(progress: Progress, clock: VersionVector): void {
  if (progress.shown === undefined || clock.reaches(progress.shown)) progress.shown = clock.copy();
  else for (const { actor, counter } of clock.dots) progress.shown.raise(actor, counter);
}

/** A page of the log came: its rows are here, and the others of its pointers come later. */
export function noteLeftOut(
  progress: Progress,
  { entries, rows }: Pick<CatchUpLogPage, "entries" | "rows">,
): void {
  if (progress.leftOut === undefined) return;
  const leftOut = new Set(progress.leftOut);
  for (const { entry } of entries) leftOut.add(entry.rowKey);
  for (const { rowKey } of rows) leftOut.delete(rowKey);
  progress.leftOut = leftOut.size <= knob("catch-up-left-out", LEFT_OUT_MAX) ? leftOut : undefined;
}

/**
 * What came live meanwhile is not asked for: we have acknowledged it, so its log may be trimmed by now. But a row that was
 * left out comes with one of these dots, or not at all. During a full sync the position stays where the log has to go on.
 */
export function skipHeld(progress: Progress, { durableClock, log }: PartitionReplica): void {
  const { begin, copy, leftOut, position, rows, target } = progress;
  if (rows !== undefined || copy !== undefined) return;
  begin.join(durableClock);
  if (leftOut === undefined) return;
  if (leftOut.size === 0) return position.join(durableClock);
  for (const [actor, end] of target?.entries() ?? [])
    while (position.get(actor) < Math.min(end, durableClock.counterOf(actor))) {
      const next = position.get(actor) + 1;
      const entry = log.read(actor, next);
      if (entry === undefined || leftOut.has(entry.rowKey)) break;
      position.raise(actor, next);
    }
}

/**
 * Of the dots that are missing, how many are not even here as a part of a catch-up: a clock takes all of them over at its end.
 * Copies and full syncs have no such measure, and end by themselves, so the result is undefined while one runs. But a full sync that chases a
 * writer of new keys counts as coming no nearer.
 */
export function notBrought(missing: number, sessions: readonly Progress[]): number | undefined {
  if (sessions.some(({ isChasing, rows }) => rows !== undefined && isChasing === true)) return 1;
  let left = missing;
  for (const { begin, copy, position, rows } of sessions) {
    if (rows !== undefined || copy !== undefined) return undefined;
    left -= position.countBeyond(begin);
  }
  return Math.max(1, left);
}

export function reportOf(
  all: ReadonlyMap<number, Progress>,
  clockOf: (partition: number) => VersionVector | undefined,
): CatchUpReport {
  const report = { partitions: 0, fullSyncs: 0, dotsTotal: 0, dotsDone: 0, rowsReceived: 0 };
  for (const [partition, { begin, floor, position, rows, rowsReceived, target }] of all) {
    if (target !== undefined && clockOf(partition)?.includes(target) === true) continue;
    report.partitions++;
    if (rows !== undefined || floor !== undefined) report.fullSyncs++;
    report.dotsTotal += target?.countBeyond(begin) ?? 0;
    report.dotsDone += position.countBeyond(begin);
    report.rowsReceived += rowsReceived;
  }
  return report;
}
