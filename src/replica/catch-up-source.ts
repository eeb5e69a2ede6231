/**
 * The source's side of a catch-up. It builds each page from durable state and keeps nothing between pages. The log tells
 * which rows the receiver lacks. Each row is sent in its present state, and once in a page at most, however often it was
 * overwritten.
 *
 * At a pointer, a row is left out if one of its live dots comes later in the session: it will be sent there, and the
 * receiver adopts the clock only at the end. Only dots with an entry in the target come later. A row may also show dots
 * that the target covers because their actor is closed, and the log has no pointer for those.
 */

import { type Dot, VersionVector } from "../causality/index.js";
import type { CatchUpBody, CatchUpPointer, CatchUpRequest, RowKey, RowSnapshot } from "../codec/index.js";
import type { Row } from "../crdt/index.js";
import { knob } from "../runtime/index.js";
import { rowStoreKey, type StoreKey } from "../storage/index.js";
import { walkLog } from "./log-walk.js";
import type { PartitionReplica } from "./partition-replica.js";
import { rowBytes } from "./row-bytes.js";

/**
 * The default size at which a page ends. It also ends after a number of pointers or rows. Building and applying a page
 * takes some milliseconds, and live requests wait that long, on the source and on the receiver.
 */
export const CATCH_UP_PAGE_BYTES = 256 * 1024;
/** A requester that is far away or cannot keep up may ask for pages that are so many times as large. */
export const PAGE_SCALE_MAX = 8;
/** A page also ends once the rows that were read and left out of it are so many times as large as a page may be. */
const LEFT_OUT_PAGES = 16;
export const PAGE_POINTERS = 256;
const PAGE_SCAN_ROWS = 256;
const POINTER_OVERHEAD_BYTES = 40;
/**
 * A page does not end inside a write of several rows unless it is this large, because the receiver would show a part of
 * that write. With one more row it has to stay below the longest frame that a link takes, 8 MiB in earlier versions.
 */
export const WRITE_BYTES_MAX = 5 * 1024 * 1024;

interface PageSize {
  readonly bytes: number;
  /** It has so many times as many pointers or rows as usual. */
  readonly scale: number;
}

/** Builds the page that a request asks for. A replica in doubt serves only replicas that are in doubt themselves. */
export function buildPage(
  replica: PartitionReplica,
  request: CatchUpRequest,
  done: (body: CatchUpBody) => void,
  isAskerInDoubt = false,
  usualBytes = CATCH_UP_PAGE_BYTES,
): void {
  const scale = Math.min(request.scale ?? 1, PAGE_SCALE_MAX);
  const size = { bytes: scale * usualBytes, scale };
  const target = request.target ?? replica.durableClock.copy();
  if (replica.doubt !== undefined && !isAskerInDoubt) return done(refused("the source is itself in doubt"));
  if (!hasAll(replica, target)) return done(refused("the source does not cover the target"));
  if (request.rows !== undefined) buildRowPage(replica, target, { after: request.rows.after, size }, done);
  else done(new LogPageBuilder(replica, target, request.position, size).build());
}

/** The rows of the log from the position of a request on, for a prefetch. Unlike `walkLog`, it draws no conclusions from a missing entry. */
export function* rowsOfLog(
  { durableClock, log, partition }: PartitionReplica,
  { position, target = durableClock }: CatchUpRequest,
): Generator<StoreKey> {
  for (const { actor, counter: last } of target.dots)
    for (let counter = position.get(actor) + 1; counter <= last; counter++) {
      const entry = log.read(actor, counter);
      if (entry === undefined) return;
      yield rowStoreKey(partition, entry.rowKey);
    }
}

/** Whether the replica has had every dot of a target. To have closed an actor is not enough, because its last dots may be lost. */
function hasAll({ durableClock, forgotten }: PartitionReplica, target: VersionVector): boolean {
  const isLost = ({ actor, counter }: Dot): boolean =>
    !target.isClosed(actor) && forgotten.mayBeLost(durableClock, actor, counter);
  return durableClock.includes(target) && !target.dots.some(isLost);
}

function refused(reason: string): CatchUpBody {
  return { kind: "refused", reason };
}

/** Ends the building of a page that cannot be built. `body` is the reply. */
class PageStop extends Error {
  readonly body: CatchUpBody;
  constructor(body: CatchUpBody) {
    super(body.kind);
    this.body = body;
  }
}

class LogPageBuilder {
  readonly #replica: PartitionReplica;
  readonly #target: VersionVector;
  readonly #start: VersionVector;
  readonly #size: PageSize;
  readonly #position: VersionVector;
  readonly #pointers: CatchUpPointer[] = [];
  readonly #rows = new Map<RowKey, RowSnapshot>();
  /** Rows that were left out, each with the pointer that will bring it. */
  readonly #leftOut = new Map<RowKey, Dot>();
  #bytes = 0;
  #leftOutBytes = 0;

