/**
 * `npm run bench:calls`: measures the calls a second of each data type on three nodes, and the processor time of the nodes for a call.
 * With `--against`, the nodes of another commit take turns with those of this build. Both get their calls from this build's SDK.
 */
import { type AtollClient, connect, record, register } from "../src/client/index.js";
import { median } from "./ceilings/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { keyOf } from "./fill-rows.js";
import { runBenchmark, unlessAborted } from "./interruption.js";
import { packageRoot } from "./load/index.js";
import { NodeUsage } from "./node-usage.js";
import { buildOf, medianRatio, OPERATION_TIMEOUT_MS, shown, startThreeNodes } from "./side-by-side.js";
import { takeTurns } from "./turns.js";

const COMMAND = benchmark("bench:calls", "Measures the calls a second of each data type.")
  .option("--against <REV>", "commit, tag or branch to compare with")
  .option("--only <TEXT>", "calls whose name contains this", "")
  .option("--rounds <N>", "how often each call is measured", wholeNumber(1, 100), 5)
  .option("--seconds <N>", "how long a measurement takes", wholeNumber(1, 600), 2)
  .option("--keys <N>", "how many keys each kind of call has", wholeNumber(1, 1_000_000), 1_000);
const { against, keys, only, rounds, seconds } = calledWith((words) =>
  parseWords(COMMAND, words).opts<{
    against?: string;
    keys: number;
    only: string;
    rounds: number;
    seconds: number;
  }>(),
);
const IN_FLIGHT = 64;
const HOUR_MS = 3_600_000;
const VALUE = "twenty bytes of text";

/** @param number counts the calls of this kind */
type Call = (key: string, number: number) => Promise<unknown>;

interface Kind {
  readonly name: string;
  /** `fill` writes each key once, before the first call. */
  on(db: AtollClient, bucket: string): { readonly fill?: Call; readonly call: Call };
}

function namesOf(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `element-${at}`);
}

/** @param writeEach one call in so many puts a field, and the others get the map */
function mapKind(name: string, fields: number, writeEach?: number): Kind {
  const on: Kind["on"] = (db, bucket) => {
    const maps = db.map(bucket, { fields: record(register<string>()) });
    const put = (key: string, names: readonly string[]): Promise<unknown> =>
      maps.update(key, (map) => names.map((field) => map.fields.at(field).put(VALUE)));
    const call: Call = (key, number) =>
      writeEach !== undefined && number % writeEach === 0 ? put(key, namesOf(1)) : maps.get(key);
    return { fill: (key) => put(key, namesOf(fields)), call };
  };
  return { name, on };
}

function setKind(members: number): Kind {
  const on: Kind["on"] = (db, bucket) => ({
    fill: (key) => db.set(bucket).add(key, namesOf(members)),
    call: (key) => Array.fromAsync(db.set(bucket).members(key)),
  });
  return { name: `set of ${members}, members`, on };
}

const KINDS: readonly Kind[] = [
  {
    name: "register, get",
    on: (db, bucket) => ({
      fill: (key) => db.register(bucket).put(key, VALUE),
      call: (key) => db.register(bucket).get(key),
    }),
  },
  { name: "register, put", on: (db, bucket) => ({ call: (key) => db.register(bucket).put(key, VALUE) }) },
  {
    name: "register, put that expires",
    on: (db, bucket) => ({ call: (key) => db.register(bucket).put(key, VALUE, { ttlMs: HOUR_MS }) }),
  },
  { name: "counter, add", on: (db, bucket) => ({ call: (key) => db.counter(bucket).add(key) }) },
  setKind(3),
  setKind(20),
  mapKind("map of 3, get", 3),
  mapKind("map of 20, get", 20),
  mapKind("map of 90, get", 90),
  mapKind("map of 20, four gets and a put", 20, 5),
  {
    name: "scan of 5 keys under a tag",
    on: (db, bucket) => ({
      fill: (key) =>
        db.register(bucket).putMany(namesOf(5).map((name) => ({ key: `{${key}}${name}`, value: VALUE }))),
      call: (key) => Array.fromAsync(db.register(bucket).scan({ prefix: `{${key}}` })),
    }),
  },
  {
    name: "map, get of a new key",
    on: (db, bucket) => ({ call: (_, number) => db.map(bucket).get(keyOf(number)) }),
  },
];

