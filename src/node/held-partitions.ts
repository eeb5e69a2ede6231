/**
 * The replicas of this node. They come and go with the layout. A partition that the node holds no longer is emptied in the
 * background. A mark in the store tells the next start to go on with that, if the node ends before.
 */
import { type Actor, type Dot, VersionVector } from "../causality/index.js";
import { type CodedCells, type PartitionRecord, sealRecord, writePartition } from "../codec/index.js";
import {
  fetchedKey,
  forgottenKey,
  newDoubt,
  PartitionReplica,
  PartitionSketch,
  type SketchItems,
  type StoredLog,
  type StoredReplica,
} from "../replica/index.js";
import { catchUpKey, sealCopy } from "../replication/index.js";
import { logRanges, markedRowRanges, partitionKey, sketchKey } from "../storage/index.js";
import type { StoredLogs } from "./folder/stored-logs.js";

type ReplicaEnvironment = ConstructorParameters<typeof PartitionReplica>[3];

/** How the partitions of a node change with the layout. */
interface PartitionChanges {
  /** Those that are new to it. It has nothing of them. */
  readonly opened: readonly number[];
  /** Those that it holds no longer. */
  readonly left: readonly number[];
}

export class HeldPartitions {
  readonly replicas = new Map<number, PartitionReplica>();
  /** Hears that a partition which came back while it was emptied has its next replica. */
  onReopened: ((partition: number) => void) | undefined;
  readonly #items: SketchItems;
  readonly #environment: ReplicaEnvironment;
  readonly #hasPeers: (partition: number) => boolean;
  /** Partitions whose replica is in doubt. Every write asks for them, and there may be 65,536 partitions. */
  readonly #inDoubt = new Set<number>();
  readonly #emptying = new Set<number>();
  /** Partitions that this node holds, and did not hold when it started. */
  readonly #added = new Set<number>();
  readonly #actor: Actor;
  readonly #minted = new Map<number, Dot>();
  /** Partitions of which the store has rows, though no layout has given them to this node yet. */
  readonly #kept: Set<number>;
  readonly #logs: Pick<StoredLogs, "take"> | undefined;
  /** What the layout gives to this node. A partition that comes back while it is emptied is opened afterwards. */
  #wanted = new Set<number>();

  /**
   * @param hasPeers whether other members hold the partition, too
   * @param kept see `NodePlacement`
   * @param logs what the store has of them. Undefined: there are none, or they are as format 1 has them
   */
  constructor(
    items: SketchItems,
    actor: Actor,
    environment: ReplicaEnvironment,
    hasPeers: (partition: number) => boolean,
    kept: readonly number[] = [],
    logs?: Pick<StoredLogs, "take">,
  ) {
    this.#logs = logs;
    this.#kept = new Set(kept);
    this.#actor = actor;
    this.#items = items;
    this.#environment = environment;
    this.#hasPeers = hasPeers;
  }

  /** Opens a partition with what the store has of it. */
  open(partition: number, record: StoredReplica, cells: CodedCells | "empty" | undefined): void {
    this.#open(partition, record, cells, this.#logs?.take(partition));
  }

