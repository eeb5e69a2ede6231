/**
 * The load of the soak test and of power cuts. Each client overwrites, deletes and reads keys of its own. Values are random, so that
 * LevelDB cannot compress them. A key is written several times in a row and then left alone, so that its values lie in several tables, and
 * sink through the levels before the next read.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../../../cluster/index.js";
import { type AtollClient, AtollError, type Register } from "../../../src/client/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { convergence } from "../../e2e/support/convergence.js";
import { KeyModel } from "./key-model.js";

const WRITES_IN_A_ROW_MAX = 6;
const DELETED_PART = 0.1;
const AFTER_FAILURE_MS = 100;

interface Shape {
  readonly clients: number;
  readonly keysOfClient: number;
  /** The size of each value is drawn up to one of these. */
  readonly valueBytesMax: readonly number[];
  /** The cluster may lose acknowledged writes. A wrong read then counts as `lost`, and is no error. */
  readonly mayLose?: boolean;
}

export class Overwrites {
  readonly counts = { writes: 0, bytes: 0, reads: 0, failures: 0, lost: 0 };
  readonly #bucket: Register<Uint8Array>;
  readonly #random: SeededRandom;
  readonly #shape: Shape;
  readonly #models = new Map<string, KeyModel>();

  constructor(db: AtollClient, random: SeededRandom, shape: Shape) {
    this.#shape = shape;
    this.#bucket = db.register<Uint8Array>("soak");
    this.#random = random;
  }

  /**
   * Runs for as long as the step does, and rejects after a wrong read. The step always runs to its end, because it may be about to start a
   * node that nobody would stop.
   */
  async during(step: Promise<void>, signal: AbortSignal): Promise<void> {
    const over = new AbortController();
    const stop = AbortSignal.any([signal, over.signal]);
    const clients = Array.from({ length: this.#shape.clients }, (_, client) => this.#runClient(client, stop));
    const ends = await Promise.allSettled([...clients, step].map((part) => part.finally(() => over.abort())));
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  }

  /** Waits for equal digests, and reads each key from all of its replicas. Call it while nobody writes. Rejects if a read fails or is wrong. */
  async checkAll(cluster: LocalCluster, convergedWithinMs: number): Promise<void> {
    // The digests come first, because a read repairs what it finds.
    await convergence(cluster, convergedWithinMs);
    for (const key of this.#models.keys()) await this.#check(key, "ALL");
  }

  async #runClient(client: number, stop: AbortSignal): Promise<void> {
    const random = this.#random;
    while (!stop.aborted) {
      const key = `${random.below(this.#shape.keysOfClient)}-${client}`;
      try {
        await this.#check(key, "LOCAL_QUORUM");
        for (let left = 1 + random.below(WRITES_IN_A_ROW_MAX); left > 0; left--)
          await this.#write(key, random.chance(DELETED_PART) ? undefined : this.#drawValue());
      } catch (error) {
        if (!(error instanceof AtollError)) throw error;
        this.counts.failures++;
        await delay(AFTER_FAILURE_MS);
      }
    }
  }

  #drawValue(): Buffer {
    const { valueBytesMax } = this.#shape;
    return randomBytes(this.#random.below(valueBytesMax[this.#random.below(valueBytesMax.length)] ?? 0));
  }

  async #write(key: string, value: Buffer | undefined): Promise<void> {
    try {
      await (value === undefined ? this.#bucket.delete(key) : this.#bucket.put(key, value));
    } catch (error) {
      if (error instanceof AtollError && error.maybeApplied) this.#modelOf(key).maybeApplied(value);
      throw error;
    }
    this.#modelOf(key).acknowledged(value);
    this.counts.writes++;
    this.counts.bytes += value?.length ?? 0;
  }

  async #check(key: string, consistency: "ALL" | "LOCAL_QUORUM"): Promise<void> {
    const { value } = await this.#bucket.get(key, { consistency });
    const fault = this.#modelOf(key).faultOf(value);
    if (fault === undefined) this.counts.reads++;
    else if (this.#shape.mayLose !== true) throw new Error(`the key ${key} ${fault}`);
    else {
      this.counts.lost++;
      this.#modelOf(key).acknowledged(value);
    }
  }

  #modelOf(key: string): KeyModel {
    const model = this.#models.get(key) ?? new KeyModel();
    this.#models.set(key, model);
    return model;
  }
}
