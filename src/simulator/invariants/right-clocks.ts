/**
 * (l) No node takes a right clock for wrong, however long heartbeats wait on a line (rule 21). A node that misjudged most of its peers would refuse
 * all writes, and let values end early.
 */
import type { NodeStatus } from "../../node/index.js";
import { faultNamed } from "../faults/catalogue.js";
import { isFault, type Plan } from "../plan/plan.js";
import { Violation } from "../violation.js";

/** Less than the drift that nodes allow. */
const MISJUDGED_MS_MAX = 400;

export function areClocksRight({ actions, clockOffsetsMs }: Plan): boolean {
  const hasFault = actions.some((action) => isFault(action) && faultNamed(action.fault)?.family === "clock");
  return !hasFault && clockOffsetsMs.every((offsetMs) => offsetMs === 0);
}

/** For runs in which all clocks are right. */
export function checkNoClockBlamed(
  nodeId: string,
  peers: readonly Pick<NodeStatus["peers"][number], "clockOffsetMs" | "nodeId">[],
): void {
  const blamed = peers.find(({ clockOffsetMs }) => Math.abs(clockOffsetMs) > MISJUDGED_MS_MAX);
  if (blamed === undefined) return;
  const offsetMs = Math.round(blamed.clockOffsetMs);
  throw new Violation(
    "l",
    `${nodeId} measures an offset of ${offsetMs} ms to the clock of ${blamed.nodeId}, and both are right`,
  );
}