interface Build {
  readonly db: AtollClient;
  readonly usage: NodeUsage;
}

async function inFlight(loop: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: IN_FLIGHT }, loop));
}

/** One kind of call on the nodes of one build. */
async function sideOf({ db, usage }: Build, kind: Kind) {
  const { call, fill } = kind.on(db, `calls-${KINDS.indexOf(kind)}`);
  const onEachKey = (each: Call): Promise<void> => {
    let next = 0;
    return inFlight(async () => {
      while (next < keys) await each(keyOf(next++), number++);
    });
  };
  let number = 0;
  const rates: number[] = [];
  const cpuUs: number[] = [];
  const run = async (): Promise<{ rate: number; us: number }> => {
    const [first, startUs, startMs] = [number, usage.cpuUs(), performance.now()];
    await inFlight(async () => {
      while (performance.now() < startMs + seconds * 1_000)
        await call(keyOf(Math.floor(Math.random() * keys)), number++);
    });
    const calls = number - first;
    return { rate: (calls * 1_000) / (performance.now() - startMs), us: (usage.cpuUs() - startUs) / calls };
  };
  if (fill !== undefined) await onEachKey(fill);
  const measure = async (): Promise<void> => {
    const { rate, us } = await run();
    rates.push(rate);
    cpuUs.push(us);
  };
  return { warmUp: () => onEachKey(call).then(run), measure, rates, cpuUs };
}

function line(name: string, cells: readonly string[]): void {
  process.stdout.write(`${name.padEnd(32)}${cells.map((cell) => cell.padStart(16)).join("")}\n`);
}

async function compare(builds: readonly Build[], kinds: readonly Kind[]): Promise<void> {
  const ratios =
    against === undefined ? [] : [`calls ÷ ${against}`, `us ÷ ${against}`].map((text) => ` ${text}`);
  line(`median of ${rounds} rounds`, ["calls a second", "us of the nodes", ...ratios]);
  for (const kind of kinds) {
    const sides = [];
    for (const build of builds) sides.push(await sideOf(build, kind));
    await takeTurns(sides, rounds, (round) =>
      process.stderr.write(`${kind.name}: round ${round} of ${rounds}\n`),
    );
    const [own, other] = sides;
    if (own === undefined) return;
    const compared = other && [medianRatio(own.rates, other.rates), medianRatio(own.cpuUs, other.cpuUs)];
    line(kind.name, [
      shown(median(own.rates)),
      shown(median(own.cpuUs)),
      ...(compared ?? []).map((ratio) => ratio.toFixed(2)),
    ]);
  }
}

await runBenchmark(async (signal) => {
  if (process.platform !== "linux")
    throw new Error("what processes use is read from /proc: run this on Linux");
  const kinds = KINDS.filter(({ name }) => name.includes(only));
  if (kinds.length === 0)
    throw new Error(
      `no call has "${only}" in its name; there are: ${KINDS.map(({ name }) => name).join("; ")}`,
    );
  await using started = new AsyncDisposableStack();
  const roots = [packageRoot()];
  if (against !== undefined) roots.push(await buildOf(against, started, signal));
  const builds: Build[] = [];
  for (const root of roots) {
    const cluster = await startThreeNodes(root, signal);
    started.defer(async () => void (await cluster.down({ graceMs: 0 })));
    const db = started.use(
      await connect({ endpoints: cluster.endpoints(), timeoutMs: OPERATION_TIMEOUT_MS }),
    );
    builds.push({ db, usage: await NodeUsage.of(cluster) });
  }
  await unlessAborted(signal, compare(builds, kinds));
});
