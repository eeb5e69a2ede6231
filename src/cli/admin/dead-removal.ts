/**
 * Removes dead members, and tells the operator what else that does: it may lose partitions, weaken quorums, fill disks, and end a change of
 * the layout or the way back from an upgrade.
 */
import {
  type AdminClient,
  AtollError,
  type ClusterStatus,
  type LayoutMember,
  type LayoutReport,
} from "../../client/index.js";
import { machineKeyOf, withBytesLacking } from "../../topology/index.js";
import type { EndpointOptions } from "../client-options.js";
import { confirmRemoval, requireTerminal } from "../confirm-removal.js";
import { nodesNamed } from "./layout-edits.js";
import { differencesFrom, isUnderWay } from "./layout-outcome.js";
import { type Receiver, roomText } from "./layout-text.js";

export interface RemovalOptions extends EndpointOptions {
  readonly lost?: boolean;
  readonly yes?: boolean;
  /** The names are those of regions, and not of nodes or hosts. */
  readonly areRegions?: boolean;
}

const KEEP_DISKS =
  "Keep their disks: a removed node that starts again saves its writes to a quarantine file. " +
  "First create an empty file quarantine-all in its data folder, so that it also saves the rows that it believes other nodes have.";
const NO_COPY =
  "warning: the nodes that are left have no complete copy of some partitions. Once the others are removed, keys will be missing, and " +
  `"atoll admin status" will not say so. ${KEEP_DISKS}`;
const NO_ROOM =
  "The copying does not wait for room, and a node whose disk runs full serves none of its partitions. " +
  "A removal cannot be undone: make room first, or replace the dead node.";
const STILL_RUNNING =
  "A node that runs is only cut off from the one that was asked. Its removal ends it, and the cluster loses the writes that only " +
  "removed nodes have. Mend the network instead, or stop it for good first.";
const WEAK_QUORUM =
  'warning: until "atoll admin status" says SAFE, reads and conditions at QUORUM may miss the last writes at that level. ' +
  "Use ALL meanwhile where that matters.";
const NO_WAY_BACK =
  "warning: the upgrade of this cluster is not finalized, and after this removal no node can go back to the earlier version. " +
  "Start all nodes that are away with this version, also the lost ones: the first release cannot follow the removal, " +
  'and may not save their writes to a quarantine. Run "atoll admin finalize" afterwards.';

/**
 * Asks for a confirmation, unless the options have one, and then calls `remove`.
 *
 * @param names what the operator has to type
 * @param remove is given the present layout, if the node tells it
 */
export async function removeDead<Result>(
  admin: AdminClient,
  names: string,
  { areRegions, lost, timeout: timeoutMs, yes }: RemovalOptions,
  remove: (layout: LayoutReport | undefined) => Promise<Result>,
): Promise<Result> {
  const describe = (): Promise<LayoutReport | undefined> =>
    admin.layout.describe({ timeoutMs }).catch(withoutReport);
  const [status, before] = await Promise.all([admin.cluster({ timeoutMs }).catch(asRefusal), describe()]);
  const named = before === undefined ? [] : membersNamed(before, names.split(" "), areRegions === true);
  const warnings = [
    warningOfRunning(status, named),
    warningOfCopies(status),
    warningOfRoom(status, before, names),
  ];
  for (const warning of warnings) if (warning !== undefined) process.stderr.write(`${warning}\n`);
  if (lost === true) {
    const holdNoData = named.length > 0 && named.every(({ partitions }) => partitions === 0);
    if (!holdNoData) process.stderr.write(`${WEAK_QUORUM}\n`);
    const own = await admin.status({ timeoutMs }).catch(asRefusal);
    if (!(own instanceof AtollError) && own.isUpgradeOpen) process.stderr.write(`${NO_WAY_BACK}\n`);
  }
  if (yes !== true) await confirmRemoval(names);
  const result = await remove(before);
  const cancelled =
    before !== undefined && isUnderWay(before) ? cancelledSteps(before, await describe()) : [];
  if (cancelled.length > 0)
    process.stderr.write(
      `The removal has ended the change that was under way: ${cancelled.join(", ")}. Plan again what is left of it.\n`,
    );
  return result;
}

/**
 * A removal that nobody can confirm still asks the cluster, so that the operator sees its warnings before adding `--yes`. Whatever else
 * fails then, the missing confirmation is the error.
 */
export function failUnconfirmedFirst({ yes }: RemovalOptions, error: unknown): never {
  if (yes !== true) requireTerminal();
  throw error;
}

function membersNamed(layout: LayoutReport, names: readonly string[], areRegions: boolean): LayoutMember[] {
  if (areRegions) return layout.members.filter(({ region }) => names.includes(region));
  const nodeIds = nodesNamed(layout, names);
  return layout.members.filter(({ nodeId }) => nodeIds.includes(nodeId));
}

/** The node that is asked refuses to remove a member that it hears itself. It does not go by what the others hear. */
function warningOfRunning(
  status: ClusterStatus | AtollError,
  named: readonly LayoutMember[],
): string | undefined {
  if (status instanceof AtollError) return undefined;
  const heard = new Set(status.members.filter(({ isAlive }) => isAlive).map(({ nodeId }) => nodeId));
  const running = named.filter(({ isAlive, nodeId }) => !isAlive && heard.has(nodeId));
  if (running.length === 0) return undefined;
  return `warning: other members still hear ${running.map(({ nodeId }) => nodeId).join(", ")}. ${STILL_RUNNING}`;
}

