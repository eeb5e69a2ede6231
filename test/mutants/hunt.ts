/**
 * Looks for the first seed that a mutant breaks and the unmodified sources do not: a seed that breaks both says nothing
 * about the mutant. A mutant that a test has to catch gets this test instead, on the same condition.
 */
import { CATCHING_TESTS, type CatchingTest } from "./catalogue/catching-tests.js";
import { type Mutant, mutate } from "./mutant.js";
import { failingTest } from "./random/test-runs.js";
import type { SourceCopy } from "./source-copy.js";
import { type Breach, sweep } from "./sweep.js";

const TEST_MS_MAX = 10 * 60_000;

export type Catch = { readonly mutant: Mutant; readonly seconds: number } & Outcome;

type Outcome =
  /** Without a breach, it survived so many seeds. */
  | { readonly breach: Breach | undefined; readonly seeds: number }
  /** Without the name of a test that failed, it survived. */
  | { readonly test: CatchingTest; readonly failed: string | undefined };

export function isCaught(found: Catch): boolean {
  return ("test" in found ? found.failed : found.breach) !== undefined;
}

export class Hunt {
  readonly #pristine: SourceCopy;
  readonly #seeds: number;
  readonly #signal: AbortSignal;
  /** By seed, what the unmodified sources make of it. */
  readonly #own = new Map<number, Promise<Breach | undefined>>();
  readonly #ownFailures = new Map<string, Promise<string | undefined>>();

  constructor(pristine: SourceCopy, seeds: number, signal: AbortSignal) {
    this.#pristine = pristine;
    this.#seeds = seeds;
    this.#signal = signal;
  }

  /** Seeds that break the unmodified sources, as far as they were looked at. */
  async ownBreaches(): Promise<Breach[]> {
    return (await Promise.all(this.#own.values())).filter((breach) => breach !== undefined);
  }

  async run(mutant: Mutant, copy: SourceCopy): Promise<Catch> {
    const changed = mutate(mutant, (file) => this.#pristine.read(file));
    await copy.write(changed);
    const startedAtMs = performance.now();
    try {
      const outcome = await this.#outcome(mutant, copy);
      return { mutant, seconds: (performance.now() - startedAtMs) / 1_000, ...outcome };
    } finally {
      await copy.write(new Map([...changed.keys()].map((file) => [file, this.#pristine.read(file)])));
    }
  }

  async #outcome({ fault, name }: Mutant, copy: SourceCopy): Promise<Outcome> {
    const test = CATCHING_TESTS[name];
    if (test === undefined) {
      const breach = await this.#firstBreach(copy, fault);
      return { breach, seeds: breach?.seed ?? this.#seeds };
    }
    const own = await this.#ownFailure(test);
    if (own !== undefined) throw new Error(`the test of ${name} fails with the unmodified sources: ${own}`);
    return { test, failed: await this.#failure(copy, test) };
  }

  async #failure(copy: SourceCopy, { file, fixture }: CatchingTest): Promise<string | undefined> {
    const joined = await copy.buildTest(file);
    return (await failingTest(copy, [joined], TEST_MS_MAX, this.#signal, fixture))?.replace(joined, file);
  }

  #ownFailure(test: CatchingTest): Promise<string | undefined> {
    const name = test.fixture ?? test.file;
    const failure = this.#ownFailures.get(name) ?? this.#failure(this.#pristine, test);
    this.#ownFailures.set(name, failure);
    return failure;
  }

  async #firstBreach(copy: SourceCopy, fault: string | undefined): Promise<Breach | undefined> {
    for (let first = 1; first <= this.#seeds;) {
      const breach = await sweep(copy, { first, last: this.#seeds }, this.#signal, fault);
      if (breach === undefined || (await this.#ownBreach(breach.seed)) === undefined) return breach;
      first = breach.seed + 1;
    }
    return undefined;
  }

  #ownBreach(seed: number): Promise<Breach | undefined> {
    const known = this.#own.get(seed);
    if (known !== undefined) return known;
    const breach = sweep(this.#pristine, { first: seed, last: seed }, this.#signal);
    this.#own.set(seed, breach);
    return breach;
  }
}
