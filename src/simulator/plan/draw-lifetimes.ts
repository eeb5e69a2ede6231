/**
 * Draws stories of values that expire. There may be an older value that stays. Then come one or two values that expire,
 * with reads before and after their end, and maybe a concurrent rival. At the end, there may be a newer value that
 * stays. It is often written just when the old one is reclaimed, at a node that may tell the others late.
 */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { drawKeptBack } from "./draw-kept-back.js";
import { drawProlonged } from "./draw-prolonged.js";
import { type LifetimeType, lifetimeKey } from "./lifetimes.js";
import type { PlannedCall, PlannedGlance, PlannedLasting } from "./plan.js";
import { nodesOf, type Shape } from "./shape.js";

const STORIES_MAX = 3;
/** Registers are more frequent, because more can go wrong with them. */
const STORY_TYPES: readonly LifetimeType[] = ["register", "register", "multi", "set", "counter", "flag"];
const TTL_MS = [1_500, 6_000] as const;
const OLDER_CHANCE = 0.5;
/** Longer than the difference between two clocks, so that the older value has the lower stamp. */
const OLDER_MS = 1_300;
/** Another client puts at the same time, without waiting for other replicas. */
const RIVAL_CHANCE = 0.4;
const RIVAL_WITHIN_MS = 30;
const SECOND_CHANCE = 0.5;
const SECOND_WITHIN_MS = 400;
/** If one node counts twice, both increments are in one part of the counter. */
const SAME_NODE_CHANCE = 0.5;
const NEWER_CHANCE = 0.6;
/** How often the second value stays, although the first one expires. */
const SECOND_STAYS_CHANCE = 0.4;
/** The time from the end of a value until it is reclaimed if clocks are right, and a range around it. */
const RECLAIMED_MS = 1_000;
const RECLAIMED_AFTER_MS = [930, 1_110] as const;
/** The range that is used if the node may be cut off at that time. */
const CUT_OFF_AFTER_MS = [400, 1_050] as const;
const LATER_MS = [900, 4_000] as const;
const AT_THE_MOMENT_CHANCE = 0.7;
/** The times of the reads, relative to the end of the first value. */
const READS_AT_MS = [-2_600, -1_400, -600, 300, 700, 1_100, 2_500] as const;
const READ_JITTER_MS = 350;
const AIM_CHANCE = 0.5;

export function drawLifetimes(random: SeededRandom, shape: Shape): (PlannedLasting | PlannedGlance)[] {
  const stories = Array.from({ length: random.below(STORIES_MAX + 1) }, (_, story) =>
    drawStory(random.split(`story/${story}`), shape, story),
  );
  return [
    ...stories.flat(),
    ...drawKeptBack(random.split("kept-back"), shape, STORIES_MAX),
    ...drawProlonged(random.split("prolonged"), shape, STORIES_MAX + 1),
  ];
}

function drawStory(random: SeededRandom, shape: Shape, story: number): (PlannedLasting | PlannedGlance)[] {
  const type = random.oneOf(STORY_TYPES);
  const key = lifetimeKey(story, type);
  const call = (atMs: number): PlannedCall => ({
    atMs: Math.max(0, Math.round(atMs)),
    client: random.below(shape.clients),
    key,
    node: random.below(nodesOf(shape)),
    level: "QUORUM",
    timeoutMs: 800,
    isSloppy: false,
    retries: [],
    lingersMs: 0,
    isOfSession: false,
  });
  const ttlMs = Math.round(random.between(...TTL_MS));
  const aim = drawAim(random, shape);
  const startMs = Math.max(OLDER_MS, startOf(aim, ttlMs));
  const write = (atMs: number, lastsMs: number): PlannedLasting => ({
    ...call(atMs),
    kind: "lasting",
    ttlMs: lastsMs,
  });
  const first = write(startMs, ttlMs);
  const writes = [first];
  if (type === "register" && (aim.at === "older" || random.chance(OLDER_CHANCE)))
    writes.push({ ...write(startMs - OLDER_MS, 0), ...(aim.at === "older" ? cutOffAt(aim) : {}) });
  if (type === "register" && random.chance(RIVAL_CHANCE))
    writes.push({
      ...write(startMs + random.between(0, RIVAL_WITHIN_MS), random.chance(0.5) ? 0 : ttlMs),
      level: "ONE",
    });
  const mayHaveTwo = type === "multi" || type === "counter";
  if (mayHaveTwo && random.chance(SECOND_CHANCE)) {
    const lastsMs = random.chance(SECOND_STAYS_CHANCE) ? 0 : Math.round(random.between(...TTL_MS));
    const second = write(startMs + random.between(0, SECOND_WITHIN_MS), lastsMs);
    writes.push(random.chance(SAME_NODE_CHANCE) ? { ...second, node: first.node } : second);
  }
  const lastMs = Math.max(...writes.map((each) => each.atMs + each.ttlMs));
  if (type !== "counter" && random.chance(NEWER_CHANCE)) {
    const atTheMoment = aim.at === "reclaimed" ? CUT_OFF_AFTER_MS : RECLAIMED_AFTER_MS;
    const [least, most] = random.chance(AT_THE_MOMENT_CHANCE) ? atTheMoment : LATER_MS;
    const newer = write(lastMs + random.between(least, most), 0);
    const level = random.chance(0.7) ? "ONE" : "QUORUM";
    writes.push({ ...newer, level, ...(aim.at === "reclaimed" ? cutOffAt(aim) : {}) });
  }
  const reads = READS_AT_MS.map((afterMs): PlannedGlance => {
    const atMs = startMs + ttlMs + afterMs + random.between(0, READ_JITTER_MS);
    return { ...call(Math.max(startMs, atMs)), kind: "glance" };
  });
  return [...writes, ...reads];
}

/**
 * Which part of a story happens at a focus, at which faults aim. Only this write goes to the node that may be cut off.
 */
interface Aim {
  readonly at: "older" | "end" | "reclaimed";
  readonly atMs: number;
  readonly node: number | undefined;
}

function drawAim(random: SeededRandom, shape: Shape): Aim {
  const focus = random.chance(AIM_CHANCE) ? shape.focuses[random.below(shape.focuses.length)] : undefined;
  if (focus === undefined) return { at: "end", atMs: random.between(500, shape.durationMs), node: undefined };
  const at = (["older", "end", "reclaimed"] as const)[random.below(3)] ?? "end";
  return { at, atMs: focus.atMs, node: focus.node };
}

function startOf({ at, atMs }: Aim, ttlMs: number): number {
  switch (at) {
    case "older":
      return atMs + OLDER_MS;
    case "end":
      return atMs - ttlMs;
    case "reclaimed":
      return atMs - ttlMs - RECLAIMED_MS;
  }
}

function cutOffAt({ node }: Aim): Partial<Pick<PlannedCall, "node" | "level">> {
  return node === undefined ? {} : { node, level: "ONE" };
}
