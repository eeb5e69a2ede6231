/** Fetches the cluster layout: at first from the endpoints that the caller gave, later from any known node. */
import { hostIdOf, hostOfAddress, hostsInTurn } from "../../topology/index.js";
import type { kv } from "../../wire/index.js";
import type { ChannelTerms } from "../channels/channel.js";
import { withTlsTold } from "../channels/tls-probe.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure, mayBeKnownElsewhere } from "../errors/attempt-failure.js";
import { onAbort } from "../options/on-abort.js";
import type { CallFailures } from "./candidates.js";
import { FailoverCall, type FailoverLimits } from "./failover-call.js";
import { NodeHandle } from "./node-handle.js";
import { RETRY_BUDGET_LIMITS, RetryBudget } from "./retry-budget.js";

/** Endpoints are tried until the time is up; each gets a quarter of a second before the next is asked as well. */
const PATIENCE_MS = 250;
const LIMITS: FailoverLimits = {
  roundsMax: Number.POSITIVE_INFINITY,
  attemptsMax: Number.POSITIVE_INFINITY,
  patienceMs: () => PATIENCE_MS,
};

/** Connecting is rare and bounded by its own pauses. */
const NO_BUDGET = { ...RETRY_BUDGET_LIMITS, tokensMax: 1_000, tokensPerSecond: 1_000 };

interface FirstLayout {
  readonly layout: kv.Layout__Output;
  /** The region of the node that answered. */
  readonly region: string;
}

interface Told extends FirstLayout {
  /** Of the node that answered. */
  readonly nodeId: string | undefined;
  readonly by: NodeHandle | undefined;
}

/** How long `connect` waits for endpoints outside the layout to tell which cluster they belong to. */
const STRANGERS_TIMEOUT_MS = 1_000;
const ASKED_ONCE: FailoverLimits = { ...LIMITS, roundsMax: 1, attemptsMax: 1 };

/**
 * Asks the endpoints for the layout, in their order, again and again until one gives it. Those that it does not name are
 * asked whether they are of the same cluster.
 * @throws AtollError the last failure when the time is up, or at once where waiting mends nothing, with the endpoints in its
 *   message; INVALID_ARGUMENT for endpoints of two clusters
 */
