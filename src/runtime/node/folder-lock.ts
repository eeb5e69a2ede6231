/**
 * Keeps all processes but one from a data folder, from the first look at its store until that is closed.
 *
 * LevelDB locks a store only while it is open, and a repair changes the files before. Node.js cannot lock a file, but LevelDB can: so
 * an empty store beside the real one is held open. The system takes the lock from a process that ends, however it ends.
 */
import { rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { Level } from "level";
import { StoreError } from "../store.js";
import { toStoreError } from "./level/level-error.js";
import { makeFolder } from "./make-folder.js";
import { filesIn } from "./store-files.js";

/**
 * The folders whose locks this process has or is taking. LevelDB refuses a second attempt, too, but it opens and closes the file for that,
 * and the system then takes the lock from the process.
 */
const claimed = new Set<string>();

export class FolderLock {
  readonly #folder: string;
  #held: Level | undefined;

  /** @param folder for the lock alone; made when absent */
  constructor(folder: string) {
    this.#folder = resolve(folder);
  }

  /** Rejects with a `StoreError`, `LOCKED` when somebody else has it. */
  async take(): Promise<void> {
    if (claimed.has(this.#folder))
      throw new StoreError("LOCKED", `cannot lock the folder: this process uses ${this.#folder} already`);
    claimed.add(this.#folder);
    try {
      await this.#lock();
    } catch (error) {
      claimed.delete(this.#folder);
      throw error;
    }
  }

  /** Idempotent. */
  async release(): Promise<void> {
    const held = this.#held;
    this.#held = undefined;
    await held?.close().finally(() => claimed.delete(this.#folder));
  }

  async #lock(): Promise<void> {
    const failure = await this.#open();
    if (failure === undefined) return;
    if (failure.code === "LOCKED") throw failure;
    // A copy of a data folder may have it damaged. Nobody needs what is in it, only the file that is locked must stay the same.
    for (const name of await filesIn(this.#folder))
      if (name !== "LOCK") rmSync(join(this.#folder, name), { recursive: true, force: true });
    const again = await this.#open();
    if (again !== undefined) throw again;
  }

  async #open(): Promise<StoreError | undefined> {
    try {
      // If `level` cannot make the folder, it reports it as missing, also on a full disk.
      makeFolder(this.#folder);
      const database = new Level(this.#folder);
      await database.open();
      this.#held = database;
      return undefined;
    } catch (error) {
      return toStoreError(error, "cannot lock the folder");
    }
  }
}
