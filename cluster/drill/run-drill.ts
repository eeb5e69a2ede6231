/** Takes a part of a marked local cluster away, and brings it back whatever happens. */
import { ClusterError, messageOf } from "../cluster-error.js";
import type { LocalCluster } from "../local-cluster.js";
import { type Cause, Drill, type DrillOptions } from "./drill.js";
import { Guard } from "./guard.js";
import { type DrillKind, type Outage, planOutage } from "./outage.js";
import type { DrillReport } from "./report.js";
import { BroughtDown, takeAway, takeBack } from "./taking.js";

/**
 * Resolves with the report, also if writes are lost. Rejects with `ClusterError` if the cluster allows no drills or is not
 * whole, which leaves it untouched, and if what was taken away does not come back, which it does not where somebody brought the
 * cluster down; with `AtollError` if the cluster does not answer. Otherwise all is back when this settles, and what the drill wrote is removed.
 * @param target the region or node that goes away, by default the first
 */
export async function runDrill(
  cluster: LocalCluster,
  kind: DrillKind,
  target: string | undefined,
  options: DrillOptions,
): Promise<DrillReport> {
  checkAllowed(cluster);
  const outage = planOutage(cluster, kind, target);
  if (kind === "link-cut") cluster.checkLinks();
  await checkWhole(cluster);
  await using drill = await Drill.open(cluster, outage, options);
  const guard = await Guard.start(cluster, outage);
  try {
    return await drill.measure(causeOf(cluster, outage, options));
  } finally {
    try {
      await bringBack(cluster, outage);
    } finally {
      await guard.dismiss();
    }
  }
}

function causeOf(cluster: LocalCluster, outage: Outage, { progress }: DrillOptions): Cause {
  return {
    begin: async () => {
      progress(`${outage.target} is taken away`);
      const beganMs = performance.now();
      await takeAway(cluster, outage);
      return { beganMs, goneMs: performance.now() };
    },
    end: async () => {
      progress(`${outage.target} comes back`);
      await bringBack(cluster, outage);
    },
  };
}

function checkAllowed({ allowsDrills, dataDir }: LocalCluster): void {
  if (allowsDrills) return;
  throw new ClusterError(
    "INVALID",
    `the cluster in ${dataDir} is not marked for drills, so nothing was done.\n` +
      `If its clients may lose a region for a while, mark it: atoll cluster drills on --data ${dataDir}`,
  );
}

/** What is away already would spoil the figures, and might be somebody's own experiment. */
async function checkWhole(cluster: LocalCluster): Promise<void> {
  const { cut, links, nodes } = await cluster.status();
  const problems = [
    ...nodes.filter(({ state }) => state !== "ready").map(({ id, state }) => `${id} is ${state}`),
    ...cluster.describeCuts(cut).map((names) => `${names} is cut`),
    ...(links === "stopped" ? ["the links process is stopped"] : []),
  ];
  if (problems.length === 0) return;
  throw new ClusterError(
    "UNAVAILABLE",
    `a drill begins with a whole cluster, but ${problems.join(", ")}.\n` +
      `atoll cluster start, resume and heal bring everything back. For a node that is no member any more, run atoll cluster remove.`,
  );
}

async function bringBack(cluster: LocalCluster, outage: Outage): Promise<void> {
  try {
    await takeBack(cluster, outage);
  } catch (error) {
    if (error instanceof BroughtDown) throw error;
    const verb = outage.kind === "link-cut" ? "heal" : "start";
    throw new ClusterError(
      "FAILED",
      `${outage.target} did not come back: ${messageOf(error)}\n` +
        `Try again: atoll cluster ${verb} ${outage.target} --data ${cluster.dataDir}`,
      error,
    );
  }
}
