/**
 * Group commit: one atomic batch for each turn over a `Store`, with two views of it.
 *
 * All writes of one turn of the event loop share one batch and one flush, and the next batch fills while one is on its
 * way to the disk. The *pending* view shows all writes, because a read-modify-write must see earlier writes of the same
 * commit. The *durable* view shows only what is on disk; replies, digests and state for peers come from it alone (rule
 * 1). A batch in flight becomes visible in the store at an unknown moment. So each batch keeps the previous values of
 * its keys, and durable reads of these keys use them.
 *
 * After a failed write the state of the disk is unknown, and after a failed read or scan nothing on it can be relied on.
 * The object then refuses everything and calls `onFailed` once. Its owner opens the store again under a new incarnation
 * (rule 2).
 */
import type { StoredEntries } from "../codec/index.js";
import { knob, type Store, StoreError, type Timer, type Timers } from "../runtime/index.js";
import { Batch } from "./batch.js";
import { bytesOf, DurableSnapshot } from "./durable-snapshot.js";
import { KeyScan, type RowOfKey } from "./key-scan.js";
import { Prefetcher } from "./prefetcher.js";
import { NOWHERE, RowCache } from "./row-cache.js";
import { RowLists } from "./row-lists.js";
import { isRow, rowRange, type StoreKey, type StoreKeyRange } from "./store-keys.js";

export type FsyncPolicy = "always" | "interval" | "never";

interface GroupCommitSettings {
  readonly fsync: FsyncPolicy;
  readonly fsyncIntervalMs: number;
  readonly cacheBytes: number;
  /** See `hashOfKey`. */
  readonly cacheSeed?: number;
}

/** The calls come in order: `afterCommit` runs before the tasks that wait for the same batch. */
interface CommitHooks {
  /** Adds to the batch that is about to be written what every batch must have. */
  beforeCommit(): void;
  /** The batch is durable. The tasks that wait for it run next. */
  afterCommit(): void;
  /** Called once. Tasks that still wait will never run. */
  onFailed(error: StoreError): void;
}

interface Clear {
  readonly ranges: StoreKeyRange[];
  readonly done: () => void;
}

export class GroupCommit {
  readonly prefetcher: Prefetcher;
  readonly #store: Store;
  readonly #timers: Timers;
  readonly #settings: GroupCommitSettings;
  readonly #hooks: CommitHooks;
  readonly #cache: RowCache;
  readonly #lists: RowLists;
  /**
   * Keys that were looked for in the store and are not there. With logs of format 1, a write looks for its new request id twice, and a
   * look into the store for a key that it does not have takes longer than most other steps of a write.
   */
  readonly #absent = new Set<StoreKey>();
  #filling: Batch;
  #inFlight: Batch | undefined;
  /** What was on its way to the disk at the last probe. */
  #probed: Batch | undefined;
  /** It was still on its way at the next one. */
  #isStanding = false;
  /** What `readPending` found last, as long as nobody has changed it. Whoever writes a row has just read it. */
  #lastKey: StoreKey | undefined;
  #lastValue: Buffer | undefined;
  #lastPlace = NOWHERE;
  #durableBatches = 0;
  #isScheduled = false;
  #isTouched = false;
  /** Whether the last batch was written without a flush. */
  #isUnsynced = false;
  #isFlushDue = false;
  #state: "open" | "failed" | "closing" | "closed" = "open";
  readonly #flushTimer: Timer | undefined;
  /** Why the state is `failed`. */
  #failure: StoreError | undefined;
  readonly #settling = new Set<(error: StoreError | undefined) => void>();
  readonly #closers: (() => void)[] = [];
  readonly #scans = new Set<KeyScan>();
  /** See `addToEach`. */
  readonly #added: (() => void)[] = [];
  /** Ranges that are to be removed, the first of them right now. */
  readonly #clears: Clear[] = [];
  #isDiskLow = false;
  /** Since the store was last asked to compact everything. Nobody knows what an earlier process has removed, so that counts as enough. */
  #removedBytes = COMPACTED_AFTER_BYTES;
  /** What overwritten values have lost since then, less what they have gained. */
  #shrunkBytes = 0;

