/**
 * Answers that found the queue of their link full, and wait for room. Many short requests of one turn may ask for more than a queue takes. Their
 * sender would not hear of a dropped answer, and would wait until its deadline.
 *
 * The answers wait outside the queue, and enter it only while it is half empty. They keep their order as long as they move. On a line that stays
 * full, all would come too late in that order, so new answers then go first, and the old ones expire.
 */
import { type Clock, knob } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Counters } from "../counters.js";
import type { PeerLink } from "./peer-link.js";

/** This bounds the answers for all peers together. Each counts with some bytes beside its own. */
const HELD_BYTES_MAX = 128 * 1024 * 1024;
const OVERHEAD_BYTES = 1024;
/** A postponed answer counts with this, for the keys and the clock of its request. */
const REQUEST_BYTES = 16 * 1024;
/** Most clients have given up by then. */
const HELD_MS_MAX = 5_000;
/** New answers overtake one that has waited for this long. */
const IN_ORDER_MS = 1_000;

interface Held {
  readonly bytes: number;
  readonly isPostponed: boolean;
  readonly send: () => void;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

export class HeldAnswers {
  readonly #clock: Clock;
  readonly #counters: Counters;
  /** The oldest answer of each link comes first. */
  readonly #held = new Map<PeerLink, Set<Held>>();
  readonly #bytesByLink = new Map<PeerLink, number>();
  #bytes = 0;

  constructor(clock: Clock, counters: Counters) {
    this.#clock = clock;
    this.#counters = counters;
  }

  /** In bytes. */
  get fill(): Fill {
    return { size: this.#bytes, max: knob("held-answer-bytes", HELD_BYTES_MAX) };
  }

  /** Whether a new answer has to wait behind those that are held. */
  comeFirst(link: PeerLink): boolean {
    const [oldest] = this.#held.get(link) ?? [];
    return oldest !== undefined && this.#clock.monotonicMs() - oldest.sinceMs < IN_ORDER_MS;
  }

  /** Returns false if there is no room for the answer. */
  hold(link: PeerLink, encoded: Buffer, deadlineMs: number): boolean {
    // The bytes are copied, because they may be a small part of their writer's memory.
    const copy = Buffer.from(encoded);
    return this.#add(link, deadlineMs, {
      bytes: copy.length + OVERHEAD_BYTES,
      isPostponed: false,
      send: () => link.sendHeld(copy),
    });
  }

  /** Keeps the place of an answer that is made only when there is room. Returns false if even that does not fit. */
  postpone(link: PeerLink, answer: () => void, deadlineMs: number): boolean {
    return this.#add(link, deadlineMs, { bytes: REQUEST_BYTES, isPostponed: true, send: answer });
  }

  #add(
    link: PeerLink,
    deadlineMs: number,
    { bytes, isPostponed, send }: Omit<Held, "sinceMs" | "untilMs">,
  ): boolean {
    while (this.#bytes + bytes > knob("held-answer-bytes", HELD_BYTES_MAX))
      if (!this.#dropOneAbove((this.#bytesByLink.get(link) ?? 0) + bytes)) return false;
    this.#count(link, bytes);
    const sinceMs = this.#clock.monotonicMs();
    const untilMs = Math.min(deadlineMs, sinceMs + HELD_MS_MAX);
    const answer = { bytes, isPostponed, send, sinceMs, untilMs };
    this.#held.set(link, (this.#held.get(link) ?? new Set<Held>()).add(answer));
    return true;
  }

  /** Sends the answers for which there is room, and drops those that have expired. */
  release(): void {
    if (this.#held.size === 0) return;
    const nowMs = this.#clock.monotonicMs();
    for (const [link, answers] of this.#held) {
      // A postponed answer has no known size, and nobody may want it any more. So one is made in a turn, and only for an empty queue.
      let mayMakeOne = link.isEmpty;
      for (const answer of answers) {
        const isExpired = nowMs >= answer.untilMs;
        if (!isExpired && !link.isHalfEmpty) break;
        if (!isExpired && answer.isPostponed) {
          if (!mayMakeOne) continue;
          mayMakeOne = false;
        }
        this.#remove(link, answer);
        if (isExpired) this.#counters.add("messages_dropped");
        else answer.send();
      }
    }
  }

  /** An answer must not go over a later link than its request came over. */
  forget(link: PeerLink): void {
    for (const answer of this.#held.get(link) ?? []) this.#remove(link, answer);
  }

  /** Drops the oldest answer of the link that holds the most, if that is more than so many bytes. A stalled peer must not take the room of all. */
  #dropOneAbove(bytes: number): boolean {
    const most = Math.max(...this.#bytesByLink.values());
    if (most <= bytes) return false;
    for (const [link, [oldest]] of this.#held) {
      if (oldest === undefined || this.#bytesByLink.get(link) !== most) continue;
      this.#remove(link, oldest);
      this.#counters.add("messages_dropped");
      return true;
    }
    return false;
  }

  #remove(link: PeerLink, answer: Held): void {
    const answers = this.#held.get(link);
    answers?.delete(answer);
    if (answers?.size === 0) this.#held.delete(link);
    this.#count(link, -answer.bytes);
  }

  #count(link: PeerLink, bytes: number): void {
    this.#bytes += bytes;
    const total = (this.#bytesByLink.get(link) ?? 0) + bytes;
    if (total === 0) this.#bytesByLink.delete(link);
    else this.#bytesByLink.set(link, total);
  }
}
