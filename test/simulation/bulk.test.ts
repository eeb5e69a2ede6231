/** `BULK_SEEDS=1..200` runs other seeds than the usual one. */
import { describe, expect, it } from "vitest";
import { withBulkBuffers } from "./bulk.js";
import { Maintenance } from "./maintenance.js";
import { Outage } from "./outage.js";
import { seedsIn } from "./steady-clients.js";

const SEEDS = seedsIn(process.env.BULK_SEEDS ?? "5");

describe.each([
  ["maintenance", Maintenance],
  ["an outage", Outage],
])("no call waits for a backlog during %s", (_, Run) => {
  it.each(SEEDS)("seed %i", (seed) => {
    withBulkBuffers(() => {
      const run = new Run(seed, true);
      run.run();
      expect(run.failures).toEqual([]);
      expect(run.clients.succeeded).toBeGreaterThan(0);
    });
  });
});
