/** Keeps a call that depends on a feature from the nodes that would ignore it. */
import { CLIENT_FEATURES, type ClientFeature } from "../../wire/index.js";
import { neverSent } from "../channels/transport-failure.js";
import type { AttemptCall, AttemptCallback } from "../connection/node-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import { lacksFeature } from "../errors/failure-messages.js";
import type { Dispatch } from "./dispatched-call.js";
import type { Send } from "./failover-call.js";
import type { NodeHandle } from "./node-handle.js";

/** The same call, but each attempt finds out first whether its node knows the feature, and fails unsent if it does not. */
export function needing<Reply>(feature: ClientFeature, dispatch: Dispatch<Reply>): Dispatch<Reply> {
  const send: Send<Reply> = (calls, isRetry, attempt, done) => {
    const { address, level, nodeId } = attempt.node;
    const sendAt = (known: number): AttemptCall => {
      if (known < CLIENT_FEATURES[feature]) throw lacksFeature(feature, `node ${nodeId} at ${address}`);
      return dispatch.send(calls, isRetry, attempt, done);
    };
    const { known } = level;
    if (known !== undefined) return sendAt(known);
    return afterQuestion((told) => level.ask(attempt.deadlineMs, told), sendAt, done);
  };
  // Some calls are of classes, whose getters a spread would leave out.
  const { first, hasItems, isLasting = false, isWrite, kind, onSilent, partition, terms } = dispatch;
  return {
    ...(first === undefined ? {} : { first }),
    ...(hasItems === undefined ? {} : { hasItems }),
    isLasting,
    isWrite,
    kind,
    onSilent,
    partition,
    send,
    terms,
  };
}

/** An attempt that has not left as long as its node has not told its level. */
function afterQuestion(
  ask: (told: AttemptCallback<number>) => AttemptCall,
  send: (level: number) => AttemptCall,
  fail: (error: Error) => void,
): AttemptCall {
  let sent: AttemptCall | undefined;
  const question = ask((error, level) => {
    if (level === undefined) return fail(unsent(AtollError.from(error)));
    try {
      sent = send(level);
    } catch (thrown) {
      fail(AtollError.from(thrown));
    }
  });
  return {
    get hasLeft() {
      return sent === undefined ? false : sent.hasLeft;
    },
    get isHeldBack() {
      return sent?.isHeldBack === true;
    },
    cancel: () => (sent ?? question).cancel(),
  };
}

/** Only the question may have arrived, so a write is not in doubt. */
function unsent(error: AtollError): Error {
  return attemptFailure(error).mayHaveArrived ? neverSent(error) : error;
}

/**
 * Once a replica at home has turned out to lack the feature, only the other replicas at home stand in for it. A node without a replica
 * might forward the call to that very one, and another region would change what a local level means.
 */
export function* standIns(
  feature: ClientFeature,
  replicasAtHome: readonly NodeHandle[],
  candidates: Iterable<NodeHandle>,
): Generator<NodeHandle, undefined> {
  const lacksIt = ({ knownLevel }: NodeHandle): boolean =>
    knownLevel !== undefined && knownLevel < CLIENT_FEATURES[feature];
  for (const node of candidates)
    if (replicasAtHome.includes(node) || !replicasAtHome.some(lacksIt)) yield node;
}
