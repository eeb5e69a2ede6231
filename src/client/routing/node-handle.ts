/** One node as the client sees it: its connection, load, latency and health. */
import { connectivityState } from "@grpc/grpc-js";
import { type ChannelTerms, checkHealth, closeStub, type KvStub, openKvStub } from "../channels/channel.js";
import { withAddress } from "../channels/transport-messages.js";
import type { NodeCalls } from "../connection/node-calls.js";
import { NodeLevel } from "../connection/node-level.js";
import { PipelinedCalls } from "../connection/pipelined-calls.js";
import { StreamConnections } from "../connection/stream-connections.js";
import { unaryCalls } from "../connection/unary-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import { AnswerTimes, type TimedRequest } from "./answer-times.js";
import type { Candidate } from "./balancing.js";
import { CircuitBreaker, type TripCause } from "./circuit-breaker.js";
import { StallWatch } from "./stall-watch.js";

/** A node that is catching up gets one request in this time, whose reply tells whether it still is. */
const CATCHING_UP_TRIAL_MS = 1_000;
/** The weight of the newest answer in the moving average of a node's answer times. */
const LATENCY_WEIGHT = 0.2;

/** What a handle needs of whoever keeps the handles of a cluster. */
export interface HandleKeeper {
  /** Is told of each health check that fails. */
  stillAway(): void;
  /** The other nodes of its region. */
  neighboursOf(node: NodeHandle): readonly NodeHandle[];
}

const NO_KEEPER: HandleKeeper = { stillAway: () => undefined, neighboursOf: () => [] };

/**
 * One node as this client knows it: its connection, how busy and how fast it is, and whether to leave it alone for now.
 * It checks the node's health by itself for as long as the breaker is open.
 */
