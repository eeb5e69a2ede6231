/** A node that speaks the real protocol over real sockets and keeps its data in a shared map: what the SDK meets. */

import { constants, type ServerHttp2Session } from "node:http2";
import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerWritableStream,
  type sendUnaryData,
  status,
} from "@grpc/grpc-js";
import { service as healthService } from "grpc-health-check";
import type { ErrorCode, ErrorReason } from "../../../src/client/index.js";
import { UnreadReplies } from "../../../src/server/access/unread-replies.js";
import {
  CLIENT_FEATURE_LEVEL,
  encodeStatusDetails,
  type kv,
  kvService,
  STATUS_DETAILS_KEY,
} from "../../../src/wire/index.js";
import { lastingPort } from "../lasting-port.js";
import { isOfElements } from "./fake-elements.js";
import { type CarriedMethod, carried, FakePipeline, type PipelineStream } from "./fake-pipeline.js";
import { type ScanStream, scannedPages, scannedRows } from "./fake-scan.js";
import type { FakeStore } from "./fake-store.js";

/** What a node does with a request it got. */
export type Behaviour =
  | { readonly does: "answer"; readonly afterMs?: number }
  /** Like a paused process: takes everything and says nothing. */
  | { readonly does: "keep-silent" }
  /** Silent to data calls, yet passes its health checks. */
  | { readonly does: "stall" }
  /** Like a process killed in the middle: the connection breaks once a request for data is there. */
  | { readonly does: "break"; readonly afterMs?: number }
  | {
      readonly does: "refuse";
      readonly code: ErrorCode;
      readonly reason?: ErrorReason;
      readonly metadata?: Record<string, string>;
    }
  /** Refuses, once it and so many replicas have waited for what a session has seen, each as long as real ones do. */
  | { readonly does: "wait-for-session"; readonly replicas: number };

export interface FakeWatch {
  readonly replies: readonly kv.WatchResponse[];
  readonly ends?: keyof typeof WATCH_ENDS | ReturnType<typeof refusal>;
}

/** The codes of what can end a watch. */
const WATCH_ENDS = {
  DRAINING: "UNAVAILABLE",
  OVERLOADED: "RESOURCE_EXHAUSTED",
  RESYNC: "OUT_OF_RANGE",
  WRONG_CLUSTER: "FAILED_PRECONDITION",
} as const;

type WatchStream = ServerWritableStream<kv.WatchRequest__Output, kv.WatchResponse>;

/** One request as it arrived. */
export interface Received {
  readonly method: string;
  readonly requestId: string;
  readonly isRetry: boolean;
  /** As hexadecimal digits. */
  readonly sessionToken: string;
  readonly clusterId: string;
  readonly consistency: kv.Consistency__Output | null;
  /** 0: it names none. */
  readonly timeoutMs: number;
  /** Keys or items in it. */
  readonly size: number;
}

interface Request {
  readonly options: kv.RequestOptions__Output | null;
}

/** A replica waits so long, and never longer than half of the time that is left; in the last part of it none is asked. */
const SESSION_WAIT_MS = 1_000;
const REFUSED_PART_LEAST = 1 / 8;

function sessionWaitMs(replicas: number, timeoutMs: number): number {
  let leftMs = timeoutMs;
  for (let replica = 0; replica < replicas && leftMs > timeoutMs * REFUSED_PART_LEAST; replica++)
    leftMs -= Math.min(SESSION_WAIT_MS, leftMs / 2);
  return timeoutMs - leftMs;
}

const NODE_WIDE: readonly (ErrorReason | undefined)[] = ["NOT_READY", "DRAINING", "STORAGE_FAILED"];

