/**
 * Tells from samples of the node's own reads whether they wait for the disk. LevelDB cannot say that, because the system's cache of files is
 * hidden from it. A wrong verdict costs speed, and nothing else.
 */
import { readFileSync } from "node:fs";
import { performance } from "node:perf_hooks";

/** A read from memory mostly takes less, even if it has to decompress a block. */
const FROM_MEMORY_MS = 0.1;
/** One of so many reads is a sample. */
const SAMPLED_READS = 8;
/** About so many of the last samples count. */
const SAMPLES = 32;
/** With this bound, a few long waits do not make a verdict. */
const COUNTED_MS_MAX = 2;
/** Below this mean wait, a node whose cores are busy loses more by handing its reads to other threads than it gains. */
const SLOW_MS = 0.2;
const FAST_MS = SLOW_MS / 2;

export type Read = (key: Buffer) => Buffer | undefined;

/** What the scheduler has counted for this thread. */
interface Scheduled {
  /** How often it has waited for something other than a core. */
  readonly sleeps: number;
  /** How long it has waited for a core. */
  readonly queuedMs: number;
}

interface Instruments {
  nowMs(): number;
  /** Undefined if the system does not say. */
  scheduled(): Scheduled | undefined;
}

export class DiskWaits {
  readonly #read: Read;
  readonly #instruments: Instruments;
  #reads = 0;
  /** Whether a read since the last sample took long. Otherwise the next sample needs no measuring. */
  #isSuspect = false;
  #meanMs = 0;
  #lastMs = 0;
  #isSlow = false;

  constructor(read: Read, instruments: Instruments = { nowMs: () => performance.now(), scheduled }) {
    this.#read = read;
    this.#instruments = instruments;
  }

  get isSlow(): boolean {
    return this.#isSlow;
  }

  /** How long a read has waited lately. */
  get meanMs(): number {
    return this.#meanMs;
  }

  /** How long the last sample has waited, as far as that counts. */
  get lastMs(): number {
    return this.#lastMs;
  }

  /** Reads a key, and now and then takes that as a sample. */
  read(key: Buffer): Buffer | undefined {
    if (++this.#reads === SAMPLED_READS) {
      this.#reads = 0;
      if (this.#isSuspect) return this.sample(key);
      this.#note(0);
    }
    const begunAtMs = this.#instruments.nowMs();
    const value = this.#read(key);
    this.#isSuspect ||= this.#instruments.nowMs() - begunAtMs > FROM_MEMORY_MS;
    return value;
  }

  /** A read also takes long if it opens a table, has a large value, or waits for a core. Other threads are no help then. */
  sample(key: Buffer): Buffer | undefined {
    const before = this.#instruments.scheduled();
    const begunAtMs = this.#instruments.nowMs();
    const value = this.#read(key);
    let ms = this.#instruments.nowMs() - begunAtMs;
    const after = ms > FROM_MEMORY_MS ? this.#instruments.scheduled() : undefined;
    if (before !== undefined && after !== undefined)
      ms = after.sleeps === before.sleeps ? 0 : ms - (after.queuedMs - before.queuedMs);
    this.#isSuspect = false;
    this.#note(ms > FROM_MEMORY_MS ? Math.min(ms, COUNTED_MS_MAX) : 0);
    return value;
  }

  #note(waitedMs: number): void {
    this.#lastMs = waitedMs;
    this.#meanMs += (waitedMs - this.#meanMs) / SAMPLES;
    this.#isSlow = this.#meanMs >= (this.#isSlow ? FAST_MS : SLOW_MS);
  }
}

/** Only Linux has these counts, and some sandboxes always show 0. */
function scheduled(): Scheduled | undefined {
  const sleeps = Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(ofThread("status"))?.[1]);
  const queuedNs = Number(ofThread("schedstat").split(" ")[1] ?? 0);
  return sleeps > 0 ? { sleeps, queuedMs: queuedNs / 1e6 } : undefined;
}

/** Empty if the file cannot be read. */
function ofThread(file: string): string {
  try {
    return readFileSync(`/proc/thread-self/${file}`, "latin1");
  } catch {
    return "";
  }
}
