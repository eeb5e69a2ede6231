/** Decides which failures a watch outlasts, and how long it waits before it tries again. */
import { setTimeout as pause } from "node:timers/promises";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure, isTooLarge } from "../errors/attempt-failure.js";

/** How a watch fares. */
export interface WatchConnection {
  /** Since when no node has served the watch, in milliseconds since 1970. Undefined while one does. */
  cutSinceMs: number | undefined;
  /** Whether a node has ever served the watch. */
  hasBegun: boolean;
}

const BACKOFF_MS_MIN = 50;
const BACKOFF_MS_MAX = 5_000;

/** Whether the error may be temporary: the cluster is out of reach, the node has ended, or there is no room for a watch. */
export function mayPass(error: AtollError): boolean {
  if (error.reason === "WRONG_CLUSTER") return false;
  if (error.code === "RESOURCE_EXHAUSTED") return !isTooLarge(error);
  return error.code === "DEADLINE_EXCEEDED" || attemptFailure(error).scope !== "answer";
}

/** Notes that the watch is cut off, and waits before the next attempt. */
export async function backOff(
  connection: WatchConnection,
  failures: number,
  signal: AbortSignal,
): Promise<void> {
  connection.cutSinceMs ??= Date.now();
  const pauseMs = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** failures) * (0.5 + Math.random() / 2);
  try {
    await pause(pauseMs, undefined, { signal });
  } catch {
    throw AtollError.cancelled(signal.reason);
  }
}
