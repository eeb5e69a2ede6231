/** The gRPC server that clients and operators speak to: KvService, AdminService, health, and reflection by option. */
import { Server, type ServerCredentials } from "@grpc/grpc-js";
import type { Log } from "../runtime/index.js";
import { AcceptedSockets } from "../runtime/node/index.js";
import { describedFiles, kvService } from "../wire/index.js";
import { gate } from "./access/gate.js";
import { OpenCalls } from "./access/open-calls.js";
import type { SignIn } from "./access/sign-in.js";
import { UnreadReplies } from "./access/unread-replies.js";
import type { Health } from "./admin/health.js";
import { ADMIN_SERVICE, type AdminServiceParts, adminServiceHandlers } from "./admin/service.js";
import { BindError } from "./bind-error.js";
import { formatHostPort, type HostPort } from "./config/addresses.js";
import { boundConnections, openFilesMax } from "./connection-bound.js";
import { endsWithin } from "./host/signal.js";
import { type KvServiceParts, kvServiceHandlers } from "./kv-service.js";
import { grpcServerOptions, unreadBytesMax } from "./limits.js";
import { CallsInFlight } from "./requests/unary-call.js";

interface ClientPortParts extends KvServiceParts, AdminServiceParts {
  readonly node: KvServiceParts["node"] & AdminServiceParts["node"];
  readonly health: Health;
  readonly credentials: ServerCredentials;
  readonly signIn: SignIn;
  readonly reflection: boolean;
  /** The tables that the store keeps open. They take files, too. */
  readonly openTables: number;
  readonly log: Log;
}

/** After the answers have gone out: how long connections may take to close by themselves. Health watches never do. */
const CLOSE_LIMIT_MS = 250;

export class ClientPort {
  readonly #parts: ClientPortParts;
  readonly #server: Server;
  /** A long answer takes its time to a client that is slow, or far away. */
  readonly #unsent = new CallsInFlight();
  readonly #unread: UnreadReplies;
  /** Undefined until the port is bound. */
  #bound: string | undefined;
  #sockets: AcceptedSockets | undefined;

  private constructor(parts: ClientPortParts) {
    this.#parts = parts;
    this.#unread = new UnreadReplies(unreadBytesMax(parts.limits));
    this.#server = new Server({
      ...grpcServerOptions(parts.limits),
      interceptors: [gate(parts.signIn, new OpenCalls(parts.limits), this.#unread, this.#unsent)],
    });
    this.#server.addService(kvService, kvServiceHandlers(parts));
    this.#server.addService(ADMIN_SERVICE, adminServiceHandlers(parts));
    parts.health.addTo(this.#server);
  }

  /** Listens on `address`; resolves with the port. Rejects with `BindError`. */
  static async listen(
    parts: ClientPortParts,
    address: HostPort,
  ): Promise<{ clients: ClientPort; port: number }> {
    const clients = new ClientPort(parts);
    if (parts.reflection) await describeServices(clients.#server);
    return { clients, port: await clients.#bind(address) };
  }

  /** Waits until the requests in flight are answered and the answers sent, `limitMs` at most; then closes every connection. */
  async close(limitMs: number): Promise<void> {
    await endsWithin(
      limitMs,
      this.#parts.calls.idle().then(() => this.#unsent.idle()),
    );
    // Forced, the server would end its connections only if channelz, which is off, had a list of them.
    if (this.#bound !== undefined) this.#server.drain(this.#bound, CLOSE_LIMIT_MS);
    const closed = new Promise<void>((done) => this.#server.tryShutdown(() => done()));
    if (!(await endsWithin(CLOSE_LIMIT_MS, closed))) this.#server.forceShutdown();
    this.#sockets?.close();
  }

  #bind(address: HostPort): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.bindAsync(formatHostPort(address), this.#parts.credentials, (error, port) => {
        if (error === null) {
          this.#bound = formatHostPort({ ...address, port });
          this.#sockets = new AcceptedSockets(this.#server);
          this.#unread.countAt(this.#server);
          boundConnections(this.#server, openFilesMax(), this.#parts.openTables, this.#parts.log);
          resolve(port);
          return;
        }
        this.#server.forceShutdown();
        reject(new BindError("client", address, error));
      });
    });
  }
}

/** Loaded when it is asked for: it takes its share of memory. */
async function describeServices(server: Server): Promise<void> {
  const { ReflectionService } = await import("@grpc/reflection");
  // Of what it is given it reads the files alone: the rest only has to look like a definition.
  const format = "Protocol Buffer 3 EnumDescriptorProto" as const;
  const described = { format, type: {}, fileDescriptorProtos: [...(await describedFiles())] };
  new ReflectionService({ described }).addToServer(server);
}
