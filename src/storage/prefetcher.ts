/**
 * Has rows read from the disk before an operation or a message needs them. A node reads synchronously, so each read that waits for the disk
 * would stop it, and the disk would get only one read at a time.
 *
 * Nothing is kept here: a prefetch only makes the later read fast. So it cannot change what that read returns, and whoever skips it loses
 * nothing but time. It is off while the store answers from memory.
 */
import { type Link, LinkedList, type StoreReaders } from "../runtime/index.js";
import type { StoreKey } from "./store-keys.js";

/** While keys queue up, a load takes up to so many, which spares messages between threads. */
const QUEUED_LOAD_KEYS = 8;

/**
 * The rows for the frames of peers and for the node's upkeep go first. They end work that the cluster has begun, while the request of a client
 * can still be refused.
 */
type Asker = "cluster" | "client";

/** The rows that one operation or one frame waits for. */
export class Prefetch {
  readonly rows: QueuedRow[] = [];
  readonly done: () => void;
  /** How many of the rows have not been read. */
  left = 0;
  /** Whether the disk was asked for one of them. */
  hasBegun = false;

  constructor(done: () => void) {
    this.done = done;
  }
}

/** A row that waits for its read, or is being read. */
class QueuedRow {
  readonly key: StoreKey;
  /** In the order in which they came, so that two operations on one key keep their order. */
  readonly prefetches = new Set<Prefetch>();
  /** Undefined once the read has begun. */
  place: { readonly queue: LinkedList<QueuedRow>; readonly link: Link<QueuedRow> } | undefined;

  constructor(key: StoreKey) {
    this.key = key;
  }
}

interface PrefetcherOwner {
  /** Whether a read of the row needs no store. */
  isInMemory(key: StoreKey): boolean;
  endOfTurn(task: () => void): void;
  /** Runs a callback, which may find the disk broken. */
  guarded(task: () => void): void;
}

export class Prefetcher {
  readonly #readers: StoreReaders | undefined;
  readonly #owner: PrefetcherOwner;
  readonly #rows = new Map<StoreKey, QueuedRow>();
  readonly #queues = { cluster: new LinkedList<QueuedRow>(), client: new LinkedList<QueuedRow>() };
  #loads = 0;
  #isLoadDue = false;
  #isClosed = false;

  constructor(readers: StoreReaders | undefined, owner: PrefetcherOwner) {
    this.#readers = readers;
    this.#owner = owner;
  }

  /** Whether `fetch` is worth a call. */
  get isOn(): boolean {
    return (this.#rows.size > 0 || (this.#readers?.loadsMax ?? 0) > 0) && !this.#isClosed;
  }

  /** The rows that wait for their read, or are being read. */
  get size(): number {
    return this.#rows.size;
  }

  /** Calls `done` once the rows can be read without a wait, and never before it returns. If they can already, it returns undefined instead. */
  fetch(keys: Iterable<StoreKey>, asker: Asker, done: () => void): Prefetch | undefined {
    if (!this.isOn) return undefined;
    const prefetch = new Prefetch(done);
    const queue = this.#queues[asker];
    for (const key of keys) {
      const known = this.#rows.get(key);
      if (known === undefined ? this.#owner.isInMemory(key) : known.prefetches.has(prefetch)) continue;
      const row = known ?? new QueuedRow(key);
      if (known === undefined || (asker === "cluster" && known.place?.queue === this.#queues.client)) {
        row.place?.queue.delete(row.place.link);
        row.place = { queue, link: queue.add(row) };
        this.#rows.set(key, row);
      }
      row.prefetches.add(prefetch);
      prefetch.rows.push(row);
      prefetch.left++;
      prefetch.hasBegun ||= row.place === undefined;
    }
    if (prefetch.left === 0) return undefined;
    this.#loadSoon();
    return prefetch;
  }

  /** Like `fetch` for the node's own upkeep, which waits however long that takes. It runs the task at once if the rows are in memory. */
  after(keys: Iterable<StoreKey>, task: () => void): void {
    if (this.fetch(keys, "cluster", task) === undefined) task();
  }

  /** Its `done` will not be called, and the disk is spared the rows that nobody else waits for. */
  cancel(prefetch: Prefetch): void {
    for (const row of prefetch.rows) {
      if (!row.prefetches.delete(prefetch) || row.prefetches.size > 0 || row.place === undefined) continue;
      row.place.queue.delete(row.place.link);
      this.#rows.delete(row.key);
    }
  }

  /** No `done` is called from now on. */
  close(): void {
    this.#isClosed = true;
  }

  /** The rows of a turn share their loads. */
  #loadSoon(): void {
    if (this.#isLoadDue) return;
    this.#isLoadDue = true;
    this.#owner.endOfTurn(() => {
      this.#isLoadDue = false;
      if (this.#readers !== undefined && !this.#isClosed) this.#load(this.#readers);
    });
  }

  /** If the store has become fast meanwhile, one load at a time still empties the queues. */
  #load(readers: StoreReaders): void {
    const { client, cluster } = this.#queues;
    const loadsMax = Math.max(1, readers.loadsMax);
    while (this.#loads < loadsMax && cluster.size + client.size > 0) {
      const share = Math.ceil((cluster.size + client.size) / loadsMax);
      const count = Math.max(readers.keysPerLoad, Math.min(QUEUED_LOAD_KEYS, share));
      const rows: QueuedRow[] = [];
      for (const queue of [cluster, client])
        for (let link = queue.first; link !== undefined && rows.length < count; link = queue.first) {
          queue.delete(link);
          link.item.place = undefined;
          for (const prefetch of link.item.prefetches) prefetch.hasBegun = true;
          rows.push(link.item);
        }
      this.#loads++;
      readers.load(
        rows.map(({ key }) => key),
        () => this.#loaded(rows),
      );
    }
  }

  #loaded(rows: readonly QueuedRow[]): void {
    this.#loads--;
    this.#loadSoon();
    for (const { key, prefetches } of rows) {
      // A callback may add to this set, or take from it.
      for (const prefetch of prefetches) {
        prefetches.delete(prefetch);
        if (--prefetch.left === 0 && !this.#isClosed) this.#owner.guarded(prefetch.done);
      }
      this.#rows.delete(key);
    }
  }
}
