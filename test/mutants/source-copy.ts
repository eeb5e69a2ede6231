/** A copy of the sources in a folder of its own, in which something may be changed. */
import { readFileSync } from "node:fs";
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";

export const ROOT = resolve(import.meta.dirname, "../..");
const WORKER = "test/mutants/sweep-worker.ts";
const SWITCHES = "test/mutants/random/switches.ts";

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
    buildSync({ entryPoints, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });
    return outfile;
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
