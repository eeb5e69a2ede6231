import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { AcceptedSockets } from "../../../../../src/runtime/node/index.js";

const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
const PING = Buffer.from([0, 0, 8, 6, 0, 0, 0, 0, 0, ...Buffer.from("anybody?")]);

async function listening(): Promise<{ sockets: AcceptedSockets; open: () => Promise<Socket> }> {
  const server = new Server();
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const sockets = new AcceptedSockets(server);
  onTestFinished(() => {
    sockets.close();
    server.forceShutdown();
    vi.useRealTimers();
  });
  const open = async (): Promise<Socket> => {
    const socket = connect(port, "127.0.0.1").on("error", () => undefined);
    socket.write(PREFACE);
    socket.write(SETTINGS);
    await ping(socket);
    return socket;
  };
  return { sockets, open };
}

/** Resolves once the server has answered. */
async function ping(socket: Socket): Promise<void> {
  socket.write(PING);
  while (!String(await once(socket, "data")).includes("anybody?"));
}

it("closes a socket from which nothing has come for two minutes, and no other", async () => {
  const { open } = await listening();
  const [silent, talking] = [await open(), await open()];
  for (let minutes = 0; minutes < 3; minutes++) {
    expect(silent.destroyed).toBe(false);
    vi.advanceTimersByTime(60_000);
    await ping(talking);
  }
  await expect.poll(() => silent.destroyed).toBe(true);
});

it("closes all sockets at the end, and leaves no timer", async () => {
  const { open, sockets } = await listening();
  const socket = await open();
  sockets.close();
  expect(vi.getTimerCount()).toBe(0);
  await expect.poll(() => socket.destroyed).toBe(true);
});
