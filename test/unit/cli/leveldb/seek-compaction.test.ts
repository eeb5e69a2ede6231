import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { isRebuilt, levelPackage } from "../../../../src/cli/leveldb/addon.js";
import { compactsOnGets, SOURCE_CHANGE } from "../../../../src/cli/leveldb/seek-compaction.js";
import { hasSeekCompactions } from "../../../../src/runtime/node/index.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

it("the installed sources of LevelDB have the line to change, once", async () => {
  const source = await readFile(join(levelPackage(), SOURCE_CHANGE.file), "utf8");
  expect(source.split(SOURCE_CHANGE.find)).toHaveLength(2);
});

// If a later version of the package stops compacting on gets, the command is no longer needed.
it("gets make the prebuilt LevelDB compact, and not a rebuilt one", async () => {
  expect(await compactsOnGets(levelPackage(), await folders.make())).toBe(!isRebuilt(levelPackage()));
  expect(hasSeekCompactions()).toBe(!isRebuilt(levelPackage()));
});
