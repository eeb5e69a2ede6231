/**
 * `npm run bench:watches`: measures what many watches of one bucket cost three nodes. It compares the puts a second to another bucket with
 * and without them, in turns, and measures how fast they all get a burst of changes.
 */
import { startCluster } from "../cluster/index.js";
import { type AtollClient, connect } from "../src/client/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { fillRows, keyOf } from "./fill-rows.js";
import { runBenchmark, unlessAborted } from "./interruption.js";

const COMMAND = benchmark("bench:watches", "Measures what many watches cost writes that they do not show.")
  .argument("[watches]", "watches of the bucket", wholeNumber(1, 250), 250)
  .argument("[rounds]", "how often each is measured", wholeNumber(1, 100), 3);
const [WATCHES = 0, ROUNDS = 0] = calledWith((words) => parseWords(COMMAND, words).processedArgs.map(Number));
const PUTS = 20_000;
const IN_FLIGHT = 64;
/** The rows of a burst. Each watch shows all of them. */
const BURST_ROWS = 500;
const CALL_TIMEOUT_MS = 60_000;

async function perSecond(count: number, work: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await work();
  return (count * 1_000) / (performance.now() - startedAtMs);
}

function putsElsewhere(db: AtollClient): Promise<number> {
  const bucket = db.register<string>("elsewhere");
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < PUTS) await bucket.put(keyOf(next++), "value");
  };
  return perSecond(PUTS, () => Promise.all(Array.from({ length: IN_FLIGHT }, worker)));
}

async function readBurst(watch: AsyncIterable<unknown>): Promise<void> {
  let shown = 0;
  for await (const _change of watch) if (++shown === BURST_ROWS) return;
}

async function measureRound(db: AtollClient, round: number): Promise<readonly string[]> {
  const without = await putsElsewhere(db);
  const bucketName = `watched-${round}`;
  await using open = new AsyncDisposableStack();
  const watches = Array.from({ length: WATCHES }, () => open.use(db.register(bucketName).watch()));
  await Promise.all(watches.map((watch) => watch.ready()));
  const beside = await putsElsewhere(db);
  const shown = await perSecond(WATCHES * BURST_ROWS, () =>
    Promise.all([fillRows(db, bucketName, BURST_ROWS), ...watches.map(readBurst)]),
  );
  const whole = (rate: number): string => Math.round(rate).toLocaleString("en-US");
  return [String(round), whole(without), whole(beside), (beside / without).toFixed(2), whole(shown)];
}

function line(cells: readonly string[]): void {
  process.stdout.write(`${cells.map((cell) => cell.padStart(18)).join("")}\n`);
}

async function measure(db: AtollClient): Promise<void> {
  // The nodes compile their code first.
  await putsElsewhere(db);
  line(["round", "puts a second", `with ${WATCHES} watches`, "with ÷ without", "changes a second"]);
  for (let round = 1; round <= ROUNDS; round++) line(await measureRound(db, round));
}

await runBenchmark(async (signal) => {
  const cluster = await startCluster({ regions: ["local"], nodesPerRegion: 3, direct: true, signal });
  try {
    await using db = await connect({ endpoints: cluster.endpoints(), timeoutMs: CALL_TIMEOUT_MS });
    await unlessAborted(signal, measure(db));
  } finally {
    // The data is not needed, so the nodes need not finish their work.
    await cluster.down({ graceMs: 0 });
  }
});
