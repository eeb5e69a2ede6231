/** `LOAD_SEEDS=1..200` runs other seeds than the usual ones. */
import { describe, expect, it } from "vitest";
import { runUnderLoad } from "./load/load.js";
import { seedsIn } from "./steady-clients.js";

/** A lost row, and an absence beyond the hint window. */
const USUAL_SEEDS = [7005, 7009];
const SEEDS = process.env.LOAD_SEEDS === undefined ? USUAL_SEEDS : seedsIn(process.env.LOAD_SEEDS);

describe("a cluster recovers and does its upkeep while the writes go on", () => {
  it.each(SEEDS)(
    "seed %i",
    (seed) => {
      expect(() => runUnderLoad(seed)).not.toThrow();
    },
    600_000,
  );
});
