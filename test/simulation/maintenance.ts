/**
 * A run without faults, in which an operator adds members, moves data, lets members go and restarts nodes, one thing at a time. Some disks and links
 * are slow, so that requests are under way at each step. None of them may fail. A node that drains may send its clients away.
 */
import type { Failure } from "../../src/replication/index.js";
import { SeededRandom } from "../../src/runtime/simulated/seeded-random.js";
import { addressesOn } from "../../src/simulator/faults/operator.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import type { LayoutEdit, Member } from "../../src/topology/index.js";
import { BULK_SETTINGS, fillWithBulk } from "./bulk.js";
import { change } from "./moving.js";
import { SteadyClients } from "./steady-clients.js";

const STEPS = 4;
const TIMEOUT_MS = 20_000;
/** That of the SDK. Runs with bulk have no slow disks, so a call that takes longer has waited for a backlog. */
const BULK_TIMEOUT_MS = 5_000;
const STEP_MS_MAX = 600_000;
const LEVELS = ["LOCAL_ONE", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM"] as const;

export class Maintenance {
  readonly cluster: SimulatedCluster;
  readonly failures: string[] = [];
  readonly clients: SteadyClients;
  readonly #random: SeededRandom;
  readonly #hasBulk: boolean;
  readonly #hasRestarts: boolean;
  /** The nodes to which clients send their requests. */
  readonly #serving: Set<RunningNode>;
  #step = "";

  constructor(seed: number, hasBulk = false) {
    this.#hasBulk = hasBulk;
    const random = new SeededRandom(seed);
    this.#random = random;
    this.#hasRestarts = random.chance(0.5);
    const regions = random.chance(0.5) ? ["eu"] : ["eu", "us"];
    const nodesPerRegion = 2 + random.below(regions.length === 1 ? 4 : 3);
    const waiting = random.chance(0.5) ? ["eu-2"] : [];
    const partitions = (hasBulk ? 4 : 2) ** random.below(4);
    const settings = hasBulk ? BULK_SETTINGS : {};
    this.cluster = SimulatedCluster.ready({ seed, regions, nodesPerRegion, partitions, settings, waiting });
    if (hasBulk) fillWithBulk(this.cluster);
    this.cluster.runFor(3_000);
    this.#serving = new Set(this.cluster.nodes);
    this.clients = new SteadyClients({
      cluster: this.cluster,
      random,
      hasBulk,
      timeoutMs: hasBulk ? BULK_TIMEOUT_MS : TIMEOUT_MS,
      isImpatient: !this.#hasRestarts,
      levels: this.#hasRestarts ? LEVELS : [...LEVELS, "ALL"],
      nodesFor: () => [...this.#serving],
      isSentAway: (node, failure) => this.#isSentAway(node, failure),
      isExcused: (failure) => this.#isTooSlow(failure),
      fail: (what) => this.failures.push(`${this.#step}: ${what}`),
    });
  }

  run(): void {
    // A stop waits for requests for two seconds only.
    if (!this.#hasBulk) this.#slowDown(this.#hasRestarts ? 30 : 200);
    this.clients.begin();
    for (let left = STEPS; left > 0; left--) {
      this.cluster.runFor(this.#random.between(100, 1_000));
      if (this.#hasRestarts && this.#hasSpareCopy() && this.#random.chance(0.7))
        this.#restart(this.#anyNode());
      else if (this.#random.chance(0.25)) this.#join(`new-${left}`);
      else this.#change(this.#drawEdit());
    }
    this.clients.end();
    this.cluster.stopAll();
  }

  #slowDown(diskFactorMax: number): void {
    const random = this.#random;
    for (const { host, member } of this.cluster.nodes) {
      if (random.chance(0.3)) host.disk.slowFactor = random.between(2, diskFactorMax);
      const peer = this.#anyNode().member;
      const latency = { baseMs: random.between(1, 200), jitterMs: 10 };
      if (peer !== member && random.chance(0.4))
        this.cluster.world.network.setLatency(member.number, peer.number, latency);
    }
  }

  #isSentAway({ ends }: RunningNode, failure: Failure): boolean {
    const hasLeft = failure.reason === "NOT_READY" && ends[0]?.kind === "removed";
    return hasLeft || failure.reason === "DRAINING" || this.#isTooSlow(failure);
  }

  /** The slowest disks take longer than a write or a session waits for them. */
  #isTooSlow({ message, reason }: Failure): boolean {
    if (this.#hasRestarts || this.#hasBulk) return false;
    return reason === "SESSION_BEHIND" || message.includes("does not keep up");
  }

  #drawEdit(): LayoutEdit {
    const { nodeId, region } = this.#anyNode().member;
    const neighbours = [...this.#serving].filter(({ member }) => member.region === region);
    return this.#random.oneOf<LayoutEdit>([
      { leaving: [nodeId] },
      { leaving: neighbours.map(({ member }) => member.nodeId) },
      { capacities: new Map([[nodeId, this.#random.below(3)]]) },
      { replicasPerRegion: 1 + this.#random.below(3) },
    ]);
  }

  /** The cluster refuses an edit that changes nothing, or that leaves no member with data. */
  #change(edit: LayoutEdit): void {
    const { cluster } = this;
    const { api, member } = this.#anyNode();
    if (edit.leaving?.includes(member.nodeId) === true) return;
    this.#step = JSON.stringify({ ...edit, capacities: edit.capacities && [...edit.capacities] });
    if (change(cluster, member.nodeId, { kind: "stage", edit }).kind === "failed") return;
    const pace = this.#hasBulk && this.#random.chance(0.3) ? { maxMbps: 1 } : {};
    if (change(cluster, member.nodeId, { kind: "apply", version: undefined, ...pace }).kind === "failed")
      return void change(cluster, member.nodeId, { kind: "unstage" });
    if (this.#random.chance(0.25)) {
      cluster.runFor(this.#random.between(0, this.#pauseMsMax));
      this.#step += ", aborted";
      change(cluster, member.nodeId, { kind: "abort" });
    }
    const isOver = (): boolean => {
      for (const node of this.#serving) if (node.ends[0]?.kind === "removed") this.#serving.delete(node);
      const { leaving, moves, version } = api.layout;
      return (
        moves === undefined &&
        leaving === undefined &&
        [...this.#serving].every((node) => node.api.layout.version === version)
      );
    };
    cluster.waitUntil(`the end of ${this.#step}`, isOver, STEP_MS_MAX);
  }

  /** Whether each region has a quorum without any one of its nodes. */
  #hasSpareCopy(): boolean {
    const { members, replicaSets, replicasPerRegion } = this.#anyNode().api.layout;
    return (
      replicasPerRegion === 3 &&
      replicaSets[0]?.length === 3 * new Set(members.map(({ region }) => region)).size
    );
  }

  #restart(node: RunningNode): void {
    const { cluster } = this;
    this.#step = `restart of ${node.member.nodeId}`;
    this.#serving.delete(node);
    cluster.stop(node);
    if (this.#hasBulk && this.#random.chance(0.3)) {
      this.#step += " on a new disk";
      node.host.disk.wipe();
    }
    cluster.runFor(this.#random.between(0, this.#pauseMsMax));
    this.#start(node);
  }

  #join(nodeId: string): void {
    this.#step = `join of ${nodeId}`;
    const newcomer = {
      nodeId,
      region: this.#random.oneOf(["eu", "us"]),
      zone: "a",
      host: nodeId,
      ...addressesOn(nodeId),
    };
    const outcome = change(this.cluster, this.#anyNode().member.nodeId, {
      kind: "join",
      newcomer,
      number: undefined,
    });
    if (outcome.kind === "failed") throw new Error(outcome.message);
    this.#start(this.cluster.addNode(outcome.layout.members.at(-1) as Member, outcome.layout));
    this.#change({ capacities: new Map([[nodeId, 1]]) });
  }

  #start(node: RunningNode): void {
    const { cluster } = this;
    cluster.start(node);
    const isWhole = ({ api }: RunningNode): boolean => {
      const { peers, startProblem, state } = api.status();
      return state === "READY" && startProblem === undefined && peers.every(({ isAlive }) => isAlive);
    };
    cluster.waitUntil("all are linked", () => [node, ...this.#serving].every(isWhole), STEP_MS_MAX);
    this.#serving.add(node);
  }

  /** The longest time that a node is away, or that a change runs before its abort. */
  get #pauseMsMax(): number {
    return this.#hasBulk ? 40_000 : 2_000;
  }

  #anyNode(): RunningNode {
    return this.#random.oneOf([...this.#serving]);
  }
}
