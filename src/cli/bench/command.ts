/** `atoll bench`: puts load on a cluster or another store, and reports latency and throughput. */
import { access, constants, readFile, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { Command, Option } from "commander";
import {
  BenchResult,
  ClientProcessError,
  DISTRIBUTIONS,
  DRIVERS,
  DriverError,
  divide,
  namedByFile,
  type Observation,
  reportPage,
  runLoad,
  WORKLOADS,
} from "../../../bench/index.js";
import { AtollError } from "../../client/index.js";
import { textOfFile } from "../../codec/index.js";
import { addEndpointOptions, parseConsistency } from "../client-options.js";
import { failureOf } from "../client-session.js";
import { CommandFailure, EXIT, failed, printDocument, usageError } from "../failure.js";
import { interruptOnSignals } from "../stop-on-signals.js";
import {
  addFault,
  addRegions,
  concurrency,
  count,
  driver,
  keyBytes,
  loadOf,
  observationOf,
  perSecond,
  type RunFlags,
  seconds,
  seed,
  valueBytes,
  warmUpSeconds,
  workload,
} from "./options.js";
import { LiveLines } from "./progress.js";
import { benchLines, failureText, leftLines } from "./text.js";

/** More cannot be told apart in a chart. */
const RUNS_MAX = 8;

interface ReportFlags {
  readonly out: string;
  readonly json?: boolean;
}

const RUN_HELP = `
Workloads:
${WORKLOADS.map(({ name, summary }) => `  ${name.padEnd(10)} ${summary}`).join("\n")}
Drivers:
${DRIVERS.map(({ name, summary }) => `  ${name.padEnd(12)} ${summary}`).join("\n")}
With --rate, latency is measured from the scheduled start of an operation, so a stall shows in every operation that it delayed. The
schedule has a resolution of one millisecond, which is part of the measured latency. Ctrl-C ends the run early, prints the results
so far, and exits with 1.`;

export function benchCommand(): Command {
  const command = new Command("bench").description("measure a cluster under load");
  command.addCommand(runCommand());
  command.addCommand(reportCommand());
  return command;
}

function runCommand(): Command {
  const command = new Command("run")
    .description("write records, run a workload on them, and print what it took")
    .addOption(new Option("--workload <W>", "what to do").argParser(workload).default(workload("a"), "a"))
    .addOption(
      new Option("--driver <D>", "the store to measure, and how to access it")
        .argParser(driver)
        .default(driver("atoll"), "atoll"),
    )
    .option("--data <DIR>", "the local cluster in this folder, instead of --endpoint")
    .option("--bucket <B>", "the bucket", "bench")
    .option(
      "--region <R>",
      "region of a client process; repeat the option, or separate regions with commas",
      addRegions,
    )
    .option("--consistency <C>", "consistency of reads and writes (default: LOCAL_QUORUM)", parseConsistency)
    .option("--write-consistency <C>", "consistency of writes, if it differs", parseConsistency)
    .option("--records <N>", "number of records to write before the run", count, 1_000)
    .option("--no-load", "use the records of an earlier run with the same seed and sizes")
    .option("--seconds <S>", "how long to measure (default 10)", seconds)
    .option("--operations <N>", "how many operations to measure, instead of --seconds", count)
    .option("--warmup <S>", "seconds to run before measuring", warmUpSeconds, 2)
    .option("--concurrency <N>", "operations in flight at most, in each process", concurrency, 64)
    .option(
      "--rate <R>",
      "total operations per second, started on time whether or not earlier ones are done (open loop)",
      perSecond,
    )
    .option("--processes <N>", "client processes (default: one for each --region)", count)
    .addOption(
      new Option("--keys <K>", "popularity of keys, instead of the workload's own").choices(DISTRIBUTIONS),
    )
    .addOption(
      new Option("--value-size <BYTES>", "1000, 100..2000, zipfian:100..2000")
        .argParser(valueBytes)
        .default(valueBytes("1000"), "1000"),
    )
    .option("--key-size <BYTES>", "length of every key (default: up to 23, as in YCSB)", keyBytes)
    .option("--seed <N>", "the same seed draws the same operations", seed, 1)
    .option(
      "--at <FAULT>",
      'fault to inject into the cluster of --data; can be repeated: "20s partition eu-west ap-south", "30s heal"',
      addFault,
    )
    .option("--report <FILE>", "write a page with charts there")
    .addHelpText("after", RUN_HELP)
    .action((flags: RunFlags) => run(flags));
  return addEndpointOptions(command);
}

function reportCommand(): Command {
  return new Command("report")
    .description("make a page with charts of one run, or of several that it compares with the first")
    .argument("<FILES...>", "documents of `atoll bench run --json`")
    .requiredOption("--out <FILE>", "the page")
    .option("--json", "print one JSON document")
    .action(report);
}

async function report(files: readonly string[], { json, out }: ReportFlags): Promise<void> {
  if (files.length > RUNS_MAX) throw usageError(`a report is of at most ${RUNS_MAX} runs`);
  for (const file of files)
    if (await isSameFile(file, out))
      throw usageError(`--out ${out} is the measurement ${file}: name another file`);
  await writePage(out, namedByFile(files, await Promise.all(files.map(readResult))));
  if (json === true) printDocument({ report: out, runs: files.length });
}

/** Whether two paths name the same file. False if either does not exist. */
async function isSameFile(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((file) => stat(file).catch(() => undefined)));
  return a !== undefined && a.ino === b?.ino && a.dev === b.dev;
}

