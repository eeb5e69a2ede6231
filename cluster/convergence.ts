/** Whether the nodes of a cluster hold the same data. */
import type { ClusterSession } from "./session.js";

type OperatedNodes = Pick<ClusterSession, "nodes" | "signal">;

/** As far as the nodes know, which is cheap to ask: digests that cannot be equal yet would only cost them time. */
export async function isNothingMissing({ nodes, signal }: OperatedNodes): Promise<boolean> {
  const reports = await Promise.all(nodes.map(({ admin }) => admin.lag({ signal })));
  return reports.every(({ peers }) => peers.every((peer) => peer.dotsMissing === 0));
}

/** Whether each partition is the same on all nodes that hold it. A digest reads all rows, so it has no deadline while it makes progress. */
export async function isAllEqual({ nodes, signal }: OperatedNodes): Promise<boolean> {
  const reports = await Promise.all(nodes.map(({ admin }) => admin.digest({ signal })));
  const digests = new Map<string, string>();
  for (const { partitions } of reports)
    for (const [partition, digest] of Object.entries(partitions)) {
      if ((digests.get(partition) ?? digest) !== digest) return false;
      digests.set(partition, digest);
    }
  return true;
}
