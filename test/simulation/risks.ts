/** What `atoll admin status` would say of a simulated cluster. */
import { clusterStateOf } from "../../src/server/admin/status/cluster-status.js";
import { describeSelf, type MemberReport } from "../../src/server/admin/status/member-report.js";
import type { RunningNode, SimulatedCluster } from "../../src/simulator/index.js";

/** All nodes that run give their reports at once. The status says SAFE if there is no risk. */
export function risksAt(cluster: SimulatedCluster, nodeId: string): string[] {
  const reports = new Map(
    cluster.nodes.filter(({ isUp }) => isUp).map((node) => [node.member.nodeId, reportOf(node)]),
  );
  const { layout } = cluster.node(nodeId).api;
  const alive = new Set(reports.keys());
  const { risks } = clusterStateOf({
    layout,
    alive,
    reports,
    silent: new Set(),
    outdated: new Set(),
    firstRelease: new Set(),
    maxClockDriftMs: 500,
    nowMs: 0,
  });
  return risks.map(({ message }) => message);
}

function reportOf({ api, member }: RunningNode): MemberReport {
  const node = {
    counters: () => api.counters(),
    layout: api.layout,
    present: api,
    status: () => api.status(),
  };
  const host = { version: "", disk: { state: "well" }, hosts: [], auth: {}, traffic: {} };
  return describeSelf({ node, region: member.region, ...host } as unknown as Parameters<
    typeof describeSelf
  >[0]);
}
