/** Runs a range of seeds, in this process or divided among child processes. */
import { type ChildProcess, fork } from "node:child_process";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { failed } from "../failure.js";
import { ENGINE_OPTIONS } from "./engine-options.js";
import { NO_RUNS, type SeedRange, type SimTally, sumOf, TALLY, tallySeed } from "./tally.js";

const SWEEP_PROCESS = new URL("./sweep-process.js", import.meta.url);
/** Seeds that a process is dealt at once: so few that the bar moves, and that all processes end together. */
const RANGE_SEEDS = 5;
const COMPLAINT_CHARS_MAX = 10_000;

interface SweepOptions {
  readonly firstSeed: number;
  /** Infinite: until `isOver`. */
  readonly lastSeed: number;
  readonly jobs: number;
  readonly stopsAtFirst: boolean;
  readonly signal: AbortSignal;
  /** Asked between runs. */
  readonly isOver: () => boolean;
  readonly onProgress: (tally: SimTally) => void;
}

export async function sweep(options: SweepOptions): Promise<SimTally> {
  return options.jobs === 1 ? await sweepHere(options) : await new Workers(options).run();
}

async function sweepHere(options: SweepOptions): Promise<SimTally> {
  let tally = NO_RUNS;
  for (let seed = options.firstSeed; seed <= options.lastSeed && !isEnough(options, tally); seed++) {
    tally = sumOf(tally, tallySeed(seed));
    options.onProgress(tally);
    // Lets signals in.
    await setImmediate();
  }
  return tally;
}

function isEnough({ stopsAtFirst, signal, isOver }: SweepOptions, { violations }: SimTally): boolean {
  return signal.aborted || isOver() || (stopsAtFirst && violations.length > 0);
}

/** Deals ranges of seeds to so many processes. */
class Workers {
  readonly #options: SweepOptions;
  readonly #workers: readonly Worker[];
  #tally = NO_RUNS;
  #nextSeed: number;

  constructor(options: SweepOptions) {
    this.#options = options;
    this.#nextSeed = options.firstSeed;
    const ranges = Math.ceil((options.lastSeed - options.firstSeed + 1) / RANGE_SEEDS);
    this.#workers = Array.from({ length: Math.min(options.jobs, ranges) }, () => new Worker());
  }

  async run(): Promise<SimTally> {
    const { signal } = this.#options;
    const stop = (): void => {
      for (const worker of this.#workers) worker.stop();
    };
    signal.addEventListener("abort", stop);
    try {
      await Promise.all(this.#workers.map((worker) => this.#keepBusy(worker)));
    } finally {
      signal.removeEventListener("abort", stop);
      stop();
    }
    return this.#tally;
  }

  async #keepBusy(worker: Worker): Promise<void> {
    const { lastSeed, onProgress, signal, stopsAtFirst } = this.#options;
    while (this.#nextSeed <= lastSeed && !isEnough(this.#options, this.#tally)) {
      const first = this.#nextSeed;
      const last = Math.min(lastSeed, first + RANGE_SEEDS - 1);
      this.#nextSeed = last + 1;
      const answer = await worker.run({ first, last, stopsAtFirst });
      if (signal.aborted) return;
      if (typeof answer === "string")
        throw failed(`the process for seeds ${first}..${last} failed: ${answer}`);
      this.#tally = sumOf(this.#tally, answer);
      onProgress(this.#tally);
    }
  }
}

class Worker {
  readonly #child: ChildProcess;
  #complaints = "";
  #answer: (answer: SimTally | string) => void = () => undefined;

  constructor() {
    this.#child = fork(fileURLToPath(SWEEP_PROCESS), {
      execArgv: [...process.execArgv, ...ENGINE_OPTIONS],
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#complaints = (this.#complaints + chunk.toString()).slice(-COMPLAINT_CHARS_MAX);
    });
    this.#child.on("message", (message) => this.#answer(TALLY.parse(message)));
    this.#child.on("error", (error) => this.#answer(error.message));
    this.#child.on("close", (code, signal) =>
      this.#answer(this.#complaints || `it ended with ${signal ?? code}`),
    );
  }

  /** The tally of a range, or why there is none. */
  run(range: SeedRange): Promise<SimTally | string> {
    return new Promise((resolve) => {
      this.#answer = resolve;
      this.#child.send(range, (error) => {
        if (error !== null) resolve(error.message);
      });
    });
  }

  stop(): void {
    this.#child.kill();
  }
}
