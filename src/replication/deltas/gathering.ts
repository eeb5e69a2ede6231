/**
 * Gathers the deltas for another region that no write waits for, so that they share frames. A frame costs about a hundred bytes of
 * gRPC, TLS and TCP, and both sides more time than a delta. The first delta after a quiet time leaves at once.
 */
import type { Delta } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

/** It is little beside the way to another region. */
const GATHER_MS = 10;
/** So much fills frames by itself. */
const BYTES_MAX = 64 * 1024;
const DELTA_OVERHEAD_BYTES = 64;

/** @param members the replicas of the delta's partition in the region */
type Send = (delta: Delta, members: readonly number[], isAwaited: boolean) => void;

export class DeltaGathering {
  readonly #environment: Pick<Environment, "clock" | "timers">;
  readonly #send: Send;
  #gathered: { readonly delta: Delta; readonly members: readonly number[] }[] = [];
  #bytes = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(environment: Pick<Environment, "clock" | "timers">, send: Send) {
    this.#environment = environment;
    this.#send = send;
  }

  get isEmpty(): boolean {
    return this.#gathered.length === 0;
  }

  /** Deltas keep their order, because a replica applies none before those of lower counters. */
  add(delta: Delta, members: readonly number[], isAwaited: boolean): void {
    const { clock, timers } = this.#environment;
    const leftMs = this.#sentAtMs + GATHER_MS - clock.monotonicMs();
    this.#bytes += delta.rowKey.length + (delta.payload?.data.length ?? 0) + DELTA_OVERHEAD_BYTES;
    if (isAwaited || leftMs <= 0 || this.#bytes >= BYTES_MAX) {
      this.#flush();
      return this.#send(delta, members, isAwaited);
    }
    this.#gathered.push({ delta, members });
    this.#timer ??= timers.after(leftMs, () => this.#flush());
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#sentAtMs = this.#environment.clock.monotonicMs();
    this.#bytes = 0;
    if (this.isEmpty) return;
    const gathered = this.#gathered;
    this.#gathered = [];
    for (const { delta, members } of gathered) this.#send(delta, members, false);
  }
}
