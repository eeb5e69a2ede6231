/**
 * Finds, tries and removes the rebuilt addon of LevelDB. This process never loads it here, so a broken one can still be removed.
 */
import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const LOADING_MS_MAX = 60_000;

/** The folder of the package classic-level, which has the sources of LevelDB and the prebuilt addons. */
export function levelPackage(): string {
  const level = createRequire(import.meta.url).resolve("level");
  return dirname(createRequire(level).resolve("classic-level"));
}

/** The package loads the first addon of this folder in alphabetical order, and a prebuilt one only if there is none. */
export function rebuiltAddon(packageFolder: string): string {
  return join(packageFolder, "build", "Release", "atoll_no_seek_compaction.node");
}

export function isRebuilt(packageFolder: string): boolean {
  return existsSync(rebuiltAddon(packageFolder));
}

/** Another process tries it, because an addon that is cut short ends the process that loads it. */
export function loadsAddon(packageFolder: string): boolean {
  const load = ["--input-type=commonjs", "--eval", "require(process.argv[1])", packageFolder];
  return spawnSync(process.execPath, load, { stdio: "ignore", timeout: LOADING_MS_MAX }).status === 0;
}

/** A node that runs keeps the addon that it has loaded. */
export function removeRebuilt(packageFolder: string): void {
  rmSync(rebuiltAddon(packageFolder), { force: true });
}
