/**
 * Draws what clients do within milliseconds of each other, around the focuses.
 *
 * - Bursts: a key is written many times within one flush, and read in between.
 * - Corrections: something is added through one node, removed through another one soon after, and then read.
 * - Recounts: a node counts, another one clears the counter, and the first one counts again, often before it has heard of the clear.
 * - Successions: a register is put through one node after the other, in order. If quorums of one region take the puts, they
 *   also read it after each.
 * - Hasty removals: a removal that finds nothing is repeated at another node before it is answered, and something is
 *   added there in the meantime.
 * - Emptying sessions: a session adds something, removes it at another node, and directly afterwards reads at a third one.
 * - Helped sessions: fallbacks keep the writes of a session for a replica that is away. The session continues at any
 *   node, including that replica.
 */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { elementsOf } from "./compounds.js";
import type { Level, PlannedLook, PlannedOperation, PlannedUpdate } from "./plan.js";
import { type Focus, JOURNEY_KEYS, nodesOf, RECOUNTED, type Shape } from "./shape.js";

const BURST_CHANCE = 0.25;
const BURST_WRITES = [4, 10] as const;
/** Several writes of a burst share a flush, and even more on a slow disk. */
const BURST_GAP_MS = 4;
const READ_CHANCE = 0.4;
const CORRECTION_CHANCE = 0.3;
/** By then, the add is usually acknowledged. */
const CORRECTED_AFTER_MS = [150, 700] as const;
const RECOUNT_CHANCE = 0.15;
const RECOUNT_ROUNDS = 3;
/** By then, the call before is usually acknowledged. That takes two round trips between regions. */
const RECOUNTED_AFTER_MS = [250, 500] as const;
const SUCCESSION_CHANCE = 0.3;
const SUCCESSION_PUTS = 3;
/** Mostly less than the difference between two clocks. */
const SUCCEEDED_AFTER_MS = [120, 600] as const;
/** A quorum of one region answers in less, unless a disk is slow. */
const LOOKED_AT_AFTER_MS = [10, 400] as const;
const HASTY_CHANCE = 0.3;
/** A node that repeats a removal first asks the other regions about it, which takes longer than this. */
const ADDED_AFTER_MS = [5, 60] as const;
const EMPTYING_CHANCE = 0.3;
/** By then the add has reached the node that removes it. */
const EMPTIED_AFTER_MS = [120, 300] as const;
/** Deltas take longer to another region. */
const READ_AFTER_MS = [5, 40] as const;
const HELPED_CHANCE = 0.35;
/** In this time, a replica that was away may return, and may get its copies. */
const HELPED_GAP_MS = 1_500;
/** At these levels, fallbacks count. */
const HELPED: readonly Level[] = ["TWO", "LOCAL_QUORUM", "QUORUM"];
const ALONE: readonly Level[] = ["ONE", "LOCAL_ONE"];

type Planned = PlannedOperation | PlannedUpdate | PlannedLook;

const PLAIN = { timeoutMs: 2_000, isSloppy: false, retries: [], lingersMs: 0, isOfSession: false } as const;

export function drawBursts(random: SeededRandom, shape: Shape): Planned[] {
  const chosen = (name: string, chance: number): [SeededRandom, readonly Focus[]] => {
    const own = random.split(name);
    return [own, shape.focuses.filter(() => own.chance(chance))];
  };
  const [bursts, burstAt] = chosen("bursts", BURST_CHANCE);
  const [corrections, correctedAt] = chosen("corrections", CORRECTION_CHANCE);
  const [recounts, recountedAt] = chosen("recounts", RECOUNT_CHANCE);
  const [successions, succeededAt] = chosen("successions", SUCCESSION_CHANCE);
  const [hasty, hastyAt] = chosen("hasty", HASTY_CHANCE);
  const [emptying, emptiedAt] = chosen("emptying", EMPTYING_CHANCE);
  const [helped, helpedAt] = chosen("helped", HELPED_CHANCE);
  return [
    ...burstAt.flatMap((focus) =>
      bursts.chance(0.5) ? burstOfValues(bursts, shape, focus) : burstOfMembers(bursts, shape, focus),
    ),
    ...correctedAt.flatMap((focus) => correction(corrections, shape, focus)),
    ...recountedAt.flatMap((focus) => recount(recounts, shape, focus)),
    ...succeededAt.flatMap((focus) => succession(successions, shape, focus)),
    ...hastyAt.flatMap((focus) => hastyRemoval(hasty, shape, focus)),
    ...emptiedAt.flatMap((focus, index) => emptyingSession(emptying, shape, focus, index)),
    ...helpedAt.flatMap((focus, index) => helpedSession(helped, shape, focus, index)),
  ];
}

