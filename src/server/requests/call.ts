/** One client call on the server: its decoded options, its session, and its execution by the node. */
import type { NodeApi } from "../../node/index.js";
import {
  type Failure,
  failure,
  type Operation,
  type OperationOptions,
  type Outcome,
} from "../../replication/index.js";
import type { Layout } from "../../topology/index.js";
import type { kv } from "../../wire/index.js";
import type { Limits } from "../limits.js";
import { CallSession, type SessionNode } from "./call-session.js";
import { type Caller, refusalOf } from "./caller.js";
import { isFailure, notStarted } from "./failure.js";
import { decodeOptions } from "./options-decoding.js";

/** How it is asked. */
export interface Call {
  readonly options: OperationOptions;
  /** Undefined outside of any session. */
  readonly session: CallSession | undefined;
  readonly caller: Caller;
}

const PATIENCE_MS_MAX = 1_000;
const PATIENCE_PART_OF_TIMEOUT = 1 / 4;

/** A reply that is made of many reads begins no further one after this time. Clients wait for a third of their timeout before they ask elsewhere. */
export function patienceMsOf(timeoutMs: number): number {
  return Math.min(PATIENCE_MS_MAX, timeoutMs * PATIENCE_PART_OF_TIMEOUT);
}

/** What each kind of request passes before anything is done for it. */
export function decodeCall(
  options: kv.RequestOptions__Output | null,
  remainingMs: number,
  node: SessionNode,
  limits: Limits,
  caller: Caller,
): Call | Failure {
  const stray = clusterProblem(options?.clusterId ?? "", node.layout);
  if (stray !== undefined) return stray;
  const decoded = decodeOptions(options, "options", remainingMs, limits);
  return inSession(decoded, options?.sessionToken, node, caller);
}

/** @param token of the caller's session; empty or undefined: outside of any */
export function inSession(
  options: OperationOptions | Failure,
  token: Buffer | undefined,
  node: SessionNode,
  caller: Caller,
): Call | Failure {
  if (isFailure(options)) return options;
  const session = CallSession.of(token, "options", node);
  return session !== undefined && isFailure(session) ? session : { options, session, caller };
}

/** A client may have learned this address as one of another cluster, and would mix its data with that of this one. */
export function clusterProblem(asked: string, { clusterId, version }: Layout): Failure | undefined {
  if (asked === "" || asked === clusterId) return undefined;
  // Nobody knows yet of which cluster it is.
  if (version === 0) return notStarted();
  return failure(
    "WRONG_CLUSTER",
    `the request is for cluster "${asked}", and this node is of cluster "${clusterId}"; nothing was done: check the addresses, and connect again`,
  );
}

/**
 * Nobody knows the number of partitions before the first node has started. A stream that chose its partitions then would miss the others
 * once the node serves it.
 */
export function partitionsProblem({ version }: Layout): Failure | undefined {
  return version === 0 ? notStarted() : undefined;
}

/** Hands an operation to the node, inside the session of its call, if the caller may do that. */
export function run(
  node: Pick<NodeApi, "execute">,
  operation: Operation,
  { caller, options, session }: Call,
  done: (outcome: Outcome) => void,
): void {
  const refusal = refusalOf(caller, operation);
  if (refusal !== undefined) return done(refusal);
  if (session === undefined) return node.execute(operation, options, done);
  node.execute(operation, session.optionsFor(operation, options), (outcome) => {
    session.saw(operation, outcome);
    done(outcome);
  });
}
