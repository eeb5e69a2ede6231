import { Buffer } from "node:buffer";
import type { AbstractLevel } from "abstract-level";
import type { Key } from "../store.js";

/** A database whose keys and values are buffers. */
export type LevelDatabase = AbstractLevel<string | Buffer | Uint8Array, Buffer, Buffer>;

/** The same bytes, not a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function bytesOfKey(key: Key): Buffer {
  return typeof key === "string" ? Buffer.from(key, "latin1") : asBuffer(key);
}
