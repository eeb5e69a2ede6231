/** Records as an earlier run of a node has left them in its store. */
import { type Actor, actorOf, Context, VersionVector } from "../../../src/causality/index.js";
import {
  headOf,
  type LoggedDot,
  type PartitionRecord,
  sealRecord,
  writeChunkHead,
  writeLogEntry,
  writeLoggedDots,
  writePartition,
  writeRow,
} from "../../../src/codec/index.js";
import type { Row } from "../../../src/crdt/index.js";
import {
  chunkHeadKey,
  chunkKey,
  journalKey,
  logKey,
  partitionKey,
  rowStoreKey,
  type StoreKey,
} from "../../../src/storage/index.js";
import { ReplicaFixture, rowKeyOf } from "../replica/replica-fixture.js";

export type StoredRecord = readonly [key: StoreKey, value: Buffer];

export const WRITER = actorOf(2, 9);

/** A clock that has the first dot of each of these actors. */
export function clockOf(...actors: readonly Actor[]): VersionVector {
  return VersionVector.from(actors.map((actor) => [actor, 1]));
}

/** Unless it is changed, that of a replica which has heard of nothing and is in no doubt. */
export function partitionRecord(partition: number, changed: Partial<PartitionRecord> = {}): StoredRecord {
  const key = partitionKey(partition);
  const record = { clock: clockOf(), floor: clockOf(), doubt: undefined, ...changed };
  return [key, sealRecord(key, (writer) => writePartition(writer, record))];
}

/** A row with one live dot that the clock of its partition covers. */
export function liveRow(): Row {
  const f = new ReplicaFixture();
  f.put(rowKeyOf("k"));
  return { live: f.live(rowKeyOf("k")), ahead: Context.ofDots([]), damagedAt: undefined };
}

export function rowRecord(partition: number, name: string, row: Row): StoredRecord {
  const key = rowStoreKey(partition, rowKeyOf(name));
  return [key, sealRecord(key, (writer) => writeRow(writer, row))];
}

export function loggedDot(partition: number, counter: number): LoggedDot {
  const entry = { rowKey: rowKeyOf(`k${counter}`), requestId: undefined, following: 0, hlc: 5n };
  return { partition, actor: WRITER, counter, entry: { ...entry, isLostInPart: false } };
}

/** A log entry as format 1 has it. */
export function formerLogRecord(partition: number, counter: number): StoredRecord {
  const key = logKey(partition, WRITER, counter);
  return [key, sealRecord(key, (writer) => writeLogEntry(writer, loggedDot(partition, counter).entry))];
}

export function journalRecord(number: number, ...dots: readonly LoggedDot[]): StoredRecord {
  const key = journalKey(number);
  return [key, sealRecord(key, (writer) => writeLoggedDots(writer, dots))];
}

/** The head of a chunk with one dot, and the chunk. */
export function chunkRecords(
  partition: number,
  number: number,
  counter: number,
): [StoredRecord, StoredRecord] {
  const [headKey, key] = [chunkHeadKey(partition, number), chunkKey(partition, number)];
  const dots = [loggedDot(partition, counter)];
  return [
    [headKey, sealRecord(headKey, (writer) => writeChunkHead(writer, headOf(dots)))],
    [key, sealRecord(key, (writer) => writeLoggedDots(writer, dots))],
  ];
}
