/** Records for each row every dot that was ever in a log, with its stamp. It reads the batches that nodes write. */
import type { Dot, Hlc } from "../../causality/index.js";
import { openUnlessDamaged, readLogEntry } from "../../codec/index.js";
import { dotOfLogKey, rowStoreKey, type StoreKey } from "../../storage/index.js";

export interface StampedDot extends Dot {
  readonly hlc: Hlc;
}

export class DiskRowDots {
  /** By the store key of a log entry, that of its row. */
  readonly #rows = new Map<string, StoreKey>();
  /** By the store key of the row. */
  readonly #byRow = new Map<string, StampedDot[]>();

  /** Adds a log entry. Returns the store key of its row. */
  logWritten(partition: number, key: StoreKey, value: Buffer): StoreKey | undefined {
    const known = this.#rows.get(key);
    if (known !== undefined) return known;
    const entry = openUnlessDamaged(key, value, readLogEntry);
    if (entry?.rowKey === undefined) return undefined;
    const row = rowStoreKey(partition, entry.rowKey);
    this.#add(key, row, entry.hlc);
    return row;
  }

  #add(key: StoreKey, row: StoreKey, hlc: Hlc): void {
    this.#rows.set(key, row);
    const { actor, counter } = dotOfLogKey(key);
    const dots = this.#byRow.get(row) ?? [];
    this.#byRow.set(row, dots);
    dots.push({ actor, counter, hlc });
  }

  of(row: string): readonly StampedDot[] {
    return this.#byRow.get(row) ?? [];
  }
}
