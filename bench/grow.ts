/**
 * `npm run bench:grow`: refills one of three nodes whose data is gone, and adds a fourth one; first while nobody else uses them and
 * then under load. It compares how fast rows arrive with how fast LevelDB alone takes the same rows, and the latencies of clients with
 * those before.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Level } from "level";
import { type LocalCluster, startCluster } from "../cluster/index.js";
import { type AtollClient, connect, connectAdmin } from "../src/client/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { fillRows } from "./fill-rows.js";
import { peerBytes } from "./geo/index.js";
import { runBenchmark, unlessAborted } from "./interruption.js";
import { readsAndUpdates, SteadyLoad } from "./steady-load.js";

const COMMAND = benchmark(
  "bench:grow",
  "Refills a node of three and adds a fourth one, without and with load.",
)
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
/** The chunks of the logs have keys that begin with this one. */
const LOG_KEYS = { gte: Buffer.from("k"), lt: Buffer.from("l") };
const AS_BYTES = { keyEncoding: "buffer", valueEncoding: "buffer" } as const;
const LEVEL_BATCH = 1_000;
const POLL_MS = 250;
/** A node whose data is gone is ready only when it has been refilled. */
const FILLED_WITHIN_MS = 3_600_000;

function line(what: string, figure: string): void {
  process.stdout.write(`${what.padEnd(44)} ${figure}\n`);
}

/** Gives a node its data. It calls `onStarted` when the process of that node runs, because its start takes the cores that all share. */
type Filling = (cluster: LocalCluster, onStarted: () => void) => Promise<void>;

const grow: Filling = (cluster, onStarted) => cluster.addNodes(REGION, 1, { onStarted });

const refill: Filling = async (cluster, onStarted) => {
  const node = lastOf(cluster);
  await using admin = connectAdmin(node.client);
  let isOver = false;
  const filled = async (): Promise<void> => {
    const status = () => admin.status().catch(() => undefined);
    while (!isOver && !(await status())?.partitionsHeld) await delay(POLL_MS / 10);
    onStarted();
    while (!isOver && (await status())?.partitionsCatchingUp !== 0) await delay(POLL_MS);
  };
  try {
    await Promise.all([cluster.start(node.id), filled()]);
  } finally {
    isOver = true;
  }
};

/** All that these nodes have sent to any peer: pages of copies, but also heartbeats, clocks and votes. */
async function bytesSentBy(nodes: LocalCluster["nodes"]): Promise<number> {
  const sent = await peerBytes(nodes.map(({ admin }) => admin));
  return sent.reduce((sum: number, bytes) => sum + (bytes ?? Number.NaN), 0);
}

function lastOf({ nodes }: LocalCluster): LocalCluster["nodes"][number] {
  const node = nodes.at(-1);
  if (node === undefined) throw new Error("unreachable");
  return node;
}

async function emptyLast(cluster: LocalCluster): Promise<void> {
  const { id } = lastOf(cluster);
  await cluster.stop(id);
  await rm(join(cluster.dataDir, id, "data"), { recursive: true });
}

/** Resolves to the seconds from when the node ran, and to a text that also has those of its start. */
async function timed(
  cluster: LocalCluster,
  filling: Filling,
  onStarted = (): void => {},
): Promise<{ readonly seconds: number; readonly text: string }> {
  const begunAtMs = performance.now();
  let startedAtMs = begunAtMs;
  await filling(cluster, () => {
    startedAtMs = performance.now();
    onStarted();
  });
  const seconds = (performance.now() - startedAtMs) / 1_000;
  return {
    seconds,
    text: `${seconds.toFixed(1)} s, after a start of ${((startedAtMs - begunAtMs) / 1_000).toFixed(1)} s`,
  };
}

/** How many rows the last node has. It reads all of them for that, so nothing may be measured meanwhile. */
async function rowsOfLast(cluster: LocalCluster): Promise<number> {
  await using admin = connectAdmin(lastOf(cluster).client);
  return (await admin.digest({ timeoutMs: CALL_TIMEOUT_MS })).rows;
}

function storeOf(cluster: LocalCluster, nodeId: string): Level<Buffer, Buffer> {
  return new Level<Buffer, Buffer>(join(cluster.dataDir, nodeId, "data", "store"), AS_BYTES);
}

