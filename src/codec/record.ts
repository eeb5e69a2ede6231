/**
 * Records on disk. A record is a version byte, a body, and a CRC-32C of 4 bytes over the store key, the version and the
 * body. LevelDB verifies nothing in the way that the Node binding opens it, so a flipped bit would otherwise be returned
 * as data (rule 12).
 */
import type { Actor, Hlc, VersionVector } from "../causality/index.js";
import { ABSENT_ROW, type Row } from "../crdt/index.js";
import { ByteReader, type ByteWriter, CodecError, written } from "./bytes.js";
import { readContext, readLive, readVector, writeContext, writeLive, writeVector } from "./causal.js";
import { keyedChecksum } from "./checksum.js";
import { checkedRowKey, type RowKey } from "./row-key.js";

const RECORD_VERSION = 1;
const CRC_BYTES = 4;

/** The record fails its checksum, or it passes and cannot be decoded. */
export class RecordDamagedError extends CodecError {}

/** Makes the record of a store key. The key is a string of code units below 256. @param valueBytes see `written` */
export function sealRecord(key: string, writeBody: (writer: ByteWriter) => void, valueBytes = 0): Buffer {
  const record = written((writer) => {
    writer.uint8(RECORD_VERSION);
    writeBody(writer);
    writer.uint32(0);
  }, valueBytes);
  const end = record.length - CRC_BYTES;
  record.writeUInt32BE(keyedChecksum(key, record, end), end);
  return record;
}

/** Checks the record of a store key without decoding it. Throws `RecordDamagedError`. */
function checkRecord(key: string, record: Buffer): void {
  const end = record.length - CRC_BYTES;
  if (end < 1) throw new RecordDamagedError(`a record of ${record.length} bytes is too short`);
  if (keyedChecksum(key, record, end) !== record.readUInt32BE(end))
    throw new RecordDamagedError("a record fails its checksum");
}

/** Checks and decodes the record of a store key. Throws `RecordDamagedError`. */
export function openRecord<T>(key: string, record: Buffer, readBody: (reader: ByteReader) => T): T {
  checkRecord(key, record);
  const end = record.length - CRC_BYTES;
  const version = record.readUInt8(0);
  if (version !== RECORD_VERSION) throw new RecordDamagedError(`record version ${version} is unknown`);
  try {
    const reader = new ByteReader(record, 1, end);
    const body = readBody(reader);
    reader.end();
    return body;
  } catch (error) {
    if (error instanceof RecordDamagedError || !(error instanceof CodecError)) throw error;
    throw new RecordDamagedError(`a record passes its checksum and is malformed: ${error.message}`);
  }
}

/** Like `openRecord`, but undefined if the record is damaged. */
export function openUnlessDamaged<T>(
  key: string,
  record: Buffer,
  readBody: (reader: ByteReader) => T,
): T | undefined {
  try {
    return openRecord(key, record, readBody);
  } catch (error) {
    if (error instanceof RecordDamagedError) return undefined;
    throw error;
  }
}

const ROW_DAMAGED = 0x01;

export function writeRow(writer: ByteWriter, row: Row): void {
  writer.uint8(row.damagedAt === undefined ? 0 : ROW_DAMAGED);
  writeLive(writer, row.live);
  writeContext(writer, row.ahead);
  if (row.damagedAt !== undefined) writeVector(writer, row.damagedAt);
}

/** An empty context has no dots in its vector, no closed members and no single dots. */
const EMPTY_CONTEXT_BYTES = 3;

export function readRow(reader: ByteReader): Row {
  const flags = reader.uint8();
  const live = readLive(reader);
  // Almost every row has nothing ahead. This shortcut matters, because every read decodes a row.
  const ahead = reader.skipZeros(EMPTY_CONTEXT_BYTES) ? ABSENT_ROW.ahead : readContext(reader);
  return {
    live,
    ahead,
    damagedAt: (flags & ROW_DAMAGED) === 0 ? undefined : readVector(reader),
  };
}

