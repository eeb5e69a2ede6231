/**
 * The codec with which `export` and `import` carry a value over byte for byte. The default codec would store JSON as MessagePack, which
 * the program that wrote it cannot read. It would also change MessagePack of other languages, which has integer keys and short floats.
 */
import { isAutoEncoded } from "../../client/backup.js";
import { autoCodec, type Codec, type EncodedValue } from "../../client/index.js";

/** A value that the default codec would not store as it is stored, once it has been through JSON. */
export class ForeignValue {
  /** As the default codec reads it. */
  readonly value: unknown;
  readonly stored: EncodedValue;

  constructor(value: unknown, stored: EncodedValue) {
    this.value = value;
    this.stored = stored;
  }
}

const auto = autoCodec<unknown>();

export const exactCodec: Codec<unknown> = {
  encode: (value) => (value instanceof ForeignValue ? value.stored : auto.encode(value)),
  decode: (stored) => {
    const value = auto.decode(stored);
    return isAutoEncoded(value, stored) && !holdsUndefined(value) ? value : new ForeignValue(value, stored);
  },
};

/** JSON shows what is undefined as null, so only the stored bytes bring it back. The default codec bounds the depth. */
function holdsUndefined(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value === undefined;
  return Object.values(value).some(holdsUndefined);
}
