/**
 * `npm run mutate`: makes small mistakes in the core, drawn by a seed, and looks whether tests or simulator notice. Run by hand;
 * `--help` says how. docs/simulation.md has the last result.
 */
import { parseArgs } from "node:util";
import { ProgressBar } from "../../../src/cli/progress-bar.js";
import { stopOnSignals } from "../../../src/cli/stop-on-signals.js";
import { SourceCopy } from "../source-copy.js";
import { FOLDERS, inOrder, sourceFiles, thatCompile } from "./draw.js";
import { withSwitches } from "./switched.js";
import { TESTED_WITH } from "./test-runs.js";
import { STAGES, type Stage, Trials, type Verdict } from "./trials.js";

const USAGE = `npm run mutate -- [OPTION …]

Makes small mistakes in ${FOLDERS.join(", ")}, one at a time, and
runs the tests of the folder, the simulator and the other tests on virtual time
on each until one of them fails. All of these run once without a mistake first.
A mistake is tried only on the tests and seeds that it could change.

  --seed N      which mistakes are drawn (default 1)
  --count N     how many (default 20)
  --from N      leaves out those before this number, to go on with a draw (default 0)
  --numbers N,… only these of the draw, which are known to compile: to try survivors again
  --only FILE   draws from this source file alone
  --stages LIST what runs on each, in this order (default ${STAGES.join(",")})
  --seeds N     of the simulator (default 600)
  --limit N     seconds for each stage of a mistake (default 60)
  --json        print one JSON document
  --help        print this

Exits with 0 if every mistake was caught, 1 if one survived, 2 for options that make no sense.`;

const EXIT = { caught: 0, survived: 1, misused: 2 } as const;

type Arguments = Exclude<ReturnType<typeof readArguments>, "help">;

function readArguments(argv: readonly string[]) {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seed: { type: "string", default: "1" },
      count: { type: "string", default: "20" },
      from: { type: "string", default: "0" },
      numbers: { type: "string" },
      only: { type: "string" },
      stages: { type: "string", default: STAGES.join(",") },
      seeds: { type: "string", default: "600" },
      limit: { type: "string", default: "60" },
      json: { type: "boolean", default: false },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (values.help) return "help";
  const files = sourceFiles().filter((file) => values.only === undefined || file === values.only);
  if (files.length === 0)
    throw new Error(`--only: ${values.only} is no source file of ${FOLDERS.join(", ")}`);
  return {
    files,
    stages: values.stages.split(",").map(stageNamed),
    seed: whole("seed", values.seed, 0),
    count: whole("count", values.count, 1),
    from: whole("from", values.from, 0),
    numbers: values.numbers?.split(",").map((number) => whole("numbers", number, 0)),
    seeds: whole("seeds", values.seeds, 1),
    limitMs: whole("limit", values.limit, 1) * 1_000,
    isJson: values.json,
  };
}

function stageNamed(name: string): Stage {
  const stage = STAGES.find((known) => known === name);
  if (stage === undefined)
    throw new Error(`--stages: there is no ${JSON.stringify(name)}, only ${STAGES.join(", ")}`);
  return stage;
}

function whole(name: string, text: string, least: number): number {
  if (/^\d{1,9}$/.test(text) && Number(text) >= least) return Number(text);
  throw new Error(`--${name} has to be a whole number from ${least} on: ${text}`);
}

async function tryAll(
  given: Arguments,
  copies: readonly SourceCopy[],
  signal: AbortSignal,
): Promise<Verdict[]> {
  const [plain, switched] = copies;
  if (plain === undefined || switched === undefined) throw new Error("unreachable");
  const progress = ProgressBar.onStderr("mistakes");
  const drawn = inOrder(given.files, given.seed, (file) => plain.read(file));
  const mistakes =
    given.numbers === undefined
      ? await thatCompile(drawn.slice(given.from), given.count, plain, signal)
      : drawn.filter(({ number }) => given.numbers?.includes(number));
  for (const file of new Set(mistakes.map((mistake) => mistake.file))) {
    const here = mistakes.filter((mistake) => mistake.file === file);
    await switched.write(new Map([[file, withSwitches(switched.read(file), here)]]));
  }
  const trials = new Trials(plain, switched, given, signal);
  const verdicts: Verdict[] = [];
  try {
    process.stderr.write("running tests and seeds without a mistake, which takes some minutes\n");
    await trials.survey().catch(unlessInterrupted(signal));
    for (const mistake of mistakes) {
      // After an interrupted survey, no test is known to meet a mistake, and each would pass for a survivor.
      if (signal.aborted) break;
      progress.update(verdicts.length, verdicts.length / mistakes.length);
      const verdict = await trials.verdictOn(mistake).catch(unlessInterrupted(signal));
      if (verdict === undefined) break;
      verdicts.push(verdict);
      progress.clear();
      if (!given.isJson) say(lineOf(verdict));
    }
  } finally {
    trials.end();
    progress.clear();
  }
  return verdicts;
}

/** Who stops a hunt wants to see what it has found. */
function unlessInterrupted(signal: AbortSignal): (error: unknown) => undefined {
  return (error) => {
    if (!signal.aborted) throw error;
  };
}

function lineOf({ number, file, line, kind, before, after, caughtBy, by, tried, seconds }: Verdict): string {
  const what = `#${number} ${file}:${line} ${kind}, ${seconds} s`;
  if (caughtBy !== undefined) return `caught   ${what}, by ${caughtBy}: ${by}`;
  const counts = Object.entries(tried).map(([stage, { met, run }]) => `${stage} ${run} of ${met}`);
  return `SURVIVED ${what}, ${counts.join(", ")}\n  - ${before}\n  + ${after}`;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function main(): Promise<number> {
  let given: ReturnType<typeof readArguments>;
  try {
    given = readArguments(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`error: ${error instanceof Error ? error.message : String(error)}\n\n${USAGE}\n`);
    return EXIT.misused;
  }
  if (given === "help") {
    say(USAGE);
    return EXIT.caught;
  }
  const interrupted = new AbortController();
  const signals = stopOnSignals(process, async () => interrupted.abort());
  const copies: SourceCopy[] = [];
  try {
    copies.push(await SourceCopy.make(TESTED_WITH), await SourceCopy.make(TESTED_WITH));
    const verdicts = await tryAll(given, copies, interrupted.signal);
    const survivors = verdicts.filter(({ caughtBy }) => caughtBy === undefined);
    const next = (verdicts.at(-1)?.number ?? given.from) + 1;
    if (given.isJson) say(JSON.stringify({ seed: given.seed, next, verdicts }, undefined, 2));
    else say(`${verdicts.length - survivors.length} of ${verdicts.length} caught; go on with --from ${next}`);
    return survivors.length === 0 ? EXIT.caught : EXIT.survived;
  } finally {
    signals.close();
    for (const copy of copies) await copy.dispose();
  }
}

process.exitCode = await main();
