/** The handle on a local cluster: its nodes, their state, and the faults to inject. */
import { endpointOf } from "./address.js";
import type { MemberChange } from "./change-members.js";
import { ClusterError } from "./cluster-error.js";
import {
  type ClusterFile,
  type ClusterNode,
  readClusterFile,
  readPresentCluster,
  replaceClusterFile,
} from "./cluster-file.js";
import { ClusterFolder, checkAccess, readPid } from "./cluster-folder.js";
import { isDataLocked } from "./data-lock.js";
import { directionsBetween, nodesNamed, summariseCuts } from "./fault-targets.js";
import { type Direction, LinksControl } from "./links/index.js";
import { endProcess, findProcess, type RunningProcess, signalProcess, waitForProcess } from "./processes.js";
import { builtPrograms, type Programs } from "./programs.js";
import { probeNode } from "./readiness.js";
import { roundTripMs } from "./regions.js";
import { removedMembers } from "./removed-members.js";
import { otherPortsFor, startFailure } from "./start-errors.js";
import { holdingLock } from "./start-lock.js";
import { startProcesses } from "./start-processes.js";

const GRACE_MS = 10_000;
const SIGNAL_TIMEOUT_MS = 5000;

type NodeState =
  /** It takes requests. */
  | "ready"
  /** It runs, and says that it is not ready, or says nothing. */
  | "not-ready"
  /** Stopped in the middle by `pause`. */
  | "paused"
  | "stopped";

export interface NodeStatus extends ClusterNode {
  readonly state: NodeState;
  /** Of the running process. */
  readonly pid: number | undefined;
}

export interface ClusterStatus {
  readonly nodes: readonly NodeStatus[];
  /** `direct`: there are none. */
  readonly links: "running" | "stopped" | "direct";
  /** Directions between nodes that are cut. */
  readonly cut: readonly Direction[];
  /** The ids of stopped nodes that the running ones know to be no members any more. */
  readonly removed: readonly string[];
}

/**
 * The methods that inject faults take the id of a node or the name of a region, which means all its nodes. They reject
 * with `ClusterError`: `NOT_FOUND` for an unknown name, `UNAVAILABLE` when nothing of that name runs.
 */
export class LocalCluster {
  readonly id: string;
  /** Absolute. */
  readonly dataDir: string;
  /** As the file says, when this object last looked. */
  #cluster: ClusterFile;
  readonly #folder: ClusterFolder;
  readonly #programs: Programs | undefined;
  readonly #readyWithinMs: number | undefined;

  private constructor(
    folder: ClusterFolder,
    cluster: ClusterFile,
    programs: Programs | undefined,
    readyWithinMs: number | undefined,
  ) {
    this.#folder = folder;
    this.#cluster = cluster;
    this.#programs = programs;
    this.#readyWithinMs = readyWithinMs;
    this.id = cluster.id;
    this.dataDir = folder.path;
  }

  get regions(): readonly string[] {
    return this.#cluster.regions;
  }

  get nodes(): readonly ClusterNode[] {
    return this.#cluster.nodes;
  }

  /** Whether `atoll drill` may take parts of it away. */
  get allowsDrills(): boolean {
    return this.#cluster.allowsDrills === true;
  }

  /** The cluster in a folder, whether it runs or not. Throws `NOT_FOUND` when there is none. */
  static open(dataDir: string, programs?: Programs, readyWithinMs?: number): LocalCluster {
    const folder = new ClusterFolder(dataDir);
    return new LocalCluster(folder, readPresentCluster(folder.clusterFile), programs, readyWithinMs);
  }

  /** Sets or removes the mark that drills need. It stays when the cluster is stopped and started. */
  async allowDrills(isAllowed: boolean): Promise<void> {
    await holdingLock(this.#folder.startLock, async () => {
      this.#look();
      const { allowsDrills: _, ...unmarked } = this.#cluster;
      this.#cluster = isAllowed ? { ...unmarked, allowsDrills: true } : unmarked;
      replaceClusterFile(this.#folder.clusterFile, this.#cluster);
    });
  }

