/** Connects one call to the failover loop: gives it the candidates, and reports each outcome to the dispatcher. */
import type { SharedTimer } from "../../runtime/index.js";
import type { kv, TraceContext } from "../../wire/index.js";
import type { CallTerms } from "../connection/call-terms.js";
import type { AttemptCall } from "../connection/node-calls.js";
import type { RequestKind, TimedRequest } from "./answer-times.js";
import type { CallFailures } from "./candidates.js";
import type { FailoverLimits, FailoverRequest, Send } from "./failover-call.js";
import type { NodeHandle } from "./node-handle.js";
import type { RetryBudget } from "./retry-budget.js";

export const FAILOVER_LIMITS: FailoverLimits = {
  roundsMax: 3,
  attemptsMax: 24,
  patienceMs: (remainingMs) => Math.max(250, remainingMs / 3),
};

/** Every reply has a header. */
export interface ReplyWithHeader {
  readonly header: kv.ReplyHeader__Output | null;
}

export interface Dispatch<Reply> {
  /** Whose replicas are asked. The layout may change while the call is under way, so it names no nodes. */
  readonly partition: number;
  readonly terms: CallTerms;
  readonly isWrite: boolean;
  /** See `FailoverRequest`. */
  readonly isLasting?: boolean;
  /** Undefined if its time says nothing of how fast its node is. */
  readonly kind?: RequestKind | undefined;
  readonly send: Send<Reply>;
  /** The reply has an outcome for each item, so it does not show by itself that the partition was served. */
  readonly hasItems?: true;
  /** Ask this node before the others. */
  readonly first?: NodeHandle;
  /** See `FailoverRequest`. */
  readonly onSilent?: (() => void) | undefined;
}

/** What the dispatcher does about each. */
export interface DispatchEvents {
  readonly timeouts: SharedTimer;
  /** Undefined if the first candidate is not obvious. */
  usualNode(partition: number): NodeHandle | undefined;
  candidates(partition: number, terms: CallTerms, passed: CallFailures): Iterator<NodeHandle, undefined>;
  answered(
    node: NodeHandle,
    header: kv.ReplyHeader__Output | null,
    dispatch: Pick<Dispatch<never>, "hasItems" | "partition" | "terms">,
  ): void;
  /** See `FailoverRequest.onLacking`. */
  lacking(node: NodeHandle, partition: number, terms: CallTerms): boolean;
  /** See `FailoverRequest`. */
  mayHaveQuorumElsewhere(node: NodeHandle, partition: number, terms: CallTerms): boolean;
  /** See `FailoverRequest.onMayHaveMoved`. */
  mayHaveMoved(node: NodeHandle): void;
  roundFailed(): void;
  ended(): void;
}

/** Tells the dispatcher and the session of the call what a reply says of them. */
export function noteAnswer<Reply extends ReplyWithHeader>(
  dispatch: Dispatch<Reply>,
  events: DispatchEvents,
  node: NodeHandle,
  { header }: Reply,
): void {
  events.answered(node, header, dispatch);
  dispatch.terms.session?.saw(header, dispatch.isWrite);
}

export class DispatchedCall<Reply extends ReplyWithHeader> implements FailoverRequest<Reply> {
  readonly #dispatch: Dispatch<Reply>;
  readonly #events: DispatchEvents;
  readonly budget: RetryBudget;
  readonly limits = FAILOVER_LIMITS;

  constructor(dispatch: Dispatch<Reply>, budget: RetryBudget, events: DispatchEvents) {
    this.#dispatch = dispatch;
    this.#events = events;
    this.budget = budget;
  }

  get timeouts(): SharedTimer {
    return this.#events.timeouts;
  }

  send(...attempt: Parameters<Send<Reply>>): AttemptCall {
    return this.#dispatch.send(...attempt);
  }

  get isWrite(): boolean {
    return this.#dispatch.isWrite;
  }

  get isLasting(): boolean {
    return this.#dispatch.isLasting ?? false;
  }

  get timed(): TimedRequest {
    return this.#dispatch;
  }

  get isRepeated(): boolean {
    return this.#dispatch.terms.request?.isFirst === false;
  }

  get deadlineMs(): number {
    return this.#dispatch.terms.deadlineMs;
  }

  get traced(): TraceContext | undefined {
    return this.#dispatch.terms.traced;
  }

  get signal(): AbortSignal | undefined {
    return this.#dispatch.terms.signal;
  }

  first(isFirstRound: boolean): NodeHandle | undefined {
    const { first, partition } = this.#dispatch;
    return first ?? (isFirstRound ? this.#events.usualNode(partition) : undefined);
  }

  candidates(passed: CallFailures): Iterator<NodeHandle, undefined> {
    return this.#events.candidates(this.#dispatch.partition, this.#dispatch.terms, passed);
  }

  onAnswer(node: NodeHandle, reply: Reply): void {
    noteAnswer(this.#dispatch, this.#events, node, reply);
  }

  onLacking(node: NodeHandle): boolean {
    return this.#events.lacking(node, this.#dispatch.partition, this.#dispatch.terms);
  }

  mayHaveQuorumElsewhere(node: NodeHandle): boolean {
    return this.#events.mayHaveQuorumElsewhere(node, this.#dispatch.partition, this.#dispatch.terms);
  }

  onSilent(): void {
    this.#dispatch.onSilent?.();
  }

  onMayHaveMoved(node: NodeHandle): void {
    this.#events.mayHaveMoved(node);
  }

  onRoundFailed(): void {
    this.#events.roundFailed();
  }

  onEnd(): void {
    this.#events.ended();
  }
}
