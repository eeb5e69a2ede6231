import { watch } from "node:fs";
import { readdir, readFile, readlink, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { createOnce } from "../../../../src/runtime/node/index.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

async function contentOf(folder: string): Promise<Record<string, string>> {
  const names = await readdir(folder);
  const files = names.map(async (name) => [name, await readFile(join(folder, name), "utf8")]);
  return Object.fromEntries(await Promise.all(files));
}

it("makes a file once, and leaves no other", async () => {
  const folder = await folders.make();
  expect(createOnce(join(folder, "id"), "first")).toBe(true);
  expect(createOnce(join(folder, "id"), "second")).toBe(false);
  expect(await contentOf(folder)).toEqual({ id: "first" });
});

it("writes it under a new name each time, because processes in containers may have the same pid", async () => {
  const folder = await folders.make();
  const otherNames = new Set<unknown>();
  const watcher = watch(folder, (_event, name) => name === "id" || otherNames.add(name));
  onTestFinished(() => watcher.close());
  createOnce(join(folder, "id"), "first");
  await rm(join(folder, "id"));
  createOnce(join(folder, "id"), "second");
  await expect.poll(() => otherNames.size, { timeout: 5_000 }).toBe(2);
});

it("replaces no link whose target is missing", async () => {
  const folder = await folders.make();
  await symlink("elsewhere", join(folder, "id"));
  expect(createOnce(join(folder, "id"), "first")).toBe(false);
  expect(await readdir(folder)).toEqual(["id"]);
  expect(await readlink(join(folder, "id"))).toBe("elsewhere");
});
