/** Pages of scans and backups that take long because the line is slow. */
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerWritableStream } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { PartitionReads } from "../../../../src/client/admin/partition-reads.js";
import type { ClusterView } from "../../../../src/client/routing/cluster-view.js";
import { type admin, adminService } from "../../../../src/wire/index.js";
import { FakeCluster } from "../fake-cluster.js";
import { SlowLine } from "../slow-line.js";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] }));
afterEach(() => void vi.useRealTimers());

/** The first of two pages has come. The second one has 100,000 bytes. */
async function scanning(bytesPerSecond: number, timeoutMs = 15_000, isCrowded = false) {
  const cluster = await FakeCluster.start({ eu: 1 }, 1);
  const node = cluster.node("eu-1");
  const line = await SlowLine.to(node.address);
  vi.spyOn(node, "address", "get").mockReturnValue(line.address);
  const bucket = (await cluster.connect({ timeoutMs })).register<string>("b");
  for (const key of ["a", "b", "c"]) await bucket.put(key, key === "c" ? "v".repeat(100_000) : "v");
  if (isCrowded) {
    node.crowdedPeer = "next";
    await expect(bucket.scan().next()).rejects.toMatchObject({ reason: "OVERLOADED" });
    // The spare connection is made while the line is still fast.
    await bucket.scan({ limit: 1 }).next();
  }
  line.bytesPerSecond = bytesPerSecond;
  const scan = bucket.scan();
  const first = scan.next();
  await line.pass(2);
  await first;
  await scan.next();
  const last = scan.next().then(
    ({ value }) => value?.key,
    (error: unknown) => error,
  );
  return { last, line, asked: () => node.requests("scan").length };
}

it("a scan waits for a page that is still arriving", async () => {
  const { asked, last, line } = await scanning(10_000);
  await line.pass(15);
  expect([await last, asked()]).toEqual(["c", 1]);
});

it("a scan waits for a page that is still arriving over the spare connection", async () => {
  const { asked, last, line } = await scanning(10_000, 15_000, true);
  const askedBefore = asked();
  await line.pass(15);
  expect([await last, asked()]).toEqual(["c", askedBefore]);
});

it("a scan waits no longer than its timeout for a page that is still arriving", async () => {
  const { last, line } = await scanning(3_000);
  await line.pass(16);
  expect(await last).toMatchObject({ code: "DEADLINE_EXCEEDED" });
});

it("a scan asks again after a third of its timeout if a page has stopped halfway", async () => {
  const { asked, line } = await scanning(10_000);
  line.bytesPerSecond = 0;
  await line.pass(6);
  expect(asked()).toBe(2);
  line.bytesPerSecond = Number.POSITIVE_INFINITY;
  await line.pass(1);
});

it("a scan with a short timeout has time left to ask again if a page has stopped halfway", async () => {
  const { asked, line } = await scanning(10_000, 4_500);
  await line.pass(1);
  line.bytesPerSecond = 0;
  const askedBefore = asked();
  await line.pass(2);
  expect(asked()).toBeGreaterThan(askedBefore);
  line.bytesPerSecond = Number.POSITIVE_INFINITY;
  await line.pass(1);
});

it("a backup waits for a message that is still arriving", async () => {
  let asked = 0;
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const ReadPartition = (stream: ServerWritableStream<unknown, admin.ReadPartitionResponse>): void => {
    asked += 1;
    stream.write({ position: Buffer.alloc(100_000), isLast: true });
    stream.end();
  };
  server.addService({ ReadPartition: adminService.ReadPartition }, { ReadPartition });
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  const line = await SlowLine.to(`127.0.0.1:${port}`);
  line.bytesPerSecond = 10_000;
  const route = { home: { replicas: [{ address: line.address }] }, away: [] };
  const view = { clusterId: "", routeTo: () => route, refresh: () => undefined };
  const reads = new PartitionReads(view as unknown as ClusterView, {});
  onTestFinished(() => reads.close());
  const sink = { begin: vi.fn(async () => undefined), take: async () => undefined };
  const read = reads.read(0, {}, sink, { timeoutMs: 5_000, signal: new AbortController().signal });
  await line.pass(15);
  expect([sink.begin.mock.calls.length, asked]).toEqual([1, 1]);
  await read;
});
