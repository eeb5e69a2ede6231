/** Remembers which rows a restore has seen, in little memory: 96 bits of a hash stand for each. */
import { createHash } from "node:crypto";
import type { PartitionRow } from "../../../client/backup.js";

/** Of a SHA-256, so that two rows of one partition do not meet by chance. */
const WORDS = 3;
const WORD_BYTES = 4;
/** A table that is fuller is slow. */
const SHARE_MAX = 0.5;

/** What tells one row of a partition from all others. */
export function rowIdentity({ bucket, element, key, type }: PartitionRow): Buffer {
  const hash = createHash("sha256");
  const length = Buffer.allocUnsafe(WORD_BYTES);
  const add = (part: Buffer): void => {
    length.writeUInt32BE(part.length);
    hash.update(length).update(part);
  };
  hash.update(`${type} ${bucket} ${element?.type ?? ""} `);
  add(key);
  if (element !== null) {
    add(element.member);
    element.path.forEach(add);
  }
  return hash.digest();
}

export class RowIdentities {
  readonly #table: Uint32Array;
  readonly #slots: number;

  /** @param most how many there will be */
  constructor(most: number) {
    this.#slots = Math.ceil(most / SHARE_MAX) + 1;
    this.#table = new Uint32Array(this.#slots * WORDS);
  }

  has(identity: Buffer): boolean {
    return this.#slotOf(identity).isTaken;
  }

  add(identity: Buffer): void {
    const { at } = this.#slotOf(identity);
    for (let word = 0; word < WORDS; word += 1) this.#table[at + word] = wordOf(identity, word);
  }

  /** Where it is, or would be. */
  #slotOf(identity: Buffer): { readonly at: number; readonly isTaken: boolean } {
    let slot = wordOf(identity, 0) % this.#slots;
    for (;;) {
      const at = slot * WORDS;
      if (this.#holds(at, identity)) return { at, isTaken: true };
      if (this.#isFree(at)) return { at, isTaken: false };
      slot = (slot + 1) % this.#slots;
    }
  }

  #holds(at: number, identity: Buffer): boolean {
    for (let word = 0; word < WORDS; word += 1)
      if (this.#table[at + word] !== wordOf(identity, word)) return false;
    return true;
  }

  #isFree(at: number): boolean {
    return this.#table[at] === 0;
  }
}

/** 0 in the first word is a free slot. */
function wordOf(identity: Buffer, word: number): number {
  const value = identity.readUInt32LE(word * WORD_BYTES);
  return word === 0 ? Math.max(1, value) : value;
}

/** Spreads rows over so many passes: by other bits than those that the table goes by. */
export function passOf(identity: Buffer, passes: number): number {
  return identity.readUInt32LE(WORDS * WORD_BYTES) % passes;
}
