/** `MODEL_SEEDS=1..2000` runs other seeds than the usual ones. */
import { describe, expect, it } from "vitest";
import { compareWithModel } from "./model/run.js";
import { shapeOf } from "./model/shapes.js";
import { seedsIn } from "./steady-clients.js";

const SEEDS = seedsIn(process.env.MODEL_SEEDS ?? "1..18");

describe("one client sees what the manual promises, while a minority of the replicas is behind", () => {
  it.each(SEEDS)("seed %i", (seed) => {
    const { amidMoves, calls, judged } = compareWithModel(seed);
    // A run must not pass because the model could judge little of it.
    expect(judged / calls).toBeGreaterThan(0.8);
    expect(amidMoves > 0).toBe(shapeOf(seed).hasMoves);
  });
});
