/**
 * `npm run test:power-cuts`: all nodes of a cluster lose their power at once, on real file systems. A killed process keeps what it has
 * written without a flush, so no other test with real processes can show that a flush is missing.
 */
import { randomInt } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Option } from "commander";
import { benchmark, calledWith, parseWords, wholeNumber } from "../../../bench/command-line.js";
import { runBenchmark, unlessAborted } from "../../../bench/interruption.js";
import { startCluster } from "../../../cluster/index.js";
import { connect } from "../../../src/client/index.js";
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { runInNamespace } from "../nemesis/mount-namespace.js";
import { Overwrites } from "../soak/overwrites.js";
import { checkTools, FILE_SYSTEMS, type FileSystem } from "./loop-disk.js";
import { PoweredCluster } from "./powered-cluster.js";
import { PATIENCE_MS, REGION, STEPS, STEPS_OF_ONE_NODE } from "./steps.js";

interface Options {
  readonly rounds: number;
  readonly seed: number;
  readonly fileSystem: FileSystem;
  readonly nodes: "1" | "3";
  readonly fsync: "always" | "interval" | "never";
  readonly mayMount?: true;
}

const SEED_MAX = 2 ** 31;
const choice = (flags: string, about: string, choices: readonly string[]): Option =>
  new Option(flags, about).choices(choices).default(choices[0]);
const COMMAND = benchmark("test:power-cuts", "Cuts the power of all nodes at once, on real file systems.")
  .option("--rounds <N>", "how often all steps are taken", wholeNumber(1, 1_000), 2)
  .option("--seed <N>", "decides keys, sizes and moments", wholeNumber(0, SEED_MAX), randomInt(SEED_MAX))
  .addOption(choice("--file-system <KIND>", "what the disks have", Object.keys(FILE_SYSTEMS)))
  .addOption(choice("--nodes <N>", "with one node, no replica can hide a loss", ["3", "1"]))
  .addOption(choice("--fsync <WHEN>", "only always may lose no write", ["always", "interval", "never"]))
  .addOption(new Option("--may-mount").hideHelp());
const options = calledWith((words) => parseWords(COMMAND, words).opts<Options>());

const PARTITIONS = 16;
/** Most values are small, so that many writes share a flush. The large ones make LevelDB begin new logs, and compact. */
const SIZES = { clients: 32, keysOfClient: 100, valueBytesMax: [200, 200, 2_000, 400_000] };
const TIMEOUT_MS = 10_000;

async function cutAgainAndAgain(
  powered: PoweredCluster,
  random: SeededRandom,
  signal: AbortSignal,
): Promise<void> {
  const { cluster } = powered;
  for (const { id } of cluster.nodes) await powered.replaceDisk(id);
  await cluster.start(REGION);
  await using db = await connect({ endpoints: cluster.endpoints(), timeoutMs: TIMEOUT_MS });
  const load = new Overwrites(db, random.split("clients"), { ...SIZES, mayLose: options.fsync !== "always" });
  for (let round = 1; round <= options.rounds; round++)
    for (const [name, step] of Object.entries(options.nodes === "1" ? STEPS_OF_ONE_NODE : STEPS)) {
      say(`round ${round} of ${options.rounds}: ${name}`);
      await load.during(step(powered, random.oneOf(cluster.nodes).id), signal);
      await unlessAborted(signal, load.checkAll(cluster, PATIENCE_MS));
      const { bytes, lost, reads, writes } = load.counts;
      say(
        `  so far ${powered.cuts} cuts, ${writes} writes (${(bytes / 1e9).toFixed(1)} GB), ${reads} right reads, ${lost} keys with lost writes`,
      );
    }
  if (load.counts.writes === 0) throw new Error("no write has succeeded");
}

async function run(signal: AbortSignal): Promise<void> {
  say(`seed ${options.seed}`);
  const random = new SeededRandom(options.seed);
  const cluster = await startCluster({
    regions: [REGION],
    nodesPerRegion: Number(options.nodes),
    partitions: PARTITIONS,
    fsync: options.fsync,
    direct: true,
    readyWithinMs: PATIENCE_MS,
    signal,
  });
  const folder = await mkdtemp(join(tmpdir(), "atoll-disks-"));
  const powered = new PoweredCluster(cluster, folder, options.fileSystem, random.split("cuts"));
  let keepsData = false;
  try {
    await cutAgainAndAgain(powered, random, signal);
    say("every node started again, and the digests were equal after each step");
  } catch (error) {
    keepsData = !signal.aborted;
    if (keepsData) say(`kept: ${cluster.dataDir}`);
    throw error;
  } finally {
    await cluster.down({ graceMs: 0, keepsData });
    await powered.close(keepsData);
    await rm(folder, { recursive: true });
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

await runBenchmark(async (signal) => {
  if (options.mayMount) return await run(signal);
  await checkTools(options.fileSystem);
  process.exitCode = await runInNamespace(["--may-mount"], "disks");
});
