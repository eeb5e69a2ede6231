/** What may happen to a living node in a disaster. */
import type { RunningNode } from "../../../src/simulator/index.js";
import type { LayoutEdit } from "../../../src/topology/index.js";
import type { Operator } from "./operator.js";
import type { Scene } from "./scene.js";

export type DiskCopy = ReturnType<RunningNode["host"]["disk"]["snapshot"]>;

export interface Stage {
  readonly scene: Scene;
  readonly operator: Operator;
  /** Earlier states of each disk. */
  readonly copies: Map<RunningNode, DiskCopy[]>;
  writeFor(ms: number): void;
}

type Happenings = Readonly<Record<string, (node: RunningNode, stage: Stage) => void>>;

/** A fault that ends by itself lasts this long. */
const LASTS_MS = 5_000;

/** After these, some acknowledged writes may be left on one disk. */
const LOSSES_AMID_LAG: Happenings = {
  "dies while another one lags": (node, stage) => {
    const { operator, scene } = stage;
    letAnotherLag(node, stage);
    if (scene.living.length === 1) return;
    scene.noteLoss(node);
    operator.bury(node);
  },
  "loses its disk while another one lags": (node, stage) => {
    const { operator, scene } = stage;
    const { cluster } = scene;
    letAnotherLag(node, stage);
    operator.harm(node, () => node.host.disk.wipe());
    // If this cuts off the last copy, the emptied node meets the lagging one first.
    cluster.isolate(scene.random.oneOf(cluster.nodes).member.nodeId);
    cluster.world.time.schedule(2 * LASTS_MS, () => cluster.healAll());
  },
};

function letAnotherLag(node: RunningNode, { scene, writeFor }: Stage): void {
  const others = scene.living.filter((other) => other !== node);
  if (others.length === 0) return;
  scene.cluster.isolate(scene.random.oneOf(others).member.nodeId);
  writeFor(scene.random.oneOf([6_000, 20_000]));
  scene.cluster.healAll();
}

const LOSSES: Happenings = {
  ...LOSSES_AMID_LAG,
  "loses its disk": (node, { operator }) => operator.harm(node, () => node.host.disk.wipe()),
  "loses its disk, and joins again": (node, { operator, scene, writeFor }) => {
    if (scene.living.length === 1) return;
    scene.noteLoss(node);
    operator.bury(node);
    node.host.disk.wipe();
    writeFor(4_000);
    if (scene.living.length > 0) operator.takeBack(scene.random.oneOf(scene.living), node);
  },
  "loses the disk of its host": ({ member }, { operator, scene }) => {
    for (const core of scene.living)
      if (core.member.host === member.host) operator.harm(core, () => core.host.disk.wipe());
  },
  "loses its disk and the time": (node, { operator, scene, writeFor }) => {
    scene.hasLostTime = true;
    const behindMs = scene.random.oneOf([3_000, 3_600_000]);
    const cores = scene.living.filter(({ member }) => member.host === node.member.host);
    for (const { host } of cores) host.clock.step(-behindMs);
    operator.harm(node, () => node.host.disk.wipe());
    writeFor(2_000);
    for (const { host } of cores) host.clock.step(behindMs);
  },
  "dies with its region": ({ member }, { operator, scene }) => {
    const lost = scene.living.filter((node) => node.member.region === member.region);
    for (const node of lost.length < scene.living.length ? lost : []) {
      scene.noteLoss(node);
      operator.bury(node);
    }
  },
  "loses a table": (node, { operator }) => operator.harm(node, () => node.host.disk.loseTableNoticed()),
  "is repaired": (node, { operator }) => operator.harm(node, () => node.host.disk.findDamage()),
  "has a damaged log": (node, { operator }) => {
    node.host.disk.flipLogBit();
    operator.harm(node, () => undefined);
  },
  "has rotten records": (node, { operator, scene }) =>
    operator.harm(node, () => {
      scene.hasRot = true;
      for (let left = 8; left > 0; left--)
        node.host.disk.flipBit((key) => /^[kpr]/.test(key.toString("latin1")));
    }),
  "has rows that rot while it runs": (node, { scene }) => {
    scene.noteLoss(node);
    scene.hasRot = true;
    for (let left = scene.random.oneOf([4, 40]); left > 0; left--)
      node.host.disk.flipBit((key) => key.toString("latin1").startsWith("r"));
  },
  "gets an old store": (node, { copies, operator, scene }) => {
    const { disk } = node.host;
    const stores = (copies.get(node) ?? []).filter((store) => disk.hasMarkSince(store));
    if (stores.length === 0) return;
    const store = scene.random.oneOf(stores);
    // Later copies have writes that the cluster now gives up. The manual says that these would show again.
    copies.set(node, stores.slice(0, stores.indexOf(store) + 1));
    operator.harm(node, () => disk.rollback(store, "store"));
  },
  "seems dead for a while": (node, { operator, scene, writeFor }) => {
    if (scene.living.length === 1) return;
    scene.noteLoss(node);
    operator.bury(node);
    writeFor(4_000);
    if (scene.living.length > 0) operator.removeDead(scene.random.oneOf(scene.living));
    writeFor(scene.random.oneOf([1, 4_000]));
    scene.dead.delete(node);
    scene.cluster.start(node);
    // It has to hear of its removal first. Otherwise the operator could give up the other side, too.
    writeFor(1_000);
    for (let left = 15; left > 0 && node.isUp && scene.view.wasRemoved(node.member.number); left--)
      writeFor(1_000);
    // With an empty disk, it may know no member that is left.
    if (scene.view.wasRemoved(node.member.number)) {
      scene.noteLoss(node);
      operator.bury(node);
    }
  },
  dies: (node, { operator, scene }) => {
    if (scene.living.length === 1) return;
    scene.noteLoss(node);
    operator.bury(node);
  },
};

