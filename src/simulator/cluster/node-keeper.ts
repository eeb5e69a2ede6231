/**
 * The owner of the nodes of a run, like `atoll start` in production. It replaces a node that has ended by itself,
 * repeats a failed start, and starts nodes again that a fault has killed.
 */
import type { NodeEnd } from "../../node/index.js";
import type { VirtualTime } from "../../runtime/simulated/index.js";
import { EPOCH_VERSIONS } from "../../topology/index.js";
import type { ClusterProcesses, NodeOwner, RunningNode } from "./cluster-processes.js";

const REBUILD_MS = 150;
const RETRY_MS = 700;

interface Crash {
  readonly loseUnsynced: boolean;
  readonly tearLast?: boolean;
}

interface KeeperEvents {
  tell(text: string): void;
  /** A process of the node has begun to open its store. */
  starting?(node: RunningNode): void;
  ended(node: RunningNode, end: NodeEnd | Error): void;
  /** The node flushes only from time to time, so a power cut may take writes that it has acknowledged. */
  losesAcknowledged(node: RunningNode): void;
  /** The node was stopped for good, and what only it had is in no quarantine. */
  stranded?(node: RunningNode): void;
  /** Whether the node may lose what was acknowledged. */
  mayLose(node: RunningNode): boolean;
}

export class NodeKeeper implements NodeOwner {
  readonly #time: VirtualTime;
  readonly #cluster: ClusterProcesses;
  readonly #events: KeeperEvents;
  /** Whether every write is flushed before it is acknowledged. */
  readonly isFlushedAlways: boolean;
  /** Counts the starts of each node. Tasks that were planned for an earlier process are ignored. */
  readonly #lives = new Map<RunningNode, number>();
  /** Removed nodes whose quarantine is complete. */
  readonly #takenOut = new Set<RunningNode>();

  constructor(cluster: ClusterProcesses, isFlushedAlways: boolean, events: KeeperEvents) {
    this.#time = cluster.world.time;
    this.#cluster = cluster;
    this.isFlushedAlways = isFlushedAlways;
    this.#events = events;
  }

  /** Kills a node and starts it again after a while. Returns false if it was down already. */
  crash(node: RunningNode, crash: Crash, downMs: number): boolean {
    if (!node.isUp) return false;
    const canLose = this.isFlushedAlways || this.#events.mayLose(node);
    const loses = (crash.loseUnsynced || crash.tearLast === true) && !this.isFlushedAlways;
    if (loses && canLose) this.#events.losesAcknowledged(node);
    node.host.crash(canLose ? crash : { loseUnsynced: false });
    this.#isDown(node, downMs);
    return true;
  }

