/**
 * Keeps the token of a session up to date while several calls run at once. Each call is sent with the token of its
 * start and returns a newer one, and the session must end with what all of them saw.
 *
 * The server removes from a token what every replica holds. Joining old and new tokens would undo that, and tokens
 * would only grow. So for each partition the newer version is taken, and the two are joined only where both changed.
 */
import { VersionVector } from "../../causality/index.js";
import { CodecError, clusterOfSession, decodeSession, encodeSession } from "../../codec/index.js";
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";

/** A session as one call of it knows it. */
export interface SessionCall {
  /** What the call goes out with. */
  readonly token: Buffer;
  /** Takes what the answer to it says was seen. @throws AtollError INTERNAL for a token that cannot be read */
  readonly saw: (header: kv.ReplyHeader__Output | null, isWrite: boolean) => void;
}

const NOTHING_SEEN = encodeSession(new Map(), 0);
/** What a server takes. */
const TOKEN_BYTES_MAX = 512 * 1024;
const BASE64URL = /^[A-Za-z0-9_-]+$/;

export class SessionState {
  #token: Buffer;

  /**
   * @param token of this session in another process; undefined: a new one
   * @throws AtollError INVALID_ARGUMENT for what no session gave out
   */
  constructor(token: string | undefined) {
    this.#token = token === undefined ? NOTHING_SEEN : parseToken(token);
  }

  /** As base64url. */
  get text(): string {
    return this.#token.toString("base64url");
  }

  begin(): SessionCall {
    const token = this.#token;
    return {
      token,
      saw: (header, isWrite) => {
        const replied = header?.sessionToken;
        if (replied === undefined || !isToken(replied)) throw unreadable(isWrite);
        // Without the copy, the session would keep the whole frame of the answer in memory.
        this.#token = this.#token.equals(token) ? Buffer.from(replied) : merged(token, this.#token, replied);
      },
    };
  }
}

/** Of two versions of what a session has seen, both made from `base`: what they say together. */
function merged(base: Buffer, mine: Buffer, theirs: Buffer): Buffer {
  const [before, ours, others] = [decodeSession(base), decodeSession(mine), decodeSession(theirs)];
  for (const partition of new Set([...before.keys(), ...others.keys()])) {
    const was = before.get(partition) ?? NO_DOTS;
    const our = ours.get(partition) ?? NO_DOTS;
    const other = others.get(partition) ?? NO_DOTS;
    if (other.equals(was)) continue;
    const joined = other.copy();
    if (!our.equals(was)) joined.join(our);
    ours.set(partition, joined);
  }
  return encodeSession(ours, clusterOfSession(theirs) ?? clusterOfSession(mine) ?? 0);
}

const NO_DOTS = new VersionVector();

/** A session that went on without what this call saw would break its promises silently. */
function unreadable(isWrite: boolean): AtollError {
  return new AtollError({
    code: "INTERNAL",
    reason: undefined,
    message: "the node answered without a valid session token: start a new session",
    maybeApplied: isWrite,
  });
}

const NO_TOKEN = Buffer.alloc(0);

function parseToken(text: string): Buffer {
  const bytes = typeof text === "string" && BASE64URL.test(text) ? Buffer.from(text, "base64url") : NO_TOKEN;
  if (bytes.length > 0 && bytes.length <= TOKEN_BYTES_MAX && isToken(bytes)) return bytes;
  throw AtollError.invalid(
    "token",
    "the session token is not valid: pass the token of a session unchanged, or start a new session without one",
  );
}

function isToken(bytes: Buffer): boolean {
  try {
    decodeSession(bytes);
    return true;
  } catch (error) {
    if (error instanceof CodecError) return false;
    throw error;
  }
}
