/**
 * One batch of the group commit: its writes by key, and the tasks that wait for it.
 *
 * The rows of a copy come as whole pages, and hardly anybody reads them before they are durable. So a page stays packed until somebody
 * asks for a row of its partition. Only then does each of its rows become a write of its own.
 */
import type { StoredEntries } from "../codec/index.js";
import type { Change, Changes } from "../runtime/index.js";
import { isRow, isRowOf, partitionOfKey, rowRange, type StoreKey, type StoreKeyRange } from "./store-keys.js";

interface Write extends Change {
  readonly key: StoreKey;
  value: Buffer | undefined;
  readonly before: Buffer | undefined;
  /** Where the cache had the value from before. Undefined if nobody has read the key, which then need not be in the cache. */
  readonly place: number | undefined;
}

export class Batch implements Changes {
  /** The tasks of `whenUnderWay`, `firstWhenDurable` and `whenDurable`. */
  readonly sending: (() => void)[] = [];
  readonly first: (() => void)[] = [];
  readonly waiting: (() => void)[] = [];
  /** Of keys and values, with those from before. */
  bytes = 0;
  /** All writes but those of packed pages. */
  readonly writes: Write[] = [];
  readonly #byKey = new Map<StoreKey, Write>();
  /** By partition. No row of such a partition is among the writes. Undefined until the first page comes. */
  #pages: Map<number, StoredEntries> | undefined;

  get isEmpty(): boolean {
    return this.writes.length === 0 && this.#pages === undefined;
  }

  get packedPartitions(): Iterable<number> {
    return this.#pages?.keys() ?? [];
  }

  writeOf(key: StoreKey): Write | undefined {
    if (this.#pages !== undefined && isRow(key)) this.#unpack(partitionOfKey(key));
    // A map hashes the key even if it is empty, as it is on a node that only reads.
    return this.writes.length === 0 ? undefined : this.#byKey.get(key);
  }

  /** The keys that the batch changes in a range, and maybe others. */
  keysFor({ from, to }: StoreKeyRange): Iterable<StoreKey> {
    for (const partition of this.packedPartitions) {
      const rows = rowRange(partition);
      if (from < rows.to && rows.from < to) this.#unpack(partition);
    }
    return this.#byKey.keys();
  }

  /** `writeOf` has found no write of the key. */
  add(write: Write): void {
    this.#byKey.set(write.key, write);
    this.writes.push(write);
    this.bytes += write.key.length + sizeOf(write.before) + sizeOf(write.value);
  }

  /** Another value takes the place of one that was to be written. */
  replace(write: Write, value: Buffer | undefined): void {
    this.bytes += sizeOf(value) - sizeOf(write.value);
    write.value = value;
  }

  /** See `GroupCommit`. */
  put(key: StoreKey, value: Buffer | undefined): void {
    const write = this.writeOf(key);
    if (write !== undefined) this.replace(write, value);
    else this.add({ key, value, before: undefined, place: undefined });
  }

  /** See `GroupCommit`. */
  putRows(partition: number, rows: StoredEntries): void {
    if (this.#pages?.has(partition) === true || this.writes.some(({ key }) => isRowOf(partition, key)))
      return this.#putEach(rows);
    this.#pages ??= new Map();
    this.#pages.set(partition, rows);
    this.bytes += rows.bytes.length;
  }

  forEach(take: (change: Change) => void): void {
    for (const write of this.writes) take(write);
    for (const rows of this.#pages?.values() ?? []) rows.eachAsBytes((key, value) => take({ key, value }));
  }

  #unpack(partition: number): void {
    const rows = this.#pages?.get(partition);
    if (rows === undefined) return;
    this.#pages?.delete(partition);
    this.bytes -= rows.bytes.length;
    this.#putEach(rows);
  }

  #putEach(rows: StoredEntries): void {
    rows.each((key, record) => this.put(key as StoreKey, record));
  }
}

function sizeOf(value: Buffer | undefined): number {
  return value?.length ?? 0;
}
