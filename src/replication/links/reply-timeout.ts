/** The timeout for replies that may hold large rows. On a slow line, asking again would only send the same rows again. */
import type { Timer, Timers } from "../../runtime/index.js";
import type { PeerLinks } from "./peer-links.js";

/** A reply is waited for at most this long, because the frames that arrive may be others. */
const SLOW_REPLY_MS = 300_000;

/** Calls back after `timeoutMs`, or after a multiple of it if a frame of one of the awaited peers is arriving then. */
export function replyTimeout(
  { links, timers }: { readonly links: PeerLinks; readonly timers: Timers },
  awaited: ReadonlySet<number>,
  timeoutMs: number,
  timedOut: () => void,
): Pick<Timer, "cancel"> {
  let waitedMs = 0;
  const look = (): void => {
    waitedMs += timeoutMs;
    const isArriving = [...awaited].some((peer) => links.isReceiving(peer));
    if (isArriving && waitedMs < SLOW_REPLY_MS) timer = timers.after(timeoutMs, look);
    else timedOut();
  };
  let timer = timers.after(timeoutMs, look);
  return { cancel: () => timer.cancel() };
}
