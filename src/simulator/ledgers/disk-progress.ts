/**
 * Records the incarnation, the count of batches and the hybrid clock that each node stores with its batches. So it finds at once
 * when a process does not go on from what the one before it left. Clients see the consequences only after further faults.
 */
import type { Hlc } from "../../causality/index.js";
import { openUnlessDamaged, readPartition } from "../../codec/index.js";
import { decodeMark } from "../../node/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { metaKey, partitionKey, type StoreKey } from "../../storage/index.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

const PROGRESS_KEY = metaKey("progress");

interface StoredProgress {
  readonly incarnation: number;
  readonly batches: number;
  readonly hlc: Hlc;
}

interface ObservedDisk {
  peek(key: StoreKey): Buffer | undefined;
  peekMark(): Buffer | undefined;
}

export class DiskProgress {
  readonly #partitions: number;
  /** By node, what its last flushed batch says. */
  readonly #flushed = new Map<number, StoredProgress>();
  /** By node, the disk of a process that has not stored its incarnation yet. */
  readonly #starting = new Map<number, ObservedDisk>();
  /** The nodes whose disk has lost data. Any later start may be the first to miss it. */
  readonly #lost = new Set<number>();
  readonly #reused: string[] = [];
  readonly #lateStamps: string[] = [];
  readonly #undoubted: string[] = [];

  constructor(partitions: number) {
    this.#partitions = partitions;
  }

  /** Starts without a higher incarnation (rule 2). */
  get reused(): readonly string[] {
    return this.#reused;
  }

  /** Hybrid clocks that went back (rule 9). */
  get lateStamps(): readonly string[] {
    return this.#lateStamps;
  }

  /** Replicas that are in no doubt, although their store is behind its mark (rule 13). */
  get undoubted(): readonly string[] {
    return this.#undoubted;
  }

  started(node: number, disk: ObservedDisk): void {
    this.#starting.set(node, disk);
    if (this.#lost.has(node)) this.#flushed.delete(node);
  }

  diskLost(node: number): void {
    this.#lost.add(node);
    this.#flushed.delete(node);
  }

  batchWritten(node: number, batch: Batch, isFlushed: boolean): void {
    const now = progressIn(batch);
    if (now === undefined) return;
    const before = this.#flushed.get(node);
    if (isFlushed) this.#flushed.set(node, now);
    if (before !== undefined && now.hlc < before.hlc)
      this.#lateStamps.push(`the hybrid clock of node ${node} goes back from ${before.hlc} to ${now.hlc}`);
    const disk = this.#starting.get(node);
    if (disk === undefined) return;
    this.#starting.delete(node);
    if (before !== undefined && now.incarnation <= before.incarnation)
      this.#reused.push(`node ${node} starts as incarnation ${now.incarnation} after ${before.incarnation}`);
    this.#checkMark(node, disk, now);
  }

  /** A process replaces the mark after it has stored its incarnation. From then on, only the doubts show that batches are missing. */
  #checkMark(node: number, disk: ObservedDisk, { batches }: StoredProgress): void {
    const marked = decodeMark(disk.peekMark())?.batches ?? 0;
    if (batches >= marked) return;
    for (let partition = 0; partition < this.#partitions; partition++) {
      const key = partitionKey(partition);
      const bytes = disk.peek(key);
      const record = bytes && openUnlessDamaged(key, bytes, readPartition);
      if (record !== undefined && record.doubt === undefined)
        this.#undoubted.push(
          `node ${node} starts with ${batches} of ${marked} batches, and does not doubt partition ${partition}`,
        );
    }
  }
}

/** Undefined for the batches of a salvage or a conversion, and for the removal of a range. */
export function progressIn(batch: Batch): StoredProgress | undefined {
  const record = batch.findLast(({ key }) => key === PROGRESS_KEY)?.value;
  if (record === undefined) return undefined;
  return openUnlessDamaged(PROGRESS_KEY, record, (reader) => ({
    incarnation: reader.incarnation(),
    batches: reader.varint(),
    hlc: reader.hlc(),
  }));
}
