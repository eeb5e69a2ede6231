/** Nodes that join a running local cluster, and nodes that leave it. */
import { existsSync, rmSync } from "node:fs";
import { endpointOf } from "./address.js";
import { ClusterError } from "./cluster-error.js";
import {
  type ClusterFile,
  type ClusterNode,
  readPresentCluster,
  replaceClusterFile,
} from "./cluster-file.js";
import type { ClusterFolder } from "./cluster-folder.js";
import { type Growth, planGrowth, withoutNodes } from "./cluster-plan.js";
import { nodesNamed } from "./fault-targets.js";
import { LinksControl } from "./links/index.js";
import { checkNoOtherChange, memberIds, moveData } from "./move-data.js";
import { writeNodeConfig } from "./node-config.js";
import { findProcess, waitForProcess } from "./processes.js";
import type { Programs } from "./programs.js";
import { rereadSettings } from "./reread-settings.js";
import { otherPortsFor, startFailure } from "./start-errors.js";
import { holdingLock } from "./start-lock.js";
import { startProcesses } from "./start-processes.js";

/** A node that was emptied ends once it hears that it is no member any more. */
const LEAVE_TIMEOUT_MS = 30_000;

export interface MemberChange {
  /** Hears that nothing speaks against the change, before it takes its time. */
  readonly onBegun?: (() => void) | undefined;
  /** Hears that the new nodes run, before they get their data. */
  readonly onStarted?: (() => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Starts nodes that join, and gives them their share of the data. Resolves with the cluster as it is then. */
export async function addNodes(
  folder: ClusterFolder,
  programs: Programs,
  growth: Growth,
  { onBegun, onStarted, signal }: MemberChange = {},
): Promise<ClusterFile> {
  const present = readPresentCluster(folder.clusterFile);
  const { staying } = await runningApart(folder, present, []);
  await checkNoOtherChange(staying.client, signal);
  // Without the links, the new nodes would be in the file, and never get their data.
  if (present.links !== null) await new LinksControl(endpointOf(present.links.control)).cuts();
  const isTaken = (id: string): boolean => existsSync(folder.node(id).folder);
  const { added, cluster } = await holdingLock(folder.startLock, async () => {
    const grown = await planGrowth(readPresentCluster(folder.clusterFile), growth, isTaken);
    replaceClusterFile(folder.clusterFile, grown.cluster);
    for (const node of grown.cluster.nodes) writeNodeConfig(grown.cluster, node, folder.node(node.id));
    return grown;
  });
  onBegun?.();
  if (cluster.links !== null) await new LinksControl(endpointOf(cluster.links.control)).readNodes();
  // The others reach the new nodes over links, too: they read where when they are told.
  const others = cluster.nodes.filter(({ id }) => added.every((one) => one.id !== id));
  await Promise.all(others.map((node) => rereadSettings(folder.node(node.id), node)));
  const otherPorts = otherPortsFor(folder, cluster);
  const started = await startProcesses(folder, cluster, { nodes: added, programs, otherPorts, signal });
  const failure = startFailure(started, folder, cluster);
  if (failure !== undefined) throw withoutData(failure, added, staying);
  onStarted?.();
  const capacities = Object.fromEntries(added.map(({ id }) => [id, 1]));
  await moveData(staying.client, clientsOf(cluster), { capacities }, signal);
  return cluster;
}

/** A node that is started later joins the cluster, and gets no data by itself. */
function withoutData(
  failure: ClusterError,
  added: readonly ClusterNode[],
  { client }: ClusterNode,
): ClusterError {
  const steps = [...added.map(({ id }) => `add ${id}`), "apply"].map(
    (step) => `  atoll admin layout ${step} --endpoint ${client}`,
  );
  return new ClusterError(
    failure.code,
    `${failure.message}\nNo data was moved. Once the new nodes run, give them their share:\n${steps.join("\n")}`,
  );
}

/** Empties nodes, and takes them out of the cluster with their folders. Resolves with the cluster as it is then. */
export async function removeNodes(
  folder: ClusterFolder,
  name: string,
  { onBegun, signal }: Omit<MemberChange, "onStarted"> = {},
): Promise<ClusterFile> {
  const present = readPresentCluster(folder.clusterFile);
  const leaving = nodesNamed(present, name);
  const { staying, stopped } = await runningApart(folder, present, leaving);
  // A command that was interrupted may have emptied some: then they are in the file alone.
  const ids = await memberIds(staying.client);
  const members = leaving.filter(({ id }) => ids.has(id));
  const absent = stopped.find((node) => members.includes(node));
  if (absent !== undefined && (await findProcess(folder.node(absent.id))) !== undefined)
    throw new ClusterError(
      "INVALID",
      `${absent.id} is paused, so it cannot hand over its data. Resume it first: atoll cluster resume ${absent.id} --data ${folder.path}`,
    );
  if (absent !== undefined)
    throw new ClusterError(
      "INVALID",
      `${absent.id} does not run, so it cannot hand over its data. Start it first: atoll cluster start ${absent.id} --data ${folder.path}\n` +
        `Or give it up with what only it has: atoll admin remove-member ${absent.id} --endpoint ${staying.client}`,
    );
  signal?.throwIfAborted();
  onBegun?.();
  if (members.length > 0)
    await moveData(staying.client, clientsOf(present), { leaving: members.map(({ id }) => id) }, signal);
  const ends = leaving.map(({ id }) =>
    waitForProcess(folder.node(id), (running) => running === undefined, LEAVE_TIMEOUT_MS, signal),
  );
  if ((await Promise.all(ends)).includes(false))
    throw new ClusterError("FAILED", `${name} has handed over its data, and does not end`);
  const remaining = await holdingLock(folder.startLock, async () => {
    const left = withoutNodes(
      readPresentCluster(folder.clusterFile),
      leaving.map(({ id }) => id),
    );
    replaceClusterFile(folder.clusterFile, left);
    for (const { id } of leaving) rmSync(folder.node(id).folder, { recursive: true, force: true });
    return left;
  });
  // The ports of their links are free then. A links process that is gone has none.
  if (remaining.links !== null)
    await new LinksControl(endpointOf(remaining.links.control)).readNodes().catch(() => {});
  return remaining;
}

/** The running node that stays and has the fewest links cut, and those of the leaving ones that do not run. */
async function runningApart(
  folder: ClusterFolder,
  { links, nodes }: ClusterFile,
  leaving: readonly ClusterNode[],
): Promise<{ readonly staying: ClusterNode; readonly stopped: readonly ClusterNode[] }> {
  const processes = await Promise.all(nodes.map(({ id }) => findProcess(folder.node(id))));
  const isRunning = (node: ClusterNode): boolean => processes[nodes.indexOf(node)]?.isPaused === false;
  // A links process that is gone has no cuts.
  const cuts = links === null ? [] : await new LinksControl(endpointOf(links.control)).cuts().catch(() => []);
  const cutsOf = ({ id }: ClusterNode): number =>
    cuts.filter(({ from, to }) => from === id || to === id).length;
  const [staying] = nodes
    .filter((node) => isRunning(node) && !leaving.includes(node))
    .sort((one, other) => cutsOf(one) - cutsOf(other));
  if (leaving.length === nodes.length)
    throw new ClusterError(
      "INVALID",
      "nobody would be left to hold the data; atoll cluster down ends a cluster",
    );
  if (staying === undefined)
    throw new ClusterError(
      "UNAVAILABLE",
      processes.every((running) => running === undefined)
        ? `the cluster does not run; start it first: atoll cluster up --data ${folder.path}`
        : "no node runs that stays in the cluster",
    );
  return { staying, stopped: leaving.filter((node) => !isRunning(node)) };
}

function clientsOf({ nodes }: ClusterFile): string[] {
  return nodes.map(({ client }) => client);
}
