/** Polls for a state of the cluster. */
import { setTimeout as delay } from "node:timers/promises";

const POLL_MS = 50;
const MOVE_POLL_MS = 500;
const MOVE_POLL_MS_MAX = 2_000;
const MOVE_POLL_PART = 1 / 20;

/** The pause before the next question about a move. Each question costs all members some work, so a long move is asked for less often. */
export function movePollMs(elapsedMs: number): number {
  return Math.min(MOVE_POLL_MS_MAX, MOVE_POLL_MS + elapsedMs * MOVE_POLL_PART);
}

/**
 * Asks until the answer is yes; false when it is not within `timeoutMs`. Rejects when `signal` aborts, and when a probe
 * does.
 */
export async function pollUntil(
  probe: () => Promise<boolean>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const endMs = performance.now() + timeoutMs;
  while (!(await probe())) {
    if (performance.now() > endMs) return false;
    await delay(POLL_MS, undefined, { signal });
  }
  return true;
}
