/**
 * The first attempt of a call, at the node that usually serves its partition. Nearly every call ends with it. What failover has to
 * remember is built only if the node fails or stays silent: then a `FailoverCall` takes the attempt over.
 */
import type { Waiting } from "../../runtime/index.js";
import type { TraceContext } from "../../wire/index.js";
import type { AttemptCall } from "../connection/node-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import {
  type Dispatch,
  type DispatchEvents,
  DispatchedCall,
  FAILOVER_LIMITS,
  noteAnswer,
  type ReplyWithHeader,
} from "./dispatched-call.js";
import { type Attempt, type Caller, FailoverCall } from "./failover-call.js";
import type { NodeHandle } from "./node-handle.js";
import type { RetryBudget } from "./retry-budget.js";

export class FirstAttempt<Reply extends ReplyWithHeader> implements Attempt, Waiting {
  readonly node: NodeHandle;
  readonly startedAtMs: number;
  readonly wakeAtMs: number;
  timerLink: Waiting["timerLink"];
  call: AttemptCall | undefined;
  readonly #dispatch: Dispatch<Reply>;
  readonly #caller: Caller<Reply>;
  readonly #budget: RetryBudget;
  readonly #events: DispatchEvents;
  /** What became of the attempt. Undefined while it is out by itself. */
  #fate: FailoverCall<Reply> | "answered" | undefined;

  /** @param nowMs before the deadline of the call */
  constructor(
    dispatch: Dispatch<Reply>,
    caller: Caller<Reply>,
    budget: RetryBudget,
    events: DispatchEvents,
    node: NodeHandle,
    nowMs: number,
  ) {
    this.node = node;
    this.startedAtMs = nowMs;
    this.wakeAtMs = nowMs + FAILOVER_LIMITS.patienceMs(dispatch.terms.deadlineMs - nowMs);
    this.#dispatch = dispatch;
    this.#caller = caller;
    this.#budget = budget;
    this.#events = events;
  }

  /** Whether a call can begin like this. One that may be aborted, or may have been sent before, needs failover from its start. */
  static suits({ terms }: Pick<Dispatch<never>, "terms">, nowMs: number): boolean {
    return terms.signal === undefined && terms.request?.isFirst !== false && nowMs < terms.deadlineMs;
  }

  get isRetry(): boolean {
    return false;
  }

  get deadlineMs(): number {
    return this.#dispatch.terms.deadlineMs;
  }

  get traced(): TraceContext | undefined {
    return this.#dispatch.terms.traced;
  }

  send(): void {
    this.#budget.deposit();
    this.node.began();
    if (this.wakeAtMs < this.deadlineMs) this.#events.timeouts.add(this);
    try {
      this.call = this.#dispatch.send(this.node.calls, false, this, this.#ended.bind(this));
    } catch (thrown) {
      this.#ended(AtollError.from(thrown));
    }
  }

  wake(): void {
    if (this.#fate === undefined) this.#handOver().wake();
  }

  #ended(error: Error | null, reply?: Reply): void {
    if (this.#fate === "answered") return;
    if (this.#fate === undefined && error === null && reply !== undefined) return this.#answered(reply);
    (this.#fate ?? this.#handOver()).ended(this, error, reply);
  }

  #answered(reply: Reply): void {
    this.#fate = "answered";
    this.#events.timeouts.delete(this);
    this.node.ended();
    this.node.answered(this.startedAtMs, performance.now(), this.#dispatch);
    this.#events.ended();
    try {
      noteAnswer(this.#dispatch, this.#events, this.node, reply);
      this.#caller.resolve(reply);
    } catch (thrown) {
      this.#caller.reject(AtollError.from(thrown));
    }
  }

  #handOver(): FailoverCall<Reply> {
    this.#events.timeouts.delete(this);
    const request = new DispatchedCall(this.#dispatch, this.#budget, this.#events);
    this.#fate = FailoverCall.takeOver(request, this.#caller, this);
    return this.#fate;
  }
}
