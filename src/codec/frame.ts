/**
 * Frames between nodes: a version byte, followed by messages, each with a type byte, a length and a body. Decoding is
 * strict. An unknown type, a body of the wrong length or trailing bytes throw `CodecError`, and the link is closed.
 */
import type { Hlc } from "../causality/index.js";
import { readAudit, writeAudit } from "./audit-codec.js";
import { ByteReader, ByteWriter, CodecError, written } from "./bytes.js";
import { readPage, readPageRequest, writePage, writePageRequest } from "./catch-up-codec.js";
import {
  readChangesReply,
  readChangesRequest,
  writeChangesReply,
  writeChangesRequest,
} from "./changes-codec.js";
import {
  readClock,
  readIncarnations,
  readView,
  writeClock,
  writeIncarnations,
  writeView,
} from "./clock-codec.js";
import { readDelta, writeDelta } from "./delta-codec.js";
import type { AckEntry, Message, RepairOutcome } from "./messages.js";
import { readRangeReply, readRangeRequest, writeRangeReply, writeRangeRequest } from "./range-codec.js";
import {
  readCompareRequest,
  readLookupReply,
  readReadReply,
  readReadRequest,
  readRepairRequest,
  writeCompareRequest,
  writeLookupReply,
  writeReadReply,
  writeReadRequest,
  writeRepairRequest,
} from "./read-codec.js";

/** A link's Hello carries this number. Both sides must have the same one. */
export const PROTOCOL_VERSION = 5;

/**
 * What this build can do beyond the first build with its protocol version. The Hello carries the highest level, and a
 * peer is sent nothing that needs a higher level than its own. Level 1 answers stamp requests, level 2 copies whole
 * partitions, level 3 knows users and their rights, level 4 votes for layouts and moves partitions, level 5 tells other
 * members how it is, level 6 tells them up to which of these levels the cluster was finalized, level 7 reads layouts that
 * bound the pace of a move, and hears who fills new replicas, and level 8 compares the records of many rows at once, and
 * remembers how far the stores of others have got. Level 9 finds the request ids of a copied log in its entries, and keeps
 * the logs on its disk in a journal. Level 10 takes over chunks of a copied log as they are. Level 11 shows no
 * receipt as a change. Level 12 hears from the source of a copy or a full sync what its log has lost and forgotten, and reads layouts that
 * name the former replicas which a removal has brought back. Level 13 tells other members which buckets it has. Level 14 keeps
 * the context of a row with the copy of a sloppy write. Level 15 compares the leftovers of an interrupted copy with its rows. Level 16
 * forwards nothing to a peer that is about to stop. Level 17 looks for a request id without promising anything. Level 18 takes reminders of writes.
 * Level 19 hears of restarts in the answers to its ballots.
 */
export const FEATURES = {
  stamps: 1,
  copies: 2,
  access: 3,
  layouts: 4,
  reports: 5,
  levels: 6,
  paces: 7,
  comparisons: 8,
  witnesses: 8,
  journals: 9,
  chunks: 10,
  receipts: 11,
  logNotes: 12,
  returns: 12,
  contents: 13,
  copyContexts: 14,
  leftovers: 15,
  drains: 16,
  peeks: 17,
  reminders: 18,
  voteIncarnations: 19,
  markedContexts: 20,
  thoroughReads: 21,
  largerPages: 21,
  samePages: 22,
} as const;
export const FEATURE_LEVEL = Math.max(...Object.values(FEATURES));

const DELTA_RELAYED = 1;
const DELTA_AWAITED = 2;
/** Most deltas are long enough for a length of two bytes, and most other messages are not. */
const DELTA_BYTES_EXPECTED = 128;

const TYPE = {
  delta: 1,
  heartbeat: 2,
  credit: 3,
  ack: 4,
  clock: 5,
  "catch-up-request": 6,
  "catch-up-page": 7,
  "read-request": 8,
  "read-reply": 9,
  "repair-request": 10,
  "repair-reply": 11,
  "lookup-request": 12,
  "lookup-reply": 13,
  "forward-request": 14,
  "forward-reply": 15,
  view: 16,
  "hold-request": 17,
  "hold-reply": 18,
  layout: 19,
  "range-request": 20,
  "range-reply": 21,
  "changes-request": 22,
  "changes-reply": 23,
  "stamp-request": 24,
  "stamp-reply": 25,
  access: 26,
  "layout-version": 27,
  moves: 28,
  "vote-request": 29,
  "vote-reply": 30,
  "disk-low": 31,
  "audit-request": 32,
  "audit-reply": 33,
  "audit-cells-request": 34,
  "audit-cells-reply": 35,
  "audit-rows-request": 36,
  "audit-rows-reply": 37,
  "audit-list-request": 38,
  "audit-list-reply": 39,
  "report-request": 40,
  "report-reply": 41,
  "feature-level": 42,
  filling: 43,
  "compare-request": 44,
  "compare-reply": 45,
  batches: 46,
  "contents-request": 47,
  "drain-request": 48,
  "drain-reply": 49,
  "peek-request": 50,
  reminder: 51,
} as const satisfies Record<Message["type"], number>;