  /** `host:port` for clients, of one node or region, or of all. Throws `NOT_FOUND`. */
  endpoints(name?: string): string[] {
    const nodes = name === undefined ? this.nodes : nodesNamed(this.#cluster, name);
    return nodes.map((node) => node.client);
  }

  /** Milliseconds that a message takes from one region to another, one way, over the emulated network. */
  linkDelayMs(from: string, to: string): number {
    return this.#cluster.wan ? roundTripMs(from, to) / 2 : 0;
  }

  /** Throws `NOT_FOUND`. */
  node(id: string): ClusterNode {
    const node = this.nodes.find((candidate) => candidate.id === id);
    if (node === undefined) throw new ClusterError("NOT_FOUND", `there is no node ${JSON.stringify(id)}`);
    return node;
  }

  /** Of the running process of a node; undefined when it does not run. */
  async pid(id: string): Promise<number | undefined> {
    return (await this.#process(this.node(id)))?.pid;
  }

  async status(): Promise<ClusterStatus> {
    this.#look();
    for (const { id } of this.nodes) checkAccess(this.#folder.node(id));
    const probed = Promise.all(this.nodes.map((node) => this.#nodeStatus(node)));
    const isDirect = this.#cluster.links === null;
    const links = isDirect ? "direct" : (await this.#lacksLinks()) ? "stopped" : "running";
    const cut = links === "running" ? await this.#control().cuts() : [];
    const nodes = await probed;
    return { nodes, links, cut, removed: await removedAmong(nodes) };
  }

  /** The cuts of a status in few words: `eu-west <-> us-east`, `eu-west-1 --> us-east`. */
  describeCuts(cut: readonly Direction[]): string[] {
    return summariseCuts(this.#cluster, cut);
  }

  /** Rejects with `UNAVAILABLE` if nothing of it runs. Another cluster may have its ports by then, and must not be taken for it. */
  async checkRuns(): Promise<void> {
    if (await this.isRunning()) return;
    // The processes of another container cannot be seen, but their locks can.
    for (const { id } of this.nodes) if (await isDataLocked(this.#folder.node(id))) return;
    throw new ClusterError(
      "UNAVAILABLE",
      `the cluster does not run; start it first: atoll cluster up --data ${this.dataDir}`,
    );
  }

  /** Whether any process of it runs. */
  async isRunning(): Promise<boolean> {
    const all = [this.#folder.links(), ...this.nodes.map((node) => this.#folder.node(node.id))];
    return (await Promise.all(all.map(findProcess))).some((running) => running !== undefined);
  }

  /** SIGKILL. Unlike in a power cut, writes without a flush stay. Resolves when it is gone. */
  async kill(name: string): Promise<void> {
    await this.#signal(name, "SIGKILL", (running) => running === undefined);
  }

  /** SIGTERM: drains first. Resolves when it is gone; after ten seconds it is killed. */
  async stop(name: string): Promise<void> {
    const running = await this.#running(name);
    await Promise.all(running.map((node) => endProcess(this.#folder.node(node.id), GRACE_MS)));
  }

  /**
   * Starts what does not run, the links process included. Resolves when it is ready; rejects with `FAILED` and the end of
   * its log otherwise, and for a node that was removed from the cluster. What else was started then runs. `note`
   * hears what is to be known of a start that succeeds.
   */
  async start(name: string, note?: (text: string) => void): Promise<void> {
    const nodes = nodesNamed(this.#cluster, name);
    const processes = await Promise.all(nodes.map((node) => this.#process(node)));
    const stopped = nodes.filter((_node, at) => processes[at] === undefined);
    if (stopped.length === 0 && !(await this.#lacksLinks()))
      throw new ClusterError("INVALID", `${name} is already running`);
    const broughtUp = await startProcesses(this.#folder, this.#cluster, {
      nodes: stopped,
      programs: this.#programs ?? builtPrograms(),
      otherPorts: otherPortsFor(this.#folder, this.#cluster),
      readyWithinMs: this.#readyWithinMs,
    });
    const failure = startFailure(broughtUp, this.#folder, this.#cluster);
    if (failure !== undefined) throw failure;
    if (broughtUp.hasStartedLinks)
      note?.("the links process was gone: it runs again, and nothing is cut any more");
  }

  /**
   * Starts `count` nodes in a region, a new one if there is none of that name. Resolves once they have their share of the data.
   * `firstPort` is the first of their ports; by default, they get the next free ones above those of the cluster. `onBegun` hears
   * that nothing speaks against it.
   */
  async addNodes(
    region: string,
    count: number,
    { firstPort, ...change }: MemberChange & { readonly firstPort?: number | undefined } = {},
  ): Promise<void> {
    const { addNodes } = await import("./change-members.js");
    const growth = { region, count, firstPort };
    this.#cluster = await addNodes(this.#folder, this.#programs ?? builtPrograms(), growth, change);
  }

  /** Empties a node, or all of a region, which then leave the cluster. Resolves once they have ended. `onBegun` is as above. */
  async remove(name: string, change?: Omit<MemberChange, "onStarted">): Promise<void> {
    const { removeNodes } = await import("./change-members.js");
    this.#cluster = await removeNodes(this.#folder, name, change);
  }

  /** SIGSTOP: it keeps its connections and answers nothing. */
  async pause(name: string): Promise<void> {
    await this.#signal(name, "SIGSTOP", (running) => running === undefined || running.isPaused);
  }

  /** SIGCONT. */
  async resume(name: string): Promise<void> {
    await this.#signal(name, "SIGCONT", (running) => running === undefined || !running.isPaused);
  }

  /**
   * Cuts the links between two nodes or regions: both ways, or with `oneWay` only from the first to the second.
   * Without a second, from everybody else. Clients still reach every node.
   */
  async partition(from: string, to?: string, options: { readonly oneWay?: boolean } = {}): Promise<void> {
    const directions = directionsBetween(this.#cluster, from, to, options.oneWay ?? false);
    const control = this.#control();
    await this.checkRuns();
    await control.cut(directions);
  }

  /** Throws what `partition` and `heal` would reject with before they ask the links anything. */
  checkLinks(from?: string, to?: string): void {
    this.#control();
    if (from !== undefined) directionsBetween(this.#cluster, from, to, false);
  }

  /** Heals what lies between two names, or between one and everybody else, or everything. */
  async heal(from?: string, to?: string): Promise<void> {
    const directions = from === undefined ? undefined : directionsBetween(this.#cluster, from, to, false);
    const control = this.#control();
    await this.checkRuns();
    await control.heal(directions);
  }

  /**
   * Stops everything: nodes that do not drain within `graceMs` are killed. Removes a temporary cluster's folder, unless
   * `keepsData`. Rejects with `FAILED`, and removes nothing, if a node runs whose process cannot be found from here.
   */
  async down(options: { readonly graceMs?: number; readonly keepsData?: boolean } = {}): Promise<void> {
    this.#look();
    const graceMs = options.graceMs ?? GRACE_MS;
    const unseen = (await Promise.all(this.nodes.map((node) => this.#end(node, graceMs)))).flat();
    const links = this.#folder.links();
    const running = await findProcess(links);
    // The links process may run where those nodes do, so its pid file has to stay, too.
    const mayRunUnseen = running === undefined && unseen.length > 0;
    // The links process itself brings a cluster down when its owner is gone.
    if (running?.pid !== process.pid && !mayRunUnseen) await endProcess(links, graceMs);
    if (unseen.length > 0)
      throw new ClusterError(
        "FAILED",
        `the data of ${unseen.join(", ")} is in use by a process that this command cannot find, so the cluster is not stopped, and nothing was deleted. ` +
          "Run the command in the container in which the cluster was started, or end those processes yourself",
      );
    if (this.#cluster.temporary && options.keepsData !== true) this.#folder.remove(this.#cluster);
  }

  /** Ends a node. If it runs and its process cannot be found, this resolves with its id, and leaves its pid file to a command that finds it. */
  async #end({ id }: ClusterNode, graceMs: number): Promise<string[]> {
    const files = this.#folder.node(id);
    checkAccess(files);
    const isUnfound = (await findProcess(files)) === undefined && readPid(files) !== undefined;
    if (isUnfound && (await isDataLocked(files))) return [id];
    await endProcess(files, graceMs);
    return [];
  }

  /** Another command may have added or removed nodes. */
  #look(): void {
    this.#cluster = readClusterFile(this.#folder.clusterFile) ?? this.#cluster;
  }

  /** There should be links, and their process is gone: no node reaches another. */
  async #lacksLinks(): Promise<boolean> {
    return this.#cluster.links !== null && (await findProcess(this.#folder.links())) === undefined;
  }

  #process(node: ClusterNode): Promise<RunningProcess | undefined> {
    return findProcess(this.#folder.node(node.id));
  }

  async #nodeStatus(node: ClusterNode): Promise<NodeStatus> {
    const running = await this.#process(node);
    if (running === undefined) return { ...node, state: "stopped", pid: undefined };
    if (running.isPaused) return { ...node, state: "paused", pid: running.pid };
    const isReady = (await probeNode(node.admin)) === undefined;
    return { ...node, state: isReady ? "ready" : "not-ready", pid: running.pid };
  }

  /** The nodes of that name that run. */
  async #running(name: string): Promise<ClusterNode[]> {
    const nodes = nodesNamed(this.#cluster, name);
    for (const { id } of nodes) checkAccess(this.#folder.node(id));
    const processes = await Promise.all(nodes.map((node) => this.#process(node)));
    const running = nodes.filter((_node, at) => processes[at] !== undefined);
    if (running.length === 0) throw new ClusterError("UNAVAILABLE", `${name} is not running`);
    return running;
  }

  async #signal(
    name: string,
    signal: NodeJS.Signals,
    took: (running: RunningProcess | undefined) => boolean,
  ): Promise<void> {
    const nodes = await this.#running(name);
    const files = nodes.map((node) => this.#folder.node(node.id));
    await Promise.all(files.map((one) => signalProcess(one, signal)));
    const done = await Promise.all(files.map((one) => waitForProcess(one, took, SIGNAL_TIMEOUT_MS)));
    if (done.includes(false)) throw new ClusterError("FAILED", `${signal} to ${name} had no effect`);
  }

  #control(): LinksControl {
    const links = this.#cluster.links;
    if (links !== null) return new LinksControl(endpointOf(links.control));
    throw new ClusterError(
      "INVALID",
      "this cluster was started with --direct: it has no links that could be cut. Start one without --direct.",
    );
  }
}

/** A removed node would otherwise look like one that can be started again. */
async function removedAmong(nodes: readonly NodeStatus[]): Promise<string[]> {
  const stopped = nodes.filter(({ state }) => state === "stopped");
  if (stopped.length === 0) return [];
  const removed = await removedMembers(nodes.filter(({ state }) => state === "ready"));
  return stopped.map(({ id }) => id).filter((id) => removed.has(id));
}
