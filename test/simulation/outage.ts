/**
 * A run in which one node or one link fails for a while, in a cluster with three copies in each region. Every quorum can do without it. So no call
 * at the other nodes may fail, not even one that is under way when the fault begins or ends.
 */
import { SeededRandom } from "../../src/runtime/simulated/seeded-random.js";
import { type RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { oneOf, SteadyClients } from "./steady-clients.js";

/** That of the SDK. */
const TIMEOUT_MS = 5_000;

interface Scene {
  readonly cluster: SimulatedCluster;
  readonly victim: RunningNode;
  /** The other end of a link that fails. Clients go on asking it. */
  readonly peer: RunningNode;
  /** Lets the time of the fault pass. */
  last(): void;
}

const FAULTS = {
  stop: ({ cluster, last, victim }) => {
    cluster.stop(victim);
    last();
    cluster.start(victim);
  },
  kill: ({ cluster, last, victim }) => {
    cluster.kill(victim);
    last();
    cluster.start(victim);
  },
  "power loss": ({ cluster, last, victim }) => {
    cluster.kill(victim, true);
    last();
    cluster.start(victim);
  },
  "lost disk": ({ cluster, last, victim }) => {
    cluster.wipe(victim);
    last();
    cluster.start(victim);
  },
  "slow disk": ({ last, victim }) => {
    victim.host.disk.slowFactor = 500;
    last();
    victim.host.disk.slowFactor = 1;
  },
  pause: ({ last, victim }) => {
    victim.host.pause();
    last();
    victim.host.resume();
  },
  isolation: ({ cluster, last, victim }) => {
    cluster.isolate(victim.member.nodeId);
    last();
    cluster.healAll();
  },
  "isolation within its region": ({ cluster, last, victim }) => {
    const { nodeId, region } = victim.member;
    for (const node of cluster.inRegion(region)) if (node !== victim) cluster.cut(nodeId, node.member.nodeId);
    last();
    cluster.healAll();
  },
  "cut link": ({ cluster, last, peer, victim }) => {
    cluster.cut(victim.member.nodeId, peer.member.nodeId);
    last();
    cluster.healAll();
  },
  "link cut one way": ({ cluster, last, peer, victim }) => {
    cluster.cut(peer.member.nodeId, victim.member.nodeId, "a-to-b");
    last();
    cluster.healAll();
  },
  "reset link": ({ cluster, peer, victim }) => {
    cluster.world.network.dropLink(victim.member.number, peer.member.number);
  },
} satisfies Record<string, (scene: Scene) => void>;

type Fault = keyof typeof FAULTS;

export class Outage {
  readonly cluster: SimulatedCluster;
  readonly failures: string[] = [];
  readonly clients: SteadyClients;
  readonly fault: Fault;
  readonly #scene: Scene;

  /** Consecutive seeds take the faults in turn. */
  constructor(seed: number) {
    const random = new SeededRandom(seed);
    const faults = Object.keys(FAULTS) as Fault[];
    this.fault = faults[seed % faults.length] as Fault;
    const regions = ["eu", "us", "ap"].slice(0, oneOf(random, [1, 2, 2, 3]));
    const [nodesPerRegion, partitions] = [3 + random.below(2), 2 ** random.below(5)];
    const cluster = SimulatedCluster.ready({ seed, regions, nodesPerRegion, partitions });
    cluster.runFor(3_000 + random.below(2_000));
    const victim = oneOf(random, cluster.nodes);
    const others = cluster.nodes.filter((node) => node !== victim);
    const lastsMs = random.between(100, 10_000);
    this.cluster = cluster;
    this.#scene = { cluster, victim, peer: oneOf(random, others), last: () => cluster.runFor(lastsMs) };
    this.clients = new SteadyClients({
      cluster,
      random,
      timeoutMs: TIMEOUT_MS,
      isWhole: false,
      // The SDK asks replicas. A write that another node has forwarded to the victim would be in doubt.
      nodesFor: (key) =>
        others.filter(({ member }) => key === undefined || cluster.replicasOf(key).includes(member.nodeId)),
      isSentAway: () => false,
      fail: (what) => this.failures.push(`${this.fault} of ${victim.member.nodeId}: ${what}`),
    });
  }

  run(): void {
    const { clients, cluster } = this;
    clients.begin();
    cluster.runFor(1_000);
    FAULTS[this.fault](this.#scene);
    cluster.runFor(TIMEOUT_MS);
    clients.end();
    cluster.stopAll();
  }
}
