import { expect, it } from "vitest";
import { describeSelf } from "../../../../../src/server/admin/status/member-report.js";
import { createLayout } from "../../../../../src/topology/index.js";
import { coresOf, member } from "../../../topology/clusters.js";
import { FakeNode, hosted } from "../../fake-node.js";

it("tells how far the clock is from the median of the hosts, however many cores its own has", () => {
  const members = [...coresOf("a", 3), {}, {}].map((place, at) => member(at + 1, place));
  const node = new FakeNode(createLayout({ clusterId: "c", partitionCount: 8, members }), 0, () => undefined);
  const status = node.status();
  const peers = members
    .slice(1)
    .flatMap(({ host, nodeId }) =>
      status.peers.map((peer) => ({ ...peer, nodeId, clockOffsetMs: host === "a" ? 0 : -5_000 })),
    );
  node.status = () => ({ ...status, peers });
  const { clockOffsetMs } = describeSelf({
    node: hosted(node),
    region: "eu",
    version: "1.2.3",
    disk: {
      totalBytes: 2,
      freeBytes: 1,
      storeBytes: 1,
      manifestBytes: 0,
      tables: 0,
      openTables: 256,
      state: "well",
    },
    certificates: undefined,
    hosts: [],
    auth: { isRequired: false, adminTokenFile: undefined, jwt: undefined },
    traffic: { operationsPerSecond: 0, p50Ms: 0, p99Ms: 0, commitMs: 0 },
  });
  expect(clockOffsetMs).toBe(5_000);
});
