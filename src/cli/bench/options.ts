/** Parses the options of `atoll bench run` and turns them into a load. */
import { InvalidArgumentError } from "commander";
import {
  checkFault,
  type Distribution,
  DRIVERS,
  type Driver,
  type Fault,
  faultText,
  KEY_BYTES_MIN,
  Observation,
  parseFault,
  parseSizeRange,
  type Site,
  type SizeRange,
  unsupported,
  type WholeLoad,
  WORKLOADS,
  type Workload,
} from "../../../bench/index.js";
import { ClusterError, LocalCluster } from "../../../cluster/index.js";
import type { Consistency } from "../../client/index.js";
import { type EndpointOptions, endpointsOf, signInOf, tlsOf } from "../client-options.js";
import { usageError } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";

export interface RunFlags extends EndpointOptions {
  readonly workload: Workload;
  readonly driver: Driver;
  readonly data?: string;
  readonly bucket: string;
  readonly region?: readonly string[];
  readonly consistency?: Consistency;
  readonly writeConsistency?: Consistency;
  readonly records: number;
  readonly load: boolean;
  readonly seconds?: number;
  readonly operations?: number;
  readonly warmup: number;
  readonly concurrency: number;
  readonly rate?: number;
  readonly processes?: number;
  readonly keys?: Distribution;
  readonly valueSize: SizeRange;
  readonly keySize?: number;
  readonly seed: number;
  readonly report?: string;
  readonly at?: readonly Fault[];
}

const SECONDS_DEFAULT = 10;
const PROCESSES_MAX = 64;
/** What the servers take by default. */
const VALUE_BYTES_MAX = 2 ** 20;
const KEY_BYTES_MAX = 4_096;
/** More than anybody waits for. */
const COUNT_MAX = 10_000_000_000;
const PER_SECOND_MAX = 10_000_000;
/** Eleven days. */
const SECONDS_MAX = 1_000_000;
/** The SDK refuses what one client asks beyond it. */
const CONCURRENCY_MAX = 32_768;

export const count = wholeNumberIn(1, COUNT_MAX);
export const concurrency = wholeNumberIn(1, CONCURRENCY_MAX, ": a client has no more under way at once");
export const perSecond = decimal(0.001, PER_SECOND_MAX);
export const seconds = decimal(0.001, SECONDS_MAX);
export const warmUpSeconds = decimal(0, SECONDS_MAX);
export const seed = wholeNumberIn(0, 999_999_999);
export const keyBytes = wholeNumberIn(KEY_BYTES_MIN, KEY_BYTES_MAX);

export async function loadOf(flags: RunFlags): Promise<WholeLoad> {
  const { driver, workload } = flags;
  const lacking = unsupported(driver, workload);
  if (lacking.length > 0)
    throw usageError(
      `the driver ${driver.name} has no ${lacking.join(", ")}: workload ${workload.name} needs it`,
    );
  if (flags.seconds !== undefined && flags.operations !== undefined)
    throw usageError("--seconds and --operations exclude each other");
  const ignored = (["tls", "ca", "cert", "user", "password", "token"] as const).find(
    (name) => flags[name] !== undefined,
  );
  if (ignored !== undefined && !isAtoll(flags) && driver.name !== "null")
    process.stderr.write(
      `warning: the driver ${driver.name} knows neither TLS nor signing in, so --${ignored} has no effect\n`,
    );
  const processes = flags.processes ?? flags.region?.length ?? 1;
  if (processes > PROCESSES_MAX) throw usageError(`--processes is at most ${PROCESSES_MAX}`);
  if (processes < (flags.region?.length ?? 1))
    throw usageError(`${flags.region?.length} regions need as many --processes: each client is in one`);
  if (flags.operations !== undefined && flags.operations < processes)
    throw usageError("--operations has to be at least one for each process");
  return {
    driver: driver.name,
    workload: workload.name,
    target: {
      bucket: flags.bucket,
      timeoutMs: flags.timeout,
      readConsistency: flags.consistency,
      writeConsistency: flags.writeConsistency ?? flags.consistency,
      tls: await tlsOf(flags),
      signIn: signInOf(flags),
    },
    sites: sitesOf(flags),
    keys: flags.keys,
    records: flags.records,
    isLoading: flags.load,
    warmUpSeconds: flags.warmup,
    seconds: flags.operations === undefined ? (flags.seconds ?? SECONDS_DEFAULT) : undefined,
    operations: flags.operations,
    concurrency: flags.concurrency,
    perSecond: flags.rate,
    valueBytes: flags.valueSize,
    keyBytes: flags.keySize,
    seed: flags.seed,
    processes,
  };
}

