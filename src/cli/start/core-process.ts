/**
 * The process that runs the node of one core. It obeys its parent, and stops in order when the parent is gone for
 * whatever reason: an orphaned node would keep the ports and data folder from a host that starts again.
 */
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import { AtollServer, ConfigError, parseConfig } from "../../server/index.js";
import { noteCoreLeft, noteCoreStore } from "../../server/settings.js";
import { EXIT } from "../failure.js";
import { tuneCollector } from "./collector.js";
import { CoreCommand, type CoreEvent, type CoreStart } from "./core-messages.js";
import { CoreProbe, PARENT_ANSWER_MS } from "./core-probe.js";
import { untilReady } from "./readiness.js";

/** Shorter than the parent waits before it kills. */
const STOP_LIMIT_MS = 25_000;

let running: Promise<AtollServer> | undefined;
let isStopping = false;
/** Ends a start that waits for the store. */
const stopping = new AbortController();
const otherCores = new CoreProbe(
  () => void tell({ kind: "probe" }),
  PARENT_ANSWER_MS,
  "the parent process of this host does not answer, so nothing is known of the other cores",
);

process.on("message", (message) => {
  const command = CoreCommand.parse(message);
  if (command.kind === "stop") void stop();
  else if (command.kind === "reread") void reread(command.peerAddresses);
  else if (command.kind === "probe") void answerProbe();
  else if (command.kind === "probed") otherCores.settle(command.problem);
  else void run(command);
});
process.once("disconnect", () => void stop());
// A terminal, and some service managers, send them to parent and children alike; when it has to be at once, the parent kills.
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.on(signal, () => {
    void tell({ kind: "signalled" });
    void stop();
  });
// It ends a process that does not heed it, and whoever sends it to a whole group of processes means none to end.
process.on("SIGHUP", () => void reread());
// The parent passes on what is printed here, and may be gone.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

async function run({
  foundingHostFolder,
  isFirstCore,
  isListOfOwnCores,
  settings,
}: CoreStart): Promise<void> {
  // As in a node that was started by itself: what gRPC would print, errors say.
  setLogVerbosity(logVerbosity.NONE);
  try {
    running = Promise.resolve().then(() =>
      AtollServer.start(parseConfig(settings), {
        foundingHostFolder,
        isListOfOwnCores,
        signal: stopping.signal,
        onQuarantine: () => void tell({ kind: "saves" }),
        otherCoresProblem: isFirstCore === true ? () => otherCores.ask() : undefined,
      }),
    );
    const server = await running;
    await noteCoreStore(server.config.dataFolder);
    tuneCollector();
    const { client: endpoint, peer, admin } = server.addresses;
    await tell({ kind: "listens", endpoint, peer, admin });
    if (await untilReady(server, (reason) => void tell({ kind: "waits", reason }))) {
      // A node that had to wait for room on its disk has made its store only now.
      await noteCoreStore(server.config.dataFolder);
      const { partitionsHeld, peers } = server.status();
      await tell({ kind: "ready", isEmpty: partitionsHeld === 0, peers: peers.map(({ nodeId }) => nodeId) });
    }
    const end = await server.ended;
    if (end.kind === "stopped") return;
    if (end.kind === "removed" && end.isUnsaved !== true) await noteCoreLeft(server.config.dataFolder);
    const hasLeft = end.kind === "removed" && end.wasEmptied;
    await tell(
      hasLeft
        ? { kind: "left", message: end.message }
        : {
            kind: "failed",
            message: end.message,
            isMisuse: false,
            isRemoved: end.kind === "removed",
            isSecondHistory: end.kind === "second-history",
          },
    );
    await server.stop();
    if (hasLeft) process.exit(EXIT.ok);
  } catch (error) {
    if (isStopping) return;
    const message = error instanceof Error ? error.message : String(error);
    await tell({ kind: "failed", message, isMisuse: error instanceof ConfigError });
  }
  process.exit(EXIT.failed);
}

async function answerProbe(): Promise<void> {
  const server = await running?.catch(() => undefined);
  await tell({
    kind: "probed",
    problem: server === undefined ? "it has not started" : server.startProblem(),
  });
}

/** Reads the certificates again. Does nothing for a node that did not start. */
async function reread(peerAddresses?: Readonly<Record<string, string>>): Promise<void> {
  const server = await running?.catch(() => undefined);
  await server?.readCertificates();
  if (peerAddresses !== undefined) server?.setPeerAddresses(peerAddresses);
}

/** Stops the node, then ends this process. Idempotent. */
async function stop(): Promise<void> {
  if (isStopping) return;
  isStopping = true;
  stopping.abort();
  // The parent would kill a process that hangs; without one, nobody would.
  setTimeout(() => process.exit(EXIT.failed), STOP_LIMIT_MS).unref();
  const server = await running?.catch(() => undefined);
  await server?.stop();
  process.exit(EXIT.ok);
}

/** Resolves when it is sent, or cannot be: then the parent is gone. */
function tell(event: CoreEvent): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected && process.send !== undefined)
      process.send(event, undefined, undefined, () => resolve());
    else resolve();
  });
}
