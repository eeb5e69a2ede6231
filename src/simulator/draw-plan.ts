/**
 * Draws a plan from a seed. The shape, the workload and each kind of fault use random streams of their own. So a new
 * kind of fault, or a change of the workload, does not change what is drawn for the others. Only faults that strand writes
 * bring clients of their own, and a few faults bring settings.
 *
 * Each run turns on a random subset of the faults (Groce et al., "Swarm Testing", 2012), because faults that are always
 * active hide each other.
 */
import { SeededRandom } from "../runtime/simulated/index.js";
import { FAULTS } from "./faults/catalogue.js";
import type { FaultKind } from "./faults/fault.js";
import { drawBackups } from "./plan/draw-backups.js";
import { drawBatches } from "./plan/draw-batches.js";
import { drawBursts } from "./plan/draw-bursts.js";
import { drawCompounds } from "./plan/draw-compounds.js";
import { drawCrossings } from "./plan/draw-crossings.js";
import { drawKnobs } from "./plan/draw-knobs.js";
import { drawLifetimes } from "./plan/draw-lifetimes.js";
import { drawListed } from "./plan/draw-listed.js";
import { withOrders } from "./plan/draw-orders.js";
import { drawRevisions } from "./plan/draw-revisions.js";
import { drawStranded } from "./plan/draw-stranded.js";
import { drawTrail } from "./plan/draw-trail.js";
import { drawUserChanges } from "./plan/draw-users.js";
import type { Action, Plan, PlannedFault } from "./plan/plan.js";
import {
  type Focus,
  farewellOf,
  hasSingleCopy,
  isSparse,
  JOURNEY_KEYS,
  nodesOf,
  olderOf,
  RECOUNTED,
  type Shape,
  shapeOf,
  trailOf,
} from "./plan/shape.js";
import { drawSloppyPuts, drawWorkload } from "./plan/workload.js";

/**
 * The shares of the kinds of faults that a run turns on, on average. They stand for runs with almost none, with few,
 * with many, and for storms.
 */
const SWARM_SHARES = [0.01, 0.06, 0.15, 0.3];
/** Only a third of the runs can have the faults of larger clusters. They are on this much more often there. */
const LARGE_FACTOR = 2;
/** How often the faults of clusters in which nodes lack partitions are on there. Few runs have such a cluster. */
const SPARSE_CHANCE = 0.6;
/** The same for the faults of hosts with cores. */
const CORES_CHANCE = 0.4;
/** How often a fault is aimed at a focus. See `Focus`. */
const AIM_CHANCE = 0.5;
const AIM_BEFORE_MS = 250;
const AIM_AFTER_MS = 60;
/** Wall clocks may be ahead or behind by this much at the start. */
const OFFSET_MAX_MS = 450;

