import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { parseConfig } from "../../../../src/server/config/config.js";
import { claimCheck } from "../../../../src/server/host/founding.js";
import { SILENT } from "../server-fixture.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

it("a core that has no folder yet renews the time at which its host has founded the cluster", async () => {
  const host = await folders.make();
  const file = join(host, "founding");
  await writeFile(file, "1000\n");
  const error = vi.fn();
  const startMs = Date.now();
  await claimCheck(parseConfig({ data: join(host, "core-2") }), host, { ...SILENT, error });
  expect(error).not.toHaveBeenCalled();
  expect(Number(await readFile(file, "utf8"))).toBeGreaterThanOrEqual(startMs);
  expect(await readdir(host)).toEqual(["founding"]);
});