/** The log entry of a dot. It names the row that the dot changed. */
export interface LogEntry {
  readonly rowKey: RowKey;
  /** 32 hexadecimal digits. Undefined if the client sent no request id. */
  readonly requestId: string | undefined;
  /** How many more dots of the same write follow directly. */
  readonly following: number;
  readonly hlc: Hlc;
  /**
   * Other rows of the same request are lost, so nobody can tell whether it was applied. The request id then stays on this node.
   */
  readonly isLostInPart?: boolean | undefined;
}

const LOG_REQUEST_ID = 0x01;
const REQUEST_ID_BYTES = 16;

/** The bytes of an entry between nodes, and in data folders of format 1. For those of format 2, see `log-codec.ts`. */
export function writeLogEntry(writer: ByteWriter, entry: LogEntry): void {
  const requestId = entry.isLostInPart === true ? undefined : entry.requestId;
  writer.uint8(requestId === undefined ? 0 : LOG_REQUEST_ID);
  writer.hlc(entry.hlc);
  if (requestId !== undefined) writer.hex(requestId);
  writer.varint(entry.following);
  writer.latin1(entry.rowKey);
}

export function readLogEntry(reader: ByteReader): LogEntry {
  const flags = reader.uint8();
  const hlc = reader.hlc();
  const requestId = (flags & LOG_REQUEST_ID) === 0 ? undefined : reader.hex(REQUEST_ID_BYTES);
  const following = reader.varint();
  const rowKey = checkedRowKey(reader.latin1());
  return { rowKey, requestId, following, hlc };
}

/** What a node stores for each partition besides its rows and its log. */
export interface PartitionRecord {
  readonly clock: VersionVector;
  /** The log was trimmed up to here. A peer that needs older entries gets a full sync (rule 7). */
  readonly floor: VersionVector;
  /** Undefined if the replica has no doubt. */
  readonly doubt: Doubt | undefined;
}

/**
 * A replica is in doubt if it may lack writes that it acknowledged: it is new, its disk was wiped, or its data went
 * back in time. The doubt ends when it has caught up from its peers; see `PartitionReplica`.
 */
export interface Doubt {
  readonly cause: "empty" | "regressed";
  /** Members that the replica has caught up from, or that are known to hold nothing themselves. */
  readonly settled: readonly number[];
  /** At least one of them had data and was not in doubt itself. */
  readonly hasCaughtUp: boolean;
}

export function writePartition(writer: ByteWriter, record: PartitionRecord): void {
  writeVector(writer, record.clock);
  writeVector(writer, record.floor);
  const doubt = record.doubt;
  writer.uint8(doubt === undefined ? 0 : doubt.cause === "empty" ? 1 : 2);
  if (doubt === undefined) return;
  writer.uint8(doubt.hasCaughtUp ? 1 : 0);
  writer.varint(doubt.settled.length);
  for (const member of doubt.settled) writer.member(member);
}

export function readPartition(reader: ByteReader): PartitionRecord {
  const clock = readVector(reader);
  const floor = readVector(reader);
  const cause = reader.uint8();
  if (cause === 0) return { clock, floor, doubt: undefined };
  if (cause > 2) throw new CodecError(`doubt ${cause} is unknown`);
  const hasCaughtUp = reader.uint8() === 1;
  const settled: number[] = [];
  for (let left = reader.count(1); left > 0; left--) settled.push(reader.member());
  return { clock, floor, doubt: { cause: cause === 1 ? "empty" : "regressed", settled, hasCaughtUp } };
}

/** What a request id led to: the last of the dots that the write made. A replica that has this dot has all of them. */
export interface RequestRecord {
  readonly actor: Actor;
  readonly counter: number;
  readonly hlc: Hlc;
}

export function writeRequestRecord(writer: ByteWriter, { actor, counter, hlc }: RequestRecord): void {
  writer.actor(actor);
  writer.varint(counter);
  writer.hlc(hlc);
}

export function readRequestRecord(reader: ByteReader): RequestRecord {
  return { actor: reader.actor(), counter: reader.varint(), hlc: reader.hlc() };
}
