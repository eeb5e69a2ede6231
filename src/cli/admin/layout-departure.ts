/** Finds out whether a node that was to leave and does not answer any more has left the cluster, or has crashed. */
import { setTimeout as pause } from "node:timers/promises";
import { type AdminClient, AtollError, type LayoutReport } from "../../client/index.js";
import { hostsInTurn, machineKeyOf } from "../../topology/index.js";
import { type EndpointOptions, endpointsOf } from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { CommandFailure } from "../failure.js";

/** So many members are asked at most, beside the endpoints that the operator has named. */
const MEMBERS_MAX = 8;
/** The addresses of the layout may lead nowhere from the machine of the operator. */
const PATIENCE_MS = 3_000;
/** A member may learn of the departure a moment after the node that has left. */
const ROUNDS = 3;
const ROUND_PAUSE_MS = 500;

/** The node that a command follows. */
export interface AskedNode {
  readonly clusterId: string;
  readonly nodeId: string;
  /** These are the client addresses of the members, by their ids. */
  readonly addresses: ReadonlyMap<string, string>;
}

/** The addresses have to be fetched while the node still answers. The command goes on without them if it does not tell them. */
export async function askedNode(
  admin: AdminClient,
  { timeout: timeoutMs }: EndpointOptions,
): Promise<AskedNode> {
  const { clusterId, nodeId } = await admin.status({ timeoutMs });
  const addresses = await admin.addresses({ timeoutMs }).catch((error: unknown) => {
    if (error instanceof AtollError) return new Map<string, string>();
    throw error;
  });
  return { clusterId, nodeId, addresses };
}

export function isMember({ members }: LayoutReport, nodeId: string): boolean {
  return members.some((member) => member.nodeId === nodeId);
}

/**
 * Resolves to the latest layout that other members have, or to undefined if none of them tells one that is as new as `last`. They are
 * asked with the certificates and the sign-in of the command.
 */
export async function layoutElsewhere(
  asked: AskedNode,
  last: LayoutReport,
  options: EndpointOptions,
): Promise<LayoutReport | undefined> {
  const members = last.members.filter(({ isLeaving }) => !isLeaving);
  const staying = hostsInTurn(members, machineKeyOf)
    .toSorted((left, right) => Number(right.isAlive) - Number(left.isAlive))
    .flatMap(({ nodeId }) => asked.addresses.get(nodeId) ?? []);
  const endpoints = [...new Set([...endpointsOf(options), ...staying.slice(0, MEMBERS_MAX)])];
  let latest: LayoutReport | undefined;
  for (let round = 1; ; round++) {
    for (const layout of await Promise.all(endpoints.map((endpoint) => layoutAt(endpoint, asked, options))))
      if (layout !== undefined && layout.version >= (latest ?? last).version) latest = layout;
    if (latest === undefined || !isMember(latest, asked.nodeId) || round === ROUNDS) return latest;
    await pause(ROUND_PAUSE_MS);
  }
}

/** An address such as 127.0.0.1:7400 may lead to another cluster from here, whose layout says nothing. */
async function layoutAt(
  endpoint: string,
  asked: AskedNode,
  options: EndpointOptions,
): Promise<LayoutReport | undefined> {
  try {
    return await withAdmin(endpoint, options, async (admin) => {
      const { clusterId } = await admin.status({ timeoutMs: Math.min(options.timeout, PATIENCE_MS) });
      if (clusterId !== asked.clusterId) return undefined;
      return await admin.layout.describe({ timeoutMs: options.timeout });
    });
  } catch (error) {
    if (error instanceof CommandFailure) return undefined;
    throw error;
  }
}
