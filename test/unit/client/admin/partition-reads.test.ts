/** Which replicas a backup asks once one of them has stopped answering. */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerWritableStream, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { PartitionReads } from "../../../../src/client/admin/partition-reads.js";
import type { ClusterView } from "../../../../src/client/routing/cluster-view.js";
import { type admin, adminService } from "../../../../src/wire/index.js";

const TIMEOUT_MS = 5_000;
/** This is real time, and less than the 20 seconds after which a silent handshake is given up. */
const READ_LIMIT_MS = 15_000;

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

/** Accepts connections as the system does for a stopped process, and passes them on to the node only after `thaw`. */
async function heldBack(node: { address: string }): Promise<{ thaw(): void; sockets: Socket[] }> {
  const port = Number(node.address.split(":")[1]);
  let thaw = (): void => {};
  const thawed = new Promise<void>((resolve) => {
    thaw = resolve;
  });
  const sockets: Socket[] = [];
  const keep = (socket: Socket): Socket => {
    sockets.push(socket);
    return socket.on("error", () => undefined);
  };
  const front = createServer((socket) => {
    keep(socket);
    void thawed.then(() => socket.pipe(keep(connect(port, "127.0.0.1"))).pipe(socket));
  });
  onTestFinished(() => {
    front.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(front.listen(0, "127.0.0.1"), "listening");
  const bound = front.address();
  node.address = `127.0.0.1:${typeof bound === "object" ? bound?.port : ""}`;
  return { thaw, sockets };
}

/** Each partition has the replicas eu-1, eu-2 and us-1, in this order. `read` returns those that were asked. */
async function backup(timeoutMs = TIMEOUT_MS) {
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
  const first = await replica("eu-1");
  const route = {
    home: { replicas: [first, await replica("eu-2")] },
    away: [{ replicas: [await replica("us-1")] }],
  };
  const nodeOf = (id: string) =>
    [route.home, ...route.away].flatMap(({ replicas }) => replicas).find(({ nodeId }) => nodeId === id);
  const view = { clusterId: "", routeTo: () => route, nodeOf, refresh: () => undefined };
  const reads = new PartitionReads(view as unknown as ClusterView, {});
  onTestFinished(() => reads.close());
  const sink = { begin: async () => undefined, take: async () => undefined };
  const read = async (partition: number): Promise<string[]> => {
    await reads.read(partition, {}, sink, { timeoutMs, signal: AbortSignal.timeout(READ_LIMIT_MS) });
    return asked.splice(0);
  };
  return { asked, first, read, route, states };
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

it("asks a replica that does not answer a new connection after its neighbours, but before another region", async () => {
  vi.useRealTimers();
  const { asked, first, read, states } = await backup(30_000);
  const { thaw } = await heldBack(first);
  expect(await read(0)).toEqual(["eu-2"]);

  states["eu-2"] = "failing";
  const slow = read(1);
  await expect.poll(() => asked, { timeout: READ_LIMIT_MS }).toEqual(["eu-2"]);
  thaw();
  expect(await slow).toEqual(["eu-2", "eu-1"]);
  expect(await read(2)).toEqual(["eu-1"]);
});

it("lets go of a node that has left the cluster, which it would otherwise dial for ever", async () => {
  vi.useRealTimers();
  const { first, read, route } = await backup(30_000);
  const { sockets, thaw } = await heldBack(first);
  thaw();
  await expect.poll(() => read(0), { timeout: READ_LIMIT_MS }).toEqual(["eu-1"]);
  route.home.replicas.shift();
  expect(await read(1)).toEqual(["eu-2"]);
  await expect
    .poll(() => sockets.map(({ closed }) => closed), { timeout: READ_LIMIT_MS })
    .toEqual([true, true]);
});
