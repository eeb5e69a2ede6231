/**
 * Keeps a process to the store that it has found in its data folder, which may be deleted, moved or unmounted at any time.
 *
 * LevelDB writes on into open files that no later start will find, until it needs a new one. And an opening would then make a new store,
 * in which all keys are absent. A member of a cluster must not do that either: it would be filled on the disk below the mount point, and
 * its volume would come back as an older copy.
 */
import { type BigIntStats, statSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { StoreError } from "../store.js";
import { isTableOrLog } from "./level/level-names.js";
import { filesIn, isMissing } from "./store-files.js";

const LOOK_MS = 1_000;

export class StorePlace {
  readonly #folder: string;
  /** The store's directory, once there was a store. */
  #known: BigIntStats | undefined;

  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, "store");
  }

  /** Rejects with a `StoreError` if there was a store, and there is none or another one. Call it before an opening creates anything. */
  async check(): Promise<void> {
    const names = await filesIn(this.#folder).catch((error: unknown) => {
      // The first opening tells better what is wrong with its folder.
      if (this.#known === undefined) return [];
      throw error;
    });
    // A store has one of these at any time, also during a repair.
    const hasStore = names.some((name) => name === "CURRENT" || isTableOrLog(name));
    const found = hasStore ? statSync(this.#folder, { bigint: true }) : undefined;
    this.#known ??= found;
    // A volume that is mounted again may get another device number. Some file systems number a directory anew once no file in it is open.
    // Others know no times of birth, and give 0 for all.
    const hasSameBirthTime = found?.birthtimeNs !== 0n && found?.birthtimeNs === this.#known?.birthtimeNs;
    const isSame = found?.ino === this.#known?.ino || hasSameBirthTime;
    if (!isSame) throw this.#gone();
  }

  /** Tells `gone` when the store that was just opened is not in its place any more. Returns what ends the watch. */
  watch(gone: (error: StoreError) => void): () => void {
    const opened = statSync(this.#folder, { bigint: true });
    this.#known = opened;
    let isLooking = false;
    const look = async (): Promise<void> => {
      // A disk that hangs must not take up all threads.
      if (isLooking) return;
      isLooking = true;
      if (await this.#isGone(opened)) gone(this.#gone());
      isLooking = false;
    };
    const timer = setInterval(() => void look(), LOOK_MS).unref();
    return () => clearInterval(timer);
  }

  /** An open store always has its LOCK, so that shows a directory that was emptied. Other errors than a missing file may pass. */
  #isGone(opened: BigIntStats): Promise<boolean> {
    return Promise.all([stat(this.#folder, { bigint: true }), stat(join(this.#folder, "LOCK"))]).then(
      ([{ dev, ino }]) => dev !== opened.dev || ino !== opened.ino,
      isMissing,
    );
  }

  #gone(): StoreError {
    return new StoreError(
      "IO",
      `${this.#folder} is gone, or is not the store that this node has run on; no new one is made: mount the volume or put the folder back, ` +
        "and the node goes on by itself. To go on with a copy or an empty folder instead, restart the node",
    );
  }
}