export async function fetchFirstLayout(
  endpoints: readonly string[],
  terms: Omit<ChannelTerms, "pipelineTo">,
  usesTls: boolean,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<FirstLayout> {
  const deadlineMs = performance.now() + timeoutMs;
  const nodes = endpointHandles(endpoints, terms);
  try {
    const first = await askWithSpares(nodes, terms, usesTls, deadlineMs, signal);
    await checkOneCluster(nodes, first, deadlineMs, signal);
    return first;
  } catch (thrown) {
    const error = AtollError.from(thrown);
    const { code, reason, message, metadata } = error;
    // grpc-js calls some broken connections INTERNAL, which the SDK keeps for defects.
    const isBroken = code === "INTERNAL" && attemptFailure(error).scope === "node";
    throw new AtollError({
      code: isBroken ? "UNAVAILABLE" : code,
      reason,
      message: `not connected${endpoints.length === 1 ? "" : ` to any of ${endpoints.join(", ")}`}, so nothing was sent: ${message}`,
      metadata,
      cause: thrown,
    });
  } finally {
    for (const node of nodes) node.close();
  }
}

/** Spare connections are made after this time, and again whenever the wait has doubled. */
const SPARES_MS = 1_000;

/**
 * An endpoint may be a balancer, which keeps a connection at a node that hangs or is not ready. So each endpoint that is not at work on an
 * answer is also asked once on a spare connection. The next spares replace it. On a slow link that happens before its handshake is over, so
 * the layout is not sent twice. The failure of a spare counts only if it is a refused sign-in, which must not be repeated.
 */
async function askWithSpares(
  nodes: readonly NodeHandle[],
  terms: Omit<ChannelTerms, "pipelineTo">,
  usesTls: boolean,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<Told> {
  if (signal?.aborted) throw AtollError.cancelled(signal.reason);
  const asking = new AbortController();
  const unheed = signal && onAbort(signal, () => asking.abort(signal.reason));
  let spares: readonly NodeHandle[] = [];
  let sparing: AbortController | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<Told>((resolve, reject) => {
      const renewSpares = (waitedMs: number): void => {
        if (performance.now() + waitedMs < deadlineMs)
          timer = setTimeout(renewSpares, waitedMs, 2 * waitedMs);
        if (spares.some((spare) => spare.isAtWork)) return;
        sparing?.abort();
        sparing = new AbortController();
        const idle = nodes.filter((node) => !node.isAtWork).map(({ address }) => address);
        const opened = endpointHandles(idle, terms);
        spares = opened;
        void askOneOf(opened, { ...LIMITS, roundsMax: 1 }, deadlineMs, sparing.signal)
          .then(resolve, (thrown: unknown) => {
            const error = AtollError.from(thrown);
            if (error.reason === "NOT_SIGNED_IN" && !mayBeKnownElsewhere(error)) reject(error);
          })
          .finally(() => {
            for (const spare of opened) spare.close();
          });
      };
      timer = setTimeout(renewSpares, SPARES_MS, SPARES_MS);
      const explain = (failure: Error, address: string) => withTlsTold(failure, address, usesTls);
      askOneOf(nodes, LIMITS, deadlineMs, asking.signal, explain).then(resolve, reject);
    });
  } finally {
    clearTimeout(timer);
    unheed?.();
    asking.abort();
    sparing?.abort();
  }
}

/** Each host is a region of its own: its cores fall silent together, and that says nothing about another host. */
function endpointHandles(
  endpoints: readonly string[],
  terms: Omit<ChannelTerms, "pipelineTo">,
): readonly NodeHandle[] {
  const channel = { ...terms, pipelineTo: undefined };
  return endpoints.map((endpoint) => new NodeHandle(endpoint, hostOfAddress(endpoint), endpoint, channel));
}

async function askOneOf(
  nodes: readonly NodeHandle[],
  limits: FailoverLimits,
  deadlineMs: number,
  signal: AbortSignal | undefined,
  explain?: (failure: Error, address: string) => Promise<Error>,
): Promise<Told> {
  let by: NodeHandle | undefined;
  const addresses = new Map(nodes.map((node) => [node.calls, node.address]));
  const { header, layout } = await FailoverCall.run<kv.GetLayoutResponse__Output>({
    send: (calls, _isRetry, options, done) =>
      calls.getLayout({ knownVersion: 0 }, options, (error, reply) => {
        if (error === null || explain === undefined) done(error, reply);
        else void within(options.deadlineMs, explain(error, addresses.get(calls) ?? ""), error).then(done);
      }),
    candidates: (passed) => silentHostsLast(nodes, passed),
    isWrite: false,
    deadlineMs,
    signal,
    budget: new RetryBudget(NO_BUDGET, performance.now()),
    limits,
    onAnswer: (node) => {
      by = node;
    },
  });
  if (layout === null) throw new Error("the node answered without a layout");
  return { layout, region: header?.region ?? "", nodeId: header?.nodeId, by };
}

/** The order of the endpoints decides the default region. So it holds until two ports of a host have been silent. */
function* silentHostsLast(
  nodes: readonly NodeHandle[],
  passed: CallFailures,
): Generator<NodeHandle, undefined> {
  const last: NodeHandle[] = [];
  for (const node of nodes) {
    if (passed.silent.includes(node.region)) last.push(node);
    else yield node;
  }
  yield* last;
}

/** What is explained in time, or else the failure as it is. */
function within(deadlineMs: number, explained: Promise<Error>, failure: Error): Promise<Error> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Error>((resolve) => {
    timer = setTimeout(() => resolve(failure), Math.max(0, deadlineMs - performance.now()));
  });
  return Promise.race([explained, late]).finally(() => clearTimeout(timer));
}

/**
 * Asks the endpoints that the layout does not contain for their cluster. Endpoints that do not answer are skipped:
 * they may be down.
 */
async function checkOneCluster(
  nodes: readonly NodeHandle[],
  first: Told,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const known = new Set(first.layout.members.map(({ clientAddress }) => clientAddress));
  const strangers = nodes.filter((node) => node.address !== first.by?.address && !known.has(node.address));
  const byMs = Math.min(deadlineMs, performance.now() + STRANGERS_TIMEOUT_MS);
  await Promise.all(
    strangers.map(async (node) => {
      const told = await askOneOf([node], ASKED_ONCE, byMs, signal).catch(() => undefined);
      const clusterId = told?.layout.clusterId ?? first.layout.clusterId;
      if (clusterId !== first.layout.clusterId)
        throw twoClusters(first, { address: node.address, clusterId });
    }),
  );
  if (signal?.aborted) throw AtollError.cancelled(signal.reason);
}

/** With endpoints of two clusters, the first reply would decide which of them is written to. */
function twoClusters(
  { by, layout }: Told,
  other: { readonly address: string; readonly clusterId: string },
): AtollError {
  return AtollError.invalid(
    "endpoints",
    `${by?.address} is of cluster "${layout.clusterId}", and ${other.address} of "${other.clusterId}": give endpoints of one cluster`,
  );
}

const REFRESH_TIMEOUT_MS = 2_000;
const REFRESH_ATTEMPTS = 8;
/**
 * A layout of more partitions is given more time, in proportion. On a slow line, the next node would only send the same bytes again, and
 * each of them would count as silent.
 */
const QUICK_PARTITIONS = 4_096;

/** What a client knows when it looks for a newer layout. */
interface KnownLayout {
  readonly clusterId: string;
  readonly version: bigint;
}

/** Where a connected client gets later layouts from: the nodes that it knows, and its endpoints. */
export class LayoutSource {
  readonly #endpoints: readonly string[];
  readonly #terms: Omit<ChannelTerms, "pipelineTo">;
  readonly #budget: RetryBudget;
  readonly #signal: AbortSignal;
  readonly #slowness: number;
  #turn = 0;

