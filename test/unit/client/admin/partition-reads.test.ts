/** Which replicas a backup asks once one of them has stopped answering. */
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerWritableStream, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { PartitionReads } from "../../../../src/client/admin/partition-reads.js";
import type { ClusterView } from "../../../../src/client/routing/cluster-view.js";
import { type admin, adminService } from "../../../../src/wire/index.js";

const TIMEOUT_MS = 5_000;

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

/** Each partition has the replicas eu-1, eu-2 and us-1, in this order. `read` returns those that were asked. */
async function backup() {
  const states: Record<string, "frozen" | "failing" | undefined> = {};
  const asked: string[] = [];
  const replica = async (nodeId: string) => {
    const server = new Server();
    onTestFinished(() => server.forceShutdown());
    const ReadPartition = (stream: ServerWritableStream<unknown, admin.ReadPartitionResponse>): void => {
      asked.push(nodeId);
      if (states[nodeId] === "frozen") return void vi.advanceTimersByTime(TIMEOUT_MS + 1);
      if (states[nodeId] === "failing") return void stream.emit("error", { code: status.DATA_LOSS });
      stream.write({ isLast: true });
      stream.end();
    };
    server.addService({ ReadPartition: adminService.ReadPartition }, { ReadPartition });
    const bind = promisify(server.bindAsync.bind(server));
    return { nodeId, address: `127.0.0.1:${await bind("127.0.0.1:0", ServerCredentials.createInsecure())}` };
  };
  const route = {
    home: { replicas: [await replica("eu-1"), await replica("eu-2")] },
    away: [{ replicas: [await replica("us-1")] }],
  };
  const view = { clusterId: "", routeTo: () => route, refresh: () => undefined };
  const reads = new PartitionReads(view as unknown as ClusterView, {});
  onTestFinished(() => reads.close());
  const sink = { begin: async () => undefined, take: async () => undefined };
  const read = async (partition: number): Promise<string[]> => {
    await reads.read(partition, {}, sink, { timeoutMs: TIMEOUT_MS, signal: new AbortController().signal });
    return asked.splice(0);
  };
  return { read, states };
}

it("waits for a frozen replica once, and not for each of its partitions", async () => {
  const { read, states } = await backup();
  states["eu-1"] = "frozen";
  expect(await read(0)).toEqual(["eu-1", "eu-2"]);
  expect(await read(1)).toEqual(["eu-2"]);
});

it("asks a replica that was frozen before another region, and in its turn once it has answered", async () => {
  const { read, states } = await backup();
  states["eu-1"] = "frozen";
  await read(0);
  Object.assign(states, { "eu-1": undefined, "eu-2": "failing" });
  expect(await read(1)).toEqual(["eu-2", "eu-1"]);
  expect(await read(2)).toEqual(["eu-1"]);
});
