/** Keys and buckets: their encoding, their checks, and how error messages name them. */

import { Buffer } from "node:buffer";
import { types } from "node:util";
import { BUCKET_NAME, type kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { given, givenText } from "../options/given.js";
import { isWellFormed, textOf } from "./utf8.js";

/** Keys are bytes; a string stands for its UTF-8. A non-empty `{tag}` inside makes only the tag count for placement. */
export type Key = string | Uint8Array;

/** The type is part of a key's address. */
export type KeyType = Exclude<kv.DataType__Output, "DATA_TYPE_UNSPECIFIED" | number>;

/** A key, as requests name it. */
export interface AddressedKey {
  readonly type: KeyType;
  readonly bucket: string;
  readonly key: Buffer;
}

/** What of a scan is a key, or the beginning of one. */
type ScanBound = "prefix" | "start" | "end";

/** @throws AtollError INVALID_ARGUMENT for what is no list, as programs without TypeScript may pass it */
export function listOf<T>(items: Iterable<T>, what: "keys" | "entries"): readonly T[] {
  // A string is a list of its characters, and each would be a key.
  if (typeof items !== "string" && typeof items?.[Symbol.iterator] === "function") return [...items];
  throw AtollError.invalid(what, `the ${what} are ${given(items)}: give a list`);
}

/**
 * @param what it is, for errors
 * @throws AtollError INVALID_ARGUMENT for an empty one, or a string that UTF-8 cannot carry.
 */
export function keyBytes(key: Key, what: "key" | "member" | "path" | ScanBound = "key"): Buffer {
  if (typeof key === "string") {
    if (!isWellFormed(key)) {
      throw AtollError.invalid(
        what,
        `the ${what} has a lone surrogate, which UTF-8 cannot carry: use well-formed text or bytes`,
      );
    }
    return notEmpty(Buffer.from(key, "utf8"), what);
  }
  if (types.isUint8Array(key)) return notEmpty(Buffer.from(key), what);
  throw AtollError.invalid(what, `the ${what} is ${given(key)}: use a string or a Uint8Array`);
}

/** For a key that is checked or sent later, when the caller may have gone on to use its array. */
export function keptKey(key: Key): Key {
  return types.isUint8Array(key) ? Buffer.from(key) : key;
}

/**
 * A bound of a range of keys. An empty one is no bound, as on the wire.
 * @throws AtollError INVALID_ARGUMENT
 */
export function boundBytes(bound: Key | undefined, what: ScanBound): Buffer {
  const isNone = bound === undefined || bound === "" || (types.isUint8Array(bound) && bound.length === 0);
  return isNone ? NO_BOUND : keyBytes(bound, what);
}

const NO_BOUND = Buffer.alloc(0);

function notEmpty(bytes: Buffer, what: string): Buffer {
  if (bytes.length > 0) return bytes;
  throw AtollError.invalid(what, `the ${what} is empty: it needs at least one byte`);
}

/** @throws AtollError INVALID_ARGUMENT that says what a bucket's name may be. */
export function checkBucket(bucket: string): string {
  if (typeof bucket === "string" && BUCKET_NAME.test(bucket)) return bucket;
  throw AtollError.invalid(
    "bucket",
    `bucket ${givenText(bucket)} is no name: use 1 to 64 characters of A-Z a-z 0-9 . _ -`,
  );
}

const CONTROL = /\p{Cc}/u;

/** How an error names a key: bytes as the text that they are, unless it cannot be printed. A long one is cut short. */
export function keyText(key: Key): string {
  const text = typeof key === "string" ? key : (printable(key) ?? `0x${Buffer.from(key).toString("hex")}`);
  return text.length <= 128 ? text : `${text.slice(0, 128)}…`;
}

function printable(bytes: Uint8Array): string | undefined {
  const text = textOf(bytes);
  return text === undefined || CONTROL.test(text) ? undefined : text;
}

/** What an error about something that was read names. */
export interface KeyLocation {
  readonly bucket: string;
  readonly key: Key;
  /** Of a map: where in it. */
  readonly path?: readonly Uint8Array[];
}

export function locationText({ bucket, key, path = [] }: KeyLocation): string {
  const inside = path.length === 0 ? "" : ` at ${pathText(path)}`;
  return `key "${keyText(key)}"${inside} in bucket "${bucket}"`;
}

export function locationMetadata({ bucket, key, path = [] }: KeyLocation): Readonly<Record<string, string>> {
  return { bucket, key: keyText(key), ...(path.length === 0 ? {} : { path: pathText(path) }) };
}

function pathText(path: readonly Uint8Array[]): string {
  return keyText(path.map((step) => Buffer.from(step).toString()).join("/"));
}
