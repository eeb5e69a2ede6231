/**
 * One node's folder: `store/` holds LevelDB, `mark` the mark file, `damaged/` what was taken out of the store, and `lock/` keeps
 * other processes away.
 *
 * This adds to LevelDB what its errors lack, which folder and what to do about it, and what it does not say: that it drops damaged
 * parts of its log when it is opened, that a table is damaged, or that most of a store is gone.
 */
import { accessSync, constants, existsSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { Level } from "level";
import {
  type Disk,
  type MarkFile,
  type StoreOpened,
  USUAL_OPEN_TABLES,
  USUAL_READ_THREADS,
} from "../disk.js";
import type { Log } from "../log.js";
import { type Store, StoreError } from "../store.js";
import { copyAside, createDurably, flushFiles } from "./durable-files.js";
import { FolderHistory } from "./folder-history.js";
import { FolderLock } from "./folder-lock.js";
import { checkRoom, freeIn, hasRoom, lackBesideRoom, roomToMerge, roomToOpen } from "./free-space.js";
import type { LevelDatabase } from "./level/level-database.js";
import { toStoreError } from "./level/level-error.js";
import { findLogDamage } from "./level/level-log.js";
import {
  type FoundManifest,
  findManifest,
  LONG_MANIFEST_BYTES,
  manifestBytes,
  shortenManifest,
  type Table,
} from "./level/level-manifest.js";
import {
  findNeeds,
  removeStrayTables,
  removeUnfinishedStore,
  type StoreNeeds,
  takeBackLost,
} from "./level/level-needs.js";
import { levelOptions } from "./level/level-options.js";
import { checkUnused, compactAll, repairStore } from "./level/level-repair.js";
import { rewriteSplitKeys } from "./level/level-split-keys.js";
import { LevelStore } from "./level/level-store.js";
import type { Pace } from "./level/level-table.js";
import { findDamagedTable, TableCheck, tablesIn } from "./level/level-tables.js";
import { blockTextLog } from "./level/level-text-log.js";
import { ReadThreads } from "./level/read-threads.js";
import { makeFolder } from "./make-folder.js";
import { NodeMarkFile } from "./node-mark-file.js";
import { bytesOf, filesIn } from "./store-files.js";

const MEBIBYTE = 1024 * 1024;
const REPAIR_MARKER = "repair-due";
const ACCEPTANCE = "accept-missing";

/** Whether a start in this folder goes on without a file that its store lacks, or may find that file elsewhere. */
export function mayStartWithoutFiles(folder: string): boolean {
  return [ACCEPTANCE, REPAIR_MARKER, join("store", "lost")].some((name) => existsSync(join(folder, name)));
}

interface StoreTuning {
  /** How many tables of the store stay open. */
  readonly openTables: number;
  /** How many threads may prefetch rows. */
  readonly readThreads: number;
}

const USUAL_TUNING: StoreTuning = { openTables: USUAL_OPEN_TABLES, readThreads: USUAL_READ_THREADS };

export class NodeDisk implements Disk {
  readonly #folder: string;
  readonly #storeFolder: string;
  readonly #aside: string;
  readonly #repairMarker: string;
  readonly #uncheckedMarker: string;
  /** An operator makes it, to go on without files that are lost. */
  readonly #acceptance: string;
  readonly #mark: NodeMarkFile;
  /** Held from before the first look at the store until that is closed. */
  readonly #lock: FolderLock;
  readonly #history: FolderHistory;
  readonly #log: Log;
  readonly #tuning: StoreTuning;
  #busyWith: string | undefined;
  /** What had to be free for the last thing that was tried. */
  #neededBytes = 0;
  /** A compaction waits for room, and the log has said so. */
  #awaitsRoom = false;

  /**
   * Nothing is touched until the store is opened or the mark is used.
   *
   * @param history is shared by all tries of this process to open the folder
   */
  constructor(folder: string, log: Log, history = new FolderHistory(folder), tuning = USUAL_TUNING) {
    this.#tuning = tuning;
    this.#history = history;
    this.#folder = folder;
    this.#log = log;
    this.#storeFolder = join(folder, "store");
    this.#aside = join(folder, "damaged");
    this.#repairMarker = join(folder, REPAIR_MARKER);
    this.#uncheckedMarker = join(folder, "tables-unchecked");
    this.#acceptance = join(folder, ACCEPTANCE);
    this.#mark = new NodeMarkFile(join(folder, "mark"));
    this.#lock = new FolderLock(join(folder, "lock"));
  }

  get mark(): MarkFile {
    return this.#mark;
  }

  get busyWith(): string | undefined {
    return this.#busyWith;
  }

  /** May be called again once the store was closed, as after a full disk. */
  openStore(done: StoreOpened): void {
    this.#open()
      .finally(() => {
        this.#busyWith = undefined;
      })
      .then(
        ({ store, wasRepaired }) => done(undefined, store, wasRepaired),
        (error: unknown) =>
          done(this.#explain(toStoreError(error, "cannot open the store")), undefined, false),
      );
  }

  /** Keeps other nodes from the folder during some work, without opening the store. Rejects like `openStore` if one has it. */
  async whileLocked<T>(work: () => Promise<T>): Promise<T> {
    await this.#lock.take().catch((error: unknown) => {
      throw this.#explain(toStoreError(error, "cannot lock the folder"));
    });
    try {
      return await work();
    } finally {
      await this.#lock.release();
    }
  }

  acceptRepair(): void {
    // This one first: it must not be there when another file is lost one day.
    rmSync(this.#acceptance, { force: true });
    rmSync(this.#repairMarker, { force: true });
  }

  async #open(): Promise<{ store: Store; wasRepaired: boolean }> {
    await this.#history.place.check();
    prepareFolder(this.#folder);
    await this.#lock.take();
    try {
      return await this.#openLocked();
    } catch (error) {
      await this.#lock.release();
      throw error;
    }
  }

  /**
   * Reads first all that the store needs: what cannot be read stops it here, while nothing was changed. The marker is there from
   * before a repair until its losses are made good, however often the node starts between.
   */
  async #openLocked(): Promise<{ store: Store; wasRepaired: boolean }> {
    await this.#findRoom();
    this.#mark.read();
    await this.#tellSetAside();
    const found = await this.#shortened(await this.#findManifest());
    if (found.kind === "whole") this.#checkRoomToMerge(found.manifest.tables);
    const wasDue = existsSync(this.#repairMarker);
    const damage = await findLogDamage(
      this.#storeFolder,
      found.kind === "whole" ? found.manifest : undefined,
    );
    if (damage !== undefined) {
      await checkUnused(this.#storeFolder);
      // LevelDB deletes the log, and with it what shows that something is missing.
      this.#markRepairDue();
      const paths = damage.names.map((name) => copyAside(join(this.#storeFolder, name), this.#aside));
      const { droppedBytes, missingChanges } = damage;
      this.#log.error(
        { droppedBytes, missingChanges, paths },
        "the store's log is damaged; what cannot be read of it is dropped, and a copy of it was set aside",
      );
    }
    const isWhole = found.kind === "none" || (found.kind === "whole" && found.isCurrent);
    if (isWhole && !wasDue && !(await this.#hasDamagedTable())) {
      const opened = await this.#openLevel(found);
      if (opened instanceof LevelStore) return { store: opened, wasRepaired: damage !== undefined };
      if (opened.code !== "CORRUPT") throw opened;
    }
    return { store: await this.#repair(found), wasRepaired: true };
  }

  /** A process that ended on a full disk may have left half of a table behind, or a long MANIFEST. */
  async #findRoom(): Promise<void> {
    try {
      this.#checkRoom(roomToOpen(this.#storeFolder));
    } catch (error) {
      await checkUnused(this.#storeFolder);
      const freeBytes = freeIn(this.#folder);
      if (freeBytes <= (this.#history.searchedAtFreeBytes ?? -1)) throw error;
      const needs = await findNeeds(this.#storeFolder, await this.#showReading());
      await removeStrayTables(this.#storeFolder, needs);
      this.#history.searchedAtFreeBytes = freeBytes;
      if (needs.missing.length === 0) await this.#shortened(needs.found);
      this.#checkRoom(roomToOpen(this.#storeFolder));
    }
  }

  /**
   * A store whose compaction does not fit would fail right after each opening, and leave one more table each time. A compaction mostly
   * writes less than it reads, so it gets one more try before the node waits for room for all of it.
   */
  #checkRoomToMerge(tables: readonly Table[]): void {
    const mergedBytes = roomToMerge(tables);
    if (mergedBytes === 0) this.#history.timesFull = 0;
    else if (this.#history.timesFull > 1) this.#checkRoom(roomToOpen(this.#storeFolder) + mergedBytes);
  }

  #checkRoom(neededBytes: number): void {
    this.#neededBytes = neededBytes;
    checkRoom(this.#folder, neededBytes);
  }

  #hasRoomToCompact(neededBytes: number): boolean {
    const isEnough = hasRoom(this.#folder, neededBytes);
    if (!isEnough && !this.#awaitsRoom)
      this.#log.warn(
        { neededBytes },
        "the disk is too full to free the space of removed data; the node goes on with that once so many bytes are free",
      );
    this.#awaitsRoom = !isEnough;
    return isEnough;
  }

  /** Nothing there is ever deleted, so its owner has to know how much it is. */
  async #tellSetAside(): Promise<void> {
    const names = await filesIn(this.#aside);
    if (names.length === 0) return;
    this.#log.warn(
      { path: this.#aside, files: names.length, bytes: await bytesOf(this.#aside, names) },
      "damaged files of the store were set aside here; delete them once the node is ready and has what it needs",
    );
  }

  /** Throws when a file is missing, unless its loss was accepted. */
  async #findManifest(): Promise<FoundManifest> {
    const needs = await findNeeds(this.#storeFolder, await this.#showReading()).catch(
      async (error: unknown) => {
        // Its files come and go while another process has the store: then that is the cause, and otherwise what was found.
        await checkUnused(this.#storeFolder).catch((failure: unknown) => {
          if (failure instanceof StoreError && failure.code === "LOCKED") throw failure;
        });
        throw error;
      },
    );
    if (needs.found.kind === "damaged" && (await removeUnfinishedStore(this.#storeFolder)))
      return { kind: "none" };
    if (needs.missing.length === 0) {
      // Its owner has found what was missing.
      rmSync(this.#acceptance, { force: true });
      return needs.found;
    }
    await checkUnused(this.#storeFolder);
    await takeBackLost(this.#storeFolder, needs);
    const { found, missing, hasOthers } = this.#withoutSetAside(await findNeeds(this.#storeFolder));
    const [name] = missing;
    if (name === undefined) return found;
    if (!existsSync(this.#acceptance)) throw this.#missing(name, missing.length);
    this.#log.error({ missing }, "files of the store are missing; it goes on without them, as was accepted");
    this.#markRepairDue();
    // What it names and what is there are of different days: all that is there counts.
    return hasOthers ? { kind: "damaged" } : found;
  }

  async #hasLongManifest(): Promise<boolean> {
    return (await manifestBytes(this.#storeFolder)) > LONG_MANIFEST_BYTES;
  }

  /** Says how far a long MANIFEST has been read. */
  async #showReading(): Promise<Pace | undefined> {
    const total = await manifestBytes(this.#storeFolder);
    if (total <= LONG_MANIFEST_BYTES) return undefined;
    const work = `the store's MANIFEST has grown to ${Math.round(total / MEBIBYTE)} MiB since the last start; it is read and shortened`;
    this.#begin(work);
    let read = 0;
    return async (bytes) => {
      read += bytes;
      this.#busyWith = `${work} (${Math.floor((100 * read) / total)}% done)`;
    };
  }

  /** Replaces a long MANIFEST that is whole, and returns what the store has then. */
  async #shortened(found: FoundManifest): Promise<FoundManifest> {
    if (found.kind !== "whole" || !found.isCurrent || !(await this.#hasLongManifest())) return found;
    await checkUnused(this.#storeFolder);
    await shortenManifest(this.#storeFolder, found.manifest);
    return findManifest(this.#storeFolder);
  }

  /** A repair that was cut off has taken them out. */
  #withoutSetAside(needs: StoreNeeds): StoreNeeds {
    if (!existsSync(this.#repairMarker)) return needs;
    return { ...needs, missing: needs.missing.filter((name) => !existsSync(join(this.#aside, name))) };
  }

  #missing(name: string, count: number): StoreError {
    const others = count === 1 ? "" : `, and ${count - 1} other files of the store are, too`;
    return new StoreError(
      "IO",
      `${join(this.#storeFolder, name)} is missing${others}; nothing was changed: put back what is missing, and start again. ` +
        `If it is lost for good, or nothing was removed and so the store's MANIFEST is damaged, make an empty file ${this.#acceptance}: the node then goes on without it, and gets from its ` +
        "peers what they have",
    );
  }

  /**
   * On some damaged tables LevelDB ends the process, as soon as it is open. So where the last process ended before all
   * tables were known to be whole, they are read first: about two seconds a gigabyte. A start after a clean stop, or after a
   * crash later than that, reads none.
   */
  async #hasDamagedTable(): Promise<boolean> {
    if (!existsSync(this.#uncheckedMarker)) return false;
    await checkUnused(this.#storeFolder);
    this.#begin("the last process ended before all tables of the store were read; they are read first");
    return (await findDamagedTable(this.#storeFolder)) !== undefined;
  }

  async #repair(found: FoundManifest): Promise<Store> {
    await checkUnused(this.#storeFolder);
    this.#markRepairDue();
    this.#begin("the store is repaired: all its tables are read");
    const plan = { folder: this.#storeFolder, aside: this.#aside, found, log: this.#log };
    const store = await this.#openLevel(found, await repairStore(plan));
    if (store instanceof LevelStore) return store;
    if (store.code !== "CORRUPT" || found.kind !== "whole") throw store;
    // LevelDB does not believe the MANIFEST.
    return this.#repair({ kind: "damaged" });
  }

  /** Says what takes long. */
  #begin(work: string): void {
    this.#busyWith = work;
    this.#log.info({}, work);
  }

  /** @param isDisordered what it reads may be old before all was compacted */
  async #openLevel(found: FoundManifest, isDisordered = false): Promise<LevelStore | StoreError> {
    this.#history.searchedAtFreeBytes = undefined;
    // If `level` cannot make the folder, it reports it as missing, also on a full disk.
    if (found.kind === "none") makeFolder(this.#storeFolder);
    const wasUnchecked = existsSync(this.#uncheckedMarker);
    createDurably(this.#uncheckedMarker);
    const { openTables, readThreads } = this.#tuning;
    const options = {
      ...levelOptions(openTables),
      createIfMissing: found.kind === "none",
      multithreading: readThreads > 0,
    };
    const unblock = blockTextLog(this.#storeFolder, options.createIfMissing);
    const database = new Level<Buffer, Buffer>(this.#storeFolder, options);
    const forgetMarker = (): void => rmSync(this.#uncheckedMarker, { force: true });
    const check = new TableCheck(this.#storeFolder);
    let isUnreadable = false;
    // What is in the place of a store that is gone belongs to somebody else, and must not be changed.
    let isGone = false;
    let endWatch: (() => void) | undefined;
    const store = await new Promise<LevelStore | StoreError>((resolve) => {
      LevelStore.open(
        database as LevelDatabase,
        (error, opened) => resolve(opened ?? error ?? new StoreError("IO", "the store did not open")),
        {
          corrupt: () => this.#markRepairDue(),
          full: () => void this.#history.timesFull++,
          unreadable: () => {
            isUnreadable = true;
            if (!isGone) createDurably(this.#uncheckedMarker);
          },
          flushLogs: () => flushFiles(this.#storeFolder, ".log"),
          hasRoom: (bytes) => this.#hasRoomToCompact(bytes),
          isFree: (bytes) => hasRoom(this.#folder, bytes),
          compacted: (freedBytes) => this.#log.info({ freedBytes }, "disk space of removed data was freed"),
          closing: () => {
            check.stop();
            endWatch?.();
          },
          closed: async () => {
            try {
              if (isGone) return;
              if (!isUnreadable) forgetMarker();
              // LevelDB would delete them only at its next opening, for which there may be no room because of them. A long
              // MANIFEST would hold up the stop, so `#findRoom` has to do it then.
              if (!(await this.#hasLongManifest())) await removeStrayTables(this.#storeFolder);
            } finally {
              await this.#lock.release();
            }
          },
        },
      );
    });
    unblock();
    if (store instanceof StoreError) {
      if (!wasUnchecked) forgetMarker();
      return store;
    }
    try {
      endWatch = this.#history.place.watch((error) => {
        isGone = true;
        store.fail(error);
      });
      if (found.kind === "whole") await rewriteSplitKeys(store, found.manifest.tables);
    } catch (error) {
      await new Promise<void>((resolve) => store.close(resolve));
      throw error;
    }
    if (isDisordered) await this.#compact(database, store);
    if (readThreads > 0)
      store.readers = new ReadThreads(
        this.#storeFolder,
        (key) => database.getSync(key),
        readThreads,
        this.#log,
      );
    check.start({
      passed: forgetMarker,
      damaged: (name) => {
        store.fail(new StoreError("CORRUPT", `its table ${name} is damaged`));
        // The next start reads all tables again if the damage cannot be noted.
        isUnreadable = true;
        this.#markRepairDue();
      },
      failed: (error) =>
        this.#log.error(
          {},
          `the tables of the store could not be checked, which is tried again: ${error.message}`,
        ),
    });
    return store;
  }

  /** Throws, and closes the store, when it could not be done. */
  async #compact(database: Level<Buffer, Buffer>, store: LevelStore): Promise<void> {
    const work = "the store was repaired: its tables are merged, so that no old value is read";
    this.#begin(work);
    const progress = (percent: number): void => {
      this.#busyWith = `${work} (${percent}% done)`;
      this.#log.info({ percent }, "the tables of the store are being merged");
    };
    try {
      // The old tables go when the new ones are there.
      this.#checkRoom(await bytesOf(this.#storeFolder, await tablesIn(this.#storeFolder)));
      await compactAll(database, this.#storeFolder, progress);
      await new Promise<void>((resolve, reject) =>
        store.write([], true, (error) => (error === undefined ? resolve() : reject(error))),
      );
    } catch (error) {
      await new Promise<void>((resolve) => store.close(resolve));
      throw error;
    }
  }

  #markRepairDue(): void {
    createDurably(this.#repairMarker);
  }

  /** Lets go of the mark file; the store is closed by whoever opened it. Idempotent. */
  close(): void {
    this.#mark.close();
  }

  #whatLacks(): string {
    const neededBytes = Math.max(this.#neededBytes, roomToOpen(this.#storeFolder));
    const lack = lackBesideRoom(this.#folder, neededBytes);
    return lack === undefined
      ? `the node tries again once ${Math.ceil(neededBytes / MEBIBYTE)} MiB are free`
      : `${lack}; the node tries again every few seconds`;
  }

  #explain(error: StoreError): StoreError {
    const folder = this.#folder;
    switch (error.code) {
      case "LOCKED":
        return new StoreError(
          "LOCKED",
          `the data folder ${folder} is in use by another node: stop that one, or give this one a folder of its own`,
          error,
        );
      case "DISK_FULL":
        return new StoreError(
          "DISK_FULL",
          `the disk of the data folder ${folder} is too full: ${this.#whatLacks()}`,
          error,
        );
      case "CORRUPT":
        return new StoreError(
          "CORRUPT",
          `the store in ${folder} is damaged (${error.message}): move the folder away and start again, ` +
            "so that the node is filled from its peers",
          error,
        );
      default:
        return new StoreError(
          error.code,
          `the data folder ${folder} cannot be used: ${error.message}`,
          error,
        );
    }
  }
}

function prepareFolder(folder: string): void {
  const found = statSync(folder, { throwIfNoEntry: false });
  if (found === undefined) {
    makeFolder(folder);
  } else if (!found.isDirectory()) {
    throw new StoreError("IO", "it is not a folder");
  }
  accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
}
