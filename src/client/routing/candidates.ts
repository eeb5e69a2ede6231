/** The order in which nodes are tried for one request. */
import { hostIdOf } from "../../topology/index.js";
import type { BalancingPolicy } from "./balancing.js";
import type { NodeHandle } from "./node-handle.js";
import type { RegionNodes, Route } from "./routing-table.js";

/** What decides the order beside the route. */
interface CandidateRules {
  readonly policy: BalancingPolicy;
  /** True when the region has just shown that it lacks the replicas for this request. */
  isOut(region: string): boolean;
  /** True when the node alone has shown that. */
  isLacking(node: NodeHandle): boolean;
  readonly passed: CallFailures;
}

/** What one request has learned of regions and nodes. It may grow while the candidates are taken. */
export interface CallFailures {
  /** They refused this very request, and their other nodes would, too. */
  readonly refused: readonly string[];
  /** Several of their nodes did not answer, so the others come last. */
  readonly silent: readonly string[];
  /** The ids of the nodes that have failed it, or are silent. */
  readonly failed: readonly string[];
}

export const NONE_PASSED: CallFailures = { refused: [], silent: [], failed: [] };

/**
 * The node to try first while nothing has gone wrong: the policy's choice among the replicas at home. Undefined if that one has failed of late.
 * Most requests need no other, and so never list their `candidates`.
 */
export function usualCandidate({ home }: Route, policy: BalancingPolicy): NodeHandle | undefined {
  const [first] = currentFirst(policy, home.replicas);
  return first?.isAvoided === false ? first : undefined;
}

/**
 * The nodes to try for one request, best first: replicas at home by the policy, those that are slow, stalled or catch up after the others, other
 * nodes at home (they forward), replicas elsewhere from the fastest region on, other nodes elsewhere. Nodes and regions that failed of late, or are
 * silent, come after all others, as a last resort.
 */
export function* candidates(
  { away: regions, home }: Route,
  rules: CandidateRules,
): Generator<NodeHandle, undefined> {
  const lastResort: NodeHandle[] = [];
  if (rules.isOut(home.region)) {
    lastResort.push(...home.replicas, ...home.others);
  } else {
    yield* available(currentFirst(rules.policy, home.replicas), rules, lastResort);
    yield* forwarders(home.others, rules, lastResort);
  }
  const away = fastestFirst(regions).filter(({ region, replicas, others }) => {
    const isOut = rules.isOut(region);
    if (isOut) lastResort.push(...replicas, ...others);
    return !isOut;
  });
  for (const { replicas } of away) yield* available(rules.policy.order(replicas), rules, lastResort);
  for (const { others } of away) yield* forwarders(others, rules, lastResort);
  for (const node of lastResort) {
    if (!rules.passed.refused.includes(node.region)) yield node;
  }
}

/**
 * Orders replicas by the policy. Slow ones come after the others, then those that catch up, then spares, then those that have stalled. Now and
 * then, a replica that catches up keeps its first place, so that its reply tells whether it still does.
 */
function currentFirst(policy: BalancingPolicy, replicas: readonly NodeHandle[]): readonly NodeHandle[] {
  const ordered = policy.order(replicas);
  const [first] = ordered;
  if (!ordered.some(isPassedOver) || (first?.isCatchingUp === true && !first.isStalled && first.claimTrial()))
    return ordered;
  const rank = (node: NodeHandle): number =>
    node.isStalled ? 4 : policy.isSpare?.(node) === true ? 3 : node.isCatchingUp ? 2 : node.isSlow ? 1 : 0;
  return ordered.toSorted((a, b) => rank(a) - rank(b));
}

function isPassedOver(node: NodeHandle): boolean {
  return node.isCatchingUp || node.isSlow || node.isStalled;
}

function* available(
  nodes: readonly NodeHandle[],
  rules: CandidateRules,
  lastResort: NodeHandle[],
): Generator<NodeHandle, undefined> {
  for (const node of nodes) {
    const { refused, silent } = rules.passed;
    if (refused.includes(node.region)) return;
    if (node.isAvoided || silent.includes(node.region) || rules.isLacking(node)) lastResort.push(node);
    else yield node;
  }
}

/**
 * Once a core has failed this request, the other cores of its host come last: they fail together, and may be many. A failure in an earlier
 * request does not count, because clients may reach only some of the ports of a host.
 */
function* forwarders(
  nodes: readonly NodeHandle[],
  rules: CandidateRules,
  lastResort: NodeHandle[],
): Generator<NodeHandle, undefined> {
  for (const node of available(rules.policy.order(nodes), rules, lastResort)) {
    const host = hostIdOf(node.nodeId);
    if (rules.passed.failed.some((nodeId) => hostIdOf(nodeId) === host)) lastResort.push(node);
    else yield node;
  }
}

/** By the best answer time seen; regions that were never asked keep the layout's order, after the others. */
function fastestFirst(regions: readonly RegionNodes[]): readonly RegionNodes[] {
  if (regions.length < 2) return regions;
  return regions
    .map((region) => ({ region, latencyMs: bestLatencyMs(region) }))
    .sort((a, b) => (a.latencyMs === b.latencyMs ? 0 : a.latencyMs - b.latencyMs))
    .map(({ region }) => region);
}

function bestLatencyMs({ replicas, others }: RegionNodes): number {
  return [...replicas, ...others].reduce(
    (best, { latencyMs }) => Math.min(best, latencyMs ?? Number.POSITIVE_INFINITY),
    Number.POSITIVE_INFINITY,
  );
}
