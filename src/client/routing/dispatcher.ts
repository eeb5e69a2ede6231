/**
 * Routes every call of a client: finds the replicas of the key, runs the call with failover, and records outages and
 * newer layouts that the replies reveal.
 */
import { young } from "../../runtime/index.js";
import { type kv, presentTrace } from "../../wire/index.js";
import type { CallTerms } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import { clientClosed } from "../errors/failure-messages.js";
import { type Consistency, wireConsistency } from "../options/consistency.js";
import { checkTimeoutMs, type UpdateOptions } from "../options/settings.js";
import { checkIdempotencyKey } from "../values/request-id.js";
import type { SessionState } from "../values/session-state.js";
import type { BalancingPolicy } from "./balancing.js";
import { type CallFailures, candidates, NONE_PASSED, usualCandidate } from "./candidates.js";
import type { ClusterView } from "./cluster-view.js";
import {
  type Dispatch,
  type DispatchEvents,
  DispatchedCall,
  FAILOVER_LIMITS,
  type ReplyWithHeader,
} from "./dispatched-call.js";
import { type Caller, FailoverCall } from "./failover-call.js";
import { FirstAttempt } from "./first-attempt.js";
import { needing, standIns } from "./needed-feature.js";
import type { NodeHandle } from "./node-handle.js";
import { nodeOutageKey, outageKey, QuorumOutages } from "./quorum-outages.js";
import type { RetryBudgets } from "./retry-budget.js";
import type { Route } from "./routing-table.js";
import { sharedTimeouts } from "./shared-timeouts.js";

/** Calls of one client that may be under way; beyond it a call is refused, so that a flood cannot eat the memory. */
const CALLS_MAX = 32_768;

interface CallDefaults {
  readonly consistency: Consistency | undefined;
  readonly timeoutMs: number;
  /** No call leaves the client's region. */
  readonly regionOnly: boolean;
}

/** Who has answered. */
export type Place = Pick<NodeHandle, "nodeId" | "region">;

/** A node that has refused a call. It lacks a quorum, unless `isNodeOnly` says that the refusal concerns only this node. */
export type Refuser = Place & { readonly isNodeOnly?: boolean };

interface OpenStream {
  fail(error: AtollError): void;
}

