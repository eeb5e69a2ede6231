/**
 * The failover loop of one request: attempts, hedging, rounds with backoff, and the choice of the error to report.
 */
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import { inTrace, type TraceContext } from "../../wire/index.js";
import { notResponding } from "../channels/transport-failure.js";
import { isWrongAddress } from "../channels/transport-messages.js";
import {
  type AttemptCall,
  type AttemptCallback,
  type AttemptOptions,
  type NodeCalls,
  PART_LEAST,
} from "../connection/node-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import {
  attemptFailure,
  concernsOneNode,
  mayBeKnownElsewhere,
  mayBeOfStranger,
  refutesEarlierCalls,
} from "../errors/attempt-failure.js";
import {
  budgetSpent,
  deadlineExceeded,
  isLackOfFeature,
  isOutOfTime,
  moreInformative,
  noCandidates,
  outOfTime,
  withState,
} from "../errors/failure-messages.js";
import { onAbort } from "../options/on-abort.js";
import type { TimedRequest } from "./answer-times.js";
import type { CallFailures } from "./candidates.js";
import type { TripCause } from "./circuit-breaker.js";
import type { NodeHandle } from "./node-handle.js";
import type { RetryBudget } from "./retry-budget.js";
import { sharedTimeouts } from "./shared-timeouts.js";

/** Makes one attempt: asks the node, with a request that says whether it is a retry. */
export type Send<Reply> = (
  node: NodeCalls,
  isRetry: boolean,
  options: AttemptOptions & Pick<Attempt, "node">,
  done: AttemptCallback<Reply>,
) => AttemptCall;

export interface FailoverRequest<Reply> {
  readonly send: Send<Reply>;
  /** The node with which a round begins, if that is known without listing the candidates. */
  first?(isFirstRound: boolean): NodeHandle | undefined;
  /** The nodes to try in one round, best first. Regions may be added to `passed` while they are taken. */
  candidates(passed: CallFailures): Iterator<NodeHandle, undefined>;
  readonly isWrite: boolean;
  /** It asks for a stream that lasts: a node that has no room for one more makes way for the next. */
  readonly isLasting?: boolean;
  /** Another call may have sent it before. */
  readonly isRepeated?: boolean;
  /** Of `performance.now()`. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly traced?: TraceContext | undefined;
  readonly budget: RetryBudget;
  readonly limits: FailoverLimits;
  /** See `NodeHandle.answered`. */
  readonly timed?: TimedRequest;
  /** Those of the client, for one of many calls. */
  readonly timeouts?: SharedTimer;
  /** A node answered. @throws AtollError when the answer is of no use: it fails the call */
  onAnswer?(node: NodeHandle, reply: Reply): void;
  /**
   * The node lacks replicas for this request.
   * @returns whether its region does, too: then its other nodes are not asked
   */
  onLacking?(node: NodeHandle): boolean;
  /** Whether a region other than that of this node may serve the request. */
  mayHaveQuorumElsewhere?(node: NodeHandle): boolean;
  /** A node is silent, and is avoided from now on. Another attempt need not follow. */
  onSilent?(): void;
  /** What has refused the call at the address of this node may be another server. */
  onMayHaveMoved?(node: NodeHandle): void;
  /** No candidate has answered: what the client believes of the cluster may be out of date. */
  onRoundFailed?(): void;
  /** Once, whatever came of it. */
  onEnd?(): void;
}

export interface FailoverLimits {
  readonly roundsMax: number;
  readonly attemptsMax: number;
  /** How long to wait for an attempt before the next candidate is asked as well. */
  readonly patienceMs: (remainingMs: number) => number;
}

const BACKOFF_MS_MIN = 50;
const BACKOFF_MS_MAX = 1_000;
const PATIENCE_MS_MIN = 50;

/** Who waits for a call. */
export interface Caller<Reply> {
  /** @throws AtollError if the reply is of no use. Then `reject` is called */
  resolve(reply: Reply): void;
  reject(error: AtollError): void;
}

/** A request to one node. */
export interface Attempt extends AttemptOptions {
  readonly node: NodeHandle;
  readonly startedAtMs: number;
  /** The server looks for earlier attempts before it applies this one. */
  readonly isRetry: boolean;
  readonly call: AttemptCall | undefined;
}

