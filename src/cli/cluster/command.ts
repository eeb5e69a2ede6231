/** `atoll cluster`: local multi-region clusters, and faults to try on them. */
import { Argument, Command } from "commander";
import { ClusterError, LocalCluster, type Programs } from "../../../cluster/index.js";
import { printDocument, report } from "../failure.js";
import { anyWholeNumber } from "../number-options.js";
import { stopOnSignals } from "../stop-on-signals.js";
import { clusterFailure } from "./cluster-failure.js";
import { DEFAULT_DATA } from "./default-data.js";
import { clusterDocument, clusterTable } from "./report.js";
import { clusterUp, type UpOptions } from "./up.js";

interface CommonOptions {
  readonly data?: string;
  readonly json?: boolean;
}

interface GrowthOptions extends CommonOptions {
  readonly port?: number;
}

const UNCHANGED = "interrupted: nothing was changed";
const NEW_PORT = "first of the new ports, which are in a row (default: the next free ones)";

const PORTS_HELP = `
Each node takes three ports of 127.0.0.1: for clients, for other nodes, and for health checks. With --port N, those of the first node
are N, N+1 and N+2. Behind the ports of all nodes are those of the links: one for each direction between two nodes, and one more. Three
nodes take 16 ports, and nine take 100; with --direct, 9 and 27.
A cluster that was stopped and is started with another --port moves there with its data, unless half of its nodes or more were added to it
later.`;

/** The command, to be added to a program. `programs` replaces what the processes of the cluster run. */
export function clusterCommand(programs?: Programs): Command {
  const command = new Command("cluster").description("run a local multi-region cluster, and inject faults");
  const open = (options: CommonOptions) => LocalCluster.open(options.data ?? DEFAULT_DATA, programs);

  verb(command, "up", "start a cluster; it stops with Ctrl-C, or with `down` when detached")
    .option("--regions <LIST>", "regions, with commas between (default us-east,eu-west,ap-northeast)", names)
    .option("--nodes <N>", "nodes in each region (default 3)", anyWholeNumber)
    .option("--wan", "delay and bandwidth between the regions as over the real distances")
    .option("--direct", "no links between the nodes: faster, but nothing can be partitioned")
    .option("--detach", "return once the cluster is ready, and leave it running")
    .option("--partitions <N>", "partitions, a power of two (default 256)", anyWholeNumber)
    .option("--replicas <N>", "copies in each region (default 3)", anyWholeNumber)
    .option("--drills", "allow `atoll drill` to take parts of it away")
    .option("--port <N>", "first of its ports, which are in a row (default: free ones)", anyWholeNumber)
    .addHelpText("after", PORTS_HELP)
    .action((options: UpOptions) =>
      run(options, () => clusterUp(options, DEFAULT_DATA, (error) => fail(options, error), programs)),
    );

  verb(command, "status", "show its nodes, which of them are no members any more, and what is cut").action(
    (options: CommonOptions) =>
      run(options, async () => {
        const cluster = open(options);
        const status = await cluster.status();
        if (options.json) printDocument(clusterDocument(cluster, status));
        else print(clusterTable(cluster, status));
      }),
  );

  verb(command, "down", "stop it; without --data at `up`, its data goes too").action(
    (options: CommonOptions) =>
      run(options, async () => {
        const cluster = open(options);
        await cluster.down();
        if (options.json) printDocument({ id: cluster.id, data: cluster.dataDir });
        else print("stopped");
      }),
  );

  verb(command, "drills", "allow or forbid `atoll drill` to take parts of it away")
    .addArgument(new Argument("<MARK>", "on or off; it stays until it is changed").choices(["on", "off"]))
    .action((mark: string, options: CommonOptions) =>
      run(options, async () => {
        const cluster = open(options);
        await cluster.allowDrills(mark === "on");
        if (options.json) printDocument(clusterDocument(cluster, await cluster.status()));
        else print(`drills are ${mark === "on" ? "allowed" : "forbidden"}`);
      }),
    );

  addMembers(command, open);
  addFaults(command, open);
  return command;
}

