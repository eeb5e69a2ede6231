/**
 * Knows the peers that have just lost their link or missed a heartbeat. The last deltas that such a peer sent or relayed may have reached only some
 * replicas. Its clients now come to the others with retries, sessions and watches that need these writes, and cannot wait for rounds of anti-entropy.
 */
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { hasMissedHeartbeat } from "../missed-heartbeat.js";

const LOOK_MS = 250;
/** Within this time, the other replicas have noticed the failure, too, and their clocks have come. */
const RECENT_MS = 2_000;
/** A bad line delays heartbeats again and again. So the silence of a peer is ignored for this long after its last failure. */
const SILENCE_AGAIN_MS = 30_000;

export class RecentFailures {
  readonly #environment: Environment;
  readonly #failed: (peer: number) => void;
  /** By peer, on the monotonic clock. */
  readonly #failedAtMs = new Map<number, number>();
  #lookedAtMs = 0;
  #timer: Timer | undefined;

  constructor(environment: Environment, failed: (peer: number) => void) {
    this.#environment = environment;
    this.#failed = failed;
  }

  start(): void {
    this.#timer ??= this.#environment.timers.every(LOOK_MS, () => this.#look());
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  note(peer: number): void {
    // A node that stops ends all its links.
    if (this.#timer === undefined) return;
    this.#failedAtMs.set(peer, this.#environment.clock.monotonicMs());
    this.#failed(peer);
  }

  /** Whether a replica of the partition has just failed. */
  concern(partition: number): boolean {
    const { clock, view } = this.#environment;
    for (const [peer, atMs] of this.#failedAtMs)
      if (clock.monotonicMs() - atMs < RECENT_MS && view.isReplica(partition, peer)) return true;
    return false;
  }

  #look(): void {
    const { clock, links, view } = this.#environment;
    const nowMs = clock.monotonicMs();
    const isLate = nowMs - this.#lookedAtMs > 2 * LOOK_MS;
    this.#lookedAtMs = nowMs;
    // After a pause of this node, the heartbeats of all peers wait to be read.
    if (isLate) return;
    for (const [peer, atMs] of this.#failedAtMs)
      if (nowMs - atMs >= SILENCE_AGAIN_MS) this.#failedAtMs.delete(peer);
    for (const { number } of view.layout.members)
      if (
        links.isUp(number) &&
        !this.#failedAtMs.has(number) &&
        hasMissedHeartbeat(this.#environment, number)
      )
        this.note(number);
  }
}
