/** Runs a plan from the start to the verdict. */
import { withKnobs } from "../runtime/index.js";
import { SimulationError } from "../runtime/simulated/index.js";
import type { Plan } from "./plan/plan.js";
import { Simulation } from "./simulation.js";
import { Trace } from "./trace.js";
import { type InvariantName, Violation } from "./violation.js";

interface FaultCoverage {
  /** The kinds of faults that the plan has turned on. */
  readonly on: readonly string[];
  /** The kinds that had an effect. */
  readonly fired: readonly string[];
}

export interface RunReport {
  readonly seed: number;
  /** A hash of the whole trace. It is equal for two runs of the same plan. */
  readonly hash: string;
  readonly virtualMs: number;
  readonly nodes: number;
  /** How often attempts had each outcome. */
  readonly outcomes: Readonly<Record<string, number>>;
  readonly coverage: FaultCoverage;
  readonly violation: { readonly invariant: InvariantName; readonly message: string } | undefined;
}

/** @param trace collects the readable log if it is made for that */
export function runPlan(plan: Plan, trace: Trace = new Trace(false)): RunReport {
  return withKnobs(plan.knobs, () => runDrawn(plan, trace));
}

function runDrawn(plan: Plan, trace: Trace): RunReport {
  const simulation = new Simulation(plan, trace);
  let violation: RunReport["violation"];
  try {
    simulation.run();
  } catch (error) {
    violation = violationOf(error);
    trace.event(simulation.nowMs, `(${violation.invariant}) ${violation.message}`);
  }
  return {
    seed: plan.seed,
    hash: trace.hash,
    virtualMs: Math.round(simulation.nowMs),
    nodes: simulation.nodeCount,
    outcomes: Object.fromEntries([...simulation.history.outcomes].sort(([a], [b]) => (a < b ? -1 : 1))),
    coverage: { on: plan.swarm, fired: simulation.firedFaults },
    violation,
  };
}

/** Removes the folder of the checkout from a stack trace, so that the result is the same wherever the code is. */
function withoutPlaces(stack: string): string {
  return stack.replace(/(?:file:\/\/)?\/[^\s()]*\/(src|test|programs|node_modules)\//g, "$1/");
}

function violationOf(error: unknown): NonNullable<RunReport["violation"]> {
  const cause = error instanceof SimulationError && error.cause !== undefined ? error.cause : error;
  if (cause instanceof Violation) return { invariant: cause.invariant, message: cause.message };
  const message = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause);
  return { invariant: "defect", message: withoutPlaces(message) };
}
