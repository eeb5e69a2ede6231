/** A copy of the sources in a folder of its own, in which something may be changed. */
import { readFileSync } from "node:fs";
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, buildSync, type Plugin } from "esbuild";

export const ROOT = resolve(import.meta.dirname, "../..");
const WORKER = "test/mutants/sweep-worker.ts";
const SWITCHES = "test/mutants/random/switches.ts";

const JOINED = {
  bundle: true,
  packages: "external",
  platform: "node",
  format: "esm",
  target: "node26",
  logLevel: "error",
} as const;

/** Lets a module that was joined with others still find the files beside its source. */
const KEEP_PLACES: Plugin = {
  name: "keep-places",
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: "ts",
      contents: readFileSync(path, "utf8")
        .replaceAll("import.meta.dirname", JSON.stringify(dirname(path)))
        .replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path))),
    })),
};

export class SourceCopy {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** @param also what is needed beside the sources and the worker that runs seeds */
  static async make(also: readonly string[] = []): Promise<SourceCopy> {
    const copy = new SourceCopy(await mkdtemp(join(tmpdir(), "atoll-mutant-")));
    await mkdir(join(copy.folder, "test/mutants/random"), { recursive: true });
    for (const path of ["src", "package.json", WORKER, SWITCHES, ...also])
      await cp(join(ROOT, path), join(copy.folder, path), { recursive: true });
    await symlink(join(ROOT, "node_modules"), join(copy.folder, "node_modules"));
    return copy;
  }

  /** Joins the worker and the present sources into one file, which runs much faster than through `tsx`. Returns its path. */
  buildWorker(): string {
    const outfile = join(this.folder, "sweep-worker.mjs");
    const entryPoints = [join(this.folder, WORKER)];
    buildSync({ ...JOINED, entryPoints, outfile });
    return outfile;
  }

  /**
   * Joins a test and the present sources into one file, so that vitest need not compile hundreds. Returns its path in the copy. A test that
   * replaces a module, or spies on the exports of one, stays as it is, because only vitest can do that. `FakeSession` is such a spy.
   */
  async buildTest(file: string): Promise<string> {
    if (/vi\.mock\(|FakeSession|^import \* as \w+ from "\./m.test(this.read(file))) return file;
    const joined = file.replace(/\.ts$/, ".joined.mjs");
    const paths = { entryPoints: [join(this.folder, file)], outfile: join(this.folder, joined) };
    await build({ ...JOINED, ...paths, plugins: [KEEP_PLACES] });
    return joined;
  }

  async write(files: ReadonlyMap<string, string>): Promise<void> {
    for (const [path, text] of files) await writeFile(join(this.folder, path), text);
  }

  async remove(paths: readonly string[]): Promise<void> {
    for (const path of paths) await rm(join(this.folder, path));
  }

  read(path: string): string {
    return readFileSync(join(this.folder, path), "utf8");
  }

  async dispose(): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
  }
}
