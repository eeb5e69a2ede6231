/**
 * `atoll admin`: shows the state of nodes and runs operator actions. There is no failover: the named node answers, or
 * the command fails.
 */
import { Command } from "commander";
import type { AdminClient } from "../../client/index.js";
import {
  addEndpointOptions,
  type EndpointOptions,
  endpointsOf,
  ONE_NODE,
  singleEndpointOf,
} from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { CommandFailure, EXIT, printDocument, report as reportFailure, usageError } from "../failure.js";
import { ProgressBar } from "../progress-bar.js";
import { initCommand, tokenCommand, userCommand, whoamiCommand } from "./access-commands.js";
import { conflictsCommand } from "./conflicts-command.js";
import { compareDigests, coverageText } from "./digests.js";
import { fetchDigests } from "./fetch-digests.js";
import { finalizeCommand } from "./finalize-command.js";
import { layoutCommand } from "./layout-command.js";
import { quarantineCommand } from "./quarantine-command.js";
import { removeMemberCommand } from "./remove-member-command.js";
import { defineStatus } from "./status-command.js";
import {
  comparisonText,
  digestText,
  hintsText,
  lagText,
  type RepairOutcome,
  repairText,
  statusText,
} from "./text.js";

/** A full one reads all rows of a node. */
const REPAIR_TIMEOUT_MS = 24 * 3_600_000;

interface RepairOptions extends EndpointOptions {
  readonly full?: boolean;
}

/** Each is a connection and a table of all partitions. */
const ENDPOINTS_MAX = 1_000;

export function adminCommand(): Command {
  const command = new Command("admin").description(
    "Look into nodes, move data between them, and say who may do what.",
  );

  defineStatus(
    verb(command, "status", "show whether the cluster is safe, and the state of nodes and of their peers"),
    (options, ask, more) => askEach(options, ask, statusText, more),
  );

  verb(command, "lag", "how far replication is behind, as nodes see it")
    .addHelpText("after", SEVERAL_HELP)
    .action((options: EndpointOptions) =>
      askEach(options, (admin) => admin.lag({ timeoutMs: options.timeout }), lagText),
    );

  verb(command, "hints", "what nodes keep for their peers that are away")
    .addHelpText("after", HINTS_HELP + SEVERAL_HELP)
    .action((options: EndpointOptions) =>
      askEach(
        options,
        async (admin) => ({ peers: await admin.hints({ timeoutMs: options.timeout }) }),
        hintsText,
      ),
    );

  addEndpointOptions(
    command
      .command("repair")
      .description("compare a node's replicas with those of its peers, and heal what differs"),
    REPAIR_TIMEOUT_MS,
    ONE_NODE,
  )
    .option("--full", "first read every row of the node from its disk, to find damaged ones")
    .addHelpText("after", REPAIR_HELP)
    .action(async (options: RepairOptions) => {
      const outcome = await repair(singleEndpointOf(options), options);
      print(options, outcome, repairText);
      if (outcome.nodesMissed.length > 0) process.exitCode = EXIT.unavailable;
    });

  withDigestTimeout(
    verb(command, "digest", "digests of a node's live data; of several nodes, whether they hold the same"),
  )
    .addHelpText("after", DIGEST_HELP)
    .action(async (options: EndpointOptions, self: Command) => {
      const endpoints = endpointsOf(options);
      checkCount(endpoints);
      const timeoutMs = self.getOptionValueSource("timeout") === "default" ? undefined : options.timeout;
      const digests = await fetchDigests(endpoints, options, timeoutMs);
      const [only, ...more] = digests;
      if (only !== undefined && more.length === 0)
        return print(options, only, digestText, ({ partitions, all }) => ({ partitions, all }));
      const comparison = compareDigests(endpoints, digests);
      print(options, comparison, (each) => `${coverageText(each)}\n\n${comparisonText(each)}`);
      if (!comparison.equal) process.exitCode = EXIT.failed;
    });
  command.addCommand(initCommand());
  command.addCommand(whoamiCommand());
  command.addCommand(userCommand());
  command.addCommand(tokenCommand());
  command.addCommand(conflictsCommand());
  command.addCommand(layoutCommand());
  command.addCommand(removeMemberCommand());
  command.addCommand(finalizeCommand());
  command.addCommand(quarantineCommand());
  return command;
}

const SEVERAL_HELP = `
With several endpoints, each node is asked. One that does not answer is named, and the command then exits as if it had been asked
alone. With --json: the node's document; with several endpoints {nodes: [{endpoint, ...}]}, with {endpoint, error} for a node that
did not answer.`;

