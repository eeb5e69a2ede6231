/**
 * Bounds the rows that waiting scans have read ahead. Beyond the bound, some scans forget their rows, and read them again when they go on. A
 * server has one of these for the scans that wait for their clients, and one for those that wait for a turn.
 */
import type { Scan } from "../../replication/index.js";

type Holding = Pick<Scan, "dropHeldRows" | "heldBytes">;

const HELD_BYTES_MAX = 128 * 2 ** 20;

export class WaitingScans {
  readonly #loser: "earliest" | "latest";
  readonly #bytesMax: number;
  /** With the bytes that each one holds, in the order in which they began to wait. */
  readonly #scans = new Map<Holding, number>();
  #bytes = 0;

  /** @param loser which scan forgets its rows. It should be the one that goes on last */
  constructor(loser: "earliest" | "latest", bytesMax = HELD_BYTES_MAX) {
    this.#loser = loser;
    this.#bytesMax = bytesMax;
  }

  add(scan: Holding): void {
    this.#scans.set(scan, scan.heldBytes);
    this.#bytes += scan.heldBytes;
    for (const loser of this.#loser === "latest" ? [scan] : this.#scans.keys()) {
      if (this.#bytes <= this.#bytesMax) return;
      this.remove(loser);
      loser.dropHeldRows();
    }
  }

  remove(scan: Holding): void {
    this.#bytes -= this.#scans.get(scan) ?? 0;
    this.#scans.delete(scan);
  }
}
