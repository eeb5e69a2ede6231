/** Polls for a state of the cluster. */
import { setTimeout as delay } from "node:timers/promises";
import type { AdminClient, LayoutReport } from "../src/client/index.js";

const POLL_MS = 50;
const LAYOUT_POLL_MS = 100;
const MOVE_POLL_MS = 500;
const MOVE_POLL_MS_MAX = 2_000;
const MOVE_POLL_PART = 1 / 20;

/** The pause before the next question about a move. Each question costs all members some work, so a long move is asked for less often. */
export function movePollMs(elapsedMs: number): number {
  return Math.min(MOVE_POLL_MS_MAX, MOVE_POLL_MS + elapsedMs * MOVE_POLL_PART);
}

/**
 * The last version under which a move is sure to be under way, unless it is aborted, because each step takes a layout of its own. All members are
 * busy right after a layout, so a command that waits for the end describes the move out of turn only after that version.
 */
export function lastVersionUnderWay({ moving, version }: Pick<LayoutReport, "moving" | "version">): number {
  if (moving.copy > 0) return version + 2;
  return moving.both > 0 ? version + 1 : version;
}

/**
 * Waits for `pauseMs`, or until the node has a later layout than `version`. Asking for the version is much cheaper than describing the move.
 * If the node does not answer, the whole pause is taken, and the caller's next call shows why.
 */
export async function pauseUntilLayout(
  admin: Pick<AdminClient, "hasLayoutAfter">,
  version: number,
  pauseMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const endMs = performance.now() + pauseMs;
  const leftMs = (): number => Math.max(1, Math.ceil(endMs - performance.now()));
  while (leftMs() > LAYOUT_POLL_MS) {
    await delay(LAYOUT_POLL_MS, undefined, { signal });
    const hasNext = await admin
      .hasLayoutAfter(version, { signal, timeoutMs: leftMs() })
      .catch(() => undefined);
    if (hasNext === true) return;
    if (hasNext === undefined) break;
  }
  await delay(leftMs(), undefined, { signal });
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
