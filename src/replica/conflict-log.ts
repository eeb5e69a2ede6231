/**
 * The conflict log of a node: the writes that last-write-wins discarded here, in the buckets that ask for it. Operators
 * read it, and no decision depends on it. Each node keeps the conflicts that its own replicas met; no digest, sketch or
 * peer sees them. A record is written in the same batch as its row. So a conflict is recorded when it is decided, and
 * once, because the row's context covers the joined dot from then on.
 *
 * Records are numbered in order. One small record, the head, holds the range of numbers and the total size. So a start
 * loads nothing, memory holds nothing, and the oldest record is found at once. If the head is lost, a new log begins and
 * overwrites what is left.
 */
import type { VersionVector } from "../causality/index.js";
import {
  type ConflictRecord,
  type ConflictSide,
  type Delta,
  decodeRowKey,
  leafOf,
  openRecord,
  RecordDamagedError,
  type RowKey,
  readConflict,
  rowKeyType,
  sealRecord,
  writeConflict,
} from "../codec/index.js";
import {
  type Conflict,
  changeState,
  conflictsOf,
  DataType,
  type LiveDot,
  type Row,
  type RowState,
} from "../crdt/index.js";
import type { Clock } from "../runtime/index.js";
import { conflictKey, type GroupCommit, metaKey } from "../storage/index.js";

/** Longer values are cut to this size. The record has the full size. */
export const CONFLICT_VALUE_BYTES_MAX = 16 * 1024;
/** The most old records that one new record removes, so that no turn takes long after the limits were lowered. */
const DROPS_PER_NOTE = 64;

const HEAD_KEY = metaKey("conflicts");

export interface ConflictLogSettings {
  /** The buckets whose conflicts are logged. */
  readonly buckets: ReadonlySet<string>;
  readonly recordsMax: number;
  /** The total size of the stored records. */
  readonly bytesMax: number;
}

/** What a log goes by. Its buckets may change while the node runs. */
interface LogLimits extends Omit<ConflictLogSettings, "buckets"> {
  readonly buckets: Pick<ReadonlySet<string>, "has" | "size">;
}

interface ConflictCounters {
  add(name: "conflicts_noted" | "conflicts_dropped"): void;
}

/** The stored range of record numbers, `[first, next)`, and their total size. */
interface Head {
  readonly first: number;
  readonly next: number;
  readonly bytes: number;
}

const EMPTY_HEAD: Head = { first: 0, next: 0, bytes: 0 };

export class ConflictLog {
  readonly #commit: GroupCommit;
  readonly #settings: LogLimits;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #counters: ConflictCounters;

  constructor(
    commit: GroupCommit,
    settings: LogLimits,
    clock: Pick<Clock, "wallMs">,
    counters: ConflictCounters,
  ) {
    this.#commit = commit;
    this.#settings = settings;
    this.#clock = clock;
    this.#counters = counters;
  }

  /** Whether any bucket has a conflict log. */
  get isEnabled(): boolean {
    return this.#settings.buckets.size > 0;
  }

  /**
   * Records what joining a row with another state will discard, in the batch of this turn. It does nothing for rows
   * whose bucket has no conflict log. Throws `StoreError`.
   */
  noteJoin(rowKey: RowKey, row: Row, clock: VersionVector, theirs: RowState): void {
    if (!this.isEnabled) return;
    const conflicts = conflictsOf(rowKeyType(rowKey), row, clock, theirs);
    if (conflicts.length === 0 || !this.#isLogged(rowKey)) return;
    for (const conflict of conflicts) this.#note(rowKey, conflict);
  }

  /** Like `noteJoin`, for the change that a delta makes to its row. */
  noteDelta(row: Row, clock: VersionVector, delta: Delta): void {
    if (this.isEnabled) this.noteJoin(delta.rowKey, row, clock, delta.announced?.state ?? changeState(delta));
  }

  /** The numbers of the durable records, or of those below `below`. If there are none, `last` is less than `first`. */
  numbersBelow(below: number | undefined): { readonly first: number; readonly last: number } {
    const { first, next } = openHead(this.#commit.readDurable(HEAD_KEY));
    return { first, last: Math.min(below ?? next, next) - 1 };
  }

  /** Reads a durable record. Undefined if there is none or if it cannot be decoded. Throws `StoreError`. */
  read(number: number): ConflictRecord | undefined {
    const key = conflictKey(number);
    const record = this.#commit.readDurable(key);
    return record && unlessDamaged(() => openRecord(key, record, readConflict));
  }

  #note(rowKey: RowKey, { kept, discarded }: Conflict): void {
    const head = openHead(this.#commit.readPending(HEAD_KEY));
    const key = conflictKey(head.next);
    const record = sealRecord(key, (writer) =>
      writeConflict(writer, {
        rowKey,
        notedAtMs: this.#clock.wallMs(),
        kept: sideOf(kept),
        discarded: sideOf(discarded),
      }),
    );
    this.#commit.write(key, record);
    this.#counters.add("conflicts_noted");
    const bytes = head.bytes + key.length + record.length;
    this.#saveHead(this.#trimmed({ first: head.first, next: head.next + 1, bytes }));
  }

  /** Whether the row is a register, or a register inside a map, in a bucket that has a conflict log. */
  #isLogged(rowKey: RowKey): boolean {
    const { type, bucket, element } = decodeRowKey(rowKey);
    if (!this.#settings.buckets.has(bucket)) return false;
    return type === DataType.register || leafOf(element).type === DataType.register;
  }

  /** Removes the oldest records while there are too many, but never the newest one. */
  #trimmed({ first, next, bytes }: Head): Head {
    const { recordsMax, bytesMax } = this.#settings;
    let [oldest, left] = [first, bytes];
    for (let dropped = 0; dropped < DROPS_PER_NOTE && oldest < next - 1; dropped++) {
      if (next - oldest <= recordsMax && left <= bytesMax) break;
      const key = conflictKey(oldest);
      left -= key.length + (this.#commit.readPending(key)?.length ?? 0);
      this.#commit.write(key, undefined);
      this.#counters.add("conflicts_dropped");
      oldest++;
    }
    return { first: oldest, next, bytes: Math.max(0, left) };
  }

  #saveHead(head: Head): void {
    const record = sealRecord(HEAD_KEY, (writer) => {
      writer.varint(head.first);
      writer.varint(head.next);
      writer.varint(head.bytes);
    });
    this.#commit.write(HEAD_KEY, record);
  }
}

function sideOf({ actor, counter, payload }: LiveDot): ConflictSide {
  const { hlc, isTombstone, encoding, data } = payload;
  return {
    dot: { actor, counter },
    hlc,
    isDelete: isTombstone,
    encoding,
    sizeBytes: data.length,
    data: data.subarray(0, CONFLICT_VALUE_BYTES_MAX),
  };
}

function openHead(record: Buffer | undefined): Head {
  if (record === undefined) return EMPTY_HEAD;
  return (
    unlessDamaged(() =>
      openRecord(HEAD_KEY, record, (reader) => ({
        first: reader.varint(),
        next: reader.varint(),
        bytes: reader.varint(),
      })),
    ) ?? EMPTY_HEAD
  );
}

function unlessDamaged<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RecordDamagedError) return undefined;
    throw error;
  }
}
