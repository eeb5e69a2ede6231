/** Encodes and decodes members of sets, as text or as bytes. */
import { AtollError } from "../errors/atoll-error.js";
import {
  type Key,
  type KeyLocation,
  keyBytes,
  keyText,
  locationMetadata,
  locationText,
} from "../values/key.js";
import { decodeText } from "../values/utf8.js";
import { plainBytes } from "../values/value-codec.js";

/** Converts the members of a set to bytes and back. */
export interface MemberCodec<Member extends Key> {
  /** @throws AtollError INVALID_ARGUMENT for an empty member, or for text that cannot be encoded as UTF-8 */
  encode(member: Member): Buffer;
  /** @throws AtollError DATA_LOSS if the bytes are no valid member */
  decode(bytes: Uint8Array, location: KeyLocation): Member;
}

const encode = (member: Key): Buffer => keyBytes(member, "member");

export const TEXT_MEMBERS: MemberCodec<string> = {
  encode,
  decode: (bytes, location) => {
    try {
      return decodeText(bytes);
    } catch (cause) {
      throw new AtollError({
        code: "DATA_LOSS",
        reason: undefined,
        message:
          `a member of the set of ${locationText(location)} is not UTF-8: ${keyText(bytes)}; ` +
          'read the set with { members: "bytes" }',
        metadata: locationMetadata(location),
        cause,
      });
    }
  },
};

export const BYTE_MEMBERS: MemberCodec<Uint8Array> = { encode, decode: plainBytes };
