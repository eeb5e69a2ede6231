/** Carries out one change of the layout at a time, in the background of the calls and the faults. */
import type { NodeApi } from "../../../src/node/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import type { Layout } from "../../../src/topology/index.js";
import type { LayoutChange, Step } from "./layout-changes.js";

const LOOK_MS = 100;

export class Operator {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  readonly #note: (event: string) => void;
  #steps: Step[] = [];
  /** The process that has not answered yet. */
  #asked: { readonly node: RunningNode; readonly api: NodeApi } | undefined;
  #notedVersion: number;

  constructor(cluster: SimulatedCluster, random: SeededRandom, note: (event: string) => void) {
    this.#cluster = cluster;
    this.#random = random;
    this.#note = note;
    this.#notedVersion = cluster.layout.version;
    this.#look();
  }

  get isIdle(): boolean {
    const { leaving, moves } = this.#cluster.view.layout;
    return this.#steps.length === 0 && !this.#isWaiting && moves === undefined && leaving === undefined;
  }

  begin({ dying, steps, text }: LayoutChange): void {
    this.#note(text);
    if (dying !== undefined) this.#retire(this.#cluster.node(dying));
    this.#steps = [...steps];
  }

  /** Ends the nodes that have left, without waiting until they hear of it. */
  retireFormerMembers(): void {
    const { nodes, view } = this.#cluster;
    for (const node of nodes)
      if (!node.isRemoved && view.memberByNumber(node.member.number) === undefined) this.#retire(node);
  }

  get #isWaiting(): boolean {
    const asked = this.#asked;
    return asked?.node.isUp === true && asked.node.api === asked.api;
  }

  #look(): void {
    const { layout } = this.#cluster.view;
    if (layout.version > this.#notedVersion) this.#note(describe(layout));
    this.#notedVersion = layout.version;
    this.#tendProcesses(layout);
    if (!this.#isWaiting) this.#goOn(layout);
    this.#cluster.world.time.schedule(LOOK_MS, () => this.#look());
  }

  /** Starts the nodes that have joined, and ends those that have heard of their removal. */
  #tendProcesses(layout: Layout): void {
    const cluster = this.#cluster;
    for (const member of layout.members)
      if (!cluster.nodes.some((node) => node.member.number === member.number))
        cluster.start(cluster.addNode(member, layout));
    for (const node of cluster.nodes)
      if (node.isUp && node.ends.some(({ kind }) => kind === "removed")) this.#retire(node);
  }

  #retire(node: RunningNode): void {
    this.#cluster.kill(node);
    node.isRemoved = true;
  }

  #goOn(layout: Layout): void {
    const [step] = this.#steps;
    if (step === undefined) return;
    if (step.isDone(layout)) {
      this.#steps.shift();
      return;
    }
    const node = this.#random.oneOf(this.#cluster.nodes.filter(({ isUp }) => isUp));
    const asked = { node, api: node.api };
    this.#asked = asked;
    step.ask(node.api, () => {
      if (this.#asked === asked) this.#asked = undefined;
    });
  }
}

function describe({ moves = [], replicaSets, version }: Layout): string {
  const sets = replicaSets.map((set, partition) => {
    const move = moves.find((each) => each.partition === partition);
    return move === undefined ? `${set}` : `${set} (${move.step} ${move.replicas})`;
  });
  return `layout ${version} has the replicas ${sets.join(" and ")}`;
}
