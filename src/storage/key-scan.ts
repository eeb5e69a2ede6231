/**
 * A scan of keys while batches are written. The store answers from a moment of its own choice, part by part. Its answer
 * therefore lacks keys that are in a batch or became durable since the scan began. The scan collects those keys beside
 * the store's, and the caller reads each key to see whether it has a value.
 */
import type { KeyRange } from "../runtime/index.js";
import type { StoreKey, StoreKeyRange } from "./store-keys.js";

/** The row to which the key of an index leads. */
export type RowOfKey = (key: StoreKey) => StoreKey | undefined;

export class KeyScan {
  readonly range: StoreKeyRange;
  readonly #rowOf: RowOfKey | undefined;
  readonly #stored = new Set<StoreKey>();
  readonly #changed = new Set<StoreKey>();
  /** The last key up to which the store's keys are known. Undefined before its first answer. */
  #upTo: StoreKey | undefined;
  #isComplete = false;
  /** A range was cleared meanwhile, and the store may have answered with keys of it. */
  overlapsClear = false;

  get #isReverse(): boolean {
    return this.range.isReverse === true;
  }

  constructor(range: StoreKeyRange, rowOf?: RowOfKey) {
    this.range = range;
    this.#rowOf = rowOf;
  }

  /** Whether the store has no more keys in the range. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** The range to ask the store for next. */
  get rest(): KeyRange {
    const { from, to } = this.range;
    const reached = this.#upTo;
    const bytes = (key: string): Buffer => Buffer.from(key, "latin1");
    if (this.#isReverse)
      return { from: bytes(from), to: bytes(reached ?? to), reverse: true, keysOnly: true };
    return { from: bytes(reached === undefined ? from : `${reached}\x00`), to: bytes(to), keysOnly: true };
  }

  /** Adds an answer of the store. If it is not full, the range has no more keys. */
  take(keys: readonly StoreKey[], isFull: boolean): void {
    for (const key of keys) this.#stored.add(key);
    this.#upTo = keys.at(-1) ?? this.#upTo;
    this.#isComplete = !isFull;
  }

  /** The rows that the caller will read for these keys. */
  *rowsOf(keys: readonly StoreKey[]): Generator<StoreKey> {
    for (const key of keys) {
      const row = this.#rowOf?.(key);
      if (row !== undefined) yield row;
    }
  }

  /** Notes a key that a batch changes or has changed. */
  change(key: StoreKey): void {
    if (key >= this.range.from && key < this.range.to) this.#changed.add(key);
  }

  /** All keys with a value up to where the store has answered, in order. `hasValue` is called for changed keys only. */
  present(hasValue: (key: StoreKey) => boolean): StoreKey[] {
    const isReached = (key: StoreKey): boolean =>
      this.#isComplete ||
      (this.#upTo !== undefined && (this.#isReverse ? key >= this.#upTo : key <= this.#upTo));
    const changed = [...this.#changed].filter(isReached);
    const isNew = changed.some((key) => !this.#stored.has(key));
    const keys = [...new Set([...this.#stored, ...changed])];
    if (isNew) keys.sort();
    if (isNew && this.#isReverse) keys.reverse();
    return keys.filter((key) => !this.#changed.has(key) || hasValue(key));
  }
}
