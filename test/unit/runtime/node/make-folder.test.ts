import { existsSync } from "node:fs";
import { mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { makeFolder } from "../../../../src/runtime/node/index.js";

it("makes a folder with those above it, and says at once where that is impossible", async () => {
  const root = await mkdtemp(join(tmpdir(), "atoll-folder-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const folder = join(root, "a", "b", "c");
  makeFolder(folder);
  makeFolder(folder);
  expect(existsSync(folder)).toBe(true);
  const file = join(root, "file");
  await writeFile(file, "");
  expect(() => makeFolder(file)).toThrow("EEXIST");
  expect(() => makeFolder(join(file, "below"))).toThrow("ENOTDIR");
  const link = join(root, "link");
  await symlink(join("nowhere", "x"), link);
  for (const path of [link, join(link, "below")])
    expect(() => makeFolder(path)).toThrow(`${link} is a link to ${join("nowhere", "x")}, which is missing`);
  if (process.platform === "linux") expect(() => makeFolder("/proc/atoll/data")).toThrow("ENOENT");
});