export class NodeHandle implements Candidate {
  readonly nodeId: string;
  readonly region: string;
  /** host:port */
  readonly address: string;
  /** True from an answer that may be of another server at this address, until the node serves a call. */
  mayHaveMoved = false;
  readonly #terms: ChannelTerms;
  readonly #keeper: HandleKeeper;
  readonly #breaker = new CircuitBreaker();
  readonly #stall = new StallWatch(this);
  readonly #times: AnswerTimes = new AnswerTimes(() =>
    this.#keeper.neighboursOf(this).map((node) => node.#times),
  );
  #stub: KvStub | undefined;
  #calls: NodeCalls | undefined;
  #pipelined: PipelinedCalls | undefined;
  #watches: StreamConnections | undefined;
  #level: NodeLevel | undefined;
  #probe: NodeJS.Timeout | undefined;
  #isClosed = false;
  #inFlight = 0;
  #latencyMs: number | undefined;
  #isCatchingUp = false;
  #trialAtMs = 0;

  constructor(
    nodeId: string,
    region: string,
    address: string,
    terms: ChannelTerms,
    keeper: HandleKeeper = NO_KEEPER,
  ) {
    this.nodeId = nodeId;
    this.region = region;
    this.address = address;
    this.#terms = terms;
    this.#keeper = keeper;
  }

  /** A failure of a call to this node, with a message that says what happened here. */
  explain(error: AtollError): AtollError {
    return withAddress(error, this.address, this.#terms.ownExpiry);
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Whether a request is under way on a connection that the node has answered. This opens no connection. */
  get isAtWork(): boolean {
    return (
      this.#inFlight > 0 && this.#stub?.getChannel().getConnectivityState(false) === connectivityState.READY
    );
  }

  get latencyMs(): number | undefined {
    return this.#latencyMs;
  }

  /** True while requests should go elsewhere. */
  get isAvoided(): boolean {
    return this.#breaker.isOpen;
  }

  /** True while other replicas of its region are preferred, because they answer much sooner. */
  get isSlow(): boolean {
    return this.#times.isSlow;
  }

  /** True while other replicas of its region are preferred, because it has stopped answering. */
  get isStalled(): boolean {
    return this.#stall.isStalled;
  }

  /** From its last reply. Other nodes of its region are preferred: they answer sooner and have all writes. */
  get isCatchingUp(): boolean {
    return this.#isCatchingUp;
  }

  set isCatchingUp(isCatchingUp: boolean) {
    if (isCatchingUp && !this.#isCatchingUp) this.#trialAtMs = performance.now() + CATCHING_UP_TRIAL_MS;
    this.#isCatchingUp = isCatchingUp;
  }

  /**
   * True if one request may go to a node that is catching up, to learn its present state. The next is allowed only
   * after a pause.
   */
  claimTrial(): boolean {
    const nowMs = performance.now();
    if (nowMs < this.#trialAtMs) return false;
    this.#trialAtMs = nowMs + CATCHING_UP_TRIAL_MS;
    return true;
  }

  /** What it can be asked. @throws AtollError UNAVAILABLE once closed: the node left the layout. */
  get calls(): NodeCalls {
    const stub = this.#openStub();
    this.#calls ??= this.#callsOver(stub);
    return this.#calls;
  }

  /** Its level of features. @throws AtollError as `calls` does */
  get level(): NodeLevel {
    this.#level ??= new NodeLevel(this.#openStub().getChannel(), this.calls);
    return this.#level;
  }

  /** Undefined if the node has not told its level of late. This opens no connection. */
  get knownLevel(): number | undefined {
    return this.#level?.known;
  }

  #callsOver(stub: KvStub): NodeCalls {
    const { pipelineTo } = this.#terms;
    this.#watches = new StreamConnections(stub, () => this.#newStub());
    if (pipelineTo === undefined) return unaryCalls(stub, this.#watches);
    this.#pipelined = new PipelinedCalls(stub, pipelineTo, this.#watches, this.#terms.authorization);
    return this.#pipelined;
  }

  /** The connection, opened at first use. */
  #openStub(): KvStub {
    if (this.#isClosed) {
      const message = `No connection established: node ${this.nodeId} at ${this.address} is no longer in use`;
      throw new AtollError({ code: "UNAVAILABLE", reason: undefined, message });
    }
    this.#stub ??= this.#newStub();
    return this.#stub;
  }

  #newStub(): KvStub {
    return openKvStub(this.address, this.#terms.security, this.#terms.authorization);
  }

  /** A request was sent to the node. Paired with one `ended`. */
  began(): void {
    this.#inFlight += 1;
    if (!this.#isClosed) this.#stall.asked();
  }

  /** The request that `began` was answered, failed or given up. */
  ended(): void {
    this.#inFlight -= 1;
  }

  /** The node refused a request for a reason that is not its fault. How soon says nothing of how fast it serves. */
  refused(): void {
    this.#stall.answered();
    this.#breaker.answered(performance.now());
  }

  /**
   * The node served a request. Both times are of `performance.now()`.
   * @param request undefined if the time that it took cannot be compared with that at other nodes
   */
  answered(startedAtMs: number, nowMs: number, request?: TimedRequest): void {
    if (request !== undefined) this.#times.add(request, startedAtMs, nowMs);
    const tookMs = nowMs - startedAtMs;
    this.#latencyMs =
      this.#latencyMs === undefined ? tookMs : this.#latencyMs + LATENCY_WEIGHT * (tookMs - this.#latencyMs);
    this.#stall.answered();
    this.#breaker.answered(nowMs);
  }

  /** A request that began at `startedAtMs` (of `performance.now()`) failed, or has no answer yet. */
  failed(cause: TripCause, startedAtMs: number): void {
    const waitMs = this.#breaker.trip(cause, startedAtMs);
    if (waitMs !== undefined) this.#probeIn(waitMs);
  }

  /** Ends the probes and the connection; requests in flight may end. Idempotent. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#probe);
    this.#stall.stop();
    this.#pipelined?.close();
    this.#watches?.close();
    if (this.#stub !== undefined) closeStub(this.#stub);
    this.#stub = undefined;
  }

  #probeIn(waitMs: number): void {
    if (this.#isClosed) return;
    clearTimeout(this.#probe);
    this.#probe = setTimeout(() => void this.#runProbe(), waitMs);
    this.#probe.unref();
  }

  async #runProbe(): Promise<void> {
    if (!this.#breaker.isOpen) return;
    const isHealthy = await checkHealth(this.#openStub());
    if (this.#isClosed || !this.#breaker.isOpen) return;
    const waitMs = this.#breaker.probed(isHealthy, performance.now());
    if (waitMs === undefined) return;
    this.#probeIn(waitMs);
    this.#keeper.stillAway();
  }
}
