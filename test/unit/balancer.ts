/** A proxy that gives each connection to the next of its backends. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

/**
 * Runs until the test has ended.
 *
 * @param backends are addresses on this machine. `closes` hangs up, and `hangs` says nothing.
 */
export async function balancer(...backends: string[]) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    const backend = backends[sockets.length % backends.length] ?? "";
    sockets.push(socket.on("error", () => undefined));
    if (backend === "hangs") socket.resume();
    else if (backend === "closes") socket.resume().end();
    else {
      const inner = connect(Number(backend.split(":")[1]), "127.0.0.1").on("error", () => socket.destroy());
      socket.once("close", () => inner.destroy());
      socket.pipe(inner).pipe(socket);
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, server, sockets };
}
