/**
 * CRC-32C, the checksum of records. Most records are small, and for these a call of native code takes several times as
 * long as the checksum itself. So up to some hundred bytes it is computed here, eight bytes at a time.
 */
import crc32 from "@node-rs/crc32";

/** From here on the native code is faster. */
const NATIVE_FROM_BYTES = 500;
/** Reversed, as the algorithm reads bits from the lowest on. */
const POLYNOMIAL = 0x82f63b78;
const TABLE = table();

/** The checksum of a store key, a string of code units below 256, followed by the first `end` bytes. */
export function keyedChecksum(key: string, bytes: Buffer, end: number): number {
  if (end >= NATIVE_FROM_BYTES)
    return crc32.crc32c(bytes.subarray(0, end), crc32.crc32c(Buffer.from(key, "latin1")));
  return ~addBytes(addKey(-1, key), bytes, end) >>> 0;
}

function addKey(before: number, key: string): number {
  let sum = before;
  let at = 0;
  for (; at + 4 <= key.length; at += 4)
    sum =
      sumOf(sum ^ key.charCodeAt(at), 3) ^
      sumOf((sum >>> 8) ^ key.charCodeAt(at + 1), 2) ^
      sumOf((sum >>> 16) ^ key.charCodeAt(at + 2), 1) ^
      sumOf((sum >>> 24) ^ key.charCodeAt(at + 3), 0);
  for (; at < key.length; at++) sum = addByte(sum, key.charCodeAt(at));
  return sum;
}

function addBytes(before: number, bytes: Buffer, end: number): number {
  let sum = before;
  let at = 0;
  for (; at + 8 <= end; at += 8)
    sum =
      sumOf(sum ^ (bytes[at] ?? 0), 7) ^
      sumOf((sum >>> 8) ^ (bytes[at + 1] ?? 0), 6) ^
      sumOf((sum >>> 16) ^ (bytes[at + 2] ?? 0), 5) ^
      sumOf((sum >>> 24) ^ (bytes[at + 3] ?? 0), 4) ^
      sumOf(bytes[at + 4] ?? 0, 3) ^
      sumOf(bytes[at + 5] ?? 0, 2) ^
      sumOf(bytes[at + 6] ?? 0, 1) ^
      sumOf(bytes[at + 7] ?? 0, 0);
  for (; at < end; at++) sum = addByte(sum, bytes[at] ?? 0);
  return sum;
}

function addByte(before: number, byte: number): number {
  return sumOf(before ^ byte, 0) ^ (before >>> 8);
}

/** The sum of the lowest byte of a number, with so many zeros after it. */
function sumOf(byte: number, zeros: number): number {
  return TABLE[256 * zeros + (byte & 0xff)] ?? 0;
}

/** Eight tables behind each other: the sums of single bytes with none to seven zeros after them. */
function table(): Int32Array {
  const sums = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let sum = byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum & 1) === 0 ? sum >>> 1 : POLYNOMIAL ^ (sum >>> 1);
    sums[byte] = sum;
  }
  for (let at = 256; at < sums.length; at++) {
    const before = sums[at - 256] ?? 0;
    sums[at] = (sums[before & 0xff] ?? 0) ^ (before >>> 8);
  }
  return sums;
}
