/** What the backup program needs of a cluster: whole partitions as they are at one moment, and a way to put rows back. */
import { type admin, adminService } from "../../wire/index.js";
import { BucketCalls } from "../calls/bucket-calls.js";
import { scanPages } from "../calls/scan-calls.js";
import { openCluster } from "../connect.js";
import type { ConnectOptions } from "../options/settings.js";
import type { ClusterView } from "../routing/cluster-view.js";
import type { Dispatcher } from "../routing/dispatcher.js";
import type { AddressedKey, KeyType } from "../values/key.js";
import {
  PartitionReads,
  type PartitionSelection,
  type PartitionSink,
  type ReadPatience,
} from "./partition-reads.js";
import type { RowToRestore } from "./row-requests.js";
import {
  deleteKeys,
  type RestoreOptions,
  type RowsRestored,
  requireRoom,
  restoreRows,
} from "./row-writes.js";
import { SurvivingCounts } from "./surviving-counts.js";

/** One row of a partition, as the wire has it. */
export type PartitionRow = admin.PartitionRow__Output;

const NOTHING = Buffer.alloc(0);

/**
 * A connection for backups. Any node of the cluster is enough to begin with, as for `connect`: partitions are read from
 * nodes that hold them, in the own region if possible.
 *
 * The commands `atoll backup` and `atoll restore` are built on it. Other programs should run these: what they are built on
 * may change with any version.
 */
export class BackupClient implements AsyncDisposable {
  readonly #view: ClusterView;
  readonly #dispatcher: Dispatcher;
  readonly #reads: PartitionReads;
  readonly #survivors: SurvivingCounts;

  /** @internal Use `connectBackup`. */
  constructor(view: ClusterView, dispatcher: Dispatcher, reads: PartitionReads) {
    this.#view = view;
    this.#dispatcher = dispatcher;
    this.#reads = reads;
    this.#survivors = new SurvivingCounts(dispatcher);
  }

  /** Of the cluster that it is connected to. */
  get clusterId(): string {
    return this.#view.clusterId;
  }

  /** It never changes in a cluster. */
  get partitionCount(): number {
    return this.#view.partitionCount;
  }

  /**
   * Reads one partition as it is at one moment, from one of its replicas; from the next one if that fails.
   * @throws AtollError when no replica could send the whole partition; and whatever the sink throws
   */
  readPartition(
    partition: number,
    selection: PartitionSelection,
    sink: PartitionSink,
    patience: ReadPatience,
  ): Promise<void> {
    return this.#reads.read(partition, selection, sink, patience);
  }

  /** Whether a key that begins with the prefix holds anything; every key begins with an empty one. */
  async holdsKeys(
    type: KeyType,
    bucket: string,
    prefix: Uint8Array,
    patience: ReadPatience,
  ): Promise<boolean> {
    const query = {
      prefix: Buffer.from(prefix),
      start: NOTHING,
      end: NOTHING,
      isReverse: false,
      isKeysOnly: true,
      pageSize: 10,
      pageToken: NOTHING,
      limit: 0,
    };
    const calls = new BucketCalls(this.#dispatcher, type, bucket, undefined);
    for await (const { rows } of scanPages(calls, query, patience)) if (rows.length > 0) return true;
    return false;
  }

  /**
   * Puts rows back at LOCAL_QUORUM, each with what is left of its time.
   * @throws AtollError when the cluster cannot take them now: they can be given again, with `isRepeated`
   */
  async restore(rows: readonly RowToRestore[], options: RestoreOptions): Promise<RowsRestored> {
    const adjusted = await this.#survivors.subtractFrom(rows, options);
    const restored = await restoreRows(this.#dispatcher, adjusted.rows, options);
    // No key is left empty, but a counter may be too high until the restore is repeated.
    if (adjusted.failure !== undefined) throw adjusted.failure;
    return restored;
  }

  /**
   * Deletes keys at LOCAL_QUORUM, each with all that it holds.
   * @throws AtollError when the cluster cannot do it now: they can be given again
   */
  deleteKeys(keys: readonly AddressedKey[], patience: ReadPatience): Promise<void> {
    return deleteKeys(this.#dispatcher, keys, patience);
  }

  /**
   * Resolves if the partition of the key takes values at LOCAL_QUORUM. No key is changed.
   * @throws AtollError when it takes none now, as while the disk of a replica is nearly full
   */
  requireRoom(key: AddressedKey, patience: ReadPatience): Promise<void> {
    return requireRoom(this.#dispatcher, key, patience);
  }

  /** Waits for writes under way, and closes the connections. Idempotent. */
  async close(): Promise<void> {
    this.#reads.close();
    await this.#dispatcher.close();
  }

  /** `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Connects to a cluster for the commands `atoll backup` and `atoll restore`. @throws AtollError as `connect` */
export async function connectBackup(options: ConnectOptions): Promise<BackupClient> {
  const { dispatcher, view } = await openCluster(options);
  return new BackupClient(view, dispatcher, new PartitionReads(view, options));
}

/** The rows of a message that `readPartition` gave. @throws Error for bytes that are none */
export function decodeRows(frame: Buffer): readonly PartitionRow[] {
  return adminService.ReadPartition.responseDeserialize(frame).rows;
}
