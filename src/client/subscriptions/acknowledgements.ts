/**
 * Tells how far one share is done. The token of a watch covers changes that it has handed out, and it may be saved only when
 * all of these are acknowledged. So one token is kept as a checkpoint until everything that was taken before it is
 * acknowledged. Then it is the position, and the next checkpoint is made.
 */
export class Acknowledgements {
  /** When each change was written that was taken and not acknowledged, in milliseconds since 1970, by number. */
  readonly #open = new Map<number, number>();
  #taken = 0;
  #position: string;
  #checkpoint: { readonly token: string; readonly taken: number } | undefined;

  /** @param position the token from which the watch continues. Empty: it begins with all that exists */
  constructor(position: string) {
    this.#position = position;
  }

  /** The token before which all changes are acknowledged. */
  get position(): string {
    this.#settle();
    return this.#position;
  }

  /** How many changes were taken and are not acknowledged. */
  get open(): number {
    return this.#open.size;
  }

  /** When the oldest of these was written. Undefined if there is none. */
  get oldestMs(): number | undefined {
    let oldestMs: number | undefined;
    for (const writtenMs of this.#open.values())
      if (oldestMs === undefined || writtenMs < oldestMs) oldestMs = writtenMs;
    return oldestMs;
  }

  /** A change is handed out. Returns the number with which it is acknowledged. */
  take(writtenMs: number): number {
    this.#taken += 1;
    this.#open.set(this.#taken, writtenMs);
    return this.#taken;
  }

  /** Idempotent. */
  acknowledge(number: number): void {
    this.#open.delete(number);
  }

  /** @param token the token of the watch at this moment. It must not cover a change that was not taken */
  reached(token: string): void {
    this.#settle();
    if (this.#open.size === 0) this.#position = token;
    else this.#checkpoint ??= { token, taken: this.#taken };
  }

  /** The former tokens are of no use any more. Until the next one, whoever continues gets all that exists. */
  beginAnew(): void {
    this.#position = "";
    this.#checkpoint = undefined;
  }

  /** Makes the checkpoint the position once all before it is acknowledged. */
  #settle(): void {
    const [first = Number.POSITIVE_INFINITY] = this.#open.keys();
    if (this.#checkpoint === undefined || first <= this.#checkpoint.taken) return;
    this.#position = this.#checkpoint.token;
    this.#checkpoint = undefined;
  }
}
