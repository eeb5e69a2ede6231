/** For changes of the layout. Members that do not agree say so after eight seconds or more, and name who is missing. */
export const LAYOUT_TIMEOUT_MS = 15_000;

/** What each admin call may set. */
export interface AdminCallOptions {
  /** Milliseconds until the call fails with DEADLINE_EXCEEDED. Default: 5000, and 15000 to change who the members are or what they hold. */
  readonly timeoutMs?: number;
  /** Aborts the call with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
}
