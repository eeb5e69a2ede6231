/**
 * Inspects a running node for the simulator's invariants and for operators: the state of each partition, how full
 * everything bounded is, and what is on the disk. It changes nothing, except that a scan that finds a damaged row starts
 * its repair, like any other read.
 */
import { type RowKey, rowKeyType } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { type PartitionReplica, rowExpiryMs } from "../../replica/index.js";
import { StoreError } from "../../runtime/index.js";
import type { StartedNode } from "../node.js";
import type { NodeInspection, RowInspection, RowsInspected } from "../node-api.js";

const PAGE_ROWS = 500;

export function inspect(node: StartedNode): NodeInspection {
  return {
    incarnation: node.incarnation,
    partitions: byPartition(node).map((replica) => ({
      partition: replica.partition,
      clock: replica.clock.entries(),
      durableClock: replica.durableClock.entries(),
      floor: replica.floor.entries(),
      closed: replica.durableClock.closed(),
      doubt: replica.doubt,
    })),
    fills: node.fills(),
  };
}

/** Page by page, so what it tells is of one moment only while nothing is written. */
export function inspectRows(node: StartedNode, done: RowsInspected): void {
  const queue = byPartition(node);
  const inspected: RowInspection[] = [];
  const next = (error?: Error): void => {
    const replica = error === undefined ? queue.shift() : undefined;
    if (replica === undefined) return done(error, error === undefined ? inspected : []);
    const found = emptyInspection(replica.partition);
    new ReplicaInspection(replica, found, (failure) => {
      // A partition that has left the node meanwhile was being emptied while it was read.
      if (replica.isHeld) inspected.push(found);
      next(failure);
    }).start();
  };
  next();
}

class ReplicaInspection {
  readonly #replica: PartitionReplica;
  readonly #found: RowInspection;
  readonly #done: (error?: Error) => void;

  constructor(replica: PartitionReplica, found: RowInspection, done: (error?: Error) => void) {
    this.#replica = replica;
    this.#found = found;
    this.#done = done;
  }

  start(): void {
    this.#readRows(undefined);
  }

  #readRows(after: RowKey | undefined): void {
    this.#replica.rows.scan(after, PAGE_ROWS, "durable", (error, rowKeys) => {
      if (error !== undefined) return this.#done(error);
      this.#reading(() => {
        for (const rowKey of rowKeys) this.#addRow(rowKey);
      });
      if (rowKeys.length < PAGE_ROWS) this.#countExpirations();
      else this.#readRows(rowKeys.at(-1));
    });
  }

  /** The caller hears of a store that cannot be read, and the node ends for it. */
  #reading(read: () => void): void {
    try {
      read();
    } catch (unreadable) {
      if (unreadable instanceof StoreError) this.#done(unreadable);
      throw unreadable;
    }
  }

  #addRow(rowKey: RowKey): void {
    const found = this.#found;
    const row = this.#replica.rows.readDurable(rowKey);
    found.rows++;
    if (row.damagedAt !== undefined) found.rowsDamaged++;
    if (!row.ahead.isEmpty) found.rowsAhead++;
    const dotsAhead = [...row.ahead.vector.dots, ...row.ahead.dots];
    for (const { actor } of dotsAhead) found.actorsAhead.add(actor);
    if (rowExpiryMs(rowKey, row.live) > 0) found.rowsExpiring++;
    if (row.live.some(({ payload }) => payload.isTombstone)) {
      found.tombstones++;
      if (dotsAhead.length > 0) found.tombstonesAhead++;
    }
    if (rowKeyType(rowKey) === DataType.multi)
      found.siblingsMax = Math.max(found.siblingsMax, row.live.length);
  }

  /** Up to a page of them: none is what is waited for. */
  #countExpirations(): void {
    this.#replica.rows.expirations.count(undefined, PAGE_ROWS, (error, count) => {
      if (error !== undefined) return this.#done(error);
      this.#found.expirations = count;
      this.#reading(() => this.#countLog());
      this.#done();
    });
  }

  #countLog(): void {
    const { durableClock, floor, log } = this.#replica;
    for (const [actor, counter] of durableClock.entries()) {
      const trimmedUpTo = floor.get(actor);
      this.#found.logEntriesDue += Math.max(0, counter - trimmedUpTo);
      for (const at of log.countersAfter(actor, trimmedUpTo)) if (at <= counter) this.#found.logEntries++;
    }
  }
}

function emptyInspection(partition: number): RowInspection {
  return {
    partition,
    rows: 0,
    tombstones: 0,
    tombstonesAhead: 0,
    rowsAhead: 0,
    actorsAhead: new Set(),
    rowsDamaged: 0,
    rowsExpiring: 0,
    expirations: 0,
    siblingsMax: 0,
    logEntries: 0,
    logEntriesDue: 0,
  };
}

function byPartition(node: StartedNode): PartitionReplica[] {
  return [...node.replicas.values()].sort((a, b) => a.partition - b.partition);
}
