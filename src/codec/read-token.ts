/**
 * The opaque context that a read returns to a client. It holds the row, its live dots with their highest stamp, and its
 * whole causal context. The live dots are listed beside the context so that a put replaces them even if its coordinator
 * has not seen them (rule 3).
 */
import { type Dot, type Hlc, VersionVector } from "../causality/index.js";
import { compareDots, type ReadToken } from "../crdt/index.js";
import { ByteReader, CodecError, written } from "./bytes.js";
import { readContext, readDots, writeDots, writeVector } from "./causal.js";
import { hash64 } from "./hash.js";
import type { RowKey } from "./row-key.js";

const TOKEN_VERSION = 1;
/** A token names at most this many live dots. No row may have more siblings. */
const DOTS_MAX = 10_000;

export function encodeToken(rowKey: RowKey, { context, hlc, live }: ReadToken): Buffer {
  return sealed(rowKey, hlc, live, context.vector, context.dots);
}

/** The token of a write, which has seen its own dot and those that it replaced. @param isLive false for a removal */
export function encodeWriteToken(
  rowKey: RowKey,
  dot: Dot & { readonly hlc: Hlc },
  replaced: readonly Dot[],
  isLive: boolean,
): Buffer {
  return sealed(rowKey, dot.hlc, isLive ? [dot] : NO_DOTS, NO_VECTOR, inOrder(dot, replaced));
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
  hlc: Hlc,
  live: readonly Dot[],
  vector: VersionVector,
  dots: readonly Dot[],
): Buffer {
  const row = hash64(rowKey);
  return written((writer) => {
    writer.uint8(TOKEN_VERSION);
    writer.uint64(row);
    writer.hlc(hlc);
    writeDots(writer, live);
    writeVector(writer, vector);
    writeDots(writer, dots);
  });
}

const NO_DOTS: readonly Dot[] = [];
const NO_VECTOR = new VersionVector();

/** Throws `CodecError` if the token is malformed or belongs to another row. */
export function decodeToken(rowKey: RowKey, bytes: Buffer): ReadToken {
  const reader = new ByteReader(bytes);
  const version = reader.uint8();
  if (version !== TOKEN_VERSION) throw new CodecError("the context is not one that this store gave out");
  if (reader.uint64() !== hash64(rowKey)) throw new CodecError("the context was read from another key");
  const hlc = reader.hlc();
  const live = readDots(reader);
  if (live.length > DOTS_MAX) throw new CodecError(`the context names more than ${DOTS_MAX} values`);
  const context = readContext(reader);
  reader.end();
  return { live, context, hlc };
}
