/**
 * Bounds the rows that the scans of a server have read ahead, while they wait for their clients. Beyond the bound, those that
 * have waited longest forget their rows, and read them again when they go on. Scans that wait for a turn do not count:
 * the one that has waited longest is the next to read, and would lose its rows before each page.
 */
import type { Scan } from "../../replication/index.js";

type Holding = Pick<Scan, "dropHeldRows" | "heldBytes">;

const HELD_BYTES_MAX = 128 * 2 ** 20;

export class WaitingScans {
  readonly #bytesMax: number;
  /** With the bytes that each one holds, in the order in which they began to wait. */
  readonly #scans = new Map<Holding, number>();
  #bytes = 0;

  constructor(bytesMax = HELD_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /** The scan has made a page. */
  add(scan: Holding): void {
    this.#scans.set(scan, scan.heldBytes);
    this.#bytes += scan.heldBytes;
    for (const longest of this.#scans.keys()) {
      if (this.#bytes <= this.#bytesMax) return;
      this.remove(longest);
      longest.dropHeldRows();
    }
  }

  /** The scan is to make its next page, or has ended. */
  remove(scan: Holding): void {
    this.#bytes -= this.#scans.get(scan) ?? 0;
    this.#scans.delete(scan);
  }
}
