/** A node calls the cluster safe only if it has heard from all members that count as alive. */
import { expect, it } from "vitest";
import type { NodeStatus } from "../../../../../src/node/index.js";
import { askCluster } from "../../../../../src/server/admin/status/cluster-reports.js";
import {
  decodeReport,
  encodeReport,
  type MemberReport,
} from "../../../../../src/server/admin/status/member-report.js";
import { SimulatedCluster } from "../../../../../src/simulator/index.js";

const NODES = ["eu-1", "eu-2", "eu-3"];
const WELL: MemberReport = {
  ...(decodeReport(encodeReport({} as MemberReport)) as MemberReport),
  hears: NODES,
};

/** The kinds of the risks that eu-1 tells of, or the reason why it refuses. */
function statusAfter(
  hinder: (cluster: SimulatedCluster) => void,
  known: Partial<NodeStatus> = {},
  reported: Partial<MemberReport> = {},
): unknown {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    settings: { describeSelf: () => encodeReport({ ...WELL, ...reported }) },
  });
  const { api } = cluster.node("eu-1");
  hinder(cluster);
  let told: unknown;
  const node = { present: api, layout: api.layout, status: () => ({ ...api.status(), ...known }) };
  askCluster(node as Parameters<typeof askCluster>[0], "eu-1", 500, (state) => {
    told = "risks" in state ? state.risks.map(({ kind }) => kind) : state.reason;
  });
  cluster.runFor(2_000);
  for (const { host } of cluster.nodes) host.resume();
  cluster.stopAll();
  return told;
}

it("finds no risk if all members answer", () => {
  expect(statusAfter(() => undefined)).toEqual([]);
});

it("names a member that has stalled for too short a time to count as away", () => {
  expect(statusAfter((cluster) => cluster.node("eu-2").host.pause())).toEqual(["RISK_KIND_NO_REPORT"]);
});

it("names a member whose version is too old, unless it was removed", () => {
  expect(statusAfter(() => undefined, { outdatedMembers: ["eu-3", "eu-4"] })).toEqual([
    "RISK_KIND_OUTDATED_NODE",
  ]);
});

it.each([
  { reported: { clientCertificates: "required" }, kinds: ["RISK_KIND_OPEN_NODE"] },
  { reported: { auth: "required" }, kinds: ["RISK_KIND_OPEN_NODE"] },
  { reported: { auth: "optional", clientCertificates: "optional" }, kinds: [] },
] as const)("takes the first release for an open door only beside guarded nodes: $reported", (row) => {
  expect(statusAfter(() => undefined, { firstReleaseMembers: ["eu-3"] }, row.reported)).toEqual(row.kinds);
});

it("is refused by a node that is stopping, and asks nobody", () => {
  expect(statusAfter((cluster) => cluster.node("eu-1").api.drain())).toBe("NOT_READY");
});
