/** Faults of a host with a node for each core. Its nodes share one supply of power, one clock and one disk. */
import type { Layout } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import { layoutOn } from "../ledgers/disk-layouts.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";

/** The nodes on the same machine as this one, which is among them. */
export function coresOf(stage: FaultStage, node: RunningNode): RunningNode[] {
  return stage.nodes.filter(({ member }) => member.host === node.member.host);
}

/**
 * Empties the disk of a node that is down. The other cores of its host lose their power and their folders with it, and start again after
 * `downMs`. They are spared in three cases, in which the store promises nothing:
 *
 * - a machine has held two copies of a partition;
 * - only this machine has the latest layout;
 * - members are being given up, and the lost side could do the same once it has forgotten its votes.
 *
 * Nothing is emptied if moves have left the only copy of a partition to the host. Runs that begin with a single copy lose no disk either.
 */
export function loseDisk(stage: FaultStage, node: RunningNode, downMs: number): void {
  const cores = coresOf(stage, node).filter((each) => each === node || !each.isRemoved);
  const others = stage.nodes.filter((each) => !cores.includes(each));
  if (holdOnlyCopy(cores, latestLayoutAt(stage.nodes))) return;
  const versionAt = (nodes: readonly RunningNode[]): number => latestLayoutAt(nodes)?.version ?? 0;
  const isSpared = stage.hasTwoCopiesOnOneDisk || stage.hasGivenUp || versionAt(cores) > versionAt(others);
  for (const core of isSpared ? [node] : cores) {
    stage.keeper.crash(core, { loseUnsynced: false }, downMs);
    core.host.disk.wipe();
    stage.destroyed(core, "wiped");
  }
}

function holdOnlyCopy(cores: readonly RunningNode[], layout: Layout | undefined): boolean {
  const isOnlyCopy = (set: readonly number[]): boolean =>
    set.length === 1 && cores.some(({ member }) => set.includes(member.number));
  return layout?.replicaSets.some(isOnlyCopy) === true;
}

function latestLayoutAt(nodes: readonly RunningNode[]): Layout | undefined {
  const layouts = nodes.flatMap(({ host }) => layoutOn(host.disk) ?? []);
  return layouts.sort((one, other) => other.version - one.version)[0];
}

/** The first host of the planned node's region, which is the one with cores. */
function hostNear(stage: FaultStage, fault: PlannedFault): RunningNode[] {
  const { region } = nodeOf(stage, fault.node).member;
  const first = stage.nodes.find(({ member }) => member.region === region);
  return first === undefined ? [] : coresOf(stage, first);
}

function cutPower(stage: FaultStage, fault: PlannedFault): void {
  for (const core of hostNear(stage, fault))
    if (stage.keeper.crash(core, { loseUnsynced: true }, fault.forMs)) stage.fired(fault);
}

function cutNetwork(stage: FaultStage, fault: PlannedFault): void {
  const cores = hostNear(stage, fault);
  const others = stage.nodes.filter((node) => !cores.includes(node));
  for (const core of cores) stage.during(fault.forMs, cutOff(stage, core, others));
  stage.fired(fault);
}

function replaceDisk(stage: FaultStage, fault: PlannedFault): void {
  const victim = nodeOf(stage, fault.node);
  if (!stage.keeper.crash(victim, { loseUnsynced: true }, fault.forMs)) return;
  loseDisk(stage, victim, fault.forMs);
  stage.fired(fault);
}

export const HOST_FAULTS: readonly FaultKind[] = [
  {
    name: "host-down",
    family: "process",
    summary: "a host with several cores loses its power",
    forMs: [100, 7_000],
    withCores: "only",
    inject: cutPower,
  },
  {
    name: "host-cut-off",
    family: "network",
    summary: "the cores of a host reach each other, and no other node",
    forMs: [500, 9_000],
    withCores: "only",
    inject: cutNetwork,
  },
  {
    name: "host-wiped",
    family: "disk",
    summary: "a host with several cores comes back with an empty disk",
    forMs: [300, 6_000],
    isDestructive: true,
    withCores: "only",
    inject: replaceDisk,
  },
];
