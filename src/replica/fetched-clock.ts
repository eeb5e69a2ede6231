/**
 * The dots of the clocks under which catch-ups have brought rows ahead of a replica's own clock. Until that clock covers them, the rows are
 * of different moments. The rows stay when their catch-up is given up, so the dots have a record of their own, which earlier versions pass over.
 */
import { VersionVector } from "../causality/index.js";
import { openRecord, readVector, sealRecord, writeVector } from "../codec/index.js";
import { type GroupCommit, metaKey, type StoreKey } from "../storage/index.js";

export function fetchedKey(partition: number): StoreKey {
  return metaKey(`fetched/${partition}`);
}

/** Throws `RecordDamagedError`. */
export function openFetched(partition: number, record: Buffer): VersionVector {
  return openRecord(fetchedKey(partition), record, readVector);
}

export class FetchedClock {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  #dots: VersionVector;
  #hasRecord: boolean;

  constructor(partition: number, commit: GroupCommit, stored: VersionVector | undefined) {
    this.#partition = partition;
    this.#commit = commit;
    this.#dots = stored ?? new VersionVector();
    this.#hasRecord = stored !== undefined;
  }

  /** A vector that was returned never changes. */
  get dots(): VersionVector {
    return this.#dots;
  }

  /** Adds the dots of a page's clock, and stores them in the batch of its rows. */
  add(clock: VersionVector, durableClock: VersionVector): void {
    const dots = VersionVector.from([...this.#dots.entries(), ...clock.entries()]).beyond(durableClock);
    this.#dots = dots;
    if (dots.size === 0) return;
    const key = fetchedKey(this.#partition);
    this.#hasRecord = true;
    this.#commit.put(
      key,
      sealRecord(key, (writer) => writeVector(writer, dots)),
    );
  }

  /** Removes the record in the batch that stores this clock of the replica, if the clock covers the dots. */
  removeIfCovered(clock: VersionVector): void {
    if (!this.#hasRecord || !clock.includes(this.#dots)) return;
    this.#hasRecord = false;
    this.#commit.put(fetchedKey(this.#partition), undefined);
  }
}
