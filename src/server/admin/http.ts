/**
 * The admin port: plain HTTP for probes, Prometheus and people. Reads only.
 *
 *     /          what this is, as JSON
 *     /livez     200 while the process answers
 *     /readyz    200 while the node takes requests, else 503 with the reason; and whether it takes writes
 *     /startupz  200 while it has also met a quorum and caught up in all its partitions, so that the next node may be restarted;
 *                at the first core of a host, only while the other cores have, too
 *     /metrics   Prometheus' text format
 *     /console   the cluster on a page, for people
 *
 * Where clients have to sign in, all but the probes want a user, too.
 */
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import type { NodeStatus } from "../../node/index.js";
import type { SignIn } from "../access/sign-in.js";
import { BindError } from "../bind-error.js";
import { type HostPort, unmapped } from "../config/addresses.js";
import type { Certificates } from "../config/certificates.js";
import type { HostedNode } from "../host/node-host.js";
import type { Caller } from "../requests/caller.js";
import { isFailure } from "../requests/failure.js";
import type { Identity } from "../requests/reply-header.js";
import { isServing, startProblemIn } from "./health.js";
import type { ServerMetrics } from "./metrics.js";

interface AdminHttpParts {
  readonly node: HostedNode;
  readonly identity: Identity;
  /** Of the package. */
  readonly version: string;
  readonly metrics: ServerMetrics;
  readonly signIn: Pick<SignIn, "callerOf">;
  readonly tls: Pick<Certificates, "files" | "onChange"> | undefined;
  /** Answers `/console` and what is below it. Undefined for a path that it does not have. */
  readonly console: (path: string, query: URLSearchParams, caller: Caller) => Promise<Page> | undefined;
  /** See `AtollServerOptions`. */
  readonly otherCoresProblem: (() => Promise<string | undefined>) | undefined;
}

/** Probes and scrapes are small and quick; whatever is not, is none. */
const LIMITS = {
  maxHeaderSize: 8 * 1_024,
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
};
/** Node.js would wait two minutes for a connection on which TLS never begins. */
const HANDSHAKE_TIMEOUT_MS = 5_000;
const MAX_CONNECTIONS = 256;
const MAX_REQUESTS_PER_CONNECTION = 10_000;

/** Each has a header line of its own. Chromium does not ask for a password if both stand in one. */
const CHALLENGES = ['Basic realm="AtollDB"', "Bearer"];

const PATHS = ["/", "/livez", "/readyz", "/startupz", "/metrics", "/console"] as const;
type Path = (typeof PATHS)[number];
/** Nobody has to sign in for these. */
const PROBES = ["/livez", "/readyz", "/startupz"] as const;

