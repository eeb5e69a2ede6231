/** The threads of a simulated store whose reads wait for the disk. Now and then the store is fast for a while, so that prefetching ends and begins. */
import type { StoreReaders } from "../store.js";
import type { DiskModel } from "./disk-model.js";
import type { SimulatedTimers } from "./simulated-timers.js";

const FAST_CHANCE = 0.02;
const FAST_MS_MAX = 200;
/** Such a load lets many operations and frames pile up behind it. */
const STALL_CHANCE = 0.01;
const STALL_MS_MAX = 100;

export class SimulatedReaders implements StoreReaders {
  readonly keysPerLoad = 1;
  readonly #threads: number;
  readonly #model: DiskModel;
  readonly #process: SimulatedTimers;
  #isFast = false;

  constructor(threads: number, model: DiskModel, process: SimulatedTimers) {
    this.#threads = threads;
    this.#model = model;
    this.#process = process;
  }

  get loadsMax(): number {
    return this.#isFast ? 0 : this.#threads;
  }

  load(_keys: readonly string[], done: () => void): void {
    const { random, time } = this.#model;
    const stallMs = random.chance(STALL_CHANCE) ? random.between(0, STALL_MS_MAX) : 0;
    time.schedule(this.#model.durationMs("load") + stallMs, () => this.#process.deliver(done));
    if (this.#isFast || !random.chance(FAST_CHANCE)) return;
    this.#isFast = true;
    time.schedule(random.between(0, FAST_MS_MAX), () => {
      this.#isFast = false;
    });
  }
}
