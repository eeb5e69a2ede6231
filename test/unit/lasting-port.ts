/** A port for a node that stops and starts again. If the system chose it, another test could be given it in between. */
import { findFreePorts } from "../../cluster/free-ports.js";

/** These lie below the ports of clusters, because hundreds of claims there would leave too few ports in a row. */
const FIRST_PORT = 10_000;
const PORTS = 6_000;

export async function lastingPort(): Promise<number> {
  const [port = 0] = await findFreePorts(1, FIRST_PORT + Math.floor(Math.random() * PORTS));
  return port;
}