  constructor(store: Store, timers: Timers, settings: GroupCommitSettings, hooks: CommitHooks) {
    this.#store = store;
    this.#timers = timers;
    this.#settings = settings;
    this.#hooks = hooks;
    this.#cache = new RowCache(settings.cacheBytes, settings.cacheSeed);
    this.#lists = new RowLists(this.#cache);
    this.#filling = new Batch(settings.cacheSeed);
    this.prefetcher = new Prefetcher(store.readers, {
      isInMemory: (key) =>
        this.#cache.has(key) || (this.#filling.writeOf(key) ?? this.#inFlight?.writeOf(key)) !== undefined,
      endOfTurn: (task) => timers.endOfTurn(task),
      guarded: (task) => this.#guarded(task),
    });
    if (settings.fsync === "interval")
      this.#flushTimer = timers.every(settings.fsyncIntervalMs, () => this.#flush());
  }

  /** The memory that the row cache takes, and the most that it may take. */
  get cacheBytes(): { readonly size: number; readonly max: number } {
    return { size: this.#cache.bytes, max: this.#cache.bytesMax };
  }

  /**
   * What waits to be written once the present batch is durable. From `isBehind` on, there is room for what cannot come later,
   * such as pages that were asked for.
   */
  get fillingBytes(): { readonly size: number; readonly max: number } {
    return { size: this.#filling.bytes, max: behindBytes() + ASKED_BYTES };
  }

  /** The disk stands still, or takes less than comes in. Whoever can do without a write now must not add it. */
  get isBehind(): boolean {
    return this.#isStanding || this.#filling.bytes >= behindBytes();
  }

  /** Scans that have not ended. */
  get scansInFlight(): number {
    return this.#scans.size;
  }

  /** The value after the last write of this node, durable or not. Throws `StoreError`. */
  readPending(key: StoreKey): Buffer | undefined {
    const write = this.#filling.writeOf(key);
    if (write !== undefined) return write.value;
    this.#readBefore(key);
    return this.#lastValue;
  }

  /** The value as it is on disk. Throws `StoreError`. */
  readDurable(key: StoreKey): Buffer | undefined {
    const write = this.#inFlight?.writeOf(key) ?? this.#filling.writeOf(key);
    return write === undefined ? this.#readStore(key) : write.before;
  }

  /**
   * Like `readPending`, but reads from the disk and not from the cache. It corrects the cache if the disk has something
   * else. Throws `StoreError`.
   */
  readStored(key: StoreKey): Buffer | undefined {
    const write = this.#filling.writeOf(key) ?? this.#inFlight?.writeOf(key);
    if (write !== undefined) return write.value;
    const value = this.#store.get(key);
    this.#cache.refresh(key, value);
    this.#lists.update([{ key, value }]);
    this.#forgetLast();
    return value;
  }

  /**
   * Finds damage while no client reads anything: a store that has found its files damaged refuses every read from then
   * on. Throws `StoreError`.
   */
  probe(): void {
    this.#isStanding = this.#inFlight !== undefined && this.#inFlight === this.#probed;
    this.#probed = this.#inFlight;
    this.#store.get(PROBED);
  }

  /** The number of the batch that takes the writes of now. */
  get fillingBatch(): number {
    return this.#durableBatches + (this.#inFlight === undefined ? 1 : 2);
  }

  isDurable(batch: number): boolean {
    return batch <= this.#durableBatches;
  }

  /** Adds a write to the batch of this turn. An undefined value removes the key. Throws `StoreError`. */
  write(key: StoreKey, value: Buffer | undefined): void {
    const write = this.#filling.writeOf(key);
    if (write !== undefined) this.#filling.replace(write, value);
    else {
      if (this.#lastKey !== key) this.#readBefore(key);
      this.#filling.add({ key, value, before: this.#lastValue, place: this.#lastPlace });
      this.#forgetLast();
    }
    this.#schedule();
  }

  /**
   * Like `write`, but does not read the previous value, which saves time. It is for keys that nobody reads in the
   * durable view while the batch is in flight, such as log entries, clocks and marks, or the rows of a copy.
   */
  put(key: StoreKey, value: Buffer | undefined): void {
    this.#filling.put(key, value);
    if (this.#lastKey === key) this.#forgetLast();
    this.#schedule();
  }

  /** Like a `put` that removes the key, for a value of about so many bytes. See `setDiskLow`. */
  remove(key: StoreKey, bytes: number): void {
    this.#removedBytes += bytes;
    this.put(key, undefined);
  }

  /** Like a `put` of each entry, at a fraction of the cost. All have to be rows of the partition. */
  putRows(partition: number, rows: StoredEntries): void {
    this.#filling.putRows(partition, rows);
    this.#forgetLast();
    this.#schedule();
  }

  /**
   * Like `put`, and the batch is flushed under every policy. It is for the rare records on which the whole cluster relies, such as
   * votes and layouts. An operator who accepts the loss of the latest writes has not accepted the loss of these.
   */
  putFlushed(key: StoreKey, value: Buffer): void {
    this.#isFlushDue = true;
    this.put(key, value);
  }

  /** The batch of this turn is flushed under every policy, and all earlier ones with it. It is for old writes that another node is about to drop. */
  flushSoon(): void {
    if (this.#settings.fsync === "always") return;
    this.#isFlushDue = true;
    this.touch();
  }

  /**
   * Removes all keys of some ranges that nobody reads or writes any more, and calls back once that is durable. There is no call if
   * the disk fails first. A crash may leave a part of them.
   */
  clear(ranges: readonly StoreKeyRange[], done: () => void): void {
    this.#clears.push({ ranges: [...ranges], done });
    // One after the other: each takes one of the few threads that the batches need, too.
    if (this.#clears.length === 1) this.#clearNext();
  }

  /** Lets the store free the room of ranges that were cleared and stay empty. See `Store`. */
  compact(ranges: readonly StoreKeyRange[]): void {
    for (const range of ranges) this.#store.compact?.(bytesOf(range));
  }

  /**
   * A store frees the room of removed values in the course of later writes, and a disk that is nearly full gets none. So while it is, the
   * store is asked to compact each time that enough was removed. What it gives up when the disk has room again is due the next time.
   */
  setDiskLow(isLow: boolean): void {
    if (this.#isDiskLow && !isLow && this.#store.endCompactingAll?.() === true)
      this.#removedBytes += COMPACTED_AFTER_BYTES;
    this.#isDiskLow = isLow;
    this.#compactIfDue();
  }

  /** `add` adds to every batch that is about to be written. */
  addToEach(add: () => void): void {
    this.#added.push(add);
  }

  /** Makes sure that a batch is written soon, even an empty one, because `beforeCommit` will add to it. */
  touch(): void {
    this.#isTouched = true;
    this.#schedule();
  }

  /**
   * Runs `task` once everything written so far is on its way to the disk. A crash may still lose it. If the disk fails first, the
   * task never runs. Where batches are not flushed one by one, there is no flush to use the time of, and the task waits until they
   * count as durable.
   */
  whenUnderWay(task: () => void): void {
    if (this.#settings.fsync !== "always") return this.whenDurable(task);
    if (!this.#filling.isEmpty || this.#isTouched) this.#filling.sending.push(task);
    else this.#timers.endOfTurn(() => this.#guarded(task));
  }

  /** Runs `task` once everything written so far is durable. If the disk fails first, the task never runs. */
  whenDurable(task: () => void): void {
    if (!this.#filling.isEmpty || this.#isTouched) this.#filling.waiting.push(task);
    else if (this.#inFlight !== undefined) this.#inFlight.waiting.push(task);
    else this.#timers.endOfTurn(() => this.#guarded(task));
  }

  /** Runs `task` once the batch of this turn is durable, before all tasks of `whenDurable`. They may rely on what it changes. */
  firstWhenDurable(task: () => void): void {
    this.#filling.first.push(task);
    this.touch();
  }

  /** Like `whenDurable`, but also calls back when the disk fails first, or has failed. */
  whenSettled(done: (error: StoreError | undefined) => void): void {
    if (this.#failure !== undefined) return done(this.#failure);
    this.#settling.add(done);
    this.whenDurable(() => {
      if (this.#settling.delete(done)) done(undefined);
    });
  }

  /**
   * Calls back with a snapshot of what is durable in some ranges. There is no call if the disk fails first. The snapshot is taken when
   * no batch is on its way to the disk, because the store might already show such a batch.
   */
  snapshot(ranges: readonly StoreKeyRange[], done: (snapshot: DurableSnapshot) => void): void {
    const take = (): void => {
      const owner = {
        failed: this.#readFailed.bind(this),
        guarded: this.#guarded.bind(this),
        later: (task: () => void) => void this.#timers.after(0, () => this.#guarded(task)),
      };
      done(new DurableSnapshot(this.#store.snapshot(ranges.map(bytesOf)), owner));
    };
    if (this.#inFlight === undefined) this.#guarded(take);
    else this.#inFlight.waiting.push(take);
  }

  /** See `Store`. */
  whenSnapshotsMustEnd(end: () => void): void {
    this.#store.whenSnapshotsMustEnd?.(() => this.#guarded(end));
  }

  /**
   * Passes the keys of a range that have a value to `done`, in order and at most `limit`. Fewer than `limit` keys mean
   * that the range has no more. `done` may read the values in the same view, as long as it does so in the same turn.
   *
   * @param rowOf for the scan of an index: the row that `done` will read for a key, if any. The scan prefetches these rows
   */
  scanKeys(
    range: StoreKeyRange,
    limit: number,
    view: "pending" | "durable",
    done: (error: StoreError | undefined, keys: StoreKey[]) => void,
    rowOf?: RowOfKey,
  ): void {
    const scan = new KeyScan(range, rowOf);
    this.#scans.add(scan);
    const end = (error: StoreError | undefined, keys: StoreKey[]): void => {
      this.#scans.delete(scan);
      done(error, keys);
    };
    const listed = this.listedKeys(range, Number.POSITIVE_INFINITY);
    if (listed === undefined) return this.#scanOn(scan, limit, view, end);
    scan.take(listed, false);
    this.#timers.endOfTurn(() =>
      this.#guarded(() =>
        this.#state === "closed"
          ? end(closed(), [])
          : end(undefined, this.#present(scan, view).slice(0, limit)),
      ),
    );
  }

  /**
   * What `scanKeys` would find in the durable view, if that is known without the store; see `RowLists`. A scan brings the rows from a slow
   * disk on another thread, so there it is spared only if the cache has them all.
   */
  listedKeys(range: StoreKeyRange, limit: number): StoreKey[] | undefined {
    const keys = this.#lists.within(range, limit);
    return this.prefetcher.isOn && keys?.some((key) => !this.#cache.has(key)) === true ? undefined : keys;
  }

  /**
   * Writes and flushes everything that is pending, and then closes the store. After a failure, it only closes the
   * store.
   */
  close(done: () => void): void {
    if (this.#state === "closed") return this.#store.close(done);
    this.#closers.push(done);
    if (this.#state === "closing") return;
    this.#flushTimer?.cancel();
    if (this.#state === "failed") return this.#closeStore();
    this.#state = "closing";
    this.#schedule();
  }

  #forgetLast(): void {
    this.#lastKey = undefined;
    this.#lastValue = undefined;
  }

  #compactIfDue(): void {
    const bytes = this.#removedBytes + this.#shrunkBytes;
    if (!this.#isDiskLow || bytes < COMPACTED_AFTER_BYTES) return;
    this.#removedBytes = 0;
    this.#shrunkBytes = 0;
    this.#store.compactAll?.(bytes);
  }

  #clearNext(): void {
    const [next] = this.#clears;
    // What was written to the ranges before has to be in the store by then.
    if (next !== undefined) this.whenDurable(() => this.#clearRanges(next));
  }

  #clearRanges(clear: Clear): void {
    const range = clear.ranges.shift();
    if (range === undefined) {
      this.touch();
      this.whenDurable(clear.done);
      this.#clears.shift();
      return this.#clearNext();
    }
    this.#store.clear(bytesOf(range), (error) => {
      if (this.#state === "closed" || this.#state === "failed") return;
      if (error !== undefined) return this.#readFailed(error);
      if (isRow(range.from)) this.#cache.forget(range);
      for (const scan of this.#scans) scan.overlapsClear = true;
      this.#forgetLast();
      this.#clearRanges(clear);
    });
  }

  /** Asks the store until there are `limit` keys, because a shorter result means that the range has no more. */
  #scanOn(
    scan: KeyScan,
    limit: number,
    view: "pending" | "durable",
    done: (error: StoreError | undefined, keys: StoreKey[]) => void,
  ): void {
    this.#store.scan(scan.rest, limit, (error, entries) => {
      if (error !== undefined) this.#readFailed(error);
      const problem = error ?? (this.#state === "closed" ? closed() : undefined);
      // Whoever is told may read on from a store that is gone.
      this.#guarded(() => {
        if (problem !== undefined) return done(problem, []);
        const stored = entries.map(([key]) => key.toString("latin1") as StoreKey);
        scan.take(stored, entries.length === limit);
        this.prefetcher.after(scan.rowsOf(stored), () => {
          const keys = this.#present(scan, view);
          if (scan.isComplete && view === "durable" && !scan.overlapsClear)
            this.#lists.offer(scan.range, keys);
          if (keys.length >= limit || scan.isComplete) done(undefined, keys.slice(0, limit));
          else this.#scanOn(scan, limit, view, done);
        });
      });
    });
  }

  #present(scan: KeyScan, view: "pending" | "durable"): StoreKey[] {
    for (const batch of [this.#inFlight, this.#filling])
      for (const key of batch?.keysFor(scan.range) ?? []) scan.change(key);
    return scan.present(
      (key) => (view === "pending" ? this.readPending(key) : this.readDurable(key)) !== undefined,
    );
  }

  /** Finds the value before the batch of this turn, and keeps it as the last one. */
  #readBefore(key: StoreKey): void {
    const write = this.#inFlight?.writeOf(key);
    this.#lastValue = write === undefined ? this.#readStore(key) : write.value;
    this.#lastPlace = write === undefined && isRow(key) ? this.#cache.lastPlace : NOWHERE;
    this.#lastKey = key;
  }

  /** Only rows are cached, because they are read again. Everything else hardly ever is, and would push rows out. */
  #readStore(key: StoreKey): Buffer | undefined {
    if (!isRow(key)) return this.#readUncached(key);
    const cached = this.#cache.get(key);
    if (cached !== "unknown") return cached;
    const value = this.#store.get(key);
    this.#cache.set(key, value);
    return value;
  }

  #readUncached(key: StoreKey): Buffer | undefined {
    if (this.#absent.has(key)) return undefined;
    const value = this.#store.get(key);
    if (value !== undefined) return value;
    if (this.#absent.size >= ABSENT_KEYS_MAX) this.#absent.clear();
    this.#absent.add(key);
    return undefined;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#inFlight !== undefined) return;
    if (this.#state === "failed" || this.#state === "closed") return;
    this.#isScheduled = true;
    this.#timers.endOfTurn(() => {
      this.#isScheduled = false;
      this.#commit();
    });
  }

  /** If a batch is in flight, the next one is flushed, and the whole file with it. */
  #flush(): void {
    if (!this.#isUnsynced) return;
    this.#isFlushDue = true;
    this.#schedule();
  }

  #commit(): void {
    if (this.#inFlight !== undefined || this.#state === "failed" || this.#state === "closed") return;
    const isFlush = this.#isFlushDue || (this.#state === "closing" && this.#isUnsynced);
    if (this.#filling.isEmpty && !this.#isTouched && !isFlush) {
      if (this.#state === "closing") this.#closeStore();
      return;
    }
    this.#isTouched = false;
    this.#isFlushDue = false;
    this.#hooks.beforeCommit();
    for (const add of this.#added) add();
    const batch = this.#filling;
    this.#filling = new Batch(this.#settings.cacheSeed);
    this.#inFlight = batch;
    const sync = this.#settings.fsync === "always" || isFlush;
    this.#isUnsynced = !sync;
    this.#store.write(batch, sync, (error) => this.#committed(batch, error));
    for (const task of batch.sending) this.#guarded(task);
  }

  #committed(batch: Batch, error: StoreError | undefined): void {
    if (this.#state === "closed") return;
    if (error !== undefined) return this.#fail(error);
    for (const { before, key, place, value } of batch.writes) {
      if (before !== undefined) {
        if (value === undefined) this.#removedBytes += key.length + before.length;
        else this.#shrunkBytes += before.length - value.length;
      }
      if (isRow(key) && place === undefined) this.#cache.refresh(key, value);
      else if (isRow(key)) this.#cache.set(key, value, place);
      else if (this.#absent.size > 0) this.#absent.delete(key);
    }
    this.#lists.update(batch.writes);
    // Earlier growth must not hide later deletes, which leave small tombstones in place of values.
    this.#shrunkBytes = Math.max(0, this.#shrunkBytes);
    for (const partition of batch.packedPartitions) this.#cache.forget(rowRange(partition));
    for (const scan of this.#scans) for (const key of batch.keysFor(scan.range)) scan.change(key);
    this.#inFlight = undefined;
    this.#isStanding = false;
    this.#durableBatches++;
    this.#compactIfDue();
    this.#hooks.afterCommit();
    for (const task of batch.first) this.#guarded(task);
    for (const task of batch.waiting) this.#guarded(task);
    const hasMore = !this.#filling.isEmpty || this.#isTouched || this.#isFlushDue;
    if (hasMore || this.#state === "closing") this.#schedule();
  }

  /** Runs a callback. Callbacks read from the store, and a read may find that the disk is broken. */
  #guarded(task: () => void): void {
    try {
      task();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#fail(error);
    }
  }

  /** A failed scan says as much about the disk as a failed write. */
  #readFailed(error: StoreError): void {
    if (error.code !== "CLOSED") this.#fail(error);
  }

  #fail(error: StoreError): void {
    if (this.#state === "failed" || this.#state === "closed") return;
    const isClosing = this.#state === "closing";
    this.#state = "failed";
    this.#failure = error;
    this.#hooks.onFailed(error);
    for (const done of this.#settling) done(error);
    this.#settling.clear();
    if (isClosing) this.#closeStore();
  }

  #closeStore(): void {
    this.#state = "closed";
    this.#store.close(() => {
      for (const done of this.#closers.splice(0)) done();
    });
  }
}

function closed(): StoreError {
  return new StoreError("CLOSED", "the store was closed");
}

/** A disk that keeps up never has so much to write at once. */
const BEHIND_BYTES = 64 * 1024 * 1024;
/** More than all catch-ups of a node ask for at a time. */
const ASKED_BYTES = 64 * 1024 * 1024;

function behindBytes(): number {
  return knob("filling-batch-bytes", BEHIND_BYTES);
}

/** Fewer removed bytes are not worth a compaction. */
const COMPACTED_AFTER_BYTES = 1024 * 1024;

/** More than there are writes under way. */
const ABSENT_KEYS_MAX = 10_000;

/** No record has this key. */
const PROBED = Buffer.from("-");