/** @param kinds the kinds of faults to choose from; by default, all of them */
export function drawPlan(seed: number, kinds: readonly FaultKind[] = FAULTS): Plan {
  const random = new SeededRandom(seed).split("plan");
  const drawnShape = shapeOf(random.split("shape"));
  const faults = random.split("faults");
  const share = faults.split("share").oneOf(SWARM_SHARES);
  const isOn = (kind: FaultKind): boolean => {
    const { isForSparse = false, name, needsFallback = false, nodesPerRegionMin = 1, regionsMin = 1 } = kind;
    if (drawnShape.regions < regionsMin || (needsFallback && !isSparse(drawnShape))) return false;
    if (kind.isDestructive === true && hasSingleCopy(drawnShape)) return false;
    const own = faults.split(`on/${name}`);
    if (kind.withCores !== undefined && drawnShape.cores > 1) return own.chance(CORES_CHANCE);
    if (kind.withCores === "only") return false;
    if (isForSparse) return isSparse(drawnShape) && own.chance(SPARSE_CHANCE);
    return (
      drawnShape.nodesPerRegion >= nodesPerRegionMin &&
      own.chance(nodesPerRegionMin > 1 ? LARGE_FACTOR * share : share)
    );
  };
  const drawn = kinds.filter(isOn);
  const swarm = drawn.filter(
    ({ isAloneAmong = [] }) => !drawn.some(({ name }) => isAloneAmong.includes(name)),
  );
  const settings = Object.assign({}, drawnShape.settings, ...swarm.map((kind) => kind.settings));
  const shape: Shape = { ...drawnShape, settings };
  const planned = drawFaults(faults, shape, swarm);
  const stranding = planned.findLast(({ fault }) =>
    swarm.some((kind) => kind.name === fault && kind.strandsWrites),
  );
  const isOffset = swarm.some(({ name }) => name === "clock-offset");
  const calls = [
    ...drawWorkload(random.split("workload"), shape),
    ...drawCompounds(random.split("compounds"), shape),
    ...drawLifetimes(random.split("lifetimes"), shape),
    ...drawListed(random.split("listed"), shape),
    ...drawBatches(random.split("batches"), shape),
    ...drawBackups(random.split("backups"), shape),
    ...drawBursts(random.split("bursts"), shape),
    ...drawUserChanges(random.split("users"), shape),
    ...drawTrail(random.split("trail"), shape),
    ...drawRevisions(random.split("revisions"), shape),
    ...drawCrossings(random.split("crossings"), shape),
  ];
  const actions: Action[] = [
    ...withOrders(random.split("orders"), calls),
    ...(stranding === undefined ? [] : drawStranded(random.split("stranded"), shape, stranding)),
    ...planned
      .filter(({ fault }) => swarm.some((kind) => kind.name === fault && kind.needsCopies))
      .flatMap((fault, i) => drawSloppyPuts(random.split(`copies/${i}`), shape, fault)),
    ...planned,
  ];
  return {
    seed,
    regions: shape.regions,
    nodesPerRegion: shape.nodesPerRegion,
    cores: shape.cores,
    replicasPerRegion: shape.replicasPerRegion,
    partitions: shape.partitions,
    keys: [...shape.keys, ...JOURNEY_KEYS],
    compounds: [...shape.compounds, ...RECOUNTED],
    settings,
    knobs: Object.assign({}, drawKnobs(random.split("knobs")), ...swarm.map(({ knobs }) => knobs)),
    clockOffsetsMs: isOffset ? drawOffsets(faults.split("offsets"), nodesOf(shape)) : [],
    victim: shape.victim,
    swarm: swarm.map(({ name }) => name),
    actions: actions.sort((a, b) => a.atMs - b.atMs),
  };
}

function drawFaults(random: SeededRandom, shape: Shape, swarm: readonly FaultKind[]): PlannedFault[] {
  const faults: PlannedFault[] = [];
  for (const kind of swarm) {
    const own = random.split(`kind/${kind.name}`);
    const count = own.chance(0.4) && kind.isAloneAmong === undefined ? 2 : 1;
    for (let i = 0; i < count; i++) faults.push(drawFault(own, shape, kind));
  }
  return faults;
}

function drawFault(random: SeededRandom, shape: Shape, kind: FaultKind): PlannedFault {
  const focus = random.chance(AIM_CHANCE) ? random.oneOf(focusesOf(shape, kind)) : undefined;
  const atMs = focus === undefined ? random.between(0, shape.durationMs) : aimedAtMs(random, focus);
  const [low, high] = kind.forMs;
  const anyNode = random.below(nodesOf(shape));
  return {
    kind: "fault",
    fault: kind.name,
    atMs: Math.round(atMs),
    node: kind.isDestructive === true ? shape.victim : (focus?.node ?? anyNode),
    peer: random.below(nodesOf(shape)),
    forMs: Math.round(random.between(low, high)),
    amount: Math.round(random.fraction() * 1_000) / 1_000,
  };
}

function focusesOf(shape: Shape, { aimsAt }: FaultKind): readonly Focus[] {
  if (aimsAt === undefined) return shape.focuses;
  if (aimsAt === "trail") return [trailOf(shape)];
  return [aimsAt === "farewell" ? farewellOf(shape) : olderOf(shape)];
}

function aimedAtMs(random: SeededRandom, focus: Focus): number {
  return Math.max(0, focus.atMs + random.between(-AIM_BEFORE_MS, AIM_AFTER_MS));
}

function drawOffsets(random: SeededRandom, nodes: number): number[] {
  return Array.from({ length: nodes }, () =>
    random.chance(0.6) ? Math.round(random.between(-OFFSET_MAX_MS, OFFSET_MAX_MS)) : 0,
  );
}
