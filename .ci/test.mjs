// What must hold before any change is shared: `npm test`. Each check counts as one test beside the suites' own;
// a check that fails does not hide the next one. The last line is "N passed, N failed", and a failure fails the run.
//
// Tests with real nodes often wait, and fail if they have to share the cores with many others. So what only computes runs beside
// them at a low priority, and takes the time that they leave.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { getPriority, setPriority, tmpdir } from "node:os";
import { join } from "node:path";

/** @typedef {{ name: string, command: string, args: readonly string[] }} Check */

const bin = (name) => join("node_modules", ".bin", name);

/** @type {Check} The build of `npm ci` goes on after errors of the compiler, so this one has to report them. */
const BUILD = { name: "build", command: process.execPath, args: [join(".ci", "build.mjs"), "--noCheck"] };
/** @type {readonly Check[]} */
const CHECKS = [
  // The suites keep the cores busy, and several threads would each check the types that their files share.
  { name: "types", command: bin("tsc"), args: ["-p", ".", "--noEmit", "--singleThreaded"] },
  { name: "lint and format", command: bin("biome"), args: ["check", "--error-on-warnings"] },
  { name: "proto lint", command: bin("buf"), args: ["lint"] },
  { name: "proto format", command: bin("buf"), args: ["format", "--diff", "--exit-code"] },
  {
    name: "generated types are current",
    command: process.execPath,
    args: [join(".ci", "generate.mjs"), "--check"],
  },
];
const AUDIT_TIMEOUT_MS = 30_000;
/** Half as long again as everything may take. */
const TIMEOUT_MS = 30 * 60_000;
/** On a busy core, Linux gives such a process a tenth of the time of another one. With less, vitest might not start in time. */
const LOW_PRIORITY = Math.min(19, getPriority() + 10);

const endsAt = AbortSignal.timeout(TIMEOUT_MS);
let passed = 0;
let failed = 0;
checkDependencies();
await runCheck(BUILD, "ahead");
await Promise.all([runSuites("!simulation", "ahead"), runBeside()]);
console.log("left out: the long tests with real nodes (npm run test:long)");
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

async function runBeside() {
  for (const check of CHECKS) await runCheck(check, "beside");
  await runSuites("simulation", "beside");
}

/**
 * What runs ahead prints at once. The output of what runs beside it is kept, so that the two do not mix.
 * @param {Pick<Check, "command" | "args">} program
 * @param {"ahead" | "beside"} place
 * @returns {Promise<{ problem: string | undefined, output: string }>}
 */
function run({ command, args }, place) {
  return new Promise((ended) => {
    const stdio = place === "ahead" ? "inherit" : "pipe";
    const child = spawn(command, args, { stdio: ["ignore", stdio, stdio], signal: endsAt });
    if (place === "beside" && child.pid !== undefined) setPriority(child.pid, LOW_PRIORITY);
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding("utf8").on("data", (text) => {
        output += text;
      });
    const giveUp = (/** @type {string} */ problem) => {
      // A process that a test has left behind may keep these open.
      for (const stream of [child.stdout, child.stderr]) stream?.destroy();
      ended({ problem, output });
    };
    const tooLong = `no end within ${TIMEOUT_MS / 60_000} minutes`;
    endsAt.addEventListener("abort", () => giveUp(tooLong));
    child.on("error", ({ message }) => giveUp(endsAt.aborted ? tooLong : message));
    child.on("close", (code, signal) =>
      ended({ problem: code === 0 ? undefined : `it ended with ${code ?? signal}`, output }),
    );
  });
}

/** @param {Check} check @param {"ahead" | "beside"} place */
async function runCheck(check, place) {
  const { output, problem } = await run(check, place);
  if (problem === undefined) {
    passed++;
    console.log(`\nok      ${check.name}`);
    return;
  }
  failed++;
  console.log(`\nFAILED  ${check.name}: ${problem}\n${output.trim()}`);
}

/** Known weaknesses of what users install. Not every registry answers that, and then nothing is said. */
function checkDependencies() {
  const { stdout } = spawnSync("npm", ["audit", "--omit=dev", "--json", "--fetch-retries=0"], {
    encoding: "utf8",
    timeout: AUDIT_TIMEOUT_MS,
  });
  const found = countsOf(stdout ?? "");
  if (found === undefined)
    return console.log("skipped known weaknesses of dependencies: the registry does not tell");
  const severe = found.high + found.critical;
  if (severe === 0) passed++;
  else failed++;
  console.log(
    `${severe === 0 ? "ok    " : "FAILED"}  known weaknesses of dependencies: ${severe} (npm audit --omit=dev)`,
  );
}

/** @param {string} report @returns {{ high: number, critical: number } | undefined} */
function countsOf(report) {
  try {
    return JSON.parse(report).metadata?.vulnerabilities;
  } catch {
    return undefined;
  }
}

/**
 * Counts come from the JSON report, so that a suite that crashed is not a silent zero.
 * @param {string} projects as vitest selects them
 * @param {"ahead" | "beside"} place
 */
async function runSuites(projects, place) {
  const folder = mkdtempSync(join(tmpdir(), "atoll-test-"));
  try {
    const report = join(folder, "report.json");
    const args = [
      "run",
      "--mode=built",
      `--project=${projects}`,
      "--tagsFilter=!long",
      "--allowOnly=false",
      "--reporter=dot",
      "--reporter=json",
      `--reporter=${join(".ci", "progress.mjs")}`,
      `--outputFile.json=${report}`,
    ];
    const { output, problem } = await run({ command: bin("vitest"), args }, place);
    const counts = existsSync(report)
      ? count(JSON.parse(readFileSync(report, "utf8")))
      : { passed: 0, failed: 0 };
    const isUnexplained = counts.failed === 0 && (problem !== undefined || counts.passed === 0);
    if (isUnexplained || counts.failed > 0) console.log(output);
    else if (place === "beside") console.log(`\nok      ${projects}: ${counts.passed} tests`);
    if (isUnexplained) console.log(`FAILED  the suites, with no failed test: ${problem ?? "none has run"}`);
    passed += counts.passed;
    failed += counts.failed + (isUnexplained ? 1 : 0);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * A file that failed outside its tests (an import, a hook) is one failure more.
 * @param {{ numPassedTests: number, numFailedTests: number, testResults: { status: string, assertionResults: { status: string }[] }[] }} report
 */
function count(report) {
  const crashed = report.testResults.filter(
    (file) => file.status === "failed" && !file.assertionResults.some((test) => test.status === "failed"),
  );
  return { passed: report.numPassedTests, failed: report.numFailedTests + crashed.length };
}
