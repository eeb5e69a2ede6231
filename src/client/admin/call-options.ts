/** For changes of the layout. Members that do not agree say so after eight seconds or more, and name who is missing. */
export const LAYOUT_TIMEOUT_MS = 15_000;
/** For a list of the buckets, which a node searches for in all its partitions. */
export const SEARCH_TIMEOUT_MS = 30_000;

/** What each admin call may set. */
export interface AdminCallOptions {
  /**
   * Milliseconds until the call fails with DEADLINE_EXCEEDED. Default: 5000, but 15000 to change who the members are or what they hold, and 30000 to
   * list the buckets. A digest and a repair have no default.
   */
  readonly timeoutMs?: number;
  /** Aborts the call with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
}
