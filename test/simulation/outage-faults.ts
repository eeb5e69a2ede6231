/** The ways in which one link, one node or one region fails for a while. Each function returns when its fault is over. */
import type { SeededRandom } from "../../src/runtime/simulated/seeded-random.js";
import type { RunningNode, SimulatedCluster } from "../../src/simulator/index.js";

export const REGIONS = ["eu", "us", "ap"];

export interface Scene {
  readonly cluster: SimulatedCluster;
  readonly random: SeededRandom;
  readonly victim: RunningNode;
  /** The other end of a link that fails. Clients go on asking it. */
  readonly peer: RunningNode;
  /** Lets the time of the fault pass. */
  last(): void;
}

export const FAULTS = {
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
  "slow disk": ({ cluster, last, victim }) => {
    victim.host.disk.slowFactor = 500;
    last();
    victim.host.disk.slowFactor = 1;
    // The flush that is under way stays slow.
    cluster.runFor(12_000);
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
  "region cut off": ({ cluster, last, victim }) => {
    const { region } = victim.member;
    for (const other of REGIONS) if (other !== region) cluster.cutRegions(region, other);
    last();
    cluster.healAll();
  },
  "region without power": ({ cluster, last, victim }) => {
    const nodes = cluster.inRegion(victim.member.region);
    for (const node of nodes) cluster.kill(node, true);
    last();
    for (const node of nodes) cluster.start(node);
  },
  "wrong MTU": ({ cluster, last, random, victim }) => {
    const { network } = cluster.world;
    const bytesMax = random.between(80, 400);
    const ways = random.oneOf([["to"], ["from"], ["to", "from"]]);
    const self = victim.member.number;
    const limits = cluster.nodes
      .filter((node) => node !== victim)
      .flatMap(({ member: { number } }) =>
        ways.map((way) =>
          way === "to"
            ? network.loseLargePackets(number, self, bytesMax)
            : network.loseLargePackets(self, number, bytesMax),
        ),
      );
    // Links need several rounds to count as flapping.
    last();
    last();
    for (const limit of limits) limit.lift();
  },
} satisfies Record<string, (scene: Scene) => void>;

export type Fault = keyof typeof FAULTS;
