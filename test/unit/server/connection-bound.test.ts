import { once } from "node:events";
import { connect } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { listenersOf } from "../../../src/runtime/node/index.js";
import { boundConnections, openFilesMax } from "../../../src/server/connection-bound.js";
import { SILENT } from "./server-fixture.js";

it.runIf(process.platform === "linux")("finds the limit of open files", () => {
  expect(openFilesMax()).toBeGreaterThan(20);
});

it("refuses the connections that would take the files of the store, and warns once a minute", async () => {
  const server = new Server();
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", ServerCredentials.createInsecure());
  const warn = vi.fn();
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => {
    server.forceShutdown();
    vi.useRealTimers();
  });
  boundConnections(server, 4, 256, { ...SILENT, warn });
  const isTaken = (): Promise<boolean> => {
    const socket = connect(port, "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    return Promise.race([once(socket, "data").then(() => true), once(socket, "close").then(() => false)]);
  };
  for (const expected of [true, true, false, false]) expect(await isTaken()).toBe(expected);
  expect(warn.mock.calls).toEqual([[{ connections: 2, openFiles: 4 }, expect.stringContaining("ulimit -n")]]);
  vi.advanceTimersByTime(60_000);
  expect(await isTaken()).toBe(false);
  expect(warn).toHaveBeenCalledTimes(2);
});

it.each([
  { openFiles: 20_000, openTables: 1_000, connections: 18_976 },
  { openFiles: 20_000, openTables: 4_000, connections: 15_976 },
  { openFiles: 20_000, openTables: 40_000, connections: 14_976 },
  { openFiles: 1_000, openTables: 40_000, connections: 400 },
])("leaves $connections of $openFiles files to clients beside $openTables open tables", async (limits) => {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  await promisify(server.bindAsync.bind(server))("127.0.0.1:0", ServerCredentials.createInsecure());
  boundConnections(server, limits.openFiles, limits.openTables, SILENT);
  expect([...listenersOf(server)].map(({ maxConnections }) => maxConnections)).toEqual([limits.connections]);
});
