/**
 * Reads from the nodes of a local cluster how many bytes they sent to their peers, and whether they hold the same data.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../../cluster/index.js";
import { connectAdmin } from "../../src/client/index.js";

const METRICS_TIMEOUT_MS = 5_000;
const POLL_MS = 100;

/** The bytes that each node has sent to its peers since it started. Undefined for a node that does not answer. */
export function peerBytes(admins: readonly string[]): Promise<(number | undefined)[]> {
  return countsOf(admins, "atoll_peer_bytes_sent_total");
}

/**
 * Reads a counter of each node and adds up its labels. Undefined for a node that does not answer or does not have the
 * counter.
 * @param isCounted decides from the text of the labels whether they count
 */
export async function countsOf(
  admins: readonly string[],
  metric: string,
  isCounted: (labels: string) => boolean = () => true,
): Promise<(number | undefined)[]> {
  const samples = new RegExp(`^${metric}({.*})? (\\S+)$`, "gm");
  return await Promise.all(
    admins.map(async (admin) => {
      try {
        const signal = AbortSignal.timeout(METRICS_TIMEOUT_MS);
        const text = await (await fetch(`http://${admin}/metrics`, { signal })).text();
        if (!text.includes(`# TYPE ${metric} counter`)) return undefined;
        const counted = [...text.matchAll(samples)].filter(([, labels = ""]) => isCounted(labels));
        return counted.reduce((sum, [, , count]) => sum + Number(count), 0);
      } catch {
        return undefined;
      }
    }),
  );
}

/**
 * Describes the faults that are still active on a cluster: cuts, and nodes that are away. Empty if this cannot be found
 * out.
 */
export async function standingFaults(cluster: LocalCluster): Promise<string[]> {
  try {
    const { cut, nodes } = await cluster.status();
    const away = nodes.filter(({ state }) => state === "stopped" || state === "paused");
    return [
      ...cluster.describeCuts(cut).map((names) => `${names} is cut`),
      ...away.map(({ id, state }) => `${id} is ${state}`),
    ];
  } catch {
    return [];
  }
}

/**
 * Whether the nodes of all regions reach the same data in time. The clusters must have as many nodes in a region as
 * copies.
 * @param timeoutMs no further comparison begins after this time
 * @param signal ends the wait; the result is then false, because nobody knows
 */
export async function converges(
  cluster: LocalCluster,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const byMs = performance.now() + timeoutMs;
  const admins = cluster.nodes.map(({ client }) => connectAdmin(client));
  try {
    while (performance.now() < byMs && !signal.aborted) {
      const looks = await Promise.allSettled(
        admins.map((admin) => admin.digest({ summaryOnly: true, signal })),
      );
      const digests = looks.map((look) => (look.status === "fulfilled" ? look.value.all : undefined));
      if (digests.every((digest) => digest !== undefined && digest === digests[0])) return true;
      await delay(POLL_MS);
    }
    return false;
  } finally {
    await Promise.allSettled(admins.map((admin) => admin[Symbol.asyncDispose]()));
  }
}
