/** What `/metrics` tells of a move. */
import { expect, it, onTestFinished, vi } from "vitest";
import { ServerMetrics } from "../../../../src/server/admin/metrics.js";
import { advanceMoves, applyChange, createLayout, stageChange } from "../../../../src/topology/index.js";
import { member } from "../../topology/clusters.js";
import { FakeNode, hosted } from "../fake-node.js";

it("measures a move between scrapes, and has no series for what is unknown", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const members = [member(1), member(2, { capacity: 0 })];
  const first = createLayout({ clusterId: "test", partitionCount: 8, members });
  const node = new FakeNode(first, 0, () => undefined);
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
  const scrape = async (): Promise<Record<string, number>> => {
    const series = (await metrics.text()).matchAll(/^atoll_move_(\S+) (\S+)$/gm);
    return Object.fromEntries([...series].map(([, name, value]) => [name, Number(value)]));
  };
  expect(Object.values(await scrape())).toEqual(Array(8).fill(0));

  vi.advanceTimersByTime(9_750);
  node.layout = applyChange(stageChange(first, { capacities: new Map([["n2", 1]]) }));
  vi.advanceTimersByTime(20_250);
  for (let step = 0; step < 3; step++)
    node.layout = advanceMoves(node.layout, ({ partition }) => partition < 2) ?? first;
  expect(await scrape()).toEqual({
    partitions: 8,
    partitions_done: 2,
    partitions_per_second: 0.1,
    left_seconds: 60,
    since_step_seconds: 0,
    'partitions_in_step{step="copy"}': 6,
    'partitions_in_step{step="both"}': 0,
    'partitions_in_step{step="leave"}': 0,
  });

  const status = node.status();
  const peers = status.peers.map((peer) => ({ ...peer, nodeId: "n2", isAlive: false }));
  node.status = () => ({ ...status, peers });
  expect(await scrape()).not.toHaveProperty("left_seconds");
});