  #open(
    partition: number,
    record: StoredReplica,
    cells: CodedCells | "empty" | undefined,
    log: StoredLog | undefined,
  ): void {
    const replica = this.#build(partition, record, cells, log);
    replica.mintedBefore = this.#minted.get(partition);
    this.#wanted.add(partition);
    this.replicas.set(partition, replica);
    // A node without peers has nobody to catch up from.
    if (!this.#hasPeers(partition)) replica.setDoubt(undefined);
    this.noteDoubt(replica);
  }

  /** By partition that was given up, the last dot that this incarnation minted there. */
  get minted(): ReadonlyMap<number, Dot> {
    return this.#minted;
  }

  /** The partitions whose replica is in doubt, ascending. */
  get inDoubt(): readonly number[] {
    return [...this.#inDoubt].sort((a, b) => a - b);
  }

  /** Call it whenever the doubt of a replica may have changed. */
  noteDoubt(replica: PartitionReplica): void {
    const { doubt, isHeld, partition } = replica;
    if (!isHeld) return;
    if (doubt === undefined) this.#inDoubt.delete(partition);
    else this.#inDoubt.add(partition);
  }

  /** Whether a layout has given the partition to the node since it started. */
  isAdded(partition: number): boolean {
    return this.#added.has(partition);
  }

  /** Brings the replicas in line with the layout. */
  hold(partitions: readonly number[]): PartitionChanges {
    const opened = partitions.filter((partition) => !this.#wanted.has(partition));
    this.#wanted = new Set(partitions);
    const left = [...this.replicas.values()].filter(({ partition }) => !this.#wanted.has(partition));
    for (const replica of left) {
      this.replicas.delete(replica.partition);
      this.#added.delete(replica.partition);
      this.#inDoubt.delete(replica.partition);
      this.#empty(replica);
    }
    for (const partition of partitions) this.#openNew(partition);
    for (const partition of this.#kept) this.#keepNoLonger(partition);
    return { opened, left: left.map(({ partition }) => partition) };
  }

  /** Empties a partition that an earlier life of this node has left. */
  emptyLeft(partition: number): void {
    this.#empty(this.#build(partition, newRecord(), undefined));
  }

  #build(
    partition: number,
    record: StoredReplica,
    cells: CodedCells | "empty" | undefined,
    log?: StoredLog,
  ): PartitionReplica {
    const sketch = new PartitionSketch(this.#items, cells);
    return new PartitionReplica(partition, record, sketch, this.#environment, log);
  }

  #openNew(partition: number): void {
    if (this.replicas.has(partition) || this.#emptying.has(partition)) return;
    this.#added.add(partition);
    const isKept = this.#kept.delete(partition);
    const log = this.#logs?.take(partition);
    // What an earlier replica of the partition had in the journal means nothing to this one.
    this.#open(partition, newRecord(), isKept ? undefined : "empty", isKept ? withoutTail(log) : undefined);
    const replica = this.replicas.get(partition);
    if (replica === undefined) return;
    // By now, the journal may be without the entries that a kept partition has there.
    for (const { actor, counter, entry } of (isKept && log?.tail) || [])
      replica.log.add(actor, counter, entry);
  }

  /**
   * A later layout has come, and does not give a kept partition to this node either. So the next start may empty it, and knows that by a
   * record which no salvage leaves.
   */
  #keepNoLonger(partition: number): void {
    const key = partitionKey(partition);
    const record = { ...newRecord(), doubt: newDoubt("regressed") };
    this.#environment.commit.put(
      key,
      sealRecord(key, (writer) => writePartition(writer, record)),
    );
  }

  #empty(replica: PartitionReplica): void {
    const { partition } = replica;
    const { commit } = this.#environment;
    const actor = this.#actor;
    replica.giveUp();
    // A replica that was there for a short time may not have heard again of all that an earlier one had minted.
    const counter = Math.max(replica.clock.counterOf(actor), this.#minted.get(partition)?.counter ?? 0);
    if (counter > 0) this.#minted.set(partition, { actor, counter });
    this.#emptying.add(partition);
    commit.put(partitionKey(partition), undefined);
    commit.put(sketchKey(partition), undefined);
    commit.put(fetchedKey(partition), undefined);
    commit.put(forgottenKey(partition), undefined);
    commit.put(catchUpKey(partition), sealCopy(partition));
    replica.copy.discard(() => {
      commit.put(catchUpKey(partition), undefined);
      this.#emptying.delete(partition);
      if (this.#wanted.has(partition)) {
        this.#openNew(partition);
        this.onReopened?.(partition);
      } else commit.compact([...markedRowRanges(partition), ...logRanges(partition, false)]);
    });
  }
}

function withoutTail(log: StoredLog | undefined): StoredLog | undefined {
  return log && { ...log, tail: [] };
}

/** That of a replica which knows nothing, and catches up. */
function newRecord(): PartitionRecord {
  return { clock: new VersionVector(), floor: new VersionVector(), doubt: newDoubt("empty") };
}
