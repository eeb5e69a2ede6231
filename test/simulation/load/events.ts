/** What happens to a cluster under load. Each function returns when the fault or the operator's work is over. */
import { addressesOn } from "../../../src/simulator/faults/operator.js";
import type { RunningNode } from "../../../src/simulator/index.js";
import type { LayoutEdit, Member } from "../../../src/topology/index.js";
import { apply, change, remove } from "../moving.js";
import { FAULTS } from "../outage-faults.js";
import type { Scene } from "./scene.js";

/** It is longer than the outages. */
export const HINT_WINDOW_MS = 45_000;
const MOVED_WITHIN_MS = 300_000;
const HEALED_WITHIN_MS = 300_000;

type Event = (scene: Scene) => void;

/** A node that holds the first partition, and another node. */
function victimAndPeer({ cluster, nodes, random }: Scene): [RunningNode, RunningNode] {
  const holders = nodes.filter(({ member }) => cluster.view.isReplica(0, member.number));
  const victim = random.oneOf(holders);
  const others = nodes.filter((node) => node !== victim);
  return [victim, random.oneOf(others)];
}

function outageOf(fault: (typeof FAULTS)[keyof typeof FAULTS]): Event {
  return (scene) => {
    const { cluster, random } = scene;
    const [victim, peer] = victimAndPeer(scene);
    const lastsMs = random.between(1_000, 20_000);
    fault({ cluster, random, victim, peer, last: () => cluster.runFor(lastsMs) });
  };
}

function waitForMoves(scene: Scene): void {
  const isOver = (): boolean => {
    const { leaving, moves, version } = scene.cluster.view.layout;
    return !moves && !leaving && scene.nodes.every(({ api }) => api.layout.version === version);
  };
  scene.cluster.waitUntil("the end of the move", isOver, MOVED_WITHIN_MS);
}

function edit(scene: Scene, at: RunningNode, planned: LayoutEdit): void {
  apply(scene.cluster, at.member.nodeId, planned);
  waitForMoves(scene);
}

function join({ cluster }: Scene, at: RunningNode, nodeId: string, region: string): void {
  const newcomer = { nodeId, region, zone: "a", host: nodeId, ...addressesOn(nodeId) };
  const outcome = change(cluster, at.member.nodeId, { kind: "join", newcomer, number: undefined });
  if (outcome.kind === "failed") throw new Error(outcome.message);
  cluster.start(cluster.addNode(outcome.layout.members.at(-1) as Member, outcome.layout));
  cluster.runFor(3_000);
}

/** Damages one of the first rows of the series at one replica, and waits until it is as it was, although nobody reads it. */
function damage(scene: Scene, how: "flipBit" | "loseRecord"): void {
  const { cluster } = scene;
  const [{ api, host }] = victimAndPeer(scene);
  const rows = host.disk.snapshot().bytes.range("r", "s", Number.POSITIVE_INFINITY, false);
  const key = rows.find((each) => each.includes("series"));
  const record = key && host.disk.peek(key);
  if (!key || !record) throw new Error("there is no row to damage");
  host.disk[how]((each) => each.toString("latin1") === key);
  api.repair(true, () => undefined);
  cluster.waitUntil("the row is back", () => host.disk.peek(key)?.equals(record) === true, HEALED_WITHIN_MS);
}

/** Kills a replica, does something to its disk, and starts it again. */
function harm({ cluster }: Scene, node: RunningNode, what: () => void): void {
  cluster.kill(node, true);
  what();
  cluster.start(node);
}

