/** What reads of one key may show, if a single client writes it and waits for each answer. */
import { createHash } from "node:crypto";

const ABSENT = "nothing";

export class KeyModel {
  /** What the last acknowledged write left, or what a read has shown since. */
  #present = ABSENT;
  /** A write in doubt may still arrive after later ones, but it takes effect only once. So it stays here until a read shows it. */
  readonly #inDoubt: string[] = [];

  /** @param value undefined for a delete, here and below */
  acknowledged(value: Uint8Array | undefined): void {
    this.#present = nameOf(value);
  }

  maybeApplied(value: Uint8Array | undefined): void {
    this.#inDoubt.push(nameOf(value));
  }

  /** Says what is wrong with the result of a quorum read. Undefined if it is right; later reads must not go back behind it then. */
  faultOf(value: Uint8Array | undefined): string | undefined {
    const name = nameOf(value);
    if (name === this.#present) return undefined;
    const at = this.#inDoubt.indexOf(name);
    if (at < 0)
      return `shows ${name}, and the last write that was acknowledged or read left ${this.#present}`;
    this.#inDoubt.splice(at, 1);
    this.#present = name;
    return undefined;
  }
}

function nameOf(value: Uint8Array | undefined): string {
  if (value === undefined) return ABSENT;
  return `${value.length} bytes with the hash ${createHash("sha256").update(value).digest("hex").slice(0, 16)}`;
}
