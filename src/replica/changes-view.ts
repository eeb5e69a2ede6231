/**
 * The rows of a range that have changed since a position, in their present state, page by page. The changes come from
 * the log and never from "the row changed" (rule 20). Nothing is kept between pages: the position is the whole state of
 * a watch, and any replica can continue from it.
 *
 * A row shows everything that its replica has of it. So where a page ends before the log does, the row is ahead of the
 * position. A watch that continues elsewhere therefore names the dots that it has *seen*, and only a replica that has
 * them serves it. So no row goes back in time.
 */

import type { Actor, Hlc, VersionVector } from "../causality/index.js";
import {
  type ChangedRow,
  type ChangesBody,
  isReceipt,
  type LogEntry,
  type RowKey,
  type RowKeyRange,
} from "../codec/index.js";
import { knob } from "../runtime/index.js";
import { walkLog } from "./log-walk.js";
import type { PartitionReplica } from "./partition-replica.js";
import { rowBytes } from "./row-bytes.js";

/**
 * The default number of log entries after which a page ends, whether or not they are in the range. All are looked at in
 * one turn of the event loop.
 */
const PAGE_ENTRIES = 512;

interface ChangesQuestion {
  readonly range: RowKeyRange;
  /** Undefined if the watch begins now and needs a position to start from. */
  readonly since: VersionVector | undefined;
  /** Dots beyond the position whose effects the watch has already shown. */
  readonly seen: VersionVector;
  /** If false, the answer says only whether there is something to show, and its position is just before that. */
  readonly hasRows: boolean;
}

/** Throws `StoreError`. @param pageBytes a page ends after this many bytes of rows */
export function readChanges(
  replica: PartitionReplica,
  question: ChangesQuestion,
  pageBytes: number,
  pageEntries = knob("changes-page-entries", PAGE_ENTRIES),
): ChangesBody {
  if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };
  const clock = replica.durableClock.copy();
  const { seen, since } = question;
  if (since === undefined)
    return { kind: "changes", clock, rows: [], position: clock, isMore: replica.isPartial };
  if (!holdsAll(clock, since) || !holdsAll(clock, seen)) return { kind: "behind", clock };
  return new ChangesPage(replica, clock, question, { since, pageBytes, pageEntries }).build();
}

/**
 * The rows that were written since an earlier durable clock of this replica. Returns undefined if they exceed one page, or if something
 * else concerns every watch: a doubt, closed actors, or a log that no longer reaches back. Throws `StoreError`.
 */
export function rowsWrittenSince(replica: PartitionReplica, since: VersionVector): RowKey[] | undefined {
  const { doubt, durableClock, forgotten } = replica;
  if (doubt !== undefined || !holdsAll(durableClock, since)) return undefined;
  if (!since.includesClosed(durableClock) || !forgotten.isCoveredBy(since)) return undefined;
  const rowKeys: RowKey[] = [];
  const most = knob("changes-page-entries", PAGE_ENTRIES);
  const end = walkLog(
    replica,
    since.copy(),
    durableClock,
    (_actor, _counter, { rowKey }) => rowKeys.push(rowKey) <= most,
  );
  return end === "all-taken" ? rowKeys : undefined;
}

/** The answer for a watch whose range has not changed between its position and this clock. */
export function noChangesUpTo(clock: VersionVector, since: VersionVector): ChangesBody {
  return { kind: "changes", clock, rows: [], position: withClosedOf(since, clock), isMore: false };
}

/**
 * Whether the replica has everything that the watch was shown. Dots of closed actors need no check, because all
 * replicas hold the same ones, even those that have not closed the actor yet.
 */
export function holdsAll(clock: VersionVector, shown: VersionVector): boolean {
  for (const [actor, counter] of shown.entries())
    if (!shown.isClosed(actor) && !clock.covers(actor, counter)) return false;
  return true;
}

interface OpenRow extends ChangedRow {
  readonly dots: { readonly actor: Actor; readonly counter: number }[];
  hlc: Hlc;
}

class ChangesPage {
  readonly #replica: PartitionReplica;
  readonly #clock: VersionVector;
  readonly #question: ChangesQuestion;
  readonly #position: VersionVector;
  readonly #pageBytes: number;
  readonly #pageEntries: number;
  readonly #rows = new Map<RowKey, OpenRow>();
  #entries = 0;
  #bytes = 0;
  #isDamaged = false;

  constructor(
    replica: PartitionReplica,
    clock: VersionVector,
    question: ChangesQuestion,
    page: { readonly since: VersionVector; readonly pageBytes: number; readonly pageEntries: number },
  ) {
    this.#replica = replica;
    this.#clock = clock;
    this.#question = question;
    this.#position = page.since.copy();
    this.#pageBytes = page.pageBytes;
    this.#pageEntries = page.pageEntries;
  }

  build(): ChangesBody {
    if (!this.#replica.forgotten.isCoveredBy(this.#position)) return { kind: "below-floor" };
    const end = walkLog(
      this.#replica,
      this.#position,
      this.#clock,
      (...dot) => this.#take(...dot),
      "oldest-first",
    );
    if (end === "below-floor") return { kind: "below-floor" };
    const rows = [...this.#rows.values()];
    if (this.#isDamaged && rows.length === 0) return { kind: "refused", reason: "damaged" };
    const position = end === "all-taken" ? withClosedOf(this.#position, this.#clock) : this.#position;
    return { kind: "changes", clock: this.#clock, rows, position, isMore: end === "stopped" };
  }

  #take(actor: Actor, counter: number, { rowKey, hlc }: LogEntry): boolean {
    const { hasRows, range } = this.#question;
    if (this.#entries >= this.#pageEntries) return false;
    this.#entries++;
    if (rowKey < range.from || rowKey >= range.to || isReceipt(rowKey)) return true;
    const known = this.#rows.get(rowKey);
    if (known !== undefined) {
      known.dots.push({ actor, counter });
      if (hlc > known.hlc) known.hlc = hlc;
      return true;
    }
    // A page that is full ends only before another row. Otherwise a large row would come again for each of its dots.
    if (!hasRows || this.#bytes >= this.#pageBytes) return false;
    const row = this.#replica.rows.readDurable(rowKey);
    if (row.damagedAt !== undefined) {
      this.#isDamaged = true;
      return false;
    }
    this.#rows.set(rowKey, { rowKey, live: row.live, ahead: row.ahead, dots: [{ actor, counter }], hlc });
    this.#bytes += rowBytes(row) + rowKey.length;
    return true;
  }
}

/** The position after the whole log: the clock, and the members that were closed before, which make no more dots. */
function withClosedOf(position: VersionVector, clock: VersionVector): VersionVector {
  const whole = clock.copy();
  if (!whole.includesClosed(position)) whole.closeAll(position.lastClosed);
  return whole;
}
