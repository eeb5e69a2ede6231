/**
 * Judges a failed attempt: may another node be tried, is this node to blame, and may a write have arrived? Server
 * errors carry a reason that answers this (see ErrorReason in kv.proto). Transport errors have none, so their text
 * decides.
 */
import { AtollError } from "./atoll-error.js";

/** What gRPC said in the first place; undefined when the failure did not come from there. */
export function grpcText({ cause }: AtollError): string | undefined {
  if (cause instanceof AtollError) return grpcText(cause);
  return cause instanceof Error && "details" in cause && typeof cause.details === "string"
    ? cause.details
    : undefined;
}

interface AttemptFailure {
  /**
   * `answer`: the caller gets it. `node`: another node may do better, and this one should be left alone for a while.
   * `elsewhere`: another node may do better, and this one is not to blame. `region`: the nodes of this region lack
   * replicas, so only another region can do better.
   */
  readonly scope: "answer" | "node" | "elsewhere" | "region";
  /** A write may have reached a node, may have been applied, or may yet be. */
  readonly mayHaveArrived: boolean;
}

const AFTER_LOOKUP: ReadonlySet<string | undefined> = new Set(["CONDITION_FAILED", "TOO_MANY_SIBLINGS"]);

/**
 * Whether this refusal shows that no earlier call with the same request id has been applied so far. The server looks at the row only after all
 * replicas have answered that they do not know the id. An invalid write was invalid before, too, unless its level needs replicas that have left since.
 *
 * The refusal says nothing of an attempt that is still under way. A node that forwards a first attempt may repeat it as a retry, which no promise stops.
 */
export function refutesEarlierCalls({ code, metadata, reason }: AtollError): boolean {
  return (
    AFTER_LOOKUP.has(reason) || (code === "INVALID_ARGUMENT" && metadata.field !== "options.consistency")
  );
}

const OF_ONE_NODE: ReadonlySet<string | undefined> = new Set(["OVERLOADED", "ROW_DAMAGED"]);

/**
 * Whether the node did nothing for reasons that need not hold at another one. The caller gets such a refusal all the same,
 * so that a cluster under load is not asked again and again, unless there is a reason to go on.
 */
export function concernsOneNode({ reason }: AtollError): boolean {
  return OF_ONE_NODE.has(reason);
}

/** Whether a node that hears too few others has refused the credentials, or has denied a right. These may be new, and known to the others. */
export function mayBeKnownElsewhere({ metadata, reason }: AtollError): boolean {
  return (reason === "NOT_SIGNED_IN" || reason === "NOT_ALLOWED") && metadata.users === "unconfirmed";
}

/** Whether this answer may come from another server that has taken over the address of a node, and does not say so. */
export function mayBeOfStranger({ code, reason }: AtollError): boolean {
  return reason === "NOT_SIGNED_IN" || (reason === undefined && code === "UNIMPLEMENTED");
}

/** The texts with which grpc-js reports that a request never left this process, or was refused unread. */
const NEVER_SENT =
  /^(No connection established|Name resolution failed|Channel closed before call started|Stream refused by server|Failed to start HTTP\/2 stream)|ECONNREFUSED/;

/** The texts with which grpc-js reports a connection that broke under a request, beside UNAVAILABLE. */
const BROKEN = /^(Received RST_STREAM|Failed to start HTTP\/2 stream|Call cancelled)/;

const TOO_LARGE = /message larger than max/;

/** Whether a message was longer than one side takes. It would be so again. */
export function isTooLarge(error: AtollError): boolean {
  return TOO_LARGE.test(grpcText(error) ?? "");
}

/** Whether grpc-js says with this text that the other side wants no more streams on a connection (ENHANCE_YOUR_CALM of HTTP/2). */
export function isExhausted(said: string): boolean {
  return said.startsWith("Bandwidth exhausted");
}

/** Whether a node refuses a call with this text because too many replies wait on its connection. Another connection has room then. */
export function isTooMuchUnread(said: string): boolean {
  return said.startsWith("too many replies wait");
}

const LISTS = new Set<unknown>(["items", "addresses"]);

/** Whether the last node refused a batch unread because it was too much at once. Parts of it may be taken. */
export function isTooMuchAtOnce(error: AtollError): boolean {
  return isTooLarge(error) || (error.code === "INVALID_ARGUMENT" && LISTS.has(error.metadata.field));
}

export function attemptFailure(error: AtollError): AttemptFailure {
  switch (error.reason) {
    case "QUORUM_UNAVAILABLE":
      return { scope: "region", mayHaveArrived: false };
    case "SESSION_BEHIND":
      return { scope: "elsewhere", mayHaveArrived: false };
    case "NOT_READY":
    case "DRAINING":
    case "CLOCK_DRIFT":
    case "WRONG_CLUSTER":
      return { scope: "node", mayHaveArrived: false };
    case "STORAGE_FAILED":
      return { scope: "node", mayHaveArrived: true };
    case "QUORUM_TIMEOUT":
    case "MAYBE_APPLIED":
    case "INTERNAL":
      return { scope: "answer", mayHaveArrived: true };
    case undefined:
      return transportFailure(error);
    default:
      return { scope: "answer", mayHaveArrived: false };
  }
}

function transportFailure(error: AtollError): AttemptFailure {
  const said = grpcText(error) ?? error.message;
  switch (error.code) {
    case "UNAVAILABLE":
      return { scope: "node", mayHaveArrived: !NEVER_SENT.test(said) };
    case "INTERNAL":
    case "CANCELLED":
      return BROKEN.test(said)
        ? { scope: "node", mayHaveArrived: !NEVER_SENT.test(said) }
        : { scope: "answer", mayHaveArrived: true };
    case "RESOURCE_EXHAUSTED":
      // What is too large is refused unread. Any other limit may have ended the connection under requests that had arrived.
      return { scope: isExhausted(said) ? "node" : "answer", mayHaveArrived: !TOO_LARGE.test(said) };
    case "DEADLINE_EXCEEDED":
    case "UNKNOWN":
    case "ABORTED":
    case "DATA_LOSS":
      return { scope: "answer", mayHaveArrived: true };
    default:
      return { scope: "answer", mayHaveArrived: false };
  }
}
