/**
 * The load of a soak test. Each client overwrites, deletes and reads keys of its own. Values are large and random, so that
 * LevelDB compacts all the time. A key is written several times in a row and then left alone, so that its values lie in several tables, and
 * sink through the levels before the next read.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { type AtollClient, AtollError, type Register } from "../../../src/client/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { KeyModel } from "./key-model.js";

const CLIENTS = 4;
/** Together, their values take more than the row cache, which would hide what the disk has. */
const KEYS_A_CLIENT = 120;
const VALUE_BYTES_MAX = 800_000;
const WRITES_IN_A_ROW_MAX = 6;
const DELETED_PART = 0.1;
const AFTER_FAILURE_MS = 100;

export class Overwrites {
  readonly counts = { writes: 0, bytes: 0, reads: 0, failures: 0 };
  readonly #bucket: Register<Uint8Array>;
  readonly #random: SeededRandom;
  readonly #models = new Map<string, KeyModel>();

  constructor(db: AtollClient, random: SeededRandom) {
    this.#bucket = db.register<Uint8Array>("soak");
    this.#random = random;
  }

  /** Rejects at the first wrong read. */
  async run(stop: AbortSignal): Promise<void> {
    await Promise.all(Array.from({ length: CLIENTS }, (_, client) => this.#runClient(client, stop)));
  }

  /** Reads each key from all of its replicas. Call it while nobody writes. Rejects if a read fails or is wrong. */
  async checkAll(): Promise<void> {
    for (const key of this.#models.keys()) await this.#check(key, "ALL");
  }

  async #runClient(client: number, stop: AbortSignal): Promise<void> {
    const random = this.#random;
    while (!stop.aborted) {
      const key = `${random.below(KEYS_A_CLIENT)}-${client}`;
      try {
        await this.#check(key, "LOCAL_QUORUM");
        for (let left = 1 + random.below(WRITES_IN_A_ROW_MAX); left > 0; left--)
          await this.#write(
            key,
            random.chance(DELETED_PART) ? undefined : randomBytes(random.below(VALUE_BYTES_MAX)),
          );
      } catch (error) {
        if (!(error instanceof AtollError)) throw error;
        this.counts.failures++;
        await delay(AFTER_FAILURE_MS);
      }
    }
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
    if (fault !== undefined) throw new Error(`the key ${key} ${fault}`);
    this.counts.reads++;
  }

  #modelOf(key: string): KeyModel {
    const model = this.#models.get(key) ?? new KeyModel();
    this.#models.set(key, model);
    return model;
  }
}