/** It is of a class, because a literal may be made in the old generation, and would keep its call. See `runtime/in-flight.ts`. */
class OwnAttempt implements Attempt {
  readonly node: NodeHandle;
  readonly startedAtMs: number;
  readonly isRetry: boolean;
  readonly deadlineMs: number;
  readonly traced: TraceContext | undefined;
  call: AttemptCall | undefined;

  constructor(
    node: NodeHandle,
    startedAtMs: number,
    isRetry: boolean,
    { deadlineMs, traced }: AttemptOptions,
  ) {
    this.node = node;
    this.startedAtMs = startedAtMs;
    this.isRetry = isRetry;
    this.deadlineMs = deadlineMs;
    this.traced = traced;
  }
}

/**
 * One request, tried on one node after another until one answers it.
 *
 * An attempt that fails makes way for the next candidate. An attempt that stays silent for a third of the time left
 * (a paused process, a dead link) gets company: the next candidate is asked too, and the first answer wins. The
 * silent one is not given up, because what is slow may be the quorum and not the node. When no candidate is left and some
 * have failed, the next round begins after a jittered pause, with those that are not still out. It does not begin if
 * waiting mends nothing: all of them have become nodes of another cluster, lack a feature that the call needs, or are no nodes at all.
 *
 * All attempts carry one request id, in `send`. They say `isRetry` while an earlier one may have arrived, and the
 * server then applies the write at most once or answers MAYBE_APPLIED, which ends the call unless an attempt is still
 * out that may know better. One that was silent, and then says that it did nothing, leaves no doubt.
 *
 * A node that is full, or holds a damaged row, ends the call only if no other attempt is out, and the call asks for no stream
 * that lasts. One that is cut off and refuses the credentials or a right makes way for the next, but is no reason for another round.
 */
export class FailoverCall<Reply> implements CallFailures, Waiting {
  refused = NOTHING;
  silent = NOTHING;
  failed = NOTHING;
  wakeAtMs = 0;
  timerLink: Waiting["timerLink"];
  readonly #timeouts: SharedTimer;
  readonly #request: FailoverRequest<Reply>;
  readonly #caller: Caller<Reply>;
  /** The attempts that have no answer yet. They are few. */
  #out: readonly Attempt[] = NOBODY;
  /** Regions in which one node was silent. A second one says that the region is, and not the node. */
  #silentOnce: Set<string> | undefined;
  #unheed: (() => void) | undefined;
  /** The node with which this round begins, and whether it was taken. */
  #first: NodeHandle | undefined;
  #isFirstTaken = false;
  /** The others. They are listed once the first one does not do. */
  #candidates: Iterator<NodeHandle, undefined> | undefined;
  /** Until when its node may be silent. Undefined while the call waits for its next round. */
  #awaited: Attempt | undefined;
  #attempts = 0;
  #rounds = 0;
  /** The retries that the budget has paid for after a node had refused the call without doing anything. */
  #refusals = 0;
  /** An attempt that has ended may have been applied, or another call. Attempts still in flight may be applied, too. */
  #mayHaveArrived: boolean;
  /** So may an attempt of this call that has ended. */
  #mayOwnHaveArrived = false;
  /** Another attempt starts only if at least this time is left; undefined until the first attempt fails. */
  #leastMs: number | undefined;
  /** What to report when no attempt does better. */
  #failure: AtollError | undefined;
  /** A node of this round was of another cluster, or lacked a feature. That is reported only if no other node failed. */
  #stray: AtollError | undefined;
  #hasOwnFailed = false;
  /** A node of this round has failed in a way that may pass soon. */
  #mayPass = false;
  #isSettled = false;

  private constructor(request: FailoverRequest<Reply>, caller: Caller<Reply>) {
    this.#request = request;
    this.#timeouts = request.timeouts ?? sharedTimeouts();
    this.#mayHaveArrived = request.isRepeated ?? false;
    this.#caller = caller;
  }

  /** @throws AtollError the best account of why no node answered, or the answer that refused the request. */
  static run<Reply>(request: FailoverRequest<Reply>): Promise<Reply> {
    return new Promise((resolve, reject) => FailoverCall.begin(request, { resolve, reject }));
  }

