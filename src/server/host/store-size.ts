/**
 * Measures what the node's store takes on the disk. The store may have tens of thousands of files, and the threads that
 * look at them write its batches, too. So the size of a large store counts for up to a minute, and few files are looked at at a time.
 */
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { isManifest, isTable } from "../../runtime/node/index.js";

const COUNTS_FOR_MS_MAX = 60_000;
/** A store of 1 GB has some 500 files, and its size counts for five seconds. */
const COUNTS_FOR_MS_A_FILE = 10;
const FILES_AT_ONCE = 2;

export class StoreSize {
  readonly #folder: string;
  #bytes: number | undefined;
  #manifestBytes = 0;
  #tables = 0;
  #dueAtMs = Number.NEGATIVE_INFINITY;
  #measuring: Promise<void> | undefined;
  #isClosed = false;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** As it was last measured. Only the first call waits for that. */
  async bytes(): Promise<number> {
    if (performance.now() >= this.#dueAtMs) this.#measuring ??= this.#measure();
    if (this.#bytes === undefined) await this.#measuring;
    return this.#bytes ?? 0;
  }

  /** The part of these bytes that lists the tables which came and went since the store was opened. */
  get manifestBytes(): number {
    return this.#manifestBytes;
  }

  get tables(): number {
    return this.#tables;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#measuring;
  }

  /** Files that vanish meanwhile do not count, nor does a folder that is not there yet. */
  async #measure(): Promise<void> {
    const files = await readdir(this.#folder).catch((): string[] => []);
    const names = files.values();
    let sum = 0;
    let manifestSum = 0;
    const addSizes = async (): Promise<void> => {
      for (const name of names) {
        if (this.#isClosed) return;
        const size = await stat(join(this.#folder, name)).then(
          (stats) => stats.size,
          () => 0,
        );
        sum += size;
        if (isManifest(name)) manifestSum += size;
      }
    };
    await Promise.all(Array.from({ length: FILES_AT_ONCE }, addSizes));
    this.#bytes = sum;
    this.#manifestBytes = manifestSum;
    this.#tables = files.filter(isTable).length;
    this.#dueAtMs = performance.now() + Math.min(COUNTS_FOR_MS_MAX, files.length * COUNTS_FOR_MS_A_FILE);
    this.#measuring = undefined;
  }
}
