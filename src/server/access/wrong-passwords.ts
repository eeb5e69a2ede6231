/**
 * Remembers attempts whose password was wrong. To repeat one is no guess: a program that still has the old password does so all the time,
 * and must not keep out those at its address that have the new one.
 */
import { createHmac, randomBytes } from "node:crypto";

const KEY_BYTES = 32;
const REMEMBERED_MAX = 10_000;

/** A repeat is refused sooner than a guess. So it has to be the same in all of this, or the time would tell of other users and clients. */
export interface PasswordAttempt {
  /** The user and the address. */
  readonly who: string;
  readonly password: string;
  /** Undefined for a user that does not exist or has no password. */
  readonly hash: string | undefined;
  /** With the hash alone, a change of the password would show that its user exists. */
  readonly listVersion: number;
}

export class WrongPasswords {
  readonly #key = randomBytes(KEY_BYTES);
  /** Keyed hashes that are worth nothing outside of this process, the oldest first. */
  readonly #wrong = new Set<string>();

  has(attempt: PasswordAttempt): boolean {
    return this.#wrong.has(this.#nameOf(attempt));
  }

  add(attempt: PasswordAttempt): void {
    this.#wrong.add(this.#nameOf(attempt));
    const [oldest] = this.#wrong;
    if (this.#wrong.size > REMEMBERED_MAX && oldest !== undefined) this.#wrong.delete(oldest);
  }

  #nameOf({ hash, listVersion, password, who }: PasswordAttempt): string {
    return createHmac("sha256", this.#key)
      .update(JSON.stringify([who, password, hash, listVersion]))
      .digest("base64");
  }
}
