import type { AbstractLevel } from "abstract-level";
import type { Key } from "../store.js";

/** A database whose keys and values are buffers. */
export type LevelDatabase = AbstractLevel<string | Buffer | Uint8Array, Buffer, Buffer>;

/** The same bytes, not a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Keys up to this length share one piece of memory. */
const LENT_BYTES_MAX = 256;
const lent = Buffer.alloc(LENT_BYTES_MAX);
/** Its first n bytes, as far as such a view was needed. */
const lentViews = new Array<Buffer | undefined>(LENT_BYTES_MAX + 1).fill(undefined);

/** The bytes of a key, which are valid until the next call. They are for calls that copy them before they return. */
export function lentBytesOf(key: Key): Buffer {
  if (typeof key !== "string") return asBuffer(key);
  if (key.length > LENT_BYTES_MAX) return Buffer.from(key, "latin1");
  const view = lentViews[key.length] ?? lent.subarray(0, key.length);
  lentViews[key.length] = view;
  lent.write(key, 0, "latin1");
  return view;
}
