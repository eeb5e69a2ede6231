/** Keeps the nodes of a disaster running, and removes the dead ones, as the manual says. It notes all events for the report of a failure. */
import type { LayoutRequest } from "../../../src/node/index.js";
import { addressesOn } from "../../../src/simulator/faults/operator.js";
import type { RunningNode } from "../../../src/simulator/index.js";
import type { Layout, LayoutEdit } from "../../../src/topology/index.js";
import type { Scene } from "./scene.js";

export class Operator {
  readonly events: string[] = [];
  readonly failedStarts = new Map<RunningNode, Error>();
  readonly #scene: Scene;
  #newcomers = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** These include newcomers that never got their answer, and so never started. */
  get deadMembers(): string[] {
    const { living, view } = this.#scene;
    const isLiving = (nodeId: string): boolean => living.some(({ member }) => member.nodeId === nodeId);
    return view.layout.members.map(({ nodeId }) => nodeId).filter((nodeId) => !isLiving(nodeId));
  }

  note({ member }: RunningNode, what: string): void {
    this.events.push(`${Math.round(this.#scene.nowMs)} ${member.nodeId} ${what}`);
  }

  /** Starts the node again after the damage, if it is still a member. */
  harm(node: RunningNode, damage: () => void): void {
    const { cluster, view } = this.#scene;
    this.#scene.noteLoss(node);
    if (view.memberByNumber(node.member.number) === undefined) return this.bury(node);
    cluster.kill(node, true);
    damage();
    cluster.start(node);
  }

  bury(node: RunningNode): void {
    this.#scene.cluster.kill(node);
    this.#scene.dead.add(node);
  }

  /** Nobody tells a node of its removal if it has lost its layout, and knows none of the members that are left. */
  buryStranded(): void {
    const { harmed, living, view } = this.#scene;
    for (const node of living)
      if (harmed.has(node) && node.api.layout.members.every(({ number }) => view.wasRemoved(number)))
        this.bury(node);
  }

  change(node: RunningNode, request: LayoutRequest, then?: (layout: Layout) => void): void {
    node.api.changeLayout(request, (outcome) => {
      if (outcome.kind === "failed") return;
      this.note(node, `made layout ${outcome.layout.version} (${request.kind})`);
      then?.(outcome.layout);
    });
  }

  apply(node: RunningNode, edit: LayoutEdit): void {
    this.change(node, { kind: "stage", edit }, () =>
      this.change(node, { kind: "apply", version: undefined }),
    );
  }

  takeIn(node: RunningNode, region: string): void {
    const { cluster } = this.#scene;
    const nodeId = `${region}-new-${++this.#newcomers}`;
    const newcomer = { nodeId, region, zone: "a", host: nodeId, ...addressesOn(nodeId) };
    this.change(node, { kind: "join", newcomer, number: undefined }, (layout) => {
      const member = layout.members.find((each) => each.nodeId === nodeId);
      // A number is given twice if all disks are lost that knew of it. The simulated network has one host for each number.
      if (member === undefined || cluster.nodes.some((other) => other.member.number === member.number))
        return;
      cluster.start(cluster.addNode(member, layout));
      const { api } = node;
      cluster.world.time.schedule(1_000, () => {
        if (node.isUp && node.api === api) this.apply(node, { capacities: new Map([[nodeId, 1]]) });
      });
    });
  }

  /** The node stays dead unless the members take it back under its number. */
  takeBack(node: RunningNode, emptied: RunningNode): void {
    const { cluster, dead } = this.#scene;
    const { capacity, number, ...newcomer } = emptied.member;
    this.change(node, { kind: "join", newcomer, number: undefined }, (layout) => {
      if (layout.members.every((member) => member.number !== number)) return;
      emptied.configured = layout;
      dead.delete(emptied);
      cluster.start(emptied);
    });
  }

  removeDead(node: RunningNode): void {
    const nodeIds = this.deadMembers;
    if (nodeIds.length === 0) return;
    if (this.#scene.random.chance(0.3)) return this.change(node, { kind: "give-up", nodeIds });
    const nodeId = this.#scene.random.oneOf(nodeIds);
    node.api.removeMember(nodeId, ({ kind }) => {
      if (kind !== "failed") this.note(node, `removed ${nodeId}`);
    });
  }

  /** Lets time pass, and then looks after the nodes that have ended. */
  runFor(ms: number): void {
    const { cluster } = this.#scene;
    cluster.runFor(ms);
    this.#scene.noteLayout();
    for (const [node, error] of this.failedStarts) this.#followAdvice(node, error);
    this.failedStarts.clear();
    for (const node of this.#scene.living) {
      const [end] = node.ends;
      if (end === undefined) continue;
      this.note(node, `ends (${end.kind})`);
      if (end.kind === "incarnation-behind") this.#checkRestart(node, end.message);
      if (end.kind === "incarnation-behind" || end.kind === "storage-failed") cluster.replace(node);
      else if (end.kind === "second-history") this.harm(node, () => node.host.disk.wipe());
      else if (end.kind === "removed") {
        // What it has taken since its removal goes to its quarantine.
        if (!end.wasEmptied) this.#scene.noteLoss(node);
        this.bury(node);
      } else throw new Error(end.message);
      node.ends.length = 0;
    }
  }

  #followAdvice(node: RunningNode, error: Error): void {
    if (!error.message.includes("start with an empty folder")) throw error;
    this.note(node, "does not start, and is emptied");
    this.harm(node, () => node.host.disk.wipe());
  }

  /** A node that has lost nothing starts again only for writes that the replicas of a partition have lost. */
  #checkRestart(node: RunningNode, message: string): void {
    const scene = this.#scene;
    const mayLackWrites =
      scene.harmed.size > 0 && scene.partitions.some((partition) => !scene.hasUnharmedReplica(partition));
    if (!scene.harmed.has(node) && !mayLackWrites)
      throw new Error(`${node.member.nodeId} ends without a loss: ${message}`);
  }
}
