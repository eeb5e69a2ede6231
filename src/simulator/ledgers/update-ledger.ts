/**
 * Records every dot that an update of a compound minted, and what its coordinator had seen by then. It reads the
 * batches that nodes write. From this history follows what each row may show.
 */
import { type Actor, actorMember, type Covers, type Hlc, VersionVector } from "../../causality/index.js";
import { openUnlessDamaged, type RowKey, readLogEntry, readPartition, readRow } from "../../codec/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { dotOfLogKey, partitionKey, rowStoreKey, type StoreKey } from "../../storage/index.js";
import { compoundKeyOf, rowNamed } from "../plan/compounds.js";
import { partitionOf } from "./disk-record.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

export interface UpdateDot {
  readonly actor: Actor;
  readonly counter: number;
  readonly hlc: Hlc;
  readonly requestId: string;
  /** The name of the key. */
  readonly key: string;
  /** The row as `rowNamed` names it. */
  readonly row: string;
  /** What its coordinator had certainly seen: what its disk had before the batch. */
  readonly before: Covers;
  /** The most that it can have seen: what its disk has with the batch. */
  readonly within: Covers;
  /** The nodes that ever had it on their disk, each with the time at which it was first seen there. */
  readonly holders: ReadonlyMap<number, number>;
}

type LoggedDot = UpdateDot & { readonly holders: Map<number, number> };

/** The last clock of a partition on the disk of a node. */
type ClockOf = (node: number, partition: number) => VersionVector | undefined;

export class UpdateLedger {
  /** Whether a removal may have dots that its request id does not lead to. */
  readonly clearsInSteps: boolean;
  /** By the store key of its log entry. Undefined for one that is of no update. */
  readonly #known = new Map<string, LoggedDot | undefined>();
  readonly #byRequest = new Map<string, UpdateDot[]>();
  /** By key and row. */
  readonly #byKey = new Map<string, Map<string, UpdateDot[]>>();

  /**
   * @param clearsInSteps whether a clear may remove more rows than fit into one batch; then only its last step has a
   *   request id
   */
  constructor(clearsInSteps: boolean) {
    this.clearsInSteps = clearsInSteps;
  }

  /** Call this before `clockOf` includes the batch. */
  batchWritten(node: number, batch: Batch, clockOf: ClockOf, atMs = 0): void {
    for (const { key, value } of batch) {
      if (!key.startsWith("l") || value === undefined) continue;
      if (this.#known.has(key)) {
        this.#noteHolder(key, node, atMs);
        continue;
      }
      const { actor, counter } = dotOfLogKey(key as StoreKey);
      this.#known.set(key, undefined);
      const entry = openUnlessDamaged(key, value, readLogEntry);
      const name = entry?.rowKey === undefined ? undefined : compoundKeyOf(entry.rowKey);
      if (name === undefined || entry?.rowKey === undefined) continue;
      const partition = partitionOf(key);
      // An entry without a request id is either a step of a clear, or the repeated announcement of a row, which does
      // not count.
      const isStep = entry.requestId === undefined && this.clearsInSteps;
      if (entry.requestId === undefined && !isStep) continue;
      const isByMinter = actorMember(actor) === node;
      if (isStep && hasKept(batch, partition, entry.rowKey, entry.hlc)) {
        // Another replica may keep an add that the minter had not seen, so a later batch has to decide.
        if (!isByMinter) this.#known.delete(key);
        continue;
      }
      // If the writer never learned that the batch had reached its disk, it is not known what it had seen.
      this.#add(key, {
        actor,
        counter,
        holders: new Map([[node, atMs]]),
        hlc: entry.hlc,
        requestId: entry.requestId ?? STEP_OF_CLEAR,
        key: name,
        row: rowNamed(entry.rowKey),
        before: isByMinter ? (clockOf(node, partition)?.copy() ?? NOTHING) : NOTHING,
        within: isByMinter ? contextIn(batch, partition, entry.rowKey) : EVERYTHING,
      });
    }
  }

  /**
   * Adds the log entries that a process finds at its start. The node may never have learned that some of them had reached
   * the disk, and another loss may take them before any other disk has them.
   */
  found(node: number, entries: Iterable<readonly [key: string, record: Buffer]>, atMs = 0): void {
    for (const [key, value] of entries) {
      if (this.#known.has(key)) {
        this.#noteHolder(key, node, atMs);
        continue;
      }
      const entry = openUnlessDamaged(key, value, readLogEntry);
      const name = entry && compoundKeyOf(entry.rowKey);
      if (name === undefined || entry?.requestId === undefined) continue;
      const { hlc, requestId, rowKey } = entry;
      const unseen = { before: NOTHING, within: EVERYTHING };
      this.#add(key, {
        ...dotOfLogKey(key as StoreKey),
        holders: new Map([[node, atMs]]),
        hlc,
        requestId,
        key: name,
        row: rowNamed(rowKey),
        ...unseen,
      });
    }
  }

  /** In the order in which they were minted. */
  dotsOf(requestId: string): readonly UpdateDot[] {
    return this.#byRequest.get(requestId) ?? [];
  }

  /** The dots of one key, by row. */
  rowsOf(key: string): ReadonlyMap<string, readonly UpdateDot[]> {
    return this.#byKey.get(key) ?? new Map();
  }

  #noteHolder(logKey: string, node: number, atMs: number): void {
    const holders = this.#known.get(logKey)?.holders;
    if (holders?.has(node) === false) holders.set(node, atMs);
  }

  #add(logKey: string, dot: LoggedDot): void {
    this.#known.set(logKey, dot);
    const rows = this.#byKey.get(dot.key) ?? new Map<string, UpdateDot[]>();
    this.#byKey.set(dot.key, rows);
    append(rows, dot.row, dot);
    append(this.#byRequest, dot.requestId, dot);
  }
}

function append(lists: Map<string, UpdateDot[]>, name: string, dot: UpdateDot): void {
  const list = lists.get(name) ?? [];
  lists.set(name, list);
  list.push(dot);
}

/** Stands for the request id, which the steps of a clear do not have. */
export const STEP_OF_CLEAR = "a step of a clear";

/** Whether the row still shows something that was there when the change was made. A step of a clear leaves nothing. */
function hasKept(batch: Batch, partition: number, rowKey: RowKey, hlc: Hlc): boolean {
  const row = recordIn(batch, rowStoreKey(partition, rowKey), readRow);
  return row?.live.some((dot) => dot.payload.hlc <= hlc) === true;
}

const NOTHING: Covers = new VersionVector();
const EVERYTHING: Covers = { covers: () => true };

/** Everything that the coordinator may have known about the row when it compiled a change in the batch. */
function contextIn(batch: Batch, partition: number, rowKey: RowKey): Covers {
  const clock = recordIn(batch, partitionKey(partition), readPartition)?.clock;
  const ahead = recordIn(batch, rowStoreKey(partition, rowKey), readRow)?.ahead;
  return {
    covers: (actor, counter) =>
      clock?.covers(actor, counter) === true || ahead?.covers(actor, counter) === true,
  };
}

function recordIn<T>(
  batch: Batch,
  key: string,
  read: Parameters<typeof openUnlessDamaged<T>>[2],
): T | undefined {
  const record = batch.find((write) => write.key === key)?.value;
  return record && openUnlessDamaged(key, record, read);
}