/** Sends each request to the right nodes, and learns from what comes of it. */
export class Dispatcher {
  readonly #view: ClusterView;
  readonly #policy: BalancingPolicy;
  readonly #budgets: RetryBudgets;
  readonly #defaults: CallDefaults;
  readonly #outages = new QuorumOutages();
  readonly #streams = new Set<OpenStream>();
  readonly #closing = new AbortController();
  readonly #events: DispatchEvents = {
    timeouts: sharedTimeouts(),
    usualNode: (partition) => this.#usualNode(partition),
    candidates: (partition, terms, passed) => this.#candidates(partition, terms, passed),
    answered: (node, header, { hasItems, partition, terms }) => {
      if (hasItems !== true) this.#served(node, partition, terms);
      this.#view.noticed(header, node);
    },
    lacking: (node, partition, terms) => this.#lacking(node, partition, terms),
    mayHaveQuorumElsewhere: (node, partition, terms) => this.mayHaveQuorumElsewhere(node, partition, terms),
    mayHaveMoved: (node) => this.#view.search(node),
    roundFailed: () => this.#view.refresh(),
    ended: () => this.#callEnded(),
  };
  /** Requests under way, and operations of several requests. */
  #calls = 0;
  #closed: Promise<void> | undefined;
  #whenIdle: (() => void) | undefined;

  constructor(view: ClusterView, policy: BalancingPolicy, budgets: RetryBudgets, defaults: CallDefaults) {
    this.#view = view;
    this.#policy = policy;
    this.#budgets = budgets;
    this.#defaults = defaults;
  }

  get clusterId(): string {
    return this.#view.clusterId;
  }

  /** Fires when `close` ends the streams. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** @throws AtollError INVALID_ARGUMENT that names the option. */
  terms(options: UpdateOptions, session: SessionState | undefined): CallTerms {
    const consistency = options.consistency ?? this.#defaults.consistency;
    const timeoutMs = checkTimeoutMs(options.timeoutMs ?? this.#defaults.timeoutMs);
    return young<CallTerms>({
      clusterId: this.#view.clusterId,
      consistency: wireConsistency(consistency),
      level: options.sloppy === true ? `${consistency ?? ""} sloppy` : (consistency ?? ""),
      isSloppy: options.sloppy ?? false,
      order: options.order,
      // A node that knows no order goes by the stamps, as `false` asks.
      needs: options.order === true ? "order" : undefined,
      request: checkIdempotencyKey(options),
      deadlineMs: performance.now() + timeoutMs,
      signal: options.signal,
      session: session?.begin(),
      traced: presentTrace(),
    });
  }

  partitionOf(bucket: string, key: Uint8Array): number {
    return this.#view.partitionOf(bucket, key);
  }

  /** All replicas of the partition, of every region. */
  replicasOf(partition: number): readonly NodeHandle[] {
    const { away, home } = this.#view.routeTo(partition);
    return [home, ...away].flatMap(({ replicas }) => replicas);
  }

  /** The node that a request for this partition would be sent to first. */
  firstNode(partition: number, terms: CallTerms): NodeHandle | undefined {
    return this.#usualNode(partition) ?? this.#candidates(partition, terms, NONE_PASSED).next().value;
  }

  /**
   * The best node to ask after these have refused, or undefined if none is left. A region is skipped once two of its nodes have lacked a quorum.
   * The caller keeps this list, because `QuorumOutages` may forget a refusal during a round of a batch, or before a node ends a watch.
   */
  nodeAfter(refusers: readonly Refuser[], partition: number, terms: CallTerms): NodeHandle | undefined {
    const regions = refusers.filter(({ isNodeOnly }) => isNodeOnly !== true).map(({ region }) => region);
    const refused = regions.filter((region, at) => regions.indexOf(region) < at);
    return this.otherNode(refusers, partition, terms, refused);
  }

  /** The best node that is none of these, has not failed lately, and is of none of the refused regions. */
  otherNode(
    places: readonly Place[],
    partition: number,
    terms: CallTerms,
    refused: readonly string[] = [],
  ): NodeHandle | undefined {
    const nodes = this.#candidates(partition, terms, { ...NONE_PASSED, refused });
    for (;;) {
      const node = nodes.next().value;
      if (node === undefined) return undefined;
      if (!node.isAvoided && !places.some(({ nodeId }) => nodeId === node.nodeId)) return node;
    }
  }

  dispatch<Reply extends ReplyWithHeader>(dispatch: Dispatch<Reply>): Promise<Reply> {
    return new Promise<Reply>((resolve, reject) => this.begin<Reply>(dispatch, young({ resolve, reject })));
  }

  /** Like `dispatch`, for a caller that has a promise already. */
  begin<Reply extends ReplyWithHeader>(call: Dispatch<Reply>, caller: Caller<Reply>): void {
    const { needs } = call.terms;
    const dispatch = needs === undefined ? call : needing(needs, call);
    if (!this.#serves(dispatch.terms)) return caller.reject(unsent(dispatch, clientClosed()));
    if (this.#calls + this.#streams.size >= CALLS_MAX) return caller.reject(unsent(dispatch, tooManyCalls()));
    this.#calls += 1;
    const nowMs = performance.now();
    this.#outages.forgetIfOver(nowMs);
    const budget = this.#budgets.of(dispatch.terms.level, nowMs);
    const node = FirstAttempt.suits(dispatch, nowMs)
      ? (dispatch.first ?? this.#usualNode(dispatch.partition))
      : undefined;
    if (node === undefined) FailoverCall.begin(new DispatchedCall(dispatch, budget, this.#events), caller);
    else new FirstAttempt(dispatch, caller, budget, this.#events, node, nowMs).send();
  }

  /**
   * Runs an operation that sends several requests, with the terms that they need. `close` waits for all of it.
   */
  async operation<Result>(terms: CallTerms, work: (terms: CallTerms) => Promise<Result>): Promise<Result> {
    // Each request is refused then.
    if (!this.#serves(terms)) return work(terms);
    this.#calls += 1;
    try {
      return await work({ ...terms, isPart: true });
    } finally {
      this.#callEnded();
    }
  }

  /** Takes note of a success that came inside an answer, of one item of a batch. */
  servedBy(header: kv.ReplyHeader__Output | null, partition: number, terms: CallTerms): void {
    if (header !== null) this.#served(header, partition, terms);
  }

  /** Takes note of a later reply of a stream, which may tell of a newer layout. */
  streamAnswered(header: kv.ReplyHeader__Output | null): void {
    if (header === null) return;
    const node = this.#view.nodeOf(header.nodeId);
    if (node !== undefined) this.#view.noticedLayout(header, node);
  }

  /** Takes note of a refusal that came inside an answer, of one item of a batch or one page of a stream. */
  refusedBy(
    header: kv.ReplyHeader__Output | null,
    partition: number,
    terms: CallTerms,
    scope: "node" | "region" | "elsewhere",
  ): void {
    if (header === null || scope === "elsewhere") return;
    if (scope === "region") this.#lacking(header, partition, terms);
    else this.#view.nodeOf(header.nodeId)?.failed("failure", performance.now());
  }

  /** How long a node of a stream may be silent before another is asked instead. */
  patienceMs({ deadlineMs }: CallTerms): number {
    return FAILOVER_LIMITS.patienceMs(deadlineMs - performance.now());
  }

  /** The node that answered with this header before has been silent for too long. */
  streamTimedOut(header: kv.ReplyHeader__Output | null): void {
    this.#view.nodeOf(header?.nodeId ?? "")?.failed("silence", performance.now());
  }

  /**
   * Takes note of the failure of a stream that had begun well. To go on behind its last page repeats no work, so it costs no retry.
   * @throws the error itself where no other node can do better
   */
  streamFailed(
    header: kv.ReplyHeader__Output | null,
    partition: number,
    terms: CallTerms,
    error: AtollError,
  ): void {
    const { scope } = attemptFailure(error);
    if (scope === "answer") {
      const node = this.#view.nodeOf(header?.nodeId ?? "");
      throw node?.explain(error) ?? error;
    }
    this.refusedBy(header, partition, terms, scope);
  }

  /** A stream that `close` has to end. Paired with one `streamEnded`. */
  streamBegan(stream: OpenStream): void {
    if (this.#closed !== undefined) stream.fail(clientClosed());
    this.#streams.add(stream);
  }

  streamEnded(stream: OpenStream): void {
    this.#streams.delete(stream);
  }

  /** True, at the price of one retry, when the budget allows one. */
  mayRetry({ level }: Pick<CallTerms, "level">): boolean {
    const nowMs = performance.now();
    return this.#budgets.of(level, nowMs).withdraw(nowMs);
  }

  /** Gives back the price of retries whose items were refused by one node and served by another. */
  refund({ level }: Pick<CallTerms, "level">, retries: number): void {
    this.#budgets.of(level, performance.now()).refund(retries);
  }

  #serves({ isPart }: CallTerms): boolean {
    return this.#closed === undefined || isPart === true;
  }

  #callEnded(): void {
    this.#calls -= 1;
    if (this.#calls === 0) this.#whenIdle?.();
  }

  /** Refuses new calls, waits for those under way, ends the streams, and closes the connections. Idempotent. */
  close(): Promise<void> {
    this.#closed ??= this.#drain();
    return this.#closed;
  }

  async #drain(): Promise<void> {
    this.#closing.abort();
    for (const stream of this.#streams) stream.fail(clientClosed());
    if (this.#calls > 0) {
      await new Promise<void>((resolve) => {
        this.#whenIdle = resolve;
      });
    }
    await this.#view.close();
  }

  /**
   * The node lacks replicas for this partition: the next requests of the kind go past it for a while. One that has lost its peers says so,
   * too, while the others of its region are well. So the region is passed only if another replica has said so, too, or none is left.
   *
   * @returns whether the region is passed
   */
  #lacking({ nodeId, region }: Place, partition: number, { level }: CallTerms): boolean {
    const nowMs = performance.now();
    this.#outages.failed(nodeOutageKey(nodeId, partition, level), nowMs);
    const { away, home } = this.#view.routeTo(partition);
    const nodes = [home, ...away].find((each) => each.region === region);
    // Nodes without a replica would only forward to one of these.
    const others = (nodes?.replicas ?? []).filter((node) => node.nodeId !== nodeId);
    const hasSaidSo = (node: NodeHandle): boolean =>
      this.#outages.isRecent(nodeOutageKey(node.nodeId, partition, level), nowMs);
    const isRegion = others.every(({ isAvoided }) => isAvoided) || others.some(hasSaidSo);
    if (isRegion) this.#outages.failed(outageKey(region, partition, level), nowMs);
    return isRegion;
  }

  /** Whether another region may serve the request: one of its replicas is well, and it has not refused lately. */
  mayHaveQuorumElsewhere(lacking: Place, partition: number, { level }: CallTerms): boolean {
    if (this.#defaults.regionOnly) return false;
    const { away, home } = this.#view.routeTo(partition);
    return [home, ...away].some(
      ({ region, replicas }) =>
        region !== lacking.region &&
        replicas.some(({ isAvoided }) => !isAvoided) &&
        !this.#outages.isRecent(outageKey(region, partition, level), performance.now()),
    );
  }

  /** The node, and its region, have the replicas again, if they lacked them. */
  #served({ nodeId, region }: Place, partition: number, { level }: CallTerms): void {
    if (this.#outages.isEmpty) return;
    this.#outages.answered(outageKey(region, partition, level));
    this.#outages.answered(nodeOutageKey(nodeId, partition, level));
  }

  #usualNode(partition: number): NodeHandle | undefined {
    return this.#outages.isEmpty ? usualCandidate(this.#view.routeTo(partition), this.#policy) : undefined;
  }

  #candidates(
    partition: number,
    { level, needs }: CallTerms,
    passed: CallFailures,
  ): Iterator<NodeHandle, undefined> {
    const route = this.#view.routeTo(partition);
    const isOut = (place: string): boolean => this.#outages.isOut(place, performance.now());
    const all = candidates(this.#defaults.regionOnly ? { home: route.home, away: NO_REGIONS } : route, {
      policy: this.#policy,
      passed,
      isOut: (region) => isOut(outageKey(region, partition, level)),
      isLacking: ({ nodeId }) => isOut(nodeOutageKey(nodeId, partition, level)),
    });
    return needs === undefined ? all : standIns(needs, route.home.replicas, all);
  }
}

const NO_REGIONS: Route["away"] = [];

/** Of a write that is repeated, an earlier attempt may have arrived. */
function unsent(
  { isWrite, terms }: Pick<Dispatch<never>, "isWrite" | "terms">,
  error: AtollError,
): AtollError {
  return isWrite && terms.request?.isFirst === false ? error.asMaybeApplied() : error;
}

function tooManyCalls(): AtollError {
  return new AtollError({
    code: "RESOURCE_EXHAUSTED",
    reason: undefined,
    message: `${CALLS_MAX} calls are under way: await some of them before making more`,
  });
}
