/**
 * `npm run bench:heal`: cuts two regions apart, writes many rows in one of them, and restores the link. It measures how long the other
 * region takes to fetch them, what its own clients notice, and what becomes of writes from the first region that wait for it.
 */
import { setTimeout as delay } from "node:timers/promises";
import { type LocalCluster, startCluster } from "../cluster/index.js";
import { type AtollClient, connect, connectAdmin } from "../src/client/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { fillRows, keyOf } from "./fill-rows.js";
import { converges, countsOf } from "./geo/index.js";
import { runBenchmark, unlessAborted } from "./interruption.js";
import { readsAndUpdates, SteadyLoad, type Taken } from "./steady-load.js";

const COMMAND = benchmark(
  "bench:heal",
  "Lets a region fetch what another one wrote while they were cut apart.",
)
  .argument("[rows]", "rows that are written during the cut", wholeNumber(10_000, 100_000_000), 150_000)
  .option("--nodes <N>", "nodes in each of the two regions", wholeNumber(1, 3), 3)
  .option("--rate <N>", "operations a second in the region that fetches", wholeNumber(1, 100_000), 100)
  .option(
    "--each-quorum <N>",
    "puts a second at EACH_QUORUM from the other region",
    wholeNumber(0, 1_000),
    2,
  );
const CALL = calledWith((words) => parseWords(COMMAND, words));
const ROWS = Number(CALL.processedArgs[0]);
const OPTIONS = CALL.opts<{ nodes: number; rate: number; eachQuorum: number }>();
const [AHEAD, BEHIND] = ["eu-west", "us-east"];
const FILL_TIMEOUT_MS = 60_000;
/** The rows that the clients of the region behind read and update. */
const LIVE_ROWS = 1_000;
/** How long the latencies before are measured, and first how long not yet. */
const BEFORE_MS = 10_000;
const WARM_UP_MS = 5_000;
/** Live writes are always on their way, so a node counts as caught up when it lacks no more than this part of the backlog. */
const REMAINDER = 0.001;
const POLL_MS = 500;
const HEALED_WITHIN_MS = 3_600_000;
const EQUAL_WITHIN_MS = 300_000;

function line(what: string, figure: string): void {
  process.stdout.write(`${what.padEnd(48)} ${figure}\n`);
}

function latencies({ p50Ms, p99Ms }: Taken): string {
  return Number.isNaN(p50Ms) ? "none" : `${p50Ms.toFixed(1)} ms, ${p99Ms.toFixed(1)} ms`;
}

function failed({ count, failures }: Taken): string {
  return `${failures} of ${count + failures}`;
}

/** Puts of new keys that wait for both regions. They have the SDK's usual timeout. */
function putsAtEachQuorum(db: AtollClient): SteadyLoad {
  const bucket = db.register<string>("awaited");
  return new SteadyLoad(OPTIONS.eachQuorum, (number) =>
    bucket.put(keyOf(number), "value", { consistency: "EACH_QUORUM" }),
  );
}

/** Waits until a node has heard of the other region and has fetched something. Before that, it does not know what it lacks. */
async function fetchingBegun(admin: string): Promise<void> {
  while (!(await countsOf([admin], "atoll_catch_up_rows_total"))[0]) await delay(POLL_MS);
}

async function caughtUp({ admin, client }: LocalCluster["nodes"][number]): Promise<void> {
  await using reports = connectAdmin(client);
  await fetchingBegun(admin);
  for (;;) {
    const { peers } = await reports.lag({ timeoutMs: FILL_TIMEOUT_MS });
    if (peers.every(({ dotsMissing, silentMs }) => silentMs === 0 && dotsMissing <= ROWS * REMAINDER)) return;
    await delay(POLL_MS);
  }
}

async function measure(cluster: LocalCluster, signal: AbortSignal): Promise<void> {
  const clientOf = (region: string, options = {}): Promise<AtollClient> =>
    connect({ endpoints: cluster.endpoints(region), region, ...options });
  await using filler = await clientOf(AHEAD, { timeoutMs: FILL_TIMEOUT_MS });
  await using ahead = await clientOf(AHEAD);
  await using behind = await clientOf(BEHIND);
  await cluster.partition(AHEAD, BEHIND);
  await fillRows(filler, "backlog", ROWS);
  line("rows of 20 + 100 bytes written during the cut", ROWS.toLocaleString("en-US"));

  await using local = new SteadyLoad(OPTIONS.rate, readsAndUpdates(behind, "live", LIVE_ROWS));
  await delay(WARM_UP_MS);
  local.take();
  await delay(BEFORE_MS);
  const before = local.take();

  await cluster.heal();
  const fetchers = cluster.nodes.filter(({ region }) => region === BEHIND);
  const inTime = AbortSignal.timeout(HEALED_WITHIN_MS);
  // Links that were cut come back after a pause. Until then, a put at EACH_QUORUM fails at once, whatever the backlog.
  await unlessAborted(inTime, Promise.all(fetchers.map(({ admin }) => fetchingBegun(admin))));
  const startedAtMs = performance.now();
  await using awaited = putsAtEachQuorum(ahead);
  await unlessAborted(inTime, Promise.all(fetchers.map(caughtUp)));
  const seconds = (performance.now() - startedAtMs) / 1_000;
  await Promise.all([local.stop(), awaited.stop()]);
  const [during, puts] = [local.take(), awaited.take()];

  line("time to fetch them", `${seconds.toFixed(1)} s`);
  line(`${OPTIONS.rate} operations a second in the region that fetches`, "");
  line("  p50 and p99 before", latencies(before));
  line("  p50 and p99 during", latencies(during));
  const ratios = [during.p50Ms / before.p50Ms, during.p99Ms / before.p99Ms];
  line("  during ÷ before", ratios.map((ratio) => ratio.toFixed(1)).join(", "));
  line("  failed", failed(during));
  line(`${OPTIONS.eachQuorum} puts a second at EACH_QUORUM from the other`, "");
  line("  p50 and p99 of those that succeeded", latencies(puts));
  line("  failed", failed(puts));
  if (!(await converges(cluster, EQUAL_WITHIN_MS, signal)))
    throw new Error("the nodes do not reach the same data");
  line("digests of all nodes", "equal");
}

await runBenchmark(async (signal) => {
  const cluster = await startCluster({
    regions: [AHEAD, BEHIND],
    nodesPerRegion: OPTIONS.nodes,
    wan: true,
    signal,
  });
  try {
    await unlessAborted(signal, measure(cluster, signal));
  } finally {
    // The data is not needed, so the nodes need not finish their work.
    await cluster.down({ graceMs: 0 });
  }
});
