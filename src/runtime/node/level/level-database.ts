import { Buffer } from "node:buffer";
import type { AbstractLevel } from "abstract-level";
import type { Key } from "../../store.js";

/**
 * A database whose keys and values are buffers. The types of `level` refer to themselves, so whether the compiler takes a `Level` for one
 * depends on the order in which it checks the files. A cast settles that.
 */
export type LevelDatabase = AbstractLevel<string | Buffer | Uint8Array, Buffer, Buffer>;

/** The same bytes, not a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function bytesOfKey(key: Key): Buffer {
  return typeof key === "string" ? Buffer.from(key, "latin1") : asBuffer(key);
}

/** No key of a node begins with so many bytes 0xff: it begins with a letter. */
export const BEHIND_ALL_KEYS = Buffer.alloc(16, 0xff);

/**
 * Has LevelDB write its memory to a table, merge the tables of a range, and delete those that nobody needs any more. Undefined if the
 * database cannot do that: `level` offers it in Node, though its types are those of all platforms.
 */
export function compactRange(database: object, from: Buffer, to: Buffer): Promise<void> | undefined {
  const method: unknown = Reflect.get(database, "compactRange");
  return typeof method === "function" ? Reflect.apply(method, database, [from, to]) : undefined;
}

/** About how many bytes the tables have of a range, overwritten and removed values included. It is 0 if the database has no tables. */
export async function approximateSize(database: object, from: Buffer, to: Buffer): Promise<number> {
  const method: unknown = Reflect.get(database, "approximateSize");
  return typeof method === "function" ? await Reflect.apply(method, database, [from, to]) : 0;
}
