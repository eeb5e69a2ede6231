import type { Bookmark } from "../calls/watch-trail.js";

/** A change that was taken and is not acknowledged. */
interface Open {
  /** In milliseconds since 1970. */
  readonly writtenMs: number;
  /** Where the watch was before this change. */
  before: Bookmark;
}

const ALL_THAT_EXISTS: Bookmark = { token: "" };

/**
 * Tells how far one share is done. The token of a watch covers changes that it has handed out, and it may be saved only when
 * all of these are acknowledged. So the position is where the watch was before the first change that is not acknowledged.
 */
export class Acknowledgements {
  /** By number, in the order in which they were taken. */
  readonly #open = new Map<number, Open>();
  #taken = 0;
  /** The position once everything is acknowledged. */
  #latest: Bookmark;

  /** @param position the token from which the watch continues. Empty: it begins with all that exists */
  constructor(position: string) {
    this.#latest = { token: position };
  }

  /** The token before which all changes are acknowledged. */
  get position(): string {
    const [first] = this.#open.values();
    // Only a watch that begins with all that exists is ever without a token.
    return (first?.before ?? this.#latest).token ?? "";
  }

  /** How many changes were taken and are not acknowledged. */
  get open(): number {
    return this.#open.size;
  }

  /** When the oldest of these was written. Undefined if there is none. */
  get oldestMs(): number | undefined {
    let oldestMs: number | undefined;
    for (const { writtenMs } of this.#open.values())
      if (oldestMs === undefined || writtenMs < oldestMs) oldestMs = writtenMs;
    return oldestMs;
  }

  /**
   * A change is handed out. Returns the number with which it is acknowledged.
   * @param before where the watch was before this change
   */
  take(writtenMs: number, before: Bookmark): number {
    this.#taken += 1;
    this.#open.set(this.#taken, { writtenMs, before });
    this.#latest = before;
    return this.#taken;
  }

  /** Idempotent. */
  acknowledge(number: number): void {
    this.#open.delete(number);
  }

  /** @param token the token of the watch at this moment. It must not cover a change that was not taken */
  reached(token: string): void {
    this.#latest = { token };
  }

  /** The former tokens are of no use any more. Until the next one, whoever continues gets all that exists. */
  beginAnew(): void {
    this.#latest = ALL_THAT_EXISTS;
    for (const open of this.#open.values()) open.before = ALL_THAT_EXISTS;
  }
}
