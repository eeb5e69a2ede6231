/**
 * The partitions whose catch-up somebody has lately waited for. They are fetched before the others. A replica acknowledges a write only after
 * all earlier ones of its actor, and serves a client's session only once it has all that the client has seen. With a backlog, both wait for the catch-up.
 */
import type { AckEntry } from "../../codec/index.js";
import type { Environment } from "../environment.js";

/** A partition is awaited for so long. A write that still waits has usually sent another reminder by then. */
const AWAITED_FOR_MS = 2_000;

export class AwaitedPartitions {
  readonly #environment: Environment;
  /** By partition, on the monotonic clock. */
  readonly #untilMs = new Map<number, number>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** A write waits for this dot. If the replica has it, only the acknowledgement was lost. */
  remind({ actor, counter, partition }: AckEntry): void {
    if (this.#environment.replica(partition)?.clock.covers(actor, counter) === false) this.add(partition);
  }

  add(partition: number): void {
    this.#untilMs.set(partition, this.#environment.clock.monotonicMs() + AWAITED_FOR_MS);
  }

  has(partition: number): boolean {
    const untilMs = this.#untilMs.get(partition);
    return untilMs !== undefined && this.#environment.clock.monotonicMs() < untilMs;
  }
}
