/** Makes calls at a steady rate, whether the nodes keep up or not, and keeps their latencies. */
import type { AtollClient } from "../src/client/index.js";
import { VALUE_BYTES } from "./ceilings/index.js";
import { keyOf } from "./fill-rows.js";

/** The calls that have ended in some time. Latencies are those of the calls that succeeded, in milliseconds. */
export interface Taken {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly count: number;
  readonly failures: number;
}

/** @param number how many calls were begun before this one */
type Call = (number: number) => Promise<unknown>;

/** Half reads, half updates, each of a random row among so many. */
export function readsAndUpdates(db: AtollClient, bucketName: string, rows: number): Call {
  const bucket = db.register<Uint8Array>(bucketName);
  return (number) => {
    const key = keyOf(Math.floor(Math.random() * rows));
    return number % 2 === 0 ? bucket.get(key) : bucket.put(key, Buffer.alloc(VALUE_BYTES, 0x62));
  };
}

export class SteadyLoad implements AsyncDisposable {
  readonly #underWay = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  #latenciesMs: number[] = [];
  #failures = 0;

  constructor(perSecond: number, call: Call) {
    const startedAtMs = performance.now();
    let begun = 0;
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startedAtMs) * perSecond) / 1_000;
      for (; begun < due; begun += 1) this.#begin(call, begun);
    }, 1);
  }

  /** Returns what has ended since the last call. */
  take(): Taken {
    const sorted = this.#latenciesMs.sort((one, other) => one - other);
    const at = (part: number): number => sorted[Math.floor(sorted.length * part)] ?? Number.NaN;
    const taken = { p50Ms: at(0.5), p99Ms: at(0.99), count: sorted.length, failures: this.#failures };
    this.#latenciesMs = [];
    this.#failures = 0;
    return taken;
  }

  /** Begins no more calls, and waits for those that are under way. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#underWay);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #begin(call: Call, number: number): void {
    const startedAtMs = performance.now();
    const over = call(number).then(
      () => void this.#latenciesMs.push(performance.now() - startedAtMs),
      () => {
        this.#failures += 1;
      },
    );
    this.#underWay.add(over);
    void over.then(() => this.#underWay.delete(over));
  }
}
