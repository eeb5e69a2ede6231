/** The failure detector takes seconds to give up a frozen peer. Work that can choose another peer does so as soon as one heartbeat is missing. */
import type { Environment } from "./environment.js";

/** A heartbeat is overdue after this time. */
export const SILENT_MS = 750;

/** A peer has missed nothing while a frame of it arrives, because its heartbeat may wait behind that. */
export function hasMissedHeartbeat({ links, liveness }: Environment, peer: number): boolean {
  return liveness.health(peer).silentMs > SILENT_MS && !links.isReceiving(peer);
}
