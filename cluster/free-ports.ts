/**
 * Ports for processes that are started later, and again later still. They lie below the range from which systems take
 * the ports of outgoing connections: else a stopped node could find its port taken by somebody's connection.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { LOOPBACK } from "./address.js";
import { ClusterError, systemCodeOf } from "./cluster-error.js";
import { claimPort } from "./port-claims.js";

const FIRST_PORT = 17_000;
const LAST_PORT = 31_999;
const HIGHEST_PORT = 65_535;
/** To look for ports in a row: above where the search begins. */
const RANGE_ROOM = 1_000;

/**
 * `count` different ports on which nobody listens now, and which no other search has just chosen. With `from`, they are the next
 * ones from there on. Rejects with `FAILED` when there are not that many.
 */
export async function findFreePorts(count: number, from?: number): Promise<number[]> {
  const ports: number[] = [];
  for (const port of candidates(from ?? anywhere())) {
    if (ports.length === count) break;
    if ((await claimPort(port)) && (await listenProblem(port)) === undefined) ports.push(port);
  }
  if (ports.length < count) throw new ClusterError("FAILED", `this machine has no ${count} free ports`);
  return ports;
}

/**
 * The first of `count` ports in a row on which nobody listens now, and which no other search has just chosen. Rejects with
 * `FAILED` when there are none.
 */
export async function findFreeRange(count: number): Promise<number> {
  const start = FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT + 1 - RANGE_ROOM));
  let first = start;
  for (let port = start; port < first + count && port <= LAST_PORT; port += 1)
    if (!(await claimPort(port)) || (await listenProblem(port)) !== undefined) first = port + 1;
  if (first + count - 1 <= LAST_PORT) return first;
  throw new ClusterError("FAILED", `this machine has no ${count} free ports in a row from ${start} on`);
}

/**
 * `count` ports in a row, from one on that somebody chose. Rejects with `INVALID` when there are no such ports, and with
 * `FAILED` when one of them cannot be used.
 */
export async function chosenPorts(first: number, count: number): Promise<number[]> {
  const highest = HIGHEST_PORT + 1 - count;
  if (!Number.isInteger(first) || first < 1 || first > highest)
    throw new ClusterError(
      "INVALID",
      `--port has to be from 1 to ${highest}, because ${count} ports in a row are needed: ${first}`,
    );
  const ports = Array.from({ length: count }, (_, at) => first + at);
  for (const port of ports) {
    const problem = await listenProblem(port);
    if (problem !== undefined)
      throw new ClusterError(
        "FAILED",
        `port ${port} ${problem}, and the ports ${first} to ${first + count - 1} are needed.\n` +
          "Choose another first port with --port, or stop what uses this one.",
      );
  }
  return ports;
}

/** Why nobody can listen there now, as the end of a sentence. Undefined when the port is free. */
export async function listenProblem(port: number): Promise<string | undefined> {
  const server: Server = createServer();
  server.listen(port, LOOPBACK);
  try {
    await once(server, "listening");
  } catch (error) {
    return systemCodeOf(error) === "EACCES" ? "is not for this user" : "is taken by another process";
  }
  await new Promise((done) => server.close(done));
  return undefined;
}

function anywhere(): number {
  return FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT + 1));
}

/** Each port at most once: those from `from` on, and then the usual ones below it. Above the usual ones, one has to begin. */
function* candidates(from: number): Generator<number> {
  const last = from <= LAST_PORT + 1 ? LAST_PORT : HIGHEST_PORT;
  for (let port = from; port <= last; port += 1) yield port;
  for (let port = FIRST_PORT; port < Math.min(from, LAST_PORT + 1); port += 1) yield port;
}
