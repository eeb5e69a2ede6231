/** What reads of one key may show, if a single client writes it and waits for each answer. */
import { createHash } from "node:crypto";

const ABSENT = "nothing";

export class KeyModel {
  #acknowledged = ABSENT;
  /** A write in doubt may still arrive after later ones, so it stays possible. */
  readonly #inDoubt = new Set<string>();

  /** @param value undefined for a delete, here and below */
  acknowledged(value: Uint8Array | undefined): void {
    this.#acknowledged = nameOf(value);
  }

  maybeApplied(value: Uint8Array | undefined): void {
    this.#inDoubt.add(nameOf(value));
  }

  /** Says what is wrong with the result of a quorum read. Undefined if it is right. */
  faultOf(value: Uint8Array | undefined): string | undefined {
    const name = nameOf(value);
    if (name === this.#acknowledged || this.#inDoubt.has(name)) return undefined;
    return `shows ${name}, and the last acknowledged write left ${this.#acknowledged}`;
  }
}

function nameOf(value: Uint8Array | undefined): string {
  if (value === undefined) return ABSENT;
  return `${value.length} bytes with the hash ${createHash("sha256").update(value).digest("hex").slice(0, 16)}`;
}
