/**
 * Records every copy of a delta that a fallback ever had on its disk (rule 15), and the copies that it deleted before
 * their replica had the delta. It reads the batches that nodes write.
 */
import { actorMember, type Dot, formatDot } from "../../causality/index.js";
import { openUnlessDamaged, type RowKey, readDelta, readPartition, readRow } from "../../codec/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { copyAddressOf, partitionKey, rowStoreKey, type StoreKey } from "../../storage/index.js";
import { type Layout, viewOf } from "../../topology/index.js";
import { layoutOn } from "./disk-layouts.js";
import { nameOfDot } from "./disk-record.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

export interface CopiedDot extends Dot {
  readonly rowKey?: RowKey | undefined;
}

interface Copy {
  readonly partition: number;
  readonly dot: Dot;
  readonly rowKey: RowKey;
  readonly home: number;
}

/** Reads what a node's disk has now under a key. */
type Peek = (node: number, key: StoreKey) => Buffer | undefined;

export class CopyLedger {
  readonly #peek: Peek;
  readonly #nodes: () => readonly number[];
  /** By dot, the nodes that ever had a copy of it. */
  readonly #holders = new Map<string, Set<number>>();
  /** By dot, the replicas whose copy a fallback removed in the batch that was to store it. */
  readonly #unwritten = new Map<string, Set<number>>();
  /** By node and store key. */
  readonly #copies = new Map<string, Copy>();
  readonly #lost = new Set<number>();
  readonly #early: string[] = [];

  /** @param nodes the numbers of all nodes that there are by then */
  constructor(nodes: () => readonly number[], peek: Peek) {
    this.#nodes = nodes;
    this.#peek = peek;
  }

  batchWritten(node: number, batch: Batch): void {
    for (const { key, value } of batch) {
      if (!key.startsWith("h")) continue;
      if (value === undefined) this.#remove(node, key);
      else this.#add(node, key as StoreKey, value);
    }
  }

  /** Notes that a node's disk may have lost data. Copies for this node are not checked any more. */
  diskLost(node: number): void {
    this.#lost.add(node);
  }

  /**
   * How many nodes ever had a copy of the dot on their disk. A fallback may hand a copy home before its own flush begins. The disk of
   * the replica then stands for the copy.
   */
  holdersOf(partition: number, dot: CopiedDot): number {
    const name = nameOfDot(partition, dot);
    const { rowKey } = dot;
    const homes = [...(this.#unwritten.get(name) ?? [])].filter(
      (home) => rowKey !== undefined && this.#has(home, { partition, dot, rowKey, home }),
    );
    return (this.#holders.get(name)?.size ?? 0) + homes.length;
  }

  /** Copies that were deleted before their replica had the delta. */
  get early(): readonly string[] {
    return this.#early;
  }

  #add(node: number, key: StoreKey, value: Buffer): void {
    const delta = openUnlessDamaged(key, value, readDelta);
    if (delta === undefined) return;
    const { rowKey } = delta;
    const { actor, counter, home, partition } = copyAddressOf(key);
    const dot = { actor, counter };
    const name = nameOfDot(partition, dot);
    this.#holders.set(name, (this.#holders.get(name) ?? new Set()).add(node));
    this.#copies.set(`${node}/${key}`, { partition, dot, rowKey, home });
  }

  #remove(node: number, key: string): void {
    const copy = this.#copies.get(`${node}/${key}`);
    this.#copies.delete(`${node}/${key}`);
    if (copy === undefined) {
      const { home, partition, ...dot } = copyAddressOf(key as StoreKey);
      this.#unwritten.getOrInsertComputed(nameOfDot(partition, dot), () => new Set()).add(home);
      return;
    }
    if (this.#lost.has(copy.home) || this.#isHome(node, copy)) return;
    this.#early.push(
      `node ${node} gives up its copy of ${formatDot(copy.dot)} of partition ${copy.partition}, and node ${copy.home}, for which it was, does not have it`,
    );
  }

  /**
   * Whether the copy is no longer needed. If the node that it was for was removed from the cluster, or the partition was moved away
   * from it, the copy goes to another replica. The author of the write counts only if it is the last one.
   *
   * On a disk that hangs, the deletion arrives long after the node has confirmed the write. That node may have handed the partition over and
   * dropped it by then, under a layout that the fallback has not stored yet.
   */
  #isHome(fallback: number, copy: Copy): boolean {
    if (this.#has(copy.home, copy)) return true;
    const [known, atHome] = [this.#layoutAt(fallback), this.#layoutAt(copy.home)];
    if (known === undefined) return false;
    const isLater = atHome !== undefined && atHome.version > known.version;
    const layout = isLater && !viewOf(atHome).isReplica(copy.partition, copy.home) ? atHome : known;
    if (viewOf(layout).isVoter(copy.partition, copy.home)) return false;
    const isAuthor = (node: number): boolean => node === actorMember(copy.dot.actor);
    const isAuthorLast = layout.replicaSets[copy.partition]?.every(isAuthor) === true;
    return this.#nodes().some((node) => (isAuthorLast || !isAuthor(node)) && this.#has(node, copy));
  }

  #layoutAt(node: number): Layout | undefined {
    return layoutOn({ peek: (key) => this.#peek(node, key) });
  }

  /** Whether the node's row shows the dot, or knows that it was removed. */
  #has(node: number, { partition, dot, rowKey }: Copy): boolean {
    const { actor, counter } = dot;
    const clock = this.#read(node, partitionKey(partition), readPartition)?.clock;
    if (clock?.covers(actor, counter) === true) return true;
    const row = this.#read(node, rowStoreKey(partition, rowKey), readRow);
    return row?.ahead.covers(actor, counter) === true;
  }

  #read<T>(node: number, key: StoreKey, read: Parameters<typeof openUnlessDamaged<T>>[2]): T | undefined {
    const record = this.#peek(node, key);
    return record && openUnlessDamaged(key, record, read);
  }
}
