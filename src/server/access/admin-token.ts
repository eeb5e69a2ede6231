/**
 * The token of the configuration, which administers the cluster at this node. Its file is read whenever somebody shows a
 * token that could be it, so another secret counts as soon as it is in the file. While somebody is signed in with it, the
 * file is read again every few seconds.
 */
import { readFile } from "node:fs/promises";
import { type Failure, failure } from "../../replication/index.js";
import { ConfigError } from "../config/layers.js";
import { type Caller, trustedCaller } from "../requests/caller.js";
import type { AuditLog } from "./audit-log.js";
import { isEqual, sha256 } from "./secret-hash.js";
import { TOKEN_WITHDRAWN } from "./user-caller.js";

/** Shorter ones can be guessed. */
const CHARACTERS_MIN = 16;
/** A request of somebody who is signed in reads the file again if the last time is so long ago. */
const READ_AGAIN_MS = 2_000;

/** Throws `ConfigError` if the file has no token. */
export async function readAdminToken(path: string): Promise<string> {
  let text: string;
  try {
    text = (await readFile(path, "utf8")).trim();
  } catch (error) {
    // The path is left out, because it may be the token itself.
    const cause = error instanceof Error ? error.message.replace(/, \w+ '.*/s, "") : String(error);
    throw new ConfigError([`admin_token_file: cannot be read: ${cause}`]);
  }
  if (text.length >= CHARACTERS_MIN && !/\s|^atoll_/.test(text)) return text;
  throw new ConfigError([
    `admin_token_file: ${path} has no token; write one line into it, with at least ${CHARACTERS_MIN} characters, no spaces, and not "atoll_" before it`,
  ]);
}

export class AdminToken {
  readonly #path: string;
  readonly #audit: Pick<AuditLog, "secretsUnreadable">;
  #reads = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;
  /** What the latest read has found. The hash is undefined if the file had no token, or could not be read. */
  #found: { readonly read: number; readonly hash: string | undefined } = { read: 0, hash: undefined };

  constructor(path: string, audit: Pick<AuditLog, "secretsUnreadable">) {
    this.#path = path;
    this.#audit = audit;
  }

  /** Undefined if the file has another token. Never rejects. */
  async callerOf(token: string): Promise<Caller | Failure | undefined> {
    const shown = sha256(token);
    const hash = await this.#read();
    if (hash === undefined) return SECRETS_UNREADABLE;
    if (!isEqual(shown, hash)) return undefined;
    const refusal = (): Failure | undefined => this.#refusalOf(shown);
    return { ...ADMINISTRATOR, signInProblem: refusal, refusal };
  }

  #refusalOf(shown: string): Failure | undefined {
    if (performance.now() - this.#readAtMs >= READ_AGAIN_MS) void this.#read();
    const { hash } = this.#found;
    if (hash === undefined) return SECRETS_UNREADABLE;
    return hash === shown ? undefined : TOKEN_WITHDRAWN;
  }

  async #read(): Promise<string | undefined> {
    this.#readAtMs = performance.now();
    this.#reads += 1;
    const read = this.#reads;
    const hash = await readAdminToken(this.#path).then(sha256, (error: unknown) => {
      this.#audit.secretsUnreadable("admin_token_file", error);
      return undefined;
    });
    if (read > this.#found.read) this.#found = { read, hash };
    return hash;
  }
}

const ADMINISTRATOR = trustedCaller("(administrator of the configuration)");

export const SECRETS_UNREADABLE = failure(
  "NOT_READY",
  "this node cannot read the file against which it checks such a token; nothing was done: its log says why",
);
