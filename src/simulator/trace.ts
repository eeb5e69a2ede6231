/**
 * The trace of a run: a hash over every delivered frame, every batch on a disk, and everything that clients and faults
 * did. If requested, it also has the readable log. Two runs of the same plan must have the same hash.
 */
import { keyedChecksum } from "../codec/index.js";

const NO_BYTES = Buffer.alloc(0);

export class Trace {
  /** Undefined if only the hash is needed. */
  readonly lines: string[] | undefined;
  #checksum = 0;
  #mixed = 0x1e3779b9;

  constructor(isKept: boolean) {
    this.lines = isKept ? [] : undefined;
  }

  /** Has 16 hexadecimal digits. */
  get hash(): string {
    const part = (value: number): string => (value >>> 0).toString(16).padStart(8, "0");
    return part(this.#mixed) + part(this.#checksum);
  }

  bytes(from: number, to: number, bytes: Buffer, atMs: number): void {
    this.#add(keyedChecksum("", bytes, bytes.length));
    this.#mix(from * 65_536 + to);
    this.#mix(Math.floor(atMs * 1_000));
  }

  event(atMs: number, text: string): void {
    this.#add(keyedChecksum(text, NO_BYTES, 0));
    this.#mix(Math.floor(atMs * 1_000));
    this.lines?.push(`${atMs.toFixed(1).padStart(9)} ${text}`);
  }

  /** Adds a line to the log, but not to the hash. What nodes log follows from what is hashed. */
  note(line: () => string): void {
    this.lines?.push(line());
  }

  #add(checksum: number): void {
    this.#checksum = (Math.imul(this.#checksum, 0x85ebca6b) + checksum) | 0;
    this.#mix(checksum);
  }

  #mix(value: number): void {
    this.#mixed = Math.imul(this.#mixed ^ value, 0x01000193);
    this.#mixed ^= this.#mixed >>> 15;
  }
}
