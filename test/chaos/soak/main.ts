/**
 * `npm run test:soak`: gigabytes of overwrites on real LevelDB while nodes join, leave, die and are refilled. The simulated
 * disk has no tables and the chaos test writes too little to fill one, so neither of them meets a compaction.
 */
import { randomInt } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { benchmark, calledWith, parseWords, wholeNumber } from "../../../bench/command-line.js";
import { runBenchmark, unlessAborted } from "../../../bench/interruption.js";
import { type LocalCluster, startCluster } from "../../../cluster/index.js";
import { connect } from "../../../src/client/index.js";
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { Overwrites } from "./overwrites.js";

const SEED_MAX = 2 ** 31;
const COMMAND = benchmark(
  "test:soak",
  "Overwrites large values while nodes join, leave, die and are refilled.",
)
  .option("--rounds <N>", "how often all steps are taken", wholeNumber(1, 1_000), 2)
  .option("--seed <N>", "decides keys, sizes and nodes", wholeNumber(0, SEED_MAX), randomInt(SEED_MAX));
const { rounds, seed } = calledWith((words) =>
  parseWords(COMMAND, words).opts<{ rounds: number; seed: number }>(),
);

const REGION = "local";
/** With few partitions, the snapshot of each copy lives through many compactions. */
const PARTITIONS = 4;
/** LevelDB compacts all the time, and the values take more than the row cache, which would hide what the disk has. */
const SIZES = { clients: 4, keysOfClient: 120, valueBytesMax: [800_000] };
const ALONE_MS = 20_000;
const AWAY_MS = 5_000;
/** Far more than a busy machine needs. */
const PATIENCE_MS = 300_000;
const CONVERGED_WITHIN_MS = 60_000;

/** Each step ends with three running nodes, which all hold every partition. */
const STEPS: Readonly<Record<string, (cluster: LocalCluster, nodeId: string) => Promise<void>>> = {
  "no fault": () => delay(ALONE_MS),
  "a node joins, and another leaves": async (cluster, nodeId) => {
    await cluster.addNodes(REGION, 1);
    await cluster.remove(nodeId);
  },
  "a node loses its disk": async (cluster, nodeId) => {
    await cluster.kill(nodeId);
    await rm(join(cluster.dataDir, nodeId, "data"), { recursive: true });
    await cluster.start(nodeId);
  },
  "a node is killed, and returns": async (cluster, nodeId) => {
    await cluster.kill(nodeId);
    await delay(AWAY_MS);
    await cluster.start(nodeId);
  },
};

async function soak(cluster: LocalCluster, signal: AbortSignal): Promise<void> {
  await using db = await connect({ endpoints: cluster.endpoints(), timeoutMs: CONVERGED_WITHIN_MS });
  const random = new SeededRandom(seed);
  const load = new Overwrites(db, random.split("clients"), SIZES);
  for (let round = 1; round <= rounds; round++)
    for (const [name, step] of Object.entries(STEPS)) {
      say(`round ${round} of ${rounds}: ${name}`);
      const writesBefore = load.counts.writes;
      await load.during(step(cluster, random.oneOf(cluster.nodes).id), signal);
      await unlessAborted(signal, load.checkAll(cluster, CONVERGED_WITHIN_MS));
      const { bytes, failures, reads, writes } = load.counts;
      if (writes === writesBefore) throw new Error("no write succeeded during this step");
      say(
        `  so far ${writes} writes (${(bytes / 1e9).toFixed(1)} GB), ${reads} right reads, ${failures} failed calls`,
      );
    }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

await runBenchmark(async (signal) => {
  say(`seed ${seed}`);
  const cluster = await startCluster({
    regions: [REGION],
    nodesPerRegion: 3,
    partitions: PARTITIONS,
    direct: true,
    readyWithinMs: PATIENCE_MS,
    signal,
  });
  let keepsData = false;
  try {
    await soak(cluster, signal);
    say("no wrong read, and equal digests after each step");
  } catch (error) {
    keepsData = !signal.aborted;
    if (keepsData) say(`kept: ${cluster.dataDir}`);
    throw error;
  } finally {
    await cluster.down({ graceMs: 0, keepsData });
  }
});
