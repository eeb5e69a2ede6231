/**
 * `npm run bench:against REV`: compares this build with that of another commit. Both clusters run at the same time, and
 * the load tool of each build measures them in turns.
 */
import type { LocalCluster } from "../cluster/index.js";
import { median } from "./ceilings/index.js";
import { benchmark, calledWith, parseWords, wholeNumber } from "./command-line.js";
import { runBenchmark } from "./interruption.js";
import { packageRoot } from "./load/index.js";
import { buildOf, ratiosOf, runLoadTool, shown, startThreeNodes } from "./side-by-side.js";
import { type Side, takeTurns } from "./turns.js";

const COMMAND = benchmark("bench:against", "Compares this build with that of another commit.")
  .argument("<rev>", "commit, tag or branch")
  .option("--only <TEXT>", "measures whose name contains this", "")
  .option("--rounds <N>", "how often each build is measured", wholeNumber(1, 100), 5)
  .option("--seconds <N>", "how long a measurement takes", wholeNumber(1, 600), 5)
  .option("--records <N>", "how many rows there are", wholeNumber(1, 10_000_000), 50_000);
const { only, rev, rounds, seconds, records } = calledWith((words) => {
  const command = parseWords(COMMAND, words);
  const given = command.opts<{ only: string; rounds: number; seconds: number; records: number }>();
  return { rev: String(command.processedArgs[0]), ...given };
});

/** What of a document of `atoll bench run --json` is compared. All builds since b139094 print it. */
interface Result {
  readonly run: {
    readonly perSecond: number;
    readonly operations: readonly { readonly latency: { readonly p50Ms: number } }[];
  };
}

interface Measure {
  readonly name: string;
  readonly words: readonly string[];
  /** Rows of its own, which are written before its first round. */
  readonly rows?: readonly string[];
  readonly of: (result: Result) => number;
}

function rate(name: string, workload: string, inFlight: number, consistency: string): Measure {
  const words = ["--workload", workload, "--concurrency", String(inFlight), "--consistency", consistency];
  return { name: `${name}, ${inFlight} in flight, a second`, words, of: (result) => result.run.perSecond };
}

const USUAL_ROWS = ["--records", String(records)];
/** Large values cost buffers where small ones cost objects, so a change can help the one and harm the other. */
const LARGE_ROWS = ["--bucket", "large", "--value-size", "20000", "--records", "2000"];

const MEASURES: readonly Measure[] = [
  rate("puts, LOCAL_QUORUM", "writes", 1_024, "LOCAL_QUORUM"),
  rate("puts, LOCAL_QUORUM", "writes", 16, "LOCAL_QUORUM"),
  rate("gets, LOCAL_QUORUM", "c", 1_024, "LOCAL_QUORUM"),
  rate("gets, LOCAL_ONE", "c", 1_024, "LOCAL_ONE"),
  rate("YCSB A, LOCAL_QUORUM", "a", 128, "LOCAL_QUORUM"),
  {
    name: "a put, LOCAL_QUORUM, 1 in flight, median ms",
    words: ["--workload", "writes", "--concurrency", "1", "--consistency", "LOCAL_QUORUM"],
    of: ({ run: { operations } }) => operations[0]?.latency.p50Ms ?? Number.NaN,
  },
  { ...rate("gets of 20 kB", "c", 64, "LOCAL_QUORUM"), rows: LARGE_ROWS },
  { ...rate("puts of 20 kB", "writes", 64, "LOCAL_QUORUM"), rows: LARGE_ROWS },
];

/** A build with its own cluster of three nodes. */
class Build {
  readonly #root: string;
  readonly #cluster: LocalCluster;

  private constructor(root: string, cluster: LocalCluster) {
    this.#root = root;
    this.#cluster = cluster;
  }

  /** @param root of the checkout that was built */
  static async start(root: string, signal: AbortSignal): Promise<Build> {
    const build = new Build(root, await startThreeNodes(root, signal));
    try {
      await build.write(USUAL_ROWS, signal);
      return build;
    } catch (error) {
      await build.end();
      throw error;
    }
  }

  async write(rows: readonly string[], signal: AbortSignal): Promise<void> {
    await this.measure(["--workload", "writes", "--operations", "1", ...rows], signal);
  }

  async measure(words: readonly string[], signal: AbortSignal): Promise<Result> {
    const target = ["--endpoint", this.#cluster.endpoints().join(",")];
    return JSON.parse(await runLoadTool(this.#root, [...target, ...words], signal));
  }

  async end(): Promise<void> {
    await this.#cluster.down({ graceMs: 0 });
  }
}

async function compare(ours: Build, theirs: Build, signal: AbortSignal): Promise<void> {
  const row = (name: string, cells: readonly string[]): void => {
    process.stdout.write(`${name.padEnd(46)}${cells.map((cell) => cell.padStart(12)).join("")}\n`);
  };
  row(`median of ${rounds} rounds`, ["this build", rev, "ratio", "lowest", "highest"]);
  for (const { name, of, rows, words } of MEASURES.filter((measure) => measure.name.includes(only))) {
    if (rows !== undefined) for (const build of [ours, theirs]) await build.write(rows, signal);
    const sides = [ours, theirs].map((build) => {
      const values: number[] = [];
      const take = async (forSeconds: number): Promise<number> => {
        const times = ["--no-load", ...(rows ?? USUAL_ROWS), "--seconds", String(forSeconds)];
        return of(await build.measure([...words, ...times], signal));
      };
      const side: Side = {
        warmUp: () => take(1),
        measure: async () => values.push(await take(seconds)),
      };
      return { side, values };
    });
    await takeTurns(
      sides.map(({ side }) => side),
      rounds,
      (round) => process.stderr.write(`${name}: round ${round} of ${rounds}\n`),
    );
    const [own = [], other = []] = sides.map(({ values }) => values);
    const ratios = ratiosOf(own, other);
    const spread = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
      ratio.toFixed(2),
    );
    row(name, [shown(median(own)), shown(median(other)), ...spread]);
  }
}

await runBenchmark(async (signal) => {
  await using started = new AsyncDisposableStack();
  const root = await buildOf(rev, started, signal);
  const start = async (folder: string): Promise<Build> =>
    started.adopt(await Build.start(folder, signal), (build) => build.end());
  await compare(await start(packageRoot()), await start(root), signal);
});
