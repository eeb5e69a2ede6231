/** Scan: streams the rows of a bucket in key order, page by page, as fast as the client reads. */
import type { ServerWritableStream } from "@grpc/grpc-js";
import {
  afterKey,
  decodeRowKey,
  encodeRowKey,
  type RowKey,
  type RowKeyRange,
  rowKeysOfBucket,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import type { NodeApi } from "../../node/index.js";
import { type Failure, failure, type ReadPage, Scan, type ScanPage } from "../../replication/index.js";
import type { kv } from "../../wire/index.js";
import type { Limits } from "../limits.js";
import { bucketProblem, TYPES } from "./address-decoding.js";
import { type Call, patienceMsOf, run } from "./call.js";
import { badRequest, isFailure } from "./failure.js";
import { mayReadPage } from "./page-allowance.js";
import { choosePartitions } from "./partition-choice.js";
import { encodeScanRow } from "./reply-encoding.js";
import type { ReplyHeaders } from "./reply-header.js";
import type { ScanTurns } from "./scan-turns.js";
import { sent } from "./sending.js";
import { beginSpan } from "./stream-span.js";
import type { CallsInFlight, ItemCounter } from "./unary-call.js";
import type { WaitingScans } from "./waiting-scans.js";

const PAGE_SIZE_DEFAULT = 100;
const PAGE_SIZE_MAX = 1_000;

interface ScanParts {
  readonly calls: CallsInFlight;
  readonly countItems: ItemCounter;
  /** The turns of all scans that read several partitions. */
  readonly turns: ScanTurns;
  /** Scans of one partition take far less time, and have turns of their own. A subscription stands still if its consumer has to wait for one. */
  readonly onePartitionTurns: ScanTurns;
  /** The scans that wait for their clients, and those that wait for a turn. */
  readonly unread: WaitingScans;
  readonly queued: WaitingScans;
}

type ScanStream = ServerWritableStream<kv.ScanRequest__Output, kv.ScanResponse>;

/** Until the last row that was asked for, or the client has gone. Ends the stream, unless it failed. */
export async function scan(
  node: Pick<NodeApi, "execute" | "layout">,
  headers: ReplyHeaders,
  limits: Limits,
  stream: ScanStream,
  call: Call,
  parts: ScanParts,
): Promise<Failure | undefined> {
  const { request } = stream;
  const range = decodeRange(request, limits);
  if (isFailure(range)) return range;
  const partitions = choosePartitions(request, node.layout.partitionCount);
  if (isFailure(partitions)) return partitions;
  const read: ReadPage = (partition, left, limit, done) => {
    // A page may take many reads, where most rows are deleted.
    if (stream.cancelled) return done(GONE);
    // Of a row that is only named, a node of an earlier version would send the value.
    const isKeysOnly = request.isKeysOnly || limit === 0;
    run(node, { kind: "range", partition, range: left, limit, isKeysOnly }, call, done);
  };
  const merged = new Scan(partitions, range, read, spansRegions(call, node.layout));
  const turns = partitions.length === 1 ? parts.onePartitionTurns : parts.turns;
  try {
    return await sendPages(merged, headers, stream, call, { ...parts, turns });
  } finally {
    parts.unread.remove(merged);
  }
}

const LEVELS_OVER_REGIONS: ReadonlySet<string> = new Set(["QUORUM", "EACH_QUORUM", "ALL"]);

function spansRegions({ options: { consistency } }: Call, { members }: NodeApi["layout"]): boolean {
  if (consistency === undefined || !("level" in consistency)) return false;
  return (
    LEVELS_OVER_REGIONS.has(consistency.level) && members.some(({ region }) => region !== members[0]?.region)
  );
}

async function sendPages(
  merged: Scan,
  headers: ReplyHeaders,
  stream: ScanStream,
  call: Call,
  { calls, countItems, queued, turns, unread }: ScanParts,
): Promise<Failure | undefined> {
  const { request } = stream;
  const pageSize = request.pageSize === 0 ? PAGE_SIZE_DEFAULT : request.pageSize;
  let left = request.limit === 0 ? Number.POSITIVE_INFINITY : request.limit;
  let token = request.pageToken;
  while (!stream.cancelled) {
    const refusal = call.caller.refusal("read", request);
    if (refusal !== undefined) return refusal;
    if (!(await mayReadPage(call.caller.meter, stream, calls.draining)))
      return stream.cancelled ? undefined : ENDING;
    const wanted = Math.min(pageSize, left);
    const endSpan = beginSpan(stream.metadata, "scan", request.bucket);
    unread.remove(merged);
    queued.add(merged);
    const page = await turns.run(async () => {
      queued.remove(merged);
      return stream.cancelled ? GONE : nextPage(merged, wanted, call);
    });
    endSpan("kind" in page ? page : undefined);
    if ("kind" in page) return page;
    unread.add(merged);
    const rows = page.rows.map(encodeScanRow);
    // Amid the expired elements of one set or map, the last token is sent again, so that the client goes on waiting.
    token = keyBytesOf(page.rows.at(-1)?.rowKey ?? page.upTo) ?? token;
    // An empty token would end the scan.
    if (!page.isEnd && token.length === 0) continue;
    const nextPageToken = page.isEnd ? NO_TOKEN : token;
    const header = headers.of(call.session);
    const isSent = await sent(stream, { header, rows, nextPageToken }, calls.draining);
    if (stream.cancelled) return undefined;
    countItems("scan_rows", rows.length);
    if (!isSent) return ENDING;
    left -= rows.length;
    if (page.isEnd || left === 0) break;
  }
  stream.end();
  return undefined;
}

function nextPage(merged: Scan, limit: number, { options }: Call): Promise<ScanPage | Failure> {
  const lateFromMs = performance.now() + patienceMsOf(options.timeoutMs);
  return new Promise((done) => merged.next(limit, done, () => performance.now() >= lateFromMs));
}

function keyBytesOf(rowKey: RowKey | undefined): Buffer | undefined {
  return rowKey === undefined ? undefined : decodeRowKey(rowKey).key;
}

const NO_TOKEN = Buffer.alloc(0);
const GONE = failure("DEADLINE_PASSED", "the client has gone, and nobody waits for the scan");

const ENDING = failure("DRAINING", "this node is shutting down; go on at another one");

function decodeRange(request: kv.ScanRequest__Output, limits: Limits): RowKeyRange | Failure {
  const { bucket, end, isKeysOnly, isReverse, pageSize, pageToken, prefix, start } = request;
  const type = TYPES.get(request.type);
  if (type === undefined) return badRequest("type", `unknown data type ${String(request.type)}`);
  if ((type === DataType.set || type === DataType.map) && !isKeysOnly)
    return badRequest(
      "is_keys_only",
      "must be true for sets and maps: read the elements of each key with Get",
    );
  const problem = bucketProblem(bucket, "bucket");
  if (problem !== undefined) return problem;
  if (pageSize > PAGE_SIZE_MAX) return badRequest("page_size", `${pageSize}; the limit is ${PAGE_SIZE_MAX}`);
  for (const [field, bytes] of Object.entries({ prefix, start, end, page_token: pageToken }))
    if (bytes.length > limits.keyBytes)
      return badRequest(field, `${bytes.length} bytes; a key has at most ${limits.keyBytes}`);
  const keys = { prefix, start, end: end.length === 0 ? undefined : end };
  const range = rowKeysOfBucket(type, bucket, keys, isReverse);
  if (pageToken.length === 0) return range;
  const after = encodeRowKey(type, bucket, pageToken);
  const isInside = range.from <= after && after < range.to;
  return isInside ? afterKey(range, after) : badRequest("page_token", "is not one of a scan of these keys");
}
