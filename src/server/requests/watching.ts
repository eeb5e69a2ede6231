/** Watch: streams changes as they become visible in this region, as fast as the client reads. */
import type { ServerWritableStream } from "@grpc/grpc-js";
import { CodecError, decodeRowKey, encodeRowKey, rowKeysBelow, rowKeysOfBucket } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import type { NodeApi } from "../../node/index.js";
import type { Failure, WatchChange, WatchHandle, WatchListener, WatchPlan } from "../../replication/index.js";
import { type Layout, partitionOf } from "../../topology/index.js";
import type { kv } from "../../wire/index.js";
import type { Present } from "../host/node-host.js";
import type { Limits } from "../limits.js";
import { bucketProblem, TYPES } from "./address-decoding.js";
import type { Call } from "./call.js";
import { badRequest, isFailure } from "./failure.js";
import { choosePartitions } from "./partition-choice.js";
import { clusterMark, decodePositions } from "./position-token.js";
import { encodeElement, encodeReading } from "./reply-encoding.js";
import type { ReplyHeaders } from "./reply-header.js";
import { beginSpan, type EndSpan } from "./stream-span.js";

/**
 * A resume token of a bucket is some kilobytes: with every change it would outweigh them. That of a share is small, and whoever
 * follows one shares work with others, who repeat what came after the last token.
 */
const PERIOD_MS = 1_000;
/** A token may take so many bytes, or so many for each partition if that is more. Nine replicas need about 50 for each. */
const TOKEN_BYTES = { most: 1024 * 1024, ofPartition: 128 };

type WatchStream = ServerWritableStream<kv.WatchRequest__Output, kv.WatchResponse>;

/** Until the client has gone, or the watch fails. */
export function watch(
  node: Pick<NodeApi, "layout"> & Present<"watch">,
  headers: ReplyHeaders,
  limits: Limits,
  stream: WatchStream,
  { caller, session }: Pick<Call, "caller" | "session">,
): Promise<Failure | undefined> {
  const plan = decodePlan(stream.request, node.layout, limits);
  if (isFailure(plan)) return Promise.resolve(plan);
  const { bucket, key, prefix } = stream.request;
  const scope = { bucket, prefix: key.length > 0 ? key : prefix };
  const mayNot = (): Failure | undefined => caller.refusal("read", scope);
  const refusal = mayNot();
  if (refusal !== undefined) return Promise.resolve(refusal);
  const endOpening = beginSpan(stream.metadata, "watch", bucket);
  return new Promise((done) => {
    const writer = new WatchWriter(
      stream,
      headers,
      {
        clusterId: node.layout.clusterId,
        endOpening,
        mayNot,
        session,
        tokenPeriodMs: stream.request.share === null ? PERIOD_MS : 0,
      },
      done,
    );
    const handle = node.present.watch(plan, writer);
    if (isFailure(handle)) writer.failed(handle);
    else writer.start(handle);
  });
}

interface WatchTerms {
  readonly clusterId: string;
  readonly endOpening: EndSpan;
  /** Why the client may not see the keys, or may not any more. */
  readonly mayNot: () => Failure | undefined;
  readonly session: Call["session"];
  /** The shortest time between two tokens. */
  readonly tokenPeriodMs: number;
}

/** Writes what a watch shows, one page at a time, and its token every now and then. */
class WatchWriter implements WatchListener {
  readonly #stream: WatchStream;
  readonly #headers: ReplyHeaders;
  /** Of the cluster: behind each token. */
  readonly #mark: Buffer;
  readonly #endOpening: EndSpan;
  readonly #session: Call["session"];
  readonly #mayNot: WatchTerms["mayNot"];
  readonly #done: (failure: Failure | undefined) => void;
  readonly #tokenPeriodMs: number;
  #handle: WatchHandle | undefined;
  #timer: NodeJS.Timeout | undefined;
  #sentMoves = 0;
  #sentAtMs = 0;
  #sentLayout: kv.ReplyHeader["layoutVersion"];

  constructor(
    stream: WatchStream,
    headers: ReplyHeaders,
    { clusterId, endOpening, mayNot, session, tokenPeriodMs }: WatchTerms,
    done: (failure: Failure | undefined) => void,
  ) {
    this.#mark = clusterMark(clusterId);
    this.#stream = stream;
    this.#headers = headers;
    this.#endOpening = endOpening;
    this.#session = session;
    this.#mayNot = mayNot;
    this.#done = done;
    this.#tokenPeriodMs = tokenPeriodMs;
  }

  start(handle: WatchHandle): void {
    this.#handle = handle;
    this.#stream.on("cancelled", () => this.failed(undefined));
  }

