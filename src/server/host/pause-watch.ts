/**
 * Notices when the process has stood still, as after SIGSTOP, on a frozen virtual machine, or on one that swaps. Requests wait in their
 * sockets meanwhile, and their deadlines only count from when they are read. A write whose client has given up long ago would get a
 * new stamp, and replace what that client has written since. So the node refuses writes that may have waited for longer than they allow.
 */
import { performance } from "node:perf_hooks";
import { type Failure, failure } from "../../replication/index.js";

const TICK_MS = 200;
/** A busy process misses its timers for less than this. */
const PAUSE_MS_MIN = 1_000;
/** After so many ticks, what has waited in the sockets was read. They are counted, because the process may be slow after a pause. */
const TICKS_TO_DRAIN = 3;

export class PauseWatch {
  #timer: NodeJS.Timeout | undefined;
  #tickedAtMs = Number.POSITIVE_INFINITY;
  /** When the pause began whose requests may still be unread. */
  #pausedAtMs: number | undefined;
  #ticksLeft = 0;

  /** Idempotent. */
  start(): void {
    if (this.#timer !== undefined) return;
    this.#tickedAtMs = performance.now();
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#tickedAtMs = Number.POSITIVE_INFINITY;
  }

  /** Undefined if the client of a write that is read now, and that allows so much time, still waits for it. */
  refusal(timeoutMs: number, nowMs: number): Failure | undefined {
    // Sockets may be read before the first tick after a pause.
    const waitedMs = nowMs - (this.#pausedAtMs ?? this.#tickedAtMs);
    if (waitedMs < Math.max(PAUSE_MS_MIN, timeoutMs)) return undefined;
    return failure(
      "NOT_READY",
      `this node has stood still for ${Math.round(waitedMs)} ms, and the write may have waited for longer than it allows; nothing was done, try again`,
    );
  }

  #tick(): void {
    const nowMs = performance.now();
    if (nowMs - this.#tickedAtMs >= PAUSE_MS_MIN) {
      this.#pausedAtMs ??= this.#tickedAtMs;
      this.#ticksLeft = TICKS_TO_DRAIN;
    } else if (--this.#ticksLeft <= 0) this.#pausedAtMs = undefined;
    this.#tickedAtMs = nowMs;
  }
}
