import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { findFreeRange } from "../../../../cluster/index.js";
import { isRebuilt, levelPackage } from "../../../../src/cli/leveldb/addon.js";
import { doctorCommand } from "../../../../src/cli/start/doctor-command.js";
import { JOINED_FILE } from "../../../../src/server/config/cluster-layout.js";
import type { Finding } from "../../../../src/server/index.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(async () => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
  await folders.removeAll();
});

type Files = Readonly<Record<string, string>>;

/** What the doctor finds with a data folder with these files, which it must leave as they are. */
async function findingsOf(files: Files, flags: readonly string[]): Promise<Finding[]> {
  const data = await folders.make();
  for (const [name, text] of Object.entries(files)) {
    await mkdir(join(data, name, ".."), { recursive: true });
    await writeFile(join(data, name), text);
  }
  const before = await readdir(data, { recursive: true });
  const base = await findFreeRange(9);
  const ports = ["client", "peer", "admin"].flatMap((name, at) => [`--${name}`, `127.0.0.1:${base + at}`]);
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await doctorCommand().parseAsync(["--json", "--data", data, ...ports, ...flags], { from: "user" });
  expect(await readdir(data, { recursive: true })).toEqual(before);
  const { findings } = JSON.parse(printed.mock.calls.join("")) as { findings: Finding[] };
  return findings;
}

async function problemsOf(files: Files, flags: readonly string[]): Promise<string[]> {
  return (await findingsOf(files, flags))
    .filter(({ state, subject }) => state === "problem" && subject === "data folder")
    .map(({ message }) => message);
}

const TWO = ["--cores", "2"];

it.each([
  ["was made with 2 cores, not 3", { cores: "2" }, ["--cores", "3"]],
  ["is that of a host with 2 cores", { cores: "2" }, []],
  ["is that of a single node", { mark: "" }, TWO],
  ["cores is missing", { "core-1/mark": "" }, TWO],
  ["cluster-id is missing", { "store/CURRENT": "" }, []],
  ["cluster-id is missing", { cores: "2", "core-1/store/CURRENT": "" }, TWO],
  ["cluster-id is empty", { "cluster-id": "\n", "store/CURRENT": "" }, []],
  ["have joined a cluster", { cores: "2", [`core-1/${JOINED_FILE}`]: "" }, TWO],
  ["is a member of its cluster any more", { cores: "2", "core-1.left": "", "core-2.left": "" }, TWO],
])("names a data folder that a start refuses: %s", async (words, files, flags) => {
  expect(await problemsOf(files, flags)).toEqual([expect.stringContaining(words)]);
  expect(process.exitCode).toBe(1);
});

it.each([{}, { cores: "2" }])("takes a new folder, and one with as many cores: %j", async (files) => {
  expect(await problemsOf(files, TWO)).toEqual([]);
});

it.each([
  [{ "cluster-id": "c" }, []],
  [{ [JOINED_FILE]: "" }, []],
  [{}, ["--rejoin", "c"]],
])("takes a folder with data whose cluster is known: %j %j", async (files, flags) => {
  expect(await problemsOf({ ...files, "store/CURRENT": "" }, flags)).toEqual([]);
});

it("does not look for the other cores of a host, which start with this one", async () => {
  expect((await findingsOf({}, TWO)).filter(({ subject }) => subject === "members")).toEqual([]);
});

it.each([
  [256, []],
  [257, ["warning"]],
])("with %i tables, has %j about the prebuilt LevelDB", async (tables, ofPrebuilt) => {
  const files = Object.fromEntries(Array.from({ length: tables }, (_, at) => [`store/${at + 1}.ldb`, ""]));
  const findings = (await findingsOf(files, [])).filter(({ message }) => message.includes("LevelDB"));
  expect(findings.map(({ state }) => state)).toEqual(isRebuilt(levelPackage()) ? ["ok"] : ofPrebuilt);
});
