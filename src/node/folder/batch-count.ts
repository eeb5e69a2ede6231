/**
 * Counts the batches that the store was given. The count is in every batch and in a mark beside the store, so a store
 * with a lower count than its mark went backwards (rule 13). The mark is written with each batch, which survives the end
 * of the process, and flushed every few seconds. A power cut that also damages the store can hide the batches of those
 * seconds only.
 */
import type { MarkFile } from "../../runtime/index.js";
import { encodeMark, type Mark } from "./mark.js";

export class BatchCount {
  readonly #mark: MarkFile;
  readonly #begun: Pick<Mark, "incarnation" | "salvagedIn">;
  #batches: number;
  #durable: number;
  #flushed: number;

  /** @param begun what the mark says as the node begins */
  constructor(mark: MarkFile, begun: Omit<Mark, "wasStoppedCleanly">) {
    this.#mark = mark;
    this.#begun = { incarnation: begun.incarnation, salvagedIn: begun.salvagedIn };
    this.#batches = begun.batches;
    this.#durable = begun.batches;
    this.#flushed = begun.batches;
  }

  get batches(): number {
    return this.#batches;
  }

  /** The number of the last batch that is durable. */
  get durable(): number {
    return this.#durable;
  }

  /**
   * The store may have lost batches up to this number. The next ones are counted from there on, so that the count never falls, and nobody
   * takes the same loss for another one.
   */
  continueAfter(lost: number): void {
    this.#batches = Math.max(this.#batches, lost);
  }

  /** The batch that was written last is durable. */
  noteDurable(): void {
    this.#durable = this.#batches;
  }

  add(): void {
    this.#batches++;
  }

  /** Throws `StoreError`. */
  writeMark(wasStoppedCleanly: boolean): void {
    const { incarnation, salvagedIn } = this.#begun;
    this.#mark.write(encodeMark({ incarnation, salvagedIn, batches: this.#batches, wasStoppedCleanly }));
  }

  /** Does nothing if the mark was not written since. A batch on its way to the disk comes into the mark once it is durable. */
  flushMark(failed: (error: Error) => void): void {
    if (this.#flushed === this.#durable) return;
    this.#flushed = this.#durable;
    this.#mark.sync((error) => {
      if (error !== undefined) failed(error);
    });
  }
}
