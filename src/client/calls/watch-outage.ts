/** Decides which failures a watch outlasts, how long it waits before it tries again, and which nodes it then avoids. */
import { setTimeout as pause } from "node:timers/promises";
import type { CallTerms } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure, isTooLarge } from "../errors/attempt-failure.js";
import { onAbort } from "../options/on-abort.js";
import type { Dispatcher, Place } from "../routing/dispatcher.js";
import type { NodeHandle } from "../routing/node-handle.js";

/** How a watch fares. */
export interface WatchConnection {
  /** Since when no node has served the watch, in milliseconds since 1970. Undefined while one does. */
  cutSinceMs: number | undefined;
  /** Why the latest attempt has failed. Undefined while a node serves the watch. */
  cutBy?: AtollError | undefined;
  /** Whether a node has ever served the watch. */
  hasBegun: boolean;
}

const BACKOFF_MS_MIN = 50;
const BACKOFF_MS_MAX = 5_000;

/** A node that has lost its peers ends a watch after ten seconds. One that has served it for this long had them. */
const SERVED_MS = 30_000;

/**
 * The nodes that have ended a watch one after the other, because they reach too few replicas. `needs_peers` does not always keep the watch
 * from them: nodes of earlier versions ignore it, and the last attempt is made without it.
 */
export class LackingNodes {
  #places: readonly Place[] = [];
  #openedAtMs = 0;

  opened(): void {
    this.#openedAtMs = performance.now();
  }

  /** @param lacking the node of the stream, if it has ended it for a lack of replicas */
  ended(lacking: Place | null): void {
    const hasServed = performance.now() - this.#openedAtMs >= SERVED_MS;
    const earlier = hasServed ? [] : this.#places.filter(({ nodeId }) => nodeId !== lacking?.nodeId);
    this.#places = lacking === null ? earlier : [...earlier, lacking];
  }

  /** The node to ask first. Undefined if the usual one will do, or if all have been tried: then they are tried anew. */
  next(dispatcher: Dispatcher, partition: number, terms: CallTerms): NodeHandle | undefined {
    const places = this.#places;
    if (places.length === 0) return undefined;
    const node =
      dispatcher.nodeAfter(places, partition, terms) ?? dispatcher.otherNode(places, partition, terms);
    if (node === undefined) this.#places = [];
    return node;
  }
}

/** Whether the error may be temporary: the cluster is out of reach, the node has ended, or there is no room for a watch. */
export function mayPass(error: AtollError): boolean {
  if (error.reason === "WRONG_CLUSTER") return false;
  if (error.code === "RESOURCE_EXHAUSTED") return !isTooLarge(error);
  return error.code === "DEADLINE_EXCEEDED" || attemptFailure(error).scope !== "answer";
}

/**
 * Notes that the watch is cut off, and waits before the next attempt.
 * @throws AtollError CANCELLED if the signal fires, FAILED_PRECONDITION if the client is closed
 */
export async function backOff(
  dispatcher: Dispatcher,
  connection: WatchConnection,
  failures: number,
  signal: AbortSignal,
): Promise<void> {
  connection.cutSinceMs ??= Date.now();
  if (signal.aborted) throw AtollError.cancelled(signal.reason);
  const pauseMs = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** failures) * (0.5 + Math.random() / 2);
  // The pause stands in for the stream of the watch, so that `close` ends it.
  const ending = new AbortController();
  const waiting = { fail: (error: AtollError) => ending.abort(error) };
  const unheed = onAbort(signal, () => waiting.fail(AtollError.cancelled(signal.reason)));
  dispatcher.streamBegan(waiting);
  try {
    await pause(pauseMs, undefined, { signal: ending.signal });
  } catch {
    throw ending.signal.reason;
  } finally {
    unheed();
    dispatcher.streamEnded(waiting);
  }
}
