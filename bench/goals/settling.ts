/**
 * Waits until the nodes have finished the background work that a load caused, so that this work is counted for that
 * load and not for the next.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { LocalCluster } from "../../cluster/index.js";
import { type AdminClient, connectAdmin } from "../../src/client/index.js";
import type { NodeUsage } from "../node-usage.js";
import type { Bench } from "./goal.js";

const POLL_MS = 250;
const SETTLED_WITHIN_MS = 5 * 60_000;
/**
 * Request ids are kept for ten minutes and then removed with the log. After millions of puts, a node needs this long
 * for it.
 */
const QUIET_WITHIN_MS = 15 * 60_000;
/** The share of a core that an idle node stays below. It still exchanges messages with its peers. */
const QUIET_SHARE = 0.1;
const US_PER_MS = 1_000;

/** Waits until no node lacks a write that another one has. */
export async function settled(bench: Bench, cluster: LocalCluster): Promise<void> {
  const admins = cluster.nodes.map(({ client }) => connectAdmin(client));
  try {
    const endMs = performance.now() + SETTLED_WITHIN_MS;
    while ((await dotsLacking(admins)) > 0) {
      if (performance.now() > endMs) throw new Error("the nodes do not reach the same data");
      await delay(POLL_MS, undefined, { signal: bench.signal });
    }
  } finally {
    await Promise.allSettled(admins.map((admin) => admin[Symbol.asyncDispose]()));
  }
}

/**
 * The processor time that the nodes have used since their start, in microseconds. It first waits until they are idle,
 * because they may still send batches and compact tables.
 */
export async function cpuAtRestUs(bench: Bench, usage: NodeUsage, nodes: number): Promise<number> {
  const endMs = performance.now() + QUIET_WITHIN_MS;
  for (let beforeUs = usage.cpuUs(); ;) {
    const startMs = performance.now();
    await delay(POLL_MS, undefined, { signal: bench.signal });
    const nowUs = usage.cpuUs();
    const busyMs = (nowUs - beforeUs) / US_PER_MS;
    if (busyMs < QUIET_SHARE * nodes * (performance.now() - startMs)) return nowUs;
    if (performance.now() > endMs) throw new Error("the nodes do not become idle");
    beforeUs = nowUs;
  }
}

async function dotsLacking(admins: readonly AdminClient[]): Promise<number> {
  const lags = await Promise.all(admins.map((admin) => admin.lag()));
  return lags
    .flatMap(({ peers }) => peers)
    .reduce((sum, { dotsBehind, dotsMissing }) => sum + dotsBehind + dotsMissing, 0);
}
