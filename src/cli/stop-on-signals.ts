/** Handles SIGINT and SIGTERM: the first stops in order, the second at once. */
import type { EventEmitter } from "node:events";
import { constants } from "node:os";

const STOP_SIGNALS = ["SIGTERM", "SIGINT"] as const;
const EXIT_FORCED = 1;
/** Shells report the end by a signal as this plus its number. */
const EXIT_BY_SIGNAL = 128;
/** `timeout` sends its signal to the command and then to its process group. So the same signal within this time counts once. */
const ECHO_MS = 250;
const SLOW_STOP_MS = 5_000;
const SLOW_STOP =
  "still waiting for the nodes or for the reader of the output; a second signal ends the command at once\n";

/** What is needed of `process`. */
interface SignalledProcess extends Pick<EventEmitter, "on" | "off"> {
  exit(code: number): unknown;
}

/**
 * Calls `stop` on the first signal, and exits with 1 on the second, whatever `stop` still waits for. `stop` reports
 * its own errors: a rejection is taken for the end of a start that failed.
 */
export function stopOnSignals(
  target: SignalledProcess,
  stop: () => Promise<void>,
  names: readonly NodeJS.Signals[] = STOP_SIGNALS,
): { close(): void } {
  let first: { readonly signal: NodeJS.Signals; readonly atMs: number } | undefined;
  const listener = (signal: NodeJS.Signals): void => {
    if (first === undefined) {
      stop().catch(() => {});
      first = { signal, atMs: performance.now() };
    } else if (signal !== first.signal || performance.now() - first.atMs > ECHO_MS) target.exit(EXIT_FORCED);
  };
  for (const name of names) target.on(name, listener);
  return {
    close(): void {
      for (const name of names) target.off(name, listener);
    },
  };
}

/** Like `stopOnSignals`, for a command that first finishes the calls and the output that are under way. It prints a notice if that takes long. */
export function interruptOnSignals(
  stop: () => Promise<void>,
  target: SignalledProcess & { readonly stderr: { write(text: string): unknown } } = process,
): { close(): void } {
  let notice: NodeJS.Timeout | undefined;
  const signals = stopOnSignals(target, () => {
    notice = setTimeout(() => target.stderr.write(SLOW_STOP), SLOW_STOP_MS).unref();
    return stop();
  });
  return {
    close(): void {
      clearTimeout(notice);
      signals.close();
    },
  };
}

/** For a command that has nothing to finish: the first signal ends it as usual, after `tell` has said what goes on without it. */
export function tellOnSignals(tell: () => void): { close(): void } {
  const close = (): void => {
    for (const name of STOP_SIGNALS) process.off(name, listener);
  };
  const listener = (signal: NodeJS.Signals): void => {
    close();
    tell();
    process.kill(process.pid, signal);
    // The first process of a container ignores a signal that it does not handle.
    process.exit(EXIT_BY_SIGNAL + constants.signals[signal]);
  };
  for (const name of STOP_SIGNALS) process.on(name, listener);
  return { close };
}
