/** `atoll demo`: three regions on this machine take conflicting writes through a cut, and converge. */
import { Command } from "commander";
import { ClusterError, loadDemo, type Narrator, type Programs } from "../../../cluster/index.js";
import { AtollError } from "../../client/index.js";
import { EXIT, failed, printDocument, usageError } from "../failure.js";
import { anyWholeNumber } from "../number-options.js";
import { stopOnSignals } from "../stop-on-signals.js";

interface DemoFlags {
  readonly rows?: number;
  readonly keep?: boolean;
  readonly port?: number;
  readonly json?: boolean;
}

/** The command, to be added to a program. `programs` replaces what the processes of the cluster run. */
export function demoCommand(programs?: Programs): Command {
  return new Command("demo")
    .description("start three regions, write on both sides of a cut, and watch them converge")
    .option("--rows <N>", "import only the N largest places of the data set, at least 50", anyWholeNumber)
    .option("--keep", "leave the cluster running, and print where")
    .option(
      "--port <N>",
      "first of its ports, of which it takes about 120 (default: free ones)",
      anyWholeNumber,
    )
    .option("--json", "print one JSON document with everything that was measured")
    .action((flags: DemoFlags) => demo(flags, programs));
}

async function demo({ rows, keep, port, json }: DemoFlags, programs: Programs | undefined): Promise<void> {
  const stop = new AbortController();
  const signals = stopOnSignals(process, async () => stop.abort());
  const narrator = new StreamNarrator(json === true ? process.stderr : process.stdout);
  try {
    const { closing, runDemo } = await loadDemo();
    const report = await runDemo({ rows, keep, firstPort: port, programs, signal: stop.signal, narrator });
    for (const line of closing(report)) narrator.line(line);
    if (json === true) printDocument(report);
    process.exitCode = report.ok ? EXIT.ok : EXIT.failed;
  } catch (error) {
    if (stop.signal.aborted) throw failed("interrupted: the cluster is stopped, and its data is removed");
    throw failureOf(error);
  } finally {
    narrator.close();
    signals.close();
  }
}

function failureOf(error: unknown): unknown {
  if (error instanceof ClusterError) {
    return error.code === "INVALID" ? usageError(error.message) : failed(error.message);
  }
  if (error instanceof AtollError)
    return failed(`the demo could not go on: ${error.message} (${error.code})`);
  return error;
}

/** Prints the lines of the demo. On a terminal it also shows the present step, until the next line replaces it. */
class StreamNarrator implements Narrator {
  readonly #lines: NodeJS.WriteStream;
  #hasProgress = false;

  constructor(lines: NodeJS.WriteStream) {
    this.#lines = lines;
  }

  line(text: string): void {
    this.#clear();
    this.#lines.write(`${text}\n`);
  }

  progress(text: string): void {
    if (!process.stderr.isTTY) return;
    this.#clear();
    process.stderr.write(`  ${text} ...`);
    this.#hasProgress = true;
  }

  close(): void {
    this.#clear();
  }

  #clear(): void {
    if (this.#hasProgress) process.stderr.write("\r\x1b[K");
    this.#hasProgress = false;
  }
}
