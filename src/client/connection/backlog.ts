/** The limits and the failure that the two queues of a connection share: that of its pipeline, and that of its large requests. */
import { neverSent, notResponding, type TransportFailure } from "../channels/transport-failure.js";

/** Most bytes handed to the connection and not sent yet. Further requests wait unencoded. */
export const UNSENT_BYTES_MAX = 1024 * 1024;
/** If nothing leaves or arrives for this time, requests that wait may go to another node. */
export const STALLED_MS = 1_000;

/** A queue that has more to send than its connection takes at once. */
export interface Backlog {
  /** Whether something has left or arrived lately. If not, the node may hang. */
  readonly isMoving: boolean;
}

/** The failure of a request that still waits when its time is over. */
export function neverLeft(isMoving: boolean): TransportFailure {
  return isMoving
    ? neverSent(new Error("earlier requests of this client took all the time to send"))
    : notResponding();
}
