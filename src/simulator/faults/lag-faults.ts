/**
 * Faults in which members miss whole moves. They come back over one link after the other, so they hear of the latest layout before they have met
 * its replicas, and what they remember of their peers is outdated (rule 25).
 */
import type { LayoutRequest } from "../../node/index.js";
import { SeededRandom } from "../../runtime/simulated/index.js";
import type { Layout, Move } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { applied, operate } from "./operator.js";

const LOOK_EVERY_MS = 10;
/** The links of a member come back within this time. */
const RETURN_MS = 5_000;
const RESTART_MS = 200;
/** More than there is time for. */
const CHANGES = 8;

/** One such fault. It makes more choices than a planned fault has numbers, so it draws them from these. */
class Lag {
  readonly #stage: FaultStage;
  readonly #fault: PlannedFault;
  readonly #random: SeededRandom;
  readonly #node: RunningNode;
  readonly #endMs: number;

  constructor(stage: FaultStage, fault: PlannedFault) {
    this.#stage = stage;
    this.#fault = fault;
    this.#random = new SeededRandom(Math.round(1_000 * fault.amount)).split(`${fault.peer}`);
    this.#node = nodeOf(stage, fault.node);
    this.#endMs = stage.time.nowMs + fault.forMs;
  }

  /** A replica and a next replica are alone with each other while clients write there. Then their move is aborted, and begun again. */
  repeatMove(): void {
    const replica = this.#node;
    const change = this.#drawChange();
    const step = this.#random.chance(0.7) ? "copy" : "both";
    this.#operate(change);
    this.#when(
      () => this.#newcomerBeside(replica, step),
      (newcomer) => {
        this.#split([replica, newcomer]);
        this.#after(0.4, () => this.#abortAndRepeat(replica, newcomer, change));
      },
    );
  }

  #abortAndRepeat(replica: RunningNode, newcomer: RunningNode, change: readonly LayoutRequest[]): void {
    const [away, back] = this.#random.chance(0.7) ? [replica, newcomer] : [newcomer, replica];
    cutOff(this.#stage, replica, [newcomer]);
    this.#operate([{ kind: "abort" }], [away, back]);
    this.#after(0.1, () => this.#connect(back, this.#othersThan([away, back])));
    this.#after(0.3, () => this.#operate(change, [away]));
    this.#after(this.#random.between(0.3, 0.6), () => this.#return(away));
  }

  /** Members are cut off one after the other, while an operator makes changes and aborts some. So they come back with different layouts. */
  skipLayouts(): void {
    const away = this.#drawMinority([]);
    for (const node of away) {
      this.#after(this.#random.between(0, 0.4), () => this.#split([node]));
      this.#after(this.#random.between(0.5, 1), () => this.#return(node));
    }
    this.#changeOften(away);
  }

  /** The victim takes part in moves that others miss. Then it loses its disk, and meets those first. */
  refillAmongOutdated(): void {
    if (this.#stage.regions.length > 1) return this.#refillAmong(this.#drawMinority([this.#node]));
    // Of two copies, one is enough for a move, and the other one is enough to end a doubt.
    this.#operate(applied({ replicasPerRegion: 2 }));
    this.#when(
      () => this.#onlyPeer(),
      (peer) => this.#refillAmong([peer], applied({ replicasPerRegion: 3 })),
    );
  }

  #refillAmong(away: readonly RunningNode[], firstChange: readonly LayoutRequest[] = []): void {
    const victim = this.#node;
    if (away.length === 0) return;
    this.#after(this.#random.between(0, 0.02), () => this.#split(away));
    this.#changeOften(away, firstChange);
    this.#after(0.7, () => {
      if (!this.#stage.keeper.crash(victim, { loseUnsynced: false }, RESTART_MS)) return;
      victim.host.disk.wipe();
      this.#stage.destroyed(victim, "wiped");
      this.#split([victim]);
      this.#connect(victim, away);
    });
    this.#after(1, () => {
      for (const node of [victim, ...away]) this.#return(node);
    });
  }

  #changeOften(away: readonly RunningNode[], firstChange: readonly LayoutRequest[] = []): void {
    const changes = Array.from({ length: CHANGES }, (_, turn) => this.#drawChange(turn));
    this.#operate([firstChange, ...changes].flat(), away);
    if (this.#random.chance(0.5))
      this.#after(this.#random.between(0, 0.5), () => this.#operate([{ kind: "abort" }], away));
  }

  /** One node of a region gives its partitions to the others, or all nodes hold data and the number of copies changes. */
  #drawChange(turn = 0): readonly LayoutRequest[] {
    const { members, replicasPerRegion } = this.#node.api.layout;
    const emptied = this.#pick(members);
    const isAlone = members.every((each) => each === emptied || each.region !== emptied?.region);
    const isEmptied = !isAlone && members.length > 2 && this.#random.chance(0.6);
    const capacities = new Map(members.map((each) => [each.nodeId, isEmptied && each === emptied ? 0 : 1]));
    const more = isEmptied || turn % 2 === 1 ? 0 : 1 + this.#random.below(2);
    return applied({ capacities, replicasPerRegion: Math.min(5, replicasPerRegion + more) });
  }

  /** The others can still vote for layouts. */
  #drawMinority(spared: readonly RunningNode[]): RunningNode[] {
    const most = Math.floor((this.#othersThan([]).length - 1) / 2);
    const drawn = Array.from({ length: Math.min(3, most) }, () => this.#pick(this.#othersThan(spared)));
    return [...new Set(drawn.flatMap((node) => node ?? []))];
  }

  /** The other replica of a partition that has two, once nothing moves. */
  #onlyPeer(): RunningNode | undefined {
    const { api, member } = this.#node;
    if (api.layout.moves !== undefined) return undefined;
    const pair = api.layout.replicaSets.find((set) => set.length === 2 && set.includes(member.number));
    return this.#othersThan([this.#node]).find((node) => pair?.includes(node.member.number));
  }

  /** A next replica of one of this node's partitions, once both know of the step. */
  #newcomerBeside({ api, member }: RunningNode, step: Move["step"]): RunningNode | undefined {
    const { moves = [], replicaSets }: Layout = api.layout;
    for (const move of moves) {
      const present = replicaSets[move.partition] ?? [];
      if (move.step !== step || !present.includes(member.number)) continue;
      const coming = move.replicas.filter((number) => !present.includes(number));
      const newcomer = this.#stage.nodes.find(
        (node) => coming.includes(node.member.number) && node.api.layout.version >= move.since,
      );
      if (newcomer !== undefined) return newcomer;
    }
    return undefined;
  }

  /** Sometimes the node restarts in between, so that only its disk remembers. */
  #return(node: RunningNode): void {
    const stage = this.#stage;
    const soon = (task: () => void): void => stage.later(this.#random.between(0, RETURN_MS), task);
    for (const other of this.#othersThan([node])) soon(() => this.#connect(node, [other]));
    if (this.#random.chance(0.3)) soon(() => stage.keeper.crash(node, { loseUnsynced: false }, RESTART_MS));
  }

  #split(side: readonly RunningNode[]): void {
    for (const node of side) cutOff(this.#stage, node, this.#othersThan(side));
  }

  #connect({ member }: RunningNode, others: readonly RunningNode[]): void {
    for (const other of others) this.#stage.network.heal(member.number, other.member.number);
  }

  /** @param away the operator does not ask these */
  #operate(requests: readonly LayoutRequest[], away: readonly RunningNode[] = []): void {
    const fault = { ...this.#fault, forMs: this.#endMs - this.#stage.time.nowMs };
    operate(this.#stage, fault, requests, 0, this.#othersThan(away));
  }

  /** @param part of the fault's duration */
  #after(part: number, task: () => void): void {
    this.#stage.later(part * this.#fault.forMs, task);
  }

  #when<T>(find: () => T | undefined, then: (found: T) => void): void {
    const found = find();
    if (found !== undefined) then(found);
    else if (this.#stage.time.nowMs < this.#endMs)
      this.#stage.later(LOOK_EVERY_MS, () => this.#when(find, then));
  }

  #othersThan(nodes: readonly RunningNode[]): RunningNode[] {
    return this.#stage.nodes.filter((node) => !node.isRemoved && !nodes.includes(node));
  }

  #pick<T>(from: readonly T[]): T | undefined {
    return from[this.#random.below(Math.max(1, from.length))];
  }
}

export const LAG_FAULTS: readonly FaultKind[] = [
  {
    name: "move-repeated",
    family: "process",
    summary:
      "a replica and a next replica take writes alone; their move is aborted and begun again while one of them is cut off",
    forMs: [8_000, 20_000],
    strandsWrites: true,
    nodesPerRegionMin: 2,
    needsFallback: true,
    inject: (stage, fault) => new Lag(stage, fault).repeatMove(),
  },
  {
    name: "layouts-skipped",
    family: "process",
    summary:
      "up to three members miss different moves and aborts, and come back over one link after the other",
    forMs: [10_000, 25_000],
    aimsAt: "trail",
    nodesPerRegionMin: 2,
    inject: (stage, fault) => new Lag(stage, fault).skipLayouts(),
  },
  {
    name: "refilled-by-outdated",
    family: "disk",
    summary: "a node loses its disk after moves, and first meets the members that have missed them",
    forMs: [10_000, 20_000],
    aimsAt: "trail",
    isDestructive: true,
    strandsWrites: true,
    nodesPerRegionMin: 2,
    inject: (stage, fault) => new Lag(stage, fault).refillAmongOutdated(),
  },
];
