/** Encodes version vectors, contexts, dots and rows, for records on disk and for frames between nodes. */
import {
  type Actor,
  actorIncarnation,
  actorMember,
  actorOf,
  Context,
  type Dot,
  type Hlc,
  VersionVector,
} from "../causality/index.js";
import { compareDots, type LiveDot, type Payload, type ValueEncoding } from "../crdt/index.js";
import { type ByteReader, type ByteWriter, CodecError } from "./bytes.js";

/** actor 8, counter 1 or more */
const DOT_BYTES_MIN = 9;
/** member 1 or more, incarnation 1 or more */
const CLOSED_BYTES_MIN = 2;
/** dot, flags 1, stamp 8, length 1 */
const LIVE_DOT_BYTES_MIN = DOT_BYTES_MIN + 10;

const FLAG_TOMBSTONE = 0x01;
const FLAG_EXPIRES = 0x02;
const FLAG_IN_PLACE = 0x04;
const FLAG_STAMP_KNOWN = 0x08;
const ENCODING_SHIFT = 4;

export function writeVector(writer: ByteWriter, vector: VersionVector): void {
  writer.varint(vector.length);
  for (let at = 0; at < vector.length; at++) {
    writer.actor(vector.actorAt(at));
    writer.varint(vector.counterAt(at));
  }
  writeClosed(writer, vector);
}

export function writeClosed(writer: ByteWriter, vector: VersionVector): void {
  writer.varint(vector.lastClosed.length);
  for (const last of vector.lastClosed) {
    writer.member(actorMember(last));
    writer.incarnation(actorIncarnation(last));
  }
}

export function readVector(reader: ByteReader): VersionVector {
  const vector = new VersionVector();
  for (let left = reader.count(DOT_BYTES_MIN); left > 0; left--) {
    const dot = readDot(reader);
    vector.raise(dot.actor, dot.counter);
  }
  readClosed(reader, vector);
  return vector;
}

/** Reads closed members into a vector whose dots were already read. */
export function readClosed(reader: ByteReader, vector: VersionVector): void {
  const count = reader.count(CLOSED_BYTES_MIN);
  if (count === 0) return;
  const closed = [readClosedActor(reader)];
  while (closed.length < count) closed.push(readClosedActor(reader));
  vector.closeAll(closed);
}

function readClosedActor(reader: ByteReader): Actor {
  const member = reader.member();
  const incarnation = reader.incarnation();
  if (incarnation === 0) throw new CodecError(`member ${member} is closed up to no incarnation`);
  return actorOf(member, incarnation);
}

export function writeDot(writer: ByteWriter, dot: Dot): void {
  writer.actor(dot.actor);
  writer.varint(dot.counter);
}

export function readDot(reader: ByteReader): Dot {
  const actor = reader.actor();
  const counter = reader.varint();
  if (counter === 0) throw new CodecError("a dot's counter is at least 1");
  return { actor, counter };
}

export function writeDots(writer: ByteWriter, dots: readonly Dot[]): void {
  writer.varint(dots.length);
  for (const dot of dots) writeDot(writer, dot);
}

/** Most lists have one dot. A list that begins with it takes less memory than one that it is added to. */
export function readDots(reader: ByteReader): Dot[] {
  const count = reader.count(DOT_BYTES_MIN);
  if (count === 0) return [];
  const dots = [readDot(reader)];
  while (dots.length < count) dots.push(readDot(reader));
  return dots;
}

export function writeContext(writer: ByteWriter, context: Context): void {
  writeVector(writer, context.vector);
  writeDots(writer, context.dots);
}

export function readContext(reader: ByteReader): Context {
  const context = new Context(readVector(reader));
  for (const dot of readDots(reader)) context.add(dot.actor, dot.counter);
  return context;
}

/** @param known a stamp that was written before; if it is the payload's, it is not written again */
export function writePayload(writer: ByteWriter, payload: Payload, known?: Hlc): void {
  const isStampKnown = payload.hlc === known;
  const flags =
    (payload.isTombstone ? FLAG_TOMBSTONE : 0) |
    (payload.expiresAtMs > 0 ? FLAG_EXPIRES : 0) |
    (payload.inPlaceOf === undefined ? 0 : FLAG_IN_PLACE) |
    (isStampKnown ? FLAG_STAMP_KNOWN : 0) |
    (payload.encoding << ENCODING_SHIFT);
  writer.uint8(flags);
  if (!isStampKnown) writer.hlc(payload.hlc);
  if (payload.expiresAtMs > 0) writer.varint(payload.expiresAtMs);
  if (payload.inPlaceOf !== undefined) writeDot(writer, payload.inPlaceOf);
  writer.bytes(payload.data);
}

/**
 * The payload's data is a view into the buffer of the reader. Copy it to keep it for longer than the buffer.
 * @param known the stamp that was written before the payload
 */
export function readPayload(reader: ByteReader, known?: Hlc): Payload {
  const flags = reader.uint8();
  const hlc = (flags & FLAG_STAMP_KNOWN) === 0 ? reader.hlc() : known;
  if (hlc === undefined) throw new CodecError("a value has no stamp");
  const expiresAtMs = (flags & FLAG_EXPIRES) === 0 ? 0 : reader.varint();
  const inPlaceOf = (flags & FLAG_IN_PLACE) === 0 ? undefined : readDot(reader);
  const encoding = readEncoding(flags >> ENCODING_SHIFT);
  const payload = {
    hlc,
    isTombstone: (flags & FLAG_TOMBSTONE) !== 0,
    encoding,
    expiresAtMs,
    data: reader.bytes(),
  };
  return inPlaceOf === undefined ? payload : { ...payload, inPlaceOf };
}

function readEncoding(value: number): ValueEncoding {
  if (value === 0 || value === 1 || value === 2 || value === 3) return value;
  throw new CodecError(`value encoding ${value} is unknown`);
}

export function writeLive(writer: ByteWriter, live: readonly LiveDot[]): void {
  writer.varint(live.length);
  for (const dot of live) {
    writeDot(writer, dot);
    writePayload(writer, dot.payload);
  }
}

/** Refuses dots that are out of order or duplicate, because the join relies on their order. */
export function readLive(reader: ByteReader): LiveDot[] {
  const count = reader.count(LIVE_DOT_BYTES_MIN);
  if (count === 0) return [];
  let last = readLiveDot(reader);
  const live = [last];
  while (live.length < count) {
    const dot = readLiveDot(reader);
    if (compareDots(last, dot) >= 0) throw new CodecError("live dots are out of order");
    live.push(dot);
    last = dot;
  }
  return live;
}

function readLiveDot(reader: ByteReader): LiveDot {
  const { actor, counter } = readDot(reader);
  return { actor, counter, payload: readPayload(reader) };
}
