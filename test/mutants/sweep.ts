/** Runs seeds of one copy of the sources in a process of its own, bounded in time and memory. */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { z } from "zod";
import { ENGINE_OPTIONS } from "../../src/cli/sim/engine-options.js";
import { ROOT, type SourceCopy } from "./source-copy.js";

const HANGS = "hangs";
/** A run takes about a second; a mutant may make it run in circles. */
const SEED_MS_MAX = 60_000;
const HEAP_MB_MAX = 1_024;
const COMPLAINT_CHARS_MAX = 2_000;

const ANSWER = z.object({
  violation: z.object({ invariant: z.string(), message: z.string() }).optional(),
  met: z.array(z.number()),
});

export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

export interface Breach {
  readonly seed: number;
  /** As the simulator names it, or `hangs` or `crashes` for a run that did not come to an end. */
  readonly invariant: string;
  readonly message: string;
}

/** What `sweep-worker.ts` is told of a run. */
interface SeedOrder {
  readonly seed: number;
  /** Which mistake to make, of sources that hold many. */
  readonly mistake?: number;
  /** Seeds without this fault keep all promises, and are not run. */
  readonly fault?: string | undefined;
}

interface SeedResult {
  readonly breach: Breach | undefined;
  /** Of sources that hold many mistakes, those that could have changed the run. */
  readonly met: readonly number[];
}

/** The first seed that breaks a promise; undefined when all keep them. */
export async function sweep(
  copy: SourceCopy,
  seeds: SeedRange,
  signal: AbortSignal,
  fault?: string,
): Promise<Breach | undefined> {
  const process = new SweepProcess(copy);
  try {
    for (let seed = seeds.first; seed <= seeds.last; seed++) {
      const { breach } = await process.run({ seed, fault }, signal);
      if (breach !== undefined) return breach;
    }
    return undefined;
  } finally {
    process.end();
  }
}

/** Runs one seed after the other: the first runs of a process take several times as long as those after them. */
export class SweepProcess {
  readonly #copy: SourceCopy;
  #child: ChildProcess | undefined;
  #complaints = "";
  /** Takes the answer to the last seed; undefined: the process has ended. */
  #answered: (line: string | undefined) => void = () => undefined;

  constructor(copy: SourceCopy) {
    this.#copy = copy;
  }

  end(): void {
    this.#child?.kill("SIGKILL");
  }

  async run(order: SeedOrder, signal: AbortSignal): Promise<SeedResult> {
    const result = await this.#attempt(order, signal);
    // A run that hangs hangs again. If the machine stood still for a while, only the first attempt took too long.
    return result.breach?.invariant === HANGS ? await this.#attempt(order, signal) : result;
  }

  async #attempt(order: SeedOrder, signal: AbortSignal): Promise<SeedResult> {
    signal.throwIfAborted();
    const { seed } = order;
    const stop = (): void => this.end();
    let hangs = false;
    const patience = setTimeout(() => {
      hangs = true;
      stop();
    }, SEED_MS_MAX);
    signal.addEventListener("abort", stop);
    const line = await new Promise<string | undefined>((resolve) => {
      this.#answered = resolve;
      this.#child ??= this.#start();
      this.#child.stdin?.write(`${JSON.stringify(order)}\n`);
    });
    clearTimeout(patience);
    signal.removeEventListener("abort", stop);
    signal.throwIfAborted();
    const failed = (invariant: string, message: string) => ({
      breach: { seed, invariant, message },
      met: [],
    });
    if (hangs) return failed(HANGS, `no end within ${SEED_MS_MAX} ms`);
    if (line === undefined) return failed("crashes", this.#complaints);
    const { violation, met } = ANSWER.parse(JSON.parse(line));
    return { breach: violation && { seed, ...violation }, met };
  }

  #start(): ChildProcess {
    const child = spawn(
      process.execPath,
      [`--max-old-space-size=${HEAP_MB_MAX}`, ...ENGINE_OPTIONS, this.#copy.buildWorker()],
      { cwd: ROOT, stdio: "pipe" },
    );
    this.#complaints = "";
    child.stderr.on("data", (chunk: Buffer) => {
      this.#complaints = (this.#complaints + chunk.toString()).slice(-COMPLAINT_CHARS_MAX);
    });
    // What it is sent after its end is answered by its end.
    child.stdin.on("error", () => undefined);
    createInterface({ input: child.stdout }).on("line", (line) => this.#answered(line));
    child.once("error", (error) => {
      this.#complaints = error.message;
    });
    child.once("close", () => {
      this.#child = undefined;
      this.#answered(undefined);
    });
    return child;
  }
}
