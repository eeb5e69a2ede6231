/**
 * One process of a sweep: it runs the ranges of seeds that its parent deals it, and answers each with its tally. It lives as
 * long as the sweep, since the first runs of a process take several times as long as those after them.
 */
import { NO_RUNS, SeedRange, sumOf, tallySeed } from "./tally.js";

// Simulated links and disks copy every frame and record. With the usual pool of 8 KiB, new pools take 2 % of the time.
Buffer.poolSize = 256 * 1024;

process.on("message", (message) => {
  const { first, last, stopsAtFirst } = SeedRange.parse(message);
  let tally = NO_RUNS;
  for (let seed = first; seed <= last && !(stopsAtFirst && tally.violations.length > 0); seed++)
    tally = sumOf(tally, tallySeed(seed));
  process.send?.(tally);
});