  constructor(
    endpoints: readonly string[],
    terms: Omit<ChannelTerms, "pipelineTo">,
    budget: RetryBudget,
    signal: AbortSignal,
    partitionCount = 0,
  ) {
    this.#slowness = Math.max(1, partitionCount / QUICK_PARTITIONS);
    this.#endpoints = endpoints;
    this.#terms = terms;
    this.#budget = budget;
    this.#signal = signal;
  }

  /**
   * Asks the nodes for a layout newer than the known one; undefined when there is none. If none of them answers, all may have
   * been replaced or moved, and the endpoints are asked for the layout that they have.
   * @throws AtollError when nobody answers
   */
  async newerLayout(
    nodes: readonly NodeHandle[],
    known: KnownLayout,
  ): Promise<kv.Layout__Output | undefined> {
    try {
      return await askForNewer(nodes, known, this.#budget, this.#signal, this.#slowness);
    } catch (thrown) {
      if (this.#signal.aborted) throw thrown;
      // An endpoint that is away must not hide a refused sign-in, after which the client stops asking.
      const isRefused = AtollError.from(thrown).reason === "NOT_SIGNED_IN";
      return this.#askWith([], this.#endpoints, known.clusterId).catch((later: unknown) => {
        throw isRefused ? thrown : later;
      });
    }
  }

  /**
   * The layout as one of the nodes has it, or an endpoint that is none of them. Another one is asked each time: while members
   * move, some still have the former addresses.
   * @param passed their addresses are not asked
   * @throws AtollError when nobody answers
   */
  layoutInTurn(
    nodes: readonly NodeHandle[],
    clusterId: string,
    passed: readonly NodeHandle[] = [],
  ): Promise<kv.Layout__Output | undefined> {
    const known = new Set([...nodes, ...passed].map(({ address }) => address));
    const others = this.#endpoints.filter((endpoint) => !known.has(endpoint));
    return this.#askWith(nodes, others, clusterId);
  }

  /**
   * Like `layoutInTurn`, but no endpoint is asked.
   * @throws AtollError when nobody answers
   */
  layoutOfNodes(nodes: readonly NodeHandle[], clusterId: string): Promise<kv.Layout__Output | undefined> {
    return this.#askWith(nodes, [], clusterId);
  }

  /** Whether this node of the cluster answers at this address. Never rejects. */
  async isAt(address: string, nodeId: string, clusterId: string): Promise<boolean> {
    const nodes = endpointHandles([address], this.#terms);
    try {
      const byMs = performance.now() + STRANGERS_TIMEOUT_MS;
      const told = await askOneOf(nodes, ASKED_ONCE, byMs, this.#signal);
      return told.nodeId === nodeId && told.layout.clusterId === clusterId;
    } catch {
      return false;
    } finally {
      for (const node of nodes) node.close();
    }
  }

  async #askWith(
    nodes: readonly NodeHandle[],
    endpoints: readonly string[],
    clusterId: string,
  ): Promise<kv.Layout__Output | undefined> {
    const handles = endpointHandles(endpoints, this.#terms);
    const all = [...nodes, ...handles];
    const start = this.#turn % all.length;
    this.#turn += 1;
    const inTurn = [...all.slice(start), ...all.slice(0, start)];
    try {
      return await askForNewer(
        inTurn,
        { clusterId, version: 0n },
        this.#budget,
        this.#signal,
        this.#slowness,
      );
    } finally {
      for (const handle of handles) handle.close();
    }
  }
}

/**
 * Asks the nodes for a layout newer than the known one; undefined when the first that answers has none.
 * @param slowness how many times as long as usual an answer may take
 * @throws AtollError when none of them answers
 */
export async function askForNewer(
  nodes: readonly NodeHandle[],
  { clusterId, version }: KnownLayout,
  budget: RetryBudget,
  signal: AbortSignal,
  slowness = 1,
): Promise<kv.Layout__Output | undefined> {
  const reply = await FailoverCall.run<kv.GetLayoutResponse__Output>({
    send: (stub, _isRetry, options, done) =>
      stub.getLayout({ knownVersion: version.toString() }, options, (error, reply) => {
        const told = reply?.header?.clusterId ?? clusterId;
        done(told === clusterId ? error : strayNode(told), reply);
      }),
    candidates: () => hostsInTurn(nodes, ({ nodeId }) => hostIdOf(nodeId)).values(),
    isWrite: false,
    deadlineMs: performance.now() + slowness * REFRESH_TIMEOUT_MS,
    signal,
    budget,
    limits: { roundsMax: 1, attemptsMax: REFRESH_ATTEMPTS, patienceMs: () => slowness * PATIENCE_MS },
  });
  return reply.layout ?? undefined;
}

/** An address may have passed to another cluster. The next one is asked then. */
function strayNode(clusterId: string): AtollError {
  return new AtollError({
    code: "FAILED_PRECONDITION",
    reason: "WRONG_CLUSTER",
    message: `the node is of cluster "${clusterId}"`,
  });
}
