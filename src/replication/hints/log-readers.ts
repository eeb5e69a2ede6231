/**
 * Remembers how far peers that catch up have read the logs of this node. Such a peer may also get later writes live, and acknowledge them. It still
 * has to read their entries, because a row that an earlier page has left out comes with one of them. If they were trimmed, it would need a full sync.
 */
import type { Actor, VersionVector } from "../../causality/index.js";
import type { Clock } from "../../runtime/index.js";

/** A peer that has asked for no page for so long has given up, or reads elsewhere. */
const READING_FOR_MS = 30_000;

interface Reader {
  readonly position: VersionVector;
  readonly target: VersionVector;
  /** On the monotonic clock. */
  readonly atMs: number;
}

export class LogReaders {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** By partition, then by peer. */
  readonly #readers = new Map<number, Map<number, Reader>>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** A peer has asked for the entries after `position`, and more pages will follow up to `target`. */
  reading(partition: number, peer: number, position: VersionVector, target: VersionVector): void {
    const readers = this.#readers.get(partition) ?? new Map<number, Reader>();
    this.#readers.set(partition, readers.set(peer, { position, target, atMs: this.#clock.monotonicMs() }));
  }

  done(partition: number, peer: number): void {
    const readers = this.#readers.get(partition);
    if (readers?.delete(peer) === true && readers.size === 0) this.#readers.delete(partition);
  }

  /** The highest counter of the actor that no reader needs any more. */
  readUpTo(partition: number, actor: Actor): number {
    let counter = Number.POSITIVE_INFINITY;
    for (const [peer, { atMs, position, target }] of this.#readers.get(partition) ?? []) {
      if (this.#clock.monotonicMs() - atMs > READING_FOR_MS) this.done(partition, peer);
      else if (position.get(actor) < target.get(actor)) counter = Math.min(counter, position.get(actor));
    }
    return counter;
  }
}