export interface Page {
  readonly code: number;
  readonly type: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export class AdminHttp {
  readonly #parts: AdminHttpParts;
  readonly #server: Server;
  /** All that are open. The server itself knows none that is still shaking hands over TLS. */
  readonly #sockets = new Set<Socket>();

  private constructor(parts: AdminHttpParts) {
    this.#parts = parts;
    const listener: RequestListener = (request, response) => {
      void this.#answer(request, response);
    };
    const { tls } = parts;
    if (tls === undefined) this.#server = createServer(LIMITS, listener);
    else {
      const { cert, key } = tls.files;
      const limits = { ...LIMITS, handshakeTimeout: HANDSHAKE_TIMEOUT_MS };
      const server = createTlsServer({ ...limits, cert, key }, listener);
      tls.onChange((files) => server.setSecureContext({ cert: files.cert, key: files.key }));
      this.#server = server;
    }
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    this.#server.maxConnections = MAX_CONNECTIONS;
    this.#server.maxRequestsPerSocket = MAX_REQUESTS_PER_CONNECTION;
  }

  /** Listens on `address`; resolves with the port. Rejects with `BindError`. */
  static listen(parts: AdminHttpParts, address: HostPort): Promise<{ http: AdminHttp; port: number }> {
    const http = new AdminHttp(parts);
    return new Promise((resolve, reject) => {
      http.#server.on("error", (error) => reject(new BindError("admin", address, error)));
      http.#server.listen(address.port, address.host, () => {
        const bound = http.#server.address();
        resolve({ http, port: typeof bound === "object" && bound !== null ? bound.port : address.port });
      });
    });
  }

  /** Ends every connection. Idempotent. */
  async close(): Promise<void> {
    await new Promise<void>((done) => {
      this.#server.close(() => done());
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  /** Never rejects. */
  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const page = await this.#page(request);
      response.writeHead(page.code, {
        "content-type": page.type,
        "content-length": Buffer.byteLength(page.body),
        "cache-control": "no-store",
        ...page.headers,
        ...(page.code === 405 ? { allow: "GET, HEAD" } : {}),
        ...(page.code === 401 ? { "www-authenticate": CHALLENGES } : {}),
      });
      response.end(request.method === "HEAD" ? undefined : page.body);
    } catch (error) {
      response.destroy(error instanceof Error ? error : new Error(String(error)));
    }
  }

  async #page(request: IncomingMessage): Promise<Page> {
    const [asked = "/", ...queries] = (request.url ?? "/").split("?");
    const path = asked.startsWith("/console/") ? "/console" : PATHS.find((known) => known === asked);
    if (path === undefined) return json(404, { error: "not found", paths: PATHS });
    const probe = PROBES.find((known) => known === path);
    // HAProxy checks health with OPTIONS unless it is told otherwise.
    const isCheck = probe !== undefined && request.method === "OPTIONS";
    if (request.method !== "GET" && request.method !== "HEAD" && !isCheck) {
      return json(405, { error: `${request.method} is not allowed; use GET` });
    }
    if (probe !== undefined) return this.#known(probe);
    const caller = await this.#parts.signIn.callerOf({
      authorization: request.headers.authorization,
      certificateName: undefined,
      address: unmapped(request.socket.remoteAddress ?? ""),
    });
    if (isFailure(caller))
      return json(caller.reason === "NOT_SIGNED_IN" ? 401 : 503, { error: caller.message });
    if (path !== "/console") return this.#known(path);
    const page = this.#parts.console(asked, new URLSearchParams(queries.join("?")), caller);
    return (await page) ?? json(404, { error: "not found", paths: PATHS });
  }

  async #known(path: Exclude<Path, "/console">): Promise<Page> {
    const { node, identity, metrics, version } = this.#parts;
    switch (path) {
      case "/livez":
        return { code: 200, type: "text/plain; charset=utf-8", body: "ok\n" };
      case "/metrics":
        return { code: 200, type: metrics.contentType, body: await metrics.text() };
      case "/readyz": {
        const status = node.status();
        return probePage(isServing(status), status.reason, status);
      }
      case "/startupz":
        return this.#startup();
      case "/": {
        const { peers, ...status } = node.status();
        const connected = peers.filter((peer) => peer.isConnected).length;
        const { clusterId, members, removed = [] } = node.layout;
        const present = new Set(members.map(({ nodeId }) => nodeId));
        return json(200, {
          ...{ name: "atolldb", version, clusterId, ...identity, ...status },
          peers: { connected, known: peers.length },
          // Another node may have the name by now.
          removed: removed.filter(({ nodeId }) => !present.has(nodeId)),
          paths: PATHS,
        });
      }
    }
  }

  async #startup(): Promise<Page> {
    const { identity, node, otherCoresProblem } = this.#parts;
    const ofOthers = await otherCoresProblem?.();
    const status = node.status();
    const own = startProblemIn(status);
    if (own === undefined) return probePage(ofOthers === undefined, ofOthers ?? status.reason, status);
    return probePage(false, otherCoresProblem === undefined ? own : `${identity.nodeId}: ${own}`, status);
  }
}

function probePage(ready: boolean, reason: string, { state, writeProblem }: NodeStatus): Page {
  return json(ready ? 200 : 503, { ready, state, reason, canWrite: writeProblem === "", writeProblem });
}

function json(code: number, content: object): Page {
  return { code, type: "application/json; charset=utf-8", body: `${JSON.stringify(content, null, 2)}\n` };
}
