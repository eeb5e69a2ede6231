/**
 * Runs all stores at the same time, and measures them in turns. Those that wait are not paused, because their nodes would
 * hold elections and suspect each other when they go on. The processor time that they take is measured instead.
 */
import { BenchResult, packageRoot } from "../load/index.js";
import { runLoadTool, shown } from "../side-by-side.js";
import { takeTurns } from "../turns.js";
import { failureIn, figuresOf, type MeasureFigures, type Turn } from "./figures.js";
import type { Measure } from "./measures.js";
import { messageOf, Servers } from "./servers.js";
import type { Access, Store } from "./store.js";

const WARM_UP_SECONDS_MAX = 5;

interface Sizes {
  readonly rounds: number;
  readonly seconds: number;
  readonly records: number;
  readonly jvmWarmUpSeconds: number;
}

interface Running {
  readonly store: Store;
  readonly servers: Servers;
  readonly access: Access;
}

export class Comparison {
  /** Has a line for each run in which something failed, warm-ups included. */
  readonly failures: string[] = [];
  readonly #sizes: Sizes;
  readonly #signal: AbortSignal;
  readonly #tell: (line: string) => void;
  /** Includes the servers of a store whose start failed. */
  readonly #servers: Servers[] = [];
  readonly #running: Running[] = [];

  /** @param tell hears of the progress */
  constructor(sizes: Sizes, signal: AbortSignal, tell: (line: string) => void) {
    this.#sizes = sizes;
    this.#signal = signal;
    this.#tell = tell;
  }

  /** Starts a store and writes its records. The first store is the one that is divided by the others. */
  async add(store: Store): Promise<void> {
    this.#signal.throwIfAborted();
    this.#tell(`starting ${store.name} ${store.version}`);
    const servers = new Servers();
    this.#servers.push(servers);
    try {
      const running = { store, servers, access: await store.start(servers, this.#signal) };
      const filling = ["--workload", "writes", "--operations", "1", "--warmup", "0"];
      const { load } = await this.#load(running, filling);
      const failure = load === null ? null : failureIn(load);
      if (failure !== null) this.failures.push(`${store.name}, writing the records: ${failure}`);
      this.#running.push(running);
    } catch (cause) {
      this.#signal.throwIfAborted();
      throw new Error(`${store.name} did not start: ${messageOf(cause)}`, { cause });
    }
  }

  async measure(measure: Measure): Promise<MeasureFigures> {
    const { rounds, seconds, jvmWarmUpSeconds } = this.#sizes;
    // The long warm-up comes before all turns, so that those of the first round stay close together.
    for (const running of this.#running) {
      if (!running.store.runsOnJvm || jvmWarmUpSeconds === 0) continue;
      this.#tell(`${measure.name}: ${running.store.name} warms up for ${jvmWarmUpSeconds} s`);
      await this.#turn(running, measure, jvmWarmUpSeconds, "warm-up of the JVM");
    }
    const sides = this.#running.map((running) => {
      const turns: Turn[] = [];
      return {
        store: running.store.name,
        rounds: turns,
        warmUp: () => this.#turn(running, measure, Math.min(seconds, WARM_UP_SECONDS_MAX), "warm-up"),
        measure: async () =>
          turns.push(await this.#turn(running, measure, seconds, `round ${turns.length + 1}`)),
      };
    });
    await takeTurns(sides, rounds, (round) => {
      const values = sides.map((side) => `${side.store} ${shown(side.rounds.at(-1)?.value ?? Number.NaN)}`);
      this.#tell(`${measure.name}: round ${round} of ${rounds}: ${values.join(", ")}`);
    });
    return figuresOf(measure.name, sides);
  }

  /** Ends all stores and removes their folders, even if that fails for one of them. */
  async end(): Promise<void> {
    const ended = await Promise.allSettled(this.#servers.map((servers) => servers.end()));
    for (const one of ended) if (one.status === "rejected") throw one.reason;
  }

  /** A turn that fails is recorded, and the comparison goes on. Only a node that has ended stops it. */
  async #turn(running: Running, measure: Measure, seconds: number, when: string): Promise<Turn> {
    const waiting = this.#running.filter((other) => other !== running);
    const cpuSeconds = (): number => waiting.reduce((sum, { servers }) => sum + servers.cpuSeconds(), 0);
    const [cpuBefore, startMs] = [cpuSeconds(), performance.now()];
    const words = [...measure.words, "--no-load", "--seconds", String(seconds)];
    const { value, failure } = await this.#load(running, words).then(
      ({ run }) => ({ value: measure.of(run), failure: failureIn(run) }),
      (error) => ({ value: Number.NaN, failure: messageOf(error) }),
    );
    this.#signal.throwIfAborted();
    for (const { store, servers } of this.#running)
      if (servers.death !== undefined) throw new Error(`${store.name}: ${servers.death}`);
    if (failure !== null) this.failures.push(`${running.store.name}, ${measure.name}, ${when}: ${failure}`);
    const waitingCores = (cpuSeconds() - cpuBefore) / ((performance.now() - startMs) / 1_000);
    return { value, waitingCores, failure };
  }

  async #load({ access }: Running, words: readonly string[]): Promise<BenchResult> {
    const all = [...access.words, "--records", String(this.#sizes.records), ...words];
    const printed = await runLoadTool(packageRoot(), all, this.#signal, { ...process.env, ...access.env });
    return BenchResult.parse(JSON.parse(printed));
  }
}
