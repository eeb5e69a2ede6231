/** Draws the size of a run, and its interesting moments. */
import { AUDIT_INTERVAL_MS, CATCH_UP_PAGE_BYTES } from "../../node/index.js";
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { type PlannedCompound, type PlannedKey, type PlannedSettings, REGIONS } from "./plan.js";

/**
 * A moment at which a strict key is written at a node, and read many times directly afterwards. Faults are aimed at it
 * without knowing the workload. So many of these writes reach only some replicas, and the reads show the consequences.
 */
export interface Focus {
  readonly atMs: number;
  readonly node: number;
  readonly key: number;
}

export interface Shape {
  readonly regions: number;
  readonly nodesPerRegion: number;
  readonly cores: number;
  readonly replicasPerRegion: number;
  readonly partitions: number;
  readonly keys: readonly PlannedKey[];
  readonly compounds: readonly PlannedCompound[];
  readonly settings: PlannedSettings;
  readonly clients: number;
  readonly operations: number;
  readonly durationMs: number;
  readonly victim: number;
  readonly focuses: readonly Focus[];
}

type Size = Pick<Shape, "regions" | "nodesPerRegion">;
type Placement = Size & Pick<Shape, "replicasPerRegion">;

/**
 * The cumulative chances of 1, 2, … nodes in a region. Small clusters are frequent, because they run fast and find most
 * bugs.
 */
const NODES_PER_REGION = [0.68, 0.87, 0.985, 0.994, 1];

/** Some runs have fewer regions, and most of these an even number of members. */
const FEWER_REGIONS_CHANCE = 0.15;
const FEWER_REGIONS: readonly Size[] = [
  { regions: 1, nodesPerRegion: 3 },
  { regions: 1, nodesPerRegion: 4 },
  { regions: 1, nodesPerRegion: 5 },
  { regions: 2, nodesPerRegion: 2 },
  { regions: 2, nodesPerRegion: 3 },
];

/** Some runs begin as many real clusters do: with one or two nodes, or with a single copy of each partition. */
const SMALLEST_CHANCE = 0.06;
const SMALLEST: readonly Placement[] = [
  { regions: 1, nodesPerRegion: 2, replicasPerRegion: 3 },
  { regions: 2, nodesPerRegion: 1, replicasPerRegion: 3 },
  { regions: 1, nodesPerRegion: 1, replicasPerRegion: 3 },
  { regions: 1, nodesPerRegion: 2, replicasPerRegion: 1 },
  { regions: 1, nodesPerRegion: 3, replicasPerRegion: 1 },
];

/** In some runs, the first nodes of each region are the cores of one host. There are three machines at least, and none has two copies. */
const CORES_CHANCE = 0.07;
const WITH_CORES: readonly (Placement & Pick<Shape, "cores">)[] = [
  { regions: 1, nodesPerRegion: 4, cores: 2, replicasPerRegion: 2 },
  { regions: 1, nodesPerRegion: 4, cores: 2, replicasPerRegion: 3 },
  { regions: 1, nodesPerRegion: 5, cores: 2, replicasPerRegion: 3 },
  { regions: 1, nodesPerRegion: 5, cores: 3, replicasPerRegion: 2 },
  { regions: 1, nodesPerRegion: 5, cores: 3, replicasPerRegion: 3 },
  { regions: 3, nodesPerRegion: 2, cores: 2, replicasPerRegion: 1 },
  { regions: 2, nodesPerRegion: 3, cores: 2, replicasPerRegion: 2 },
];

const PLENTY_OF_BYTES = 2 ** 26;
/**
 * If the window of request ids is at least this long, some clients repeat requests so late that a node without such a
 * window would have trimmed its log.
 */
export const LATE_RETRIES_WINDOW_MS = 15_000;

const REPLICAS_PER_REGION = 3;
/**
 * How often a region has one node more than replicas, if it does not have more anyway. See `isSloppy` of an operation.
 */
const FALLBACK_CHANCE = 0.5;

/** The strict keys come first, so that a focus can find them. */
const KEYS: readonly PlannedKey[] = [
  { type: "register", isStrict: true },
  { type: "register", isStrict: true },
  { type: "multi", isStrict: true },
  { type: "register", isStrict: false },
  { type: "multi", isStrict: false },
  { type: "register", isStrict: false },
  { type: "multi", isStrict: false },
];
/** Only sessions that change between nodes use these keys. Nothing in them is deleted. */
export const JOURNEY_KEYS: readonly PlannedKey[] = [
  { type: "register", isStrict: false },
  { type: "multi", isStrict: false },
];
/** Sessions that change between nodes also use the first compound of each type that is not strict. */
const COMPOUNDS: readonly PlannedCompound[] = [
  { type: "counter", isStrict: true, isCleared: false },
  { type: "counter", isStrict: false, isCleared: false },
  { type: "counter", isStrict: false, isCleared: true },
  { type: "flag", isStrict: false, isCleared: true },
  { type: "set", isStrict: true, isCleared: true },
  { type: "set", isStrict: false, isCleared: true },
  { type: "map", isStrict: false, isCleared: true },
];
/** Only recounts use these compounds, which follow the others in a plan. See `drawBursts`. */
export const RECOUNTED: readonly PlannedCompound[] = [
  { type: "counter", isStrict: true, isCleared: true },
  { type: "map", isStrict: true, isCleared: true },
];
const STRICT_KEYS = KEYS.filter(({ isStrict }) => isStrict).length;

