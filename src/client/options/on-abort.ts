/** Lets many calls wait for the same AbortSignal. */

interface Waiting {
  readonly told: Set<() => void>;
  readonly listener: () => void;
}

const waiting = new WeakMap<AbortSignal, Waiting>();

/**
 * Calls `aborted` once when the signal aborts. The returned function cancels this. All calls with the same signal share
 * one listener, because Node.js warns of a leak if a signal has more than ten.
 *
 * @param signal must not have been aborted yet
 */
export function onAbort(signal: AbortSignal, aborted: () => void): () => void {
  const { listener, told } = waiting.get(signal) ?? listenTo(signal);
  told.add(aborted);
  return () => {
    if (!told.delete(aborted) || told.size > 0) return;
    signal.removeEventListener("abort", listener);
    waiting.delete(signal);
  };
}

/**
 * Like `onAbort`, and cancels itself once `over` aborts. A signal may live as long as the program, and would keep all that `aborted` reaches.
 *
 * @param signal must not have been aborted yet
 */
export function onAbortUntil(over: AbortSignal, signal: AbortSignal, aborted: () => void): () => void {
  if (over.aborted) return () => undefined;
  const cancel = (): void => {
    ignoreSignal();
    ignoreOver();
  };
  const ignoreOver = onAbort(over, cancel);
  const ignoreSignal = onAbort(signal, () => {
    ignoreOver();
    aborted();
  });
  return cancel;
}

function listenTo(signal: AbortSignal): Waiting {
  const told = new Set<() => void>();
  const listener = (): void => {
    waiting.delete(signal);
    for (const aborted of told) aborted();
    told.clear();
  };
  const added = { told, listener };
  waiting.set(signal, added);
  signal.addEventListener("abort", listener, { once: true });
  return added;
}