/** What is watched beside the load: only AtollDB has regions, and only a local cluster can be broken. */
export async function observationOf(
  flags: RunFlags,
  { seconds: length, sites, target }: WholeLoad,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const cluster = clusterOf(flags);
  const faults = flags.at ?? [];
  if (faults.length > 0 && cluster === undefined)
    throw usageError("--at injects faults into a local cluster: name its folder with --data");
  for (const fault of faults) if (cluster !== undefined) checkPlanned(fault, cluster, length);
  await cluster?.checkRuns();
  if (!isAtoll(flags)) return undefined;
  // Several clients may be in one region, and one writer there is enough.
  const isFirst = (region: string, at: number): boolean =>
    sites.findIndex((site) => site.region === region) === at;
  const probed = sites.flatMap(({ endpoints, region }, at) =>
    region !== undefined && isFirst(region, at) ? [{ endpoints, region }] : [],
  );
  if (probed.length < 2 && cluster === undefined) return undefined;
  const { signIn, timeoutMs, tls } = target;
  const bucket = `${flags.bucket}-lag`;
  return await Observation.open(
    {
      probes: probed.length < 2 ? undefined : { sites: probed, bucket, timeoutMs, tls, signIn },
      cluster,
      faults,
    },
    signal,
  );
}

/** @param length of the measured run in seconds; undefined: nobody knows it before */
function checkPlanned(fault: Fault, cluster: LocalCluster, length: number | undefined): void {
  const planned = `--at "${faultText(fault)}"`;
  if (length !== undefined && fault.atMs >= length * 1_000)
    throw usageError(`${planned} is not before the end: the run has ${length} s, --seconds gives it more`);
  asUsage(() => checkFault(cluster, fault), `${planned}: `);
}

export function addFault(text: string, before: readonly Fault[] = []): Fault[] {
  const fault = parseFault(text);
  if (typeof fault === "string")
    throw new InvalidArgumentError(`${fault[0]?.toUpperCase()}${fault.slice(1)}.`);
  return [...before, fault];
}

function sitesOf(flags: RunFlags): Site[] {
  const { driver, region } = flags;
  if (region !== undefined && !driver.hasRegions)
    throw usageError(`the driver ${driver.name} knows no regions: leave out --region`);
  const regions = region ?? [undefined];
  const cluster = clusterOf(flags);
  if (cluster !== undefined)
    return regions.map((name) => ({ region: name, endpoints: asUsage(() => cluster.endpoints(name)) }));
  if (driver.name === "null") return [{ region: undefined, endpoints: [] }];
  if (!isAtoll(flags) && flags.endpoint === undefined)
    throw usageError(`the driver ${driver.name} needs --endpoint: there is no default for another store`);
  const endpoints = endpointsOf(flags);
  return regions.map((name) => ({ region: name, endpoints }));
}

function isAtoll({ driver }: RunFlags): boolean {
  return driver.name.startsWith("atoll");
}

/** That of --data. */
function clusterOf(flags: RunFlags): LocalCluster | undefined {
  const { data, driver, endpoint } = flags;
  if (data === undefined) return undefined;
  if (endpoint !== undefined) throw usageError("--data and --endpoint exclude each other");
  if (!isAtoll(flags))
    throw usageError(
      `--data is a cluster of AtollDB, which the driver ${driver.name} does not ask: leave it out`,
    );
  return asUsage(() => LocalCluster.open(data));
}

function asUsage<Result>(work: () => Result, prefix = ""): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof ClusterError ? usageError(`${prefix}${error.message}`) : error;
  }
}

export function workload(name: string): Workload {
  const known = WORKLOADS.find((one) => one.name === name.toLowerCase());
  if (known !== undefined) return known;
  throw new InvalidArgumentError(`Use one of ${WORKLOADS.map((one) => one.name).join(", ")}.`);
}

export function driver(name: string): Driver {
  const known = DRIVERS.find((one) => one.name === name);
  if (known !== undefined) return known;
  throw new InvalidArgumentError(`Use one of ${DRIVERS.map((one) => one.name).join(", ")}.`);
}

export function valueBytes(text: string): SizeRange {
  const range = parseSizeRange(text, VALUE_BYTES_MAX);
  if (range !== undefined) return range;
  throw new InvalidArgumentError(
    `Use bytes from 1 to ${VALUE_BYTES_MAX}, as in 1000, 100..2000 or zipfian:100..2000.`,
  );
}

export function addRegions(list: string, before: readonly string[] = []): string[] {
  return [...before, ...list.split(",").map((region) => region.trim())];
}

function decimal(least: number, most: number): (text: string) => number {
  return (text) => {
    if (/^\d{1,15}(\.\d+)?$/.test(text) && isWithin(Number(text), least, most)) return Number(text);
    throw new InvalidArgumentError(`Use a number from ${least} to ${most}.`);
  };
}

function isWithin(number: number, least: number, most: number): boolean {
  return number >= least && number <= most;
}
