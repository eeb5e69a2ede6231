/**
 * How far a full sync has come through the rows of a replica. The rows that it has passed are ahead of the replica's clock, and those
 * that the source does not have were removed without a trace. A repair must not bring these back. See `RowStore.refusesRepair`.
 */
import type { Dot, VersionVector } from "../causality/index.js";
import type { RowKey } from "../codec/index.js";

export class FullSync {
  /** The dots that the sync will bring, with each row as it is at the source by then. */
  readonly target: VersionVector;
  readonly #floor: VersionVector;
  readonly #upTo: RowKey | undefined;
  /** Whether a repair that another node waits for was refused since the sync last lost its source. */
  hasRefusedRepair = false;

  /**
   * @param floor the sync will read the log from here on, and then fetch the rows of all later dots again
   * @param upTo the last row that it has passed, or undefined if it has been through all
   */
  constructor(target: VersionVector, floor: VersionVector, upTo: RowKey | undefined) {
    this.target = target;
    this.#floor = floor;
    this.#upTo = upTo;
  }

  /** Those dots of a row that the sync has dealt with, and will not look at again. */
  passed(rowKey: RowKey, dots: readonly Dot[]): Dot[] {
    if (this.#upTo !== undefined && rowKey > this.#upTo) return [];
    return dots.filter((dot) => this.target.covers(dot.actor, dot.counter) && !this.#willRead(dot));
  }

  /** A dot that the target covers only because its actor is closed has no log entry. */
  #willRead({ actor, counter }: Dot): boolean {
    return !this.#floor.covers(actor, counter) && counter <= this.target.counterOf(actor);
  }
}
