/** Who sent a request, and what they may do. */
import type { Metadata } from "@grpc/grpc-js";
import type { Scope, Verb } from "../../access/index.js";
import {
  addressOf,
  bytesOfWrite,
  type Failure,
  failure,
  isWrite,
  type KeyAddress,
  type Operation,
} from "../../replication/index.js";

/** Counts what a user asks for. */
export interface Meter {
  /** Returns how many milliseconds the user has to wait first; 0 if the operation may run. */
  take(operations: number, bytes: number): number;
}

export interface Caller {
  /** Undefined for somebody who has not signed in. */
  readonly user: string | undefined;
  /** It has signed in with a token, which must not get it more than its rights until the token ends. */
  readonly hasToken: boolean;
  /** Undefined where users have no limits. */
  readonly meter: Meter | undefined;
  /** Why what the caller has signed in with does not count at present. Undefined if it does. */
  signInProblem(): Failure | undefined;
  /** Why a request is refused. Undefined if it may be served. */
  refusal(verb: Verb, scope: Scope): Failure | undefined;
}

/** May do everything: a client where nobody has to sign in, or the administrator of the configuration. */
export function trustedCaller(user: string | undefined, meter?: Meter): Caller {
  return { user, hasToken: false, meter, signInProblem: () => undefined, refusal: () => undefined };
}

/** Why the caller may not do this, or not now. */
export function refusalOf(caller: Caller, operation: Operation): Failure | undefined {
  return rightLacking(caller, operation) ?? (caller.meter && overLimit(caller.meter, operation));
}

/** A scan reads many ranges for one page, and takes the page into account by itself. */
function overLimit(meter: Meter, operation: Operation): Failure | undefined {
  if (operation.kind === "range") return undefined;
  const operations = operation.kind === "batch" ? operation.writes.length : 1;
  const waitMs = Math.ceil(meter.take(operations, bytesOfWrite(operation)));
  if (waitMs === 0) return undefined;
  return failure(
    "OVERLOADED",
    `this user asks for more than it may in a second at this node; nothing was done: try again in ${waitMs} ms`,
    { retry_after_ms: String(waitMs) },
  );
}

/** A scan asks for the whole range by itself, with each page. */
function rightLacking(caller: Caller, operation: Operation): Failure | undefined {
  if (operation.kind === "range") return undefined;
  const verb = isWrite(operation) ? "write" : "read";
  if (operation.kind !== "batch") return refusalAt(caller, verb, addressOf(operation));
  for (const { address } of operation.writes) {
    const refusal = refusalAt(caller, verb, address);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function refusalAt(caller: Caller, verb: Verb, { bucket, key }: KeyAddress): Failure | undefined {
  return caller.refusal(verb, { bucket, prefix: key });
}

/** By the metadata of the call, which gRPC passes on as it is. */
const callers = new WeakMap<Metadata, Caller>();

export function rememberCaller(metadata: Metadata, caller: Caller): void {
  callers.set(metadata, caller);
}

/** Every call passes the gate before its handler runs. One that has not is a defect, and is not served. */
export function callerOf({ metadata }: { readonly metadata: Metadata }): Caller {
  const caller = callers.get(metadata);
  if (caller === undefined) throw new Error("a call has not passed the gate");
  return caller;
}
