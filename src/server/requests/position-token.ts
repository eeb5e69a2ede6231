/** Positions in the logs of partitions as clients carry them: behind them is the mark of their cluster. */
import {
  CLUSTER_MARK_BYTES,
  clusterFingerprint,
  decodeWatch,
  type WatchPosition,
} from "../../codec/index.js";
import type { Failure } from "../../replication/index.js";
import type { Layout } from "../../topology/index.js";
import { tokenProblem } from "./failure.js";

export function clusterMark(clusterId: string): Buffer {
  const mark = Buffer.alloc(CLUSTER_MARK_BYTES);
  mark.writeUInt32BE(clusterFingerprint(clusterId));
  return mark;
}

/**
 * Throws `CodecError`.
 *
 * @param name what the token is called in a message
 * @param remedy what to do with one of another cluster
 */
export function decodePositions(
  token: Buffer,
  layout: Layout,
  name: string,
  remedy: string,
): ReadonlyMap<number, WatchPosition> | Failure {
  const markAt = Math.max(0, token.length - CLUSTER_MARK_BYTES);
  const positions = decodeWatch(token.subarray(0, markAt));
  return tokenProblem(token.readUInt32BE(markAt), layout, name, remedy) ?? positions;
}
