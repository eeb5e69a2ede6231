/** An earlier build of AtollDB, made from the history of this repository. */
import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { build } from "esbuild";

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The build whose programs, formats and messages later ones have to know. */
const RELEASED = "b139094";

/** Whether the history reaches back that far. A package or a shallow clone has none. */
export async function hasReleasedBuild(): Promise<boolean> {
  return await run("git", ["cat-file", "-e", `${RELEASED}^{commit}`], { cwd: ROOT }).then(
    () => true,
    () => false,
  );
}

/** The path of its command. */
export async function releasedCommand(): Promise<string> {
  return join(await releasedFolder(), "dist", "src", "cli", "main.js");
}

/** Loads one of its modules. @param path below `src`, as in `client/index.js` */
export async function releasedModule<Module>(path: string): Promise<Module> {
  return await import(pathToFileURL(join(await releasedFolder(), "dist", "src", path)).href);
}

/** Builds it once, below `node_modules`. Returns the folder with its sources and its `dist`. */
export async function releasedFolder(): Promise<string> {
  const folder = join(ROOT, "node_modules", ".cache", `atoll-${RELEASED}`);
  if (existsSync(join(folder, "built"))) return folder;
  // Several test files may build it at the same time. Each builds apart, and the first one that is done gives the folder its name.
  await mkdir(dirname(folder), { recursive: true });
  const own = await mkdtemp(`${folder}-`);
  try {
    await buildIn(own);
    await rename(own, folder);
  } catch (error) {
    await rm(own, { recursive: true, force: true });
    if (!existsSync(join(folder, "built"))) throw error;
  }
  return folder;
}

async function buildIn(folder: string): Promise<void> {
  const archive = join(folder, "source.tar");
  const parts = ["src", "cluster", "bench", "proto", "package.json"];
  await run("git", ["archive", "--output", archive, RELEASED, ...parts], { cwd: ROOT });
  await run("tar", ["-xf", archive], { cwd: folder });
  // It runs with today's packages. `prom-client` is a development dependency for its sake alone.
  await symlink(join(ROOT, "node_modules"), join(folder, "node_modules"));
  await strip(folder, ["src", "cluster", "bench"]);
  await mkdir(join(folder, "built"));
}

/** Takes the types out of the sources. They were checked when that build was made. */
async function strip(folder: string, parts: readonly string[]): Promise<void> {
  const sources = parts.flatMap((part) =>
    readdirSync(join(folder, part), { recursive: true, encoding: "utf8" }).map((path) => join(part, path)),
  );
  await build({
    absWorkingDir: folder,
    entryPoints: sources.filter((path) => path.endsWith(".ts") && !path.endsWith(".d.ts")),
    outdir: "dist",
    outbase: ".",
    format: "esm",
    target: "es2023",
  });
}
