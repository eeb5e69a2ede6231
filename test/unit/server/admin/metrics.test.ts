import { expect, it, onTestFinished, vi } from "vitest";
import { ServerMetrics } from "../../../../src/server/admin/metrics.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";
import { ServerFixture } from "../server-fixture.js";

it("shows counters from the start, and labels under names that no scrape overwrites, from one status for each scrape", async () => {
  const node = new FakeNode(fakeLayout(), 0, () => undefined);
  node.writeProblem = "too few replicas";
  const metrics = new ServerMetrics(hosted(node), {
    nodeId: "eu-west-1",
    region: "eu-west",
    certificates: undefined,
    disk: {
      usage: {
        totalBytes: 1_000,
        freeBytes: 10,
        storeBytes: 500,
        manifestBytes: 7,
        tables: 3,
        openTables: 64,
        state: "low",
      },
    },
  });
  onTestFinished(() => metrics.close());
  const lines = (await metrics.text()).split("\n");
  for (const line of [
    "# HELP atoll_rows_damaged_total Rows that failed their checksum.",
    "atoll_rows_damaged_total 0",
    "atoll_hints_expired_total 0",
    "atoll_fallback_copies 3",
    "atoll_scan_rows_total 0",
    "atoll_ready 1",
    "atoll_can_write 0",
    "atoll_disk_low 1",
    "atoll_store_bytes 500",
    "atoll_store_manifest_bytes 7",
    "atoll_store_tables 3",
    "atoll_store_open_tables_max 64",
    "atoll_access_list_bytes 2",
    "atoll_access_list_in_use_bytes 2",
    'atoll_replication_lag_seconds_bucket{le="0.025",from_region="us-east",to_region="eu-west"} 2',
    'atoll_replication_lag_seconds_count{from_region="us-east",to_region="eu-west"} 10',
    'atoll_peer_flapping{peer="us-east-1",region="us-east",peer_region="us-east"} 0',
    'atoll_peer_alive{peer="us-east-1",region="us-east",peer_region="us-east"} 1',
  ])
    expect(lines).toContain(line);
  expect(lines.join()).toContain('atoll_event_loop_lag_seconds{quantile="1",lag_quantile="1"}');

  // Both calls look at every partition, and hold up requests meanwhile.
  const calls = [vi.spyOn(node, "status"), vi.spyOn(node, "lag")];
  node.writeProblem = "";
  expect(await metrics.text()).toContain("atoll_can_write 1");
  expect(calls.map(({ mock }) => mock.calls.length)).toEqual([1, 0]);
});

it("tells which peers are cores of its own host, and which links flap", async () => {
  const node = new FakeNode(fakeLayout(), 0, () => undefined);
  const status = node.status();
  const peers = ["web-core-2", "web-2-core-1", "db"].flatMap((nodeId) =>
    status.peers.map((peer) => ({ ...peer, nodeId, isFlapping: nodeId === "db" })),
  );
  node.status = () => ({ ...status, peers });
  const metrics = new ServerMetrics(hosted(node), {
    nodeId: "web-core-1",
    region: "us-east",
    certificates: undefined,
    disk: {
      usage: {
        totalBytes: 2,
        freeBytes: 1,
        storeBytes: 1,
        manifestBytes: 0,
        tables: 0,
        openTables: 256,
        state: "well",
      },
    },
  });
  onTestFinished(() => metrics.close());
  const text = await metrics.text();
  expect(text.match(/(?<=^atoll_peer_flapping\{peer=")[^"]+(?=".* 1$)/gm)).toEqual(["db"]);
  const series = text.matchAll(/^atoll_peer_same_host\{peer="([^"]+)".* (\d)$/gm);
  expect([...series].map(([, peer, value]) => `${peer} ${value}`)).toEqual([
    "web-core-2 1",
    "web-2-core-1 0",
    "db 0",
  ]);
});

it("counts no operation for a scrape", async () => {
  const fixture = await ServerFixture.start();
  onTestFinished(() => fixture.close());
  for (let time = 0; time < 2; time += 1) {
    const text = await (await fixture.http("/metrics")).text();
    expect(text).toContain("atoll_operations_total");
    expect(text).not.toMatch(/^atoll_operations_total\{/m);
  }
  expect(fixture.nodes.last.asked.map(({ operation }) => operation.kind)).toEqual(["range", "range"]);
});
