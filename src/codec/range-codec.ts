/** Encodes the messages of range reads. */
import type { ByteReader, ByteWriter } from "./bytes.js";
import { CodecError } from "./bytes.js";
import { readOptionalRowKey, readRows, writeOptionalRowKey, writeRows } from "./catch-up-codec.js";
import { readVector, writeVector } from "./causal.js";
import { digestOf } from "./hash.js";
import type { RangeReply, RangeRequest, RangeRows } from "./messages.js";
import { checkedRowKey, type RowKey } from "./row-key.js";

/** The flags at the end of a request. Their byte is left out if none is set, because earlier versions expect none. */
const THOROUGH = 1;
const HAS_DIGEST = 2;

export function writeRangeRequest(writer: ByteWriter, message: RangeRequest): void {
  writer.varint(message.id);
  writer.varint(message.partition);
  writer.latin1(message.range.from);
  writer.latin1(message.range.to);
  writer.uint8(message.range.isReverse ? 1 : 0);
  writer.varint(message.limit);
  writeVector(writer, message.against);
  const { digest, isThorough } = message;
  const flags = (isThorough === true ? THOROUGH : 0) | (digest === undefined ? 0 : HAS_DIGEST);
  if (flags !== 0) writer.uint8(flags);
  if (digest !== undefined) writer.uint64(digest);
}

export function readRangeRequest(reader: ByteReader): RangeRequest {
  return {
    type: "range-request",
    id: reader.varint(),
    partition: reader.varint(),
    // The ends of a range are only compared. They need not be valid row keys.
    range: {
      from: reader.latin1() as RowKey,
      to: reader.latin1() as RowKey,
      isReverse: reader.uint8() === 1,
    },
    limit: reader.varint(),
    against: readVector(reader),
    ...readFlagged(reader),
  };
}

function readFlagged(reader: ByteReader): Pick<RangeRequest, "digest" | "isThorough"> | undefined {
  if (reader.remaining === 0) return undefined;
  const flags = reader.uint8();
  if (flags === 0 || flags > (THOROUGH | HAS_DIGEST))
    throw new CodecError("a request ends with an unknown flag");
  return {
    ...(flags & THOROUGH ? { isThorough: true } : {}),
    ...(flags & HAS_DIGEST ? { digest: reader.uint64() } : {}),
  };
}

const ROWS = 0;
const REFUSED = ["damaged", "in-doubt", "not-held"] as const;
const SAME = 4;

export function writeRangeReply(writer: ByteWriter, { id, body }: RangeReply): void {
  writer.varint(id);
  if (body.kind === "refused") return writer.uint8(1 + REFUSED.indexOf(body.reason));
  writer.uint8(body.kind === "same" ? SAME : ROWS);
  writeVector(writer, body.clock);
  if (body.kind === "rows") writePage(writer, body);
  writer.uint8(body.touched === undefined ? 0 : 1);
  if (body.touched === undefined) return;
  writer.varint(body.touched.size);
  for (const rowKey of body.touched) writer.latin1(rowKey);
}

function writePage(writer: ByteWriter, { rows, upTo }: Pick<RangeRows, "rows" | "upTo">): void {
  writeRows(writer, rows);
  writeOptionalRowKey(writer, upTo);
}

/** A digest of all that a `SamePage` leaves out. */
export function pageDigest(page: Pick<RangeRows, "rows" | "upTo">): bigint {
  return digestOf((writer) => writePage(writer, page));
}

export function readRangeReply(reader: ByteReader): RangeReply {
  const id = reader.varint();
  return { type: "range-reply", id, body: readRangeBody(reader) };
}

function readRangeBody(reader: ByteReader): RangeReply["body"] {
  const kind = reader.uint8();
  if (kind === SAME) return { kind: "same", clock: readVector(reader), touched: readTouched(reader) };
  if (kind === ROWS)
    return {
      kind: "rows",
      clock: readVector(reader),
      rows: readRows(reader),
      upTo: readOptionalRowKey(reader),
      touched: readTouched(reader),
    };
  const reason = REFUSED[kind - 1];
  if (reason === undefined) throw new CodecError(`range reply ${kind} is unknown`);
  return { kind: "refused", reason };
}

/** The length of the key, its type, and two empty parts. */
const ROW_KEY_BYTES_MIN = 6;

function readTouched(reader: ByteReader): Set<RowKey> | undefined {
  if (reader.uint8() === 0) return undefined;
  const touched = new Set<RowKey>();
  for (let left = reader.count(ROW_KEY_BYTES_MIN); left > 0; left--)
    touched.add(checkedRowKey(reader.latin1()));
  return touched;
}
