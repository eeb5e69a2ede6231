/**
 * The partitions in which this node has lately lacked a write that a coordinator waits for. A replica acknowledges a write only after all earlier ones of its
 * actor, so with a backlog the write waits for the catch-up of its partition. That catch-up goes before the others.
 */
import type { AckEntry } from "../../codec/index.js";
import type { Environment } from "../environment.js";

/** A reminder counts for so long. A write that still waits has usually sent another one by then. */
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
    const { clock, replica } = this.#environment;
    if (replica(partition)?.clock.covers(actor, counter) === false)
      this.#untilMs.set(partition, clock.monotonicMs() + AWAITED_FOR_MS);
  }

  has(partition: number): boolean {
    const untilMs = this.#untilMs.get(partition);
    return untilMs !== undefined && this.#environment.clock.monotonicMs() < untilMs;
  }
}