/** By number. */
const NAMES = Array.from({ length: 256 }, (_, number) =>
  (Object.keys(TYPE) as Message["type"][]).find((name) => TYPE[name] === number),
);

/**
 * Begins a frame. `appendMessage` adds to it.
 *
 * @param writer one whose bytes are not needed any more
 */
export function beginFrame(writer = new ByteWriter(1024)): ByteWriter {
  writer.truncate(0);
  writer.uint8(PROTOCOL_VERSION);
  return writer;
}

export function appendMessage(frame: ByteWriter, message: Message): void {
  const before = frame.length;
  try {
    frame.uint8(TYPE[message.type]);
    const part = frame.beginPart(message.type === "delta" ? DELTA_BYTES_EXPECTED : 0);
    writeBody(frame, message);
    frame.endPart(part);
  } catch (error) {
    // The messages before it are still to be sent.
    frame.truncate(before);
    throw error;
  }
}

/** A whole frame of one small message. */
export function frameOfOne(message: Message): Buffer {
  return written((frame) => {
    frame.uint8(PROTOCOL_VERSION);
    appendMessage(frame, message);
  });
}

/** The bytes of a message, as `appendMessage` adds them to a frame. */
export function encodeMessage(message: Message): Buffer {
  const valueBytes = message.type === "delta" ? message.delta.payload?.data.length : 0;
  return written((writer) => appendMessage(writer, message), valueBytes);
}

/** The bytes that a message takes in a frame. */
export function messageBytes(message: Message): number {
  const frame = new ByteWriter();
  appendMessage(frame, message);
  return frame.length;
}

const REPAIR_OUTCOMES: readonly RepairOutcome[] = ["unwanted", "done", "later"];

function readRepairOutcome(reader: ByteReader): RepairOutcome {
  const number = reader.uint8();
  const outcome = REPAIR_OUTCOMES[number];
  if (outcome === undefined) throw new CodecError(`outcome ${number} of a repair is unknown`);
  return outcome;
}

/**
 * Calls `take` with each message of a frame, in order. Throws `CodecError` at the first message that is malformed or
 * has a stamp after `latestHlc`.
 */
export function readFrame(frame: Buffer, take: (message: Message) => void, latestHlc?: Hlc): void {
  const reader = new ByteReader(frame, 0, frame.length, latestHlc);
  readVersion(reader);
  while (reader.remaining > 0) take(readWholeBody(readType(reader), reader.part()));
}

/** For observers, who need few of the messages: those of other types are skipped, not decoded. */
export function readMessagesOf<T extends Message["type"]>(
  types: readonly T[],
  frame: Buffer,
  take: (message: Extract<Message, { type: T }>) => void,
): void {
  const reader = new ByteReader(frame);
  readVersion(reader);
  while (reader.remaining > 0) {
    const type = readType(reader);
    if (types.includes(type as T)) take(readWholeBody(type, reader.part()) as Extract<Message, { type: T }>);
    else reader.skip(reader.count(1));
  }
}

function readVersion(reader: ByteReader): void {
  const version = reader.uint8();
  if (version !== PROTOCOL_VERSION) throw new CodecError(`frame version ${version} is unknown`);
}

function readType(reader: ByteReader): Message["type"] {
  const number = reader.uint8();
  const type = NAMES[number];
  if (type === undefined) throw new CodecError(`message type ${number} is unknown`);
  return type;
}

function readWholeBody(type: Message["type"], body: ByteReader): Message {
  const message = readBody(type, body);
  body.end();
  return message;
}

