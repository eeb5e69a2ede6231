/**
 * Measures an outage that somebody else causes, of a cluster that runs anywhere. It takes nothing away, and writes only to
 * a bucket of its own.
 */
import { type AdminClient, AtollError, connectAdmin, type NodeStatus } from "../../src/client/index.js";
import { ClusterError } from "../cluster-error.js";
import { pollUntil } from "../polling.js";
import type { ClusterPlaces } from "../session.js";
import { type Cause, Drill, type DrillOptions } from "./drill.js";
import { type Outage, planOutage } from "./outage.js";
import type { DrillReport } from "./report.js";

/** A node that is there answers by then. */
const ANSWER_MS = 1_000;
/** One answer or two may be late. So long without any, the target is gone. */
const SILENT_MS = 2_500;
/** For stopping the target, and for starting it again: writes of the drill expire. */
const OPERATOR_MS = 30 * 60_000;

/**
 * Resolves with the report once the target was away and is back. Rejects with `ClusterError` if the endpoints are not those
 * of all members, with `AtollError` if one does not answer.
 * @param target a region, the name of a host with cores, or the id of a node
 * @param endpoints the client ports of all nodes
 */
export async function watchDrill(
  endpoints: readonly string[],
  target: string,
  options: DrillOptions,
): Promise<DrillReport> {
  const admins = endpoints.map((endpoint) => connectAdmin(endpoint, options.tls, options.signIn));
  try {
    const { signal } = options;
    const reports = await Promise.all(admins.map((admin) => admin.status({ signal })));
    const places = placesOf(endpoints, reports);
    const outage = planOutage(places, "external", target);
    const watched = admins.filter((_admin, at) => outage.stopped.includes(reports[at]?.nodeId ?? ""));
    await using drill = await Drill.open(places, outage, options);
    return await drill.measure(causeOf(watched, outage, options));
  } finally {
    await Promise.all(admins.map((admin) => admin.close()));
  }
}

function placesOf(endpoints: readonly string[], reports: readonly NodeStatus[]): ClusterPlaces {
  const nodes = reports.map(({ nodeId, region }, at) => ({
    id: nodeId,
    region,
    client: endpoints[at] ?? "",
  }));
  const unnamed = reports
    .flatMap(({ peers }) => peers.map(({ nodeId }) => nodeId))
    .find((id) => nodes.every((node) => node.id !== id));
  if (unnamed !== undefined)
    throw new ClusterError("INVALID", `name the endpoints of all nodes: that of ${unnamed} is missing`);
  return { regions: [...new Set(nodes.map(({ region }) => region))], nodes };
}

function causeOf(admins: readonly AdminClient[], { target }: Outage, options: DrillOptions): Cause {
  const { progress, signal } = options;
  return {
    begin: async () => {
      progress(`now stop ${target}`);
      let answeredMs = performance.now();
      /** When the nodes were first asked of whom none has answered since. */
      let silentSinceMs = answeredMs;
      const isGone = async (): Promise<boolean> => {
        const askedMs = performance.now();
        const states = await statesOf(admins, signal);
        const isSilent = states.every((state) => state === undefined);
        if (!isSilent) answeredMs = performance.now();
        else if (silentSinceMs < answeredMs) silentSinceMs = askedMs;
        return isSilent && performance.now() - silentSinceMs > SILENT_MS;
      };
      if (!(await pollUntil(isGone, OPERATOR_MS, signal))) throw tooLate(`${target} was not stopped`);
      return { beganMs: answeredMs, goneMs: silentSinceMs };
    },
    end: async () => {
      progress(`now start ${target} again`);
      const isBack = async (): Promise<boolean> =>
        (await statesOf(admins, signal)).every((state) => state === "ready");
      if (!(await pollUntil(isBack, OPERATOR_MS, signal))) throw tooLate(`${target} did not come back`);
    },
  };
}

function tooLate(what: string): ClusterError {
  return new ClusterError("UNAVAILABLE", `${what} within half an hour: the drill has ended`);
}

/** Undefined for a node that does not answer. */
function statesOf(
  admins: readonly AdminClient[],
  signal: AbortSignal,
): Promise<(NodeStatus["state"] | undefined)[]> {
  return Promise.all(
    admins.map(async (admin) => {
      try {
        return (await admin.status({ timeoutMs: ANSWER_MS, signal })).state;
      } catch (error) {
        if (error instanceof AtollError) return undefined;
        throw error;
      }
    }),
  );
}
