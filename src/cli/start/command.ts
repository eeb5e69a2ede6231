/** `atoll start`: one node, or one for each core of this host, in the foreground until a signal stops it. */
import { resolve } from "node:path";
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import type { Command } from "commander";
import type { AtollServer } from "../../server/index.js";
import { type HostConfig, type ServerConfig, strayVariables } from "../../server/settings.js";
import { EXIT, type ExitCode } from "../failure.js";
import { stopOnSignals } from "../stop-on-signals.js";
import { checkNodeOptions } from "../surroundings.js";
import { tuneCollector } from "./collector.js";
import { handOverSignals } from "./early-signals.js";
import { explainStart, readConfig, type StartFlags, startFlags } from "./flags.js";
import { onHangup } from "./hangup.js";
import { printLasting } from "./lasting-output.js";
import { emptyHintFor, untilReady } from "./readiness.js";

/** The command, to be added to a program. */
export function startCommand(): Command {
  return startFlags("start")
    .description(
      "run one node, or one for each core, in the foreground; SIGTERM or Ctrl-C stops, a second one at once",
    )
    .option(
      "--json",
      "print one JSON document: once the ports are open, or with --cores once all nodes take requests",
    )
    .action(async (flags: StartFlags) => {
      goOnWithoutReaders();
      // Not left to the event loop: a node that did not stop in time may still hold it.
      process.exit(await runHost(flags));
    });
}

/** Who started a node may read its first lines only. Other commands end with their reader. */
function goOnWithoutReaders(): void {
  process.stdout.removeAllListeners("error");
  for (const output of [process.stdout, process.stderr]) output.on("error", () => {});
}

async function runHost(flags: StartFlags): Promise<ExitCode> {
  checkNodeOptions();
  const host = await readConfig(flags).catch(explainStart);
  for (const warning of warningsOf(host)) process.stderr.write(`warning: ${warning}\n`);
  const isJson = flags.json ?? false;
  if (host.kind === "node") return await runNode(host.config, isJson, () => readConfig(flags));
  // Loaded when there is more than one node: a node alone does not wait for it.
  const { runCores } = await import("./cores.js");
  return await runCores(host, isJson, () => readConfig(flags));
}

/** What may be meant otherwise, and stops no start. */
function warningsOf(host: HostConfig): readonly string[] {
  const folder = host.kind === "node" ? host.config.dataFolder : host.dataFolder;
  const hasBlank = folder !== folder.trim();
  return [
    ...strayVariables(process.env),
    ...(hasBlank
      ? [`the name of the data folder ${JSON.stringify(folder)} begins or ends with a blank`]
      : []),
  ];
}

/** Runs a node to its end; resolves with the exit code. Throws `CommandFailure` when it cannot start. */
async function runNode(
  config: ServerConfig,
  isJson: boolean,
  reread: () => Promise<HostConfig>,
): Promise<ExitCode> {
  // What gRPC would print of its own accord, this command says as errors: in one place, and with what to do.
  setLogVerbosity(logVerbosity.NONE);
  // Not loaded by a process that only watches over the nodes of its host.
  const { AtollServer } = await import("../../server/index.js");
  const leaving = new AbortController();
  const starting = AtollServer.start(config, { signal: leaving.signal });
  const signals = stopOnSignals(process, async () => {
    leaving.abort();
    await (await starting).stop();
  });
  const unheed = onHangup(async () => {
    const server = await starting;
    await server.readCertificates();
    const host = await reread();
    if (host.kind === "node") server.setPeerAddresses(host.config.peerAddresses);
  });
  handOverSignals();
  try {
    const server = await starting.catch((error: unknown) =>
      leaving.signal.aborted ? undefined : explainStart(error),
    );
    if (server === undefined) return EXIT.ok;
    tuneCollector();
    printLasting(`${isJson ? documentOf(server) : lineOf(server)}\n`);
    if (!isJson && server.status().state !== "READY") void announceReadiness(server);
    const end = await server.ended;
    if (end.kind === "stopped") return EXIT.ok;
    const hasLeft = end.kind === "removed" && end.wasEmptied;
    printLasting(`${hasLeft ? server.config.nodeId : "error"}: ${end.message}\n`, process.stderr);
    await server.stop();
    return hasLeft ? EXIT.ok : EXIT.failed;
  } finally {
    signals.close();
    unheed();
  }
}

/** For a node that was said to be not ready yet. */
async function announceReadiness(server: AtollServer): Promise<void> {
  if (await untilReady(server)) printLasting(`${server.config.nodeId} takes requests${emptyHint(server)}\n`);
}

function documentOf({ config, addresses }: AtollServer): string {
  const { client: endpoint, admin, peer } = addresses;
  return JSON.stringify({ id: config.nodeId, endpoint, admin, peer, pid: process.pid });
}

function lineOf(server: AtollServer): string {
  const { config, addresses } = server;
  const { state, reason } = server.status();
  const scheme = config.tls === undefined ? "http" : "https";
  const verb = state === "READY" ? "takes requests" : "listens";
  const wait = state === "READY" ? "" : `\nnot ready yet: ${reason}`;
  const hint = state === "READY" ? emptyHint(server) : "";
  return (
    `${config.nodeId} ${verb} on ${addresses.client} ` +
    `(peers ${addresses.peer}, admin ${scheme}://${addresses.admin}, data ${resolve(config.dataFolder)}, pid ${process.pid})${wait}${hint}`
  );
}

/** A further line for a node that is ready, if it waits for data. */
function emptyHint(server: AtollServer): string {
  return server.status().partitionsHeld > 0 ? "" : `\n${emptyHintFor(server.config.nodeId)}`;
}
