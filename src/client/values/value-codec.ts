/** Codecs turn application values into stored bytes and back. `autoCodec` is the default. */

import { Buffer } from "node:buffer";
import { types } from "node:util";
import { Packr } from "msgpackr";
import { msgpackFault } from "../../codec/index.js";
import { young } from "../../runtime/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { type KeyLocation, locationMetadata, locationText } from "./key.js";
import { decodeText } from "./utf8.js";
import { packable } from "./value-shape.js";

/** How stored bytes are to be read. The store keeps it beside the bytes and never looks inside. */
export type Encoding = (typeof ENCODINGS)[number];

export const ENCODINGS = ["bytes", "text", "msgpack", "json"] as const;

/** A value as the cluster keeps it. */
export interface EncodedValue {
  readonly data: Uint8Array;
  readonly encoding: Encoding;
}

/**
 * Turns values into bytes and back. `encode` may throw: the call is refused with INVALID_ARGUMENT and nothing is sent.
 * `decode` may throw: the read fails with DATA_LOSS. It is given what some writer stored, which need not have been
 * this codec, so it should check what it returns.
 */
export interface Codec<T> {
  encode(value: T): EncodedValue;
  decode(stored: EncodedValue): T;
}

const PACKING = {
  useRecords: false,
  mapsAsObjects: true,
  useBigIntExtension: true,
  int64AsType: "bigint",
  copyBuffers: true,
} as const;

// Without `variableMapSize`, an object has 65,535 fields at most.
const packr = new Packr({ ...PACKING, variableMapSize: true });
/** The first release gave each object a length of two bytes. */
const firstReleasePackr = new Packr(PACKING);

/**
 * The codec of a bucket that names none: a `Uint8Array` is stored as it is, a string as UTF-8 text, and everything else
 * as MessagePack: null, booleans, numbers, bigints, dates, byte arrays, arrays and plain objects of them.
 *
 * `T` is what the caller says the bucket holds; nothing checks it. A codec of one's own can.
 */
export function autoCodec<T>(): Codec<T> {
  return { encode: encodeAuto, decode: decodeAuto };
}

export function isAutoCodec<T>(codec: Codec<T>): boolean {
  return codec.decode === decodeAuto;
}

/** Whether the default codec, of any release, stores the value as these bytes. */
export function isAutoEncoded(value: unknown, { data, encoding }: EncodedValue): boolean {
  if (encoding === "bytes" || encoding === "text") return true;
  if (encoding === "json") return false;
  try {
    const own = encodeAuto(value);
    const isStored = (bytes: Uint8Array): boolean => Buffer.compare(bytes, data) === 0;
    return own.encoding === encoding && (isStored(own.data) || isStored(firstReleasePackr.pack(value)));
  } catch {
    // The codec refuses the value, so another program has written it.
    return false;
  }
}

function encodeAuto(value: unknown): EncodedValue {
  if (types.isUint8Array(value)) return copied({ data: value, encoding: "bytes" });
  if (typeof value === "string") {
    packable(value);
    return { data: Buffer.from(value, "utf8"), encoding: "text" };
  }
  if (value === undefined || typeof value === "function" || typeof value === "symbol") {
    throw new TypeError(`${typeof value} is no value; to remove a key, delete it`);
  }
  const data = packr.pack(packable(value));
  const fault = msgpackFault(data);
  if (fault !== undefined) throw new TypeError(`it could not be read back: ${fault}`);
  return { data, encoding: "msgpack" };
}

/** `any` comes from the decoder's own signature: the caller vouches for `T`, as the codec's docstring says. */
function decodeAuto({ data, encoding }: EncodedValue): ReturnType<typeof packr.unpack> {
  switch (encoding) {
    case "bytes":
      return plainBytes(data);
    case "text":
      return decodeText(data);
    case "json":
      return JSON.parse(decodeText(data));
    case "msgpack": {
      const fault = msgpackFault(data);
      if (fault !== undefined) throw new TypeError(`not one sound MessagePack value: ${fault}`);
      return packr.unpack(viewOf(data));
    }
  }
}

/**
 * A copy without the methods of a Buffer, so that what is read is what was written. It has its memory for itself: programs may look at that as
 * numbers of several bytes, and no message stays in memory with it.
 */
export function plainBytes(data: Uint8Array): Uint8Array {
  return new Uint8Array(data);
}

/** The same of a context, for which programs may use the methods of a Buffer. */
export function keptContext(context: Buffer): Buffer {
  return context.byteLength * 2 < context.buffer.byteLength ? Buffer.from(context) : context;
}

function viewOf(data: Uint8Array): Uint8Array {
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
}

/** Encodes for a put; a codec that throws becomes INVALID_ARGUMENT. */
export function encodeValue<T>(codec: Codec<T>, value: T, bucket: string): EncodedValue {
  try {
    const encoded = codec.encode(value);
    if (types.isUint8Array(encoded.data) && ENCODINGS.includes(encoded.encoding))
      return young(codec.encode === encodeAuto ? encoded : copied(encoded));
    throw new TypeError(`its codec must return { data: Uint8Array, encoding: ${ENCODINGS.join(" or ")} }`);
  } catch (cause) {
    throw AtollError.invalid(
      "value",
      `the value for bucket "${bucket}" cannot be encoded: ${reasonOf(cause)}`,
      cause,
    );
  }
}

/** The bytes are sent later, and perhaps again, when the codec or the caller may have gone on to use the array. */
function copied({ data, encoding }: EncodedValue): EncodedValue {
  return { data: Buffer.from(data), encoding };
}

/** Decodes what was read; a codec that throws becomes DATA_LOSS, which names the bucket and the key. */
export function decodeValue<T>(codec: Codec<T>, stored: EncodedValue, location: KeyLocation): T {
  try {
    return codec.decode(isAutoCodec(codec) ? stored : apart(stored));
  } catch (cause) {
    throw new AtollError({
      code: "DATA_LOSS",
      reason: undefined,
      message:
        `the value of ${locationText(location)} cannot be decoded as ${stored.encoding}: ${reasonOf(cause)}; ` +
        "read it with the codec it was written with, or write it anew",
      metadata: { ...locationMetadata(location), encoding: stored.encoding },
      cause,
    });
  }
}

/**
 * The same value in memory of its own, because a codec may return the bytes themselves, which would keep the whole message in memory.
 * Codecs may use the methods of a Buffer.
 */
function apart({ data, encoding }: EncodedValue): EncodedValue {
  return { data: Buffer.from(plainBytes(data).buffer), encoding };
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}
