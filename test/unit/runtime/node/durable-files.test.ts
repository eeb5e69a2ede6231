import { open, readdir, readFile, readlink, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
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

it("writes it under another name, also after a start that ended before that file was whole", async () => {
  const folder = await folders.make();
  // In a container, each start has the same pid.
  const partial = join(folder, `id.${process.pid}.partial`);
  await writeFile(partial, "");
  await using unfinished = await open(partial);
  expect(createOnce(join(folder, "id"), "first")).toBe(true);
  expect(await unfinished.readFile("utf8")).toBe("first");
  expect(await contentOf(folder)).toEqual({ id: "first" });
});

it("replaces no link whose target is missing", async () => {
  const folder = await folders.make();
  await symlink("elsewhere", join(folder, "id"));
  expect(createOnce(join(folder, "id"), "first")).toBe(false);
  expect(await readdir(folder)).toEqual(["id"]);
  expect(await readlink(join(folder, "id"))).toBe("elsewhere");
});
