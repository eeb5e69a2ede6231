/** Creates a folder and those above it, without loading the native addons that `runtime/node` needs. */
import { existsSync } from "node:fs";
import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";

/** Rejects with what the system says. On a disk that is full or read-only, `mkdir` with `recursive` would report the folder as missing. */
export async function makeFolders(path: string): Promise<void> {
  const parent = dirname(path);
  if (parent !== path && !existsSync(parent)) await makeFolders(parent);
  try {
    await mkdir(path);
  } catch (thrown) {
    const found = await stat(path).catch(() => undefined);
    if (found?.isDirectory() !== true) throw thrown;
  }
}
