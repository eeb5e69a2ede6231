/**
 * Writes and reads binary data. Numbers are varints (LEB128, up to 2^53 - 1) unless stated otherwise; actors and stamps
 * take 8 bytes, big-endian. A reader trusts nothing: it checks every length against the remaining bytes and throws
 * `CodecError`, so hostile input costs no more than its own size.
 */
import { Buffer } from "node:buffer";
import {
  type Actor,
  actorFromInteger,
  type Hlc,
  INCARNATION_MAX,
  MEMBER_NUMBER_MAX,
} from "../causality/index.js";
import { hexByte } from "./hex.js";

/** The bytes do not have the expected format. */
export class CodecError extends Error {
  override readonly name = "CodecError";
}

const SPAN_28 = 2 ** 28;
const SPAN_31 = 2 ** 31;
const SPAN_32 = 2 ** 32;
const VARINT_BYTES_MAX = 8;
/** Numbers of 64 bits pass through these eight bytes. V8 compiles that inline, and calls a function for `setBigUint64`. */
const WHOLE = new BigUint64Array(1);
const DOUBLE = new Float64Array(WHOLE.buffer);
const HALVES = new Int32Array(WHOLE.buffer);
/** The order of the two halves of a 64-bit number in memory depends on the processor. */
export const LOW_HALF = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1 ? 0 : 1;
const HIGH_HALF = 1 - LOW_HALF;
/** Up to this length, writing a string here is faster than a call of native code. */
const LOOPED_CHARACTERS_MAX = 32;
/** The same for a part of a buffer, for which native code needs a view. */
const LOOPED_BYTES_MAX = 80;
/** A few bytes mostly follow a long value. Without room for them, the buffer would be doubled and copied once more. */
const TRAILER_BYTES = 64;

/**
 * The class of the buffers that `subarray` makes. It takes half the time of `Buffer.from`, which first finds out what it was given.
 * Hot code imports `Buffer` for a like reason: the global is a getter.
 */
const BufferView: new (memory: ArrayBufferLike, offset: number, length: number) => Buffer = Reflect.get(
  Buffer,
  Symbol.species,
);

export class ByteWriter {
  #buffer: Buffer;
  /** That of the buffer, once a view was made. `subarray` asks native code for it each time, which takes longer than the rest. */
  #memory: ArrayBufferLike | undefined;
  #memoryOffset = 0;
  #length = 0;

  constructor(initialBytes = 256) {
    this.#buffer = Buffer.allocUnsafe(initialBytes);
  }

  get length(): number {
    return this.#length;
  }

  /** How many bytes fit before the buffer has to grow. */
  get capacity(): number {
    return this.#buffer.length;
  }

