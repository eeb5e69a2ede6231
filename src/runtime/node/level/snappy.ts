/**
 * Unpacks a block that LevelDB has packed with snappy: stretches of new bytes, and copies of what came before. Only the
 * small blocks that say where all others are need it. Throws `RangeError` where the block makes no sense.
 */
import { LevelCursor } from "./level-cursor.js";

/** In the two lowest bits of what begins each stretch. */
const NEW_BYTES = 0;
const COPY_NEAR = 1;
const COPY_FAR = 2;

export function unpackSnappy(packed: Buffer): Buffer {
  const source = new LevelCursor(packed);
  const unpacked = Buffer.alloc(source.varint());
  let at = 0;
  while (!source.isAtEnd) {
    const tag = source.fixed(1);
    const kind = tag & 3;
    const upper = tag >> 2;
    if (kind === NEW_BYTES) {
      // A length up to 60 is in the tag; else the tag says in how many bytes it follows.
      const bytes = source.take(1 + (upper < 60 ? upper : source.fixed(upper - 59)));
      at += bytes.copy(unpacked, at);
    } else if (kind === COPY_NEAR) {
      at = repeat(unpacked, at, 4 + (upper & 7), (upper >> 3) * 256 + source.fixed(1));
    } else {
      at = repeat(unpacked, at, 1 + upper, source.fixed(kind === COPY_FAR ? 2 : 4));
    }
  }
  if (at !== unpacked.length) throw new RangeError("the block unpacks to another length than it says");
  return unpacked;
}

/** Copies byte by byte, because a copy may begin so near that it repeats itself. Returns where it ends. */
function repeat(unpacked: Buffer, at: number, length: number, back: number): number {
  const end = at + length;
  if (back > at || end > unpacked.length) throw new RangeError("a copy reaches out of the block");
  for (let to = at; to < end; to++) unpacked[to] = unpacked[to - back] ?? 0;
  return end;
}
