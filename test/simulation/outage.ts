/**
 * A run in which one link, one node or one region fails for a while, in a cluster with three copies in each region. The clients ask for levels that
 * can do without it. So no call at the other nodes may fail, not even one that is under way when the fault begins or ends. What has failed
 * gets calls until shortly before, and again as soon as the fault is over.
 */
import type { ConsistencyLevel } from "../../src/replication/operations/consistency.js";
import { SeededRandom } from "../../src/runtime/simulated/seeded-random.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { BULK_SETTINGS, fillWithBulk } from "./bulk.js";
import { FAULTS, type Fault, REGIONS, type Scene } from "./outage-faults.js";
import { risksAt } from "./risks.js";
import { SteadyClients } from "./steady-clients.js";

/** That of the SDK. */
const TIMEOUT_MS = 5_000;
const SAFE_WITHIN_SECONDS = 600;
const LOCAL_LEVELS = ["LOCAL_ONE", "LOCAL_QUORUM"] as const;
const REFUSALS = ["NOT_READY", "QUORUM_UNAVAILABLE", "SESSION_BEHIND"];

function levelsDespite(fault: Fault): readonly ConsistencyLevel[] {
  // Until its links have fallen silent once, such a node may hold up the writes that it should relay.
  if (fault === "wrong MTU") return LOCAL_LEVELS;
  return [...LOCAL_LEVELS, "QUORUM", ...(fault.startsWith("region") ? [] : (["EACH_QUORUM"] as const))];
}

export class Outage {
  readonly cluster: SimulatedCluster;
  readonly failures: string[] = [];
  readonly clients: SteadyClients;
  readonly fault: Fault;
  readonly #scene: Scene;
  /** In a run with bulk, this neighbour of the victim is stopped as soon as the status says SAFE. */
  readonly #next: RunningNode | undefined;
  #isVictimAsked = true;
  #stopped: RunningNode | undefined;

  /** Consecutive seeds take the faults in turn. */
  constructor(seed: number, hasBulk = false) {
    const random = new SeededRandom(seed);
    const faults = Object.keys(FAULTS) as Fault[];
    this.fault = faults[seed % faults.length] as Fault;
    const isRegional = this.fault.startsWith("region");
    const regions = isRegional ? REGIONS : REGIONS.slice(0, random.oneOf([1, 2, 2, 3]));
    const [nodesPerRegion, partitions] = [3 + random.below(2), 2 ** random.below(5)];
    const settings = hasBulk ? BULK_SETTINGS : {};
    const cluster = SimulatedCluster.ready({ seed, regions, nodesPerRegion, partitions, settings });
    if (hasBulk) fillWithBulk(cluster);
    cluster.runFor(3_000 + random.below(2_000));
    const victim = random.oneOf(cluster.nodes);
    const victims = isRegional ? cluster.inRegion(victim.member.region) : [victim];
    const others = cluster.nodes.filter((node) => !victims.includes(node));
    const lastsMs = random.between(100, hasBulk ? 40_000 : 10_000);
    this.#next = hasBulk ? cluster.inRegion(victim.member.region).find((node) => node !== victim) : undefined;
    this.cluster = cluster;
    this.#scene = {
      cluster,
      random,
      victim,
      peer: random.oneOf(others),
      last: () => cluster.runFor(lastsMs),
    };
    this.clients = new SteadyClients({
      cluster,
      random,
      hasBulk,
      timeoutMs: TIMEOUT_MS,
      isImpatient: false,
      levels: levelsDespite(this.fault),
      // The SDK asks replicas. A write that another node has forwarded to the victim would be in doubt.
      nodesFor: (key) =>
        (key === undefined
          ? others
          : cluster
              .replicasOf(key)
              .map((nodeId) => cluster.node(nodeId))
              .filter((node) => this.#isVictimAsked || others.includes(node))
        ).filter((node) => node !== this.#stopped),
      isSentAway: (node, { reason }) =>
        (node === this.#stopped && reason === "DRAINING") ||
        (victims.includes(node) && REFUSALS.includes(reason)),
      fail: (what) =>
        this.failures.push(
          `${this.fault} of ${victim.member.nodeId}${this.#stopped ? ", then a stop" : ""}: ${what}`,
        ),
    });
  }

  run(): void {
    const { clients, cluster } = this;
    clients.begin();
    cluster.runFor(1_000);
    this.#isVictimAsked = false;
    cluster.runFor(1_000);
    FAULTS[this.fault](this.#scene);
    this.#isVictimAsked = true;
    if (this.#next !== undefined) this.#restartOnceSafe(this.#next);
    cluster.runFor(TIMEOUT_MS);
    clients.end();
    cluster.stopAll();
  }

  #restartOnceSafe(node: RunningNode): void {
    const { cluster } = this;
    const isSafe = (): boolean => risksAt(cluster, node.member.nodeId).length === 0;
    for (let seconds = 0; seconds === 0 || !isSafe(); seconds++) {
      if (seconds > SAFE_WITHIN_SECONDS) throw new Error(risksAt(cluster, node.member.nodeId).join("; "));
      cluster.runFor(1_000);
    }
    this.#stopped = node;
    cluster.stop(node);
    cluster.runFor(TIMEOUT_MS + 1_000);
    cluster.start(node);
  }
}
