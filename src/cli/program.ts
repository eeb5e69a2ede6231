/**
 * Defines the verbs of `atoll`. Each verb is loaded only when it is used, so `atoll get` does not load a server, nor
 * `atoll start` the client commands.
 */
import { Command, CommanderError } from "commander";
import { beginCommand, CommandFailure, EXIT, type ExitCode, printDocument, report } from "./failure.js";
import { packageVersion } from "./package-version.js";
import { checkNodeVersion, explainLoading, failureOfSystem } from "./surroundings.js";

interface Verb {
  readonly name: string;
  /** Its line in the list of verbs. */
  readonly summary: string;
  readonly load: () => Promise<Command>;
}

const VERBS: readonly Verb[] = [
  {
    name: "start",
    summary: "run one node, or one for each core, in the foreground",
    load: async () => (await import("./start/command.js")).startCommand(),
  },
  {
    name: "doctor",
    summary: "look at settings, disk, ports and certificates before a node starts",
    load: async () => (await import("./start/doctor-command.js")).doctorCommand(),
  },
  {
    name: "rebuild-leveldb",
    summary: "compile LevelDB without seek compactions, for large stores",
    load: async () => (await import("./leveldb/command.js")).rebuildLevelDbCommand(),
  },
  {
    name: "cluster",
    summary: "run a local multi-region cluster, and inject faults",
    load: async () => (await import("./cluster/command.js")).clusterCommand(),
  },
  {
    name: "get",
    summary: "read a key",
    load: async () => (await import("./data/key-commands.js")).getCommand(),
  },
  {
    name: "put",
    summary: "write a key",
    load: async () => (await import("./data/key-commands.js")).putCommand(),
  },
  {
    name: "delete",
    summary: "delete a key",
    load: async () => (await import("./data/key-commands.js")).deleteCommand(),
  },
  {
    name: "counter",
    summary: "add to, subtract from, read and clear counters",
    load: async () => (await import("./data/counter-command.js")).counterCommand(),
  },
  {
    name: "flag",
    summary: "switch flags on and off",
    load: async () => (await import("./data/flag-command.js")).flagCommand(),
  },
  {
    name: "set",
    summary: "add members to sets, remove them, list them",
    load: async () => (await import("./data/set-command.js")).setCommand(),
  },
  {
    name: "map",
    summary: "change and read maps by path",
    load: async () => (await import("./data/map-command.js")).mapCommand(),
  },
  {
    name: "bucket",
    summary: "list buckets with their sizes, change how they are kept, drop them",
    load: async () => (await import("./admin/bucket-command.js")).bucketCommand(),
  },
  {
    name: "scan",
    summary: "list the keys of a bucket in order, with their values",
    load: async () => (await import("./data/scan-command.js")).scanCommand(),
  },
  {
    name: "watch",
    summary: "print the changes of a bucket as they happen",
    load: async () => (await import("./data/watch-command.js")).watchCommand(),
  },
  {
    name: "subscription",
    summary: "list named subscriptions with their lag, and delete them",
    load: async () => (await import("./data/subscription-command.js")).subscriptionCommand(),
  },
  {
    name: "import",
    summary: "write many keys from JSON lines",
    load: async () => (await import("./data/import-command.js")).importCommand(),
  },
  {
    name: "export",
    summary: "read a bucket, or some of its keys, into JSON lines",
    load: async () => (await import("./data/export-command.js")).exportCommand(),
  },
  {
    name: "backup",
    summary: "back up a running cluster, whole or what changed, and check backups",
    load: async () => (await import("./backup/backup-command.js")).backupCommand(),
  },
  {
    name: "restore",
    summary: "put a backup, or a part of it, into a cluster",
    load: async () => (await import("./backup/restoring/restore-command.js")).restoreCommand(),
  },
  {
    name: "certs",
    summary: "make certificates for the nodes of a cluster",
    load: async () => (await import("./certs/command.js")).certsCommand(),
  },
  {
    name: "admin",
    summary: "show the state of nodes, repair replicas, remove dead members, manage users",
    load: async () => (await import("./admin/command.js")).adminCommand(),
  },
  {
    name: "bench",
    summary: "measure a cluster under load",
    load: async () => (await import("./bench/command.js")).benchCommand(),
  },
  {
    name: "drill",
    summary: "measure availability, RTO and RPO while a part of a cluster is away",
    load: async () => (await import("./cluster/drill-command.js")).drillCommand(),
  },
  {
    name: "sim",
    summary: "run whole clusters on virtual time under random faults",
    load: async () => (await import("./sim/command.js")).simCommand(),
  },
  {
    name: "demo",
    summary: "show how three regions take writes through a network partition and converge",
    load: async () => (await import("./cluster/demo-command.js")).demoCommand(),
  },
];

