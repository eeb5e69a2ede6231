/** The state of the cluster as the clients of operators get it. */
import type { NodeState } from "../../../node/index.js";
import type { admin } from "../../../wire/index.js";
import type { ClusterState } from "./cluster-status.js";
import type { MemberReport } from "./member-report.js";

export function encodeClusterState(state: ClusterState): admin.GetClusterStatusResponse {
  const { layoutVersion, members, regions, risks } = state;
  return {
    risks: [...risks],
    regions: regions.map((region) => ({
      ...region,
      delays: region.delays.map((delay) => ({ ...delay, silentMs: Math.round(delay.silentMs) })),
    })),
    members: members.map(({ report, ...member }) => ({ ...member, ...(report && encodeReport(report)) })),
    layoutVersion,
  };
}

const STATES: Readonly<Record<NodeState, admin.NodeState>> = {
  JOINING: "NODE_STATE_JOINING",
  READY: "NODE_STATE_READY",
  CATCHING_UP: "NODE_STATE_CATCHING_UP",
  DRAINING: "NODE_STATE_DRAINING",
  RECOVERING: "NODE_STATE_RECOVERING",
};

/** These fields of a report are integers for clients. */
const WHOLE_AMOUNTS = [
  "partitionsHeld",
  "partitionsCatchingUp",
  "diskTotalBytes",
  "diskFreeBytes",
  "dataBytes",
  "hintsPending",
  "oldestHintMs",
  "deletesBlockedMs",
  "auditAgeMs",
  "certificateExpiresAtMs",
  "operationsPerSecond",
] as const satisfies readonly (keyof MemberReport & keyof admin.MemberStatus)[];

function encodeReport(report: MemberReport): Omit<admin.MemberStatus, "nodeId" | "region" | "isAlive"> {
  const { clockOffsetMs, commitMs, p50Ms, p99Ms, state, version } = report;
  const whole = Object.fromEntries(WHOLE_AMOUNTS.map((name) => [name, Math.round(report[name])]));
  return { ...whole, clockOffsetMs, commitMs, p50Ms, p99Ms, version, state: STATES[state] };
}