/** The result is undefined if the nodes that are left have every partition, or if the node is of a version that cannot tell. */
function warningOfCopies(status: ClusterStatus | AtollError): string | undefined {
  if (status instanceof AtollError)
    return status.code === "UNIMPLEMENTED" ? undefined : uncheckedText(status.message);
  if (status.risks.some(({ kind }) => kind === "no-copy")) return NO_COPY;
  const silence = status.risks.find(({ kind }) => kind === "no-report");
  return silence === undefined ? undefined : uncheckedText(silence.message);
}

function uncheckedText(why: string): string {
  return (
    `warning: the copies on the nodes that are left could not be checked (${why}). ` +
    `Keys may be missing once the others are removed. ${KEEP_DISKS}`
  );
}

/** The result is undefined if the data fits, or if nobody knows. A region that is given up names no node, and nobody takes its data over. */
function warningOfRoom(
  status: ClusterStatus | AtollError,
  layout: LayoutReport | undefined,
  names: string,
): string | undefined {
  if (status instanceof AtollError || layout === undefined) return undefined;
  const taken = partitionsTakenOver(layout, nodesNamed(layout, names.split(" ")));
  const cramped = roomText({ members: receiversOf(status, taken) });
  return cramped === "" ? undefined : `warning: ${cramped}. ${NO_ROOM}`;
}

/**
 * Estimates how many partitions each node gets, because no node tells the layout after a removal beforehand. Each partition goes to the node
 * of the region that has the fewest for its capacity. Where each zone has one copy, it stays in its zone. A host whose cores have
 * all partitions between them gets more only if no other host can take them.
 */
function partitionsTakenOver(layout: LayoutReport, gone: readonly string[]): ReadonlyMap<string, number> {
  const { members, moves, partitionCount, replicasPerRegion } = layout;
  const taken = new Map<string, number>();
  // A removal ends the moves, so a partition counts neither for a node that still gets it nor for one that has handed it over.
  const passing = Map.groupBy(
    moves.flatMap(({ from, step, to }) => (step === "leave" ? from : to)),
    (nodeId) => nodeId,
  );
  const heldBy = ({ nodeId, partitions }: LayoutMember): number =>
    partitions - (passing.get(nodeId)?.length ?? 0) + (taken.get(nodeId) ?? 0);
  for (const dead of members.filter(({ nodeId }) => gone.includes(nodeId))) {
    const staying = members.filter(
      ({ capacity, nodeId, region }) => region === dead.region && capacity > 0 && !gone.includes(nodeId),
    );
    const ofZone = staying.filter(({ zone }) => zone === dead.zone);
    const zones = new Set(staying.map(({ zone }) => zone));
    const takers = zones.size === replicasPerRegion && ofZone.length > 0 ? ofZone : staying;
    const hosts = [...Map.groupBy(takers, machineKeyOf).values()];
    for (let left = heldBy(dead); left > 0; left--) {
      const lacking = hosts.filter(
        (cores) => cores.reduce((sum, core) => sum + heldBy(core), 0) < partitionCount,
      );
      const [next] = (lacking.length > 0 ? lacking.flat() : takers)
        .filter((member) => heldBy(member) < partitionCount)
        .sort((a, b) => heldBy(a) / a.capacity - heldBy(b) / b.capacity);
      if (next !== undefined) taken.set(next.nodeId, (taken.get(next.nodeId) ?? 0) + 1);
    }
  }
  return taken;
}

/** Counts as the nodes do for a plan: all partitions have the mean size, and a disk without a report lacks nothing. */
function receiversOf({ members }: ClusterStatus, taken: ReadonlyMap<string, number>): Receiver[] {
  const known = members.filter(({ dataBytes, diskTotalBytes }) => dataBytes > 0 && diskTotalBytes > 0);
  const bytes = known.reduce((sum, { dataBytes }) => sum + dataBytes, 0);
  const partitions = known.reduce((sum, { partitionsHeld }) => sum + partitionsHeld, 0);
  const receivers = members.map(({ nodeId }) => ({
    nodeId,
    bytesReceived: Math.round(((taken.get(nodeId) ?? 0) * bytes) / Math.max(1, partitions)),
  }));
  return withBytesLacking(receivers, new Map(members.map((member) => [member.nodeId, member])));
}

/** What the change was to do for the members that stay, and will not do any more. */
function cancelledSteps(before: LayoutReport, after: LayoutReport | undefined): string[] {
  if (after === undefined) return [];
  const staying = new Set(after.members.filter(({ isLeaving }) => !isLeaving).map(({ nodeId }) => nodeId));
  return differencesFrom(
    { ...before, members: before.members.filter(({ nodeId }) => staying.has(nodeId)) },
    after,
  );
}

/** Nodes of earlier versions do not have this report, so the removal goes on without it. If the node is away, the removal fails next. */
function withoutReport(error: unknown): undefined {
  if (error instanceof AtollError) return undefined;
  throw error;
}

/** The removal goes on without the status of the cluster, and tells why it has none. */
function asRefusal(error: unknown): AtollError {
  if (error instanceof AtollError) return error;
  throw error;
}
