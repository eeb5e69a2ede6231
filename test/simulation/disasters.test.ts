/** `DISASTER_SEEDS=1..5000` runs other seeds than the usual ones. */
import { expect, it } from "vitest";
import { runDisaster } from "./disaster/disaster.js";

const SEEDS_A_TEST = 20;
const KINDS_OF_CLIENTS = 10;
const [FIRST = 1, LAST = FIRST] = (process.env.DISASTER_SEEDS ?? "41..80").split("..").map(Number);
const RANGES = Array.from({ length: Math.ceil((LAST - FIRST + 1) / SEEDS_A_TEST) }, (_, at) => {
  const first = FIRST + at * SEEDS_A_TEST;
  return [first, Math.min(LAST, first + SEEDS_A_TEST - 1)] as const;
});

it.each(RANGES)(
  "a cluster that has lost too much recovers, and loses no more (seeds %i to %i)",
  (first, last) => {
    const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);
    const bound = new Set(seeds.flatMap((seed) => runDisaster(seed)));
    // The usual seeds must exercise each kind of client. Twenty others may miss one by chance.
    if (process.env.DISASTER_SEEDS === undefined) expect(bound.size).toBe(KINDS_OF_CLIENTS);
  },
);

it("a session outlives a full sync that begins again at a source which has forgotten fewer actors", () => {
  // A bundler may add a suffix to the name of the client.
  expect(runDisaster(104_093).join()).toContain("Sessions");
});