function timesOf(random: SeededRandom, { atMs }: Focus): number[] {
  const [least, most] = BURST_WRITES;
  let next = atMs;
  return Array.from({ length: least + random.below(most - least + 1) }, () => {
    next += random.between(0, BURST_GAP_MS);
    return Math.round(next);
  });
}

function burstOfValues(random: SeededRandom, shape: Shape, focus: Focus): PlannedOperation[] {
  const key = random.below(shape.keys.length);
  const level = shape.keys[key]?.isStrict === true ? "QUORUM" : random.oneOf(ALONE);
  return timesOf(random, focus).map((atMs) => ({
    ...PLAIN,
    kind: random.chance(READ_CHANCE) ? "get" : "put",
    atMs,
    client: random.below(shape.clients),
    key,
    node: focus.node,
    level,
    usesContext: random.chance(0.5),
    readsAgainAt: [],
  }));
}

function burstOfMembers(random: SeededRandom, shape: Shape, focus: Focus): Planned[] {
  const key = random.below(shape.compounds.length);
  const compound = shape.compounds[key];
  if (compound === undefined) return [];
  const { isCleared, isStrict, type } = compound;
  return timesOf(random, focus).map((atMs): Planned => {
    const call = {
      ...PLAIN,
      atMs,
      client: random.below(shape.clients),
      key,
      node: focus.node,
      level: isStrict ? ("QUORUM" as const) : random.oneOf(ALONE),
      element: random.below(elementsOf(type)),
    };
    if (random.chance(READ_CHANCE)) return { ...call, kind: "look", isWhole: random.chance(0.7) };
    return { ...call, kind: "update", deed: isCleared && random.chance(0.3) ? "remove" : "add" };
  });
}

/** Uses a strict set, so that a majority adds, removes and reads. */
function correction(random: SeededRandom, shape: Shape, { atMs, node }: Focus): Planned[] {
  const key = shape.compounds.findIndex(({ type, isStrict }) => type === "set" && isStrict);
  const element = random.below(elementsOf("set"));
  const base = { ...PLAIN, client: random.below(shape.clients), key, level: "QUORUM" as const, element };
  let nextMs = atMs;
  const call = (at: number) => {
    nextMs += random.between(...CORRECTED_AFTER_MS);
    return { ...base, node: at, atMs: Math.round(nextMs) };
  };
  const anywhere = (): number => random.below(nodesOf(shape));
  return [
    { ...base, atMs, node, kind: "update", deed: "add" },
    { ...call(anywhere()), kind: "update", deed: "remove" },
    { ...call(anywhere()), kind: "look", isWhole: random.chance(0.5) },
  ];
}

/** The first add comes before the focus, so that a fault there may keep the clear from its node. The first two leaves of a map are counters. */
function recount(random: SeededRandom, shape: Shape, { atMs, node }: Focus): Planned[] {
  const key = shape.compounds.length + random.below(RECOUNTED.length);
  const client = random.below(shape.clients);
  const base = { ...PLAIN, client, key, level: "QUORUM" as const, element: random.below(2) };
  const add = { ...base, kind: "update", deed: "add", node, isOrdered: true } as const;
  const elsewhere = (): number => (node + 1 + random.below(Math.max(1, nodesOf(shape) - 1))) % nodesOf(shape);
  let nextMs = Math.max(0, atMs - RECOUNTED_AFTER_MS[1]);
  const next = (): number => {
    const dueMs = nextMs;
    nextMs += random.between(...RECOUNTED_AFTER_MS);
    return Math.round(dueMs);
  };
  const round = (): Planned[] => [
    {
      ...base,
      kind: "update",
      deed: random.chance(0.5) ? "clear" : "remove",
      atMs: next(),
      node: elsewhere(),
    },
    { ...add, atMs: next() },
    { ...base, kind: "look", isWhole: random.chance(0.5), atMs: next(), node: elsewhere() },
  ];
  return [{ ...add, atMs: next() }, ...Array.from({ length: RECOUNT_ROUNDS }, round).flat()];
}

/**
 * Usually, each put is acknowledged before the next one begins. Either majorities of all replicas take the puts of a
 * strict register, or quorums of one region take those of another register.
 */
