/**
 * Watches how much room the disk of the data folder has. When little is left, the node refuses writes that would add to it, while
 * deletes, reads and replication go on. A disk that is really full would end the node. It also warns when the MANIFEST calls for a restart,
 * and when the store has outgrown its open tables.
 *
 *     well ──▶ filling: a warning ──▶ low: values are refused ──▶ well again, once there is room
 */
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Log } from "../../runtime/index.js";
import { freeBytes } from "../../runtime/node/index.js";
import { StoreSize } from "./store-size.js";

const LOOK_MS = 5_000;
/** While the disk fills up. In five seconds, a busy node could write more than the whole reserve. */
const SOON_MS = 500;
/** Of a small disk, no more than this part is held back, unless the store needs more. */
const RESERVE_PART_MAX = 0.05;
/** LevelDB takes up to about this much for its logs and one compaction, also after the last value. Without it, the store fails. */
const WORKING_BYTES = 128 * 1024 * 1024;
/** Of a very small disk, no more than this part is held back for that. */
const WORKING_PART_MAX = 0.2;
/** The warning comes when less than this multiple of the reserve is free. */
const FILLING_AT = 4;
/** It also comes when less than this multiple of the room for LevelDB is free. */
const FILLING_AT_WORKING = 1.5;
/** A disk gets better once it has so many times the room at which it got worse. Otherwise it would change all the time. */
const WELL_AT = 1.25;
/** The next start takes about 40 seconds to read a MANIFEST of this size. */
const RESTART_AT_MANIFEST_BYTES = 4 * 1024 ** 3;

/** The log and `atoll doctor` give the same advice. */
export const TOO_MANY_TABLES =
  "the store has more tables than the node keeps open, which slows down reads: set open_tables to 625 for each gigabyte that the store will have, " +
  'and restart the node (see "A large store" in docs/operating.md)';

export interface DiskUsage {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** What the node's store takes of it, up to about a minute ago. */
  readonly storeBytes: number;
  /** The part of the store that only a restart frees. */
  readonly manifestBytes: number;
  readonly tables: number;
  /** How many of them stay open at most. */
  readonly openTables: number;
  readonly state: "well" | "filling" | "low";
}

const UNKNOWN: DiskUsage = {
  totalBytes: 0,
  freeBytes: 0,
  storeBytes: 0,
  manifestBytes: 0,
  tables: 0,
  openTables: 0,
  state: "well",
};

/** How a disk is with that much room, if it was `before` until now. */
export function diskStateOf(
  { free, total }: { readonly free: number; readonly total: number },
  reserveBytes: number,
  before: DiskUsage["state"],
): DiskUsage["state"] {
  const reserve = Math.min(reserveBytes, total * RESERVE_PART_MAX);
  const working = Math.min(reserveBytes, WORKING_BYTES, total * WORKING_PART_MAX);
  if (free < Math.max(reserve, working) * (before === "low" ? WELL_AT : 1)) return "low";
  const filling = Math.max(reserve * FILLING_AT, working * FILLING_AT_WORKING);
  return free < filling * (before === "well" ? 1 : WELL_AT) ? "filling" : "well";
}

interface DiskWatchParts {
  readonly folder: string;
  readonly reserveBytes: number;
  readonly openTables: number;
  readonly log: Log;
  /** Called after each look. */
  readonly looked: (usage: DiskUsage) => void;
}

export class DiskWatch {
  readonly #parts: DiskWatchParts;
  readonly #store: StoreSize;
  #timer: NodeJS.Timeout | undefined;
  #usage = UNKNOWN;
  #looking: Promise<void> | undefined;
  #hasOutgrown = false;
  #isClosed = false;

  constructor(parts: DiskWatchParts) {
    this.#parts = parts;
    this.#store = new StoreSize(join(parts.folder, "store"));
    this.#waitForNext();
  }

  #waitForNext(): void {
    if (this.#isClosed) return;
    const waitMs = this.#usage.state === "well" ? LOOK_MS : SOON_MS;
    this.#timer = setTimeout(() => void this.look().then(() => this.#waitForNext()), waitMs);
  }

  /** As of the last look. All is zero before the first, and where the system does not tell. */
  get usage(): DiskUsage {
    return this.#usage;
  }

  /** Looks now. Never rejects: what cannot be measured stays as it was. */
  look(): Promise<void> {
    this.#looking ??= this.#look()
      .catch((error: unknown) => this.#parts.log.debug({ error }, "the disk could not be measured"))
      .finally(() => {
        this.#looking = undefined;
      });
    return this.#looking;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#store.close();
    await this.#looking;
  }

  async #look(): Promise<void> {
    const { folder, log, looked, openTables, reserveBytes } = this.#parts;
    const storeBytes = await this.#store.bytes();
    const disk = await statfs(folder);
    const total = disk.blocks * disk.bsize;
    const free = freeBytes(disk, process.getuid?.() === 0);
    if (this.#isClosed) return;
    const before = this.#usage.state;
    const state = total === 0 ? "well" : diskStateOf({ free, total }, reserveBytes, before);
    const { manifestBytes, tables } = this.#store;
    // One that is large at the first look is that of the last process, which the start replaces.
    const wasSmall = this.#usage !== UNKNOWN && this.#usage.manifestBytes <= RESTART_AT_MANIFEST_BYTES;
    if (wasSmall && manifestBytes > RESTART_AT_MANIFEST_BYTES)
      log.warn({ manifestBytes }, "the store's MANIFEST is large, and grows until the node is restarted");
    this.#noteTables(tables);
    this.#usage = {
      totalBytes: total,
      freeBytes: total === 0 ? 0 : free,
      storeBytes,
      manifestBytes,
      tables,
      openTables,
      state,
    };
    if (state !== before) {
      const said = { freeBytes: free, totalBytes: total };
      if (state === "low")
        log.error(said, "the disk is nearly full: writes of values are refused until there is room again");
      else if (state === "filling") log.warn(said, "the disk is filling up");
      else log.info(said, "the disk has room again");
    }
    looked(this.#usage);
  }

  /** Warns once, because the number rises and falls with each compaction. */
  #noteTables(tables: number): void {
    const { log, openTables } = this.#parts;
    if (this.#hasOutgrown || tables <= openTables) return;
    this.#hasOutgrown = true;
    log.warn({ tables, openTables }, TOO_MANY_TABLES);
  }
}
