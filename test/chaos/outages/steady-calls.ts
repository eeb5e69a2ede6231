/**
 * Makes calls at a steady rate, whether or not earlier ones have ended, as the users of a service do. A client that waits for each
 * call slows down in an outage, and so never spends its budget of retries. The deadlines of the calls bound how many are under way.
 */
import { setTimeout as delay } from "node:timers/promises";
import { AtollError } from "../../../src/client/index.js";
import type { Call } from "./callers.js";

/** `onset`: the outage has begun, and may not be noticed yet. `return`: it has ended. */
export const PHASES = ["onset", "lasting", "return"] as const;
export type Phase = (typeof PHASES)[number];

export interface EndedCall {
  /** The phase in which it ended. */
  readonly phase: Phase;
  readonly tookMs: number;
  readonly failure: Pick<AtollError, "code" | "maybeApplied" | "message" | "reason"> | undefined;
}

/** Resolves with all calls, once `signal` has aborted and they have ended. */
export async function callSteadily(
  call: Call,
  perSecond: number,
  phase: () => Phase,
  signal: AbortSignal,
): Promise<EndedCall[]> {
  const calls: Promise<EndedCall>[] = [];
  const firstMs = performance.now();
  while (!signal.aborted) {
    const startMs = performance.now();
    const end = (failure?: AtollError): EndedCall => ({
      phase: phase(),
      tookMs: performance.now() - startMs,
      failure,
    });
    calls.push(
      call().then(
        () => end(),
        (thrown: unknown) => end(AtollError.from(thrown)),
      ),
    );
    await delay(Math.max(0, firstMs + (calls.length * 1_000) / perSecond - performance.now()));
  }
  return Promise.all(calls);
}

/** The failures that the manual does not allow, with how often each happened. Only the onset of a fault may leave writes in doubt. */
export function wrongFailures(calls: readonly EndedCall[], isGentle: boolean): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { failure, phase } of calls) {
    if (failure === undefined || (phase === "onset" && failure.maybeApplied && !isGentle)) continue;
    const text = `${phase}: ${failure.reason ?? failure.code} ${failure.message.replace(/\d+/g, "N")}`;
    counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  return counts;
}
