/**
 * Three suites with three budgets. `unit` holds everything that runs in one process on virtual or no time, in parallel;
 * `integration` and `e2e` start real nodes, so they run after the fast ones, from built code, two files at a time: they
 * wait more than they compute, and three of them make a machine with two cores so slow that timeouts pass.
 */
import { defineConfig } from "vitest/config";
import LongestFirst from "./.ci/longest-first.js";

const ALL_SUITES = {
  // No test leaves the machine. Where this names a file, Node.js reads all certificates at each start, which triples the time to start.
  env: { NODE_EXTRA_CA_CERTS: "" },
};

const FROM_BUILT_CODE = {
  ...ALL_SUITES,
  maxWorkers: 2,
  globalSetup: "./.ci/fresh-build.mjs",
  sequence: { groupOrder: 1 },
} as const;

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          ...ALL_SUITES,
          name: "unit",
          // Both cores are busy, so threads that collect garbage only add work.
          execArgv: ["--single-threaded-gc", "--max-semi-space-size=32"],
          include: ["test/unit/**/*.test.ts", "test/simulation/**/*.test.ts"],
          maxWorkers: 2,
          // Modules keep no state, so files share them: loading them anew for each took more time than the tests.
          isolate: false,
          // Simulations compute all the time: on a busy machine they take many times as long as on a quiet one.
          testTimeout: 180_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...FROM_BUILT_CODE,
          name: "integration",
          // As above, here and below: loading gRPC anew for each file took half a minute of a build.
          isolate: false,
          include: ["test/integration/**/*.test.ts"],
          testTimeout: 180_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...FROM_BUILT_CODE,
          name: "e2e",
          isolate: false,
          include: ["test/e2e/**/*.test.ts"],
          testTimeout: 180_000,
          hookTimeout: 120_000,
        },
      },
    ],
  },
});
