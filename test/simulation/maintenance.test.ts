/** `MAINTENANCE_SEEDS=1..2000` runs other seeds than the usual ones. */
import { expect, it } from "vitest";
import { Maintenance } from "./maintenance.js";

const [FIRST = 1, LAST = FIRST] = (process.env.MAINTENANCE_SEEDS ?? "1..20").split("..").map(Number);
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at);

it.each(SEEDS)("no request fails while members come, go and restart (seed %i)", (seed) => {
  const maintenance = new Maintenance(seed);
  maintenance.run();
  expect(maintenance.failures).toEqual([]);
  expect(maintenance.clients.succeeded).toBeGreaterThan(0);
});
