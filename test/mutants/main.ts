/**
 * `npm run sim:mutants -- [--only NAME,…] [--tested] [--seeds N] [--jobs N] [--markdown]`: plants one bug after the other into a
 * copy of the sources, and runs the simulator's default mix of seeds until a promise breaks. Exits with 0 if every one
 * was caught, 1 if one survived, 2 for options that make no sense, 130 if it was interrupted. `--help` names the mutants.
 */
import { stopOnSignals } from "../../src/cli/stop-on-signals.js";
import { helpText, readArguments, USAGE } from "./arguments.js";
import { type Catch, Hunt, isCaught } from "./hunt.js";
import type { Mutant } from "./mutant.js";
import { TESTED_WITH } from "./random/test-runs.js";
import { SourceCopy } from "./source-copy.js";
import { staleCode } from "./stale.js";
import { sweep } from "./sweep.js";
import { presentCommit, writeRow } from "./table.js";

const EXIT_CAUGHT = 0;
const EXIT_SURVIVED = 1;
const EXIT_USAGE = 2;
const EXIT_INTERRUPTED = 130;
/** Of the unmodified sources, before anything is planted: if these break, there is nothing to be learnt. */
const OWN_SEEDS = 20;

async function main(): Promise<number> {
  const given = argumentsOrUsage();
  if (given === undefined) return EXIT_USAGE;
  if (given === "help") {
    say(helpText());
    return EXIT_CAUGHT;
  }
  const interrupted = new AbortController();
  const signals = stopOnSignals(process, async () => interrupted.abort());
  const copies: SourceCopy[] = [];
  const commit = given.isForDocs ? presentCommit() : undefined;
  try {
    for (let i = 0; i <= given.jobs; i++) copies.push(await SourceCopy.make(TESTED_WITH));
    return await huntAll(given, copies, interrupted.signal, commit);
  } catch (error) {
    if (!interrupted.signal.aborted) throw error;
    process.stderr.write("interrupted before all mutants were tried\n");
    return EXIT_INTERRUPTED;
  } finally {
    signals.close();
    for (const copy of copies) await copy.dispose();
  }
}

function argumentsOrUsage(): ReturnType<typeof readArguments> | undefined {
  try {
    return readArguments(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`error: ${error instanceof Error ? error.message : String(error)}\n\n${USAGE}\n`);
    return undefined;
  }
}

/** @param copies the first stays as it is */
async function huntAll(
  { mutants, seeds }: { readonly mutants: readonly Mutant[]; readonly seeds: number },
  [pristine, ...copies]: SourceCopy[],
  signal: AbortSignal,
  commit: string | undefined,
): Promise<number> {
  if (pristine === undefined) throw new Error("unreachable");
  const stale = await staleCode(mutants, pristine, signal);
  if (stale.length > 0) throw new Error(`mend the mutants that change these lines:\n${stale.join("\n")}`);
  const own = await sweep(pristine, { first: 1, last: Math.min(seeds, OWN_SEEDS) }, signal);
  if (own !== undefined)
    throw new Error(`seed ${own.seed} breaks the unmodified sources: (${own.invariant}) ${own.message}`);
  const hunt = new Hunt(pristine, seeds, signal);
  const queue = [...mutants];
  const catches: Catch[] = [];
  const work = async (copy: SourceCopy): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const found = await hunt.run(mutant, copy);
      catches.push(found);
      say(lineOf(found));
      if (commit !== undefined) writeRow(found, commit);
    }
  };
  const working = copies.map(work);
  // After an interruption or an error the other jobs still write to their copies, which must not be removed before that.
  await Promise.all(working).finally(() => {
    queue.length = 0;
    return Promise.allSettled(working);
  });
  for (const { seed, invariant, message } of await hunt.ownBreaches())
    say(`seed ${seed} breaks the unmodified sources, too: (${invariant}) ${message}`);
  const survivors = catches.filter((found) => !isCaught(found));
  say(`${catches.length - survivors.length} of ${catches.length} mutants caught`);
  return survivors.length === 0 ? EXIT_CAUGHT : EXIT_SURVIVED;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function lineOf(found: Catch): string {
  const { mutant, seconds } = found;
  const time = `${seconds.toFixed(0)} s`;
  if ("test" in found)
    return found.failed === undefined
      ? `SURVIVED ${mutant.name}: ${found.test.fixture ?? found.test.file} passes, ${time}`
      : `caught   ${mutant.name} by a test, ${time}: ${found.failed}`;
  const { breach, seeds } = found;
  if (breach === undefined) return `SURVIVED ${mutant.name}: ${seeds} seeds, ${time}`;
  return `caught   ${mutant.name} by (${breach.invariant}) with seed ${seeds}, ${time}: ${breach.message.split("\n")[0] ?? ""}`;
}

process.exitCode = await main();