async function readResult(file: string): Promise<BenchResult> {
  let document: unknown;
  try {
    document = JSON.parse(textOfFile(await readFile(file)));
  } catch (error) {
    throw failed(`cannot read ${file}: ${messageOf(error)}`);
  }
  const result = BenchResult.safeParse(document);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw failed(
    `${file} is not a document of \`atoll bench run --json\`: ${issue?.path.join(".")}: ${issue?.message}`,
  );
}

async function writePage(file: string, runs: Parameters<typeof reportPage>[0]): Promise<void> {
  try {
    await writeFile(file, reportPage(runs));
  } catch (error) {
    throw failed(`cannot write ${file}: ${messageOf(error)}`);
  }
  process.stderr.write(`report: ${file}\n`);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** A run can take long, and is not to find out at its end. */
async function checkFolderOf(file: string): Promise<void> {
  try {
    await access(dirname(file), constants.W_OK);
  } catch (error) {
    throw usageError(`--report ${file} cannot be written: ${messageOf(error)}`);
  }
}

async function run(flags: RunFlags): Promise<void> {
  if (flags.report !== undefined) await checkFolderOf(flags.report);
  const load = await loadOf(flags);
  const stop = new AbortController();
  const signals = interruptOnSignals(async () => stop.abort());
  const live = new LiveLines(process.stderr);
  let observation: Observation | undefined;
  try {
    observation = await observationOf(flags, load, stop.signal);
    const result = await runLoad(divide(load), live, stop.signal, observation);
    live.close();
    show(result, flags);
    // From here on, a signal ends the process at once. No exit could, while a named pipe waits for its reader.
    signals.close();
    const { driver, workload } = result.settings;
    if (flags.report !== undefined)
      await writePage(flags.report, [{ name: `${driver} ${workload}`, result }]);
    for (const line of leftLines(result)) process.stderr.write(`${line}\n`);
    const failure = failureText(result);
    if (failure !== undefined) throw failed(failure);
  } catch (thrown) {
    throw explained(thrown);
  } finally {
    await observation?.close();
    live.close();
    signals.close();
  }
}

function show(result: BenchResult, { json }: RunFlags): void {
  if (json === true) printDocument(result);
  else process.stdout.write(`${benchLines(result).join("\n")}\n`);
}

/** What a store said, in words of the command line. */
function explained(thrown: unknown): unknown {
  if (thrown instanceof AtollError) return failureOf(thrown);
  if (thrown instanceof DriverError) return refused(thrown.message, thrown.reason);
  if (thrown instanceof ClientProcessError) return refused(thrown.message, thrown.code);
  return thrown;
}

/** What a driver could not even begin with. */
function refused(message: string, code: string): CommandFailure {
  if (code === "INVALID") return usageError(message);
  const exitCode = code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" ? EXIT.unavailable : EXIT.failed;
  return new CommandFailure({ exitCode, code, message });
}
