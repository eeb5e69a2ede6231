/**
 * Copies of deltas that this node keeps as a fallback for replicas that are down (rule 15). The records are in the
 * store; this class keeps in memory where each is and how many bytes they take together, which is bounded.
 */
import {
  type Delta,
  openRecord,
  RecordDamagedError,
  readDelta,
  sealRecord,
  writeDelta,
} from "../../codec/index.js";
import {
  type CopyAddress,
  copyAddressOf,
  copyKey,
  type GroupCommit,
  type StoreKey,
} from "../../storage/index.js";
import type { Fill } from "../bounds.js";

/** Bytes that a copy takes beside its record, for its key on disk and its entry in memory. */
const COPY_OVERHEAD_BYTES = 256;

/** A record that was found in the store. */
export interface StoredCopy {
  readonly key: StoreKey;
  readonly bytes: number;
}

export class FallbackCopies {
  readonly #commit: GroupCommit;
  readonly #bytesMax: number;
  /** By home: key to bytes, in the order in which they are handed over. */
  readonly #byHome = new Map<number, Map<StoreKey, number>>();
  readonly #countByPartition = new Map<number, number>();
  #bytes = 0;

  /** @param stored in the order of their keys */
  constructor(commit: GroupCommit, bytesMax: number, stored: readonly StoredCopy[]) {
    this.#commit = commit;
    this.#bytesMax = bytesMax;
    for (const { key, bytes } of stored) this.#enter(key, bytes + COPY_OVERHEAD_BYTES);
  }

  get fill(): Fill {
    return { size: this.#bytes, max: this.#bytesMax };
  }

  get homes(): number[] {
    return [...this.#byHome.keys()];
  }

  /** Partitions of which there are copies. */
  get partitions(): Set<number> {
    return new Set(this.#countByPartition.keys());
  }

  countFor(home: number): number {
    return this.#byHome.get(home)?.size ?? 0;
  }

  /** Oldest first, and after all others those that were put off. */
  keysFor(home: number): Iterable<StoreKey> {
    return this.#byHome.get(home)?.keys() ?? [];
  }

  /** Adds a copy to the batch of this turn, unless it is there already. Returns false if there is no room. */
  hold(home: number, delta: Delta): boolean {
    const address = { home, partition: delta.partition, actor: delta.actor, counter: delta.counter };
    const key = copyKey(address);
    if (this.#byHome.get(home)?.has(key) === true) return true;
    const record = sealRecord(key, (writer) => writeDelta(writer, delta));
    const bytes = record.length + COPY_OVERHEAD_BYTES;
    if (this.#bytes + bytes > this.#bytesMax) return false;
    this.#commit.put(key, record);
    this.#enter(key, bytes);
    return true;
  }

  /** A copy that is held. Throws `StoreError`. */
  read(key: StoreKey): Delta | "damaged" {
    const record = this.#commit.readPending(key);
    if (record === undefined) return "damaged";
    try {
      return openRecord(key, record, readDelta);
    } catch (error) {
      if (error instanceof RecordDamagedError) return "damaged";
      throw error;
    }
  }

  /** All copies that are not damaged. Throws `StoreError`. */
  readAll(): Delta[] {
    const keys = [...this.#byHome.values()].flatMap((copies) => [...copies.keys()]);
    return keys.map((key) => this.read(key)).filter((copy) => copy !== "damaged");
  }

  /** Its home does not take it yet: a home is filled partition by partition. The others come first from now on. */
  putOff(key: StoreKey): void {
    const copies = this.#byHome.get(copyAddressOf(key).home);
    const bytes = copies?.get(key);
    if (copies === undefined || bytes === undefined) return;
    copies.delete(key);
    copies.set(key, bytes);
  }

  remove(key: StoreKey): void {
    const { home, partition } = copyAddressOf(key);
    const copies = this.#byHome.get(home);
    const bytes = copies?.get(key);
    if (copies === undefined || bytes === undefined) return;
    this.#commit.remove(key, bytes);
    copies.delete(key);
    if (copies.size === 0) this.#byHome.delete(home);
    this.#bytes -= bytes;
    const left = (this.#countByPartition.get(partition) ?? 0) - 1;
    if (left > 0) this.#countByPartition.set(partition, left);
    else this.#countByPartition.delete(partition);
  }

  #enter(key: StoreKey, bytes: number): void {
    const { home, partition }: CopyAddress = copyAddressOf(key);
    const copies = this.#byHome.get(home) ?? new Map<StoreKey, number>();
    this.#byHome.set(home, copies);
    copies.set(key, bytes);
    this.#bytes += bytes;
    this.#countByPartition.set(partition, (this.#countByPartition.get(partition) ?? 0) + 1);
  }
}
