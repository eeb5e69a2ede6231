/**
 * Chooses which of several failed attempts a call reports, and adds to the message what state a write was left in.
 */
import { AtollError } from "./atoll-error.js";
import { attemptFailure, mayBeKnownElsewhere } from "./attempt-failure.js";

/** The more telling one; of two alike the later. */
export function moreInformative(known: AtollError | undefined, news: AtollError): AtollError {
  return known !== undefined && weight(known) > weight(news) ? known : news;
}

/**
 * What to say when the time has run out. Why nobody could serve it, if a node has said that of the cluster and not of itself:
 * all that the end of the time adds is that it was still so.
 */
export function outOfTime(known: AtollError | undefined, late: AtollError): AtollError {
  if (known !== undefined && mayBeKnownElsewhere(known)) return deadlineExceeded(known);
  return known !== undefined && weight(known) >= OF_THE_CLUSTER ? known : late;
}

const OF_THE_CLUSTER = 3;

/** MAYBE_APPLIED tells most, and a server that named a reason more than a broken connection. */
function weight(error: AtollError): number {
  if (error.reason === undefined) return 0;
  if (error.reason === "MAYBE_APPLIED") return 4;
  // The credentials may well be wrong, which a node that is not ready must not hide.
  if (mayBeKnownElsewhere(error)) return 2;
  const { scope } = attemptFailure(error);
  return scope === "region" || scope === "elsewhere" ? OF_THE_CLUSTER : 1;
}

/** Nothing came of an attempt, or it had not begun, when the time was over. */
export function isOutOfTime({ code, reason }: AtollError): boolean {
  return code === "DEADLINE_EXCEEDED" && (reason === undefined || reason === "DEADLINE_PASSED");
}

export function deadlineExceeded(cause: AtollError | undefined): AtollError {
  const message = "the deadline passed before a node answered";
  return new AtollError({
    code: "DEADLINE_EXCEEDED",
    reason: undefined,
    message: cause === undefined ? message : `${message}; the last failure: ${cause.message}`,
    cause,
  });
}

/**
 * Of a write, what it left. Servers of ours say that themselves, each of what it was asked.
 *
 * @param isByOthers only other calls with the same request id may have been applied
 */
export function withState(error: AtollError, mayBeApplied: boolean, isByOthers = false): AtollError {
  if (error.reason === undefined)
    return reworded(
      error,
      mayBeApplied ? "the write may have been applied, or may still be" : "nothing was written",
    );
  if (!mayBeApplied || attemptFailure(error).mayHaveArrived) return error;
  return reworded(
    error,
    isByOthers
      ? "but an earlier call with this request id may have been applied, if there was one"
      : "but another attempt got no answer, and may have been applied or may still be",
  );
}

/** The failure of a drop that has deleted some keys of its bucket. */
export function afterDeletes(error: AtollError, count: number): AtollError {
  return reworded(
    error,
    `but the drop had deleted ${count} of the keys by then: repeat it to delete the rest`,
  ).asMaybeApplied();
}

/** A node names an item by its position in the request, which has only some items of a batch. This names it by its position in the batch. */
export function atPosition(error: AtollError, index: number): AtollError {
  const { cause, code, maybeApplied, metadata, reason } = error;
  if (metadata.field === undefined) return error;
  const field = metadata.field.replace(/^(items|addresses)\[\d+\]/, `$1[${index}]`);
  const message = error.message.replace(metadata.field, field);
  return new AtollError({ code, reason, message, metadata: { ...metadata, field }, maybeApplied, cause });
}

function reworded({ cause, code, message, metadata, reason }: AtollError, more: string): AtollError {
  return new AtollError({ code, reason, message: `${message}; ${more}`, metadata, cause });
}

export function budgetSpent(failure: AtollError): AtollError {
  const { code, reason, metadata } = failure;
  const message = `${failure.message} (not retried on another node: too many requests fail, and the retry budget is spent)`;
  return new AtollError({ code, reason, message, metadata, cause: failure });
}

/** The SDK has kept a call from a node that would ignore this option. */
export function lacksFeature(option: string, node: string): AtollError {
  return new AtollError({
    code: "UNIMPLEMENTED",
    reason: "UNIMPLEMENTED",
    message: `${node} is of an earlier version, which would ignore \`${option}\`; the call was not sent to it: upgrade all nodes first`,
    metadata: { feature: option },
  });
}

export function isLackOfFeature({ metadata, reason }: AtollError): boolean {
  return reason === "UNIMPLEMENTED" && metadata.feature !== undefined;
}

/** @param connect the function that makes another client */
export function clientClosed(connect = "connect"): AtollError {
  return new AtollError({
    code: "FAILED_PRECONDITION",
    reason: undefined,
    message: `the client is closed: call ${connect} again`,
  });
}

export function noCandidates(): AtollError {
  return new AtollError({
    code: "UNAVAILABLE",
    reason: undefined,
    message:
      "the cluster has no node for this key in the regions that this client may ask: if its region was removed, connect with another region, or without regionOnly",
  });
}
