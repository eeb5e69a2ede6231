import { crc32c } from "@node-rs/crc32";

const MASK_DELTA = 0xa282ead8;

/** As it lies in LevelDB's files, which mask checksums because they are checksummed themselves. */
export function maskedChecksum(bytes: Buffer): number {
  const plain = crc32c(bytes);
  return (((plain >>> 15) | (plain << 17)) + MASK_DELTA) >>> 0;
}
