import crc32 from "@node-rs/crc32";
import { expect, it } from "vitest";
import { keyedChecksum } from "../../../src/codec/checksum.js";

/** Every value of a byte comes at each place of a step of eight. */
const BYTES = Buffer.from(Array.from({ length: 8 * 257 }, (_, at) => (at % 257) & 0xff));

it("is the CRC-32C of the key and the bytes, whatever their lengths", () => {
  for (let end = 0; end < 600; end++)
    for (let keyLength = 0; keyLength <= 9; keyLength++) {
      const key = BYTES.subarray(end, end + keyLength);
      const bytes = BYTES.subarray(2 * end);
      const expected = crc32.crc32c(Buffer.concat([key, bytes.subarray(0, end)]));
      expect(keyedChecksum(key.toString("latin1"), bytes, end)).toBe(expected);
    }
});
