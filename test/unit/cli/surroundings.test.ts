import { writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { failureOfSystem } from "../../../src/cli/surroundings.js";
import { TemporaryFolders } from "../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

it("an addon that does not load is no defect of the program, and has a way out", async () => {
  const addon = join(await folders.make(), "junk.node");
  await writeFile(addon, "junk");
  const error = await Promise.try(() => createRequire(import.meta.url)(addon)).catch((thrown) => thrown);
  expect(failureOfSystem(error)?.text).toMatch(/does not load: .*junk\.node.*atoll rebuild-leveldb/s);
});
