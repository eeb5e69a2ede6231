/** KvService as a gRPC service over a node: unary calls, streams and pipelines. */

import type { ServerWritableStream } from "@grpc/grpc-js";
import type { NodeApi } from "../node/index.js";
import type { Failure } from "../replication/index.js";
import type { kv } from "../wire/index.js";
import type { Present } from "./host/node-host.js";
import type { Limits } from "./limits.js";
import { pipelineCall } from "./pipeline/call.js";
import { type Call, decodeCall, partitionsProblem } from "./requests/call.js";
import type { SessionNode } from "./requests/call-session.js";
import { callerOf } from "./requests/caller.js";
import { isFailure } from "./requests/failure.js";
import { kvMethods } from "./requests/kv-methods.js";
import { type Identity, ReplyHeaders } from "./requests/reply-header.js";
import { ScanTurns } from "./requests/scan-turns.js";
import { scan } from "./requests/scanning.js";
import { streamCall } from "./requests/stream-call.js";
import {
  type CallsInFlight,
  type ItemCounter,
  type RequestObserver,
  type UnaryWork,
  unaryCall,
} from "./requests/unary-call.js";
import { WaitingScans } from "./requests/waiting-scans.js";
import { watch } from "./requests/watching.js";

/** What the service needs of a node. */
type KvNode = Pick<NodeApi, "execute"> & Present<"isCatchingUp" | "watch"> & SessionNode;

export interface KvServiceParts {
  readonly node: KvNode;
  readonly identity: Identity;
  readonly limits: Limits;
  readonly calls: CallsInFlight;
  readonly observe: RequestObserver;
  readonly countItems: ItemCounter;
}

/** The handlers to register with a gRPC server. */
export function kvServiceHandlers(parts: KvServiceParts): kv.KvServiceHandlers {
  const { calls, limits, node, observe } = parts;
  const headers = new ReplyHeaders(parts.identity, node);
  const scanParts = {
    ...parts,
    turns: new ScanTurns(),
    onePartitionTurns: new ScanTurns(),
    unread: new WaitingScans("earliest"),
    queued: new WaitingScans("latest"),
  };
  const methods = kvMethods({ ...parts, headers });
  const unary = <Request, Reply extends object>(method: string, work: UnaryWork<Request, Reply>) =>
    unaryCall(method, calls, observe, work);
  const callOf = (
    stream: ServerWritableStream<{ options: kv.RequestOptions__Output | null }, unknown>,
    remainingMs: number,
  ): Call | Failure =>
    partitionsProblem(node.layout) ??
    decodeCall(stream.request.options, remainingMs, node, limits, callerOf(stream));
  return {
    Get: unary("Get", methods.Get),
    Put: unary("Put", methods.Put),
    Delete: unary("Delete", methods.Delete),
    Update: unary("Update", methods.Update),
    BatchGet: unary("BatchGet", methods.BatchGet),
    BatchWrite: unary("BatchWrite", methods.BatchWrite),
    GetLayout: unary("GetLayout", methods.GetLayout),
    Scan: streamCall<kv.ScanRequest__Output, kv.ScanResponse>(
      "Scan",
      calls,
      observe,
      async (stream, remainingMs) => {
        const call = callOf(stream, remainingMs);
        return isFailure(call) ? call : scan(node, headers, limits, stream, call, scanParts);
      },
    ),
    Watch: streamCall<kv.WatchRequest__Output, kv.WatchResponse>(
      "Watch",
      calls,
      observe,
      async (stream, remainingMs) => {
        const call = callOf(stream, remainingMs);
        return isFailure(call) ? call : watch(node, headers, limits, stream, call);
      },
    ),
    Pipeline: pipelineCall({ node, headers, limits, calls, observe, methods }),
  };
}
