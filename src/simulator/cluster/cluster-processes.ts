/**
 * The processes of a simulated cluster. They run the same node code as in production, on virtual time, with faults of
 * nodes and of the links between them.
 */
import { type Actor, actorIncarnation, actorMember, actorOf } from "../../causality/index.js";
import type { Message } from "../../codec/index.js";
import {
  AUDIT_INTERVAL_MS,
  CATCH_UP_PAGE_BYTES,
  createNode,
  type NodeApi,
  type NodeEnd,
  type NodeSettings,
  type UnreplicatedWrite,
} from "../../node/index.js";
import { type SimulatedHost, SimulatedWorld, type WorldObserver } from "../../runtime/simulated/index.js";
import { createLayout, type Layout, type LayoutView, type Member, viewOf } from "../../topology/index.js";
import { namesOf } from "../plan/plan.js";
import { MessageFaults } from "./message-faults.js";
import { OutdatedQuorums } from "./outdated-quorums.js";
import { tapped } from "./wire-tap.js";

export interface ClusterOptions {
  readonly seed?: number;
  readonly regions?: readonly string[];
  readonly nodesPerRegion?: number;
  /** So many nodes of each region, the first ones, run on one host. */
  readonly cores?: number;
  readonly partitions?: number;
  readonly replicas?: number;
  /** Members that hold nothing at first. */
  readonly waiting?: readonly string[];
  readonly settings?: Partial<NodeSettings>;
  /** By host. A node without cores has the name of its host. */
  readonly clockOffsetsMs?: Readonly<Record<string, number>>;
  /** Called with every message that a node passes to its link with another one. */
  readonly onMessage?: (from: string, to: string, message: Message) => void;
  readonly observer?: WorldObserver;
  readonly owner?: NodeOwner;
  /**
   * Called with each line that a node logs, as a function that makes the text. Without it, the lines are kept in `log`.
   */
  readonly onLog?: (line: () => string) => void;
}

/** Events of a node that its owner has to handle. */
export interface NodeOwner {
  /** The node has ended by itself. `node.ends` has the reason. */
  ended(node: RunningNode): void;
  startFailed(node: RunningNode, error: Error): void;
}

export interface RunningNode {
  readonly member: Member;
  readonly host: SimulatedHost;
  api: NodeApi;
  isUp: boolean;
  /** The other members have removed it from the cluster, and it knows. */
  isRemoved: boolean;
  /** The version of the layout that has removed it, if it was told one. */
  removedBy?: number;
  /** It was removed and knew none of the members that are left, so nobody could tell it. It was stopped without a quarantine. */
  isStranded: boolean;
  /** The writes that only this node had when it was removed. */
  readonly quarantine: UnreplicatedWrite[];
  readonly ends: NodeEnd[];
  minimumIncarnation: number;
  /** The layout in its configuration: the first one, or the one that it got when it last asked to join. */
  configured: Layout;
}

/** How many lines of the log an error message shows. */
const LOG_LINES_SHOWN = 25;

export class ClusterProcesses {
  readonly world: SimulatedWorld;
  /** The first one, which the first nodes have in their configuration. */
  readonly layout: Layout;
  readonly nodes: RunningNode[] = [];
  readonly log: string[] = [];
  readonly messageFaults: MessageFaults;
  readonly outdatedQuorums = new OutdatedQuorums();
  readonly #options: ClusterOptions;
  #latest: Layout;

  constructor(options: ClusterOptions = {}) {
    this.#options = options;
    const { observer } = options;
    const onLog = options.onLog ?? ((line: () => string) => this.log.push(line()));
    this.world = new SimulatedWorld(options.seed ?? 1, {
      onLog: (line) =>
        onLog(
          () =>
            `${line.atMs.toFixed(1)} n${line.node} ${line.level} ${line.message} ${JSON.stringify(line.fields)}`,
        ),
      ...(observer === undefined ? {} : { observer }),
    });
    this.messageFaults = new MessageFaults(this.world);
    this.layout = createLayout({
      clusterId: "simulated",
      partitionCount: options.partitions ?? 4,
      replicasPerRegion: options.replicas ?? 3,
      members: membersOf(
        options.regions ?? ["ap", "eu", "us"],
        options.nodesPerRegion ?? 1,
        options.cores ?? 1,
      ).map((member) =>
        options.waiting?.includes(member.nodeId) === true ? { ...member, capacity: 0 } : member,
      ),
    });
    this.#latest = this.layout;
    for (const member of this.layout.members) this.addNode(member, this.layout);
  }

