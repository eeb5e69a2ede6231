/** Makes failures. Each message says what happened, what state it left, and what to do next. */
import type { Failure, FailureReason, Outcome } from "./operation.js";

/**
 * The layout changed while an operation waited for replicas, before it wrote anything. The coordinator executes the operation
 * again by the new layout, so a client gets this only if its deadline comes first.
 */
export const LAYOUT_CHANGED: Failure = {
  kind: "failed",
  reason: "NOT_READY",
  message:
    "the key's partition was moving, and the new place was not known in time; nothing was done, try again",
  metadata: {},
};

/** The answer of a past incarnation must not repair other replicas, so its read has to begin again. */
export const REPLICA_RESTARTED = failure(
  "NOT_READY",
  "a replica that answered has restarted meanwhile; read again",
);

/** Whether the coordinator begins the operation anew after this end, because its replicas are not those that it began with. */
export function beginsAnew(end: { readonly kind: string }): boolean {
  return end === LAYOUT_CHANGED || end === REPLICA_RESTARTED;
}

const HALF_CLEARED =
  "a part of the elements is cleared, and the others are not: clear them again, or at another node. What went wrong: ";

/** The replicas changed after the first step of a clear that takes several. */
export const CLEAR_INTERRUPTED = failure(
  "MAYBE_APPLIED",
  `${HALF_CLEARED}the key's partition was moving, or a replica has restarted`,
);

/** The replicas changed while a repeated write read what its session has to see. The coordinator executes it again, as a retry. */
export const REPEAT_INTERRUPTED = failure(
  "MAYBE_APPLIED",
  "an earlier attempt has applied the write, but the key's partition was moving or a replica has restarted, and the session could not be brought up to date in time; try again with the same request id",
);

/** See `StartWait`. */
export const CLOCK_UNCHECKED = failure(
  "NOT_READY",
  "this node has just started, and waits up to three seconds for the clocks and settings of its peers; nothing was done, try again",
);

export const LINK_FULL = failure(
  "NOT_READY",
  "the links from this node to the replicas of the key are full; nothing was done: try again later, or ask a replica",
);

const READ_CHANGES_NOTHING = "; a read changes nothing, so try again";
const WRITE_NOT_BEGUN =
  ", when the write read what it depends on; this attempt has written nothing, so try again, with the same request id if you gave one";

/** Why a write that takes one step has changed nothing. */
const UNDONE = new Set<FailureReason>([
  "ROW_DAMAGED",
  "CLOCK_DRIFT",
  "NOT_READY",
  "OVERLOADED",
  "BAD_REQUEST",
  "QUORUM_UNAVAILABLE",
  "SESSION_BEHIND",
  "SESSION_LOST",
]);

function isUndone(outcome: Outcome): outcome is Failure {
  if (outcome.kind !== "failed") return false;
  // A write and the read before it time out with the same reason, so only the message tells them apart.
  return outcome.reason === "QUORUM_TIMEOUT"
    ? outcome.message.includes(WRITE_NOT_BEGUN)
    : UNDONE.has(outcome.reason);
}

/** The outcome of a clear that has taken a step. It must not say that nothing was done. */
export function afterHalfClear(outcome: Outcome): Outcome {
  return isUndone(outcome) ? failure("MAYBE_APPLIED", `${HALF_CLEARED}${outcome.message}`) : outcome;
}

/** The outcome of an operation that was executed again, because the layout had changed. It must not deny what was done before. */
export function afterInterruption(interruption: Outcome, outcome: Outcome): Outcome {
  if (interruption === CLEAR_INTERRUPTED) return afterHalfClear(outcome);
  return interruption === REPEAT_INTERRUPTED && isUndone(outcome) ? interruption : outcome;
}

export function failure(
  reason: FailureReason,
  message: string,
  metadata: Readonly<Record<string, string>> = {},
): Failure {
  return { kind: "failed", reason, message, metadata };
}

export function badRequest(field: string, message: string): Failure {
  return failure("BAD_REQUEST", `${field}: ${message}`, { field });
}

/**
 * @param isMeeting whether the node has just started, so that it may not have reached all peers; another node may
 * succeed
 */
export function quorumUnavailable(required: number, alive: number, isMeeting: boolean): Failure {
  if (isMeeting)
    return failure(
      "NOT_READY",
      `this node has just started and has reached ${alive} of the ${required} replicas that are needed; nothing was done, so use another node`,
    );
  return failure(
    "QUORUM_UNAVAILABLE",
    required === 1
      ? "no replica that counts for this level can answer; nothing was done, so try again once its node is back"
      : `${required} replicas are needed and ${alive} can answer; nothing was done, so try again, at a lower consistency, or in another region`,
    { required: String(required), alive: String(alive) },
  );
}

/** Enough replicas are alive, but only `sound` of them are free of doubt. */
export function quorumInDoubt(required: number, sound: number, isMeeting: boolean): Failure {
  if (isMeeting) return quorumUnavailable(required, sound, isMeeting);
  return failure(
    "QUORUM_UNAVAILABLE",
    `${required} replicas are needed, and only ${sound} can count, because the others are away or catch up after a loss of data; nothing was done, so try again, at a lower consistency, or in another region`,
    { required: String(required), alive: String(sound) },
  );
}

export function readTimeout(required: number, received: number): Failure {
  return failure(
    "QUORUM_TIMEOUT",
    `${received} of ${required} replicas answered within the deadline${READ_CHANGES_NOTHING}`,
    { required: String(required), received: String(received) },
  );
}

/** Rewords the timeout of a read that a write has made first, so that its client learns that nothing was written. */
export function ofReadBeforeWrite(failed: Failure): Failure {
  if (failed.reason !== "QUORUM_TIMEOUT") return failed;
  return { ...failed, message: failed.message.replace(READ_CHANGES_NOTHING, WRITE_NOT_BEGUN) };
}

export function writeTimeout(required: number, received: number): Failure {
  const why =
    received < required
      ? ""
      : ", but this node could not confirm the write in time, for example because its partition was moving, or one of them was catching up after a loss of data";
  return failure(
    "QUORUM_TIMEOUT",
    `${received} of ${required} replicas acknowledged within the deadline${why}; the replicas that acknowledged the write keep it, and the others may still get it`,
    { required: String(required), received: String(received) },
  );
}

export function maybeApplied(why: string): Failure {
  return failure(
    "MAYBE_APPLIED",
    `${why}; the write may or may not have been applied, and is never applied twice; it may still come after a read: write again only if that does no harm, or with the same request id if you gave one`,
  );
}
