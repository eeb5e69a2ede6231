/** How `test-runs.ts` runs tests: the files that `MUTATE_FILES` names, one at a time and in that order. */
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { BUSY_PROCESS_OPTIONS } from "../../../src/cli/sim/engine-options.js";

const FILES = (process.env.MUTATE_FILES ?? "").split(" ");

class AsNamed extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification): number =>
      FILES.findIndex((name) => moduleId.endsWith(name));
    return files.toSorted((a, b) => place(a) - place(b));
  }
}

export default defineConfig({
  test: {
    include: FILES,
    setupFiles: process.env.MUTATE_SURVEY === undefined ? [] : ["test/mutants/random/note-met.ts"],
    sequence: { sequencer: AsNamed },
    // The files of `SourceCopy.buildTest` are compiled already, so vitest leaves them to Node.js.
    server: { deps: { external: [/\.joined\.mjs$/] } },
    execArgv: BUSY_PROCESS_OPTIONS,
    maxWorkers: 1,
    isolate: false,
    testTimeout: 180_000,
    hookTimeout: 120_000,
  },
});
