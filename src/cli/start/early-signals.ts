/**
 * Handles signals while `atoll start` loads its code and reads its settings. Without listeners, SIGHUP would end the process, and the
 * first process of a container would never hear of SIGTERM.
 */
import { EXIT } from "../failure.js";
import { stopOnSignals } from "../stop-on-signals.js";
import { onHangup } from "./hangup.js";

/** Signals belong to the whole process, so this does, too. It is undefined while no early listeners are there. */
let handOver: (() => void) | undefined;

/** SIGTERM and SIGINT end the process at once, because no node runs yet. A SIGHUP is kept for `handOverSignals`. */
export function heedEarlySignals(): void {
  let hasHungUp = false;
  const signals = stopOnSignals(process, async () => process.exit(EXIT.ok));
  const unheed = onHangup(async () => {
    hasHungUp = true;
  });
  handOver = () => {
    signals.close();
    unheed();
    // The settings may have been read before the change that the signal tells of.
    if (hasHungUp) process.emit("SIGHUP");
  };
}

/** The caller has added its own listeners before, so that no signal finds the process without one. Idempotent. */
export function handOverSignals(): void {
  handOver?.();
  handOver = undefined;
}
