/**
 * How much an import may have in flight, in characters of its lines. Batches share the link while their time runs, so the limit is
 * what has been seen to get through in a part of the timeout.
 */

/** The rest of the timeout is the margin for a link that becomes slower. */
const TIMEOUT_PART = 1 / 4;
/** One round trip carries this much, so less would not make an answer come much sooner. */
const IN_FLIGHT_CHARACTERS_MIN = 64 * 1024;
/** Of lines; one larger line is a batch of its own. */
const BATCH_CHARACTERS_MAX = 2 ** 20;

interface Flight {
  readonly characters: number;
  readonly sentAtMs: number;
}

export class ImportPace {
  readonly #targetMs: number;
  /** Oldest first. */
  readonly #flights = new Set<Flight>();
  #limit = IN_FLIGHT_CHARACTERS_MIN;
  /** Characters of all rows that have got through. */
  #delivered = 0;

  constructor(timeoutMs: number) {
    this.#targetMs = timeoutMs * TIMEOUT_PART;
  }

  /** Two batches fit into the limit, so that the link is busy while an answer is on its way. */
  get batchCharactersMax(): number {
    return Math.min(BATCH_CHARACTERS_MAX, this.#limit / 2);
  }

  /** A batch of any size may go alone. */
  hasRoomFor(characters: number): boolean {
    let total = characters;
    for (const flight of this.#flights) total += flight.characters;
    return this.#flights.size === 0 || total <= this.#limit;
  }

  /** Takes note of a batch that leaves. The result is called at its end, with the characters of its rows that have got through. */
  begin(characters: number): (delivered: number) => void {
    const flight = { characters, sentAtMs: performance.now() };
    // What is delivered meanwhile may have been on its way since the oldest batch left. A shorter time would overrate the link.
    const [oldest = flight] = this.#flights;
    const deliveredBefore = this.#delivered;
    this.#flights.add(flight);
    return (delivered) => {
      this.#flights.delete(flight);
      this.#delivered += delivered;
      const nowMs = performance.now();
      const perMs = (this.#delivered - deliveredBefore) / Math.max(1, nowMs - oldest.sentAtMs);
      const proven = Math.max(IN_FLIGHT_CHARACTERS_MIN, perMs * this.#targetMs);
      // A quick batch may have been too small to fill the link, so it never lowers the limit.
      const isSlow = nowMs - flight.sentAtMs > this.#targetMs;
      this.#limit = isSlow ? Math.min(this.#limit, proven) : Math.max(this.#limit, proven);
    };
  }
}
