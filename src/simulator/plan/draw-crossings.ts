/** Draws clients that wait for the steps of moves, and then write and read at levels that overlap. See `CrossingClients`. */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import type { Level, PlannedCrossing } from "./plan.js";
import { nodesOf, type Shape } from "./shape.js";

const STORY_CHANCE = 0.6;
/** The levels of a write and of a read that has to see it. */
const PAIRS: readonly (readonly [Level, Level])[] = [
  ["EACH_QUORUM", "LOCAL_QUORUM"],
  ["LOCAL_QUORUM", "EACH_QUORUM"],
];

export function drawCrossings(random: SeededRandom, shape: Shape): PlannedCrossing[] {
  const key = shape.keys.findIndex(({ isStrict, type }) => !isStrict && type === "register");
  if (key < 0 || !random.chance(STORY_CHANCE)) return [];
  return PAIRS.map(([level, readLevel]) => ({
    kind: "crossing",
    atMs: 0,
    client: random.below(shape.clients),
    key,
    node: random.below(nodesOf(shape)),
    level,
    readLevel,
    timeoutMs: 800,
    isSloppy: false,
    retries: [],
    lingersMs: 0,
    isOfSession: false,
  }));
}
