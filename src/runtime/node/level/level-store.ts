/**
 * The store over LevelDB, or over any other abstract-level database.
 *
 * Reads of single keys use `getSync`: a promise costs several times the read. Writes use a chained batch, which
 * copies each change straight into LevelDB's own buffer; an array batch clones every operation first and takes four
 * times as long for thirty rows.
 */
import {
  type Changes,
  type Entry,
  type Key,
  type KeyRange,
  type Store,
  StoreError,
  type StoreSnapshot,
} from "../../store.js";
import { type CompactionLimits, RangeCompactor } from "./level-compactor.js";
import { asBuffer, BEHIND_ALL_KEYS, bytesOfKey, compactRange, type LevelDatabase } from "./level-database.js";
import { toStoreError } from "./level-error.js";
import { readFirst } from "./level-iterator.js";
import { atThisMoment } from "./level-moment.js";
import { OpenSnapshots } from "./level-open-snapshots.js";
import { LevelSnapshot } from "./level-snapshot.js";
import type { ReadThreads } from "./read-threads.js";

const NO_KEY = Buffer.alloc(0);

/** What the owner of the files hears of an open store. */
interface StoreEvents {
  /** LevelDB says that its files are damaged. */
  corrupt(): void;
  /** A write failed because the disk is full. */
  full(): void;
  /** A read failed for another reason, which may last. */
  unreadable(): void;
  /**
   * Flushes all log files, the oldest first. LevelDB closes a full one without flushing it, and a write with `sync` flushes only the one that
   * it goes to.
   */
  flushLogs(): Promise<void>;
  /** Whether the disk has room for a compaction that takes so many bytes for a while. */
  hasRoom(bytes: number): boolean;
  /** Like `hasRoom`, but no compaction waits for the answer. */
  isFree(bytes: number): boolean;
  /** A compaction that was asked for has freed some room. */
  compacted(freedBytes: number): void;
  closing(): void;
  /** In good order: nothing touches the files any more. Whoever closes the store waits for this, too. */
  closed(): Promise<void>;
}

const UNHEARD: StoreEvents = {
  corrupt: () => undefined,
  full: () => undefined,
  unreadable: () => undefined,
  flushLogs: () => Promise.resolve(),
  hasRoom: () => true,
  isFree: () => true,
  compacted: () => undefined,
  closing: () => undefined,
  closed: () => Promise.resolve(),
};

/** Some tenths of a second on a slow disk. */
const CLEARED_AT_ONCE = 20_000;
/** If compactions have replaced fewer bytes during a snapshot, its tables may stay until the next one ends. */
const REPLACED_BYTES_MIN = 8 * 1024 * 1024;

export class LevelStore implements Store {
  /** Its owner sets them before the first use. They are closed with the store. */
  readers: ReadThreads | undefined;
  readonly #database: LevelDatabase;
  readonly #events: StoreEvents;
  readonly #compactor: RangeCompactor;
  /** Why nothing is read or written any more. */
  #refusal: StoreError | undefined;
  /** The first write that failed: LevelDB may refuse every later one, so this does, until the store is reopened. */
  #failure: StoreError | undefined;
  /** Something was written without `sync` since the last write with it. */
  #hasUnflushed = false;
  /** Ranges that are being cleared. */
  #clears = 0;
  readonly #snapshots: OpenSnapshots;
  #endSnapshots: (() => void) | undefined;
  /** Whether replaced tables are being deleted, and whether more have come since. */
  #deleting: "no" | "yes" | "again" = "no";
  /** LevelDB drops that request if it waits behind two other writes, which happens while a range is cleared. So it is repeated afterwards. */
  #deletesAfterClear = false;
  #closing: Promise<void> | undefined;