export class FakeNode {
  readonly nodeId: string;
  readonly region: string;
  readonly received: Received[] = [];
  behaviour: Behaviour = { does: "answer" };
  /** Fails single items of batches: by the item's key. */
  itemErrors = new Map<string, kv.ItemError>();
  /** The token that answers a request of a session, by the one that it came with. */
  session: (sent: Buffer) => Buffer = (sent) => sent;
  healthChecks = 0;
  /** That clients have opened. */
  pipelines = 0;
  /** False: it takes pipelines and says nothing on them, like a process that hangs. */
  greets = true;
  /** False: it says nothing to a retry, like a node that asks a paused replica for the request id. */
  answersRetries = true;
  /** It is overloaded for single reads. */
  refusesGets = false;
  /** It tells the layout whatever its behaviour is, like a node that is draining. */
  alwaysTellsLayout = false;
  /** It refuses the level ALL, like a node that misses a replica. */
  lacksAll = false;
  /** Like a node of another version. */
  refusesPipelines = false;
  /** An `untold` node knows the first level of features, and does not say so. */
  version: "present" | "untold" | "first release" = "present";
  /** What it says of itself with each answer. */
  isCatchingUp = false;
  /** Pages of a scan that went out. */
  pagesSent = 0;
  /** What comes of a scan after so many pages. */
  scanEnd: { readonly afterPages: number; readonly does: "break" | "stall" | "drain" | "expire" } | undefined;
  /** What each watch from now on is sent, and how it ends then; the last one stays open. */
  watches: readonly FakeWatch[] = [];
  readonly watched: kv.WatchRequest__Output[] = [];
  /** It refuses the scans that come over this connection, as if too many pages waited there. "next" stands for that of the next scan. */
  crowdedPeer: string | undefined;
  /** Scans that clients ended before their end. */
  scansCancelled = 0;
  /** Watches that clients ended. */
  watchesCancelled = 0;
  /** It refuses the watches that need its peers. */
  isCutOff = false;
  readonly #store: FakeStore;
  readonly #layout: () => kv.Layout;
  #port = 0;
  #server: Server | undefined;