const HINTS_HELP = `
Counts are writes since the node's process started. COPIES are sloppy writes that this node stores for a peer, because the
peer holds a replica of them and this node does not. ETA is the time until all pending writes are delivered at the present rate.
With --json: {peers: [{nodeId, pending, oldestAgeMs, ratePerSecond, estimatedMs, isFullSyncDue, created, delivered,
expired, dropped, copiesHeld}]}.`;

const REPAIR_HELP = `
Nodes compare and repair their replicas all the time; this command does it at once. It counts the rows of the node that was
asked, since its peers repair their own: repaired rows differed from a peer's, healed rows had failed their checksum.
Exits with 4 when a peer could not be reached, or a partition could not be compared with it. With --json: {partitionsCompared,
partitionsDiffering, rowsRepaired, rowsHealed, nodesMissed}, with rowsLost if no other replica had the writes of some healed rows, and
rowsWaiting if some are still damaged.`;

/** A digest ignores the usual default of `--timeout`, so its help must not name one. */
function withDigestTimeout(command: Command): Command {
  const option = command.options.find(({ long }) => long === "--timeout");
  if (option === undefined) return command;
  option.description = "time limit of the whole digest in milliseconds";
  option.defaultValueDescription = "none";
  return command;
}

const DIGEST_HELP = `
A node reads all its rows for this, which takes minutes if it has many millions. Without --timeout, the command waits for as long as
the nodes report progress, and gives up on one that is silent for 5 seconds. With --timeout, that is the limit for the whole digest.
A node of an earlier version reports no progress, so give a large one a --timeout.
With several endpoints, the nodes are compared by the partitions that they share. A node that is named twice counts once.
Exits with 1 when they differ, or when nothing can be compared.
With --json: {partitions: {id: hash}, all}; with several endpoints {equal, nodes: [{endpoint, nodeId, all}], differing,
partitionsCompared, uncompared, repeated}. differing lists the partitions that differ, uncompared the endpoints of nodes that share
no partition with the others, and repeated the endpoints of nodes that were named before.`;

function verb(command: Command, name: string, description: string): Command {
  return addEndpointOptions(command.command(name).description(description));
}

function checkCount(endpoints: readonly string[]): void {
  if (endpoints.length > ENDPOINTS_MAX) throw usageError(`name ${ENDPOINTS_MAX} nodes at most`);
}

/** Asks all nodes that the options name at once, and prints what each says; of several, the document has `more` as well. */
async function askEach<Report extends object>(
  options: EndpointOptions,
  ask: (admin: AdminClient) => Promise<Report>,
  text: (report: Report) => string,
  more: object = {},
): Promise<void> {
  const endpoints = endpointsOf(options);
  const [only, ...others] = endpoints;
  if (only !== undefined && others.length === 0)
    return print(options, await withAdmin(only, options, ask), text);
  checkCount(endpoints);
  const answers = await Promise.all(
    endpoints.map(async (endpoint) => {
      const report = await withAdmin(endpoint, options, ask).catch((error: unknown) => {
        if (error instanceof CommandFailure) return error;
        throw error;
      });
      return { endpoint, report };
    }),
  );
  const isJson = options.json === true;
  if (isJson)
    printDocument({
      nodes: answers.map(({ endpoint, report }) => ({
        endpoint,
        ...(report instanceof CommandFailure ? report.document : report),
      })),
      ...more,
    });
  for (const { endpoint, report } of answers) {
    if (report instanceof CommandFailure) process.exitCode = reportFailure(report, false);
    else if (!isJson) process.stdout.write(`${endpoint}\n${text(report)}\n\n`);
  }
}

async function repair(endpoint: string, options: RepairOptions): Promise<RepairOutcome> {
  const bar = ProgressBar.onStderr("partitions");
  try {
    const outcome = await withAdmin(endpoint, options, (admin) =>
      admin.repair({
        timeoutMs: options.timeout,
        full: options.full ?? false,
        onProgress: ({ partitionsDone: done, partitionsTotal: total }) =>
          bar.update(done, total === 0 ? undefined : done / total),
      }),
    );
    return {
      partitionsCompared: outcome.partitionsDone,
      partitionsDiffering: outcome.partitionsDiffering,
      rowsRepaired: outcome.rowsRepaired,
      rowsHealed: outcome.rowsHealed,
      rowsLost: outcome.rowsLost,
      rowsWaiting: outcome.rowsWaiting,
      nodesMissed: outcome.nodesMissed,
    };
  } finally {
    bar.clear();
  }
}

function print<Report extends object>(
  options: EndpointOptions,
  report: Report,
  text: (report: Report) => string,
  document: (report: Report) => object = (all) => all,
): void {
  if (options.json === true) printDocument(document(report));
  else process.stdout.write(`${text(report)}\n`);
}
