import { channelSecurity } from "./channels/channel.js";
import { ownExpiryOf } from "./channels/own-expiry.js";
import { AtollClient } from "./client.js";
import { wireConsistency } from "./options/consistency.js";
import { CONNECT_OPTIONS, checkOptions } from "./options/option-names.js";
import {
  CONNECT_TIMEOUT_MS_DEFAULT,
  type ConnectOptions,
  checkBalancing,
  checkEndpoints,
  checkTimeoutMs,
  TIMEOUT_MS_DEFAULT,
} from "./options/settings.js";
import { authorizationOf } from "./options/sign-in.js";
import { balancingPolicy } from "./routing/balancing.js";
import { ClusterView } from "./routing/cluster-view.js";
import { Dispatcher } from "./routing/dispatcher.js";
import { fetchFirstLayout } from "./routing/layout-source.js";
import { RETRY_BUDGET_LIMITS, RetryBudgets } from "./routing/retry-budget.js";

/**
 * Connects to a cluster: learns its layout from the first endpoint that answers, and from then on goes straight to the
 * nodes that hold each key.
 *
 * ```ts
 * const db = await connect({ endpoints: ["127.0.0.1:7400"], region: "eu-west" });
 * await db.register("profiles").put("u42", { name: "Ada" });
 * ```
 *
 * @throws AtollError INVALID_ARGUMENT for options that cannot be, UNAVAILABLE or DEADLINE_EXCEEDED when no endpoint
 *   answered in time, CANCELLED when the signal fired
 */
export async function connect(options: ConnectOptions): Promise<AtollClient> {
  const { view, dispatcher } = await openCluster(options);
  return new AtollClient(view, dispatcher);
}

/** The cluster as a client sees it, and what sends requests to its nodes. Closing the dispatcher closes both. */
interface OpenCluster {
  readonly view: ClusterView;
  readonly dispatcher: Dispatcher;
}

/** What every kind of client is built on. @throws AtollError as `connect` */
export async function openCluster(options: ConnectOptions): Promise<OpenCluster> {
  checkOptions(options, CONNECT_OPTIONS, 'give an object like { endpoints: ["127.0.0.1:7400"] }');
  const endpoints = checkEndpoints(options.endpoints);
  const policy = balancingPolicy(checkBalancing(options.balancing ?? "layout"), Math.random);
  const terms = {
    security: channelSecurity(options.tls),
    authorization: authorizationOf(options),
    ownExpiry: ownExpiryOf(options.tls),
  };
  wireConsistency(options.consistency);
  const defaults = {
    consistency: options.consistency,
    timeoutMs: checkTimeoutMs(options.timeoutMs ?? TIMEOUT_MS_DEFAULT),
    regionOnly: options.regionOnly ?? false,
  };
  const connectTimeoutMs = checkTimeoutMs(
    options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS_DEFAULT,
    "connectTimeoutMs",
  );
  const first = await fetchFirstLayout(
    endpoints,
    terms,
    options.tls !== undefined,
    connectTimeoutMs,
    options.signal,
  );
  const budgets = new RetryBudgets(RETRY_BUDGET_LIMITS, performance.now());
  const pipelineTo = (options.pipelining ?? true) ? first.layout.clusterId : undefined;
  const channel = { ...terms, pipelineTo };
  const view = new ClusterView(
    first.layout,
    options.region ?? first.region,
    endpoints,
    channel,
    budgets.of("", performance.now()),
  );
  return { view, dispatcher: new Dispatcher(view, policy, budgets, defaults) };
}
