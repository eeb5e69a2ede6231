/** Encodes the requests and pages of catch-ups. */
import { type ByteReader, type ByteWriter, CodecError } from "./bytes.js";
import {
  readContext,
  readDot,
  readLive,
  readVector,
  writeContext,
  writeDot,
  writeLive,
  writeVector,
} from "./causal.js";
import type {
  CatchUpBody,
  CatchUpPage,
  CatchUpPointer,
  CatchUpRequest,
  ComparedRows,
  CopyRequest,
  LogNotes,
} from "./messages.js";
import { readLogEntry, writeLogEntry } from "./record.js";
import { checkedRowKey, type RowKey } from "./row-key.js";
import type { RowSnapshot } from "./row-snapshot.js";
import { StoredEntries } from "./stored-entries.js";

export function writePageRequest(writer: ByteWriter, message: CatchUpRequest): void {
  writer.varint(message.partition);
  writer.varint(message.session);
  writer.uint8(message.target === undefined ? 0 : 1);
  if (message.target !== undefined) writeVector(writer, message.target);
  writeVector(writer, message.position);
  if (message.copy !== undefined) return writeCopyRequest(writer, message.copy);
  writer.uint8(message.rows === undefined ? ASKS_FOR_LOG : ASKS_FOR_ROWS);
  if (message.rows !== undefined) writeOptionalRowKey(writer, message.rows.after);
  if (message.scale !== undefined) writer.uint8(message.scale);
}

export function readPageRequest(reader: ByteReader): CatchUpRequest {
  const partition = reader.varint();
  const session = reader.varint();
  const target = reader.uint8() === 0 ? undefined : readVector(reader);
  const position = readVector(reader);
  const asks = reader.uint8();
  const rows = asks === ASKS_FOR_ROWS ? { after: readOptionalRowKey(reader) } : undefined;
  const copy = asks === ASKS_FOR_COPY ? readCopyRequest(reader) : undefined;
  const request = { type: "catch-up-request", partition, session, target, position, rows, copy } as const;
  if (copy !== undefined || reader.remaining === 0) return request;
  const scale = reader.uint8();
  if (scale < 2) throw new CodecError(`a larger page is not ${scale} times as large`);
  return { ...request, scale };
}

function writeCopyRequest(writer: ByteWriter, { after, offer }: CopyRequest): void {
  writer.uint8(ASKS_FOR_COPY);
  writer.bytes(after ?? NO_KEY);
  if (offer === undefined) return;
  writer.bytes(offer.upTo);
  writer.varint(offer.digests.length);
  for (const digest of offer.digests) writer.uint64(digest);
}

function readCopyRequest(reader: ByteReader): CopyRequest {
  const key = reader.bytes();
  const after = key.length === 0 ? undefined : key;
  if (reader.remaining === 0) return { after };
  const upTo = reader.bytes();
  const digests = Array.from({ length: readLeftoverCount(reader) }, () => reader.uint64());
  return { after, offer: { upTo, digests } };
}

/** The most rows of an offer. */
export const LEFTOVERS_MAX = 2_048;

function readLeftoverCount(reader: ByteReader): number {
  const count = reader.varint();
  if (count > LEFTOVERS_MAX) throw new CodecError(`no offer has ${count} rows`);
  return count;
}

const ASKS_FOR_LOG = 0;
const ASKS_FOR_ROWS = 1;
const ASKS_FOR_COPY = 2;
const NO_KEY = Buffer.alloc(0);

const BELOW_FLOOR = 0;
const REFUSED = 1;
const LOG = 2;
const ROWS = 3;
const COPY = 4;

/** How a page of a copy ends. */
const HAS_MORE = 0;
const IS_LAST = 1;
const IS_COMPARED = 2;

export function writePage(writer: ByteWriter, message: CatchUpPage): void {
  writer.varint(message.partition);
  writer.varint(message.session);
  writer.hlc(message.hlc);
  writePageBody(writer, message.body);
  if (message.logNotes === undefined) return;
  writer.uint8(message.logNotes.hasLostRequests ? 1 : 0);
  writeVector(writer, message.logNotes.forgotten);
}

