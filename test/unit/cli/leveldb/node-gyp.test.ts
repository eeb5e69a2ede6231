import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import type { CommandFailure } from "../../../../src/cli/failure.js";
import { compileAddon } from "../../../../src/cli/leveldb/node-gyp.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(async () => {
  vi.unstubAllEnvs();
  await folders.removeAll();
});

const NEVER = new AbortController().signal;

/** A folder to compile, for which this script takes the place of node-gyp. */
async function withNodeGyp(script: string): Promise<string> {
  const folder = await folders.make();
  await writeFile(join(folder, "node-gyp.cjs"), script);
  vi.stubEnv("npm_config_node_gyp", join(folder, "node-gyp.cjs"));
  return folder;
}

it("counts the files that are compiled", async () => {
  const compiled = vi.fn();
  await compileAddon(
    await withNodeGyp('console.log("  CXX(target) a.o\\n  CXX(target) b.o")'),
    NEVER,
    compiled,
  );
  expect(compiled.mock.calls).toEqual([[1], [2]]);
});

it("shows the cause of a failure without the stack trace, and says what to install", async () => {
  const folder = await withNodeGyp(`
    console.error("gyp info spawn make\\nmake: g++: No such file\\ngyp ERR! stack at onExit (build.js)");
    process.exitCode = 1;`);
  const failure = await compileAddon(folder, NEVER, vi.fn()).catch((error: CommandFailure) => error);
  expect(failure?.text.split("\n").slice(1)).toEqual([
    "make: g++: No such file",
    expect.stringContaining("apt install g++"),
  ]);
});

it("says where node-gyp is missing", async () => {
  const folder = await folders.make();
  vi.stubEnv("npm_config_node_gyp", join(folder, "none.js"));
  await expect(compileAddon(folder, NEVER, vi.fn())).rejects.toThrow("none.js");
});

it("ends the compilers, too, when it is stopped", async () => {
  // The compiler shares the output of node-gyp. If it outlived the stop, it would count a second file.
  const compiler = 'console.log("CXX(target)"); setTimeout(() => console.log("CXX(target)"), 10_000)';
  const folder = await withNodeGyp(
    `require("node:child_process").spawn(process.execPath, ["-e", ${JSON.stringify(compiler)}], { stdio: "inherit" })`,
  );
  const stopping = new AbortController();
  const compiled = vi.fn(() => stopping.abort(new Error("interrupted")));
  await expect(compileAddon(folder, stopping.signal, compiled)).rejects.toThrow("interrupted");
  expect(compiled).toHaveBeenCalledOnce();
});
