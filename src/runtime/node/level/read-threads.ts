/**
 * Threads that wait for the disk in the place of the node. They read keys and discard the values, so the node's own read then finds the
 * blocks in memory. They start when reads become slow, and end when they have been idle for a while.
 *
 * LevelDB's asynchronous get would need no threads of ours, but `level` holds a snapshot during each one, and an open snapshot can cost data
 * (`level-moment.ts`). Those gets would also share four threads with the node's writes.
 */
import { extname } from "node:path";
import { performance } from "node:perf_hooks";
import { Worker } from "node:worker_threads";
import type { Log } from "../../log.js";
import type { StoreReaders } from "../../store.js";
import { DiskWaits, type Read } from "./disk-waits.js";
import type { ThreadOrder } from "./read-thread.js";

const READ_THREAD = new URL(`./read-thread${extname(import.meta.url)}`, import.meta.url);
/** A thread has its next keys at hand while the node is busy. */
const LOADS_PER_THREAD = 2;
/** Waking a thread and hearing from it costs as much as several reads from memory, so a load should keep it busy for this long. */
const LOAD_MS = 1;
const LOAD_KEYS_MAX = 16;
/** To learn when the disk is fast again, the node samples a key itself now and then. The next sample is due after this many times the wait of the last. */
const SAMPLE_REST_FACTOR = 100;
const SAMPLE_REST_MS_MIN = 10;
/** The start of a thread takes as much processor time as thousands of reads, so a short need must not start them all. */
const START_REST_MS = 500;
/** Threads end once they have had nothing to do for at least this long. */
const IDLE_MS = 60_000;
/** A small heap makes a thread free the values soon. For its code, V8 would reserve half a gigabyte of addresses. */
const HEAP = { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: 8 };

interface Thread {
  readonly worker: Worker;
  /** The callbacks of its loads, the oldest first. */
  readonly loads: (() => void)[];
}

export class ReadThreads implements StoreReaders {
  readonly #folder: string;
  readonly #read: Read;
  readonly #log: Log;
  #threadsMax: number;
  #waits: DiskWaits;
  #nextSampleAtMs = 0;
  /** Those that take loads. */
  #threads: Thread[] = [];
  /** It takes loads once it has answered an empty one. */
  #starting: Thread | undefined;
  #nextStartAtMs = 0;
  /** One for each thread that has not ended. */
  readonly #exits = new Set<Promise<void>>();
  #idleTimer: NodeJS.Timeout | undefined;
  #wasUsed = false;

  /**
   * @param folder has to be open in this process, with `multithreading`, until `close` has ended
   * @param read reads from it on this thread
   */
  constructor(folder: string, read: Read, threadsMax: number, log: Log) {
    this.#folder = folder;
    this.#read = read;
    this.#waits = new DiskWaits(read);
    this.#threadsMax = threadsMax;
    this.#log = log;
  }

  get loadsMax(): number {
    return this.#waits.isSlow && this.#threadsMax > 0
      ? Math.max(1, this.#threads.length) * LOADS_PER_THREAD
      : 0;
  }

  get keysPerLoad(): number {
    return Math.min(LOAD_KEYS_MAX, Math.ceil(LOAD_MS / this.#waits.meanMs));
  }

  /** The node's own read. Once the threads read first, its time says nothing about the disk any more. */
  read(key: Buffer): Buffer | undefined {
    return this.#waits.isSlow ? this.#read(key) : this.#waits.read(key);
  }

  load(keys: readonly string[], done: () => void): void {
    const ready = this.#leastBusy();
    if (ready?.loads.length !== 0) this.#startIfDue();
    const thread = ready ?? this.#starting;
    if (thread === undefined) return void setImmediate(done);
    this.#wasUsed = true;
    if (keys[0] !== undefined && performance.now() >= this.#nextSampleAtMs) this.#sample(keys[0]);
    send(thread, keys, done);
  }

  /** Never rejects. A thread that still starts would open the folder anew if the node closed it first. */
  async close(): Promise<void> {
    this.#threadsMax = 0;
    this.#endThreads();
    await Promise.all(this.#exits);
  }

  #sample(key: string): void {
    try {
      this.#waits.sample(Buffer.from(key, "latin1"));
    } catch {
      // The read that follows the load meets the same failure, and handles it.
    }
    const restMs = Math.max(SAMPLE_REST_MS_MIN, SAMPLE_REST_FACTOR * this.#waits.lastMs);
    this.#nextSampleAtMs = performance.now() + restMs;
  }

  #leastBusy(): Thread | undefined {
    let best = this.#threads[0];
    for (const thread of this.#threads) if (thread.loads.length < (best?.loads.length ?? 0)) best = thread;
    return best;
  }

  #startIfDue(): void {
    if (this.#starting !== undefined || this.#threads.length >= this.#threadsMax) return;
    if (this.#threads.length > 0 && performance.now() < this.#nextStartAtMs) return;
    try {
      this.#starting = this.#start();
    } catch (error) {
      return this.#giveUp(error);
    }
    send(this.#starting, [], () => {
      if (this.#starting !== undefined) this.#threads.push(this.#starting);
      this.#starting = undefined;
      this.#nextStartAtMs = performance.now() + START_REST_MS;
    });
    if (this.#threads.length > 0) return;
    this.#log.info({}, "reads wait for the disk, so threads prefetch the rows from now on");
    this.#idleTimer = setInterval(() => this.#endIfIdle(), IDLE_MS);
  }

  #start(): Thread {
    const worker = new Worker(READ_THREAD, { workerData: this.#folder, resourceLimits: HEAP });
    const thread: Thread = { worker, loads: [] };
    worker.on("message", () => thread.loads.shift()?.());
    worker.on("error", (error) => this.#giveUp(error));
    const exit = new Promise<void>((resolve) => {
      worker.once("exit", () => {
        this.#exits.delete(exit);
        resolve();
        for (const done of thread.loads.splice(0)) done();
      });
    });
    this.#exits.add(exit);
    return thread;
  }

  #endIfIdle(): void {
    const isIdle =
      !this.#wasUsed &&
      this.#starting === undefined &&
      this.#threads.every(({ loads }) => loads.length === 0);
    this.#wasUsed = false;
    if (!isIdle) return;
    this.#log.info({}, "no read has waited for the disk lately, so the threads that prefetch rows end");
    this.#waits = new DiskWaits(this.#read);
    this.#endThreads();
  }

  /** Further threads would most likely fail in the same way, as for a limit on threads or on open files. */
  #giveUp(error: unknown): void {
    if (this.#threadsMax > 0)
      this.#log.warn(
        { error },
        "a thread that prefetches rows has failed, so the node waits for the disk itself until it is restarted; check its limits on threads, open files and memory, or lower read_threads",
      );
    this.#threadsMax = 0;
    this.#endThreads();
  }

  /** Each thread first does the loads that it has. */
  #endThreads(): void {
    clearInterval(this.#idleTimer);
    for (const thread of [...this.#threads, this.#starting])
      thread?.worker.postMessage(null satisfies ThreadOrder);
    this.#threads = [];
    this.#starting = undefined;
  }
}

function send({ loads, worker }: Thread, keys: readonly string[], done: () => void): void {
  loads.push(done);
  worker.postMessage(keys satisfies ThreadOrder);
}