/**
 * The bytes that were moved to a node, which is stopped: the keys and records of all rows and log chunks in its store, before LevelDB
 * compresses them. The node began empty and no client has written since, so it has all of them from the copy. What it derives from
 * them does not count (marks of rows, heads of chunks, sketches, clocks), and neither does a chunk that it has trimmed meanwhile.
 */
async function bytesMovedTo(cluster: LocalCluster, nodeId: string): Promise<number> {
  const store = storeOf(cluster, nodeId);
  let bytes = 0;
  try {
    for (const range of [ROW_KEYS, LOG_KEYS])
      for await (const [key, record] of store.iterator(range)) bytes += key.length + record.length;
  } finally {
    await store.close();
  }
  return bytes;
}

/** Returns rows per second that LevelDB alone takes, of those that a stopped node has. */
async function putIntoLevel(cluster: LocalCluster, nodeId: string): Promise<number> {
  const folder = join(cluster.dataDir, "level-alone");
  const from = storeOf(cluster, nodeId);
  const to = new Level<Buffer, Buffer>(folder, AS_BYTES);
  await Promise.all([from.open(), to.open()]);
  let [rows, putMs] = [0, 0];
  const iterator = from.iterator(ROW_KEYS);
  for (let chunk = await iterator.nextv(LEVEL_BATCH); chunk.length > 0;) {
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

async function measureQuiet(cluster: LocalCluster, what: string, filling: Filling): Promise<void> {
  const sources = cluster.nodes.slice(0, filling === grow ? undefined : -1);
  const sentBefore = await bytesSentBy(sources);
  const { seconds, text } = await timed(cluster, filling);
  const sentBytes = (await bytesSentBy(sources)) - sentBefore;
  const rows = await rowsOfLast(cluster);
  line(`${what}, without load`, text);
  line("  rows that it got a second", Math.round(rows / seconds).toLocaleString("en-US"));
  line("  bytes sent, for each row", (sentBytes / rows).toFixed(0));
  const { id } = lastOf(cluster);
  await cluster.stop(id);
  const alone = await putIntoLevel(cluster, id);
  const movedBytes = await bytesMovedTo(cluster, id);
  await cluster.start(id);
  line("  bytes sent ÷ bytes moved", ratio(sentBytes, movedBytes));
  line("  rows a second ÷ LevelDB alone", ratio(rows / seconds, alone));
}

async function measureLoaded(
  cluster: LocalCluster,
  db: AtollClient,
  what: string,
  filling: Filling,
): Promise<void> {
  await using load = new SteadyLoad(RATE, readsAndUpdates(db, BUCKET, ROWS));
  await delay(WARM_UP_MS);
  load.take();
  await delay(BEFORE_MS);
  const before = load.take();
  let failures = before.failures;
  const { seconds, text } = await timed(cluster, filling, () => {
    failures += load.take().failures;
  });
  const during = load.take();
  line(`${what}, with ${RATE} operations a second`, text);
  line(
    "  operations a second during ÷ before",
    ratio(during.count / seconds, (before.count * 1_000) / BEFORE_MS),
  );
  line("  p99 before, and during", `${before.p99Ms.toFixed(1)} ms, ${during.p99Ms.toFixed(1)} ms`);
  line("  p99 during ÷ before", ratio(during.p99Ms, before.p99Ms));
  line("  failed operations", String(failures + during.failures));
}

async function measure(cluster: LocalCluster): Promise<void> {
  await using db = await connect({ endpoints: cluster.endpoints(), timeoutMs: CALL_TIMEOUT_MS });
  await fillRows(db, BUCKET, ROWS);
  line("rows of 20 + 100 bytes at each of three nodes", ROWS.toLocaleString("en-US"));
  await emptyLast(cluster);
  await measureQuiet(cluster, "a refill", refill);
  await measureQuiet(cluster, "a fourth node", grow);
  await cluster.remove(lastOf(cluster).id);
  await emptyLast(cluster);
  await measureLoaded(cluster, db, "a refill", refill);
  await measureLoaded(cluster, db, "a fourth node", grow);
}

function ratio(one: number, other: number): string {
  return (one / other).toFixed(2);
}

await runBenchmark(async (signal) => {
  const cluster = await startCluster({
    regions: [REGION],
    nodesPerRegion: 3,
    direct: true,
    readyWithinMs: FILLED_WITHIN_MS,
    signal,
  });
  try {
    await unlessAborted(signal, measure(cluster));
  } finally {
    // The data is not needed, so the nodes need not finish their work.
    await cluster.down({ graceMs: 0 });
  }
});
