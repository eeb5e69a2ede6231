/**
 * The methods of AdminService that make a digest. It reads all rows of the node, so it ends early if the deadline of the call has passed or the node
 * shuts down. ReadDigest also ends when its client leaves.
 */
import type { ServerWritableStream } from "@grpc/grpc-js";
import type { DigestProgress } from "../../node/index.js";
import { type Failure, failure } from "../../replication/index.js";
import type { admin } from "../../wire/index.js";
import type { HostedNode } from "../host/node-host.js";
import { isFailure, reportFailure } from "../requests/failure.js";
import type { UnaryWork } from "../requests/unary-call.js";

/** The time between two messages of progress. The SDK gives up after five seconds without one. */
const PROGRESS_MS = 250;
const NOT_BEGUN: DigestProgress = { partitionsDone: 0, partitionsTotal: 0, rowsRead: 0 };
const DRAINING = failure("DRAINING", "this node is shutting down, so its digest has ended unfinished");
const TOO_LATE = failure("DEADLINE_PASSED", "the deadline has passed before all rows were read");

interface DigestCallParts {
  readonly node: Pick<HostedNode, "present">;
  readonly nodeId: string;
  readonly draining: AbortSignal;
  readonly nowMs: () => number;
}

type DigestStream = Pick<
  ServerWritableStream<admin.ReadDigestRequest__Output, admin.ReadDigestResponse>,
  "end" | "once" | "request" | "writableNeedDrain" | "write"
>;

/** GetDigest, which answers once. */
export function getDigest(
  parts: DigestCallParts,
): UnaryWork<admin.GetDigestRequest__Output, admin.GetDigestResponse> {
  return (request, remainingMs, answer) => {
    const deadlineMs = parts.nowMs() + remainingMs;
    const giveUp = beginDigest(parts, request, answer, () => {
      if (parts.nowMs() <= deadlineMs) return;
      giveUp();
      answer(TOO_LATE);
    });
  };
}

/** ReadDigest, which sends its progress first. gRPC cancels the stream at its deadline. */
export async function readDigest(parts: DigestCallParts, stream: DigestStream): Promise<Failure | undefined> {
  const { promise, resolve } = Promise.withResolvers<admin.GetDigestResponse | Failure | undefined>();
  let toldAtMs = parts.nowMs();
  const giveUp = beginDigest(parts, stream.request, resolve, (progress = NOT_BEGUN) => {
    if (parts.nowMs() - toldAtMs < PROGRESS_MS || stream.writableNeedDrain) return;
    toldAtMs = parts.nowMs();
    stream.write(progress);
  });
  stream.once("cancelled", () => {
    giveUp();
    resolve(undefined);
  });
  const digest = await promise;
  if (digest === undefined || isFailure(digest)) return digest;
  stream.write({ digest });
  stream.end();
  return undefined;
}

/** Returns the function that gives the digest up. */
function beginDigest(
  { draining, node, nodeId }: DigestCallParts,
  { isSummaryOnly }: admin.GetDigestRequest__Output,
  answer: (result: admin.GetDigestResponse | Failure) => void,
  onProgress: (progress: DigestProgress | undefined) => void,
): () => void {
  const giveUp = node.present.digest(
    (error, report) => {
      if (report === undefined) return answer(reportFailure(error ?? "the digest is missing"));
      const partitions = isSummaryOnly ? {} : Object.fromEntries(report.partitions);
      answer({ nodeId, partitions, all: report.all, rows: report.rows });
    },
    (progress) => {
      if (!draining.aborted) return onProgress(progress);
      giveUp();
      answer(DRAINING);
    },
  );
  return giveUp;
}
