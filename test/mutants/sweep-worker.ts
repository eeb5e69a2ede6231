/**
 * Runs seeds in the copy of the sources that it lies in: one for each line of JSON on its standard input, which it answers
 * with another. A mutant may do anything: whoever started this bounds its time and its memory.
 */
import { createInterface } from "node:readline";
import { switches } from "./random/switches.js";

// The sources may use the switches as they are loaded.
const { drawPlan, runPlan } = await import("../../src/simulator/index.js");

for await (const order of createInterface({ input: process.stdin })) {
  const { seed, mistake, fault } = JSON.parse(order);
  const plan = drawPlan(seed);
  switches.made = mistake;
  const isRun = fault === undefined || plan.swarm.includes(fault);
  const violation = isRun ? runPlan(plan).violation : undefined;
  process.stdout.write(`${JSON.stringify({ violation, met: switches.takeMet() })}\n`);
}