  /** Adds a process that is not started yet. */
  addNode(member: Member, configured: Layout): RunningNode {
    const { clockOffsetsMs, settings } = this.#options;
    const clockOffsetMs = clockOffsetsMs?.[member.host] ?? 0;
    const host = this.world.addNode(member.number, { region: member.region, clockOffsetMs });
    const api = createNode(host.runtime, settingsOf(member, configured, 0, settings), () => undefined);
    const node: RunningNode = {
      member,
      host,
      api,
      isUp: false,
      isRemoved: false,
      isStranded: false,
      quarantine: [],
      ends: [],
      minimumIncarnation: 0,
      configured,
    };
    this.nodes.push(node);
    return node;
  }

  /** The latest layout that any node goes by, or went by when it ended. */
  get view(): LayoutView {
    for (const { api } of this.nodes)
      if (api.layout.version > this.#latest.version) this.#latest = api.layout;
    return viewOf(this.#latest);
  }

  node(nodeId: string): RunningNode {
    const node = this.nodes.findLast((candidate) => candidate.member.nodeId === nodeId);
    if (node === undefined) throw new Error(`no node ${nodeId}`);
    return node;
  }

  /** Whether the process of an incarnation has not ended. */
  isRunning(actor: Actor): boolean {
    const node = this.nodes.find(({ member }) => member.number === actorMember(actor));
    return node?.isUp === true && node.api.status().incarnation === actorIncarnation(actor);
  }

  /** Whether a member has a link with the present process of a peer. */
  isLinked(member: number, peer: number): boolean {
    const incarnation = this.world.network.linkedIncarnation(member, peer);
    return incarnation !== undefined && this.isRunning(actorOf(peer, incarnation));
  }

  inRegion(region: string): RunningNode[] {
    return this.nodes.filter((node) => node.member.region === region);
  }

  /** @param configured the layout in the node's configuration */
  start(node: RunningNode, configured = node.configured): void {
    if (!node.host.isAlive) node.host.restart();
    node.api = this.#create(node, configured);
    node.isUp = true;
    node.api.start((error) => {
      if (error === undefined) return;
      this.log.push(`start of ${node.member.nodeId} failed: ${error.message}`);
      this.#options.owner?.startFailed(node, error);
    });
  }

  /** Kills the process. With `losesUnsynced`, this is a power cut, and data that was not flushed is lost. */
  kill(node: RunningNode, losesUnsynced = false): void {
    node.host.crash({ loseUnsynced: losesUnsynced });
    node.isUp = false;
  }

  /** Kills the node and replaces its disk by an empty one. */
  wipe(node: RunningNode): void {
    this.kill(node, true);
    node.host.disk.wipe();
  }

  /**
   * Handles a node that has ended by itself, as its owner does in production: it starts another one on the same folder.
   */
  replace(node: RunningNode): void {
    const end = node.ends.shift();
    if (end === undefined) throw new Error(`${node.member.nodeId} has not ended`);
    if (end.kind === "incarnation-behind") node.minimumIncarnation = end.knownIncarnation + 1;
    this.stop(node);
    this.start(node);
  }

  /** Stops the node cleanly. Its process ends, so the next start is a new process. */
  stop(node: RunningNode): void {
    let isStopped = false;
    node.api.stop(() => {
      isStopped = true;
    });
    this.waitUntil(`${node.member.nodeId} stopped`, () => isStopped);
    node.host.crash();
    node.isUp = false;
  }

  /** Cuts the link between two nodes, in one or both directions. */
  cut(a: string, b: string, direction: "both" | "a-to-b" = "both"): void {
    this.world.network.cut(this.node(a).member.number, this.node(b).member.number, direction);
  }

  /** Cuts all links of a node. */
  isolate(nodeId: string): void {
    for (const { member } of this.nodes) if (member.nodeId !== nodeId) this.cut(nodeId, member.nodeId);
  }

  cutRegions(a: string, b: string, direction: "both" | "a-to-b" = "both"): void {
    for (const from of this.inRegion(a))
      for (const to of this.inRegion(b))
        this.world.network.cut(from.member.number, to.member.number, direction);
  }

  healAll(): void {
    this.world.network.healAll();
  }

  runFor(ms: number): void {
    this.world.time.run({ untilMs: this.world.time.nowMs + ms });
  }

  waitUntil(what: string, holds: () => boolean, withinMs = 60_000): void {
    const deadline = this.world.time.nowMs + withinMs;
    while (!holds()) {
      if (this.world.time.nowMs >= deadline)
        throw new Error(`${what}: not within ${withinMs} ms\n${this.log.slice(-LOG_LINES_SHOWN).join("\n")}`);
      this.runFor(10);
    }
  }

  stopAll(): void {
    let stopping = 0;
    for (const node of this.nodes.filter(({ isUp }) => isUp)) {
      stopping++;
      node.api.stop(() => stopping--);
    }
    this.waitUntil("all nodes stopped", () => stopping === 0);
  }

  protected nodeIdOf(number: number): string {
    return this.view.memberByNumber(number)?.nodeId ?? `no member ${number}`;
  }

  #create(node: RunningNode, configured: Layout): NodeApi {
    const { member, host } = node;
    const { onMessage, owner } = this.#options;
    const disturbed = this.messageFaults.attachedTo(host.runtime, member.number);
    const runtime =
      onMessage === undefined
        ? disturbed
        : tapped(disturbed, (to, message) => onMessage(member.nodeId, this.nodeIdOf(to), message));
    const settings = settingsOf(member, configured, node.minimumIncarnation, this.#options.settings);
    return createNode(runtime, settings, (end) => {
      node.ends.push(end);
      owner?.ended(node);
    });
  }
}

function membersOf(regions: readonly string[], perRegion: number, cores: number): Member[] {
  return regions.flatMap((region, r) =>
    Array.from({ length: perRegion }, (_, n): Member => {
      const number = r * perRegion + n + 1;
      const at = (base: number): string => `127.0.0.1:${base + number}`;
      return {
        number,
        ...namesOf(region, n, cores),
        region,
        zone: "a",
        clientAddress: at(1000),
        peerAddress: at(2000),
        adminAddress: at(3000),
      };
    }),
  );
}

function settingsOf(
  member: Member,
  layout: Layout,
  minimumIncarnation: number,
  changed: Partial<NodeSettings> | undefined,
): NodeSettings {
  return {
    nodeId: member.nodeId,
    layout,
    minimumIncarnation,
    fsync: "always",
    fsyncIntervalMs: 100,
    maxClockDriftMs: 500,
    rowCacheBytes: 1024 * 1024,
    conflictLog: { buckets: new Set(), recordsMax: 1_000, bytesMax: 2 ** 20 },
    maxSiblings: 100,
    defaultTtlsMs: new Map(),
    auditIntervalMs: AUDIT_INTERVAL_MS,
    requestIdWindowMs: 600_000,
    maxHintWindowMs: 3 * 3_600_000,
    hintBudgetBytes: 2 ** 30,
    fallbackBytesMax: 2 ** 26,
    catchUpBytesPerSecond: 2 ** 26,
    catchUpPageBytes: CATCH_UP_PAGE_BYTES,
    maxOperationsInFlight: 1_000,
    watchedPartitionsMax: 1_000,
    peerAddressOverrides: {},
    ...changed,
  };
}
