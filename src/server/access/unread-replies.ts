/**
 * Refuses further calls on a connection whose client leaves too many replies unread. Scans and watches are counted apart from other
 * calls, so that loops which a program has forgotten do not stop its gets and puts.
 *
 * Node.js has such a limit, `maxSessionMemory`, but it goes on counting the unsent bytes of a stream that was reset. A client that
 * leaves some hundred large scans early would reach it with nothing open. So that limit is off, and this one counts open streams only.
 */
import type { ServerHttp2Session, ServerHttp2Stream } from "node:http2";
import type { Server } from "@grpc/grpc-js";
import { type Failure, failure } from "../../replication/index.js";
import { listenersOf } from "../../runtime/node/index.js";
import { kvService } from "../../wire/index.js";

/** The open streams of one connection. */
interface Streams {
  readonly loops: Set<ServerHttp2Stream>;
  readonly others: Set<ServerHttp2Stream>;
}

/** The SDK knows this refusal by its first words. */
const TOO_MUCH_UNREAD = failure(
  "OVERLOADED",
  "too many replies wait for this client to read them; nothing was done: ask for less at once, and end the scans and watches that it does not read",
  { retry_after_ms: "1000" },
);

export class UnreadReplies {
  readonly #bytesMax: number;
  /** By the address and port of the connection's other end. */
  readonly #connections = new Map<string, Streams>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** @param server it has just been bound */
  countAt(server: Server): void {
    for (const listener of listenersOf(server)) listener.on("session", (session) => this.#count(session));
  }

  /**
   * Returns why a call of this method may not begin, or undefined if it may.
   *
   * @param connection the address and port of its other end
   */
  refusal(connection: string, path: string): Failure | undefined {
    let bytes = 0;
    for (const stream of this.#connections.get(connection)?.[kindOf(path)] ?? [])
      bytes += stream.writableLength;
    return bytes > this.#bytesMax ? TOO_MUCH_UNREAD : undefined;
  }

  #count(session: ServerHttp2Session): void {
    const connection = `${session.socket.remoteAddress}:${session.socket.remotePort}`;
    const streams: Streams = { loops: new Set(), others: new Set() };
    this.#connections.set(connection, streams);
    session.once("close", () => {
      if (this.#connections.get(connection) === streams) this.#connections.delete(connection);
    });
    session.on("stream", (stream, headers) => {
      const open = streams[kindOf(headers[":path"])];
      open.add(stream);
      stream.on("close", () => open.delete(stream));
    });
  }
}

function kindOf(path: string | undefined): keyof Streams {
  return path === kvService.Scan.path || path === kvService.Watch.path ? "loops" : "others";
}
