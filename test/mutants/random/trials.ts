/**
 * Tries mistakes on tests and seeds. A survey first runs all of these without a mistake, and notes which mistakes each one meets.
 * A mistake is then tried only on those, so one in a rare branch gets all seeds that take the branch.
 */
import type { SourceCopy } from "../source-copy.js";
import { SweepProcess } from "../sweep.js";
import { type Drawn, madeIn } from "./draw.js";
import { ENDLESS, failingTest, surveyTests, type TestFile } from "./test-runs.js";

/** The unit tests of the mistake's folder, seeds of the simulator, and all other tests on virtual time. */
export const STAGES = ["tests", "simulator", "other-tests"] as const;
export type Stage = (typeof STAGES)[number];

/** Tests count as endless when they take this many times the limit of a stage. */
const ENDLESS_AFTER_LIMITS = 3;

interface Tried {
  /** How many test files or seeds meet the mistake. */
  readonly met: number;
  /** How many of them fitted into the limit, or ran until the first failure. */
  readonly run: number;
}

interface StageResult extends Tried {
  readonly by: string | undefined;
}

export interface Verdict extends Pick<Drawn, "number" | "file" | "line" | "kind" | "before" | "after"> {
  readonly caughtBy: Stage | undefined;
  /** The test, or the broken promise with its seed. */
  readonly by: string | undefined;
  readonly tried: Partial<Record<Stage, Tried>>;
  readonly seconds: number;
}

interface TrialOptions {
  readonly stages: readonly Stage[];
  readonly seeds: number;
  /** For each stage of a mistake. */
  readonly limitMs: number;
}

/** Two copies: tests see one mistake as somebody would make it, the simulator keeps all of them at hand. */
export class Trials {
  readonly #plain: SourceCopy;
  readonly #switched: SourceCopy;
  readonly #sweeps: SweepProcess;
  readonly #options: TrialOptions;
  readonly #signal: AbortSignal;
  /** The shortest first. */
  #testFiles: readonly TestFile[] = [];
  readonly #seeds: { readonly seed: number; readonly met: readonly number[] }[] = [];

  constructor(plain: SourceCopy, switched: SourceCopy, options: TrialOptions, signal: AbortSignal) {
    this.#plain = plain;
    this.#switched = switched;
    this.#sweeps = new SweepProcess(switched);
    this.#options = options;
    this.#signal = signal;
  }

  end(): void {
    this.#sweeps.end();
  }

  async survey(): Promise<void> {
    const { seeds, stages } = this.#options;
    if (stages.some((stage) => stage !== "simulator"))
      this.#testFiles = (await surveyTests(this.#switched, this.#signal)).sort((a, b) => a.ms - b.ms);
    if (!stages.includes("simulator")) return;
    for (let seed = 1; seed <= seeds; seed++) {
      const { breach, met } = await this.#sweeps.run({ seed }, this.#signal);
      // A seed that breaks a promise without any mistake says nothing.
      if (breach === undefined) this.#seeds.push({ seed, met });
    }
  }

  async verdictOn(mistake: Drawn): Promise<Verdict> {
    const startedAtMs = performance.now();
    const tried: Verdict["tried"] = {};
    let [caughtBy, by]: [Stage | undefined, string | undefined] = [undefined, undefined];
    for (const stage of this.#options.stages) {
      const result = stage === "simulator" ? await this.#simulate(mistake) : await this.#test(mistake, stage);
      tried[stage] = { met: result.met, run: result.run };
      if (result.by === undefined) continue;
      [caughtBy, by] = [stage, result.by];
      break;
    }
    const { number, file, line, kind, before, after } = mistake;
    const seconds = Math.round((performance.now() - startedAtMs) / 1_000);
    return { number, file, line, kind, before, after, caughtBy, by, tried, seconds };
  }

  async #test(mistake: Drawn, stage: Exclude<Stage, "simulator">): Promise<StageResult> {
    const folder = `test/unit/${mistake.file.split("/")[1]}/`;
    const meeting = this.#testFiles.filter(
      ({ file, met }) => met.includes(mistake.number) && file.startsWith(folder) === (stage === "tests"),
    );
    const files: string[] = [];
    let totalMs = 0;
    for (const { file, ms } of meeting) {
      if (totalMs >= this.#options.limitMs) break;
      files.push(file);
      totalMs += ms;
    }
    const by = files.length === 0 ? undefined : await this.#failingTest(mistake, files);
    return { by, met: meeting.length, run: files.length };
  }

  async #failingTest(mistake: Drawn, files: readonly string[]): Promise<string | undefined> {
    const text = this.#plain.read(mistake.file);
    await this.#plain.write(new Map([[mistake.file, madeIn(text, mistake)]]));
    const run = () =>
      failingTest(this.#plain, files, ENDLESS_AFTER_LIMITS * this.#options.limitMs, this.#signal);
    let failing: string | undefined;
    try {
      failing = await run();
    } finally {
      await this.#plain.write(new Map([[mistake.file, text]]));
    }
    // Without the mistake, they may take as long on a busy machine.
    return failing === ENDLESS && (await run()) !== undefined ? undefined : failing;
  }

  async #simulate({ number }: Drawn): Promise<StageResult> {
    const meeting = this.#seeds.filter(({ met }) => met.includes(number));
    const untilMs = performance.now() + this.#options.limitMs;
    let by: string | undefined;
    let run = 0;
    for (const { seed } of meeting) {
      const { breach } = await this.#sweeps.run({ seed, mistake: number }, this.#signal);
      run++;
      by = breach && `(${breach.invariant}) with seed ${seed}: ${breach.message.split("\n")[0]}`;
      if (by !== undefined || performance.now() >= untilMs) break;
    }
    return { by, met: meeting.length, run };
  }
}