function addMembers(command: Command, open: (options: CommonOptions) => LocalCluster): void {
  /** Does it while the cluster serves, and shows what there is then. */
  const change = (
    options: CommonOptions,
    told: string,
    act: (cluster: LocalCluster, tell: () => void) => Promise<void>,
  ) =>
    run(options, async () => {
      const cluster = open(options);
      await act(cluster, () => process.stderr.write(`${told}\n`));
      const status = await cluster.status();
      if (options.json) printDocument(clusterDocument(cluster, status));
      else print(clusterTable(cluster, status));
    });
  const add = async (
    cluster: LocalCluster,
    region: string,
    count: number,
    { port }: GrowthOptions,
    tell: () => void,
  ) => {
    const before = new Set(cluster.nodes.map(({ id }) => id));
    await interruptibly(
      (signal) => cluster.addNodes(region, count, { firstPort: port, onBegun: tell, signal }),
      async () => {
        const { nodes } = await cluster.status();
        return interruptedGrowth(
          cluster,
          nodes.flatMap(({ id }) => (before.has(id) ? [] : id)),
        );
      },
    );
  };
  const remove = (cluster: LocalCluster, name: string, tell: () => void) => {
    let hasBegun = false;
    const onBegun = (): void => {
      hasBegun = true;
      tell();
    };
    return interruptibly(
      (signal) => cluster.remove(name, { onBegun, signal }),
      async () =>
        hasBegun ? await interruptedRemoval(cluster, name) : new ClusterError("FAILED", UNCHANGED),
    );
  };

  verb(command, "add-node", "start one more node, and give it its share of the data")
    .argument("<REGION>", "where")
    .option("--port <N>", NEW_PORT, anyWholeNumber)
    .action((region: string, options: GrowthOptions) =>
      change(options, `a node joins ${region}, and data moves to it`, (cluster, tell) => {
        if (!cluster.regions.includes(region))
          throw refused(
            `there is no region ${region}, only ${cluster.regions.join(", ")}; add-region makes a new one`,
          );
        return add(cluster, region, 1, options, tell);
      }),
    );

  verb(command, "add-region", "start nodes in a new region, and copy the data there")
    .argument("<REGION>", "its name")
    .option("--nodes <N>", "how many nodes", anyWholeNumber, 3)
    .option("--port <N>", NEW_PORT, anyWholeNumber)
    .action((region: string, options: GrowthOptions & { nodes: number }) =>
      change(options, `${region} joins, and data is copied there`, (cluster, tell) => {
        if (cluster.regions.includes(region))
          throw refused(`there is a region ${region} already; add-node adds a node to it`);
        return add(cluster, region, options.nodes, options, tell);
      }),
    );

  verb(command, "remove", "empty a node and take it out of the cluster")
    .argument("<NODE>", "a node, or a region for all its nodes")
    .action((name: string, options: CommonOptions) =>
      change(options, `the data of ${name} moves to others, and it leaves`, (cluster, tell) =>
        remove(cluster, name, tell),
      ),
    );
}

