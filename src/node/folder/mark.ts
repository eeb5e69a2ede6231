/**
 * The mark beside the store. It holds the incarnation and the number of batches that the store had when the mark was
 * written; a store with fewer went backwards (rule 13). It also holds the incarnation that began on salvaged rows: a
 * store from before then still has the losses of its repair. The flag of a clean stop is for people. No decision relies
 * on it alone, because a restored backup carries a valid one.
 */
import { ByteReader, CodecError, written } from "../../codec/index.js";

const MARK_VERSION = 1;

export interface Mark {
  readonly incarnation: number;
  readonly batches: number;
  /** The last incarnation that began with a salvage of all rows; 0: none did. */
  readonly salvagedIn: number;
  readonly wasStoppedCleanly: boolean;
}

export function encodeMark(mark: Mark): Buffer {
  return written((writer) => {
    writer.uint8(MARK_VERSION);
    writer.incarnation(mark.incarnation);
    writer.varint(mark.batches);
    writer.incarnation(mark.salvagedIn);
    writer.uint8(mark.wasStoppedCleanly ? 1 : 0);
  });
}

/** Undefined for none, and for one that cannot be read. */
export function decodeMark(bytes: Uint8Array | undefined): Mark | undefined {
  if (bytes === undefined) return undefined;
  try {
    const reader = new ByteReader(Buffer.from(bytes));
    if (reader.uint8() !== MARK_VERSION) return undefined;
    const incarnation = reader.incarnation();
    const [batches, salvagedIn] = [reader.varint(), reader.incarnation()];
    return { incarnation, batches, salvagedIn, wasStoppedCleanly: reader.uint8() === 1 };
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
