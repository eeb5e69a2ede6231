/** Draws a change of the layout, as the steps that an operator takes one after the other. */
import type { LayoutRequest, NodeApi } from "../../../src/node/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { addressesOn } from "../../../src/simulator/faults/operator.js";
import type { Layout, LayoutEdit } from "../../../src/topology/index.js";

export interface Step {
  ask(api: NodeApi, answered: () => void): void;
  /** A node may die before it answers, so only the layout tells whether a step is done. */
  isDone(layout: Layout): boolean;
}

export interface LayoutChange {
  readonly text: string;
  /** The member that has to die for good before the first step. */
  readonly dying?: string;
  readonly steps: readonly Step[];
}

const KINDS = [
  "join",
  "replace",
  "shift",
  "shift",
  "shift",
  "leave",
  "remove",
  "replicas",
  "replicas",
] as const;
/** With so many members, one runs whatever the faults are. */
const MEMBERS_MIN = 3;
const REPLICAS_MAX = 5;
const ABORTED_SHARE = 0.15;

export function drawChange(random: SeededRandom, layout: Layout): LayoutChange {
  const { nodeId, region } = random.oneOf(layout.members);
  const neighbours = layout.members.filter((member) => member.region === region);
  const withData = neighbours.filter(({ capacity }) => capacity !== 0);
  const newcomer = `${region}-at-${layout.version}`;
  const capacities = new Map([[newcomer, 2]]);
  const planned = (edit: LayoutEdit): Step[] => [
    ...applied(edit),
    ...(random.chance(ABORTED_SHARE) ? [ABORT] : []),
  ];
  const isSpare = withData.length > layout.replicasPerRegion && layout.members.length > MEMBERS_MIN;
  const hasSingleCopies = layout.replicaSets.some((set) => set.length === 1);
  const isPossible = {
    join: true,
    replace: true,
    replicas: true,
    shift: neighbours.length > layout.replicasPerRegion,
    leave: isSpare,
    remove: isSpare && !hasSingleCopies,
  };
  switch (random.oneOf(KINDS.filter((kind) => isPossible[kind]))) {
    case "join":
      return { text: `${newcomer} joins`, steps: [joined(newcomer, region), ...planned({ capacities })] };
    case "replace":
      return {
        text: `${newcomer} replaces ${nodeId}`,
        steps: [joined(newcomer, region), ...planned({ capacities, leaving: [nodeId] })],
      };
    case "shift":
      return { text: `the data shifts within ${region}`, steps: planned(shifted(layout, region)) };
    case "leave":
      return { text: `${nodeId} leaves`, steps: planned({ leaving: [nodeId] }) };
    case "remove":
      return { text: `${nodeId} dies and is removed`, dying: nodeId, steps: [removed(nodeId)] };
    case "replicas": {
      const counts = Array.from({ length: REPLICAS_MAX }, (_, index) => index + 1);
      const replicasPerRegion = random.oneOf(counts.filter((count) => count !== layout.replicasPerRegion));
      return {
        text: `each region gets ${replicasPerRegion} replicas`,
        steps: planned({ replicasPerRegion }),
      };
    }
  }
}

/** Gives the data of a region to as few nodes as it needs, and first to those without a replica of the first partition. */
function shifted(
  { members, replicaSets: [replicas = []], replicasPerRegion }: Layout,
  region: string,
): LayoutEdit {
  const ranked = members
    .filter((member) => member.region === region)
    .sort((a, b) => Number(replicas.includes(a.number)) - Number(replicas.includes(b.number)));
  return {
    capacities: new Map(ranked.map(({ nodeId }, rank) => [nodeId, rank < replicasPerRegion ? 1 : 0])),
  };
}

function requested(request: LayoutRequest, isDone: Step["isDone"]): Step {
  return { ask: (api, answered) => api.changeLayout(request, answered), isDone };
}

function joined(nodeId: string, region: string): Step {
  const newcomer = { nodeId, region, zone: "a", host: nodeId, ...addressesOn(nodeId) };
  return requested({ kind: "join", newcomer, number: undefined }, (layout) => isMember(layout, nodeId));
}

function applied(edit: LayoutEdit): Step[] {
  return [
    requested({ kind: "stage", edit }, ({ staged }) => staged !== undefined),
    requested({ kind: "apply", version: undefined }, ({ staged }) => staged === undefined),
  ];
}

const ABORT = requested({ kind: "abort" }, ({ former }) => former === undefined);

function removed(nodeId: string): Step {
  return {
    ask: (api, answered) => api.removeMember(nodeId, answered),
    isDone: (layout) => !isMember(layout, nodeId),
  };
}

function isMember({ members }: Layout, nodeId: string): boolean {
  return members.some((member) => member.nodeId === nodeId);
}
