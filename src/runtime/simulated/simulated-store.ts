/**
 * The store of one simulated process: its calls take virtual time, its effects lie in the disk's contents and
 * outlive it. A batch becomes visible when the write begins or when it ends, by chance, and fails the way LevelDB
 * does: with an unknown outcome, and every later write with it.
 */
import { knob } from "../knobs.js";
import {
  type Changes,
  type Entry,
  type Key,
  type KeyRange,
  type Store,
  StoreError,
  type StoreSnapshot,
} from "../store.js";
import type { DiskModel } from "./disk-model.js";
import { toKey } from "./ordered-bytes.js";
import { SimulatedReaders } from "./simulated-readers.js";
import { SimulatedSnapshot } from "./simulated-snapshot.js";
import type { SimulatedTimers } from "./simulated-timers.js";
import { type Batch, type StoreContents, toBatch } from "./store-contents.js";

/** LevelDB clears a range in batches of 16 KiB of keys. With smaller ones, short runs see a part of it, too. */
const CLEARED_KEYS = 16;

interface WriteInFlight {
  readonly batch: Batch;
  readonly sync: boolean;
  readonly isApplied: boolean;
}

/** Looks on from outside. */
export interface StoreWatcher {
  /** Each batch, once it is written. */
  batchWritten(batch: Batch, isSynced: boolean): void;
  /** A batch that has reached the disk, although its write has failed or its process has crashed. It may still get lost. */
  batchUnconfirmed?(batch: Batch): void;
  /** So many records were looked for, be they there or not, or found by a scan. */
  recordsRead(count: number): void;
}

interface StoreHooks {
  readonly watcher: StoreWatcher | undefined;
  /** Called once, when it was closed or its process has crashed. */
  onClosed(): void;
}

export class SimulatedStore implements Store {
  readonly readers: SimulatedReaders | undefined;
  readonly #contents: StoreContents;
  readonly #model: DiskModel;
  readonly #process: SimulatedTimers;
  readonly #hooks: StoreHooks;
  #inFlight: WriteInFlight | undefined;
  /** Parts of cleared ranges that wait for the write in flight. */
  #clearing: (() => void)[] = [];
  #failure: StoreError | undefined;
  #damage: StoreError | undefined;
  #state: "open" | "closing" | "closed" = "open";
  #closers: (() => void)[] = [];

  constructor(contents: StoreContents, model: DiskModel, process: SimulatedTimers, hooks: StoreHooks) {
    this.#contents = contents;
    this.#model = model;
    this.#process = process;
    this.#hooks = hooks;
    const threads = knob("read-threads", 0);
    this.readers = threads > 0 ? new SimulatedReaders(threads, model, process) : undefined;
  }

  get(key: Key): Buffer | undefined {
    const refusal = this.#refusal;
    if (refusal !== undefined) {
      throw refusal;
    }
    this.#hooks.watcher?.recordsRead(1);
    const held = this.#contents.bytes.get(toKey(key));
    return held === undefined ? undefined : Buffer.from(held);
  }

  scan(
    range: KeyRange,
    limit: number,
    done: (error: StoreError | undefined, entries: Entry[]) => void,
  ): void {
    const refusal = this.#refusal;
    if (refusal !== undefined) {
      this.#process.endOfTurn(() => done(refusal, []));
      return;
    }
    // Read now, answered later: LevelDB's iterator sees the store as it is when the iterator is made.
    const bytes = this.#contents.bytes;
    const entries: Entry[] = [];
    for (const key of bytes.range(toKey(range.from), toKey(range.to), limit, range.reverse === true)) {
      const value = bytes.get(key);
      if (value !== undefined) {
        entries.push([Buffer.from(key, "latin1"), Buffer.from(value)]);
      }
    }
    this.#hooks.watcher?.recordsRead(entries.length);
    this.#model.perform("scan", () => this.#process.deliver(() => done(undefined, entries)));
  }

  write(changes: Changes, sync: boolean, done: (error: StoreError | undefined) => void): void {
    const refusal = this.#refusal ?? this.#failure;
    if (refusal !== undefined) {
      this.#process.endOfTurn(() => done(refusal));
      return;
    }
    if (this.#inFlight !== undefined) {
      throw new Error("a write began before the one before it had called back");
    }
    const failure = this.#model.takeWriteFailure();
    const write = { batch: toBatch(changes), sync, isApplied: this.#model.random.chance(0.5) };
    if (write.isApplied) {
      this.#contents.apply(write.batch);
    }
    this.#inFlight = write;
    this.#model.perform(sync ? "sync" : "write", () => {
      if (this.#inFlight === write) {
        const error = this.#complete(write, failure);
        for (const clearNext of this.#clearing.splice(0)) clearNext();
        this.#process.deliver(() => done(error));
        this.#closeWhenIdle();
      }
    });
  }

