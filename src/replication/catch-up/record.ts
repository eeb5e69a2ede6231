/**
 * The stored record of a catch-up session, written in the same batch as the rows and pointers of each page. After a
 * restart the session continues after the last page on disk instead of from the beginning (riak_core#994).
 */
import { VersionVector } from "../../causality/index.js";
import {
  checkedRowKey,
  openRecord,
  type RowKey,
  readVector,
  sealRecord,
  writeVector,
} from "../../codec/index.js";
import { metaKey, type StoreKey } from "../../storage/index.js";

export interface CatchUpRecord {
  /** Our clock when it began: without all of that the rest is worth nothing. */
  readonly begin: VersionVector;
  readonly target: VersionVector;
  readonly position: VersionVector;
  /** The full sync of the rows, while it is under way. */
  readonly rows: { readonly after: RowKey | undefined } | undefined;
  /** Where the source's log began, once a full sync was needed. */
  readonly floor: VersionVector | undefined;
  /** Rows that pointers came without, since they come with a later dot; undefined: nobody knows which. */
  readonly leftOut: ReadonlySet<RowKey> | undefined;
  /** It is a copy, which has no position to go on from. See `PartitionCopy`. */
  readonly isCopy: boolean;
  /** How many copies have begun since one got further, up to two. Left out: one. See `CopyAttempts`. */
  readonly tries?: number;
}

const HAS_ROWS = 0x01;
const HAS_ROWS_AFTER = 0x02;
const HAS_FLOOR = 0x04;
const HAS_LEFT_OUT = 0x08;
const IS_COPY = 0x10;
/** Earlier versions pass over these two flags. */
const IS_SECOND_TRY = 0x20;
const HAS_GOT_FURTHER = 0x40;
/** A row key has a byte for its length, and at least one more. */
const ROW_KEY_BYTES_MIN = 2;

export function catchUpKey(partition: number): StoreKey {
  return metaKey(`catch-up/${partition}`);
}

export function sealCatchUp(partition: number, record: CatchUpRecord): Buffer {
  return sealRecord(catchUpKey(partition), (writer) => {
    const { begin, floor, isCopy, leftOut, position, rows, target, tries = 1 } = record;
    writer.uint8(
      (rows === undefined ? 0 : HAS_ROWS) |
        (rows?.after === undefined ? 0 : HAS_ROWS_AFTER) |
        (floor === undefined ? 0 : HAS_FLOOR) |
        (leftOut === undefined ? 0 : HAS_LEFT_OUT) |
        (isCopy ? IS_COPY : 0) |
        (tries > 1 ? IS_SECOND_TRY : 0) |
        (tries === 0 ? HAS_GOT_FURTHER : 0),
    );
    for (const vector of [begin, target, position, floor ?? NOTHING]) writeVector(writer, vector);
    if (rows?.after !== undefined) writer.latin1(rows.after);
    writer.varint(leftOut?.size ?? 0);
    for (const rowKey of leftOut ?? []) writer.latin1(rowKey);
  });
}

/** The record while a copy is under way. It tells the next start that the copy did not end. */
export function sealCopy(partition: number, tries = 1): Buffer {
  return sealCatchUp(partition, {
    begin: NOTHING,
    target: NOTHING,
    position: NOTHING,
    rows: undefined,
    floor: undefined,
    leftOut: undefined,
    isCopy: true,
    tries,
  });
}

/** Throws `RecordDamagedError`. */
export function openCatchUp(partition: number, bytes: Buffer): CatchUpRecord {
  return openRecord(catchUpKey(partition), bytes, (reader) => {
    const flags = reader.uint8();
    const [begin, target, position] = [readVector(reader), readVector(reader), readVector(reader)];
    const floor = readVector(reader);
    const after = (flags & HAS_ROWS_AFTER) === 0 ? undefined : checkedRowKey(reader.latin1());
    const leftOut = Array.from({ length: reader.count(ROW_KEY_BYTES_MIN) }, () =>
      checkedRowKey(reader.latin1()),
    );
    return {
      begin,
      target,
      position,
      rows: (flags & HAS_ROWS) === 0 ? undefined : { after },
      floor: (flags & HAS_FLOOR) === 0 ? undefined : floor,
      leftOut: (flags & HAS_LEFT_OUT) === 0 ? undefined : new Set(leftOut),
      isCopy: (flags & IS_COPY) !== 0,
      tries: triesOf(flags),
    };
  });
}

function triesOf(flags: number): number {
  if ((flags & HAS_GOT_FURTHER) !== 0) return 0;
  return (flags & IS_SECOND_TRY) === 0 ? 1 : 2;
}

const NOTHING = new VersionVector();
