/**
 * The dot log as it is on the disk. What a batch adds to the logs of all partitions is one record of the journal. Later the
 * entries of each partition are written again as a chunk. A head beside it says what is in there.
 */
import type { Actor, Dot } from "../causality/index.js";
import type { ByteReader, ByteWriter } from "./bytes.js";
import type { LogEntry } from "./record.js";
import { checkedRowKey } from "./row-key.js";

/** An entry of a partition's log, with the dot that it is about. */
export interface LoggedDot extends Dot {
  readonly partition: number;
  readonly entry: LogEntry;
}

/** Counters of one actor that a chunk has, without a gap. */
export interface LogRun {
  readonly actor: Actor;
  readonly first: number;
  readonly last: number;
}

/** What is in a chunk. */
export interface ChunkHead {
  readonly runs: readonly LogRun[];
  /** A fingerprint of each request id in the chunk, unless no retry can come any more. See `fingerprintOf`. */
  readonly ids: readonly number[];
}

const REQUEST_ID = 0x01;
/** The actor is that of the entry before. */
const SAME_ACTOR = 0x02;
const IN_PART = 0x04;
const REQUEST_ID_BYTES = 16;
/** Flags, partition, counter, stamp, following and the length of the row key. */
const ENTRY_BYTES_MIN = 13;
const RUN_BYTES_MIN = 10;
const FINGERPRINT_BYTES = 4;

export function writeLoggedDots(writer: ByteWriter, dots: readonly LoggedDot[]): void {
  writer.varint(dots.length);
  let before: Actor | undefined;
  for (const { actor, counter, entry, partition } of dots) {
    const { requestId } = entry;
    writer.uint8(
      (requestId === undefined ? 0 : REQUEST_ID) |
        (actor === before ? SAME_ACTOR : 0) |
        (entry.isLostInPart === true ? IN_PART : 0),
    );
    writer.varint(partition);
    if (actor !== before) writer.actor(actor);
    before = actor;
    writer.varint(counter);
    writer.hlc(entry.hlc);
    if (requestId !== undefined) writer.hex(requestId);
    writer.varint(entry.following);
    writer.latin1(entry.rowKey);
  }
}

export function readLoggedDots(reader: ByteReader): LoggedDot[] {
  const dots: LoggedDot[] = [];
  let actor = 0 as Actor;
  for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
    const flags = reader.uint8();
    const partition = reader.varint();
    if ((flags & SAME_ACTOR) === 0) actor = reader.actor();
    const counter = reader.varint();
    const hlc = reader.hlc();
    const requestId = (flags & REQUEST_ID) === 0 ? undefined : reader.hex(REQUEST_ID_BYTES);
    const following = reader.varint();
    const rowKey = checkedRowKey(reader.latin1());
    const isLostInPart = (flags & IN_PART) !== 0;
    dots.push({ partition, actor, counter, entry: { rowKey, requestId, following, hlc, isLostInPart } });
  }
  return dots;
}

export function writeChunkHead(writer: ByteWriter, { ids, runs }: ChunkHead): void {
  writer.varint(runs.length);
  for (const { actor, first, last } of runs) {
    writer.actor(actor);
    writer.varint(first);
    writer.varint(last - first);
  }
  writer.varint(ids.length);
  for (const id of ids) writer.uint32(id);
}

export function readChunkHead(reader: ByteReader): ChunkHead {
  const runs: LogRun[] = [];
  for (let left = reader.count(RUN_BYTES_MIN); left > 0; left--) {
    const actor = reader.actor();
    const first = reader.varint();
    runs.push({ actor, first, last: first + reader.varint() });
  }
  const ids: number[] = [];
  for (let left = reader.count(FINGERPRINT_BYTES); left > 0; left--) ids.push(reader.uint32());
  return exactHead(runs, ids);
}

/** @param dots by actor and counter */
export function headOf(dots: readonly LoggedDot[]): ChunkHead {
  const runs: { readonly actor: Actor; readonly first: number; last: number }[] = [];
  const ids: number[] = [];
  for (const { actor, counter, entry } of dots) {
    const run = runs.at(-1);
    if (run?.actor === actor && run.last === counter - 1) run.last = counter;
    else runs.push({ actor, first: counter, last: counter });
    if (entry.requestId !== undefined) ids.push(fingerprintOf(entry.requestId));
  }
  return exactHead(runs, ids);
}

/** Copies the runs, which stay in memory as long as their chunk. `push` leaves room for 17 items in an array, and a copy leaves none. */
function exactHead(runs: readonly LogRun[], ids: readonly number[]): ChunkHead {
  return { runs: runs.slice(), ids };
}

/** 32 bits that two request ids hardly ever share, whoever draws them. */
export function fingerprintOf(requestId: string): number {
  let hash = 0;
  for (let at = 0; at < requestId.length; at++) hash = Math.imul(hash ^ requestId.charCodeAt(at), 0x01000193);
  return (hash ^ (hash >>> 15)) >>> 0;
}
