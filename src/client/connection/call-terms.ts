/** The checked options of a call, and their encoding in a request: cluster, consistency, session, request id. */
import type { ClientFeature, kv, TraceContext } from "../../wire/index.js";
import type { WireConsistency } from "../options/consistency.js";
import type { IdempotencyKey } from "../values/request-id.js";
import type { SessionCall } from "../values/session-state.js";

/** A call's options, checked, with the client's defaults in the gaps. */
export interface CallTerms {
  /** Whose nodes may serve it: an address may pass to another cluster. */
  readonly clusterId: string;
  readonly consistency: WireConsistency;
  /** What tells this level from others where outages are remembered. */
  readonly level: string | number;
  /** Of a write: fallbacks may count. */
  readonly isSloppy: boolean;
  /** Of a write: whether it wins over what was acknowledged before. Undefined: the node decides. */
  readonly order: boolean | undefined;
  /** A node that does not know this feature would ignore a part of the request, and must not get it. */
  readonly needs?: ClientFeature | undefined;
  /** Of a write, by its caller. */
  readonly request: IdempotencyKey | undefined;
  /** Of `performance.now()`. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** Undefined outside of any session. */
  readonly session: SessionCall | undefined;
  /** It belongs to an operation that began before, so it is sent although the client may be closing by now. */
  readonly isPart?: boolean | undefined;
  /** The trace of the program that makes the call. */
  readonly traced?: TraceContext | undefined;
}

const NOTHING = Buffer.alloc(0);

export function readOptions({ clusterId, consistency, session }: CallTerms): kv.RequestOptions {
  return {
    clusterId,
    consistency: consistency.message ?? null,
    sessionToken: session?.token ?? NOTHING,
  };
}

export function writeOptions(terms: CallTerms, requestId: Buffer, isRetry: boolean): kv.RequestOptions {
  const options = { ...readOptions(terms), requestId, isRetry, isSloppy: terms.isSloppy };
  if (terms.order === undefined) return options;
  return { ...options, order: terms.order ? "WRITE_ORDER_ACKNOWLEDGED" : "WRITE_ORDER_STAMPS" };
}
