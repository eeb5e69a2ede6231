/**
 * Draws a story in which a replica may take a counter for expired too soon. An add with an end comes shortly before a focus, at which faults
 * cut a node off or take it away. Shortly after the focus, an add at another node keeps the counter for ever.
 */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { lifetimeKey } from "./lifetimes.js";
import type { PlannedLasting } from "./plan.js";
import { farewellOf, nodesOf, type Shape } from "./shape.js";

const CHANCE = 0.5;
const BEFORE_FOCUS_MS = 600;
const AFTER_FOCUS_MS = 300;
/** The end comes after the nodes have noticed a cut, and before the long faults are over. */
const TTL_MS = [6_500, 8_000] as const;

/** @param story the number of the story, which no other one of the run has */
export function drawProlonged(random: SeededRandom, shape: Shape, story: number): PlannedLasting[] {
  if (!random.chance(CHANCE)) return [];
  const { atMs, node } = farewellOf(shape);
  const add = (afterMs: number, ttlMs: number): PlannedLasting => ({
    kind: "lasting",
    ttlMs,
    atMs: Math.max(0, atMs + afterMs),
    client: random.below(shape.clients),
    key: lifetimeKey(story, "counter"),
    node: (node + 1 + random.below(nodesOf(shape) - 1)) % nodesOf(shape),
    level: "QUORUM",
    timeoutMs: 800,
    isSloppy: false,
    retries: [],
    lingersMs: 0,
    isOfSession: false,
  });
  return [add(-BEFORE_FOCUS_MS, Math.round(random.between(...TTL_MS))), add(AFTER_FOCUS_MS, 0)];
}
