/**
 * One call, sent to simulated nodes by the rules of the SDK (`FailoverCall`). A node that refuses makes way for the next one. If a node is silent,
 * the next one is asked as well, with a retry. The first answer wins.
 */
import type { Failure, Operation, OperationOptions, Outcome } from "../../src/replication/index.js";
import type { RunningNode, SimulatedCluster } from "../../src/simulator/index.js";

const ROUNDS_MAX = 3;
const BACKOFF_MS = 100;
const PATIENCE_MS_MIN = 250;
/** No attempt begins in this last part of the time. */
const PART_LEAST = 1 / 16;

interface Call {
  readonly operation: Operation;
  readonly options: Partial<OperationOptions> & Pick<OperationOptions, "timeoutMs">;
  /** How long the first node may be silent. The others get a third of the time that is left. */
  readonly patienceMs: number;
  /** Picks a node that is not among these. */
  pickExcept(nodes: ReadonlySet<RunningNode>): RunningNode | undefined;
  /** Whether the node has done nothing, and another one is to be asked. */
  isSentAway(node: RunningNode, failure: Failure): boolean;
  done(outcome: Outcome): void;
}

export class Failover {
  /** What became of each attempt, for the report of a failure. */
  readonly history: string[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #call: Call;
  readonly #deadlineMs: number;
  /** The nodes that have not answered yet. */
  readonly #out = new Set<RunningNode>();
  /** The nodes that were asked in this round. */
  #asked = new Set<RunningNode>();
  #rounds = 1;
  #failure: Failure | undefined;
  #isOver = false;

  constructor(cluster: SimulatedCluster, call: Call) {
    this.#cluster = cluster;
    this.#call = call;
    this.#deadlineMs = cluster.world.time.nowMs + call.options.timeoutMs;
  }

  begin(): void {
    this.#askNext(this.#call.patienceMs);
  }

  #askNext(patienceMs?: number): void {
    if (this.#isOver) return;
    const { time } = this.#cluster.world;
    const { operation, options } = this.#call;
    const timeoutMs = this.#deadlineMs - time.nowMs;
    if (this.#failure?.reason === "MAYBE_APPLIED" || timeoutMs <= options.timeoutMs * PART_LEAST)
      return this.#giveUp();
    const node = this.#call.pickExcept(this.#asked);
    if (node === undefined) return this.#nextRound();
    const isRetry = this.#out.size > 0;
    this.#asked.add(node);
    this.#out.add(node);
    this.#note(node, isRetry ? "gets a retry" : "is asked");
    const silence = time.schedule(patienceMs ?? Math.max(PATIENCE_MS_MIN, timeoutMs / 3), () =>
      this.#askNext(),
    );
    this.#cluster.submit(node, operation, { ...options, timeoutMs, isRetry }, (outcome) => {
      silence.cancel();
      this.#out.delete(node);
      if (!this.#isOver) this.#answered(node, outcome);
    });
  }

  #answered(node: RunningNode, outcome: Outcome): void {
    if (outcome.kind !== "failed") return this.#end(outcome);
    this.#note(node, `answers ${outcome.reason}, ${outcome.message}`);
    // That a node drains says least of why a call has failed.
    if (outcome.reason === "DRAINING") this.#failure ??= outcome;
    else if (this.#failure?.reason !== "MAYBE_APPLIED") this.#failure = outcome;
    if (outcome.reason === "MAYBE_APPLIED" || this.#call.isSentAway(node, outcome)) this.#askNext();
    else this.#end(outcome);
  }

  #nextRound(): void {
    if (this.#rounds === ROUNDS_MAX) return this.#giveUp();
    this.#asked = new Set(this.#out);
    this.#cluster.world.time.schedule(BACKOFF_MS * this.#rounds++, () => this.#askNext());
  }

  /** An attempt that is out may still succeed. */
  #giveUp(): void {
    if (this.#out.size === 0 && this.#failure !== undefined) this.#end(this.#failure);
  }

  #end(outcome: Outcome): void {
    this.#isOver = true;
    this.#call.done(outcome);
  }

  #note({ member }: RunningNode, event: string): void {
    this.history.push(`${Math.round(this.#cluster.world.time.nowMs)} ms: ${member.nodeId} ${event}`);
  }
}
