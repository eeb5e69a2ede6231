/** Looks for tables that are damaged, missing or unreadable in the folder of a store, be it open or not. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { StoreError } from "../../store.js";
import { filesIn } from "../store-files.js";
import { findManifest } from "./level-manifest.js";
import { isTable, numberOf } from "./level-names.js";
import { isTableIntact, type Pace } from "./level-table.js";

const DAY_MS = 24 * 60 * 60 * 1000;
/** Until a check that could not be made is tried again. */
const AGAIN_MS = 10 * 60 * 1000;
/** While the store is open: a tenth of one core, and 20 s a gigabyte. */
const BYTES_PER_MS = 50_000;

/** As fast as the disk and one core can: about two seconds a gigabyte. */
export const AT_ONCE: Pace = () => Promise.resolve();

export async function tablesIn(folder: string): Promise<string[]> {
  return (await filesIn(folder)).filter(isTable);
}

/**
 * The name of a damaged table that the store needs; undefined when it has none. Rejects with a `StoreError` when one cannot be
 * read.
 */
export async function findDamagedTable(folder: string, pace = AT_ONCE): Promise<string | undefined> {
  for (const name of await tablesIn(folder)) {
    const path = join(folder, name);
    if (await isTableIntact(path, pace)) continue;
    // One that was being written a moment ago may be whole, and belong to it, by now.
    if ((await isTableInUse(folder, name, pace)) && !(await isTableIntact(path, pace))) return name;
  }
  return undefined;
}

/**
 * Whether a table belongs to the store. One that does not is being written, or was when its process ended, or is not
 * needed any more. Where the MANIFEST says nothing, any may belong to it.
 */
async function isTableInUse(folder: string, name: string, pace: Pace): Promise<boolean> {
  const found = await findManifest(folder, pace);
  return found.kind !== "whole" || found.manifest.tables.some(({ number }) => number === numberOf(name));
}

interface CheckEvents {
  /** All tables were whole. */
  passed(): void;
  /** No further check follows. */
  damaged(name: string): void;
  /** That is no finding: the store goes on, and the check is made again. */
  failed(error: StoreError): void;
}

/** Checks the tables of an open store, at once and then once a day: a disk that rots tells nobody. */
export class TableCheck {
  readonly #folder: string;
  readonly #stopping = new AbortController();

  constructor(folder: string) {
    this.#folder = folder;
  }

  start(events: CheckEvents): void {
    // What ends it is that it was stopped.
    this.#run(events).catch(() => undefined);
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #run(events: CheckEvents): Promise<void> {
    for (;;) {
      const found = await findDamagedTable(this.#folder, (bytes) => this.#pause(bytes / BYTES_PER_MS)).catch(
        (error: unknown) =>
          error instanceof StoreError ? error : new StoreError("IO", String(error), error),
      );
      this.#stopping.signal.throwIfAborted();
      if (typeof found === "string") return events.damaged(found);
      if (found === undefined) events.passed();
      else events.failed(found);
      await this.#pause(found === undefined ? DAY_MS : AGAIN_MS);
    }
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { ref: false, signal: this.#stopping.signal });
  }
}
