/**
 * `atoll start --cores`: the nodes of one host, each in a process of its own, in the foreground until a signal stops
 * them.
 */
import {
  type CoresConfig,
  checkPorts,
  type HostConfig,
  hasCoreJoined,
  openCoresFolder,
  parseConfig,
} from "../../server/settings.js";
import { hostIdOf } from "../../topology/index.js";
import { beginDocument, type CommandFailure, EXIT, type ExitCode, failed, usageError } from "../failure.js";
import { stopOnSignals } from "../stop-on-signals.js";
import type { CoreChild } from "./core-child.js";
import { CoreGroup, type GroupFailure } from "./core-group.js";
import { handOverSignals } from "./early-signals.js";
import { onHangup } from "./hangup.js";
import { printLasting } from "./lasting-output.js";
import { emptyHintFor } from "./readiness.js";

/** After this time without readiness, the command says what the nodes wait for. */
const PATIENCE_MS = 10_000;

/**
 * Runs the host to its end; resolves with the exit code. Throws `CommandFailure` with the first failure.
 *
 * @param reread the settings, when the host is told to read its files again
 */
export async function runCores(
  config: CoresConfig,
  isJson: boolean,
  reread: () => Promise<HostConfig>,
): Promise<ExitCode> {
  const group = await startGroup(config).catch((error: unknown) => {
    throw failed(error instanceof Error ? error.message : String(error));
  });
  const signals = stopOnSignals(atOnceEnding(group), async () => group.stop());
  const unheed = onHangup(async () => {
    const host = await reread();
    const addresses = host.kind === "cores" ? host.nodes[0]?.peer_addresses : undefined;
    for (const child of group.running) child.reread(addresses ?? {});
  });
  handOverSignals();
  const impatience = setTimeout(() => printLasting(waitingText(group.running), process.stderr), PATIENCE_MS);
  try {
    void group.ready.then(() => {
      clearTimeout(impatience);
      if (isJson) beginDocument();
      const { running } = group;
      printLasting(`${isJson ? JSON.stringify(documentOf(config, running)) : textOf(config, running)}\n`);
      warnOfMissingCores(config, running);
    });
    const failure = await group.ended;
    if (failure !== undefined) throw explain(failure);
    return EXIT.ok;
  } finally {
    clearTimeout(impatience);
    signals.close();
    unheed();
  }
}

async function startGroup(config: CoresConfig): Promise<CoreGroup> {
  const { clusterId, dataFolder, membership } = config;
  const nodes = await openCoresFolder(config);
  // The members that a host leaves behind when it ends half way could take the majority from a small cluster.
  if (membership === "join") for (const node of nodes) await checkPorts(parseConfig(node));
  const newcomers = membership === "join" ? nodes.filter((node) => !hasCoreJoined(node)) : [];
  const isListOfOwnCores = membership === "own";
  const foundingHostFolder = isListOfOwnCores && clusterId === undefined ? dataFolder : undefined;
  const firstId = config.nodes[0]?.node;
  return new CoreGroup(
    new Map(
      nodes.map((settings) => [
        settings.node ?? "",
        { settings, foundingHostFolder, isListOfOwnCores, isFirstCore: settings.node === firstId },
      ]),
    ),
    new Set(newcomers.map(({ node = "" }) => node)),
    (nodeId, message) => printLasting(`${nodeId}: ${message}\n`, process.stderr),
  );
}

/** This process, which does not end at once without its children. */
function atOnceEnding(group: CoreGroup) {
  return {
    on: process.on.bind(process),
    off: process.off.bind(process),
    exit: (code: number) => {
      group.kill();
      process.exit(code);
    },
  };
}

function explain({ isMisuse, isRemoved, message, nodeId }: GroupFailure): CommandFailure {
  if (isRemoved === true)
    return failed(`no node of this host is a member of the cluster any more; ${nodeId}: ${message}`);
  const text = `${nodeId}: ${message}; the other nodes of this host are stopped, too`;
  return isMisuse ? usageError(text) : failed(text);
}

function documentOf({ id }: CoresConfig, children: readonly CoreChild[]): object {
  const nodes = children.map(({ addresses, id: nodeId, pid }) => ({
    id: nodeId,
    endpoint: addresses?.endpoint,
    admin: addresses?.admin,
    peer: addresses?.peer,
    pid,
  }));
  return { id, pid: process.pid, nodes };
}

function textOf({ id }: CoresConfig, children: readonly CoreChild[]): string {
  const lines = children.map(
    ({ addresses, id: nodeId, pid }) =>
      `  ${nodeId} on ${addresses?.endpoint} (peers ${addresses?.peer}, admin ${addresses?.admin}, pid ${pid})`,
  );
  const nodes = children.length === 1 ? "one node" : `${children.length} nodes`;
  const hint = children.every(({ isEmpty }) => isEmpty) ? [emptyHintFor(id)] : [];
  return [`${id} takes requests with ${nodes} (pid ${process.pid})`, ...lines, ...hint].join("\n");
}

/** A host that has lost its disk may come back with fewer cores than the cluster knows of it. Nobody would start the others. */
function warnOfMissingCores({ id, nodes }: CoresConfig, children: readonly CoreChild[]): void {
  const missing = [...new Set(children.flatMap(({ peers }) => peers))].filter(
    (peer) => peer !== id && hostIdOf(peer) === id && nodes.every(({ node }) => node !== peer),
  );
  if (missing.length === 0) return;
  printLasting(
    `warning: this host has fewer cores than before, and does not run ${missing.join(", ")}: remove each of these with "atoll admin remove-member", ` +
      "or start the host with its former --cores on an empty folder\n",
    process.stderr,
  );
}

function waitingText(children: readonly CoreChild[]): string {
  return children
    .filter(({ waitsFor }) => waitsFor !== "")
    .map(({ id, waitsFor }) => `not ready yet: ${id}: ${waitsFor}\n`)
    .join("");
}