function addFaults(command: Command, open: (options: CommonOptions) => LocalCluster): void {
  /** Does it, and says what came of it. */
  const fault = (options: CommonOptions, said: string, act: (cluster: LocalCluster) => Promise<void>) =>
    run(options, async () => {
      const cluster = open(options);
      await act(cluster);
      if (options.json) printDocument(clusterDocument(cluster, await cluster.status()));
      else print(said);
    });
  const onNode = (
    name: string,
    description: string,
    done: string,
    act: (cluster: LocalCluster, node: string) => Promise<void>,
  ) =>
    verb(command, name, description)
      .argument("<NODE>", "a node, or a region for all its nodes")
      .action((node: string, options: CommonOptions) =>
        fault(options, `${node} ${done}`, (cluster) => act(cluster, node)),
      );

  onNode("kill", "kill a node at once (SIGKILL)", "is killed", (cluster, node) => cluster.kill(node));
  onNode("start", "start a node that does not run", "is ready", (cluster, node) =>
    cluster.start(node, (note) => process.stderr.write(`${note}\n`)),
  );
  onNode("pause", "freeze a node (SIGSTOP)", "is paused", (cluster, node) => cluster.pause(node));
  onNode("resume", "resume a paused node (SIGCONT)", "goes on", async (cluster, name) => {
    const { nodes } = await cluster.status();
    const named = nodes.filter(({ id, region }) => id === name || region === name);
    const running = named.filter(({ pid }) => pid !== undefined);
    if (running.length > 0 && running.every(({ state }) => state !== "paused"))
      throw refused(`${name} is not paused`);
    await cluster.resume(name);
  });

  verb(command, "partition", "cut the links between two nodes or regions")
    .argument("<A>", "a node or a region")
    .argument("[B]", "a node or a region; without it, everybody else")
    .option("--one-way", "cut only the direction from A to B")
    .action((a: string, b: string | undefined, options: CommonOptions & { oneWay?: boolean }) => {
      const oneWay = options.oneWay ?? false;
      const said = `cut: ${a} ${oneWay ? "-->" : "<->"} ${b ?? "everybody else"}`;
      return fault(options, said, async (cluster) => {
        if (a === b) throw refused(`${a} cannot be cut from itself: name another node or region`);
        await cluster.partition(a, b, { oneWay });
      });
    });

  verb(command, "heal", "undo partitions: between A and B, between A and everybody else, or all")
    .argument("[A]", "a node or a region")
    .argument("[B]", "a node or a region")
    .action((a: string | undefined, b: string | undefined, options: CommonOptions) =>
      fault(options, "healed", async (cluster) => {
        const before = (await cluster.status()).cut.length;
        await cluster.heal(a, b);
        const isNamed = a !== undefined;
        if (isNamed && (await cluster.status()).cut.length === before)
          throw refused(`nothing is cut between ${a} and ${b ?? "everybody else"}`);
      }),
    );
}

/** Ctrl-C aborts the signal of `act`, which then fails with the error that `explain` makes. */
async function interruptibly(
  act: (signal: AbortSignal) => Promise<void>,
  explain: () => Promise<ClusterError>,
): Promise<void> {
  const stop = new AbortController();
  const signals = stopOnSignals(process, async () => stop.abort());
  try {
    await act(stop.signal);
  } catch (error) {
    throw stop.signal.aborted ? await explain() : error;
  } finally {
    signals.close();
  }
}

/** The nodes leave by themselves, but only the command removes their folders and takes them out of the file of the cluster. */
async function interruptedRemoval(cluster: LocalCluster, name: string): Promise<ClusterError> {
  const staying = (await cluster.status()).nodes.filter(({ id, region }) => id !== name && region !== name);
  const asked = staying.find(({ state }) => state === "ready") ?? staying[0];
  return new ClusterError(
    "FAILED",
    `interrupted: if the data of ${name} has begun to move, the move goes on.\nTo finish the removal:\n` +
      `  atoll admin layout wait --endpoint ${asked?.client}\n  atoll cluster remove ${name} --data ${cluster.dataDir}`,
    undefined,
    { maybeApplied: true },
  );
}

/** Nodes that were added stay, whether or not they have been given data. */
function interruptedGrowth({ dataDir, nodes }: LocalCluster, added: readonly string[]): ClusterError {
  if (added.length === 0) return new ClusterError("FAILED", UNCHANGED);
  const removals = added.map((id) => `\n  atoll cluster remove ${id} --data ${dataDir}`);
  return new ClusterError(
    "FAILED",
    `interrupted: ${added.join(", ")} may not have all data yet; see: atoll admin layout --endpoint ${nodes[0]?.client}\n` +
      `To take it back:${removals.join("")}`,
  );
}

/** What was asked for makes no sense as things are. */
function refused(message: string): ClusterError {
  return new ClusterError("INVALID", message);
}

/** A subcommand with the options that all of them have. */
function verb(command: Command, name: string, description: string): Command {
  return command
    .command(name)
    .description(description)
    .option("--data <DIR>", `the cluster's folder (default ${DEFAULT_DATA})`)
    .option("--json", "print one JSON document");
}

/** Turns what a cluster refuses into a message and an exit code. */
async function run(options: CommonOptions, action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    fail(options, error);
  }
}

function fail({ json }: CommonOptions, error: ClusterError): void {
  process.exitCode = report(clusterFailure(error), json ?? false);
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

function names(list: string): string[] {
  return list.split(",").map((name) => name.trim());
}