  /** Copies what was written from `start` on. */
  copy(start = 0): Buffer {
    const copy = Buffer.allocUnsafe(this.#length - start);
    copy.set(this.view(start));
    return copy;
  }

  /** What was written from `start` on, without a copy. It is valid until the writer is truncated and used again. */
  view(start = 0): Buffer {
    if (this.#memory === undefined) {
      this.#memory = this.#buffer.buffer;
      this.#memoryOffset = this.#buffer.byteOffset;
    }
    return new BufferView(this.#memory, this.#memoryOffset + start, this.#length - start);
  }

  /** What was written, without a copy. The writer must not be used afterwards. */
  take(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /** What was written, as a string of code units below 256. */
  text(): string {
    return this.#buffer.toString("latin1", 0, this.#length);
  }

  /** Reads the bytes `[from, to)` of what was written. */
  reader(from: number, to: number): ByteReader {
    return new ByteReader(this.#buffer, from, to);
  }

  /** Removes everything after the first `length` bytes. */
  truncate(length: number): void {
    if (length > this.#length) throw new RangeError(`${this.#length} bytes cannot be cut to ${length}`);
    this.#length = length;
  }

  uint8(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  uint32(value: number): void {
    this.#reserve(4);
    this.#uint32(value);
  }

  double(value: number): void {
    this.#reserve(8);
    DOUBLE[0] = value;
    this.#eightBytes();
  }

  uint64(value: bigint): void {
    this.#reserve(8);
    WHOLE[0] = value;
    this.#eightBytes();
  }

  hlc(value: Hlc): void {
    this.uint64(value);
  }

  actor(value: Actor): void {
    this.#reserve(8);
    this.#uint32(value / SPAN_32);
    this.#uint32(value);
  }

  member(value: number): void {
    this.varint(value);
  }

  /** Zero stands for none. As a varint, an incarnation takes five bytes until 2058, and six from then on. */
  incarnation(value: number): void {
    this.varint(value);
  }

  /**
   * @throws RangeError for anything but a number from 0 to 2^53 - 1. With an infinite one, the loop would never end
   * and would block the process.
   */
  varint(value: number): void {
    if (!(value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      throw new RangeError(`${value} is not a whole number of 53 bits`);
    this.#reserve(VARINT_BYTES_MAX);
    let rest = value;
    if (rest >= SPAN_31) {
      // Operators on bits take 32 of them, and are faster than a division for each byte: so the lowest 28 go first.
      const lowest = rest & (SPAN_28 - 1);
      rest = Math.floor(rest / SPAN_28);
      for (let shift = 0; shift < 28; shift += 7)
        this.#buffer[this.#length++] = ((lowest >>> shift) & 0x7f) | 0x80;
    }
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[this.#length++] = (rest & 0x7f) | 0x80;
    this.#buffer[this.#length++] = rest;
  }

  bytes(value: Uint8Array): void {
    this.varint(value.length);
    this.raw(value);
  }

  /**
   * Begins a part whose length stands before it, as `bytes` writes it. It returns where, for `endPart`. If the length
   * takes as many bytes as the expected one, nothing has to be moved at the end.
   */
  beginPart(expectedBytes: number): number {
    const start = this.#length;
    this.varint(expectedBytes);
    return start;
  }

  endPart(start: number): void {
    let from = start + 1;
    while ((this.#buffer[from - 1] ?? 0) >= 0x80) from++;
    const end = this.#length;
    const bytes = end - from;
    // Behind the part is room to learn how many bytes the length takes.
    this.varint(bytes);
    const width = this.#length - end;
    if (start + width !== from) this.#buffer.copyWithin(start + width, from, end);
    this.#length = start;
    this.varint(bytes);
    this.#length += bytes;
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  /** Writes the bytes `[from, to)` of a buffer. */
  rawPart(source: Buffer, from: number, to: number): void {
    this.#reserve(to - from);
    const buffer = this.#buffer;
    const shift = this.#length - from;
    if (to - from > LOOPED_BYTES_MAX) source.copy(buffer, this.#length, from, to);
    else for (let at = from; at < to; at++) buffer[at + shift] = source[at] ?? 0;
    this.#length += to - from;
  }

  /** Writes the bytes `[from, to)` of what another writer has written. */
  rawPartOf(source: ByteWriter, from: number, to: number): void {
    this.rawPart(source.#buffer, from, to);
  }

  /** Writes the bytes that hexadecimal digits stand for, without their length. */
  hex(digits: string): void {
    this.#reserve(digits.length / 2);
    for (let at = 0; at < digits.length; at += 2) this.#buffer[this.#length++] = hexByte(digits, at);
  }

  /** Writes a string of code units below 256, such as a row key, with one byte for each. */
  latin1(value: string): void {
    this.varint(value.length);
    this.rawLatin1(value);
  }

  /** Writes the string without its length, for readers that know it. */
  rawLatin1(value: string): void {
    this.#reserve(value.length);
    if (value.length > LOOPED_CHARACTERS_MAX)
      this.#length += this.#buffer.write(value, this.#length, "latin1");
    else for (let at = 0; at < value.length; at++) this.#buffer[this.#length++] = value.charCodeAt(at);
  }

  #eightBytes(): void {
    this.#uint32(HALVES[HIGH_HALF] ?? 0);
    this.#uint32(HALVES[LOW_HALF] ?? 0);
  }

  /** The lower 32 bits of a number. There is room for them. */
  #uint32(value: number): void {
    this.#buffer[this.#length++] = value >>> 24;
    this.#buffer[this.#length++] = value >>> 16;
    this.#buffer[this.#length++] = value >>> 8;
    this.#buffer[this.#length++] = value;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(
      Math.max(this.#buffer.length * 2, this.#length + bytes + TRAILER_BYTES),
    );
    larger.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = larger;
    this.#memory = undefined;
  }
}

/** A shared writer for small things that are written and read at once. */
let scratch: ByteWriter | undefined;
const SCRATCH_BYTES_MAX = 64 * 1024;

/**
 * Calls `use` with a writer, and returns its result. Records and tokens are made by the thousand, so the writer and its
 * memory are used again and again. Nothing that `use` returns may refer to the writer's memory.
 */
export function withScratch<T>(use: (writer: ByteWriter) => T): T {
  const writer = scratch ?? new ByteWriter(1024);
  // A nested call gets a writer of its own, because this one is in use.
  scratch = undefined;
  try {
    return use(writer);
  } finally {
    if (writer.capacity <= SCRATCH_BYTES_MAX) {
      writer.truncate(0);
      scratch = writer;
    }
  }
}

/** Small buffers lie one after the other in memory of this size, because to allocate one and copy into it takes longer. */
const SLAB_BYTES = 64 * 1024;
/** With less room than this, the next buffer begins a new slab: a writer that outgrows its memory copies all of it. */
const SLAB_ROOM_MIN = 2 * 1024;
/** Room for the key, the dots and the stamps of a usual record or message. */
const AROUND_VALUES_BYTES = 256;
let slab: ByteWriter | undefined;

/**
 * Returns the bytes that `write` writes. They share their memory with others, and keep all of it: what is kept for long
 * should be copied.
 *
 * @param valueBytes about how many of them are values. Long ones get memory of their own, because they would outgrow the slab
 */
export function written(write: (writer: ByteWriter) => void, valueBytes = 0): Buffer {
  if (valueBytes > SLAB_ROOM_MIN) {
    const own = new ByteWriter(valueBytes + AROUND_VALUES_BYTES);
    write(own);
    return own.take();
  }
  const writer = slab ?? new ByteWriter(SLAB_BYTES);
  // A nested call gets a slab of its own.
  slab = undefined;
  const start = writer.length;
  write(writer);
  if (writer.length <= SLAB_BYTES - SLAB_ROOM_MIN) slab = writer;
  return writer.view(start);
}

export class ByteReader {
  readonly #buffer: Buffer;
  #offset: number;
  readonly #end: number;
  readonly #latestHlc: Hlc | undefined;
  /** As in `ByteWriter`. The readers of parts use that of the whole. */
  #memory: ArrayBufferLike | undefined;
  #whole: ByteReader = this;

  /** @param latestHlc stamps after this one are refused; by default, none is */
  constructor(buffer: Buffer, offset = 0, end: number = buffer.length, latestHlc?: Hlc) {
    this.#buffer = buffer;
    this.#offset = offset;
    this.#end = end;
    this.#latestHlc = latestHlc;
  }

  get remaining(): number {
    return this.#end - this.#offset;
  }

  uint8(): number {
    this.#need(1);
    return this.#buffer[this.#offset++] ?? 0;
  }

  uint32(): number {
    this.#need(4);
    return this.#uint32();
  }

  double(): number {
    this.#eightBytes();
    return DOUBLE[0] ?? 0;
  }

  uint64(): bigint {
    this.#eightBytes();
    return WHOLE[0] ?? 0n;
  }

  hlc(): Hlc {
    const hlc = this.uint64();
    if (this.#latestHlc !== undefined && hlc > this.#latestHlc)
      throw new CodecError(`the stamp ${hlc} is of a time too far ahead to be believed`);
    return hlc;
  }

  actor(): Actor {
    this.#need(8);
    const integer = this.#uint32() * SPAN_32 + this.#uint32();
    const actor = actorFromInteger(integer);
    if (actor === undefined) throw new CodecError(`${integer} is no actor`);
    return actor;
  }

  member(): number {
    const member = this.varint();
    if (member < 1 || member > MEMBER_NUMBER_MAX) throw new CodecError(`${member} is no member number`);
    return member;
  }

  /** Zero stands for none. */
  incarnation(): number {
    const incarnation = this.varint();
    if (incarnation > INCARNATION_MAX) throw new CodecError(`${incarnation} is no incarnation`);
    return incarnation;
  }

  varint(): number {
    const first = this.uint8();
    return first < 0x80 ? first : this.#longVarint(first & 0x7f);
  }

  #longVarint(lowest: number): number {
    let value = lowest;
    let factor = 0x80;
    for (let length = 2; length <= VARINT_BYTES_MAX; length++) {
      const byte = this.uint8();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) break;
        return value;
      }
      factor *= 0x80;
    }
    throw new CodecError("a number is longer than 53 bits");
  }

  /**
   * Reads the number of items that follow, which take at least `bytesEach` each. It throws if the remaining bytes
   * cannot hold so many.
   */
  count(bytesEach: number): number {
    const count = this.varint();
    if (count * bytesEach > this.remaining)
      throw new CodecError(`a count of ${count} does not fit the ${this.remaining} bytes left`);
    return count;
  }

  /** Returns a view, not a copy. It is valid as long as the buffer is. */
  bytes(): Buffer {
    const length = this.count(1);
    return this.raw(length);
  }

  raw(length: number): Buffer {
    this.#need(length);
    this.#offset += length;
    this.#whole.#memory ??= this.#buffer.buffer;
    return new BufferView(this.#whole.#memory, this.#buffer.byteOffset + this.#offset - length, length);
  }

  /** A reader of the next part, whose length stands before it. It needs no view, which a reader of `bytes` would. */
  part(): ByteReader {
    const length = this.count(1);
    this.#offset += length;
    const part = new ByteReader(this.#buffer, this.#offset - length, this.#offset, this.#latestHlc);
    part.#whole = this.#whole;
    return part;
  }

  /** A reader of the remaining bytes that does not move this one. */
  fork(): ByteReader {
    return new ByteReader(this.#buffer, this.#offset, this.#end, this.#latestHlc);
  }

  /** Reads so many bytes as hexadecimal digits. */
  hex(bytes: number): string {
    this.#need(bytes);
    this.#offset += bytes;
    return this.#buffer.toString("hex", this.#offset - bytes, this.#offset);
  }

  /** @param guess what is probably there: to compare takes less time than to make a new string */
  latin1(guess?: string): string {
    const length = this.count(1);
    this.#offset += length;
    if (guess?.length === length && this.#endsWith(guess)) return guess;
    return this.#buffer.toString("latin1", this.#offset - length, this.#offset);
  }

  skip(bytes: number): void {
    this.#need(bytes);
    this.#offset += bytes;
  }

  /** Skips the next bytes if all of them are 0, and returns whether it did. */
  skipZeros(bytes: number): boolean {
    if (bytes > this.remaining) return false;
    for (let at = this.#offset; at < this.#offset + bytes; at++) if (this.#buffer[at] !== 0) return false;
    this.#offset += bytes;
    return true;
  }

  /** Throws unless everything was read, because trailing bytes mean that the two sides disagree about the format. */
  end(): void {
    if (this.remaining !== 0) throw new CodecError(`${this.remaining} bytes too many`);
  }

  /** Whether the last bytes that were read are this text. */
  #endsWith(text: string): boolean {
    const start = this.#offset - text.length;
    for (let at = 0; at < text.length; at++)
      if (this.#buffer[start + at] !== text.charCodeAt(at)) return false;
    return true;
  }

  #eightBytes(): void {
    this.#need(8);
    HALVES[HIGH_HALF] = this.#uint32();
    HALVES[LOW_HALF] = this.#uint32();
  }

  /** The caller has checked that four bytes are left. */
  #uint32(): number {
    const bytes = this.#buffer;
    const at = this.#offset;
    this.#offset += 4;
    return (
      (((bytes[at] ?? 0) << 24) |
        ((bytes[at + 1] ?? 0) << 16) |
        ((bytes[at + 2] ?? 0) << 8) |
        (bytes[at + 3] ?? 0)) >>>
      0
    );
  }

  #need(bytes: number): void {
    if (bytes > this.remaining)
      throw new CodecError(`${bytes} bytes are needed where ${this.remaining} are left`);
  }
}