  constructor(nodeId: string, region: string, store: FakeStore, layout: () => kv.Layout) {
    this.nodeId = nodeId;
    this.region = region;
    this.#store = store;
    this.#layout = layout;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Listens, on the port it had before if it had one. */
  async start(security = ServerCredentials.createInsecure()): Promise<void> {
    const server = new Server();
    const store = this.#store;
    const methods = {
      Get: this.#method("get", (request: kv.GetRequest__Output) =>
        isOfElements(request.address) ? store.elements.read(request) : store.get(request.address),
      ),
      Update: this.#method("update", (request: kv.UpdateRequest__Output) =>
        store.update(request, idOf(request)),
      ),
      Put: this.#method("put", (request: kv.PutRequest__Output) => store.put(request, idOf(request))),
      Delete: this.#method("delete", (request: kv.DeleteRequest__Output) =>
        store.delete(request.address, idOf(request)),
      ),
      BatchGet: this.#method("batchGet", ({ addresses }: kv.BatchGetRequest__Output) => ({
        results: addresses.map((address) => this.#itemError(address) ?? { value: store.read(address) }),
      })),
      BatchWrite: this.#method("batchWrite", (request: kv.BatchWriteRequest__Output) => ({
        results: request.items.map((item, index) => {
          const own = item.requestId.toString("hex");
          const id = own !== "" ? own : request.isAtomic ? idOf(request) : `${idOf(request)}/${index}`;
          const address = (item.put ?? item.delete ?? item.update)?.address ?? null;
          return this.#itemError(address) ?? writtenItem(store, item, id);
        }),
      })),
    };
    server.addService(kvService, {
      ...methods,
      Scan: (stream: ScanStream) => void this.#scan(stream),
      Watch: (stream: WatchStream) => this.#watch(stream),
      GetLayout: this.#method("getLayout", ({ knownVersion }: kv.GetLayoutRequest__Output & Request) => {
        const layout = this.#layout();
        const featureLevel = this.version === "present" ? CLIENT_FEATURE_LEVEL : 0;
        return {
          layout: BigInt(String(layout.version)) > BigInt(knownVersion) ? layout : null,
          featureLevel,
        };
      }),
      Pipeline: (stream: PipelineStream) =>
        this.#pipeline(stream, {
          Get: carried(kvService.Get, methods.Get),
          Put: carried(kvService.Put, methods.Put),
          Delete: carried(kvService.Delete, methods.Delete),
          Update: carried(kvService.Update, methods.Update),
          BatchGet: carried(kvService.BatchGet, methods.BatchGet),
          BatchWrite: carried(kvService.BatchWrite, methods.BatchWrite),
        }),
    });
    server.addService(healthService, {
      check: (_call: unknown, done: sendUnaryData<{ status: string }>) => {
        this.healthChecks += 1;
        const { behaviour } = this;
        if (behaviour.does === "keep-silent") return;
        const isServing = behaviour.does !== "refuse" || !NODE_WIDE.includes(behaviour.reason);
        done(null, { status: isServing ? "SERVING" : "NOT_SERVING" });
      },
    });
    this.#port ||= await lastingPort();
    await new Promise<number>((resolve, reject) => {
      server.bindAsync(this.address, security, (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
    this.#server = server;
  }

  /** Ends every connection at once and stops listening. */
  kill(): void {
    this.#server?.forceShutdown();
    this.#server = undefined;
  }

  /** The connections that clients have open. */
  get connections(): readonly ServerHttp2Session[] {
    const listeners: Map<unknown, { sessions: Set<ServerHttp2Session> }> | undefined = Reflect.get(
      this.#server ?? {},
      "http2Servers",
    );
    return [...(listeners?.values() ?? [])].flatMap(({ sessions }) => [...sessions]);
  }

  /** The present connections refuse every new stream, as Node.js does once their memory is used up. Open streams go on. */
  exhaustConnections(): void {
    for (const session of this.connections)
      session.removeAllListeners("stream").on("stream", (stream) => {
        stream.on("error", () => undefined).close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
      });
  }

  requests(method: string): readonly Received[] {
    return this.received.filter((received) => received.method === method);
  }

  #pipeline(stream: PipelineStream, methods: Readonly<Record<string, CarriedMethod>>): void {
    this.pipelines += 1;
    if (this.refusesPipelines) {
      stream.emit("error", refusal("UNIMPLEMENTED", "UNIMPLEMENTED"));
      return;
    }
    if (this.greets) new FakePipeline(stream, methods, () => this.#header({ options: null }));
  }

  #method<Asked, Reply extends object>(method: string, answer: (request: Asked) => Reply) {
    return (
      { request, timeoutMs = 0 }: { readonly request: Asked & Request; readonly timeoutMs?: number },
      done: sendUnaryData<object>,
    ): void => {
      this.received.push(receivedOf(method, request));
      if (request.options?.isRetry === true && !this.answersRetries) return;
      if (method === "get" && this.refusesGets) return done(refusal("RESOURCE_EXHAUSTED", "OVERLOADED"));
      if (this.lacksAll && request.options?.consistency?.level === "CONSISTENCY_LEVEL_ALL")
        return done(refusal("UNAVAILABLE", "QUORUM_UNAVAILABLE"));
      const { behaviour } = this;
      if (typeof request.options?.order === "number" && behaviour.does === "answer") {
        const field = this.version === "first release" ? "address" : "options.order";
        return done(refusal("INVALID_ARGUMENT", "BAD_REQUEST", { field }));
      }
      const reply = (): void => done(null, { header: this.#header(request), ...answer(request) });
      // Clients ask for the layout whenever they like, and the tests are about what comes of a certain request.
      if ((behaviour.does === "break" || this.alwaysTellsLayout) && method === "getLayout") return reply();
      switch (behaviour.does) {
        case "answer":
          if (behaviour.afterMs === undefined) reply();
          else setTimeout(reply, behaviour.afterMs).unref();
          return;
        case "break":
          if (behaviour.afterMs === undefined) this.kill();
          else setTimeout(() => this.kill(), behaviour.afterMs).unref();
          return;
        case "refuse":
          done(refusal(behaviour.code, behaviour.reason, behaviour.metadata));
          return;
        case "wait-for-session": {
          const results = { header: this.#header(request), results: [{ error: ITEM_BEHIND }] };
          const refuse = () => (method.startsWith("batch") ? done(null, results) : done(SESSION_BEHIND));
          setTimeout(refuse, sessionWaitMs(behaviour.replicas, timeoutMs)).unref();
          return;
        }
      }
    };
  }

  async #scan(stream: ScanStream): Promise<void> {
    const { request } = stream;
    this.received.push(receivedOf("scan", request));
    stream.on("cancelled", () => {
      this.scansCancelled += 1;
    });
    if (this.crowdedPeer === "next") this.crowdedPeer = stream.getPeer();
    if (this.crowdedPeer === stream.getPeer()) return void stream.emit("error", CROWDED);
    const { behaviour } = this;
    if (behaviour.does === "keep-silent" || behaviour.does === "stall") return;
    if (behaviour.does === "break") return this.kill();
    if (behaviour.does === "refuse") {
      stream.emit("error", refusal(behaviour.code, behaviour.reason, behaviour.metadata));
      return;
    }
    if (behaviour.does === "wait-for-session") {
      const waitMs = sessionWaitMs(behaviour.replicas, request.options?.timeoutMs ?? 0);
      await new Promise((over) => setTimeout(over, waitMs));
      if (!stream.cancelled) stream.emit("error", SESSION_BEHIND);
      return;
    }
    let pages = 0;
    for (const page of scannedPages(
      scannedRows(this.#store.rows(request.type, request.bucket), request),
      request,
    )) {
      if (stream.cancelled) return;
      if (pages === this.scanEnd?.afterPages) {
        if (this.scanEnd.does === "break") this.kill();
        if (this.scanEnd.does === "drain") stream.emit("error", refusal("UNAVAILABLE", "DRAINING"));
        if (this.scanEnd.does === "expire") stream.emit("error", TOKEN_EXPIRED);
        return;
      }
      await new Promise<void>((sent) => {
        stream.write({ header: this.#header(request), ...page }, () => sent());
      });
      this.pagesSent += 1;
      pages += 1;
    }
    stream.end();
  }

  #watch(stream: WatchStream): void {
    const { request } = stream;
    this.received.push(receivedOf("watch", request));
    if (this.isCutOff && request.needsPeers)
      return void stream.emit("error", refusal("UNAVAILABLE", "QUORUM_UNAVAILABLE"));
    this.watched.push(request);
    stream.on("cancelled", () => {
      this.watchesCancelled += 1;
    });
    const [watch, ...others] = this.watches;
    this.watches = others;
    for (const reply of watch?.replies ?? []) stream.write({ header: this.#header(request), ...reply });
    const ends = watch?.ends;
    if (ends === undefined) return;
    stream.emit("error", typeof ends === "string" ? refusal(WATCH_ENDS[ends], ends) : ends);
  }

  #header(request: Request) {
    return {
      clusterId: this.#layout().clusterId ?? "",
      nodeId: this.nodeId,
      region: this.region,
      layoutVersion: this.#layout().version ?? 0,
      catchingUp: this.isCatchingUp,
      sessionToken: this.#sessionToken(request),
    };
  }

  #sessionToken({ options }: Request): Buffer {
    const sent = options?.sessionToken ?? Buffer.alloc(0);
    return sent.length === 0 ? sent : this.session(sent);
  }

  #itemError(address: kv.Address__Output | null): { error: kv.ItemError } | undefined {
    const error = this.itemErrors.get(address?.key.toString() ?? "");
    return error === undefined ? undefined : { error };
  }
}

function writtenItem(store: FakeStore, item: kv.BatchWriteItem__Output, id: string): kv.BatchWriteResult {
  if (item.put) return { put: store.put(item.put, id) };
  if (item.delete) return { delete: store.delete(item.delete.address, id) };
  if (item.update) return { update: store.update(item.update, id) };
  return { error: { code: status.INVALID_ARGUMENT } };
}

function idOf({ options }: Request): string {
  return options?.requestId.toString("hex") ?? "";
}

function receivedOf(method: string, request: Request | (Request & { items: unknown[] })): Received {
  const { options } = request;
  const listed = "items" in request ? request.items : "addresses" in request ? request.addresses : [];
  return {
    method,
    requestId: idOf(request),
    isRetry: options?.isRetry ?? false,
    sessionToken: options?.sessionToken.toString("hex") ?? "",
    clusterId: options?.clusterId ?? "",
    consistency: options?.consistency ?? null,
    timeoutMs: options?.timeoutMs ?? 0,
    size: Array.isArray(listed) ? listed.length : 0,
  };
}

const SESSION_BEHIND = refusal("UNAVAILABLE", "SESSION_BEHIND");
/** The SDK knows this refusal by its words, so they are those of a real node. */
const CROWDED = {
  ...refusal("RESOURCE_EXHAUSTED", "OVERLOADED"),
  details: new UnreadReplies(-1).refusal("", "")?.message,
};
const TOKEN_EXPIRED = refusal("UNAUTHENTICATED", "NOT_SIGNED_IN", { token: "expired" });
/** Of the one item of a batch. */
const ITEM_BEHIND = { code: status.UNAVAILABLE, reason: "ERROR_REASON_SESSION_BEHIND" };

/** An error as the server sends it. */
export function refusal(
  code: ErrorCode,
  reason: ErrorReason | undefined,
  figures: Record<string, string> = { required: "2", alive: "1" },
) {
  const metadata = new Metadata();
  const details = `refused: ${reason ?? code}`;
  if (reason !== undefined) {
    const info = { code: status[code], message: details, reason, metadata: figures };
    metadata.set(STATUS_DETAILS_KEY, encodeStatusDetails(info));
  }
  return { code: status[code], details, metadata };
}
