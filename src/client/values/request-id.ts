/**
 * Request ids, by which replicas apply a retried write only once: random ones, and ones derived from the caller's
 * idempotency key.
 */
import { createHash, randomFillSync } from "node:crypto";
import { AtollError } from "../errors/atoll-error.js";
import type { RequestOptions } from "../options/settings.js";
import { isWellFormed } from "./utf8.js";

const REQUEST_ID_BYTES = 16;
const NAME_CHARACTERS_MAX = 256;

/** What the caller calls a write. */
export interface IdempotencyKey {
  readonly text: string;
  /** Nobody has sent it before. */
  readonly isFirst: boolean;
}

interface WrittenKey {
  readonly type: string;
  readonly bucket: string;
  readonly key: Buffer;
}

/** Asked of the system at once, for as many ids as fit: one by one they were most of what a put cost the client. */
const CHANCE_BYTES = 256 * REQUEST_ID_BYTES;
let chance = Buffer.alloc(0);
let usedBytes = 0;

/** Of a write that its caller has not named. */
export function newRequestId(): Buffer {
  if (usedBytes === chance.length)
    [chance, usedBytes] = [randomFillSync(Buffer.allocUnsafeSlow(CHANCE_BYTES)), 0];
  usedBytes += REQUEST_ID_BYTES;
  return chance.subarray(usedBytes - REQUEST_ID_BYTES, usedBytes);
}

/**
 * The key is part of the id: replicas look ids up by partition, where a name that was used for two keys would make the
 * second write look like a retry of the first.
 * @param place of a write in a batch, where one key may be written twice
 */
export function derivedRequestId(
  name: IdempotencyKey,
  at: WrittenKey,
  place: number | "alone" | "atomic",
): Buffer {
  const parts = [name.text, at.type, at.bucket, at.key.toString("hex"), place];
  return createHash("sha256").update(JSON.stringify(parts)).digest().subarray(0, REQUEST_ID_BYTES);
}

/**
 * @throws AtollError INVALID_ARGUMENT that names the option; also for an id that is there and undefined, which names
 * nothing.
 */
export function checkIdempotencyKey(options: RequestOptions): IdempotencyKey | undefined {
  const { firstAttempt = false, requestId } = options;
  if (!("requestId" in options)) {
    if (!firstAttempt) return undefined;
    throw AtollError.invalid(
      "firstAttempt",
      "firstAttempt needs a requestId: give one, or leave firstAttempt out",
    );
  }
  if (typeof requestId !== "string" || requestId.length === 0 || requestId.length > NAME_CHARACTERS_MAX) {
    const given =
      typeof requestId === "string" ? `has ${requestId.length} characters` : `is ${typeof requestId}`;
    throw AtollError.invalid(
      "requestId",
      `requestId ${given}: use a string of 1 to ${NAME_CHARACTERS_MAX}, or leave it out`,
    );
  }
  if (!isWellFormed(requestId))
    throw AtollError.invalid("requestId", "requestId has a lone surrogate: use well-formed text");
  return { text: requestId, isFirst: firstAttempt };
}
