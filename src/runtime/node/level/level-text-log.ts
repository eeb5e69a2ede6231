/**
 * Keeps LevelDB from writing `LOG`, a text about each compaction. It begins that file anew only when a store is opened, and on a busy
 * node the text grows by hundreds of megabytes a day. It also quotes keys.
 *
 * `level` has no option for this. But LevelDB does without the file if it cannot make it: so a folder is in its place during the opening, and a
 * file in that of `LOG.old` keeps LevelDB from renaming the folder.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Call it right before the store is opened, and call what it returns afterwards. Neither throws: the opening tells what is wrong with the folder. */
export function blockTextLog(folder: string, isNew: boolean): () => void {
  const [current, old] = [join(folder, "LOG"), join(folder, "LOG.old")];
  const removeBoth = (): void => {
    for (const path of [current, old]) rmSync(path, { force: true, recursive: true });
  };
  tryTo(() => {
    removeBoth();
    mkdirSync(current, { recursive: isNew });
    writeFileSync(old, "");
  });
  return () => tryTo(removeBoth);
}

function tryTo(work: () => void): void {
  try {
    work();
  } catch {
    // The store works with the file, too.
  }
}
