/** Tells which build of LevelDB this process has loaded. `atoll rebuild-leveldb` marks its build by the name of the file. */
import { createRequire } from "node:module";

const REBUILT_ENDING = "no_seek_compaction.node";

export function hasSeekCompactions(loadedFiles = Object.keys(createRequire(import.meta.url).cache)): boolean {
  return !loadedFiles.some((file) => file.endsWith(REBUILT_ENDING));
}
