/** Sends one request at a time, each attempt through a node that is drawn anew, and repeats it until it has an answer. */
import type { Failure, Operation, OperationOptions, Outcome } from "../../../src/replication/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import type { Nemesis } from "./nemesis.js";
import { Session } from "./session.js";
import type { Shape } from "./shapes.js";

const TIMEOUT_MS = 1_000;
const BACKOFF_MS = 10;
/** A request that has no answer after so long fails the run. */
const PATIENCE_MS = 30_000;
/**
 * A session is behind while the only node with one of its writes is away, and a new layout may leave a quorum without enough
 * healthy replicas. In such runs, the faults end after so many attempts.
 */
const ATTEMPTS_UNDER_FAULTS = 4;

/** After these failures nothing was written (consistency.md, "Levels" and "Sessions"). */
const REFUSALS: readonly Failure["reason"][] = [
  "QUORUM_UNAVAILABLE",
  "NOT_READY",
  "SESSION_BEHIND",
  "DRAINING",
];
/** After these a write may have been applied. */
const DOUBTS: readonly Failure["reason"][] = ["QUORUM_TIMEOUT", "MAYBE_APPLIED"];

/** Without faults, an attempt that the network has held up arrives or is lost within this time. */
const HELD_UP_MS = 5_000;

type WriteTerms = Pick<OperationOptions, "requestId" | "isOrdered">;

export class Requests {
  readonly #cluster: SimulatedCluster;
  readonly #nemesis: Nemesis;
  readonly #random: SeededRandom;
  readonly #levels: Shape["levels"];
  readonly #session: Session | undefined;
  readonly #attemptsUnderFaults: number;
  #route: string[] = [];

  constructor(cluster: SimulatedCluster, nemesis: Nemesis, random: SeededRandom, shape: Shape) {
    this.#cluster = cluster;
    this.#nemesis = nemesis;
    this.#random = random;
    this.#levels = shape.levels;
    this.#attemptsUnderFaults =
      shape.hasSession || shape.hasMoves ? ATTEMPTS_UNDER_FAULTS : Number.POSITIVE_INFINITY;
    this.#session = shape.hasSession ? new Session(cluster.layout.clusterId) : undefined;
  }

  /** The nodes that were asked since this was last called, with the levels and their failures. */
  takeRoute(): readonly string[] {
    const route = this.#route;
    this.#route = [];
    return route;
  }

  /**
   * An attempt that got no answer may still be applied after a later one has failed its condition (consistency.md,
   * "Repeated requests"). So the client lets it arrive, and asks once more.
   */
  send(operation: Operation, terms: WriteTerms = { requestId: undefined }): Outcome {
    const { outcome, wasInDoubt } = this.#repeat(operation, terms, false);
    if (!wasInDoubt || outcome.kind !== "failed" || outcome.reason !== "CONDITION_FAILED") return outcome;
    this.#nemesis.recoverAll();
    this.#cluster.runFor(HELD_UP_MS);
    return this.#repeat(operation, terms, true).outcome;
  }

  /**
   * A write in doubt is repeated with its request id, so it is applied once. That needs an answer of every replica
   * (consistency.md, "Repeated requests"), so the faults end if the repetition stays in doubt.
   */
  #repeat(
    operation: Operation,
    terms: WriteTerms,
    isInDoubt: boolean,
  ): { outcome: Outcome; wasInDoubt: boolean } {
    const { time } = this.#cluster.world;
    const deadlineMs = time.nowMs + PATIENCE_MS;
    const level = this.#random.oneOf(this.#levels);
    const options = {
      ...terms,
      consistency: { level },
      timeoutMs: TIMEOUT_MS,
      isSloppy: false,
      session: undefined,
    };
    let isRetry = isInDoubt;
    for (let attempt = 1; ; attempt++) {
      const node = this.#nemesis.nextNode();
      const outcome = this.#attempt(node, operation, { ...options, isRetry });
      const isTransient = outcome.kind === "failed" && [...REFUSALS, ...DOUBTS].includes(outcome.reason);
      this.#route.push(`${node.member.nodeId} ${isTransient ? `(${outcome.reason})` : `at ${level}`}`);
      if (!isTransient) return { outcome, wasInDoubt: isRetry };
      if (time.nowMs > deadlineMs) throw unexpected(outcome);
      if (isRetry || attempt >= this.#attemptsUnderFaults) this.#nemesis.recoverAll();
      isRetry ||= terms.requestId !== undefined && DOUBTS.includes(outcome.reason);
      time.runFor(Math.min(BACKOFF_MS * 2 ** (attempt - 1), TIMEOUT_MS));
    }
  }

  #attempt({ api, member }: RunningNode, operation: Operation, options: OperationOptions): Outcome {
    const outcomes: Outcome[] = [];
    const done = (outcome: Outcome): void => {
      if (outcomes.push(outcome) > 1) throw new Error(`${member.nodeId} has answered twice`);
    };
    if (this.#session === undefined) api.execute(operation, options, done);
    else this.#session.execute(api, operation, options, done);
    this.#cluster.world.time.runUntil(() => outcomes.length > 0, PATIENCE_MS);
    const [outcome] = outcomes;
    if (outcome === undefined) throw new Error(`${member.nodeId} has not answered`);
    return outcome;
  }
}

export function unexpected(outcome: Outcome | undefined): Error {
  const what = outcome?.kind === "failed" ? `${outcome.reason}: ${outcome.message}` : outcome?.kind;
  return new Error(`the call has ended with ${what ?? "no outcome"}`);
}