export const EVENTS: Readonly<Record<string, Event>> = {
  nothing: () => undefined,
  ...Object.fromEntries(Object.entries(FAULTS).map(([name, fault]) => [name, outageOf(fault)])),
  "a lost row": (scene) => damage(scene, "loseRecord"),
  "a damaged row": (scene) => damage(scene, "flipBit"),
  "a repaired store": (scene) => {
    const [victim] = victimAndPeer(scene);
    harm(scene, victim, () => victim.host.disk.loseTableNoticed());
  },
  "an old store": (scene) => {
    const [victim] = victimAndPeer(scene);
    const store = victim.host.disk.snapshot();
    harm(scene, victim, () => undefined);
    scene.cluster.runFor(10_000);
    harm(scene, victim, () => victim.host.disk.rollback(store, "store"));
  },
  "an absence beyond the hint window": (scene) => {
    const { cluster } = scene;
    const [victim] = victimAndPeer(scene);
    cluster.stop(victim);
    cluster.runFor(HINT_WINDOW_MS + 10_000);
    cluster.start(victim);
  },
  "lost messages": (scene) => {
    const { cluster, nodes } = scene;
    const [{ member }] = victimAndPeer(scene);
    for (const other of nodes)
      cluster.messageFaults.disturb(other.member.number, member.number, { drop: 0.1 }, 20_000);
    cluster.runFor(20_000);
  },
  "a nearly full disk": (scene) => {
    const [{ api }] = victimAndPeer(scene);
    api.setDiskLow(true);
    scene.cluster.runFor(15_000);
    api.setDiskLow(false);
  },
  "an aborted move": (scene) => {
    const { cluster, random } = scene;
    const [{ member }, peer] = victimAndPeer(scene);
    join(scene, peer, "new", member.region);
    const capacities = new Map(Object.entries({ new: 1, [member.nodeId]: 0 }));
    apply(cluster, peer.member.nodeId, { capacities });
    cluster.runFor(random.between(0, 5_000));
    change(cluster, peer.member.nodeId, { kind: "abort" });
    waitForMoves(scene);
  },
  "a new node takes the place of another": (scene) => {
    const [victim, peer] = victimAndPeer(scene);
    join(scene, peer, "new", victim.member.region);
    edit(scene, peer, { capacities: new Map([["new", 1]]), leaving: [victim.member.nodeId] });
    scene.cluster.stop(victim);
  },
  "a dead node is replaced": (scene) => {
    const [victim, peer] = victimAndPeer(scene);
    scene.cluster.kill(victim, true);
    scene.cluster.runFor(15_000);
    remove(scene.cluster, peer.member.nodeId, victim.member.nodeId);
    waitForMoves(scene);
    join(scene, peer, "new", victim.member.region);
    edit(scene, peer, { capacities: new Map([["new", 1]]) });
  },
  "a new region": (scene) => {
    const [, peer] = victimAndPeer(scene);
    const nodeIds = ["sa-1", "sa-2"];
    for (const nodeId of nodeIds) join(scene, peer, nodeId, "sa");
    edit(scene, peer, { capacities: new Map(nodeIds.map((nodeId) => [nodeId, 1])) });
  },
  "an outage amid a move": (scene) => {
    const { cluster, random } = scene;
    const [{ member }, peer] = victimAndPeer(scene);
    join(scene, peer, "new", member.region);
    apply(cluster, peer.member.nodeId, {
      capacities: new Map(Object.entries({ new: 1, [member.nodeId]: 0 })),
    });
    cluster.runFor(random.between(0, 3_000));
    outageOf(random.oneOf(Object.values(FAULTS)))(scene);
    waitForMoves(scene);
  },
  "a rolling restart": (scene) => {
    const { cluster, nodes, random } = scene;
    for (const node of nodes) {
      cluster.stop(node);
      cluster.runFor(random.between(0, 3_000));
      cluster.start(node);
      cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
    }
  },
  "a wrong clock": (scene) => {
    const { cluster, random } = scene;
    const [{ host }] = victimAndPeer(scene);
    const byMs = random.oneOf([-3_600_000, -5_000, 5_000, 3_600_000]);
    host.clock.step(byMs);
    cluster.runFor(random.between(1_000, 20_000));
    host.clock.step(-byMs);
  },
  "fewer copies, and more again": (scene) => {
    const [, peer] = victimAndPeer(scene);
    edit(scene, peer, { replicasPerRegion: 2 });
    edit(scene, peer, { replicasPerRegion: 3 });
  },
};
