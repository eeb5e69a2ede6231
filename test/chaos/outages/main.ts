/** `npm run test:outages`: whether calls go on for as long as an outage lasts. The chaos test checks only that no answer is wrong. */
import { setTimeout as delay } from "node:timers/promises";
import { Option } from "commander";
import { benchmark, calledWith, parseWords, wholeNumber } from "../../../bench/command-line.js";
import { runBenchmark, unlessAborted } from "../../../bench/interruption.js";
import { type LocalCluster, startCluster } from "../../../cluster/index.js";
import { duration, tableLines } from "../../../src/cli/table.js";
import { type AtollClient, connect } from "../../../src/client/index.js";
import { CALLERS, type Call } from "./callers.js";
import { AWAY, HOME, OUTAGES, type Outage } from "./outages.js";
import { callSteadily, type EndedCall, PHASES, type Phase, wrongFailures } from "./steady-calls.js";

const POLICIES = ["layout", "round-robin", "least-loaded", "latency"] as const;
const COMMAND = benchmark(
  "test:outages",
  "Makes calls at a steady rate while nodes are killed, frozen or cut off.",
)
  .addOption(new Option("--only <NAME...>", "the outages; by default, all").choices(Object.keys(OUTAGES)))
  .option("--seconds <N>", "how long each outage lasts after its onset", wholeNumber(1, 3_600), 15)
  .option("--load <N>", "multiplies the rates of all calls", wholeNumber(1, 100), 1)
  .addOption(new Option("--balancing <POLICY>", "of the clients").choices(POLICIES).default(POLICIES[0]));
const options = calledWith((words) =>
  parseWords(COMMAND, words).opts<{
    only?: string[];
    seconds: number;
    load: number;
    balancing: (typeof POLICIES)[number];
  }>(),
);

/** Before the outage, nodes compile their code, and clients learn how fast they answer. */
const WARM_UP_MS = 6_000;
/** By then, nodes and clients have noticed a silent fault, and the calls that it hit have ended. */
const ONSET_MS = 15_000;
const RETURN_MS = 8_000;

/** The calls of each caller. Each has a client of its own, as different programs have. */
async function callsDuring(outage: Outage, cluster: LocalCluster): Promise<Map<string, EndedCall[]>> {
  const clients: AtollClient[] = [];
  const over = new AbortController();
  let phase: Phase = "onset";
  try {
    const prepared: [name: string, call: Call, perSecond: number][] = [];
    for (const [name, { perSecond, prepare }] of Object.entries(CALLERS)) {
      const db = await connect({ endpoints: cluster.endpoints(HOME), balancing: options.balancing });
      clients.push(db);
      prepared.push([name, await prepare(db), perSecond * options.load]);
    }
    const loads = prepared.map(
      async ([name, call, perSecond]) =>
        [name, await callSteadily(call, perSecond, () => phase, over.signal)] as const,
    );
    await delay(WARM_UP_MS);
    await outage.begin(cluster);
    await delay(ONSET_MS);
    phase = "lasting";
    await delay(options.seconds * 1_000);
    phase = "return";
    await outage.end(cluster);
    await delay(RETURN_MS);
    over.abort();
    return new Map(await Promise.all(loads));
  } finally {
    over.abort();
    await Promise.all(clients.map((db) => db.close()));
  }
}

/** Prints what came of an outage, and returns whether all was as promised. */
function report(calls: ReadonlyMap<string, readonly EndedCall[]>, { isGentle = false }: Outage): boolean {
  const cell = (ended: readonly EndedCall[]): string => {
    const slowestMs = ended.reduce((most, { tookMs }) => Math.max(most, tookMs), 0);
    return `${ended.filter(({ failure }) => failure).length} of ${ended.length}, ${duration(slowestMs)}`;
  };
  const columns = [{ title: "failed, slowest" }, ...PHASES.map((title) => ({ title }))];
  const rows = [...calls].map(([name, all]) => [
    name,
    ...PHASES.map((phase) => cell(all.filter((call) => call.phase === phase))),
  ]);
  const wrong = [...calls].flatMap(([name, all]) =>
    [...wrongFailures(all, isGentle)].map(([text, count]) => `WRONG  ${count} × ${name}, ${text}`),
  );
  for (const line of [...tableLines(columns, rows), ...wrong]) say(`  ${line}`);
  return wrong.length === 0;
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

await runBenchmark(async (signal) => {
  const chosen = Object.entries(OUTAGES).filter(([name]) => options.only?.includes(name) ?? true);
  const broken: string[] = [];
  for (const [at, [name, outage]] of chosen.entries()) {
    say(`outage ${at + 1} of ${chosen.length}: ${name}`);
    const cluster = await startCluster({ regions: [HOME, AWAY], nodesPerRegion: 3, wan: true, signal });
    try {
      if (!report(await unlessAborted(signal, callsDuring(outage, cluster)), outage)) broken.push(name);
    } finally {
      await cluster.down({ graceMs: 0 });
    }
  }
  if (broken.length > 0) throw new Error(`calls have failed that should not, in: ${broken.join(", ")}`);
  say("no call failed, except for writes that the onset of a fault left in doubt");
});