  /** Stops a node cleanly and starts it again after a while. `stopped` is called after a clean stop. */
  restart(node: RunningNode, downMs: number, stopped: () => void): void {
    if (!node.isUp) return;
    const life = this.#lifeOf(node);
    node.api.stop(() => {
      if (this.#lifeOf(node) !== life) return;
      stopped();
      node.host.crash();
      this.#isDown(node, downMs);
    });
  }

  /** Starts a node that has just become a member. */
  begin(node: RunningNode): void {
    this.#start(node);
  }

  /** Starts all nodes that are down, except for those that were removed from the cluster. Called when faults end. */
  startAll(): void {
    for (const node of this.#cluster.nodes) {
      node.host.resume();
      if (!node.isUp && !node.isRemoved) this.#start(node);
    }
  }

  /** Stops for good the nodes that are no members any more, and whose layout has none of the present ones. */
  stopStranded(): void {
    const { nodes, view } = this.#cluster;
    for (const node of nodes) {
      const isKnown = node.api.layout.members.some(({ number }) => view.memberByNumber(number) !== undefined);
      if (!node.isUp || node.isRemoved || isKnown) continue;
      this.#events.tell(`${node.member.nodeId} knows no member any more, and is stopped`);
      node.host.crash();
      this.#nextLife(node);
      node.isUp = false;
      node.isRemoved = true;
      node.isStranded = true;
      this.#events.stranded?.(node);
    }
  }

  /**
   * Starts the nodes that have left by a layout which only lost members knew. The epoch without those members still lists them, and the operator
   * is told that a change waits for them.
   */
  startReinstated(): void {
    const { view } = this.#cluster;
    const epochOf = (version: number): number => Math.floor(version / EPOCH_VERSIONS);
    for (const node of this.#takenOut) {
      const { member, removedBy = view.layout.version } = node;
      const isUndone = epochOf(removedBy) < epochOf(view.layout.version);
      if (!isUndone || view.memberByNumber(member.number) === undefined) continue;
      this.#takenOut.delete(node);
      node.isRemoved = false;
      this.#start(node);
    }
  }

  ended(node: RunningNode): void {
    const end = node.ends.shift();
    if (end === undefined) return;
    this.#events.tell(`${node.member.nodeId} ended: ${end.message}`);
    this.#events.ended(node, end);
    if (end.kind === "incarnation-behind") node.minimumIncarnation = end.knownIncarnation + 1;
    if (end.kind === "removed") return this.#takeOut(node, end.message);
    const life = this.#lifeOf(node);
    const { api } = node;
    // This happens later, because a node must not be stopped from inside its own call.
    this.#time.schedule(0, () => {
      if (this.#lifeOf(node) === life)
        api.stop(() => {
          if (this.#lifeOf(node) !== life) return;
          node.host.crash();
          this.#isDown(node, REBUILD_MS);
        });
    });
  }

  /** Keeps the writes that only this node has, and never starts it again. */
  #takeOut(node: RunningNode, message: string): void {
    const { api } = node;
    const life = this.#lifeOf(node);
    node.isRemoved = true;
    const version = / by layout (\d+)/.exec(message)?.[1];
    if (version !== undefined) node.removedBy = Number(version);
    this.#time.schedule(0, () => {
      if (this.#lifeOf(node) !== life) return;
      node.quarantine.length = 0;
      const take: Parameters<typeof api.unreplicated>[0] = (writes, next) => {
        node.quarantine.push(...writes);
        next();
      };
      api.unreplicated(take, (error) => {
        if (error !== undefined) this.#events.tell(`no quarantine: ${error.message}`);
        api.stop(() => {
          if (this.#lifeOf(node) !== life) return;
          node.host.crash();
          // The operator is told to start it again, once its disk works.
          if (error !== undefined) return this.#isDown(node, RETRY_MS);
          node.isUp = false;
          this.#takenOut.add(node);
        });
      });
    });
  }

  startFailed(node: RunningNode, error: Error): void {
    this.#events.tell(`${node.member.nodeId} does not start: ${error.message}`);
    this.#events.ended(node, error);
    const life = this.#lifeOf(node);
    this.#time.schedule(0, () => {
      if (this.#lifeOf(node) !== life) return;
      node.host.crash();
      // The error says that nothing on the disk identifies its owner. An operator would then empty the folder.
      if (error.message.includes("start with an empty folder")) node.host.disk.wipe();
      this.#isDown(node, RETRY_MS);
    });
  }

  #isDown(node: RunningNode, forMs: number): void {
    node.isUp = false;
    // It died before it had told what only it has. Its next life is told of its removal, too.
    if (!this.#takenOut.has(node)) node.isRemoved = false;
    const life = this.#nextLife(node);
    this.#time.schedule(forMs, () => {
      if (this.#lifeOf(node) === life && !node.isUp && !node.isRemoved) this.#start(node);
    });
  }

  #start(node: RunningNode): void {
    this.#nextLife(node);
    this.#events.tell(`start ${node.member.nodeId}`);
    this.#cluster.start(node);
    this.#events.starting?.(node);
  }

  #lifeOf(node: RunningNode): number {
    return this.#lives.get(node) ?? 0;
  }

  #nextLife(node: RunningNode): number {
    const life = this.#lifeOf(node) + 1;
    this.#lives.set(node, life);
    return life;
  }
}
