/** Runs the calls of one seed against a simulated cluster and against the model, and compares each result. */
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { isQuiet } from "../../../src/simulator/cluster/convergence.js";
import { SimulatedCluster } from "../../../src/simulator/index.js";
import { type Call, isWrite, type Read, TYPE_NAMES, type Write, writesOf } from "./calls.js";
import { Client } from "./client.js";
import { areSame, isInOrder } from "./comparison.js";
import { History } from "./history.js";
import { drawChange } from "./layout-changes.js";
import { type Clocks, Model } from "./model.js";
import { Nemesis } from "./nemesis.js";
import { Operator } from "./operator.js";
import { Requests } from "./requests.js";
import { PARTITIONS, type Shape, shapeOf } from "./shapes.js";
import { Watcher } from "./watcher.js";
import { Workload } from "./workload.js";

const ROUNDS = 30;
/** A node that crashes right after its first start may return in doubt (rule 13), and would then be one fault too many. */
const SETTLING_MS = 1_000;
const CLOCKS: Clocks = { skewMs: 50, maxDriftMs: 500 };
/** With the lower rate, a node that returns stays behind for longer. */
const CATCH_UP_BYTES_PER_SECOND = [200, 2 ** 26];
/** The same for runs that copy whole partitions. */
const MOVE_BYTES_PER_SECOND = [5_000, 2 ** 26];
/** With the lower size, a catch-up or a watch takes several pages for a few rows. */
const PAGE_BYTES = [256, 2 ** 20];
/** A call begins only if nothing that it concerns ends within this time, which is enough for most calls. */
const CALL_MS = 300;
/** Without faults, even the slowest catch-up ends within this time. So a change of the layout must end, and a watch must show all writes. */
const REST_MS = 120_000;
const WATCH_LOOK_MS = 250;

/** How many calls a run has made, how many of them the model could judge, and how many began while a partition moved. */
export interface Tally {
  calls: number;
  judged: number;
  amidMoves: number;
}

/** Throws an error with the seed and the last events if a result differs from the model. */
export function compareWithModel(seed: number): Tally {
  const run = new Run(seed);
  try {
    return run.toItsEnd();
  } catch (cause) {
    const problem = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`MODEL_SEEDS=${seed}: ${problem}\n${run.lastEvents()}`, { cause });
  }
}

class Run {
  readonly #random: SeededRandom;
  readonly #shape: Shape;
  readonly #cluster: SimulatedCluster;
  readonly #model = new Model(CLOCKS);
  readonly #workload: Workload;
  readonly #nemesis: Nemesis;
  readonly #operator: Operator;
  readonly #requests: Requests;
  readonly #client: Client;
  readonly #watchers: readonly Watcher[];
  /** True time when virtual time was zero. */
  readonly #epochMs: number;
  readonly #history: History;
  readonly #tally: Tally = { calls: 0, judged: 0, amidMoves: 0 };

