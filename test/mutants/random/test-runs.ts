/** Runs tests on virtual time in a copy of the repository. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { z } from "zod";
import { ROOT, type SourceCopy } from "../source-copy.js";

/** What tests and their configuration need beside the sources. */
export const TESTED_WITH = ["test", "bench", "cluster", "proto", "docs", ".ci", "tsconfig.json"];

/** The tests that run the core in their own process. */
const SURVEYED = [
  "test/unit/{crdt,storage,replica,replication,membership,node,simulator,server}/**/*.test.ts",
  "test/simulation/*.test.ts",
];
const SURVEY_FILE = "survey.jsonl";
const SURVEY_MS_MAX = 30 * 60_000;
const OUTPUT_CHARS_MAX = 200_000;
const FAILED = /^ *FAIL +((\S+).*)$/gm;

/** What is told of tests that were stopped at the limit. */
export const ENDLESS = "the tests do not end";

const TestFile = z.object({ file: z.string(), ms: z.number(), met: z.array(z.number()) });
export type TestFile = z.infer<typeof TestFile>;

/** Runs all tests in sources with switches, and no mistake made. A file that fails even so says nothing, and is left out. */
export async function surveyTests(switched: SourceCopy, signal: AbortSignal): Promise<TestFile[]> {
  const env = { MUTATE_FILES: SURVEYED.join(" "), MUTATE_SURVEY: SURVEY_FILE };
  const { code, output } = await vitest(switched, [], env, SURVEY_MS_MAX, signal);
  if (code === undefined) throw new Error(`${ENDLESS}, though no mistake is made`);
  const failed = new Set([...output.matchAll(FAILED)].map(([, , file]) => file));
  const lines = switched.read(SURVEY_FILE).trim().split("\n");
  return lines.map((line) => TestFile.parse(JSON.parse(line))).filter(({ file }) => !failed.has(file));
}

/**
 * The name of the first test that fails; undefined when all pass.
 * @param named what the names of the tests that run contain
 */
export async function failingTest(
  copy: SourceCopy,
  files: readonly string[],
  limitMs: number,
  signal: AbortSignal,
  named = "",
): Promise<string | undefined> {
  const { code, output } = await vitest(
    copy,
    ["--bail", "1", ...(named === "" ? [] : ["--testNamePattern", named])],
    { MUTATE_FILES: files.join(" ") },
    limitMs,
    signal,
  );
  if (code === undefined) return ENDLESS;
  if (code === 0) return undefined;
  const [failed] = output.matchAll(FAILED);
  return failed?.[1] ?? output.trim().split("\n").at(-1) ?? "the tests did not run";
}

/** The exit code is undefined if the tests were stopped at the limit. */
async function vitest(
  copy: SourceCopy,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
  limitMs: number,
  signal: AbortSignal,
): Promise<{ readonly code: number | null | undefined; readonly output: string }> {
  signal.throwIfAborted();
  const child = spawn(
    join(ROOT, "node_modules/.bin/vitest"),
    ["run", "--root", ".", "--config", "test/mutants/random/vitest.config.ts", ...options],
    // A group of its own: a test that runs in circles does not hear that its parent is gone.
    {
      cwd: copy.folder,
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
      env: { ...process.env, ...env, NO_COLOR: "1" },
    },
  );
  let output = "";
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
  };
  const patience = setTimeout(stop, limitMs);
  signal.addEventListener("abort", stop);
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-OUTPUT_CHARS_MAX);
    });
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  });
  clearTimeout(patience);
  signal.removeEventListener("abort", stop);
  signal.throwIfAborted();
  return { code: isStopped ? undefined : code, output };
}
