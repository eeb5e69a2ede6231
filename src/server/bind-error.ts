/** Ports that cannot be opened. The error says which of the three ports it was, and what to do. */
import { createServer, isIP } from "node:net";
import { formatHostPort, type HostPort } from "./config/addresses.js";
import type { ListenerName, ServerConfig } from "./config/server-config.js";

/** A listener that could not be opened. */
export class BindError extends Error {
  override readonly name = "BindError";

  constructor(listener: ListenerName, address: HostPort, cause: unknown) {
    const where = `listen.${listener}: cannot listen on ${formatHostPort(address)}`;
    super(`${where}: ${explain(cause, listener, address)}`, { cause });
  }
}

/** Why nobody can listen there. The port is free again when it resolves. */
export function tryPort({ host, port }: HostPort): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((done) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", done);
    server.listen(port, host, () => server.close(() => done(undefined)));
  });
}

/** Rejects with `BindError` if one of the ports of a node cannot be opened. */
export async function checkPorts({ listen }: Pick<ServerConfig, "listen">): Promise<void> {
  for (const name of ["admin", "client", "peer"] as const) {
    const error = await tryPort(listen[name]);
    if (error !== undefined) throw new BindError(name, listen[name], error);
  }
}

function explain(cause: unknown, listener: ListenerName, { host, port }: HostPort): string {
  const message = cause instanceof Error ? cause.message : String(cause);
  if (message.includes("EADDRINUSE")) {
    return `port ${port} is in use by another process; stop it, or choose another port with --${listener}`;
  }
  if (message.includes("EACCES")) return `this user may not use port ${port}`;
  if (message.includes("EADDRNOTAVAIL")) {
    // A name may have several addresses, of which only the first is tried.
    const tried =
      isIP(host) === 0 && cause instanceof Error && "address" in cause ? cause.address : undefined;
    return typeof tried === "string"
      ? `${host} stands for ${tried}, which is no address of this machine; name an address that it has`
      : `${host} is no address of this machine`;
  }
  if (message.includes("EMFILE")) return "this process has too many open files; let it open more (ulimit -n)";
  return message;
}
