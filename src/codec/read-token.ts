/**
 * The opaque context that a read returns to a client. It holds the row, its live dots with their highest stamp, and its
 * whole causal context. The live dots are listed beside the context so that a put replaces them even if its coordinator
 * has not seen them (rule 3).
 *
 *     version 1 | hash of the row key 8 | hlc | live | vector | dots
 *     version 2 | fingerprint of the cluster 4 | hlc | live | vector | dots | CRC-32C of the row key and of all before it 4
 *
 * Dots are plain numbers, so a context that is damaged, or of another cluster, may name writes that its client never saw. Version 2
 * shows both. Earlier nodes cannot read it, and clients may keep a context for any time, so version 1 stays valid.
 */
import { type Dot, type Hlc, VersionVector } from "../causality/index.js";
import { compareDots, type ReadToken } from "../crdt/index.js";
import { ByteReader, CodecError, written } from "./bytes.js";
import { readContext, readDots, writeDots, writeVector } from "./causal.js";
import { keyedChecksum } from "./checksum.js";
import { hash64 } from "./hash.js";
import type { RowKey } from "./row-key.js";

const VERSION_UNMARKED = 1;
const VERSION_MARKED = 2;
const CRC_BYTES = 4;
/** A token names at most this many live dots. No row may have more siblings. */
const DOTS_MAX = 10_000;

/** The `clusterFingerprint` that a context carries. Undefined stands for version 1, which has none. */
export type ContextMark = number | undefined;

export function encodeToken(rowKey: RowKey, { context, hlc, live }: ReadToken, mark: ContextMark): Buffer {
  return sealed(rowKey, mark, hlc, live, context.vector, context.dots);
}

/** The token of a write, which has seen its own dot and those that it replaced. @param isLive false for a removal */
export function encodeWriteToken(
  rowKey: RowKey,
  dot: Dot & { readonly hlc: Hlc },
  replaced: readonly Dot[],
  isLive: boolean,
  mark: ContextMark,
): Buffer {
  return sealed(rowKey, mark, dot.hlc, isLive ? [dot] : NO_DOTS, NO_VECTOR, inOrder(dot, replaced));
}

/** Most writes replace one dot, and `sort` allocates 700 bytes even for two. */
function inOrder(dot: Dot, others: readonly Dot[]): readonly Dot[] {
  const [other] = others;
  if (other === undefined) return [dot];
  if (others.length > 1) return [dot, ...others].sort(compareDots);
  return compareDots(dot, other) <= 0 ? [dot, other] : [other, dot];
}

function sealed(
  rowKey: RowKey,
  mark: ContextMark,
  hlc: Hlc,
  live: readonly Dot[],
  vector: VersionVector,
  dots: readonly Dot[],
): Buffer {
  const token = written((writer) => {
    writer.uint8(mark === undefined ? VERSION_UNMARKED : VERSION_MARKED);
    if (mark === undefined) writer.uint64(hash64(rowKey));
    else writer.uint32(mark);
    writer.hlc(hlc);
    writeDots(writer, live);
    writeVector(writer, vector);
    writeDots(writer, dots);
    if (mark !== undefined) writer.uint32(0);
  });
  const end = token.length - CRC_BYTES;
  if (mark !== undefined) token.writeUInt32BE(keyedChecksum(rowKey, token, end), end);
  return token;
}

const NO_DOTS: readonly Dot[] = [];
const NO_VECTOR = new VersionVector();

/** Throws `CodecError` if the token is malformed or belongs to another row. */
export function decodeToken(rowKey: RowKey, bytes: Buffer): ReadToken & { readonly mark: ContextMark } {
  const { mark, reader } = opened(rowKey, bytes);
  const hlc = reader.hlc();
  const live = readDots(reader);
  if (live.length > DOTS_MAX) throw new CodecError(`the context names more than ${DOTS_MAX} values`);
  const context = readContext(reader);
  reader.end();
  return { live, context, hlc, mark };
}

/** Checks what surrounds the body of a token, and returns a reader of the body. */
function opened(rowKey: RowKey, bytes: Buffer): { mark: ContextMark; reader: ByteReader } {
  if (bytes[0] === VERSION_UNMARKED) {
    const reader = new ByteReader(bytes, 1);
    if (reader.uint64() !== hash64(rowKey)) throw new CodecError("the context was read from another key");
    return { mark: undefined, reader };
  }
  const end = bytes.length - CRC_BYTES;
  if (bytes[0] !== VERSION_MARKED || end < 1)
    throw new CodecError("the context is not one that this store gave out");
  if (keyedChecksum(rowKey, bytes, end) !== bytes.readUInt32BE(end))
    throw new CodecError("the context is damaged, or was read from another key");
  const reader = new ByteReader(bytes, 1, end);
  return { mark: reader.uint32(), reader };
}
