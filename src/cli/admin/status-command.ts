/** `atoll admin status`: whether the cluster is safe, and how the node is that was asked. */
import type { Command } from "commander";
import type { AdminClient, ClusterStatus, NodeStatus } from "../../client/index.js";
import { AtollError } from "../../client/index.js";
import { type EndpointOptions, endpointsOf } from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { CommandFailure, EXIT, printDocument } from "../failure.js";
import { clusterText } from "./cluster-text.js";
import { statusText } from "./text.js";

interface StatusOptions extends EndpointOptions {
  readonly check?: boolean;
}

const HELP = `
One node answers for the whole cluster. The first line is SAFE, or AT RISK with the reasons, the worst first. With --check the
command exits with 1 when something is at risk.

With several endpoints, each node is asked about itself alone. One that does not answer is named, and the command then exits as if it
had been asked alone. With --check, the first one that answers tells of the whole cluster, too.
With --json: the node's document with {cluster: {isSafe, risks, regions, members}}; with several endpoints {nodes: [{endpoint, ...}]},
with {endpoint, error} for a node that did not answer, and with --check {nodes, cluster}.`;

const CANNOT_TELL =
  "this node cannot say whether the cluster is safe, because it is starting, has a store that failed, or is of the first release: ask another node, or name several with --endpoint";

/**
 * Adds the verb to its command.
 *
 * @param askEach asks several nodes, and prints what each says of itself, with --json beside `more`
 */
export function defineStatus(
  command: Command,
  askEach: (
    options: EndpointOptions,
    ask: (admin: AdminClient) => Promise<NodeStatus>,
    more: object,
  ) => Promise<void>,
): void {
  command
    .option("--check", "exit with 1 if the cluster is at risk")
    .addHelpText("after", HELP)
    .action(async (options: StatusOptions) => {
      const endpoints = endpointsOf(options);
      const [endpoint, ...more] = endpoints;
      const limits = { timeoutMs: options.timeout };
      if (endpoint === undefined || more.length > 0) {
        const cluster = options.check === true ? await checkedAcross(endpoints, options) : undefined;
        if (cluster !== undefined && options.json !== true)
          process.stdout.write(`${clusterText(cluster)}\n\n`);
        await askEach(options, (admin) => admin.status(limits), cluster === undefined ? {} : { cluster });
        if (cluster?.isSafe === false) process.exitCode = EXIT.failed;
        // Nobody could tell. If nobody answered, the exit code says that already.
        else if (options.check === true && cluster === undefined) process.exitCode ??= EXIT.failed;
        return;
      }
      const { cluster, node } = await withAdmin(endpoint, options, async (admin) => ({
        cluster: await admin.cluster(limits).catch(unlessUnknown),
        node: await admin.status(limits),
      }));
      if (options.json === true) printDocument({ ...node, ...(cluster === undefined ? {} : { cluster }) });
      else {
        const parts = [...(cluster === undefined ? [] : [clusterText(cluster, node)]), statusText(node)];
        process.stdout.write(`${parts.join("\n\n")}\n`);
      }
      if (options.check === true && cluster === undefined) process.stderr.write(`${CANNOT_TELL}\n`);
      if (options.check === true && cluster?.isSafe !== true) process.exitCode = EXIT.failed;
    });
}

/** The state of the cluster, with a split among these nodes as its worst risk. */
async function checkedAcross(
  endpoints: readonly string[],
  options: EndpointOptions,
): Promise<ClusterStatus | undefined> {
  const statusAt = (endpoint: string): Promise<NodeStatus[]> =>
    withAdmin(endpoint, options, async (admin) => [await admin.status({ timeoutMs: options.timeout })]).catch(
      () => [],
    );
  const [cluster, ...nodes] = await Promise.all([
    firstToTell(endpoints, options),
    ...endpoints.map(statusAt),
  ]);
  const message = splitAmong(nodes.flat());
  if (cluster === undefined || message === undefined) return cluster;
  return {
    ...cluster,
    isSafe: false,
    risks: [{ kind: "no-link", region: "", nodeId: "", message }, ...cluster.risks],
  };
}

/**
 * Names two nodes of one cluster id that are missing in each other's layouts. Each side takes itself for the whole cluster, so only
 * somebody who asks both can tell. A node that is starting knows no peers yet.
 */
export function splitAmong(
  nodes: readonly Pick<NodeStatus, "clusterId" | "layoutVersion" | "nodeId" | "peers" | "state">[],
): string | undefined {
  const started = nodes.filter(({ layoutVersion, state }) => layoutVersion > 0 && state !== "recovering");
  const lacks = (one: (typeof nodes)[number], other: typeof one): boolean =>
    one.nodeId !== other.nodeId && one.peers.every(({ nodeId }) => nodeId !== other.nodeId);
  for (const one of started) {
    const other = started.find(
      (each) => each.clusterId === one.clusterId && lacks(one, each) && lacks(each, one),
    );
    if (other !== undefined)
      return `${[one.nodeId, other.nodeId].sort().join(" and ")} have the same cluster id, and neither has the other as a member: they are two clusters that share no writes. Keep one of them, as docs/operating.md says under "Two sides have given each other up"`;
  }
  return undefined;
}

/** The state of the cluster, from the first of the nodes that answers and knows it. */
async function firstToTell(
  endpoints: readonly string[],
  options: EndpointOptions,
): Promise<ClusterStatus | undefined> {
  const limits = { timeoutMs: options.timeout };
  for (const endpoint of endpoints)
    try {
      const told = await withAdmin(endpoint, options, (admin) => admin.cluster(limits).catch(unlessUnknown));
      if (told !== undefined) return told;
    } catch (error) {
      // Each node is asked about itself next, and this one is named then.
      if (!(error instanceof CommandFailure)) throw error;
    }
  return undefined;
}

/** Nodes of earlier versions cannot say, nor one that is starting, or whose disk has failed. */
function unlessUnknown(error: unknown): ClusterStatus | undefined {
  const isUnknown =
    error instanceof AtollError && (error.code === "UNIMPLEMENTED" || error.reason === "NOT_READY");
  if (isUnknown) return undefined;
  throw error;
}
