/**
 * Three suites with three budgets. `unit` holds everything that runs in one process on virtual or no time, in parallel;
 * `integration` and `e2e` start real nodes, so they run after the fast ones, from built code, two files at a time:
 * three of them make a machine with two cores so slow that timeouts pass.
 *
 * `unit` runs on the sources, so that a change needs no build. With `--mode built`, as in `npm test`, it runs on built code, too, and
 * the simulations are a suite of their own, which `.ci/test.mjs` runs at a low priority beside the others.
 */
import { join } from "node:path";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { builtCode } from "./.ci/built-code.js";
import LongestFirst from "./.ci/longest-first.js";
import { BUSY_PROCESS_OPTIONS } from "./src/cli/sim/engine-options.js";

const UNIT_TESTS = "test/unit/**/*.test.ts";
const SIMULATIONS = "test/simulation/**/*.test.ts";
/** At a low priority, a test may get little of the processor for minutes. */
const LOW_PRIORITY_TIMEOUT_MS = 20 * 60_000;
/** These replace exports of modules, so they always run on the sources. */
const REPLACING_EXPORTS = [
  "test/unit/cli/backup/backup-command.test.ts",
  "test/unit/cli/backup/restoring/restore-command.test.ts",
  "test/unit/cli/data/export-command.test.ts",
  "test/unit/cli/data/import-command.test.ts",
  "test/unit/cli/data/scan-command.test.ts",
  "test/unit/cli/start/core-group.test.ts",
  "test/unit/client/admin/row-writes.test.ts",
];

const LONG = {
  name: "long",
  description:
    "`npm test` has no time for it, and `npm run test:long` runs it. ARCHITECTURE.md says which tests may have this tag.",
  timeout: 300_000,
};

const ALL_SUITES = {
  // No test leaves the machine. Where this names a file, Node.js reads all certificates at each start, which triples the time to start.
  env: { NODE_EXTRA_CA_CERTS: "" },
  setupFiles: ["./.ci/equal-buffers.ts"],
  maxWorkers: 2,
  // Modules keep no state, so files share them: loading them anew for each took more time than the tests.
  isolate: false,
  // Simulations compute all the time: on a busy machine they take many times as long as on a quiet one.
  testTimeout: 180_000,
  hookTimeout: 120_000,
};

/**
 * V8 would mark the whole heap each time that 64 MB of buffers have piled up, which takes a seventh of the time of simulations with many rows.
 * Node.js does not start with an option that it does not know, and later versions may lack the second one.
 */
const FEW_FULL_COLLECTIONS = [
  "--initial-old-space-size=512",
  ...(process.versions.node.startsWith("26.") ? ["--external-memory-accounted-in-global-limit"] : []),
  "--heap-growing-percent=500",
];

const IN_ONE_PROCESS = {
  ...ALL_SUITES,
  execArgv: [...BUSY_PROCESS_OPTIONS, ...FEW_FULL_COLLECTIONS],
  sequence: { groupOrder: 0 },
};

const SHORT_LIVED = `--require ${JSON.stringify(join(import.meta.dirname, ".ci", "short-lived.cjs"))}`;
/** These suites start hundreds of nodes and commands, and each would spend a fifth of its start on parsing. */
const COMPILE_CACHE = join(import.meta.dirname, "node_modules", ".cache", "compiled");

function onBuiltCode(test: TestProjectInlineConfiguration["test"]): TestProjectInlineConfiguration {
  return { plugins: [builtCode()], test: { ...test, globalSetup: "./.ci/fresh-build.mjs" } };
}

function unitSuites(isBuilt: boolean): TestProjectInlineConfiguration[] {
  const unit = { ...IN_ONE_PROCESS, name: "unit", include: [UNIT_TESTS] };
  if (!isBuilt) return [{ test: { ...unit, include: [UNIT_TESTS, SIMULATIONS] } }];
  const patience = { testTimeout: LOW_PRIORITY_TIMEOUT_MS, hookTimeout: LOW_PRIORITY_TIMEOUT_MS };
  return [
    onBuiltCode({ ...unit, ...patience, name: "simulation", include: [SIMULATIONS] }),
    onBuiltCode({ ...unit, exclude: REPLACING_EXPORTS }),
    { test: { ...unit, name: "sources", include: REPLACING_EXPORTS } },
  ];
}

function withRealNodes(name: string): TestProjectInlineConfiguration {
  return onBuiltCode({
    ...ALL_SUITES,
    name,
    execArgv: FEW_FULL_COLLECTIONS,
    env: {
      ...ALL_SUITES.env,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} ${SHORT_LIVED}`,
      NODE_COMPILE_CACHE: COMPILE_CACHE,
    },
    include: [`test/${name}/**/*.test.ts`],
    sequence: { groupOrder: 1 },
  });
}

export default defineConfig(({ mode }) => ({
  test: {
    sequence: { sequencer: LongestFirst },
    tags: [LONG],
    projects: [...unitSuites(mode === "built"), withRealNodes("integration"), withRealNodes("e2e")],
  },
}));
