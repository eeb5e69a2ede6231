/** Starts the processes of an existing cluster and waits until they are ready. */
import { endpointOf } from "./address.js";
import { messageOf } from "./cluster-error.js";
import { type ClusterFile, type ClusterNode, readClusterFile } from "./cluster-file.js";
import type { ClusterFolder, ProcessFiles } from "./cluster-folder.js";
import { LinksControl } from "./links/index.js";
import { LogSince } from "./log-since.js";
import { writeNodeConfig } from "./node-config.js";
import { checkPorts } from "./port-check.js";
import { FoundProcess, findProcess, StartedProcess, startProcess } from "./processes.js";
import type { Programs } from "./programs.js";
import {
  type NotReady,
  notReady,
  probeNode,
  type StartingProcess,
  waitUntilEnded,
  waitUntilReady,
} from "./readiness.js";
import { removedMembers } from "./removed-members.js";
import { holdingLock } from "./start-lock.js";

const READY_TIMEOUT_MS = 30_000;
/** A node that was removed hears so from the first peer that it reaches. */
const REFUSED_TIMEOUT_MS = 15_000;

interface StartRequest {
  /** Those that do not run. */
  readonly nodes: readonly ClusterNode[];
  readonly programs: Programs;
  /** What helps if somebody else has a port of theirs, and is to keep it: the end of a sentence. */
  readonly otherPorts: string;
  /** By default thirty seconds. */
  readonly readyWithinMs?: number | undefined;
  /** The process without which the cluster shall not go on. */
  readonly ownerPid?: number | undefined;
  readonly progress?: ((ready: number, total: number) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A node that is no member of the cluster any more. */
export interface RemovedNode extends NotReady {
  /** Of the first layout without it. */
  readonly layoutVersion: number;
  /** It was leaving, and has ended after its handover. */
  readonly hasLeft?: boolean;
}

export interface StartResult {
  /** What cannot be used. */
  readonly failures: readonly NotReady[];
  /** Nodes that the others know to be removed; none of them is among the failures. */
  readonly removed: readonly RemovedNode[];
  /** They did not run. */
  readonly hasStartedLinks: boolean;
}

/**
 * Starts the nodes, and before them the links if there should be any and are not. Resolves with what came of it; rejects
 * with `FAILED` when a process cannot even be tried, or `signal` aborts. When a port is taken, nothing is started.
 */
export async function startProcesses(
  folder: ClusterFolder,
  cluster: ClusterFile,
  request: StartRequest,
): Promise<StartResult> {
  const { links, nodes } = await holdingLock(folder.startLock, () => startAll(folder, cluster, request));
  const awaited = links === undefined ? nodes : [links, ...nodes];
  const failures = await waitUntilReady(
    awaited,
    request.readyWithinMs ?? READY_TIMEOUT_MS,
    (ready) => request.progress?.(ready, awaited.length),
    request.signal ?? new AbortController().signal,
  );
  const removed = await awaitRemoved(folder, cluster, nodes);
  const isRemoved = (name: string) => removed.some((node) => node.name === name);
  return {
    failures: failures.filter(({ name }) => !isRemoved(name)),
    removed,
    hasStartedLinks: links?.process instanceof StartedProcess,
  };
}

async function startAll(
  folder: ClusterFolder,
  cluster: ClusterFile,
  request: StartRequest,
): Promise<{ readonly links: StartingProcess | undefined; readonly nodes: readonly StartingProcess[] }> {
  await checkPorts(folder, cluster, request.nodes, request.otherPorts);
  const links = await startLinks(folder, cluster, request);
  // Another command may have added nodes since the caller looked, and these have to reach them, too.
  const present = readClusterFile(folder.clusterFile) ?? cluster;
  const nodes: StartingProcess[] = [];
  for (const node of request.nodes) nodes.push(await startNode(folder, present, node, request.programs));
  return { links, nodes };
}

/** Those of the started nodes that the others know to be removed, once they know it, too, and have ended. */
async function awaitRemoved(
  folder: ClusterFolder,
  cluster: ClusterFile,
  started: readonly StartingProcess[],
): Promise<readonly RemovedNode[]> {
  const processes = await Promise.all(cluster.nodes.map(({ id }) => findProcess(folder.node(id))));
  const running = cluster.nodes.filter((_node, at) => processes[at]?.isPaused === false);
  const versions = await removedMembers(running);
  const removed = started.map(async (one): Promise<RemovedNode | []> => {
    const layoutVersion = versions.get(one.name);
    if (layoutVersion === undefined) return [];
    const hasEnded = await waitUntilEnded(one, REFUSED_TIMEOUT_MS);
    const why = hasEnded ? `ended with ${one.process.ending}` : "runs still: it has not heard a peer";
    return { ...notReady(one, why), layoutVersion, hasLeft: one.process.ending === "exit code 0" };
  });
  return (await Promise.all(removed)).flat();
}

/** Another command may have started it since somebody looked. */
async function findOrStart(
  files: ProcessFiles,
  argv: readonly string[],
): Promise<StartedProcess | FoundProcess> {
  const running = await findProcess(files);
  return running === undefined ? await startProcess(files, argv) : new FoundProcess(running.pid);
}

async function startLinks(
  folder: ClusterFolder,
  cluster: ClusterFile,
  { programs, ownerPid }: StartRequest,
): Promise<StartingProcess | undefined> {
  const files = folder.links();
  if (cluster.links === null) return undefined;
  const logs = new LogSince([files.output]);
  const owner = ownerPid === undefined ? [] : ["--owner", String(ownerPid)];
  const process = await findOrStart(files, [...programs.links, "--cluster", folder.clusterFile, ...owner]);
  const control = new LinksControl(endpointOf(cluster.links.control));
  const probe = () => control.cuts().then(() => undefined, messageOf);
  return { name: "the links process", process, probe, logs };
}

async function startNode(
  folder: ClusterFolder,
  cluster: ClusterFile,
  node: ClusterNode,
  programs: Programs,
): Promise<StartingProcess> {
  const files = folder.node(node.id);
  writeNodeConfig(cluster, node, files);
  const logs = new LogSince([files.output, files.log]);
  const process = await findOrStart(files, [...programs.node, "start", "--config", files.config, "--json"]);
  return { name: node.id, process, probe: () => probeNode(node.admin), logs };
}