  constructor(replica: PartitionReplica, target: VersionVector, position: VersionVector, size: PageSize) {
    this.#size = size;
    this.#replica = replica;
    this.#target = target;
    this.#start = position;
    this.#position = position.copy();
  }

  build(): CatchUpBody {
    if (!this.#position.includesClosed(this.#replica.floor)) return { kind: "below-floor" };
    try {
      const end = walkLog(this.#replica, this.#position, this.#target, (actor, counter, entry) => {
        if (this.#isFull()) return false;
        this.#take({ actor, counter, entry });
        return true;
      });
      // A full sync follows. After it, the log continues above the missing entries, here and at the receiver.
      if (end === "below-floor") return { kind: "below-floor" };
      return {
        kind: "log",
        target: this.#target,
        clock: this.#replica.durableClock.copy(),
        entries: this.#pointers,
        rows: [...this.#rows.values()],
        position: this.#position,
        isLast: end === "all-taken",
      };
    } catch (error) {
      if (error instanceof PageStop) return error.body;
      throw error;
    }
  }

  #isFull(): boolean {
    const isInsideWrite = (this.#pointers.at(-1)?.entry.following ?? 0) > 0;
    // In a larger page, the write may begin that much later.
    const { bytes, scale } = this.#size;
    if (isInsideWrite) return this.#bytes >= WRITE_BYTES_MAX + bytes - bytes / scale;
    return (
      this.#bytes >= bytes ||
      this.#leftOutBytes >= LEFT_OUT_PAGES * bytes ||
      this.#pointers.length >= scale * knob("catch-up-page-pointers", PAGE_POINTERS)
    );
  }

  #take(pointer: CatchUpPointer): void {
    const { rowKey } = pointer.entry;
    this.#pointers.push(pointer);
    this.#bytes += POINTER_OVERHEAD_BYTES + rowKey.length;
    if (this.#rows.has(rowKey) || isBefore(pointer, this.#leftOut.get(rowKey))) return;
    const row = this.#replica.rows.readDurable(rowKey);
    if (row.damagedAt !== undefined) throw new PageStop(refused("a row of the source is damaged"));
    const last = this.#lastOf(row);
    if (last !== undefined && isBefore(pointer, last)) {
      this.#leftOut.set(rowKey, last);
      this.#leftOutBytes += rowBytes(row);
    } else {
      this.#rows.set(rowKey, { rowKey, live: row.live, ahead: row.ahead });
      this.#bytes += rowBytes(row);
    }
  }

  /** The last live dot of the row that has a pointer in this session. */
  #lastOf({ live }: Row): Dot | undefined {
    let last: Dot | undefined;
    for (const dot of live) {
      const isInSession =
        dot.counter > this.#start.get(dot.actor) && dot.counter <= this.#target.counterOf(dot.actor);
      if (isInSession && (last === undefined || isBefore(last, dot))) last = dot;
    }
    return last;
  }
}

/** In the order of the log. Nothing is before a dot that there is not. */
function isBefore(a: Dot, b: Dot | undefined): boolean {
  return b !== undefined && (a.actor < b.actor || (a.actor === b.actor && a.counter < b.counter));
}

function buildRowPage(
  replica: PartitionReplica,
  target: VersionVector,
  { after, size }: { readonly after: RowKey | undefined; readonly size: PageSize },
  done: (body: CatchUpBody) => void,
): void {
  const limit = replica.listing.limit(size.scale * knob("catch-up-page-rows", PAGE_SCAN_ROWS), size.bytes);
  replica.rows.scan(after, limit, "durable", (error, rowKeys) => {
    if (error !== undefined) return done(refused(`the source cannot scan its rows: ${error.message}`));
    // Under the clock of a dropped copy, the receiver would take its cleared rows for removed ones.
    if (!replica.isHeld) return done(refused("the partition has left the source"));
    const rows: RowSnapshot[] = [];
    let bytes = 0;
    for (const rowKey of rowKeys) {
      if (bytes >= size.bytes) break;
      const row = replica.rows.readDurable(rowKey);
      if (row.damagedAt !== undefined) return done(refused("a row of the source is damaged"));
      rows.push({ rowKey, live: row.live, ahead: row.ahead });
      bytes += rowBytes(row) + rowKey.length;
    }
    replica.listing.notePage(rows.length, bytes);
    const isLast = rows.length === rowKeys.length && rowKeys.length < limit;
    done({
      kind: "rows",
      target,
      clock: replica.durableClock.copy(),
      // A floor that this replica has just adopted may lie above its durable clock. The receiver would skip removals that no page has shown.
      floor: replica.floor.meet(replica.durableClock),
      rows,
      upTo: isLast ? undefined : rows.at(-1)?.rowKey,
    });
  });
}

/** The position from which the log is read after a full sync of the rows. The source has no older log entries. */
export function aboveFloor(position: VersionVector, floor: VersionVector): VersionVector {
  const start = new VersionVector();
  start.join(position);
  start.join(floor);
  return start;
}
