/**
 * Bounds the connections of the client port by the files that this process may open. Each connection takes one, and a node whose
 * clients have taken all can neither write to its store nor reach its peers. Each core of a host is a process with a limit of its own.
 */
import { readFileSync } from "node:fs";
import type { Server } from "@grpc/grpc-js";
import type { Log } from "../runtime/index.js";
import { filesKeptBy, listenersOf } from "../runtime/node/index.js";

/** Of the files that open tables leave, the node keeps this many for the peers, the admin port and the store, or half if that is less. */
const RESERVED_FILES = 1_024;
const WARNING_PAUSE_MS = 60_000;

/** Returns undefined if there is no limit, or if the system does not tell it as Linux does. */
export function openFilesMax(): number | undefined {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1];
    return limit === undefined ? undefined : Number(limit);
  } catch {
    return undefined;
  }
}

/**
 * A connection beyond the bound is closed as soon as it is accepted, before any handshake.
 *
 * @param server it has just been bound
 */
export function boundConnections(
  server: Server,
  openFiles: number | undefined,
  openTables: number,
  log: Log,
): void {
  if (openFiles === undefined) return;
  // A name with several addresses has a listener for each, and Node.js counts their connections apart.
  const listeners = [...listenersOf(server)];
  const left = openFiles - filesKeptBy(openTables, openFiles);
  const connections = Math.ceil(Math.max(left - RESERVED_FILES, left / 2) / listeners.length);
  let quietUntilMs = 0;
  const warn = (): void => {
    if (performance.now() < quietUntilMs) return;
    quietUntilMs = performance.now() + WARNING_PAUSE_MS;
    log.warn(
      { connections, openFiles },
      "the client port refuses further connections, to keep open files for the store and the peers: " +
        "use one client for each program, or raise the limit of open files (ulimit -n) and restart the node",
    );
  };
  for (const listener of listeners) {
    listener.maxConnections = connections;
    listener.on("drop", warn);
  }
}
