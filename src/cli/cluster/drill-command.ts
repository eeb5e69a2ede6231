/** `atoll drill`: a part of a cluster goes away under load, and what that does is measured. */
import { Command } from "commander";
import {
  ClusterError,
  type DrillKind,
  type DrillOptions,
  type DrillReport,
  LocalCluster,
  loadDrills,
} from "../../../cluster/index.js";
import { AtollError } from "../../client/index.js";
import { addEndpointOptions, type EndpointOptions, endpointsOf, signInOf, tlsOf } from "../client-options.js";
import { failureOf } from "../client-session.js";
import { EXIT, failed, printDocument } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import { stopOnSignals } from "../stop-on-signals.js";
import { clusterFailure } from "./cluster-failure.js";
import { DEFAULT_DATA } from "./default-data.js";
import { drillLines } from "./drill-text.js";

interface LoadFlags {
  readonly seconds: number;
  readonly rate: number;
  readonly json?: boolean;
}

interface LocalFlags extends LoadFlags {
  readonly data?: string;
}

const SECONDS_MAX = 600;
const RATE_MAX = 100;
const TIMEOUT_MS = 2_000;

const HELP = `
Clients in each region read and write at LOCAL_ONE, LOCAL_QUORUM, QUORUM and EACH_QUORUM all the time. If their region cannot serve a
call, another one does. A call fails after 2 s at the latest. The report shows:

  CALLS          calls of a region's clients at a level that began in the --seconds after the fault
  READS, WRITES  availability: the share of them that succeeded. A read succeeds if it is answered, whatever it finds
  SLOWEST        the longest of those that succeeded
  RTO            from the fault until a call succeeded after which none failed any more. "never": calls failed to the end. 0: the
                 clients kept their nodes, and no call failed. It is exact to the time between two calls
  ACKNOWLEDGED   writes of all regions at a level, from the first one until the target is to come back
  MISSING (RPO)  those of them that no surviving region could read at LOCAL_QUORUM then
  LOST           acknowledged writes that a region lacks when everything is back. There must be none
  converged      from when the target takes requests again until all nodes hold the same; in an external drill, until every region
                 has the writes of the drill, since others may write, too

Exit code 0: no acknowledged write is lost, and the nodes converged within two minutes. Otherwise it is 1.

region-loss, node-loss and link-cut need a local cluster that allows them: \`atoll cluster up --drills\`, or \`atoll cluster drills on\`.
They bring back what they took away, also after Ctrl-C, an error or a crash, but not after \`atoll cluster down\`. If that fails: \`atoll cluster start NAME\`, or
\`atoll cluster heal\`.`;

export function drillCommand(): Command {
  const command = new Command("drill")
    .description("measure availability, RTO and RPO while a part of a cluster is away")
    .addHelpText("after", HELP);
  addLocal(command, "region-loss", "[REGION]", "kill all nodes of a region at once, and start them again");
  addLocal(command, "node-loss", "[NODE]", "kill a node, and start it again");
  addLocal(command, "link-cut", "[REGION]", "cut a region off from all others, and heal the links");

  const external = command
    .command("external")
    .description("take nothing away, and measure while you stop a region or node of any cluster")
    .argument(
      "<NAME>",
      "the region, node or host with cores that you will stop, and start again, when the command says so",
    );
  addEndpointOptions(addLoadOptions(external), TIMEOUT_MS, "client ports of all nodes").action(
    (target: string, flags: LoadFlags & EndpointOptions) =>
      run(flags, `if you have stopped ${target}, start it again`, async (options) => {
        const { watchDrill } = await loadDrills();
        return await watchDrill(endpointsOf(flags), target, {
          ...options,
          timeoutMs: flags.timeout,
          tls: await tlsOf(flags),
          signIn: signInOf(flags),
        });
      }),
  );
  return command;
}

function addLocal(command: Command, kind: DrillKind, argument: string, description: string): void {
  addLoadOptions(command.command(kind).description(description))
    .argument(argument, "which one (default: the first of the cluster)")
    .option("--data <DIR>", `the cluster's folder (default ${DEFAULT_DATA})`)
    .option("--json", "print one JSON document")
    .action((target: string | undefined, flags: LocalFlags) =>
      run(flags, "what the drill took away is back", async (options) => {
        const { runDrill } = await loadDrills();
        return await runDrill(LocalCluster.open(flags.data ?? DEFAULT_DATA), kind, target, options);
      }),
    );
}

function addLoadOptions(command: Command): Command {
  return command
    .option(
      "--seconds <S>",
      "how long to count calls while the target is away",
      wholeNumberIn(1, SECONDS_MAX),
      10,
    )
    .option(
      "--rate <R>",
      "calls a second in each region at each level, at most",
      wholeNumberIn(1, RATE_MAX),
      10,
    );
}

/** @param whenInterrupted what is to be known after Ctrl-C */
async function run(
  { json, rate, seconds }: LoadFlags,
  whenInterrupted: string,
  drill: (options: DrillOptions) => Promise<DrillReport>,
): Promise<void> {
  const stop = new AbortController();
  const signals = stopOnSignals(process, async () => stop.abort());
  try {
    const report = await drill({
      seconds,
      perSecond: rate,
      timeoutMs: TIMEOUT_MS,
      signal: stop.signal,
      progress: (text) => process.stderr.write(`${text}\n`),
    });
    if (json === true) printDocument(report);
    else process.stdout.write(`${drillLines(report).join("\n")}\n`);
    process.exitCode = report.ok ? EXIT.ok : EXIT.failed;
  } catch (error) {
    if (error instanceof ClusterError) throw clusterFailure(error);
    if (stop.signal.aborted) throw failed(`interrupted: ${whenInterrupted}`);
    throw error instanceof AtollError ? failureOf(error) : error;
  } finally {
    signals.close();
  }
}
