/**
 * Writes rows into one replica as fast as possible, to measure the cost of a write. The store accepts everything and
 * keeps nothing.
 */
import { actorOf, HybridClock, VersionVector } from "../../causality/index.js";
import { encodeRowKey, type RowKey } from "../../codec/index.js";
import { compilePut, DataType } from "../../crdt/index.js";
import { DotJournal, PartitionReplica, PartitionSketch, SketchItems } from "../../replica/index.js";
import type { Store, Timers } from "../../runtime/index.js";
import { GroupCommit } from "../../storage/index.js";

const VALUE_BYTES = 100;

export class RowWriter {
  readonly #replica: PartitionReplica;
  readonly #actor = actorOf(1, 1);
  readonly #keys: RowKey[];
  #endTurn: () => void = () => undefined;

  /** @param hasSketch whether a sketch follows the writes */
  constructor(rows: number, hasSketch: boolean) {
    const sketch = new PartitionSketch(new SketchItems("bench"), hasSketch ? "empty" : undefined);
    const timers: Timers = {
      after: () => ({ cancel: () => undefined }),
      every: () => ({ cancel: () => undefined }),
      endOfTurn: (task) => {
        this.#endTurn = task;
      },
    };
    const commit = new GroupCommit(
      NULL_STORE,
      timers,
      { fsync: "always", fsyncIntervalMs: 100, cacheBytes: 64 * 1024 * 1024 },
      { beforeCommit: () => this.#replica.save(), afterCommit: () => undefined, onFailed: () => undefined },
    );
    this.#replica = new PartitionReplica(
      0,
      { clock: new VersionVector(), floor: new VersionVector(), doubt: undefined },
      sketch,
      {
        commit,
        journal: new DotJournal(commit),
        hlc: new HybridClock(() => 1),
        markDirty: () => undefined,
        reportDamage: () => undefined,
      },
    );
    this.#keys = Array.from({ length: rows }, (_, row) =>
      encodeRowKey(DataType.register, "bucket", Buffer.from(`user:${row}`)),
    );
  }

  /** Writes every row once. A second call overwrites them. */
  writeAll(): void {
    const data = Buffer.alloc(VALUE_BYTES, 7);
    for (const rowKey of this.#keys) {
      const row = this.#replica.rows.readPending(rowKey);
      const intent = compilePut(DataType.register, row, undefined, { data, encoding: 0, expiresAtMs: 0 }, 0);
      this.#replica.mint(this.#actor, rowKey, row, intent, { requestId: undefined, following: 0 });
    }
  }

  /** Ends the turn, which writes the batch. */
  commit(): void {
    this.#endTurn();
  }
}

const NULL_STORE: Store = {
  get: () => undefined,
  scan: (_range, _limit, done) => done(undefined, []),
  write: (_changes, _sync, done) => done(undefined),
  clear: (_range, done) => done(undefined),
  snapshot: () => ({
    read: (keys, _bytesMax, done) =>
      done(
        undefined,
        keys.map(() => undefined),
      ),
    scan: (_range, _most, done) => done(undefined, { entries: [], isLast: true }),
    verify: (done) => done(undefined),
    close: () => undefined,
  }),
  close: (done) => done(),
};
