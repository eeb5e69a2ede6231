/** The suite needs no compiler, so these tests stand in for it and for the check of its result. */
import { mkdir, readdir, readFile, stat, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { isRebuilt, rebuiltAddon } from "../../../../src/cli/leveldb/addon.js";
import { rebuildLevelDbCommand } from "../../../../src/cli/leveldb/command.js";
import { type RebuildSteps, rebuild } from "../../../../src/cli/leveldb/rebuild.js";
import { SOURCE_CHANGE } from "../../../../src/cli/leveldb/seek-compaction.js";
import { hasSeekCompactions } from "../../../../src/runtime/node/index.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

async function write(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text, { mode: 0o600 });
}

async function packageWith(source: string = SOURCE_CHANGE.find): Promise<string> {
  const folder = await folders.make();
  await write(join(folder, SOURCE_CHANGE.file), source);
  await write(join(folder, "prebuilds", "classic-level.node"), "prebuilt");
  return folder;
}

/** The addon has the text of the source from which it was compiled. */
const WORKING: RebuildSteps = {
  compile: async (work) =>
    write(
      join(work, "build/Release/classic_level.node"),
      await readFile(join(work, SOURCE_CHANGE.file), "utf8"),
    ),
  compactsOnGets: async (work) => (await readdir(work)).includes("prebuilds"),
};

it("installs the addon of the changed source for all users, and leaves the package's own source as it is", async () => {
  const folder = await packageWith();
  await rebuild(folder, WORKING);
  expect(await readFile(rebuiltAddon(folder), "utf8")).toBe(SOURCE_CHANGE.replace);
  expect((await stat(rebuiltAddon(folder))).mode & 0o777).toBe(0o755);
  expect(await readFile(join(folder, SOURCE_CHANGE.file), "utf8")).toBe(SOURCE_CHANGE.find);
  expect((await readdir(folder)).sort()).toEqual(["build", "deps", "prebuilds"]);
});

it.each<[words: string, source: string, steps: Partial<RebuildSteps>]>([
  ["does not have the sources", "another version", {}],
  ["does not have the sources", SOURCE_CHANGE.find.repeat(2), {}],
  ["no compiler", SOURCE_CHANGE.find, { compile: () => Promise.reject(new Error("no compiler")) }],
  [
    "does not work: no symbol",
    SOURCE_CHANGE.find,
    { compactsOnGets: () => Promise.reject(new Error("no symbol")) },
  ],
  ["still compacts", SOURCE_CHANGE.find, { compactsOnGets: () => Promise.resolve(true) }],
])("changes nothing if it fails: %s", async (words, source, steps) => {
  const folder = await packageWith(source);
  const before = await readdir(folder, { recursive: true });
  await expect(rebuild(folder, { ...WORKING, ...steps })).rejects.toThrow(words);
  expect(await readdir(folder, { recursive: true })).toEqual(before);
});

it("removes the work folder of a command that was killed, and not that of one which may run", async () => {
  const folder = await packageWith();
  for (const name of [".rebuild-new", ".rebuild-old"]) await mkdir(join(folder, name));
  await utimes(join(folder, ".rebuild-old"), 0, 0);
  await rebuild(folder, WORKING);
  expect((await readdir(folder)).filter((name) => name.startsWith("."))).toEqual([".rebuild-new"]);
});

it("a node knows the rebuilt addon among the files that it has loaded", () => {
  expect(hasSeekCompactions(["index.js", rebuiltAddon("classic-level")])).toBe(false);
  expect(hasSeekCompactions(["index.js", "prebuilds/linux-x64/classic-level.node"])).toBe(true);
});

it("the command builds anew if the rebuilt addon does not load", async () => {
  const folder = await packageWith("another version");
  await write(rebuiltAddon(folder), "junk");
  await write(join(folder, "index.js"), `require(${JSON.stringify(rebuiltAddon(folder))})`);
  // The rebuild begins, and ends at the sources.
  await expect(rebuildLevelDbCommand(folder).parseAsync([], { from: "user" })).rejects.toThrow("the sources");
});

it("the command does not compile twice, and goes back once", async () => {
  const folder = await packageWith();
  await write(join(folder, "index.js"), "");
  await rebuild(folder, WORKING);
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => printed.mockRestore());
  for (const flags of [[], ["--undo"], ["--undo"]])
    await rebuildLevelDbCommand(folder).parseAsync(["--json", ...flags], { from: "user" });
  expect(printed.mock.calls.map(([text]) => JSON.parse(String(text)))).toEqual([
    { rebuilt: true, changed: false, addon: rebuiltAddon(folder) },
    { rebuilt: false, changed: true, addon: null },
    { rebuilt: false, changed: false, addon: null },
  ]);
  expect(isRebuilt(folder)).toBe(false);
});
