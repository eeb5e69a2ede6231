/**
 * Closes the sockets that a gRPC server would keep for good. If the other side resets a TLS connection during a write, Node.js may never
 * finish that write. gRPC then ends the session, because its pings get no answer, and the socket still waits for the write.
 */
import type { Http2Server } from "node:http2";
import type { Socket } from "node:net";
import type { Server } from "@grpc/grpc-js";

const LOOK_MS = 30_000;
/** Both ports end a session no later if the answer to a ping is missing. Looks are counted, so a pause of this process ends no connection. */
const SILENT_LOOKS_MAX = 4;

/** The HTTP/2 servers of a gRPC server that is bound. gRPC has no public way to them. */
export function listenersOf(server: Server): Iterable<Http2Server> {
  const listeners: ReadonlyMap<Http2Server, unknown> = Reflect.get(server, "http2Servers");
  return listeners.keys();
}

export class AcceptedSockets {
  readonly #sockets = new Map<Socket, { bytesRead: number; silentLooks: number }>();
  readonly #timer = setInterval(() => this.#closeSilent(), LOOK_MS).unref();

  /** @param server it has just been bound */
  constructor(server: Server) {
    for (const listener of listenersOf(server))
      listener.on("connection", (socket) => {
        this.#sockets.set(socket, { bytesRead: 0, silentLooks: 0 });
        socket.once("close", () => this.#sockets.delete(socket));
      });
  }

  /** Closes all that are left. Idempotent. */
  close(): void {
    clearInterval(this.#timer);
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  #closeSilent(): void {
    for (const [socket, seen] of this.#sockets) {
      seen.silentLooks = socket.bytesRead === seen.bytesRead ? seen.silentLooks + 1 : 0;
      seen.bytesRead = socket.bytesRead;
      if (seen.silentLooks >= SILENT_LOOKS_MAX) socket.destroy();
    }
  }
}
