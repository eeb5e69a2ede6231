/** What comparisons of two builds and of several stores share: the same cluster, the same rows and the same arithmetic. */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type LocalCluster, startCluster } from "../cluster/index.js";
import { KEY_BYTES, median, VALUE_BYTES } from "./ceilings/index.js";
import { packageRoot } from "./load/index.js";

const run = promisify(execFile);

/** An operation may take this long, so that a busy machine makes it slow and does not make it fail. */
export const OPERATION_TIMEOUT_MS = 60_000;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const ROWS = ["--keys", "uniform", "--key-size", String(KEY_BYTES), "--value-size", String(VALUE_BYTES)];

/**
 * Builds another commit from its own lockfile, because it may not compile with our packages. Returns the root of the checkout, which
 * `cleanUp` removes.
 */
export async function buildOf(
  commit: string,
  cleanUp: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), "atoll-against-"));
  cleanUp.defer(() => rm(root, { recursive: true, force: true }));
  process.stderr.write(`building ${commit}\n`);
  await run("git", ["clone", "--quiet", "--no-checkout", packageRoot(), root], { signal });
  await run("git", ["-C", root, "checkout", "--quiet", commit], { signal });
  await run("npm", ["ci", "--silent", "--ignore-scripts", "--include=dev"], { cwd: root, signal });
  // Each side has to be built as it is shipped: later commits also join the compiled files.
  await run("npm", ["run", "--silent", "build"], { cwd: root, signal });
  return root;
}

/** Starts three nodes in one region. @param root of the checkout that was built */
export function startThreeNodes(root: string, signal: AbortSignal): Promise<LocalCluster> {
  const programs = { node: [programOf(root)], links: [join(root, "dist", "cluster", "links-process.js")] };
  // Emulated links would take a good part of the processor, and more for a build that sends more frames.
  return startCluster({ regions: ["local"], nodesPerRegion: 3, direct: true, programs, signal });
}

/**
 * Runs `atoll bench run --json` of the build in `root`, and resolves to the document that it printed. Rejects with the
 * last line of the tool if it fails. When `signal` aborts, the tool has ended before this rejects.
 */
export async function runLoadTool(
  root: string,
  words: readonly string[],
  signal: AbortSignal,
  env: NodeJS.ProcessEnv = process.env,
): Promise<string> {
  signal.throwIfAborted();
  const common = ["bench", "run", ...ROWS, "--timeout", String(OPERATION_TIMEOUT_MS), "--json"];
  const running = run(process.execPath, [programOf(root), ...common, ...words], {
    env,
    maxBuffer: OUTPUT_BYTES_MAX,
  });
  // After a gentler signal, the tool would wait for the operations that are in flight.
  const kill = (): boolean => running.child.kill("SIGKILL");
  signal.addEventListener("abort", kill);
  try {
    return (await running).stdout;
  } catch (cause) {
    signal.throwIfAborted();
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`the load tool failed: ${why.trim().split("\n").at(-1)}`, { cause });
  } finally {
    signal.removeEventListener("abort", kill);
  }
}

/** The ratio within each round. Rounds in which a side has no figure are left out. */
export function ratiosOf(own: readonly number[], other: readonly number[]): number[] {
  return own.map((value, round) => value / (other[round] ?? Number.NaN)).filter(Number.isFinite);
}

export function medianRatio(own: readonly number[], other: readonly number[]): number {
  return median(ratiosOf(own, other));
}

/** Shows a figure with three significant digits, because more would be noise. */
export function shown(value: number): string {
  return value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}

function programOf(root: string): string {
  return join(root, "dist", "src", "cli", "main.js");
}
