/**
 * The format that LevelDB's logs and its MANIFEST share: records, cut into fragments that cross no block. What cannot be
 * read is passed over as LevelDB passes over it.
 */
import { maskedChecksum } from "./level-checksum.js";

export const LOG_BLOCK_BYTES = 32 * 1024;
/** Of a fragment: masked crc32c u32, length u16, type u8. The checksum covers the type and what follows. */
const HEADER_BYTES = 7;
const WHOLE = 1;
const FIRST = 2;
const MIDDLE = 3;
const LAST = 4;

interface Fragment {
  readonly type: number;
  readonly payload: Buffer;
}

/** What LevelDB reads, or a number of bytes that it drops there, which may be none. */
type Read<What> = What | number;

export class RecordReader {
  /** Of a record whose end has not come yet. */
  #begun: Buffer[] | undefined;

  /**
   * An end that was cut off while it was written is no record, and nothing that is dropped.
   *
   * @param piece the whole file, or the next part of it. All but the last consist of whole blocks.
   */
  *read(piece: Buffer): Generator<Read<Buffer>> {
    for (const fragment of readFragments(piece)) {
      if (typeof fragment === "number") {
        yield this.#giveUp() + fragment;
        continue;
      }
      const { type, payload } = fragment;
      if (type === WHOLE || type === FIRST) {
        yield this.#giveUp();
        this.#begun = [payload];
      } else if (this.#begun !== undefined && (type === MIDDLE || type === LAST)) {
        this.#begun.push(payload);
      } else {
        yield this.#giveUp() + payload.length;
      }
      const parts = this.#begun;
      if (parts !== undefined && (type === WHOLE || type === LAST)) {
        this.#begun = undefined;
        yield parts.length === 1 ? payload : Buffer.concat(parts);
      }
    }
  }

  /** Drops the record that has begun, and returns how many bytes it had. */
  #giveUp(): number {
    const bytes = bytesOf(this.#begun ?? []);
    this.#begun = undefined;
    return bytes;
  }
}

/** A log that holds this one record. */
export function logOf(record: Buffer): Buffer {
  const fragments: Buffer[] = [];
  const bytesMax = LOG_BLOCK_BYTES - HEADER_BYTES;
  for (let at = 0; at === 0 || at < record.length; at += bytesMax) {
    const payload = record.subarray(at, at + bytesMax);
    const isLast = at + payload.length === record.length;
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeUInt16LE(payload.length, 4);
    header.writeUInt8(at === 0 ? (isLast ? WHOLE : FIRST) : isLast ? LAST : MIDDLE, 6);
    const fragment = Buffer.concat([header, payload]);
    fragment.writeUInt32LE(maskedChecksum(fragment.subarray(6)), 0);
    fragments.push(fragment);
  }
  return Buffer.concat(fragments);
}

function* readFragments(log: Buffer): Generator<Read<Fragment>> {
  for (let start = 0; start < log.length; start += LOG_BLOCK_BYTES) {
    const block = log.subarray(start, start + LOG_BLOCK_BYTES);
    let at = 0;
    while (block.length - at >= HEADER_BYTES) {
      const length = block.readUInt16LE(at + 4);
      const type = block.readUInt8(at + 6);
      const end = at + HEADER_BYTES + length;
      // Cut off while it was written.
      if (end > block.length && block.length < LOG_BLOCK_BYTES) return;
      // Zeros: space that was never written to.
      const isUnwritten = type === 0 && length === 0;
      if (end > block.length || isUnwritten || !isIntact(block.subarray(at, end))) {
        yield isUnwritten ? 0 : block.length - at;
        break;
      }
      yield { type, payload: block.subarray(at + HEADER_BYTES, end) };
      at = end;
    }
  }
}

function isIntact(fragment: Buffer): boolean {
  return maskedChecksum(fragment.subarray(6)) === fragment.readUInt32LE(0);
}

function bytesOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}
