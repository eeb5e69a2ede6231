/** Asks all members about themselves, for whoever shows the whole cluster. */
import { type Failure, failure } from "../../../replication/index.js";
import type { HostedNode } from "../../host/node-host.js";
import { type ClusterState, clusterStateOf } from "./cluster-status.js";
import { decodeReport, type MemberReport } from "./member-report.js";

/** How long members have to answer. */
const REPORTS_MS = 1_000;

/** Calls back with the reports by node id. Members that did not answer are left out. */
export function askReports(
  node: Pick<HostedNode, "present">,
  done: (reports: ReadonlyMap<string, MemberReport>) => void,
): void {
  node.present.askMembers(REPORTS_MS, (answers) => done(reportsOf(answers)));
}

/**
 * Calls back with a failure while the node itself does not run: it hears nobody then, and would take all others for lost.
 *
 * @param self the id of the node that is asked
 */
export function askCluster(
  node: Pick<HostedNode, "present" | "layout" | "status">,
  self: string,
  maxClockDriftMs: number,
  done: (state: ClusterState | Failure) => void,
): void {
  const refuse = (): void => {
    const { reason } = node.status();
    done(failure("NOT_READY", `this node cannot tell of the cluster, so ask another one: ${reason}`));
  };
  if (node.status().state === "RECOVERING" || node.layout.version === 0) return refuse();
  node.present.askMembers(REPORTS_MS, (answers) => {
    if (!answers.has(self)) return refuse();
    const reports = reportsOf(answers);
    const silent = new Set([...answers.keys()].filter((nodeId) => !reports.has(nodeId)));
    const { firstReleaseMembers, outdatedMembers, peers } = node.status();
    const heard = peers.flatMap(({ isAlive, nodeId }) => (isAlive ? [nodeId] : []));
    const heardByOthers = [...reports.values()].flatMap(({ hears }) => hears);
    const alive = new Set([self, ...heard, ...reports.keys(), ...heardByOthers]);
    done(
      clusterStateOf({
        layout: node.layout,
        alive,
        reports,
        silent,
        outdated: new Set(outdatedMembers),
        firstRelease: new Set(firstReleaseMembers),
        maxClockDriftMs,
        nowMs: Date.now(),
      }),
    );
  });
}

function reportsOf(answers: ReadonlyMap<string, Buffer>): Map<string, MemberReport> {
  const reports = new Map<string, MemberReport>();
  for (const [nodeId, bytes] of answers) {
    const report = decodeReport(bytes);
    if (report !== undefined) reports.set(nodeId, report);
  }
  return reports;
}
