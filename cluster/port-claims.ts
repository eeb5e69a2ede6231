/**
 * Keeps two searches for free ports, of any processes, from choosing the same one before anybody listens on it. A claim is
 * the UDP port of the same number: only one socket can have it, it is not in the way of TCP, and it ends with its process.
 */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { LOOPBACK } from "./address.js";
import { systemCodeOf } from "./cluster-error.js";

/** A cluster has started by then, even on a busy machine. */
const CLAIM_MS = 60_000;

/** Returns false if somebody else has the claim. It does not keep the process alive. */
export async function claimPort(port: number): Promise<boolean> {
  const socket = createSocket("udp4").unref();
  socket.bind({ port, address: LOOPBACK, exclusive: true });
  try {
    await once(socket, "listening");
  } catch (error) {
    socket.close();
    // A machine that allows no UDP goes without claims.
    return systemCodeOf(error) !== "EADDRINUSE";
  }
  setTimeout(() => socket.close(), CLAIM_MS).unref();
  return true;
}