  constructor(seed: number) {
    const random = new SeededRandom(seed).split("model");
    this.#random = random;
    const shape = shapeOf(seed);
    this.#shape = shape;
    const { nodesPerRegion, regions, replicas } = shape;
    const catchUpBytesPerSecond = random.oneOf(
      shape.hasMoves ? MOVE_BYTES_PER_SECOND : CATCH_UP_BYTES_PER_SECOND,
    );
    const settings = {
      maxClockDriftMs: CLOCKS.maxDriftMs,
      catchUpBytesPerSecond,
      catchUpPageBytes: random.oneOf(PAGE_BYTES),
    };
    const cluster = SimulatedCluster.ready({
      regions,
      nodesPerRegion,
      replicas,
      seed,
      partitions: PARTITIONS.length,
      settings,
    });
    cluster.runFor(SETTLING_MS);
    this.#cluster = cluster;
    this.#epochMs = random.oneOf(cluster.nodes).host.clock.wallMs() - cluster.world.time.nowMs;
    // Clocks count whole milliseconds, which takes up the rest of the skew.
    for (const { host } of cluster.nodes) host.clock.step(random.oneOf([-1, 0, 1]) * (CLOCKS.skewMs - 2));
    this.#history = new History(() => this.#nowMs);
    const note = (event: string): void => this.#history.note(event);
    this.#nemesis = new Nemesis(cluster, random.split("faults"), shape, note);
    this.#operator = new Operator(cluster, random.split("operator"), note);
    this.#workload = new Workload(random.split("calls"), (key) => this.#model.contextsOf(key));
    this.#requests = new Requests(cluster, this.#nemesis, random.split("levels"), shape);
    this.#client = new Client(this.#requests, shape);
    this.#watchers = TYPE_NAMES.map(
      (type) => new Watcher(cluster, random.split(type), type, () => this.#nemesis.nextNode()),
    );
    cluster.waitUntil("the watches begin", () => this.#watchers.every(({ hasBegun }) => hasBegun));
  }

  toItsEnd(): Tally {
    for (let round = 0; round < ROUNDS; round++) this.#round();
    this.#nemesis.recoverAll();
    this.#cluster.waitUntil("the change of the layout ends", () => this.#operator.isIdle, REST_MS);
    for (const watcher of this.#watchers) this.#awaitLastState(watcher);
    for (const key of this.#workload.keys) this.#call({ kind: "get", key, pageSize: 100 });
    return this.#tally;
  }

  lastEvents(): string {
    return `${JSON.stringify(this.#shape)}\n${this.#history.lastEvents()}`;
  }

  /**
   * A node misses some calls and returns, and the next calls mostly go through it. They concern the same key, because a node
   * is behind only for the moment that it takes to catch up.
   */
  #round(): void {
    const workload = this.#workload;
    if (this.#shape.hasMoves && this.#operator.isIdle) this.#changeLayout();
    workload.beginRound();
    this.#burst([0, 0, 1, 2]);
    this.#nemesis.strike(workload.key.name);
    this.#burst([1, 1, 2, 3]);
    this.#moveWatches();
    this.#pause();
    this.#nemesis.relent();
    this.#moveWatches();
    this.#burst([1, 1, 2, 3]);
    if (this.#random.chance(0.3)) this.#pause();
    for (const key of workload.keysOfRound) this.#call({ kind: "get", key, pageSize: 100 });
  }

  #moveWatches(): void {
    for (const watcher of this.#watchers) {
      const isConcerned = this.#workload.keysOfRound.some(({ type }) => type === watcher.type);
      if (isConcerned && this.#random.chance(0.4)) watcher.resume();
    }
  }

  /**
   * A watch may skip states of a key and show older ones again, but the last state always comes. Only the end of a sibling
   * need not show before the next write of its key (consistency.md, "Watches").
   */
  #awaitLastState(watcher: Watcher): void {
    const { type } = watcher;
    const deadlineMs = this.#nowMs + REST_MS;
    for (;;) {
      const nowMs = this.#nowMs;
      this.#model.expire(nowMs);
      const shown = watcher.lines().filter(({ end = nowMs }) => type !== "multi" || end >= nowMs);
      const expected = this.#model.contentOf(type);
      if (areSame(shown, expected)) return;
      if (nowMs > deadlineMs) {
        const [is, should] = [shown, expected].map((lines) => this.#history.describeLines(lines));
        throw new Error(`the watch of each ${type} shows ${is}, and should show ${should}`);
      }
      this.#cluster.runFor(WATCH_LOOK_MS);
    }
  }

  #changeLayout(): void {
    const change = drawChange(this.#random, this.#cluster.view.layout);
    // A write at a weak level may be on one node alone, and would be lost with it.
    if (change.dying !== undefined && this.#shape.hasSession) this.#letWritesSpread();
    this.#operator.begin(change);
    if (this.#random.chance(0.5)) this.#nemesis.thinOutDeltas();
  }

  #letWritesSpread(): void {
    const cluster = this.#cluster;
    this.#nemesis.recoverAll();
    // A node that ends in the middle of its digest would never answer.
    this.#operator.retireFormerMembers();
    cluster.runFor(SETTLING_MS);
    // A write that has changed no row shows in no digest, but the token of the session names it.
    const lacksNothing = (): boolean => cluster.nodes.every(({ api, isUp }) => !isUp || isQuiet(api));
    cluster.waitUntil(
      "all replicas hold the same",
      () => lacksNothing() && cluster.difference() === undefined,
      REST_MS,
    );
  }

  /** Some steps of a move last only for a moment. So a call follows at once on each new layout. */
  #pause(): void {
    const cluster = this.#cluster;
    const { time } = cluster.world;
    const endMs = time.nowMs + this.#workload.nextPauseMs();
    while (time.nowMs < endMs) {
      const { version } = cluster.view.layout;
      if (time.runUntil(() => cluster.view.layout.version > version, endMs - time.nowMs))
        this.#burst([1, 1, 2]);
      else return;
    }
  }

  #burst(lengths: readonly number[]): void {
    for (const call of this.#workload.nextBurst(lengths)) this.#call(call);
  }

  get #nowMs(): number {
    return this.#epochMs + this.#cluster.world.time.nowMs;
  }

  #call(drawn: Read | Write): void {
    const call = { ...drawn, number: ++this.#tally.calls };
    while (this.#model.mayEndDuring(call, { fromMs: this.#nowMs, toMs: this.#nowMs + CALL_MS }))
      this.#cluster.runFor(CLOCKS.skewMs);
    this.#model.expire(this.#nowMs);
    this.#history.noteCall(call);
    if (this.#cluster.view.layout.moves !== undefined) this.#tally.amidMoves++;
    if (isWrite(call)) this.#write(call);
    else this.#read(call);
  }

  #write(call: Call & Write): void {
    const fromMs = this.#nowMs;
    const result = this.#client.write(call);
    const span = { fromMs, toMs: this.#nowMs };
    this.#history.noteAnswer(result, this.#requests.takeRoute());
    const isJudged = !this.#model.mayEndDuring(call, span);
    const allowed = this.#model.resultsOf(call, span);
    if (isJudged && !allowed.includes(result)) throw new Error(`#${call.number} should be ${allowed[0]}`);
    if (result === "written") this.#model.write(call, span);
    if (isJudged) {
      this.#tally.judged++;
      return;
    }
    // The model cannot tell what the keys have now. After a delete, it can again.
    for (const { key } of writesOf(call)) {
      this.#model.forgetContexts(key);
      this.#call({ kind: "delete", key, contextOf: undefined });
    }
  }

  #read(call: Call & Read): void {
    const fromMs = this.#nowMs;
    const shown = this.#client.read(call);
    this.#history.noteAnswer(this.#history.describeLines(shown), this.#requests.takeRoute());
    if (this.#model.mayEndDuring(call, { fromMs, toMs: this.#nowMs })) return;
    this.#tally.judged++;
    const expected = this.#model.read(call);
    if (!areSame(shown, expected))
      throw new Error(`#${call.number} should show ${this.#history.describeLines(expected)}`);
    if (call.kind === "scan" && !isInOrder(shown, call.isReverse))
      throw new Error(`#${call.number} should show its keys in order`);
  }
}
