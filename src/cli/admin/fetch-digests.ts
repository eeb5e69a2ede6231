/** Asks nodes for their digests, all at once, and shows how far they are together. */
import type { AdminClient, DigestProgress, NodeDigest } from "../../client/index.js";
import type { EndpointOptions } from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { failed } from "../failure.js";
import { ProgressBar } from "../progress-bar.js";
import type { IdentifiedDigest } from "./digests.js";

/**
 * The first failure ends the digests of the other nodes, because nothing can be compared then.
 * @param timeoutMs undefined waits for as long as the nodes report progress
 */
export async function fetchDigests(
  endpoints: readonly string[],
  options: EndpointOptions,
  timeoutMs: number | undefined,
): Promise<IdentifiedDigest[]> {
  const bar = ProgressBar.onStderr("rows");
  const ending = new AbortController();
  const nodes = endpoints.map((endpoint) => ({ endpoint, rows: 0, fraction: 0 }));
  const fetchOf = (node: (typeof nodes)[number]): Promise<IdentifiedDigest> =>
    withAdmin(node.endpoint, options, async (admin) => {
      const onProgress = ({ partitionsDone, partitionsTotal, rowsRead }: DigestProgress): void => {
        node.rows = rowsRead;
        node.fraction = partitionsDone / Math.max(1, partitionsTotal);
        const rows = nodes.reduce((sum, each) => sum + each.rows, 0);
        bar.update(rows, Math.min(...nodes.map(({ fraction }) => fraction)));
      };
      const limit = timeoutMs === undefined ? {} : { timeoutMs };
      const digest = await admin.digest({ ...limit, onProgress, signal: ending.signal });
      node.fraction = 1;
      return nodes.length === 1 ? digest : identified(digest, admin, node.endpoint, options.timeout);
    });
  try {
    return await Promise.all(nodes.map(fetchOf));
  } finally {
    ending.abort();
    bar.clear();
  }
}

/**
 * The cluster and the start of a node tell whether two with the same id are one. They are asked for on the connection of the digest, because
 * a balancer may give the next connection to another node.
 */
async function identified(
  digest: NodeDigest,
  admin: AdminClient,
  endpoint: string,
  timeoutMs: number,
): Promise<IdentifiedDigest> {
  const { clusterId, incarnation, nodeId } = await admin.status({ timeoutMs });
  if (nodeId !== digest.nodeId)
    throw failed(
      `${endpoint} has led to ${digest.nodeId}, and then to ${nodeId}, so nothing was compared`,
      "Name each node by its own address.",
    );
  return { ...digest, identity: `${clusterId} ${nodeId} ${incarnation}` };
}
