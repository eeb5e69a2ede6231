import { promises as dns } from "node:dns";
import { setImmediate as turn } from "node:timers/promises";
import { connectivityState, credentials, Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { checkHealth, closeStub, openKvStub } from "../../../../src/client/channels/channel.js";
import { onVirtualTime } from "../virtual-time.js";

it("a connection that is closed in the turn of its first call stays closed", async () => {
  const stub = openKvStub("127.0.0.1:1", credentials.createInsecure());
  const channel = stub.getChannel();
  const answered = new Promise((done) => stub.getLayout({ knownVersion: 0 }, done));
  closeStub(stub);
  expect(await answered).toBeInstanceOf(Error);
  for (let turns = 0; turns < 5; turns++) await turn();
  expect(channel.getConnectivityState(false)).toBe(connectivityState.SHUTDOWN);
});

/** It knows no service, which a health check takes for a server that serves. */
async function listen(ip: string, port: number): Promise<{ readonly server: Server; readonly port: number }> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const bound = await new Promise<number>((resolve, reject) => {
    server.bindAsync(`${ip}:${port}`, ServerCredentials.createInsecure(), (error, at) => {
      if (error === null) resolve(at);
      else reject(error);
    });
  });
  return { server, port: bound };
}

it("a node that restarts with another IP address is found by its name within seconds", async () => {
  // The name still has the former address when the connection breaks.
  const former = ["127.0.0.1", "127.0.0.1"];
  const lookup = vi.spyOn(dns, "lookup") as unknown as ReturnType<typeof vi.fn>;
  lookup.mockImplementation(async () => [{ address: former.shift() ?? "127.0.0.2", family: 4 }]);
  onTestFinished(() => lookup.mockRestore());
  await onVirtualTime(async () => {
    const { port, server } = await listen("127.0.0.1", 0);
    const stub = openKvStub(`node.test:${port}`, credentials.createInsecure());
    onTestFinished(() => closeStub(stub));
    expect(await checkHealth(stub)).toBe(true);
    server.forceShutdown();
    await listen("127.0.0.2", port);
    const sinceMs = performance.now();
    while (!(await checkHealth(stub))) expect(performance.now() - sinceMs).toBeLessThan(5_000);
  });
});
