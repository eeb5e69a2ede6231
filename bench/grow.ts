/**
 * `npm run bench:grow`: adds a fourth node to three, first while nobody else uses them and then under load. It compares how fast rows
 * arrive with how fast LevelDB alone takes the same rows, and the latencies of clients with those before.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import { type LocalCluster, startCluster } from "../cluster/index.js";
import { type AtollClient, connect, connectAdmin } from "../src/client/index.js";
import { VALUE_BYTES } from "./ceilings/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { fillRows, keyOf } from "./fill-rows.js";
import { runBenchmark, unlessAborted } from "./interruption.js";
import { NodeUsage } from "./node-usage.js";

const COMMAND = benchmark("bench:grow", "Adds a node to a cluster of three, without and with load.")
  .argument("[rows]", "rows of the cluster", wholeNumber(1_000, 100_000_000), 1_000_000)
  .argument("[rate]", "operations a second under load", wholeNumber(1, 100_000), 500);
const [ROWS = 0, RATE = 0] = calledWith((words) => parseWords(COMMAND, words).processedArgs.map(Number));
const REGION = "local";
const BUCKET = "rows";
const CALL_TIMEOUT_MS = 60_000;
/** How long the latencies before are measured, and first how long not yet. */
const BEFORE_MS = 20_000;
const WARM_UP_MS = 10_000;
/** Rows of the store have keys that begin with this letter. */
const ROW_KEYS = { gte: Buffer.from("r"), lt: Buffer.from("s") };
const LEVEL_BATCH = 1_000;

function line(what: string, figure: string): void {
  process.stdout.write(`${what.padEnd(44)} ${figure}\n`);
}

/** Half reads, half updates, at a steady rate, whether the nodes keep up or not. */
class Load {
  readonly #db: AtollClient;
  readonly #underWay = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  #latenciesMs: number[] = [];
  #failures = 0;

  constructor(db: AtollClient) {
    this.#db = db;
    const startedAtMs = performance.now();
    let begun = 0;
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startedAtMs) * RATE) / 1_000;
      for (; begun < due; begun += 1) this.#begin(begun);
    }, 1);
  }

  /** The 99th percentile of what has ended since the last call, in milliseconds, and how many have failed. */
  take(): { readonly p99Ms: number; readonly count: number; readonly failures: number } {
    const sorted = this.#latenciesMs.sort((one, other) => one - other);
    const taken = {
      p99Ms: sorted[Math.floor(sorted.length * 0.99)] ?? Number.NaN,
      count: sorted.length,
      failures: this.#failures,
    };
    this.#latenciesMs = [];
    this.#failures = 0;
    return taken;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#underWay);
  }

  #begin(count: number): void {
    const bucket = this.#db.register<Uint8Array>(BUCKET);
    const key = keyOf(Math.floor(Math.random() * ROWS));
    const startedAtMs = performance.now();
    const call: Promise<unknown> =
      count % 2 === 0 ? bucket.get(key) : bucket.put(key, Buffer.alloc(VALUE_BYTES, 0x62));
    const over = call.then(
      () => void this.#latenciesMs.push(performance.now() - startedAtMs),
      () => {
        this.#failures += 1;
      },
    );
    this.#underWay.add(over);
    void over.then(() => this.#underWay.delete(over));
  }
}

/** Adds a node. Resolves to the seconds that this took. */
async function grow(cluster: LocalCluster): Promise<number> {
  const startedAtMs = performance.now();
  await cluster.addNodes(REGION, 1);
  return (performance.now() - startedAtMs) / 1_000;
}

/** The node that was added last, and how many rows it has. It reads all of them for that, so nothing may be measured meanwhile. */
async function newest(cluster: LocalCluster): Promise<{ readonly nodeId: string; readonly rows: number }> {
  const node = cluster.nodes.at(-1);
  if (node === undefined) throw new Error("unreachable");
  await using admin = connectAdmin(node.client);
  return { nodeId: node.id, rows: (await admin.digest({ timeoutMs: CALL_TIMEOUT_MS })).rows };
}

