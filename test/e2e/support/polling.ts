/** Waits for a state with a deadline: a test never sleeps for one. */
import { setTimeout as delay } from "node:timers/promises";

/** The pause between two looks grows with the wait, because most looks open connections and take processor time from the nodes. */
const PAUSE_MS = { min: 50, max: 250 };
const PAUSE_SHARE_OF_WAIT = 0.1;

/** Until `state` gives no complaint; else fails with the last one. A state that throws is asked again. */
export async function until(
  what: string,
  state: () => Promise<string | undefined> | string | undefined,
  timeoutMs = 30_000,
): Promise<void> {
  const startMs = performance.now();
  for (;;) {
    const complaint = await complaintOf(state);
    if (complaint === undefined) return;
    const waitedMs = performance.now() - startMs;
    if (waitedMs > timeoutMs) throw new Error(`not within ${timeoutMs} ms: ${what}. At last: ${complaint}`);
    await delay(Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, waitedMs * PAUSE_SHARE_OF_WAIT)));
  }
}

async function complaintOf(
  state: () => Promise<string | undefined> | string | undefined,
): Promise<string | undefined> {
  try {
    return await state();
  } catch (error) {
    return String(error);
  }
}
