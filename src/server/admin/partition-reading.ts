/**
 * ReadPartition: streams the rows of one partition as they were at one moment, as fast as the client reads. The snapshot behind it
 * is closed when the client goes, when it does not read for a minute, and when the node shuts down.
 */
import type { Metadata } from "@grpc/grpc-js";
import { VersionVector } from "../../causality/index.js";
import { ByteWriter, CodecError, encodeWatch } from "../../codec/index.js";
import {
  type Failure,
  failure,
  type PartitionPage,
  type PartitionReadHandle,
  type PartitionReadPlan,
} from "../../replication/index.js";
import { type admin, adminService } from "../../wire/index.js";
import type { AuditLog } from "../access/audit-log.js";
import type { HostedNode } from "../host/node-host.js";
import type { Limits } from "../limits.js";
import { bucketProblem } from "../requests/address-decoding.js";
import { clusterProblem, partitionsProblem } from "../requests/call.js";
import { callerOf } from "../requests/caller.js";
import { badRequest, isFailure } from "../requests/failure.js";
import { clusterMark, decodePositions } from "../requests/position-token.js";
import { type ReplyStream, sent } from "../requests/sending.js";
import type { BackupTurns } from "./backup-turns.js";
import { writeRows } from "./partition-encoding.js";

/** Pages are collected until a message has so many bytes: each message costs as much as some dozens of rows. */
const MESSAGE_BYTES = 128 * 1024;
/**
 * After this time a message goes out with what it has, even without any row: a client gives up on a node that is silent, and a
 * partition may have millions of rows that are not asked for.
 */
const MESSAGE_MS = 2_000;
/** The disk keeps what is overwritten meanwhile: no longer than this for a client that does not read. */
const UNREAD_MS = 60_000;

interface PartitionStream extends ReplyStream<Buffer> {
  readonly metadata: Metadata;
  readonly request: admin.ReadPartitionRequest__Output;
  end(): unknown;
}

interface ReadingParts {
  readonly audit: Pick<AuditLog, "begun">;
  readonly node: Pick<HostedNode, "layout" | "present">;
  readonly limits: Pick<Limits, "keyBytes">;
  /** One for all reads of the server. */
  readonly turns: BackupTurns;
  readonly draining: AbortSignal;
}

/** Until the last row, or the client has gone. Ends the stream, unless it failed. */
export async function readPartition(
  stream: PartitionStream,
  { audit, draining, limits, node, turns }: ReadingParts,
): Promise<Failure | undefined> {
  turns.noteOwnCall();
  const plan = decodePlan(stream.request, node, limits);
  if (isFailure(plan)) return plan;
  const caller = callerOf(stream);
  const refusal = caller.refusal("admin", stream.request);
  if (refusal !== undefined) return refusal;
  audit.begun(caller.user, "backup", stream.request);
  const read = await new Promise<PartitionReadHandle | Failure>((done) =>
    node.present.readPartition(plan, done),
  );
  if (isFailure(read)) return read;
  const ending = new AbortController();
  const end = (): void => ending.abort();
  draining.addEventListener("abort", end, { once: true });
  if (draining.aborted) end();
  // At once: the read may wait for its turn, and others for its place.
  stream.once("cancelled", () => read.close());
  try {
    const send = async (reply: Buffer): Promise<Failure | undefined> => {
      const revoked = caller.refusal("admin", stream.request);
      if (revoked !== undefined) return revoked;
      const unread = setTimeout(end, UNREAD_MS);
      const isSent = await sent(stream, reply, ending.signal);
      clearTimeout(unread);
      return isSent || stream.cancelled ? undefined : draining.aborted ? DRAINING : NOT_READ;
    };
    return await sendAll(stream, read, headOf(read, plan.partition, node.layout.clusterId), turns, send);
  } finally {
    draining.removeEventListener("abort", end);
    read.close();
  }
}

async function sendAll(
  stream: PartitionStream,
  read: PartitionReadHandle,
  head: Buffer,
  turns: BackupTurns,
  send: (reply: Buffer) => Promise<Failure | undefined>,
): Promise<Failure | undefined> {
  const refusal = await send(head);
  if (refusal !== undefined) return refusal;
  // It holds one message after the other: each has gone out before the next one begins.
  const message = new ByteWriter(MESSAGE_BYTES);
  let sentAtMs = performance.now();
  for (let rowsTotal = 0; !stream.cancelled;) {
    const page = await turns.run(() => new Promise<PartitionPage | Failure>((done) => read.next(done)));
    if (stream.cancelled) return undefined;
    if (page.kind === "failed") return page;
    rowsTotal += page.rows.length;
    writeRows(message, page.rows, page.isLast ? rowsTotal : undefined);
    const isDue = message.length >= MESSAGE_BYTES || performance.now() - sentAtMs >= MESSAGE_MS;
    if (!isDue && !page.isLast) continue;
    const stuck = await send(message.view());
    if (stuck !== undefined) return stuck;
    if (page.isLast) break;
    message.truncate(0);
    sentAtMs = performance.now();
  }
  stream.end();
  return undefined;
}

function headOf(
  { holdsSince, isComplete, position, takenAtMs, unheardRegions }: PartitionReadHandle,
  partition: number,
  clusterId: string,
): Buffer {
  const positions = encodeWatch(new Map([[partition, { position, seen: new VersionVector() }]]));
  const head = {
    position: Buffer.concat([positions, clusterMark(clusterId)]),
    isComplete,
    takenAtMs,
    unheardRegions: [...unheardRegions],
    ...(holdsSince === undefined ? {} : { holdsSince }),
  };
  return adminService.ReadPartition.responseSerialize(head);
}

function decodePlan(
  { bucket, clusterId, partition, prefix, since }: admin.ReadPartitionRequest__Output,
  { layout }: Pick<HostedNode, "layout">,
  limits: Pick<Limits, "keyBytes">,
): PartitionReadPlan | Failure {
  const stray = partitionsProblem(layout) ?? clusterProblem(clusterId, layout);
  if (stray !== undefined) return stray;
  if (partition >= layout.partitionCount)
    return badRequest("partition", `${partition}; the cluster has ${layout.partitionCount}, from 0 on`);
  const problem = bucket === "" ? undefined : bucketProblem(bucket, "bucket");
  if (problem !== undefined) return problem;
  if (prefix.length > limits.keyBytes)
    return badRequest("prefix", `${prefix.length} bytes; a key has at most ${limits.keyBytes}`);
  const plan = { partition, bucket: bucket === "" ? undefined : bucket, prefix };
  if (since.length === 0) return { ...plan, since: undefined };
  try {
    const positions = decodePositions(since, layout, "position", "read all rows");
    if (isFailure(positions)) return positions;
    const at = positions.size === 1 ? positions.get(partition) : undefined;
    return at === undefined
      ? badRequest("since", "is the position of another partition")
      : { ...plan, since: at.position };
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return badRequest("since", "was not issued by this store; leave it out to read all rows");
  }
}

const DRAINING = failure("DRAINING", "this node is shutting down; read the partition from another one");
const NOT_READ = failure(
  "DEADLINE_PASSED",
  `the client has not read for ${UNREAD_MS / 1_000} seconds, and the disk keeps what is overwritten meanwhile; read the partition again`,
);
