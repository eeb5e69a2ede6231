/**
 * `npm run bench:peers`: compares three nodes of AtollDB with three nodes of etcd, Cassandra and Redis. It starts those
 * that are installed, and the same load tool measures them in turns.
 */
import { Option } from "commander";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { runBenchmark } from "./interruption.js";
import { environment } from "./load/index.js";
import {
  atollStore,
  CHOICES,
  type Choice,
  Comparison,
  EVERYTHING,
  findCassandra,
  findEtcd,
  findRedis,
  type MeasureFigures,
  type MissingStore,
  type PeerKey,
  parseChoice,
  type Store,
  tableLines,
} from "./peers/index.js";

interface Flags {
  readonly cassandra?: string;
  readonly only: Choice;
  readonly rounds: number;
  readonly seconds: number;
  readonly records: number;
  readonly jvmWarmUp: number;
  readonly json?: boolean;
}

const COMMAND = benchmark(
  "bench:peers",
  "Compares AtollDB with etcd, Cassandra and Redis, as far as they are installed.",
)
  .option("--cassandra <DIR>", "the folder with Cassandra's jars")
  .addOption(
    new Option("--only <NAMES>", `some stores and measures, with commas: ${CHOICES.join(", ")}`)
      .argParser(parseChoice)
      .default(EVERYTHING, "all"),
  )
  .option("--rounds <N>", "how often each store is measured", wholeNumber(1, 100), 5)
  .option("--seconds <N>", "how long a measurement takes", wholeNumber(1, 600), 10)
  .option("--records <N>", "how many rows there are", wholeNumber(1, 10_000_000), 50_000)
  .option(
    "--jvm-warm-up <N>",
    "seconds that Cassandra runs each measure beforehand",
    wholeNumber(0, 3_600),
    120,
  )
  .option("--json", "print one JSON document");
const { cassandra, json, jvmWarmUp, only, records, rounds, seconds } = calledWith((words) =>
  parseWords(COMMAND, words).opts<Flags>(),
);
const sizes = { rounds, seconds, records, jvmWarmUpSeconds: jvmWarmUp };

const FINDERS: Readonly<Record<PeerKey, () => Promise<Store | MissingStore>>> = {
  etcd: findEtcd,
  cassandra: () => findCassandra(cassandra),
  redis: findRedis,
};

function tell(line: string): void {
  process.stderr.write(`${line}\n`);
}

function print(
  stores: readonly Store[],
  missing: readonly MissingStore[],
  measures: readonly MeasureFigures[],
  failures: readonly string[],
): void {
  const about = environment();
  if (json === true) {
    const described = stores.map(({ name, version, setup }) => ({ name, version, setup }));
    const document = { ...about, settings: sizes, stores: described, missing, measures, failures };
    process.stdout.write(`${JSON.stringify(document, undefined, 2)}\n`);
    return;
  }
  const lines = [
    `${about.machine.cores} cores of ${about.machine.cpu}, Node.js ${about.versions.node}, commit ${about.commit ?? "unknown"}`,
    `rounds: ${rounds} of ${seconds} s, records: ${records}`,
    ...stores.map(({ name, version, setup }) => `${name} ${version}: ${setup}`),
    ...missing.map(({ name }) => `${name}: not found`),
    "",
    ...tableLines(measures),
    ...(failures.length === 0 ? ["No operation failed."] : failures.map((failure) => `! ${failure}`)),
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
}

await runBenchmark(async (signal) => {
  const sought = await Promise.all(only.peers.map((key) => FINDERS[key]()));
  const missing = sought.filter((peer) => "missing" in peer);
  const peers = sought.filter((peer) => "start" in peer);
  for (const peer of missing) tell(`${peer.name} is left out: ${peer.missing}`);
  if (peers.length === 0) throw new Error("there is no store to compare with");
  const stores = [atollStore(), ...peers];
  const comparison = new Comparison(sizes, signal, tell);
  try {
    for (const store of stores) await comparison.add(store);
    const measures: MeasureFigures[] = [];
    for (const measure of only.measures) measures.push(await comparison.measure(measure));
    print(stores, missing, measures, comparison.failures);
    if (comparison.failures.length > 0) process.exitCode = 1;
  } finally {
    await comparison.end();
  }
});
