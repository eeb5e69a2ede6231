/** Creates a local cluster, or starts the one that exists in a folder. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterError } from "./cluster-error.js";
import { type ClusterFile, createClusterFile, readClusterFile, replaceClusterFile } from "./cluster-file.js";
import { ClusterFolder, checkAccess } from "./cluster-folder.js";
import { type ClusterShape, checkSameShape, planCluster, planMove } from "./cluster-plan.js";
import { LocalCluster } from "./local-cluster.js";
import { builtPrograms, type Programs } from "./programs.js";
import { nothingStarted, removalNote, startFailure } from "./start-errors.js";
import { holdingLock } from "./start-lock.js";
import { startProcesses } from "./start-processes.js";

export interface StartOptions extends ClusterShape {
  /** Without it, a new folder among the system's temporary ones. */
  readonly dataDir?: string | undefined;
  /** `down` removes the folder. By default, when no `dataDir` was given. A cluster that is there already is kept once this is false. */
  readonly temporary?: boolean | undefined;
  /** The cluster goes on when this process ends. Else it ends with it, however it ends (except with `direct`). */
  readonly detach?: boolean | undefined;
  /** What its processes run. By default the built programs. */
  readonly programs?: Programs | undefined;
  /** How long a node may take until it is ready, at this start and at later ones. By default thirty seconds. */
  readonly readyWithinMs?: number | undefined;
  /** Hears how many of the processes are ready. */
  readonly progress?: ((ready: number, total: number) => void) | undefined;
  /** Hears what is to be known of a start that succeeds, or that succeeds in part. */
  readonly note?: ((text: string) => void) | undefined;
  /** Gives up, and stops what was started. */
  readonly signal?: AbortSignal | undefined;
}

/** Not all of a cluster that had been there before could be started. What could, runs. */
export class PartialStart extends ClusterError {
  readonly cluster: LocalCluster;
  constructor(cluster: LocalCluster, { code, message }: ClusterError) {
    super(code, message);
    this.cluster = cluster;
  }
}

/**
 * Resolves when every node is ready, but for those that were removed from the cluster. Rejects with `ClusterError`:
 * `INVALID` for options that make no sense or are not those of the cluster in the folder, `FAILED` when it already runs
 * or a node does not become ready in time, with the end of that node's log. A new cluster is started whole
 * or not at all. Of one that was there before, who runs goes on, and the error is a `PartialStart`; unless nobody does.
 */
export async function startCluster(options: StartOptions = {}): Promise<LocalCluster> {
  const programs = options.programs ?? builtPrograms();
  const existing = await existingCluster(options);
  const { folder, file } = existing ?? (await createCluster(options));
  for (const { id } of file.nodes) checkAccess(folder.node(id));
  const { readyWithinMs } = options;
  const cluster = LocalCluster.open(folder.path, programs, readyWithinMs);
  try {
    const { failures, removed } = await startProcesses(folder, file, {
      nodes: file.nodes,
      programs,
      otherPorts: "or give the cluster other ports with --port.",
      readyWithinMs,
      ownerPid: options.detach === true ? undefined : process.pid,
      progress: options.progress,
      signal: options.signal,
    });
    const pids = await Promise.all(file.nodes.map((node) => cluster.pid(node.id)));
    const isAlive = existing !== undefined && pids.some((pid) => pid !== undefined);
    if (!isAlive && failures.length > 0) throw nothingStarted(failures);
    for (const node of removed) options.note?.(removalNote(node, folder));
    const failure = startFailure({ failures, removed: [] }, folder, file);
    if (failure !== undefined) throw new PartialStart(cluster, failure);
    return cluster;
  } catch (error) {
    // The data of a cluster that was there before outlasts a start that fails.
    if (!(error instanceof PartialStart))
      await cluster.down({ graceMs: 2000, keepsData: existing !== undefined });
    throw error;
  }
}

interface ClusterOnDisk {
  readonly folder: ClusterFolder;
  readonly file: ClusterFile;
}

async function existingCluster(options: StartOptions): Promise<ClusterOnDisk | undefined> {
  if (options.dataDir === undefined) return undefined;
  const folder = new ClusterFolder(options.dataDir);
  const file = readClusterFile(folder.clusterFile);
  if (file === undefined) return undefined;
  const cluster = LocalCluster.open(folder.path);
  if (await cluster.isRunning()) throw await alreadyRunning(cluster, file);
  checkSameShape(file, options, folder.path);
  if (file.temporary && options.temporary === true)
    options.note?.(
      `the cluster in ${folder.path} was not brought down, so it goes on with its data.\n` +
        `For a new one, remove it first: atoll cluster down --data ${folder.path}`,
    );
  return { folder, file: await adapt(folder, file, options) };
}

/** Changes what can be changed of a cluster that does not run. */
function adapt(
  folder: ClusterFolder,
  file: ClusterFile,
  { firstPort, temporary }: StartOptions,
): Promise<ClusterFile> {
  return holdingLock(folder.startLock, async () => {
    const present = readClusterFile(folder.clusterFile) ?? file;
    const moved = firstPort === undefined ? present : await planMove(present, firstPort);
    // Who names the folder of a cluster wants to keep it, also if it was created without a name.
    const adapted = { ...moved, temporary: present.temporary && temporary === true };
    replaceClusterFile(folder.clusterFile, adapted);
    return adapted;
  });
}

async function alreadyRunning(cluster: LocalCluster, { temporary }: ClusterFile): Promise<ClusterError> {
  const { dataDir, nodes, regions } = cluster;
  const pids = await Promise.all(nodes.map(({ id }) => cluster.pid(id)));
  if (pids.some((pid) => pid !== undefined)) {
    return new ClusterError(
      "FAILED",
      `the cluster in ${dataDir} is already running; see: atoll cluster status --data ${dataDir}\n` +
        "For a second one, name another folder with --data.",
    );
  }
  const loss = temporary ? ", which removes its data" : "";
  return new ClusterError(
    "FAILED",
    `every node of the cluster in ${dataDir} is stopped, but its links process still runs.\n` +
      `Start the nodes of each region again: atoll cluster start ${regions[0]} --data ${dataDir}\n` +
      `Or end that process, and then start all of it: atoll cluster down --data ${dataDir}${loss}`,
  );
}

async function createCluster(options: StartOptions): Promise<ClusterOnDisk> {
  const file = await planCluster(options, options.temporary ?? options.dataDir === undefined);
  const folder = new ClusterFolder(options.dataDir ?? mkdtempSync(join(tmpdir(), "atoll-cluster-")));
  folder.create();
  if (!folder.isEmpty()) {
    const message = `${folder.path} is not empty and holds no cluster: name another folder`;
    throw new ClusterError("INVALID", message);
  }
  createClusterFile(folder.clusterFile, file);
  return { folder, file };
}
