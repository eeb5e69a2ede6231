/**
 * Entries of a store as a page of a copy carries them: each key and each record with its length, one after the other. They stay
 * in these bytes from the link to the disk. As objects that wait for their batch, they would be copied by each garbage collection.
 */
import { ByteReader, ByteWriter } from "./bytes.js";

/** A record with its store key. */
export type StoredEntry = readonly [key: Buffer, record: Buffer];

/** What the two lengths of an entry take. */
const LENGTHS_BYTES_MIN = 2;
const LENGTHS_BYTES_MAX = 8;

export class StoredEntries {
  readonly count: number;
  readonly bytes: Buffer;
  /** Where the last entry begins. */
  readonly #lastStart: number;

  private constructor(count: number, bytes: Buffer, lastStart: number) {
    this.count = count;
    this.bytes = bytes;
    this.#lastStart = lastStart;
  }

  static of(entries: readonly StoredEntry[]): StoredEntries {
    let bytes = 0;
    for (const entry of entries) bytes += LENGTHS_BYTES_MAX + entry[0].length + entry[1].length;
    const writer = new ByteWriter(bytes);
    let lastStart = 0;
    for (const entry of entries) {
      lastStart = writer.length;
      writer.bytes(entry[0]);
      writer.bytes(entry[1]);
    }
    return new StoredEntries(entries.length, writer.take(), lastStart);
  }

  /** Checks all lengths, and keeps a view of the reader's buffer. Throws `CodecError`. */
  static read(reader: ByteReader): StoredEntries {
    const count = reader.count(LENGTHS_BYTES_MIN);
    const ahead = reader.fork();
    let lastStart = 0;
    for (let left = count; left > 0; left--) {
      lastStart = reader.remaining - ahead.remaining;
      ahead.skip(ahead.varint());
      ahead.skip(ahead.varint());
    }
    return new StoredEntries(count, reader.raw(reader.remaining - ahead.remaining), lastStart);
  }

  get firstKey(): Buffer | undefined {
    return this.#keyAt(0);
  }

  get lastKey(): Buffer | undefined {
    return this.#keyAt(this.#lastStart);
  }

  /** Whether a key lies between the first and the last one. It is a string of code units below 256. */
  spans(key: string): boolean {
    const bytes = Buffer.from(key, "latin1");
    return (this.firstKey?.compare(bytes) ?? 1) <= 0 && (this.lastKey?.compare(bytes) ?? -1) >= 0;
  }

  write(writer: ByteWriter): void {
    writer.varint(this.count);
    writer.raw(this.bytes);
  }

  /** Keys come as strings of code units below 256. */
  each(take: (key: string, record: Buffer) => void): void {
    const reader = new ByteReader(this.bytes);
    while (reader.remaining > 0) take(reader.latin1(), reader.bytes());
  }

  eachAsBytes(take: (key: Buffer, record: Buffer) => void): void {
    const reader = new ByteReader(this.bytes);
    while (reader.remaining > 0) take(reader.bytes(), reader.bytes());
  }

  #keyAt(start: number): Buffer | undefined {
    return this.count === 0 ? undefined : new ByteReader(this.bytes, start).bytes();
  }
}