function writeBody(writer: ByteWriter, message: Message): void {
  switch (message.type) {
    case "delta":
      writer.uint8((message.isRelayed ? DELTA_RELAYED : 0) | (message.isAwaited ? DELTA_AWAITED : 0));
      return writeDelta(writer, message.delta);
    case "heartbeat":
      writer.double(message.sentMs);
      writer.double(message.echoMs);
      writer.double(message.echoDelayMs);
      writer.double(message.wallMs);
      writer.hlc(message.hlc);
      return writer.uint8(message.isHeard ? 1 : 0);
    case "credit":
      return writer.varint(message.bytes);
    case "ack":
      writer.hlc(message.hlc);
      return writeAcks(writer, message.entries);
    case "reminder":
      writer.varint(message.partition);
      writer.actor(message.actor);
      return writer.varint(message.counter);
    case "clock":
      return writeClock(writer, message);
    case "view":
      return writeView(writer, message);
    case "layout":
      return writer.bytes(message.bytes);
    case "layout-version":
      return writer.varint(message.version);
    case "moves":
      writer.varint(message.version);
      writer.varint(message.unfinished.length);
      for (const partition of message.unfinished) writer.varint(partition);
      return;
    case "vote-request":
      writer.varint(message.id);
      writer.varint(message.version);
      writer.varint(message.ballot);
      return writer.bytes(message.layout);
    case "vote-reply":
      writer.varint(message.id);
      writer.uint8(message.isGranted ? 1 : 0);
      writer.varint(message.version);
      writer.varint(message.ballot);
      writer.bytes(message.layout);
      if (message.incarnations !== undefined) writeIncarnations(writer, message.incarnations);
      return;
    case "access":
      writer.uint64(message.fingerprint);
      writer.uint8(message.isAnswerWanted ? 1 : 0);
      return writer.bytes(message.bytes);
    case "batches":
      writer.varint(message.own);
      return writer.varint(message.known);
    case "feature-level":
      writer.varint(message.level);
      return writer.uint8(message.isAnswerWanted ? 1 : 0);
    case "catch-up-request":
      return writePageRequest(writer, message);
    case "catch-up-page":
      return writePage(writer, message);
    case "read-request":
      return writeReadRequest(writer, message);
    case "read-reply":
      return writeReadReply(writer, message);
    case "compare-request":
      return writeCompareRequest(writer, message);
    case "compare-reply":
      writer.varint(message.id);
      return writer.bytes(message.compared);
    case "range-request":
      return writeRangeRequest(writer, message);
    case "range-reply":
      return writeRangeReply(writer, message);
    case "changes-request":
      return writeChangesRequest(writer, message);
    case "changes-reply":
      return writeChangesReply(writer, message);
    case "repair-request":
      return writeRepairRequest(writer, message);
    case "repair-reply":
      writer.varint(message.id);
      return writer.uint8(REPAIR_OUTCOMES.indexOf(message.outcome));
    case "lookup-request":
    case "peek-request":
      writer.varint(message.id);
      writer.varint(message.partition);
      return writer.hex(message.requestId);
    case "lookup-reply":
      return writeLookupReply(writer, message);
    case "forward-request":
    case "forward-reply":
      writer.varint(message.id);
      return writer.bytes(message.body);
    case "disk-low":
    case "filling":
      return;
    case "report-request":
    case "contents-request":
    case "drain-request":
    case "drain-reply":
      return writer.varint(message.id);
    case "report-reply":
      writer.varint(message.id);
      return writer.bytes(message.bytes);
    case "hold-request":
      writer.varint(message.id);
      writer.member(message.home);
      return writeDelta(writer, message.delta);
    case "hold-reply":
      writer.varint(message.id);
      return writer.uint8(message.isHeld ? 1 : 0);
    case "stamp-request":
      return writer.varint(message.id);
    case "stamp-reply":
      writer.varint(message.id);
      writer.hlc(message.hlc);
      writer.varint(message.inDoubt.length);
      for (const partition of message.inDoubt) writer.varint(partition);
      return;
    case "audit-request":
    case "audit-reply":
    case "audit-cells-request":
    case "audit-cells-reply":
    case "audit-rows-request":
    case "audit-rows-reply":
    case "audit-list-request":
    case "audit-list-reply":
      return writeAudit(writer, message);
  }
}