  began(): void {
    if (this.#handle !== undefined) this.#session?.covers(this.#handle.seen());
    this.#write(this.#headers.of(this.#session), [], true);
    this.#endOpening(undefined);
    this.#handle?.pull();
    this.#timer = setInterval(() => {
      // Without this, a watch that shows nothing would outlive the client's right, or its token.
      const refusal = this.#mayNot();
      if (refusal !== undefined) return this.failed(refusal);
      const isIdle = this.#stream.writableLength === 0;
      const header = this.#headers.current();
      // The client has to hear of new members before this node leaves.
      const isOtherLayout = header.layoutVersion !== this.#sentLayout;
      if (isIdle && (this.#isTokenDue || isOtherLayout)) this.#write(header, [], true);
    }, PERIOD_MS);
  }

  /** The next page is read once this one has left: a client that reads slowly has nothing queued up for it. */
  changed(changes: readonly WatchChange[]): void {
    const refusal = this.#mayNot();
    if (refusal !== undefined) return this.failed(refusal);
    this.#write(this.#headers.current(), changes, this.#isTokenDue, () => this.#handle?.pull());
  }

  /** Clients raise the last token over later changes. It must not cover a write whose key these changes show without it. */
  steppedBack(): void {
    this.#write(this.#headers.current(), [], true);
  }

  failed(failure: Failure | undefined): void {
    clearInterval(this.#timer);
    this.#endOpening(failure);
    this.#handle?.close();
    this.#done(failure);
  }

  get #isTokenDue(): boolean {
    const isNew = this.#handle?.tokenVersion !== this.#sentMoves;
    return isNew && performance.now() - this.#sentAtMs >= this.#tokenPeriodMs;
  }

  #write(
    header: kv.ReplyHeader,
    changes: readonly WatchChange[],
    hasToken: boolean,
    left: () => void = () => undefined,
  ): void {
    if (this.#handle === undefined || this.#stream.cancelled) return;
    if (hasToken) [this.#sentMoves, this.#sentAtMs] = [this.#handle.tokenVersion, performance.now()];
    this.#sentLayout = header.layoutVersion;
    const resumeToken = hasToken ? Buffer.concat([this.#handle.token(), this.#mark]) : NO_TOKEN;
    this.#stream.write(
      { header, changes: changes.map(encodeChange), resumeToken, tellsStepsBack: true },
      left,
    );
  }
}

const NO_TOKEN = Buffer.alloc(0);

function decodePlan(request: kv.WatchRequest__Output, layout: Layout, limits: Limits): WatchPlan | Failure {
  const { bucket, key, prefix } = request;
  const type = TYPES.get(request.type);
  if (type === undefined) return badRequest("type", `unknown data type ${String(request.type)}`);
  const problem = bucketProblem(bucket, "bucket");
  if (problem !== undefined) return problem;
  for (const [field, bytes] of Object.entries({ prefix, key }))
    if (bytes.length > limits.keyBytes)
      return badRequest(field, `${bytes.length} bytes; a key has at most ${limits.keyBytes}`);
  if (key.length > 0 && prefix.length > 0)
    return badRequest("key", "is given instead of a prefix, not beside one");
  const range =
    key.length > 0
      ? rowKeysBelow(encodeRowKey(type, bucket, key))
      : rowKeysOfBucket(type, bucket, { prefix, start: NO_TOKEN, end: undefined }, false);
  const partitions = partitionsOf(request, layout.partitionCount);
  if (isFailure(partitions)) return partitions;
  const from = decodeFrom(request.resumeToken, partitions, layout);
  return from !== undefined && isFailure(from)
    ? from
    : { range, partitions, from, needsPeers: request.needsPeers };
}

function partitionsOf(
  { bucket, key, prefix, share }: kv.WatchRequest__Output,
  partitionCount: number,
): readonly number[] | Failure {
  if (key.length === 0) return choosePartitions({ bucket, prefix, share }, partitionCount);
  if (share !== null) return badRequest("share", "is given instead of a key, not beside one");
  return [partitionOf(bucket, key, partitionCount)];
}

function decodeFrom(
  token: Buffer,
  partitions: readonly number[],
  layout: Layout,
): WatchPlan["from"] | Failure {
  if (token.length === 0) return undefined;
  const bytesMax = Math.max(TOKEN_BYTES.most, TOKEN_BYTES.ofPartition * partitions.length);
  if (token.length > bytesMax)
    return badRequest("resume_token", `${token.length} bytes; a token has at most ${bytesMax}`);
  try {
    const from = decodePositions(token, layout, "resume token", "begin the watch anew");
    if (isFailure(from)) return from;
    if (from.size === partitions.length && partitions.every((partition) => from.has(partition))) return from;
    return badRequest("resume_token", "is of a watch of other keys");
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return badRequest("resume_token", "was not issued by this store; start a new watch without it");
  }
}

function encodeChange({ dots, hlc, isDeleted, partition, reading, ...row }: WatchChange): kv.Change {
  const { key, type } = decodeRowKey(row.rowKey);
  const shown =
    type === DataType.set || type === DataType.map
      ? { element: encodeElement({ ...row, reading }) }
      : encodeReading(reading);
  return {
    key,
    isDeleted,
    ...shown,
    context: row.context,
    hlc: hlc.toString(),
    partition,
    dots: dots.map(({ actor, counter }) => ({ actor, counter })),
  };
}