  private constructor(database: LevelDatabase, events: StoreEvents, limits?: CompactionLimits) {
    this.#database = database;
    this.#events = events;
    const owner = {
      // Beside a clear, LevelDB may leave the removals in its memory: see `#deletesAfterClear`. A snapshot would keep the old tables
      // beside the new ones, and the disk would fill up.
      mayBegin: (roomBytes: number): boolean =>
        this.#isWritable && this.#clears === 0 && this.#snapshots.count === 0 && events.hasRoom(roomBytes),
      done: (freedBytes: number): void => {
        // A scan may have kept some tables when the last compaction ended.
        void this.#deleteReplacedTables();
        if (freedBytes > 0) events.compacted(freedBytes);
      },
    };
    this.#compactor = new RangeCompactor(database, owner, limits);
    this.#snapshots = new OpenSnapshots(database, {
      isCompacting: () => this.#compactor.isCompacting,
      hasRoomBeyondStep: (bytes) => events.isFree(this.#compactor.roomNeeded() + bytes),
      mustEnd: () => this.#endSnapshots?.(),
    });
  }

  /** Opens `database` and hands out its store. Never calls back before it returns. */
  static open(
    database: LevelDatabase,
    done: (error: StoreError | undefined, store: LevelStore | undefined) => void,
    events: Partial<StoreEvents> = {},
    limits?: CompactionLimits,
  ): void {
    database.open().then(
      () => done(undefined, new LevelStore(database, { ...UNHEARD, ...events }, limits)),
      (error: unknown) => done(toStoreError(error, "cannot open the store"), undefined),
    );
  }

  get(key: Key): Buffer | undefined {
    if (this.#refusal !== undefined) {
      throw this.#refusal;
    }
    try {
      const bytes = bytesOfKey(key);
      return this.readers === undefined ? this.#database.getSync(bytes) : this.readers.read(bytes);
    } catch (error) {
      throw this.#notedRead(toStoreError(error, "cannot read from the store"));
    }
  }

  scan(
    range: KeyRange,
    limit: number,
    done: (error: StoreError | undefined, entries: Entry[]) => void,
  ): void {
    this.#scan(range, limit).then(
      (entries) => done(undefined, entries),
      (error: unknown) => done(this.#notedRead(toStoreError(error, "cannot scan the store")), []),
    );
  }

  write(changes: Changes, sync: boolean, done: (error: StoreError | undefined) => void): void {
    this.#write(changes, sync).then(
      () => done(undefined),
      (error: unknown) => done(toStoreError(error, "cannot write to the store")),
    );
  }

  clear(range: KeyRange, done: (error: StoreError | undefined) => void): void {
    this.#clear(range).then(
      () => done(undefined),
      (error: unknown) => done(this.#noted(toStoreError(error, "cannot remove a range from the store"))),
    );
  }

  compact(range: KeyRange): void {
    this.#compactor.add(range);
  }

  compactAll(removedBytes: number): void {
    this.#compactor.addAll(removedBytes);
  }

  endCompactingAll(): boolean {
    return this.#events.isFree(this.#compactor.ampleRoom()) && this.#compactor.endAll();
  }

  snapshot(ranges: readonly KeyRange[]): StoreSnapshot {
    if (this.#refusal !== undefined) throw this.#refusal;
    const refusal = (): StoreError | undefined => this.#refusal;
    const failed = (error: unknown): StoreError =>
      this.#notedRead(toStoreError(error, "cannot read a snapshot of the store"));
    try {
      const snapshot = new LevelSnapshot(this.#database, ranges, {
        get refusal() {
          return refusal();
        },
        failed,
        closed: () => this.#snapshotClosed(remove()),
      });
      const remove = this.#snapshots.add();
      return snapshot;
    } catch (error) {
      throw failed(error);
    }
  }

  whenSnapshotsMustEnd(end: () => void): void {
    this.#endSnapshots = end;
  }

  /** Its files are damaged or gone: whatever is asked from now on fails with `error`, rather than be answered wrongly. */
  fail(error: StoreError): void {
    this.#refusal ??= error;
  }

  close(done: () => void): void {
    this.#closing ??= this.#close();
    this.#closing.then(done);
  }

  /**
   * The database itself waits for a batch that is being written. A close that fails leaves nothing to do: whoever opens the
   * folder next is told that it is locked.
   */
  async #close(): Promise<void> {
    this.#refusal = new StoreError("CLOSED", "the store is closed");
    this.#compactor.stop();
    this.#snapshots.close();
    this.#events.closing();
    await this.readers?.close();
    await this.#database
      .close()
      .then(() => this.#events.closed())
      .catch(() => undefined);
  }

  /** Reads cause compactions, too, so what was written meanwhile does not tell whether a snapshot has kept replaced tables. */
  #snapshotClosed(replacedBytes: number): void {
    if (this.#isWritable && replacedBytes >= REPLACED_BYTES_MIN) void this.#deleteReplacedTables();
  }

  get #isWritable(): boolean {
    return this.#refusal === undefined && this.#failure === undefined;
  }

  #noted(error: StoreError): StoreError {
    return error.code === "CORRUPT" ? this.#told(error, () => this.#events.corrupt()) : error;
  }

  #notedRead(error: StoreError): StoreError {
    return error.code === "IO" ? this.#told(error, () => this.#events.unreadable()) : this.#noted(error);
  }

  /**
   * The owner of the files notes the failure for the next start. The disk may refuse that for the same reason, and whoever
   * asked must hear of a failed store all the same.
   */
  #told(error: StoreError, tell: () => void): StoreError {
    try {
      tell();
      return error;
    } catch (cause) {
      const { message } = toStoreError(cause, "this could not be noted for the next start");
      return new StoreError(error.code, `${error.message}; ${message}`, error);
    }
  }

  async #scan(range: KeyRange, limit: number): Promise<Entry[]> {
    if (this.#refusal !== undefined) {
      throw this.#refusal;
    }
    if (limit <= 0 || Buffer.compare(range.from, range.to) >= 0) {
      return [];
    }
    return await readFirst(this.#database, range, limit);
  }

  async #write(changes: Changes, sync: boolean): Promise<void> {
    if (this.#refusal !== undefined) {
      throw this.#refusal;
    }
    if (this.#failure !== undefined) {
      throw this.#failure;
    }
    try {
      const batch = this.#database.batch();
      changes.forEach(({ key, value }) => {
        if (value === undefined) {
          batch.del(bytesOfKey(key));
        } else {
          batch.put(bytesOfKey(key), asBuffer(value));
        }
      });
      if (batch.length === 0 && sync) {
        this.#addNothing(batch);
      }
      const flushesAllLogs = sync && !this.#mayLevelDbFlush;
      // A range that is cleared meanwhile makes the next flush a whole one again.
      this.#hasUnflushed = !sync;
      await batch.write({ sync: sync && !flushesAllLogs });
      // A removal of a range may have failed meanwhile. What stands behind its torn record in the log is never read again.
      if (this.#failure !== undefined) throw this.#failure;
      if (flushesAllLogs) await this.#events.flushLogs();
    } catch (error) {
      this.#failure = this.#noted(toStoreError(error, "cannot write to the store"));
      if (this.#failure.code === "DISK_FULL") this.#events.full();
      throw this.#failure;
    }
  }

  /**
   * LevelDB flushes only its newest log, which must not reach the disk before older ones. And if that flush fails during a compaction
   * that this store has started, LevelDB 1.20 ends the process with SIGSEGV.
   */
  get #mayLevelDbFlush(): boolean {
    return !this.#hasUnflushed && this.#clears === 0 && !this.#compactor.isCompacting;
  }

  /**
   * LevelDB does this on a thread of its own. Removals that came one by one would take a millisecond of ours for a few hundred keys.
   *
   * It does not flush its removals, and may go on in a new log meanwhile. After a power cut, a log that ends early before one that was
   * flushed looks as if writes were lost. So while a range is cleared, each flushed write has all logs flushed.
   *
   * It goes in parts: LevelDB cannot interrupt a removal, and waits for it before it closes. After a write that failed, nothing more may be
   * written to the log at all.
   */
  async #clear(range: KeyRange): Promise<void> {
    this.#clears++;
    try {
      let from: Uint8Array | undefined = range.from;
      while (from !== undefined) {
        const problem = this.#refusal ?? this.#failure;
        if (problem !== undefined) throw problem;
        const part = { gte: asBuffer(from), lt: asBuffer(range.to), limit: CLEARED_AT_ONCE };
        await atThisMoment(this.#database, (snapshot) => this.#database.clear({ ...part, snapshot })).catch(
          (error: unknown) => {
            this.#failure ??= toStoreError(error, "cannot remove a range from the store");
            throw this.#failure;
          },
        );
        // The next part begins here, and not at the first key: LevelDB would have to pass all that was removed.
        const [left] = await this.#scan({ from, to: range.to, keysOnly: true }, 1);
        from = left?.[0];
      }
    } finally {
      this.#clears--;
      this.#hasUnflushed = true;
      if (this.#deletesAfterClear) void this.#deleteReplacedTables();
    }
  }

  /**
   * LevelDB deletes tables only when it has made one. A node whose disk they have filled takes no values, so that would not happen by itself.
   * Never rejects: if LevelDB fails here, it refuses the next write.
   */
  async #deleteReplacedTables(): Promise<void> {
    const isUnderWay = this.#deleting !== "no";
    this.#deleting = "again";
    if (isUnderWay) return;
    while (this.#deleting === "again" && this.#isWritable) {
      this.#deleting = "yes";
      this.#deletesAfterClear = this.#clears > 0;
      await compactRange(this.#database, BEHIND_ALL_KEYS, BEHIND_ALL_KEYS)?.catch(() => undefined);
    }
    this.#deleting = "no";
  }

  /** An empty batch never reaches LevelDB, and would flush nothing. This one does, and changes nothing. */
  #addNothing(batch: ReturnType<LevelDatabase["batch"]>): void {
    const held = this.#database.getSync(NO_KEY);
    if (held === undefined) {
      batch.del(NO_KEY);
    } else {
      batch.put(NO_KEY, held);
    }
  }
}