const TROUBLES: Happenings = {
  restarts: (node, { scene, writeFor }) => {
    scene.cutPower(node);
    writeFor(scene.random.oneOf([1, 4_000]));
    scene.cluster.start(node);
  },
  "loses its power with all others": (_node, { scene }) => {
    for (const node of scene.living) scene.cutPower(node);
    for (const node of scene.living) scene.cluster.start(node);
  },
  "is cut off": (node, { scene: { cluster } }) => {
    cluster.isolate(node.member.nodeId);
    cluster.world.time.schedule(LASTS_MS, () => cluster.healAll());
  },
  "fails to write": (node, { scene, writeFor }) => {
    const {
      api,
      host: { disk },
    } = node;
    // The operator of these runs does not repeat a start that has failed.
    if (api.status().state !== "READY") return;
    if (scene.random.chance(0.5)) disk.failNextWrite("IO");
    else disk.failNextSync("IO");
    scene.noteUnflushedLoss(node);
    writeFor(200);
    scene.noteUnflushedLoss(node);
    disk.failNothing();
  },
  "is cut off with its region": ({ member }, { scene: { cluster } }) => {
    for (const region of new Set(cluster.nodes.map((node) => node.member.region)))
      if (region !== member.region) cluster.cutRegions(member.region, region);
    cluster.world.time.schedule(LASTS_MS, () => cluster.healAll());
  },
  "is stopped for a long time": (node, { scene, writeFor }) => {
    if (node.api.status().state !== "READY") return;
    scene.cluster.stop(node);
    writeFor(14_000);
    if (!scene.dead.has(node) && !node.isUp) scene.cluster.start(node);
  },
  "loses one link": ({ member }, { scene }) => {
    const { cluster } = scene;
    const { nodeId } = scene.random.oneOf(scene.living).member;
    if (nodeId !== member.nodeId) cluster.cut(member.nodeId, nodeId);
    cluster.world.time.schedule(LASTS_MS, () => cluster.healAll());
  },
  "loses messages": ({ member }, { scene: { cluster } }) => {
    for (const other of cluster.nodes)
      cluster.messageFaults.disturb(member.number, other.member.number, { drop: 0.2, delay: 0.2 }, LASTS_MS);
  },
  "has a slow disk": ({ host: { disk } }, { scene }) => {
    disk.slowFactor = 100;
    scene.cluster.world.time.schedule(LASTS_MS, () => Object.assign(disk, { slowFactor: 1 }));
  },
  "has a nearly full disk": (node, { scene }) => {
    const { api } = node;
    api.setDiskLow(true);
    scene.cluster.world.time.schedule(LASTS_MS, () => {
      if (node.isUp && node.api === api) api.setDiskLow(false);
    });
  },
};

const CHANGES: Happenings = {
  "removes the dead": (node, { operator }) => operator.removeDead(node),
  "aborts a move": (node, { operator }) => operator.change(node, { kind: "abort" }),
  "takes a node in": (node, { operator, scene }) =>
    operator.takeIn(node, scene.random.oneOf(["eu", "eu", "us"])),
  "begins a move": (node, { operator, scene }) => {
    const { nodeId, region } = scene.random.oneOf(scene.living).member;
    const edit = scene.random.oneOf<LayoutEdit>([
      { capacities: new Map([[nodeId, scene.random.oneOf([0, 3])]]) },
      { leaving: [nodeId] },
      { leaving: scene.view.membersIn(region).map((member) => member.nodeId) },
      { replicasPerRegion: scene.random.oneOf([1, 2, 3]) },
    ]);
    operator.apply(node, edit);
  },
};

export function isLoss(name: string): boolean {
  return name in LOSSES;
}

/** A run draws its kinds of events from these, one family after the other. */
export const FAMILIES = [LOSSES, CHANGES, TROUBLES, LOSSES].map((family) => Object.entries(family));

/** The same for a run whose losses come one at a time. */
export const FAMILIES_IN_TURN = [Object.entries(LOSSES_AMID_LAG), ...FAMILIES];