function succession(random: SeededRandom, shape: Shape, { atMs: startMs, node }: Focus): PlannedOperation[] {
  const isInRegion = random.chance(0.5);
  const registers = shape.keys.flatMap(({ isStrict, type }, key) =>
    isStrict !== isInRegion && type === "register" ? [key] : [],
  );
  const { nodesPerRegion } = shape;
  const anywhere = (): number =>
    isInRegion ? node - (node % nodesPerRegion) + random.below(nodesPerRegion) : random.below(nodesOf(shape));
  const base = {
    ...PLAIN,
    kind: "put" as const,
    client: random.below(shape.clients),
    key: random.oneOf(registers),
    level: isInRegion ? ("LOCAL_QUORUM" as const) : ("QUORUM" as const),
    isOrdered: isInRegion ? undefined : true,
    usesContext: false,
    readsAgainAt: [],
  };
  let atMs = startMs;
  const puts = Array.from({ length: SUCCESSION_PUTS }, (_, index): PlannedOperation => {
    if (index === 0) return { ...base, atMs, node };
    atMs = Math.round(atMs + random.between(...SUCCEEDED_AFTER_MS));
    return { ...base, atMs, node: anywhere() };
  });
  if (!isInRegion) return puts;
  const readAfter = (put: PlannedOperation): PlannedOperation => ({
    ...put,
    kind: "get",
    atMs: Math.round(put.atMs + random.between(...LOOKED_AT_AFTER_MS)),
    node: anywhere(),
    readsAgainAt: [anywhere(), anywhere()],
  });
  return [...puts, ...puts.map(readAfter)];
}

function hastyRemoval(random: SeededRandom, shape: Shape, { atMs, node }: Focus): PlannedUpdate[] {
  const key = shape.compounds.findIndex(({ type, isStrict }) => type === "set" && !isStrict);
  const element = random.below(elementsOf("set"));
  const other = random.below(nodesOf(shape));
  const base = { ...PLAIN, kind: "update" as const, key, level: "LOCAL_ONE" as const, element };
  const removal = { ...base, client: random.below(shape.clients), atMs, node, deed: "remove" as const };
  return [
    { ...removal, retries: [{ afterMs: 1 + random.below(2), node: other }] },
    {
      ...base,
      client: random.below(shape.clients),
      atMs: Math.round(atMs + random.between(...ADDED_AFTER_MS)),
      node: other,
      deed: "add",
    },
  ];
}

function emptyingSession(
  random: SeededRandom,
  shape: Shape,
  { atMs, node }: Focus,
  index: number,
): (PlannedUpdate | PlannedLook)[] {
  const base = {
    ...PLAIN,
    key: shape.compounds.findIndex(({ type, isStrict }) => type === "set" && !isStrict),
    // No other session uses this client.
    client: shape.clients + 2 * (shape.focuses.length + 1) + index,
    level: "LOCAL_ONE" as const,
    element: random.below(elementsOf("set")),
    isOfSession: true,
  };
  const removedAtMs = Math.round(atMs + random.between(...EMPTIED_AFTER_MS));
  const readAtMs = Math.round(removedAtMs + random.between(...READ_AFTER_MS));
  const anywhere = (): number => random.below(nodesOf(shape));
  return [
    { ...base, kind: "update", deed: "add", atMs, node },
    { ...base, kind: "update", deed: "clear", atMs: removedAtMs, node: anywhere() },
    { ...base, kind: "look", isWhole: true, atMs: readAtMs, node: anywhere() },
  ];
}

function helpedSession(
  random: SeededRandom,
  shape: Shape,
  { atMs: startMs, node }: Focus,
  index: number,
): PlannedOperation[] {
  let atMs = startMs;
  const base = {
    ...PLAIN,
    key: shape.keys.length + random.below(JOURNEY_KEYS.length),
    // No other session uses this client.
    client: shape.clients + shape.focuses.length + 1 + index,
    isOfSession: true,
    usesContext: false,
    readsAgainAt: [],
  };
  return Array.from({ length: 6 }, (_, step): PlannedOperation => {
    atMs += random.between(5, random.chance(0.5) ? HELPED_GAP_MS : 90);
    const call = { ...base, atMs: Math.round(atMs), node: step === 0 ? node : random.below(nodesOf(shape)) };
    if (step % 3 === 0) return { ...call, kind: "put", level: random.oneOf(HELPED), isSloppy: true };
    return { ...call, kind: "get", level: random.oneOf(ALONE) };
  });
}
