/**
 * Asks other replicas whether they have the same records as this node. All reads of one turn of the event loop share a message to
 * each peer, because a message costs both sides more than the read of a row.
 */
import type { ComparedRow } from "../../codec/index.js";
import { knob, type SharedTimer, type Waiting } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import type { LatencyWindow } from "./latency-window.js";

/** A message ends with so many rows. The peer looks them up in one turn, and other requests wait that long. */
const ROWS_MAX = 256;

/** The read of a row that waits for a comparison. */
export interface ComparedRead extends ComparedRow {
  /**
   * Called once, also after `late`, unless the read has ended by then.
   * @param isSame undefined if the peer cannot tell, or will not answer
   */
  compared(isSame: boolean | undefined, askedAtMs: number, nowMs: number): void;
  /**
   * The peer takes longer than usual. It may still answer.
   * @param ended to be called once the read has ended without the peer
   */
  late(ended: () => void): void;
}

/** What is answered for each row. */
export const COMPARED = { different: 0, same: 1, unknown: 2 } as const;

export class RowComparisons {
  readonly #environment: Environment;
  readonly #latency: LatencyWindow;
  readonly #hedges: SharedTimer;
  /** The reads of this turn, by the peer that they ask. */
  #asked = new Map<number, ComparedRead[]>();

  constructor(environment: Environment, latency: LatencyWindow, hedges: SharedTimer) {
    this.#environment = environment;
    this.#latency = latency;
    this.#hedges = hedges;
  }

  ask(peer: number, read: ComparedRead): void {
    let reads = this.#asked.get(peer);
    if (reads === undefined) {
      reads = [];
      this.#asked.set(peer, reads);
      this.#environment.links.flushSoon();
    }
    reads.push(read);
    if (reads.length < knob("compared-rows", ROWS_MAX)) return;
    this.#asked.delete(peer);
    this.#send(peer, reads);
  }

  /** Called before the frames of this turn are sent. */
  beforeFlush(): void {
    if (this.#asked.size === 0) return;
    const asked = this.#asked;
    this.#asked = new Map();
    for (const [peer, reads] of asked) this.#send(peer, reads);
  }

  #send(peer: number, reads: readonly ComparedRead[]): void {
    const { calls, clock } = this.#environment;
    const askedAtMs = clock.monotonicMs();
    let open = reads.length;
    const slow: Waiting = {
      wakeAtMs: askedAtMs + this.#latency.hedgeAfterMs([peer]),
      wake: () => {
        // Without a read that waits for it, the answer is worth nothing, and may never come. Nor does it say how long a read takes.
        const ended = (): void => {
          if (--open === 0) calls.cancel(callId);
        };
        for (const read of reads) read.late(ended);
      },
    };
    this.#hedges.add(slow);
    const callId = calls.call(
      peer,
      "compare-reply",
      (id) => ({ type: "compare-request", id, rows: reads }),
      (reply) => {
        this.#hedges.delete(slow);
        const nowMs = clock.monotonicMs();
        if (reply !== undefined) this.#latency.add(peer, nowMs - askedAtMs);
        for (const [at, read] of reads.entries()) {
          const compared = reply?.compared[at] ?? COMPARED.unknown;
          read.compared(
            compared === COMPARED.unknown ? undefined : compared === COMPARED.same,
            askedAtMs,
            nowMs,
          );
        }
      },
    );
  }
}
