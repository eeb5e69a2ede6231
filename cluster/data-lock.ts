/** Looks at the lock of a data folder to tell whether its node runs. Unlike a pid, that lock means the same in every container. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { systemCodeOf } from "./cluster-error.js";
import type { NodeFiles } from "./cluster-folder.js";

/** Another command may look at the same moment, and hold the lock for that. A node holds it at every look. */
const LOOKS = 10;
const PAUSE_MS = 100;

/** A node holds an empty store open as its lock (`FolderLock`). This takes that lock for a moment, if it is free. */
export async function isDataLocked({ data }: NodeFiles): Promise<boolean> {
  for (let look = 1; await isHeld(join(data, "lock")); look++) {
    if (look === LOOKS) return true;
    await delay(PAUSE_MS);
  }
  return false;
}

async function isHeld(folder: string): Promise<boolean> {
  if (!existsSync(folder)) return false;
  // Most commands have no need of the native code.
  const { Level } = await import("level");
  // Another command may remove the folder meanwhile, and it must not come back.
  const lock = new Level(folder, { createIfMissing: false });
  try {
    await lock.open();
    await lock.close();
    return false;
  } catch (error) {
    return error instanceof Error && systemCodeOf(error.cause) === "LEVEL_LOCKED";
  }
}