/** Returns rows per second that LevelDB alone takes, of those that a stopped node has. */
async function putIntoLevel(cluster: LocalCluster, nodeId: string): Promise<number> {
  const options = { keyEncoding: "buffer", valueEncoding: "buffer" } as const;
  const folder = join(cluster.dataDir, "level-alone");
  const from = new Level<Buffer, Buffer>(join(cluster.dataDir, nodeId, "data", "store"), options);
  const to = new Level<Buffer, Buffer>(folder, options);
  await Promise.all([from.open(), to.open()]);
  let [rows, putMs] = [0, 0];
  const iterator = from.iterator(ROW_KEYS);
  for (let chunk = await iterator.nextv(LEVEL_BATCH); chunk.length > 0; ) {
    const startedAtMs = performance.now();
    await to.batch(chunk.map(([key, value]) => ({ type: "put", key, value })));
    putMs += performance.now() - startedAtMs;
    rows += chunk.length;
    chunk = await iterator.nextv(LEVEL_BATCH);
  }
  await iterator.close();
  await Promise.all([from.close(), to.close()]);
  await rm(folder, { recursive: true });
  return (rows * 1_000) / putMs;
}

function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

async function measure(cluster: LocalCluster): Promise<void> {
  await using db = await connect({ endpoints: cluster.endpoints(), timeoutMs: CALL_TIMEOUT_MS });
  await fillRows(db, BUCKET, ROWS);
  line("rows of 20 + 100 bytes at each of three nodes", ROWS.toLocaleString("en-US"));
  const usage = await NodeUsage.of(cluster);
  const sentBefore = await usage.peerBytes();
  const quietSeconds = await grow(cluster);
  const sent = (await usage.peerBytes()).map((bytes, at) => bytes - (sentBefore[at] ?? 0));
  const sentBytes = sent.reduce((sum, bytes) => sum + bytes, 0);
  const { nodeId, rows } = await newest(cluster);
  const perSecond = rows / quietSeconds;
  line("a fourth node, without load", `${quietSeconds.toFixed(1)} s, with its start`);
  line("rows that it got a second", Math.round(perSecond).toLocaleString("en-US"));
  line("bytes sent, for each row", (sentBytes / rows).toFixed(0));
  await cluster.stop(nodeId);
  const alone = await putIntoLevel(cluster, nodeId);
  await cluster.start(nodeId);
  line("rows a second ÷ those that LevelDB alone takes", (perSecond / alone).toFixed(2));
  await cluster.remove(nodeId);

  const load = new Load(db);
  try {
    await pause(WARM_UP_MS);
    load.take();
    await pause(BEFORE_MS);
    const before = load.take();
    const loadedSeconds = await grow(cluster);
    const during = load.take();
    line(`a fourth node, with ${RATE} operations a second`, `${loadedSeconds.toFixed(1)} s, with its start`);
    line(
      "operations a second during ÷ before",
      ratio(during.count / loadedSeconds, (before.count * 1_000) / BEFORE_MS),
    );
    line("p99 before, and during", `${before.p99Ms.toFixed(1)} ms, ${during.p99Ms.toFixed(1)} ms`);
    line("p99 during ÷ before", ratio(during.p99Ms, before.p99Ms));
    line("failed operations", String(before.failures + during.failures));
  } finally {
    await load.stop();
  }
}

function ratio(one: number, other: number): string {
  return (one / other).toFixed(2);
}

await runBenchmark(async (signal) => {
  if (process.platform !== "linux")
    throw new Error("what processes use is read from /proc: run this on Linux");
  const cluster = await startCluster({ regions: [REGION], nodesPerRegion: 3, direct: true, signal });
  try {
    await unlessAborted(signal, measure(cluster));
  } finally {
    // The data is not needed, so the nodes need not finish their work.
    await cluster.down({ graceMs: 0 });
  }
});
