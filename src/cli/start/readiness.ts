/** When a node that has opened its ports takes requests. */
import { setTimeout as delay } from "node:timers/promises";
import type { AtollServer } from "../../server/index.js";

/** What counts of a server here. */
interface Starting {
  readonly ended: Promise<unknown>;
  status(): Pick<ReturnType<AtollServer["status"]>, "reason" | "state">;
}

const POLL_MS = 50;

/**
 * Resolves with true when the node takes requests, or with false when it ends before that. `waits` is told each reason why it does
 * not take them yet.
 */
export async function untilReady(
  server: Starting,
  waits: (reason: string) => void = () => {},
): Promise<boolean> {
  let isOver = false;
  void server.ended.then(() => {
    isOver = true;
  });
  let told: string | undefined;
  while (!isOver) {
    const { reason, state } = server.status();
    if (state === "READY") return true;
    if (reason !== told) waits(reason);
    told = reason;
    await delay(POLL_MS);
  }
  return false;
}

/** The line for a node or a host that is ready, and waits for data. */
export function emptyHintFor(name: string): string {
  return `it holds no data; to change that: atoll admin layout add ${name}, then atoll admin layout apply`;
}
