/** `MAINTENANCE_SEEDS=1..2000` runs other seeds than the usual ones. */
import { expect, it } from "vitest";
import { Maintenance } from "./maintenance.js";
import { seedsIn } from "./steady-clients.js";

const SEEDS = seedsIn(process.env.MAINTENANCE_SEEDS ?? "1..20");

it.each(SEEDS)("no request fails while members come, go and restart (seed %i)", (seed) => {
  const maintenance = new Maintenance(seed);
  maintenance.run();
  expect(maintenance.failures).toEqual([]);
  expect(maintenance.clients.succeeded).toBeGreaterThan(0);
});
