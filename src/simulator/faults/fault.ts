/** Defines what a kind of fault is, and what it can do to a run. */
import type { NodeEnd } from "../../node/index.js";
import type { DrawnKnobs } from "../../runtime/index.js";
import type { SimulatedNetwork, VirtualTime } from "../../runtime/simulated/index.js";
import type { Layout, Member } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { MessageFaults } from "../cluster/message-faults.js";
import type { NodeKeeper } from "../cluster/node-keeper.js";
import type { Damage } from "../ledgers/damage-budget.js";
import type { PlannedFault, PlannedSettings } from "../plan/plan.js";

export interface FaultKind {
  readonly name: string;
  readonly family: "network" | "disk" | "clock" | "process";
  /** One line that describes the fault. */
  readonly summary: string;
  /** The duration is drawn evenly between these two. */
  readonly forMs: readonly [number, number];
  /** The fault may destroy acknowledged data, so only the victim may have it. See `DamageBudget`. */
  readonly isDestructive?: boolean;
  /**
   * If the fault is aimed, the focus that it needs: the one at which a key is removed for good (`farewell`), the one at which a
   * value is put before another one that expires (`older`), or the one at which clients begin to follow each other (`trail`).
   */
  readonly aimsAt?: "farewell" | "older" | "trail";
  /** Limits of the core that have to be this small, or the few rows of a run would not show the fault. */
  readonly knobs?: DrawnKnobs;
  /** Settings that the fault needs. They replace those that the run has drawn. */
  readonly settings?: Partial<PlannedSettings>;
  /** Clients write at the node early in the fault, and go on at others long after it. See `drawStranded`. */
  readonly strandsWrites?: boolean;
  /** Clients make sloppy writes while the fault lasts. See `drawSloppyPuts`. */
  readonly needsCopies?: boolean;
  /** A run has the fault once at most, and only if it has none of these kinds. */
  readonly isAloneAmong?: readonly string[];
  /** The fault is never turned on in smaller clusters. */
  readonly nodesPerRegionMin?: number;
  /** Nor in clusters with fewer regions. */
  readonly regionsMin?: number;
  /** Nor where each node holds all partitions. */
  readonly needsFallback?: boolean;
  /** The fault is only turned on where regions have more nodes than replicas, and then often. */
  readonly isForSparse?: boolean;
  /** The fault is often turned on where hosts have several cores: `only` there, or `also` elsewhere like any other. */
  readonly withCores?: "only" | "also";
  inject(stage: FaultStage, fault: PlannedFault): void;
}

/** Called with a frame just before a process takes it. */
export type FrameWatch = (from: number, to: number, frame: Buffer) => void;

/** Called with a layout that is later than all before, and with the member that has stored it first. */
export type LayoutWatch = (maker: number, layout: Layout) => void;

/** Damage that was done when the cluster had come to rest, and that it has to repair. */
export interface StillBroken {
  /** Says what is not repaired yet. Undefined if everything is. */
  readonly why: () => string | undefined;
  readonly isReadMeanwhile: boolean;
}

/** The parts of a run that faults can act on. */
export interface FaultStage {
  readonly time: VirtualTime;
  readonly network: SimulatedNetwork;
  readonly messageFaults: MessageFaults;
  readonly keeper: NodeKeeper;
  readonly nodes: readonly RunningNode[];
  readonly regions: readonly string[];
  /** Whether any layout so far has put two copies of a partition on one machine. */
  readonly hasTwoCopiesOnOneDisk: boolean;
  /** Whether an operator has begun to give members up. See `givingUp`. */
  readonly hasGivenUp: boolean;
  /** Starts a new node, which has become a member with this layout. */
  join(member: Member, layout: Layout): void;
  /** Notes that the fault had an effect. For the coverage of a run, one call is enough. */
  fired(fault: PlannedFault): void;
  /** Ends the fault after `forMs`, or when all faults stop, if that comes first. */
  during(forMs: number, undo: () => void): void;
  /** Runs `task` after `delayMs`, unless faults have stopped by then. */
  later(delayMs: number, task: () => void): void;
  /** Calls `watch` with every frame until the returned function is called. */
  watchFrames(watch: FrameWatch): () => void;
  /** Calls `watch` when a node has minted dots. Their batch is durable then, and nothing was sent yet. */
  watchMints(watch: (node: number) => void): () => void;
  watchLayouts(watch: LayoutWatch): () => void;
  /** Calls `watch` when a process of a node has begun to open its store. */
  watchStarts(watch: (node: RunningNode) => void): () => void;
  /** Calls `watch` when a node has ended by itself or failed to start. */
  watchEnds(watch: (node: RunningNode, end: NodeEnd | Error) => void): () => void;
  /** The number of batches that a node has written. */
  batchesOf(node: RunningNode): number;
  /** Runs `task` when all other faults stop. Its effects must end within `forMs`. The deadline for convergence counts from then. */
  inAftermath(forMs: number, task: () => void): void;
  /**
   * Runs `task` after faults have stopped and the cluster has come to rest. The cluster must repair the damage before
   * the end of the run.
   */
  atRest(task: () => StillBroken | undefined): void;
  /** The cluster does not count as at rest while this holds. */
  holdsOffRest(isUnderWay: () => boolean): void;
  /** Notes that an operator begins to give up these members, of which the victim is one. */
  givingUp(nodes: readonly RunningNode[]): void;
  /** Notes that a node got an empty disk while others had all its data. Any node may, and no promise is the weaker for it. */
  replaced(node: RunningNode): void;
  /** Notes that a machine is suspended, so that its node loses this time. */
  suspended(forMs: number): void;
  /** Notes that the disk of a node has lost data. With `copiedAtMs`, it is in the state of that time. */
  destroyed(node: RunningNode, damage: Damage, copiedAtMs?: number): void;
}

export function nodeOf(stage: FaultStage, index: number): RunningNode {
  const node = stage.nodes[index % stage.nodes.length];
  if (node === undefined) throw new Error("a run has nodes");
  return node;
}

/** Cuts a node off from some others. The returned function ends this. */
export function cutOff(
  { network }: FaultStage,
  node: RunningNode,
  others: readonly RunningNode[],
): () => void {
  for (const other of others) network.cut(node.member.number, other.member.number);
  return () => {
    for (const other of others) network.heal(node.member.number, other.member.number);
  };
}

/** Two different nodes. */
export function pairOf(stage: FaultStage, { node, peer }: PlannedFault): [RunningNode, RunningNode] {
  const { length } = stage.nodes;
  const isSame = node % length === peer % length;
  return [nodeOf(stage, node), nodeOf(stage, isSame ? peer + 1 : peer)];
}

/** All pairs of nodes between the regions of two planned nodes. The regions are always different. */
export function regionPairsOf(stage: FaultStage, { node, peer }: PlannedFault): [RunningNode, RunningNode][] {
  const from = nodeOf(stage, node).member.region;
  const others = stage.regions.filter((region) => region !== from);
  const to = others[peer % others.length];
  const inRegion = (region: string | undefined): RunningNode[] =>
    stage.nodes.filter(({ member }) => member.region === region);
  return inRegion(from).flatMap((a) => inRegion(to).map((b): [RunningNode, RunningNode] => [a, b]));
}
