/**
 * Reads one of LevelDB's table files from end to end, and says whether all blocks pass their checksums.
 *
 * LevelDB itself is opened without that check, and on a block whose bytes make no sense it ends the process, or answers
 * that a key is not there.
 */
import { type FileHandle, open } from "node:fs/promises";
import { cannotRead, isMissing } from "../store-files.js";
import { maskedChecksum } from "./level-checksum.js";
import { LevelCursor } from "./level-cursor.js";
import { unpackSnappy } from "./snappy.js";

/** At the end of each table: where the index of other blocks is, where that of data blocks is, padding, magic u64. */
const FOOTER_BYTES = 48;
const MAGIC = 0xdb4775248b80fb57n;
/** Behind each block: how it is packed u8, masked crc32c u32 of the block and that byte. */
const TRAILER_BYTES = 5;
const PLAIN = 0;
const SNAPPY = 1;
/** Read in one go, and checked in one turn of the event loop: a fraction of a millisecond. Blocks have 4 KiB. */
const WINDOW_BYTES = 256 * 1024;

/** Waited for before so many bytes are read. */
export type Pace = (bytes: number) => Promise<void>;

interface Place {
  readonly offset: number;
  readonly length: number;
}

/** What a table holds, by its keys as LevelDB has them inside and by the numbers of its changes. */
export interface Span {
  readonly bytes: number;
  readonly smallest: Buffer;
  readonly largest: Buffer;
  readonly firstChange: number;
  readonly lastChange: number;
}

/**
 * One that is not there is no damaged one: who needs it misses it. Rejects with a `StoreError` when it cannot be read: only
 * what was read can be damaged.
 */
export async function isTableIntact(path: string, pace: Pace): Promise<boolean> {
  try {
    await readTable(path, pace, () => undefined);
    return true;
  } catch (error) {
    if (isMissing(error)) return true;
    if (isDamage(error)) return false;
    throw cannotRead(path, error);
  }
}

/** Undefined for a damaged table, and for one that holds nothing. Takes about three times as long as `isTableIntact`. */
export async function spanOf(path: string): Promise<Span | undefined> {
  let smallest: Buffer | undefined;
  let largest: Buffer | undefined;
  let [firstChange, lastChange] = [Number.POSITIVE_INFINITY, 0];
  const look = (block: Buffer): void => {
    for (const key of keysIn(block)) {
      const change = changeOf(key);
      firstChange = Math.min(firstChange, change);
      lastChange = Math.max(lastChange, change);
      smallest ??= key;
      largest = key;
    }
  };
  try {
    const bytes = await readTable(
      path,
      () => Promise.resolve(),
      (block) => look(unpacked(block)),
    );
    if (smallest === undefined || largest === undefined) return undefined;
    return { bytes, smallest, largest, firstChange, lastChange };
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw cannotRead(path, error);
  }
}

/** What points behind the end, or makes no sense, throws a RangeError: a file that was cut off, or a bad footer. */
function isDamage(error: unknown): boolean {
  return error instanceof RangeError;
}

/** @param take gets each data block with its trailer, which is there until it returns. Answers how many bytes the table has. */
async function readTable(path: string, pace: Pace, take: (block: Buffer) => void): Promise<number> {
  const file = await open(path);
  try {
    const table = new TableFile(file, (await file.stat()).size, pace);
    const footer = await table.read({ offset: table.size - FOOTER_BYTES, length: FOOTER_BYTES });
    if (footer.readBigUInt64LE(FOOTER_BYTES - 8) !== MAGIC) throw new RangeError("this is no table");
    const places = new LevelCursor(footer);
    const [others, data] = [placeAt(places), placeAt(places)];
    for (const place of placesIn(unpacked(await table.block(others)))) await table.block(place);
    for (const place of placesIn(unpacked(await table.block(data)))) take(await table.block(place));
    return table.size;
  } finally {
    await file.close();
  }
}

/** A copy. */
function unpacked(block: Buffer): Buffer {
  const length = block.length - TRAILER_BYTES;
  const packing = block.readUInt8(length);
  const bytes = block.subarray(0, length);
  if (packing === SNAPPY) return unpackSnappy(bytes);
  if (packing === PLAIN) return Buffer.from(bytes);
  throw new RangeError("the block is packed in an unknown way");
}

/** A key leaves out what it shares with the one before; at the end of a block is a list of those that do not. */
function* entriesIn(block: Buffer): Generator<{ readonly key: Buffer; readonly value: Buffer }> {
  const listed = block.readUInt32LE(block.length - 4);
  const entries = new LevelCursor(block.subarray(0, block.length - 4 - 4 * listed));
  let key: Buffer = Buffer.alloc(0);
  while (!entries.isAtEnd) {
    const shared = entries.varint();
    const keyBytes = entries.varint();
    const valueBytes = entries.varint();
    key = Buffer.concat([key.subarray(0, shared), entries.take(keyBytes)]);
    yield { key, value: entries.take(valueBytes) };
  }
}

function* placesIn(index: Buffer): Generator<Place> {
  for (const { value } of entriesIn(index)) yield placeAt(new LevelCursor(value));
}

function* keysIn(block: Buffer): Generator<Buffer> {
  for (const { key } of entriesIn(block)) yield key;
}

/** The last eight bytes of a key are what was done, u8, and the number of the change, u56. */
function changeOf(key: Buffer): number {
  if (key.length < 8) throw new RangeError("a key has no number");
  return key.readUIntLE(key.length - 7, 6) + key.readUInt8(key.length - 1) * 2 ** 48;
}

function placeAt(cursor: LevelCursor): Place {
  return { offset: cursor.varint(), length: cursor.varint() };
}

class TableFile {
  readonly size: number;
  readonly #file: FileHandle;
  readonly #pace: Pace;
  /** Filled again and again: new memory would take longer than what is read into it. */
  #window = Buffer.alloc(0);
  #windowStart = 0;
  #windowEnd = 0;

  constructor(file: FileHandle, size: number, pace: Pace) {
    this.#file = file;
    this.size = size;
    this.#pace = pace;
  }

  /** With its trailer, until the next one is read. Throws `RangeError` when it fails its checksum. */
  async block({ offset, length }: Place): Promise<Buffer> {
    const block = await this.read({ offset, length: length + TRAILER_BYTES });
    if (maskedChecksum(block.subarray(0, length + 1)) !== block.readUInt32LE(length + 1))
      throw new RangeError("a block fails its checksum");
    return block;
  }

  async read({ offset, length }: Place): Promise<Buffer> {
    if (offset < 0 || offset + length > this.size) throw new RangeError("the file is too short");
    if (offset < this.#windowStart || offset + length > this.#windowEnd)
      await this.#moveWindow(offset, length);
    const start = offset - this.#windowStart;
    return this.#window.subarray(start, start + length);
  }

  async #moveWindow(offset: number, least: number): Promise<void> {
    if (this.#window.length < least || this.#window.length === 0)
      this.#window = Buffer.allocUnsafe(Math.max(least, Math.min(WINDOW_BYTES, this.size)));
    const length = Math.min(this.#window.length, this.size - offset);
    await this.#pace(length);
    const { bytesRead } = await this.#file.read(this.#window, 0, length, offset);
    if (bytesRead < least) throw new RangeError("the file is shorter than it was");
    this.#windowStart = offset;
    this.#windowEnd = offset + bytesRead;
  }
}
