/**
 * The two clocks of a node. Nothing in the core reads time any other way, so a simulation can offset, drift, step
 * and stop them.
 */
export interface Clock {
  /** Wall clock, whole milliseconds since 1970. May step in both directions. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start, with fractions. Never goes back. */
  monotonicMs(): number;
  /**
   * For how long a request that is read now may have waited, because the process stood still. It is 0 but right after a pause. A clock
   * need not tell, because no promise depends on it: the network may hold a request up just as long.
   */
  unreadMs?(): number;
}