export function nodesOf({ nodesPerRegion, regions }: Size): number {
  return nodesPerRegion * regions;
}

/** The focus at which a key is removed for good. See `withFarewell`. */
export function farewellOf({ focuses: [first] }: Shape): Focus {
  if (first === undefined) throw new Error("a run has a focus");
  return first;
}

/** The focus at which a register is put, before another put that expires replaces it. See `drawKeptBack`. */
export function olderOf({ focuses: [, second] }: Shape): Focus {
  if (second === undefined) throw new Error("a run has two focuses");
  return second;
}

/** The focus at which clients begin to follow each other. See `drawTrail`. */
export function trailOf({ focuses: [first] }: Shape): Focus {
  if (first === undefined) throw new Error("a run has two focuses");
  return first;
}

/** Whether nodes lack some partitions, so that these can move. */
export function isSparse({
  nodesPerRegion,
  replicasPerRegion,
}: Pick<Shape, "nodesPerRegion" | "replicasPerRegion">): boolean {
  return nodesPerRegion > replicasPerRegion;
}

/** Whether each partition is on one disk only at the start. No disk may lose anything in such a run. */
export function hasSingleCopy({ nodesPerRegion, regions, replicasPerRegion }: Placement): boolean {
  return regions * Math.min(nodesPerRegion, replicasPerRegion) === 1;
}

export function shapeOf(random: SeededRandom): Shape {
  const placement = drawPlacement(random);
  const durationMs = Math.round(random.between(12_000, 45_000));
  const nodes = nodesOf(placement);
  return {
    ...placement,
    partitions: 2 ** random.below(3),
    keys: KEYS,
    compounds: COMPOUNDS,
    settings: {
      fsync: random.chance(0.85) || hasSingleCopy(placement) ? "always" : "interval",
      maxSiblings: random.chance(0.7) ? 100 : 3 + random.below(4),
      rowCacheBytes: random.chance(0.7) ? 1024 * 1024 : 0,
      requestIdWindowMs: random.split("window").chance(0.6) ? 8_000 : LATE_RETRIES_WINDOW_MS,
      maxHintWindowMs: random.chance(0.6) ? Math.round(random.between(2_000, 6_000)) : 3 * 3_600_000,
      hintBudgetBytes: random.chance(0.8) ? 2 ** 30 : 300,
      catchUpPageBytes: random.split("pages").chance(0.5) ? CATCH_UP_PAGE_BYTES : 200,
      catchUpBytesPerSecond: drawCatchUpPace(random.split("pace")),
      auditIntervalMs: random.split("audits").chance(0.5) ? AUDIT_INTERVAL_MS : 1_500,
    },
    clients: 3 + random.below(3),
    operations: Math.round(random.between(42, 94)),
    durationMs,
    victim: drawVictim(random, placement),
    focuses: Array.from({ length: 2 + random.below(4) }, () => ({
      atMs: Math.round(random.between(500, durationMs)),
      node: random.below(nodes),
      // The last strict key is chosen twice as often. It is a multi, whose contexts can be wrong.
      key: Math.min(random.below(STRICT_KEYS + 1), STRICT_KEYS - 1),
    })),
  };
}

/** Where hosts have cores, the victim is one of those. */
function drawVictim(random: SeededRandom, placement: Size & Pick<Shape, "cores">): number {
  const { cores, nodesPerRegion } = placement;
  const node = random.below(nodesOf(placement));
  const inRegion = node % nodesPerRegion;
  return cores === 1 ? node : node - inRegion + (inRegion % cores);
}

function drawPlacement(random: SeededRandom): Placement & Pick<Shape, "cores"> {
  // The size is always drawn, so that the later draws of a seed do not depend on this choice.
  const size = drawSize(random);
  const small = random.split("smallest");
  const smallest = small.chance(SMALLEST_CHANCE) ? SMALLEST[small.below(SMALLEST.length)] : undefined;
  if (smallest !== undefined) return { ...smallest, cores: 1 };
  const hosts = random.split("cores");
  const withCores = hosts.chance(CORES_CHANCE) ? WITH_CORES[hosts.below(WITH_CORES.length)] : undefined;
  const replicasPerRegion = drawReplicas(random.split("replicas"), size.nodesPerRegion);
  return withCores ?? { ...size, cores: 1, replicasPerRegion };
}

function drawSize(random: SeededRandom): Size {
  const dice = random.fraction();
  const fewer = random.split("regions");
  const size = fewer.chance(FEWER_REGIONS_CHANCE)
    ? FEWER_REGIONS[fewer.below(FEWER_REGIONS.length)]
    : undefined;
  return (
    size ?? {
      regions: REGIONS.length,
      nodesPerRegion: 1 + NODES_PER_REGION.findIndex((chance) => dice < chance),
    }
  );
}

function drawCatchUpPace(random: SeededRandom): number {
  return random.chance(0.65) ? PLENTY_OF_BYTES : Math.round(random.between(600, 4_000));
}

function drawReplicas(random: SeededRandom, nodesPerRegion: number): number {
  const hasFallback = nodesPerRegion > 1 && random.chance(FALLBACK_CHANCE);
  return hasFallback ? Math.min(REPLICAS_PER_REGION, nodesPerRegion - 1) : REPLICAS_PER_REGION;
}
