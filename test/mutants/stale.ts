/**
 * Finds planted bugs that still apply, but use a name or a signature that the sources no longer have. Such a mutant throws where it
 * runs, so any test catches it, and the catch says nothing about the mistake that was meant.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { type Mutant, mutate } from "./mutant.js";
import { ROOT, type SourceCopy } from "./source-copy.js";

const CONFIGURATION = "tsconfig.mutants.json";
/** The compiler's codes for unknown names, and for wrong arguments. Its other errors, such as dead code, are in the nature of mutants. */
const STALE = /^.* error TS(2304|2305|2307|2339|2345|2551|2552|2554|2662|2663|2724|2739|2741):.*$/gm;

/** The compiler's errors. All mutants that fit beside each other are checked at once. The copy is left as it was. */
export async function staleCode(
  mutants: readonly Mutant[],
  copy: SourceCopy,
  signal: AbortSignal,
): Promise<string[]> {
  const errors: string[] = [];
  const left = new Set(mutants);
  while (left.size > 0) {
    const changed = takeThoseThatFit(left, copy);
    const before = new Map([...changed.keys()].map((file) => [file, copy.read(file)]));
    await copy.write(changed);
    try {
      errors.push(...((await compile([...changed.keys()], copy, signal)).match(STALE) ?? []));
    } finally {
      await copy.write(before);
    }
  }
  return errors;
}

/** Takes at least one mutant out of `left`, and returns the files with all that it took. */
function takeThoseThatFit(left: Set<Mutant>, copy: SourceCopy): Map<string, string> {
  const changed = new Map<string, string>();
  for (const mutant of left) {
    try {
      for (const [file, text] of mutate(mutant, (path) => changed.get(path) ?? copy.read(path)))
        changed.set(file, text);
      left.delete(mutant);
    } catch (error) {
      // Unless this is the first, another mutant may have changed the same lines.
      if (changed.size === 0) throw error;
    }
  }
  return changed;
}

async function compile(files: readonly string[], copy: SourceCopy, signal: AbortSignal): Promise<string> {
  const compilerOptions = { incremental: false, tsBuildInfoFile: null };
  const configuration = { extends: "./tsconfig.json", compilerOptions, include: files };
  await copy.write(new Map([[CONFIGURATION, JSON.stringify(configuration)]]));
  const compiler = join(ROOT, "node_modules/.bin/tsc");
  return await new Promise((resolve, reject) =>
    execFile(compiler, ["-p", CONFIGURATION], { cwd: copy.folder, signal }, (error, output) =>
      error !== null && output === "" ? reject(error) : resolve(output),
    ),
  );
}
