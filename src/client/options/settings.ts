/** The options of `connect` and of all calls, with their checks and defaults. */
import { types } from "node:util";
import { AtollError } from "../errors/atoll-error.js";
import type { Consistency } from "./consistency.js";
import { given, givenText } from "./given.js";
import type { SignInOptions } from "./sign-in.js";

/** How to reach a cluster, and how to use it. */
export interface ConnectOptions extends SignInOptions {
  /** One or more nodes as `host:port`. The client learns the others from the first one that answers. */
  readonly endpoints: readonly string[];
  /**
   * The client's region. Requests go there as long as it can serve them. Default: the region of the first node that
   * answers.
   */
  readonly region?: string;
  /** Whether calls fail if that region cannot serve them. Otherwise, other regions are asked. Default: false. */
  readonly regionOnly?: boolean;
  /** Which replica of the region is asked first. Default: `layout`. */
  readonly balancing?: Balancing;
  /** The consistency of calls that name none. Default: that of the bucket, and else LOCAL_QUORUM. */
  readonly consistency?: Consistency;
  /** How many milliseconds a call may take if it names no timeout. Default: 5000. */
  readonly timeoutMs?: number;
  /** How many milliseconds `connect` may take. Default: 10000. */
  readonly connectTimeoutMs?: number;
  /**
   * Whether requests to the same node share a stream, which is many times faster than a gRPC call for each. Use false
   * if a proxy between the client and the nodes has to see each call. Default: true.
   */
  readonly pipelining?: boolean;
  /** For clusters that use TLS. Default: no TLS. */
  readonly tls?: TlsOptions;
  /** Aborts connecting. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Which replica of the region is asked first.
 *
 * - `layout`: the first one in the layout's order of preference. Each key then has one home in the region, which keeps
 *   caches warm.
 * - `round-robin`: each request begins with the next replica.
 * - `least-loaded`: the replica with the fewest unanswered requests of this client.
 * - `latency`: the replica that has answered fastest recently. One request in twenty goes to another one, to measure
 *   it.
 * - `weighted`: a random replica, in proportion to `weights` by node id. A node without a weight counts as 1, and one
 *   with weight 0 is used only if the other replicas have failed or stalled. An id that the cluster does not have is
 *   no error, because that node may join later or may have left.
 */
export type Balancing =
  | "layout"
  | "round-robin"
  | "least-loaded"
  | "latency"
  | { readonly policy: "weighted"; readonly weights: Weights };

/** The weights of nodes, by their ids. */
type Weights = Readonly<Record<string, number>> | ReadonlyMap<string, number>;

/** Returns a copy, which later changes of the caller do not reach. */
export function weightsByNode(weights: Weights): ReadonlyMap<string, number> {
  return new Map(types.isMap(weights) ? weights : Object.entries(weights));
}

/** How to verify the certificates of a cluster that uses TLS, and what to show to one that asks clients for theirs. */
export interface TlsOptions {
  /** The authority that signed the nodes' certificates, as PEM. Default: the authorities that Node.js trusts. */
  readonly ca?: Uint8Array;
  /** The client's own certificate, as PEM. */
  readonly cert?: Uint8Array;
  /** The private key of the client's certificate, as PEM. */
  readonly key?: Uint8Array;
  /**
   * The path of the authority, instead of `ca`. The files are read again every ten seconds, and new connections use them. So a
   * program that runs for months needs no restart when certificates are renewed.
   */
  readonly caFile?: string;
  /** The path of the client's own certificate, instead of `cert`. Needs `caFile`. */
  readonly certFile?: string;
  /** The path of its private key, instead of `key`. */
  readonly keyFile?: string;
}

/** The options of every call. */
export interface CallOptions {
  /** How many replicas to wait for. */
  readonly consistency?: Consistency;
  /**
   * How many milliseconds the call may take, including retries and failover. After that it fails with
   * DEADLINE_EXCEEDED.
   */
  readonly timeoutMs?: number;
  /** Aborts the call with CANCELLED. A write that was already sent may still be applied: see `maybeApplied`. */
  readonly signal?: AbortSignal | undefined;
}

/** Names a write, so that it can be repeated, even by another process, and is applied only once. */
export interface RequestOptions {
  /**
   * 1 to 256 characters that name one write of one key. The same name with another key is another write.
   *
   * A call with a name first asks every replica of the key, in all regions, whether it knows that name. If one does,
   * the result is that of the write that was applied, whatever this call would write. If no replica knows the name and
   * some cannot be asked, the call rejects with the reason `MAYBE_APPLIED` and has done nothing.
   *
   * Replicas remember a name for ten minutes, or for the server's `request_id_window_ms`. Do not repeat a write after
   * that. Default: a random name, which only this call and its own retries use.
   */
  readonly requestId?: string;
  /**
   * Says that no write with this `requestId` was sent before, so that the replicas need not be asked. Default: false,
   * which is always safe.
   */
  readonly firstAttempt?: boolean;
}

/** The options of every write. */
export interface UpdateOptions extends CallOptions, RequestOptions {
  /**
   * Whether to accept the write even if too few replicas are alive for its consistency. Other nodes of their regions
   * then keep copies on disk, which count as `fallbackAcks`, and hand them over when the replicas return. Until then,
   * reads may miss the write at any consistency (R + W > N does not hold), because they do not ask those nodes. A retry
   * of such a write may end with `maybeApplied`. Default: false.
   */
  readonly sloppy?: boolean;
  /**
   * Applies to writes of registers, including those in maps. With true, the write wins over everything that was
   * acknowledged at an overlapping consistency before it began, even if the clocks of the nodes differ. This takes an
   * additional round trip between the replicas. With false, the clocks decide. For an add to a counter, true means
   * that it brings back no total that was cleared in this way, or has expired. An add of a member or an enable
   * shortens an earlier end for certain only if the call or the bucket says true. Default: the bucket's default on the
   * server, or else true if the consistency needs replicas of one region only, as LOCAL_QUORUM does.
   */
  readonly order?: boolean;
}

/** How long written data lasts. */
export interface Lifetime {
  /**
   * Milliseconds until the data expires, from 1 to 2^52, or "never". The clock of the node that takes the write counts.
   * Default: the bucket's default on the server, or else "never".
   */
  readonly ttlMs?: number | "never";
}

/** The options of updates that write data. */
export interface LastingOptions extends UpdateOptions, Lifetime {}

/** The options of a put or delete of a whole value. */
export interface WriteOptions extends UpdateOptions {
  /**
   * The context of a read. The write replaces what that read returned. What was written since then, here or elsewhere,
   * stays.
   */
  readonly context?: Uint8Array;
}

/**
 * The options of a put, with its conditions. If a condition is not met, the put rejects with
 * `reason: "CONDITION_FAILED"`, and nothing was written, unless the error has `maybeApplied`. The condition is checked on what the replicas of the
 * consistency level hold. It is no lock: two concurrent puts may both meet it, and are then merged as concurrent
 * writes.
 */
export interface PutOptions extends WriteOptions, Lifetime {
  /** Writes only if the key holds nothing. */
  readonly ifAbsent?: boolean;
  /**
   * The context of a read. Writes only if the key has not changed since that read, and then replaces its value, as
   * `context` does.
   */
  readonly ifUnchanged?: Uint8Array;
}

/** The options for reading many elements. Each page is a call of its own, to which the call options apply. */
export interface PageOptions extends CallOptions {
  /** The most elements that one call fetches, from 1 to 1000. Default: the server decides. */
  readonly pageSize?: number;
}

export const TIMEOUT_MS_DEFAULT = 5_000;
export const CONNECT_TIMEOUT_MS_DEFAULT = 10_000;
const TIMEOUT_MS_MAX = 2 ** 31 - 1;
const ENDPOINTS_MAX = 64;

/** @param name of the option that it is */
export function checkTimeoutMs(timeoutMs: number, name = "timeoutMs"): number {
  if (Number.isFinite(timeoutMs) && timeoutMs > 0 && timeoutMs <= TIMEOUT_MS_MAX) return timeoutMs;
  throw AtollError.invalid(
    name,
    `${name} is ${given(timeoutMs)}: use milliseconds above 0, up to ${TIMEOUT_MS_MAX}`,
  );
}

/** The value for "never" on the wire. */
export const NEVER_EXPIRES = String(2n ** 64n - 1n);
const TTL_MS_MAX = 2 ** 52;

/** 0 leaves the choice to the server. */
export function checkTtl({ ttlMs }: Lifetime): number | "never" {
  if (ttlMs === undefined) return 0;
  if (ttlMs === "never") return ttlMs;
  if (Number.isInteger(ttlMs) && ttlMs >= 1 && ttlMs <= TTL_MS_MAX) return ttlMs;
  throw AtollError.invalid(
    "ttlMs",
    `ttlMs is ${given(ttlMs)}: use a whole number from 1 to 2^52 (${TTL_MS_MAX}), or "never"`,
  );
}

/** 0 leaves the choice to the server. The server checks the upper bound. */
export function checkPageSize(pageSize: number | undefined): number {
  if (pageSize === undefined) return 0;
  if (Number.isInteger(pageSize) && pageSize >= 1 && pageSize < 2 ** 32) return pageSize;
  throw AtollError.invalid("pageSize", `pageSize is ${given(pageSize)}: use a whole number from 1 to 1000`);
}

export function checkEndpoints(endpoints: readonly string[]): readonly string[] {
  if (!Array.isArray(endpoints))
    throw AtollError.invalid("endpoints", 'endpoints is no list: give addresses like ["127.0.0.1:7400"]');
  if (endpoints.length === 0 || endpoints.length > ENDPOINTS_MAX) {
    throw AtollError.invalid(
      "endpoints",
      `endpoints has ${endpoints.length} entries: give 1 to ${ENDPOINTS_MAX}`,
    );
  }
  for (const endpoint of endpoints) checkEndpoint(endpoint);
  return [...endpoints];
}

const HOST_AND_PORT = /^(\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):([0-9]{1,5})$/;

export function checkEndpoint(endpoint: string): string {
  const port = Number(HOST_AND_PORT.exec(endpoint)?.[2]);
  if (port >= 1 && port <= 65_535) return endpoint;
  throw AtollError.invalid(
    "endpoints",
    `endpoint ${givenText(endpoint)} is not host:port, like 127.0.0.1:7400`,
  );
}

/** Checks for JavaScript callers what TypeScript has already checked for others. */
function isObject(value: object | null): boolean {
  return typeof value === "object" && value !== null;
}

export function checkBalancing(balancing: Balancing): Balancing {
  if (typeof balancing === "string") {
    if (["layout", "round-robin", "least-loaded", "latency"].includes(balancing)) return balancing;
  } else if (balancing.policy === "weighted" && isObject(balancing.weights)) {
    const bad = [...weightsByNode(balancing.weights)].find(
      ([, weight]) => !(Number.isFinite(weight) && weight >= 0),
    );
    if (bad === undefined) return balancing;
    throw AtollError.invalid(
      "balancing",
      `the weight of node "${bad[0]}" is ${givenText(bad[1])}: use a number from 0`,
    );
  }
  throw AtollError.invalid(
    "balancing",
    'balancing is unknown: use "layout", "round-robin", "least-loaded", "latency" or { policy: "weighted", weights }',
  );
}
