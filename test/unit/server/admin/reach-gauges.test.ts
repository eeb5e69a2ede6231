/** What `/metrics` tells of partitions whose replicas are away. */
import { expect, it, onTestFinished } from "vitest";
import { ServerMetrics } from "../../../../src/server/admin/metrics.js";
import { createLayout, type Layout, viewOf } from "../../../../src/topology/index.js";
import { member } from "../../topology/clusters.js";
import { FakeNode, hosted } from "../fake-node.js";

const PARTITIONS = 8;

/** The metrics of n1, to which the other members are alive unless they are named. */
async function scrape(layout: Layout, ...away: string[]): Promise<Record<string, number>> {
  const node = new FakeNode(layout, 0, () => undefined);
  const status = node.status();
  const peers = status.peers.flatMap((peer) =>
    layout.members
      .slice(1)
      .map(({ nodeId, region }) => ({ ...peer, nodeId, region, isAlive: !away.includes(nodeId) })),
  );
  node.status = () => ({ ...status, peers });
  const disk = {
    usage: {
      totalBytes: 2,
      freeBytes: 1,
      storeBytes: 1,
      manifestBytes: 0,
      tables: 0,
      openTables: 256,
      state: "well",
    },
  } as const;
  const metrics = new ServerMetrics(hosted(node), {
    nodeId: "n1",
    region: "eu",
    certificates: undefined,
    disk,
  });
  onTestFinished(() => metrics.close());
  const series = (await metrics.text()).matchAll(/^atoll_(\w+)(?:\{peer="(\w+)".*\})? (\S+)$/gm);
  return Object.fromEntries(
    [...series].map(([, name, peer, value]) => [
      peer === undefined ? name : `${name} ${peer}`,
      Number(value),
    ]),
  );
}

function layoutOf(replicasPerRegion: number, ...members: ReturnType<typeof member>[]): Layout {
  return createLayout({ clusterId: "test", partitionCount: PARTITIONS, replicasPerRegion, members });
}

it("counts the partitions of a dead node of which this node has no copy", async () => {
  const layout = layoutOf(1, member(1, { region: "eu" }), member(2, { region: "eu" }));
  const held = viewOf(layout).partitionsOf(2).length;
  expect(held).toBeGreaterThan(0);
  expect(await scrape(layout)).toMatchObject({ partitions_without_quorum: 0, partitions_unreachable: 0 });
  expect(await scrape(layout, "n2")).toMatchObject({
    partitions_without_quorum: held,
    partitions_unreachable: held,
  });
});

it("tells a lost quorum from a lost last copy, and leaves the quorums of other regions to their nodes", async () => {
  const layout = layoutOf(
    2,
    member(1, { region: "eu" }),
    member(2, { region: "eu" }),
    member(3, { region: "us" }),
  );
  expect(await scrape(layout, "n2")).toMatchObject({
    partitions_without_quorum: PARTITIONS,
    partitions_unreachable: 0,
  });
  expect(await scrape(layout, "n3")).toMatchObject({
    partitions_without_quorum: 0,
    partitions_unreachable: 0,
  });
});

it("tells how many partitions each peer holds", async () => {
  const waiting = member(3, { region: "ap", capacity: 0 });
  const layout = layoutOf(1, member(1, { region: "eu" }), member(2, { region: "us" }), waiting);
  expect(await scrape(layout, "n3")).toMatchObject({
    "peer_partitions n2": PARTITIONS,
    "peer_partitions n3": 0,
    partitions_unreachable: 0,
  });
});