const EXIT_CODES = `
Exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 unavailable.
With --json there is one JSON document on stdout; messages go to stderr.`;

/** Node.js puts that character in the place of all bytes of an argument that are no UTF-8. */
const NOT_UTF8 =
  "warning: an argument has the character U+FFFD. If it was given in another encoding than UTF-8, different keys and values become the same\n";

/** Runs the command line; resolves with the exit code. Never rejects. */
export async function runProgram(args: readonly string[]): Promise<ExitCode> {
  beginCommand();
  if (args.some((arg) => arg.includes("\ufffd"))) process.stderr.write(NOT_UTF8);
  try {
    const program = await buildProgram(args);
    await program.parseAsync(args, { from: "user" });
    // A verb that did its work and has bad news sets the code itself.
    return exitCodeOf(process.exitCode);
  } catch (thrown) {
    return tell(thrown, isJsonAsked(args));
  }
}

async function buildProgram(args: readonly string[]): Promise<Command> {
  const program = new Command("atoll")
    .description("AtollDB: write anywhere, converge everywhere.")
    .version(packageVersion(), "-V, --version", "print the version")
    // Otherwise any value or password that begins with -V would print the version, and the command would do nothing and exit with 0.
    .enablePositionalOptions(!asksForVersion(args))
    .addHelpText("after", EXIT_CODES);
  const asked = askedVerb(args);
  if (args[0] === "help" && asked !== undefined && VERBS.every(({ name }) => name !== asked))
    throw new CommandFailure({
      exitCode: EXIT.usage,
      code: "USAGE",
      message: `unknown command '${asked}'`,
      advice: "see: atoll --help",
    });
  if (asked !== undefined) checkNodeVersion();
  for (const { name, summary, load } of VERBS) {
    const command =
      name === asked ? await load().catch(explainLoading) : new Command(name).description(summary);
    program.addCommand(command.summary(summary));
  }
  obeyHouseRules(program, "atoll");
  return program;
}

/** The whole tree, with every verb loaded: what docs/cli.md is written from. */
export async function wholeProgram(): Promise<Command> {
  const program = new Command("atoll").addHelpText("after", EXIT_CODES);
  for (const { summary, load } of VERBS) program.addCommand((await load()).summary(summary));
  return program;
}

/** The verb that the command line is about: `atoll get …`, `atoll help get`. */
function askedVerb(args: readonly string[]): string | undefined {
  const [first, second] = args.filter((arg) => !arg.startsWith("-"));
  return first === "help" ? second : first;
}

/** The first release has answered the flag behind a verb, too. With a value behind it, it is a mistaken option of that verb. */
function asksForVersion(args: readonly string[]): boolean {
  return args.some((arg, at) => /^(?:-V|--version)$/.test(arg) && (args[at + 1] ?? "-").startsWith("-"));
}

/** What commander hands on only to the commands that it makes itself. */
function obeyHouseRules(command: Command, path: string): void {
  command.exitOverride().showHelpAfterError(`see: ${path} --help`);
  for (const child of command.commands) obeyHouseRules(child, `${path} ${child.name()}`);
}

function tell(thrown: unknown, isJson: boolean): ExitCode {
  if (thrown instanceof CommandFailure) return report(thrown, isJson);
  if (thrown instanceof CommanderError) {
    // Commander itself has said on stderr what is wrong; help and version are no errors.
    if (thrown.exitCode === 0) return EXIT.ok;
    const message = thrown.message.replace(/^error: /, "").replace("(outputHelp)", "the verb is missing");
    const usage = new CommandFailure({ exitCode: EXIT.usage, code: "USAGE", message });
    if (isJson) printDocument(usage.document);
    return usage.exitCode;
  }
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const defect = new CommandFailure({
    exitCode: EXIT.failed,
    code: "INTERNAL",
    message: `a defect of atoll: ${error.message}`,
    advice: error.stack,
  });
  return report(failureOfSystem(error) ?? defect, isJson);
}

function isJsonAsked(args: readonly string[]): boolean {
  const end = args.indexOf("--");
  return (end === -1 ? args : args.slice(0, end)).includes("--json");
}

function exitCodeOf(code: unknown): ExitCode {
  return Object.values(EXIT).find((known) => known === code) ?? EXIT.ok;
}
