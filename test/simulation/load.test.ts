/** `LOAD_SEEDS=1..200` runs other seeds than the usual ones. */
import { describe, expect, it } from "vitest";
import { runUnderLoad } from "./load/load.js";
import { seedsIn } from "./steady-clients.js";

describe("a cluster recovers and does its upkeep while the writes go on", () => {
  it.each(seedsIn(process.env.LOAD_SEEDS ?? "127..128"))(
    "seed %i",
    (seed) => {
      expect(() => runUnderLoad(seed)).not.toThrow();
    },
    600_000,
  );
});
