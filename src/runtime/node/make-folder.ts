/** Creates a folder and those above it. */
import { existsSync, mkdirSync, readlinkSync, statSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Throws what the system says if it cannot. `mkdir` with `recursive` would never return below folders like `/proc`, in which the system
 * reports a new folder as missing.
 */
export function makeFolder(folder: string): void {
  const parent = dirname(folder);
  if (parent !== folder && !existsSync(parent)) makeFolder(parent);
  try {
    mkdirSync(folder);
  } catch (error) {
    if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true) return;
    refuseBrokenLink(folder);
    throw error;
  }
}

/** Throws if the folder, or one above it, is a link to nothing. Its target is not created, because it may be on a disk that is not mounted. */
export function refuseBrokenLink(folder: string): void {
  for (let path = folder; !existsSync(path) && path !== dirname(path); path = dirname(path)) {
    const target = targetOf(path);
    if (target !== undefined)
      throw new Error(
        `${path} is a link to ${target}, which is missing: mount its disk, or create that folder`,
      );
  }
}

/** Returns undefined if the path is no link, or if more keeps it from being followed than a missing target. */
function targetOf(path: string): string | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined ? readlinkSync(path) : undefined;
  } catch {
    return undefined;
  }
}