  clear(range: KeyRange, done: (error: StoreError | undefined) => void): void {
    const { time } = this.#model;
    const end = (error: StoreError | undefined): void => this.#process.deliver(() => done(error));
    const clearNext = (): void => {
      const refusal = this.#refusal ?? this.#failure;
      if (refusal !== undefined) return end(refusal);
      const keys = this.#contents.bytes.range(toKey(range.from), toKey(range.to), CLEARED_KEYS, false);
      if (keys.length === 0) return end(undefined);
      const batch = keys.map((key) => ({ key, value: undefined }));
      this.#contents.apply(batch);
      this.#hooks.watcher?.batchWritten(batch, false);
      clearLater();
    };
    const clearLater = (): void => {
      time.schedule(this.#model.durationMs("write"), () => {
        if (this.#inFlight === undefined) clearNext();
        else this.#clearing.push(clearNext);
      });
    };
    clearLater();
  }

  snapshot(ranges: readonly KeyRange[]): StoreSnapshot {
    const refusal = this.#refusal;
    if (refusal !== undefined) throw refusal;
    return new SimulatedSnapshot(
      this.#contents.bytes,
      ranges,
      this.#model,
      this.#process,
      () => this.#refusal,
    );
  }

  close(done: () => void): void {
    if (this.#state === "closed") {
      this.#process.endOfTurn(done);
      return;
    }
    this.#closers.push(done);
    if (this.#state === "open") {
      this.#state = "closing";
      this.#closeWhenIdle();
    }
  }

  /** Whatever is asked from now on fails so. */
  fail(damage: StoreError): void {
    this.#damage = damage;
  }

  /** The process is gone. What it was writing is on the disk or not, by chance, and never in part. */
  crash(): void {
    if (this.#state === "closed") {
      return;
    }
    const write = this.#inFlight;
    this.#inFlight = undefined;
    this.#state = "closed";
    if (write !== undefined) {
      this.#settle(write);
    }
    this.#hooks.onClosed();
  }

  get #refusal(): StoreError | undefined {
    return this.#state === "open" ? this.#damage : closed();
  }

  #settle(write: WriteInFlight): void {
    const random = this.#model.random;
    const hasHappened = random.chance(0.5);
    if (hasHappened && !write.isApplied) {
      this.#contents.apply(write.batch);
    }
    if (!hasHappened && write.isApplied) {
      this.#contents.undoLast();
    }
    if (hasHappened) this.#hooks.watcher?.batchUnconfirmed?.(write.batch);
    if (hasHappened && write.sync && random.chance(0.5)) {
      this.#contents.flush();
    }
  }

  /** What the caller is told. A batch whose flush failed lies in the log, and may be gone when that is read again. */
  #complete(write: WriteInFlight, failure: StoreError | undefined): StoreError | undefined {
    this.#inFlight = undefined;
    if (failure === undefined && !write.isApplied) {
      this.#contents.apply(write.batch);
    }
    const syncFailure = write.sync && failure === undefined ? this.#model.takeSyncFailure() : undefined;
    this.#failure = failure ?? syncFailure;
    if (syncFailure !== undefined) {
      this.#contents.failFlush();
    } else if (failure === undefined) {
      if (write.sync) {
        this.#contents.flush();
      }
      this.#hooks.watcher?.batchWritten(write.batch, write.sync);
    }
    if (syncFailure !== undefined || (failure !== undefined && write.isApplied))
      this.#hooks.watcher?.batchUnconfirmed?.(write.batch);
    return this.#failure;
  }

  #closeWhenIdle(): void {
    if (this.#state !== "closing" || this.#inFlight !== undefined) {
      return;
    }
    this.#model.time.schedule(this.#model.durationMs("write"), () => {
      if (this.#state === "closing") {
        this.#state = "closed";
        this.#hooks.onClosed();
        for (const closer of this.#closers) {
          this.#process.deliver(closer);
        }
        this.#closers = [];
      }
    });
  }
}

function closed(): StoreError {
  return new StoreError("CLOSED", "the store is closed");
}
