/**
 * The token of a watch. Once the watch has delivered all existing values, this is the token of the nodes. Before, the
 * token also says which existing values are still to be delivered:
 *
 *     255 | u32 length, token of the nodes | u8 0 nothing was delivered, 1 up to this key, 2 inside this key |
 *     u16 length, key | position inside the key | u32 CRC-32 of all this
 *
 * The tokens of the nodes begin with their version, which will never be 255.
 */
import { crc32 } from "node:zlib";
import { AtollError } from "../errors/atoll-error.js";

/** How many of the existing values have been delivered. */
export type GivenUpTo =
  | { readonly kind: "nothing" }
  | { readonly kind: "key"; readonly key: Buffer }
  /**
   * Inside a set or a map. `elements` is the nodes' page token after which its elements continue; empty begins with the
   * first one.
   */
  | { readonly kind: "amid"; readonly key: Buffer; readonly elements: Buffer };

/** Where a watch continues. */
export interface WatchStart {
  /** The token of the nodes. Empty begins now. */
  readonly resumeToken: Buffer;
  /** Undefined if the existing values have been delivered or were not asked for. */
  readonly existing: GivenUpTo | undefined;
}

const MARK = 255;
const KINDS = ["nothing", "key", "amid"] as const;
const NOTHING = Buffer.alloc(0);
const BASE64URL = /^[A-Za-z0-9_-]+$/;

export function encodeStart({ existing, resumeToken }: WatchStart): string {
  if (existing === undefined) return resumeToken.toString("base64url");
  const key = existing.kind === "nothing" ? NOTHING : existing.key;
  const elements = existing.kind === "amid" ? existing.elements : NOTHING;
  const token = Buffer.concat([
    Buffer.from([MARK]),
    uint32(resumeToken.length),
    resumeToken,
    Buffer.from([KINDS.indexOf(existing.kind), key.length >> 8, key.length & 0xff]),
    key,
    elements,
  ]);
  return Buffer.concat([token, uint32(crc32(token))]).toString("base64url");
}

/**
 * Decodes a token. The nodes check the part that they made.
 * @throws AtollError INVALID_ARGUMENT if the token is not whole
 */
export function decodeStart(since: string): WatchStart {
  const token =
    typeof since === "string" && BASE64URL.test(since) ? Buffer.from(since, "base64url") : NOTHING;
  // A single character decodes to no byte. An empty token would begin a new watch without an error.
  if (token.length === 0)
    throw AtollError.invalid(
      "since",
      "since is not a token of a watch: give the token unchanged, or leave it out",
    );
  if (token[0] !== MARK) return { resumeToken: token, existing: undefined };
  const end = token.length - 4;
  if (end < 8 || token.readUInt32BE(end) !== crc32(token.subarray(0, end)))
    throw AtollError.invalid(
      "since",
      "since is not a whole token of a watch, a part is missing or altered: give the token unchanged, or leave it out",
    );
  const kindAt = 5 + token.readUInt32BE(1);
  const keyAt = kindAt + 3;
  const elementsAt = keyAt + token.readUInt16BE(kindAt + 1);
  const key = token.subarray(keyAt, elementsAt);
  const elements = token.subarray(elementsAt, end);
  return { resumeToken: token.subarray(5, kindAt), existing: givenUpTo(token[kindAt], key, elements) };
}

function givenUpTo(kind: number | undefined, key: Buffer, elements: Buffer): GivenUpTo {
  switch (KINDS[kind ?? 0]) {
    case "key":
      return { kind: "key", key };
    case "amid":
      return { kind: "amid", key, elements };
    default:
      return { kind: "nothing" };
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