function writePageBody(writer: ByteWriter, body: CatchUpBody): void {
  switch (body.kind) {
    case "below-floor":
      return writer.uint8(BELOW_FLOOR);
    case "refused":
      writer.uint8(REFUSED);
      return writer.bytes(Buffer.from(body.reason));
    case "log":
      writer.uint8(LOG);
      writeVector(writer, body.target);
      writeVector(writer, body.clock);
      writer.varint(body.entries.length);
      for (const pointer of body.entries) {
        writeDot(writer, pointer);
        writeLogEntry(writer, pointer.entry);
      }
      writeRows(writer, body.rows);
      writeVector(writer, body.position);
      return writer.uint8(body.isLast ? 1 : 0);
    case "rows":
      writer.uint8(ROWS);
      writeVector(writer, body.target);
      writeVector(writer, body.clock);
      writeVector(writer, body.floor);
      writeRows(writer, body.rows);
      return writeOptionalRowKey(writer, body.upTo);
    case "copy":
      writer.uint8(COPY);
      writeVector(writer, body.target);
      writeVector(writer, body.floor);
      body.entries.write(writer);
      if (body.compared === undefined) return writer.uint8(body.isLast ? IS_LAST : HAS_MORE);
      writer.uint8(IS_COMPARED);
      return writeCompared(writer, body.compared);
  }
}

function writeCompared(writer: ByteWriter, { areSame, from, upTo }: ComparedRows): void {
  writer.bytes(from);
  writer.bytes(upTo);
  writer.varint(areSame.length);
  for (const isSame of areSame) writer.uint8(isSame ? 1 : 0);
}

function readCompared(reader: ByteReader): ComparedRows {
  const [from, upTo] = [reader.bytes(), reader.bytes()];
  return {
    from,
    upTo,
    areSame: Array.from({ length: readLeftoverCount(reader) }, () => reader.uint8() === 1),
  };
}

export function readPage(reader: ByteReader): CatchUpPage {
  const partition = reader.varint();
  const session = reader.varint();
  const hlc = reader.hlc();
  const page = { type: "catch-up-page", partition, session, hlc, body: readPageBody(reader) } as const;
  return reader.remaining === 0 ? page : { ...page, logNotes: readLogNotes(reader) };
}

function readLogNotes(reader: ByteReader): LogNotes {
  return { hasLostRequests: reader.uint8() === 1, forgotten: readVector(reader) };
}

function readPageBody(reader: ByteReader): CatchUpBody {
  const kind = reader.uint8();
  if (kind === BELOW_FLOOR) return { kind: "below-floor" };
  if (kind === REFUSED) return { kind: "refused", reason: reader.bytes().toString("utf8") };
  const target = readVector(reader);
  if (kind === COPY) {
    const [floor, entries, end] = [readVector(reader), StoredEntries.read(reader), reader.uint8()];
    const page = { kind: "copy", target, floor, entries, isLast: end === IS_LAST } as const;
    return end === IS_COMPARED ? { ...page, compared: readCompared(reader) } : page;
  }
  const clock = readVector(reader);
  if (kind === LOG)
    return {
      kind: "log",
      target,
      clock,
      entries: readPointers(reader),
      rows: readRows(reader),
      position: readVector(reader),
      isLast: reader.uint8() === 1,
    };
  if (kind === ROWS)
    return {
      kind: "rows",
      target,
      clock,
      floor: readVector(reader),
      rows: readRows(reader),
      upTo: readOptionalRowKey(reader),
    };
  throw new CodecError(`catch-up page ${kind} is unknown`);
}

/** dot 9, flags 1, stamp 8 */
const POINTER_BYTES_MIN = 18;

function readPointers(reader: ByteReader): CatchUpPointer[] {
  const pointers: CatchUpPointer[] = [];
  for (let left = reader.count(POINTER_BYTES_MIN); left > 0; left--)
    pointers.push({ ...readDot(reader), entry: readLogEntry(reader) });
  return pointers;
}

/** key 6, no dots 1, no context 2 */
const ROW_BYTES_MIN = 9;

export function writeRows(writer: ByteWriter, rows: readonly RowSnapshot[]): void {
  writer.varint(rows.length);
  for (const row of rows) {
    writer.latin1(row.rowKey);
    writeLive(writer, row.live);
    writeContext(writer, row.ahead);
  }
}

export function readRows(reader: ByteReader): RowSnapshot[] {
  const rows: RowSnapshot[] = [];
  for (let left = reader.count(ROW_BYTES_MIN); left > 0; left--)
    rows.push({
      rowKey: checkedRowKey(reader.latin1()),
      live: readLive(reader),
      ahead: readContext(reader),
    });
  return rows;
}

export function writeOptionalRowKey(writer: ByteWriter, rowKey: RowKey | undefined): void {
  writer.uint8(rowKey === undefined ? 0 : 1);
  if (rowKey !== undefined) writer.latin1(rowKey);
}

export function readOptionalRowKey(reader: ByteReader): RowKey | undefined {
  return reader.uint8() === 0 ? undefined : checkedRowKey(reader.latin1());
}