function readBody(type: Message["type"], reader: ByteReader): Message {
  switch (type) {
    case "delta": {
      const flags = reader.uint8();
      const [isRelayed, isAwaited] = [(flags & DELTA_RELAYED) !== 0, (flags & DELTA_AWAITED) !== 0];
      return { type, isAwaited, isRelayed, delta: readDelta(reader) };
    }
    case "heartbeat":
      return {
        type,
        sentMs: readFinite(reader),
        echoMs: readFinite(reader),
        echoDelayMs: readFinite(reader),
        wallMs: readFinite(reader),
        hlc: reader.hlc(),
        isHeard: reader.uint8() === 1,
      };
    case "credit":
      return { type, bytes: reader.varint() };
    case "ack":
      return { type, hlc: reader.hlc(), entries: readAcks(reader) };
    case "reminder":
      return { type, partition: reader.varint(), actor: reader.actor(), counter: reader.varint() };
    case "clock":
      return readClock(reader);
    case "view":
      return readView(reader);
    case "access":
      return {
        type,
        fingerprint: reader.uint64(),
        isAnswerWanted: reader.uint8() === 1,
        bytes: reader.bytes(),
      };
    case "batches":
      return { type, own: readCount(reader, "batches"), known: readCount(reader, "batches") };
    case "feature-level":
      return { type, level: reader.varint(), isAnswerWanted: reader.uint8() === 1 };
    case "layout":
      return { type, bytes: Buffer.from(reader.bytes()) };
    case "layout-version":
      return { type, version: reader.varint() };
    case "moves":
      return {
        type,
        version: reader.varint(),
        unfinished: Array.from({ length: reader.count(1) }, () => reader.varint()),
      };
    case "vote-request":
      return {
        type,
        id: reader.varint(),
        version: reader.varint(),
        ballot: readCount(reader, "ballots"),
        layout: Buffer.from(reader.bytes()),
      };
    case "vote-reply":
      return {
        type,
        id: reader.varint(),
        isGranted: reader.uint8() === 1,
        version: reader.varint(),
        ballot: readCount(reader, "ballots"),
        layout: Buffer.from(reader.bytes()),
        ...(reader.remaining === 0 ? {} : { incarnations: readIncarnations(reader) }),
      };
    case "catch-up-request":
      return readPageRequest(reader);
    case "catch-up-page":
      return readPage(reader);
    case "read-request":
      return readReadRequest(reader);
    case "read-reply":
      return readReadReply(reader);
    case "compare-request":
      return readCompareRequest(reader);
    case "compare-reply":
      return { type, id: reader.varint(), compared: reader.bytes() };
    case "range-request":
      return readRangeRequest(reader);
    case "range-reply":
      return readRangeReply(reader);
    case "changes-request":
      return readChangesRequest(reader);
    case "changes-reply":
      return readChangesReply(reader);
    case "repair-request":
      return readRepairRequest(reader);
    case "repair-reply":
      return { type, id: reader.varint(), outcome: readRepairOutcome(reader) };
    case "lookup-request":
    case "peek-request":
      return {
        type,
        id: reader.varint(),
        partition: reader.varint(),
        requestId: reader.hex(REQUEST_ID_BYTES),
      };
    case "lookup-reply":
      return readLookupReply(reader);
    case "forward-request":
      return { type, id: reader.varint(), body: Buffer.from(reader.bytes()) };
    case "forward-reply":
      return { type, id: reader.varint(), body: Buffer.from(reader.bytes()) };
    case "disk-low":
    case "filling":
      return { type };
    case "report-request":
    case "contents-request":
    case "drain-request":
    case "drain-reply":
      return { type, id: reader.varint() };
    case "report-reply":
      return { type, id: reader.varint(), bytes: Buffer.from(reader.bytes()) };
    case "hold-request":
      return { type, id: reader.varint(), home: reader.member(), delta: readDelta(reader) };
    case "hold-reply":
      return { type, id: reader.varint(), isHeld: reader.uint8() === 1 };
    case "stamp-request":
      return { type, id: reader.varint() };
    case "stamp-reply": {
      const [id, hlc] = [reader.varint(), reader.hlc()];
      return { type, id, hlc, inDoubt: Array.from({ length: reader.count(1) }, () => reader.varint()) };
    }
    case "audit-request":
    case "audit-reply":
    case "audit-cells-request":
    case "audit-cells-reply":
    case "audit-rows-request":
    case "audit-rows-reply":
    case "audit-list-request":
    case "audit-list-reply":
      return readAudit(type, reader);
  }
}

const REQUEST_ID_BYTES = 16;

/** partition 1, counter 1 or more */
const ACKED_DOT_BYTES_MIN = 2;

/**
 * Groups consecutive entries of one actor, because most acknowledgements are for a single actor. The groups fill the
 * message to its end.
 */
function writeAcks(writer: ByteWriter, entries: readonly AckEntry[]): void {
  let rest = entries;
  for (let [first] = rest; first !== undefined; [first] = rest) {
    const { actor } = first;
    const next = rest.findIndex((entry) => entry.actor !== actor);
    const ofActor = next < 0 ? rest : rest.slice(0, next);
    rest = rest.slice(ofActor.length);
    writer.actor(actor);
    writer.varint(ofActor.length);
    for (const { counter, partition } of ofActor) {
      writer.varint(partition);
      writer.varint(counter);
    }
  }
}

function readAcks(reader: ByteReader): AckEntry[] {
  const entries: AckEntry[] = [];
  while (reader.remaining > 0) {
    const actor = reader.actor();
    for (let left = reader.count(ACKED_DOT_BYTES_MIN); left > 0; left--)
      entries.push({ partition: reader.varint(), actor, counter: reader.varint() });
  }
  return entries;
}

/** Members count on from what they are told, and must not come to the end of the numbers. */
const COUNT_MAX = 2 ** 48;

function readCount(reader: ByteReader, what: string): number {
  const count = reader.varint();
  if (count > COUNT_MAX) throw new CodecError(`${count} ${what} are more than there can have been`);
  return count;
}

function readFinite(reader: ByteReader): number {
  const value = reader.double();
  if (!Number.isFinite(value)) throw new CodecError("a time is not finite");
  return value;
}