  static begin<Reply>(request: FailoverRequest<Reply>, caller: Caller<Reply>): void {
    const call = new FailoverCall(request, caller);
    if (!call.#heeds(request.signal)) return;
    request.budget.deposit();
    call.#nextRound();
  }

  /** Continues a call whose first attempt is out. Call `ended` with its outcome, and `wake` if its node is silent. */
  static takeOver<Reply>(
    request: FailoverRequest<Reply>,
    caller: Caller<Reply>,
    first: Attempt,
  ): FailoverCall<Reply> {
    const call = new FailoverCall(request, caller);
    call.#rounds = 1;
    call.#attempts = 1;
    call.#first = first.node;
    call.#isFirstTaken = true;
    call.#out = [first];
    call.#awaited = first;
    return call;
  }

  /** False when it is aborted already. */
  #heeds(signal: AbortSignal | undefined): boolean {
    if (signal === undefined) return true;
    const abort = (): void => this.#fail(AtollError.cancelled(signal.reason));
    if (signal.aborted) abort();
    else this.#unheed = onAbort(signal, abort);
    return !signal.aborted;
  }

  #nextRound(): void {
    this.#rounds += 1;
    this.#stray = undefined;
    this.#hasOwnFailed = false;
    this.#mayPass = false;
    this.refused = NOTHING;
    this.#first = this.#request.first?.(this.#rounds === 1);
    this.#isFirstTaken = false;
    this.#candidates = undefined;
    this.#launch();
  }

  /** Asks the next candidate, beside whatever is still out. */
  #launch(): void {
    this.#timeouts.delete(this);
    const nowMs = performance.now();
    const remainingMs = this.#request.deadlineMs - nowMs;
    if (remainingMs <= (this.#leastMs ?? 0)) return this.#tooLate(remainingMs);
    const { limits } = this.#request;
    const node = this.#attempts < limits.attemptsMax ? this.#nextIdle() : undefined;
    if (node === undefined) return this.#roundOver(remainingMs);
    this.#attempts += 1;
    const isRetry = this.#mayHaveArrived || this.#out.length > 0;
    const attempt = new OwnAttempt(node, nowMs, isRetry, this.#request);
    this.#out = [...this.#out, attempt];
    node.began();
    const patienceMs = limits.patienceMs(remainingMs);
    if (patienceMs < remainingMs) this.#wakeAt(nowMs + patienceMs, attempt);
    try {
      attempt.call = this.#request.send(node.calls, isRetry, attempt, (error, reply) => {
        this.ended(attempt, error, reply);
      });
    } catch (thrown) {
      this.ended(attempt, AtollError.from(thrown), undefined);
    }
  }

  #wakeAt(atMs: number, awaited: Attempt | undefined): void {
    this.wakeAtMs = atMs;
    this.#awaited = awaited;
    this.#timeouts.add(this);
  }

  wake(): void {
    if (this.#isSettled) return;
    inTrace(this.#request.traced, () => {
      if (this.#awaited !== undefined) this.#silent(this.#awaited);
      // Only an attempt that is out can tell more.
      else if (this.#failure?.reason !== "MAYBE_APPLIED") this.#nextRound();
    });
  }

  /** The next candidate that has no attempt of this request. */
  #nextIdle(): NodeHandle | undefined {
    for (;;) {
      const node = this.#nextCandidate();
      if (node === undefined || !this.#isAsking(node)) return node;
    }
  }

  #nextCandidate(): NodeHandle | undefined {
    if (this.#first !== undefined && !this.#isFirstTaken) {
      this.#isFirstTaken = true;
      return this.#first;
    }
    this.#candidates ??= this.#request.candidates(this);
    const node = this.#candidates.next().value;
    return node === this.#first ? this.#candidates.next().value : node;
  }

  #isAsking(node: NodeHandle): boolean {
    for (const attempt of this.#out) if (attempt.node === node) return true;
    return false;
  }

  ended(attempt: Attempt, thrown: Error | null, reply: Reply | undefined): void {
    if (!this.#out.includes(attempt)) return;
    this.#out = this.#out.filter((other) => other !== attempt);
    const { isRetry, node, startedAtMs } = attempt;
    node.ended();
    if (thrown === null && reply !== undefined) {
      // A retry waits for all replicas, so its time says little of the node that coordinates it.
      node.answered(startedAtMs, performance.now(), isRetry ? undefined : this.#request.timed);
      this.#answered(node, reply);
      return;
    }
    this.#failed(attempt, AtollError.from(thrown ?? new Error("the node answered with no message")));
  }

  #answered(node: NodeHandle, reply: Reply): void {
    this.#settle();
    this.#refundRefusals();
    try {
      this.#request.onAnswer?.(node, reply);
      this.#caller.resolve(reply);
    } catch (thrown) {
      this.#caller.reject(AtollError.from(thrown));
    }
  }

  #failed({ node, startedAtMs }: Attempt, thrown: AtollError): void {
    const error = node.explain(thrown);
    const { scope, mayHaveArrived } = attemptFailure(error);
    if (mayHaveArrived) {
      this.#mayHaveArrived = true;
      this.#mayOwnHaveArrived = true;
    }
    this.#keepTime(startedAtMs);
    // A stranger answers OVERLOADED once several sign-ins have failed there.
    if (mayBeOfStranger(error) || (node.mayHaveMoved && error.reason === "OVERLOADED"))
      this.#request.onMayHaveMoved?.(node);
    const isTooOld = isLackOfFeature(error);
    const isStray = isTooOld || error.reason === "WRONG_CLUSTER";
    if (isStray) this.#stray = error;
    else {
      this.#hasOwnFailed = true;
      this.#mayPass ||= !isWrongAddress(error) && !concernsOneNode(error) && !mayBeKnownElsewhere(error);
      this.#failure = moreInformative(this.#failure, error);
    }
    const failure = this.#failure ?? error;
    if (scope === "answer" && !isTooOld && !this.#goesOnAfter(error)) {
      // A condition that is not met is an answer, too.
      if (refutesEarlierCalls(error)) this.#refundRefusals();
      if (error.reason !== undefined) node.refused();
      else if (error.code === "DEADLINE_EXCEEDED") node.failed("silence", startedAtMs);
      if (error.reason === undefined && isOutOfTime(error)) this.#request.onRoundFailed?.();
      if (isOutOfTime(error)) this.#fail(outOfTime(this.#failure, error));
      else if (error.reason !== "MAYBE_APPLIED" || this.#out.length === 0) this.#fail(error);
      return;
    }
    if (scope === "node") this.#noteFailure(node, "failure", startedAtMs);
    else if (!isTooOld) node.refused();
    if (scope === "region" && this.#request.onLacking?.(node) !== false)
      this.refused = [...this.refused, node.region];
    // An attempt that was never sent, was not let in, or went to another cluster, put no load on this one: the next attempt is free.
    const wasNoLoad =
      isStray || mayBeKnownElsewhere(error) || (error.reason === undefined && !mayHaveArrived);
    const isFree = wasNoLoad || (scope === "region" && this.#hasWayOut(node));
    const isUndecided = failure.reason === "MAYBE_APPLIED";
    if (!isUndecided && (isFree || this.#paysForRetry(scope !== "answer" && !mayHaveArrived))) this.#launch();
    else if (this.#out.length === 0) this.#fail(isUndecided ? failure : budgetSpent(failure));
  }

  /**
   * Nodes notice a silent fault after seconds, and then refuse all calls that have waited. No budget covers so many at once, so their way
   * to another region is free. That ends once the other regions have refused, too.
   */
  #hasWayOut(lacking: NodeHandle): boolean {
    return this.#rounds === 1 && this.#request.mayHaveQuorumElsewhere?.(lacking) === true;
  }

  #paysForRetry(isRefusal: boolean): boolean {
    const isPaid = this.#request.budget.withdraw(performance.now());
    if (isPaid && isRefusal) this.#refusals += 1;
    return isPaid;
  }

  #refundRefusals(): void {
    this.#request.budget.refund(this.#refusals);
    this.#refusals = 0;
  }

  /** Whether others may answer although this node has refused. */
  #goesOnAfter(refusal: AtollError): boolean {
    if (mayBeKnownElsewhere(refusal)) return true;
    return concernsOneNode(refusal) && (this.#out.length > 0 || this.#request.isLasting === true);
  }

  #silent(attempt: Attempt): void {
    if (!this.#out.includes(attempt)) return;
    const { call, node, startedAtMs } = attempt;
    if (call?.hasLeft === false && call.isHeldBack === true) {
      // Another node would hear no sooner of it over a link that is as full.
      const nowMs = performance.now();
      const patienceMs = this.#request.limits.patienceMs(this.#request.deadlineMs - nowMs);
      return this.#wakeAt(nowMs + Math.max(PATIENCE_MS_MIN, patienceMs), attempt);
    }
    if (call?.hasLeft === false) {
      call.cancel();
      return this.ended(attempt, notResponding(), undefined);
    }
    this.#noteFailure(node, "silence", startedAtMs);
    this.#request.onSilent?.();
    this.#keepTime(startedAtMs);
    this.#silentOnce ??= new Set();
    if (this.#silentOnce.has(node.region)) this.silent = [...this.silent, node.region];
    this.#silentOnce.add(node.region);
    if (this.#failure?.reason === "MAYBE_APPLIED") return;
    if (this.#request.budget.withdraw(performance.now())) this.#launch();
  }

  #noteFailure(node: NodeHandle, cause: TripCause, startedAtMs: number): void {
    node.failed(cause, startedAtMs);
    this.failed = [...this.failed, node.nodeId];
  }

  #keepTime(startedAtMs: number): void {
    this.#leastMs ??= (this.#request.deadlineMs - startedAtMs) * PART_LEAST;
  }

  /** Whether one that is out may arrive although it is given up. What waits on this side never does. */
  get #isOneOnItsWay(): boolean {
    return this.#out.some(({ call }) => call?.hasLeft !== false);
  }

  /** For another attempt. Those that are out may still answer. */
  #tooLate(remainingMs: number): void {
    if (remainingMs > 0 && this.#out.length > 0) return;
    const failure = this.#failure ?? this.#stray;
    this.#request.onRoundFailed?.();
    this.#fail(
      remainingMs > 0 && failure !== undefined ? failure : outOfTime(failure, deadlineExceeded(failure)),
    );
  }

  #roundOver(remainingMs: number): void {
    const { limits } = this.#request;
    const isWaiting = this.#out.length > 0;
    // Nobody has failed who could be asked again.
    if (isWaiting && !this.#hasOwnFailed && this.#stray === undefined) return;
    this.#request.onRoundFailed?.();
    const strays = this.#hasOwnFailed ? undefined : this.#stray;
    // That addresses passed to another cluster, or never were of nodes, does not mend itself.
    const isHopeless = strays !== undefined || (this.#hasOwnFailed && !this.#mayPass);
    const isOver = isHopeless || this.#rounds >= limits.roundsMax || this.#attempts >= limits.attemptsMax;
    const pauseMs = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** this.#rounds) * (0.5 + Math.random() / 2);
    if (isOver || pauseMs >= remainingMs - (this.#leastMs ?? 0)) {
      if (!isWaiting) this.#fail(strays ?? this.#failure ?? noCandidates());
      return;
    }
    this.#timeouts.delete(this);
    this.#wakeAt(performance.now() + pauseMs, undefined);
  }

  #fail(error: AtollError): void {
    if (this.#isSettled) return;
    const { isWrite } = this.#request;
    const isByOthers = !this.#mayOwnHaveArrived && !this.#isOneOnItsWay;
    const mayBeApplied = isWrite && (!isByOthers || (this.#mayHaveArrived && !refutesEarlierCalls(error)));
    this.#settle();
    const told = isWrite ? withState(error, mayBeApplied, isByOthers) : error;
    this.#caller.reject(mayBeApplied ? told.asMaybeApplied() : told);
  }

  /** Ends what is still out and leaves nothing behind. */
  #settle(): void {
    this.#isSettled = true;
    this.#timeouts.delete(this);
    this.#unheed?.();
    for (const attempt of this.#out) {
      attempt.node.ended();
      attempt.call?.cancel();
    }
    this.#out = NOBODY;
    this.#request.onEnd?.();
  }
}

const NOTHING: readonly string[] = [];
const NOBODY: readonly Attempt[] = [];
