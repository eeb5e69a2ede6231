/** Implements what the faults of a run act on, and calls them when the events happen that they wait for. */
import type { NodeEnd } from "../node/index.js";
import type { SimulatedNetwork, VirtualTime } from "../runtime/simulated/index.js";
import { type Layout, type Member, viewOf } from "../topology/index.js";
import type { ClusterProcesses, RunningNode } from "./cluster/cluster-processes.js";
import type { MessageFaults } from "./cluster/message-faults.js";
import type { NodeKeeper } from "./cluster/node-keeper.js";
import type { FaultStage, FrameWatch, LayoutWatch, StillBroken } from "./faults/fault.js";
import type { Damage } from "./ledgers/damage-budget.js";
import type { PlannedFault } from "./plan/plan.js";

type StartWatch = (node: RunningNode) => void;
type EndWatch = (node: RunningNode, end: NodeEnd | Error) => void;
type Losses = Pick<FaultStage, "destroyed" | "givingUp" | "replaced" | "suspended">;
type MintWatch = (node: number) => void;

export class Stage implements FaultStage {
  readonly time: VirtualTime;
  readonly network: SimulatedNetwork;
  readonly messageFaults: MessageFaults;
  readonly keeper: NodeKeeper;
  readonly nodes: readonly RunningNode[];
  readonly regions: readonly string[];
  readonly #cluster: ClusterProcesses;
  readonly #losses: Losses;
  readonly #undos = new Set<() => void>();
  readonly #frameWatches = new Set<FrameWatch>();
  readonly #mintWatches = new Set<MintWatch>();
  readonly #layoutWatches = new Set<LayoutWatch>();
  readonly #startWatches = new Set<StartWatch>();
  readonly #endWatches = new Set<EndWatch>();
  readonly #fired = new Set<string>();
  readonly #batches = new Map<number, number>();
  readonly #aftermath: { readonly forMs: number; readonly task: () => void }[] = [];
  readonly #atRest: (() => StillBroken | undefined)[] = [];
  readonly #underWay: (() => boolean)[] = [];
  #isCalm = false;
  hasTwoCopiesOnOneDisk: boolean;
  hasGivenUp = false;

  constructor(cluster: ClusterProcesses, keeper: NodeKeeper, losses: Losses) {
    this.#cluster = cluster;
    this.time = cluster.world.time;
    this.network = cluster.world.network;
    this.messageFaults = cluster.messageFaults;
    this.keeper = keeper;
    this.nodes = cluster.nodes;
    this.regions = [...new Set(cluster.nodes.map(({ member }) => member.region))];
    this.#losses = losses;
    this.hasTwoCopiesOnOneDisk = hasCopiesOnOneMachine(cluster.layout);
  }

  get firedFaults(): readonly string[] {
    return [...this.#fired].sort();
  }

  join(member: Member, layout: Layout): void {
    this.keeper.begin(this.#cluster.addNode(member, layout));
  }

  fired(fault: PlannedFault): void {
    this.#fired.add(fault.fault);
  }

  during(forMs: number, undo: () => void): void {
    const once = (): void => {
      if (this.#undos.delete(once)) undo();
    };
    this.#undos.add(once);
    this.time.schedule(forMs, once);
  }

  later(delayMs: number, task: () => void): void {
    this.time.schedule(delayMs, () => {
      if (!this.#isCalm) task();
    });
  }

  watchFrames(watch: FrameWatch): () => void {
    return added(this.#frameWatches, watch);
  }

  watchMints(watch: MintWatch): () => void {
    return added(this.#mintWatches, watch);
  }

  watchLayouts(watch: LayoutWatch): () => void {
    return added(this.#layoutWatches, watch);
  }

  watchStarts(watch: StartWatch): () => void {
    return added(this.#startWatches, watch);
  }

  watchEnds(watch: EndWatch): () => void {
    return added(this.#endWatches, watch);
  }

  inAftermath(forMs: number, task: () => void): void {
    this.#aftermath.push({ forMs, task });
  }

  /** Runs the faults that have waited for the others to stop, until they are over. */
  runAftermath(): void {
    if (this.#aftermath.length === 0) return;
    for (const { task } of this.#aftermath) task();
    this.#cluster.runFor(Math.max(...this.#aftermath.map(({ forMs }) => forMs)));
  }

  atRest(task: () => StillBroken | undefined): void {
    this.#atRest.push(task);
  }

  holdsOffRest(isUnderWay: () => boolean): void {
    this.#underWay.push(isUnderWay);
  }

  /** Whether an operator still waits for an answer. */
  get isOperated(): boolean {
    return this.#underWay.some((isUnderWay) => isUnderWay());
  }

  /**
   * Runs the tasks that were waiting for the cluster to come to rest. Each result tells whether its damage is repaired.
   */
  disturbRest(): StillBroken[] {
    return this.#atRest.splice(0).flatMap((task) => task() ?? []);
  }

  batchesOf(node: RunningNode): number {
    return this.#batches.get(node.member.number) ?? 0;
  }

  destroyed(node: RunningNode, damage: Damage, copiedAtMs?: number): void {
    this.#losses.destroyed(node, damage, copiedAtMs);
  }

  replaced(node: RunningNode): void {
    this.#losses.replaced(node);
  }

  suspended(forMs: number): void {
    this.#losses.suspended(forMs);
  }

  givingUp(nodes: readonly RunningNode[]): void {
    this.hasGivenUp = true;
    this.#losses.givingUp(nodes);
  }

  /** Stops all faults: it ends those that last, and sets the clocks right. */
  calm(): void {
    this.#isCalm = true;
    for (const undo of [...this.#undos]) undo();
    this.network.healAll();
    for (const { host } of this.nodes) {
      host.disk.failNothing();
      host.clock.setDriftPpm(0);
      host.clock.step(-Math.round(host.clock.errorMs));
    }
  }

  noteFrame(from: number, to: number, frame: Buffer): void {
    for (const watch of this.#frameWatches) watch(from, to, frame);
  }

  noteMint(node: number): void {
    for (const watch of this.#mintWatches) watch(node);
  }

  noteLayout(maker: number, layout: Layout): void {
    this.hasTwoCopiesOnOneDisk ||= hasCopiesOnOneMachine(layout);
    for (const watch of this.#layoutWatches) watch(maker, layout);
  }

  noteStart(node: RunningNode): void {
    for (const watch of this.#startWatches) watch(node);
  }

  noteEnd(node: RunningNode, end: NodeEnd | Error): void {
    for (const watch of this.#endWatches) watch(node, end);
  }

  noteBatch(node: number): void {
    this.#batches.set(node, (this.#batches.get(node) ?? 0) + 1);
  }
}

/** Whether two replicas of a partition are on one machine. An old and a new one count, too, because both acknowledge a write. */
function hasCopiesOnOneMachine(layout: Layout): boolean {
  const view = viewOf(layout);
  return layout.replicaSets.some((set, partition) => {
    const move = layout.moves?.find((each) => each.partition === partition);
    const holders = new Set([...set, ...(move?.replicas ?? [])]);
    return new Set([...holders].map((member) => view.machineOf(member))).size < holders.size;
  });
}

function added<T>(watches: Set<T>, watch: T): () => void {
  watches.add(watch);
  return () => watches.delete(watch);
}
