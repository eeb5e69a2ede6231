/**
 * Compiles a put or a delete to a change of a row: the dots that it replaces, and the value that it writes. The context
 * of the change has the new dot, every dot that the client's token lists, whether or not this replica has it, and this
 * replica's dots that the token covers (rule 3).
 */
import { type Context, type Dot, type Hlc, ZERO_HLC } from "../causality/index.js";
import { DataType, type ValueEncoding } from "./data-type.js";
import { hasExpired, unexpired } from "./expiry.js";
import type { LiveDot, Payload, Row, RowState } from "./row.js";

/** What a client read: the dots of the values that it saw, and the whole context of the row. */
export interface ReadToken {
  readonly live: readonly Dot[];
  readonly context: Context;
  /**
   * The highest stamp of the live dots. The coordinator may not know these dots, but stamps the new write later than
   * them. Otherwise, the new write could have a lower stamp than a dot that it replaces. Replicas that had dropped a
   * loser in favour of that dot would then differ from others, which show the loser again.
   */
  readonly hlc: Hlc;
}

/**
 * Makes the token for a client that reads this state. It lists the dots whose values the client sees, so that a later
 * put can tell whether they are still there. Tombstones and expired values vanish by themselves one day.
 */
export function readToken({ live, context }: RowState, nowMs: number): ReadToken {
  let hlc = ZERO_HLC;
  for (const { payload } of live) if (payload.hlc > hlc) hlc = payload.hlc;
  return { live: unexpired(live, nowMs), context, hlc };
}

/** The effect of a new write on a row, before the write has a dot and a stamp. */
export interface Intent {
  readonly payload: Omit<Payload, "hlc"> | undefined;
  readonly replaced: readonly Dot[];
}

/**
 * Adds the stamp. The object has its fields in the same order as those that are decoded, because the code that reads
 * payloads is slower with objects of several shapes.
 */
export function stamped(payload: NonNullable<Intent["payload"]>, hlc: Hlc): Payload {
  const { data, encoding, expiresAtMs, inPlaceOf, isTombstone } = payload;
  const whole = { hlc, isTombstone, encoding, expiresAtMs, data };
  return inPlaceOf === undefined ? whole : { ...whole, inPlaceOf };
}

/** The value that a client puts. `expiresAtMs` is in milliseconds since 1970; 0 stands for never. */
interface PutValue {
  readonly data: Buffer;
  readonly encoding: ValueEncoding;
  readonly expiresAtMs: number;
}

/**
 * Compiles a put. Without a token, a register replaces the values of this replica, and a multi adds a sibling to those
 * that have not expired.
 */
export function compilePut(
  type: DataType,
  row: Row,
  token: ReadToken | undefined,
  { data, encoding, expiresAtMs }: PutValue,
  nowMs: number,
): Intent {
  const payload = { isTombstone: false, encoding, expiresAtMs, data };
  if (type === DataType.register)
    return { payload, replaced: token === undefined ? row.live : observed(row, token) };
  const isReplaced = (dot: LiveDot): boolean => hasExpired(dot, nowMs);
  if (token === undefined) return { payload, replaced: row.live.filter(isReplaced) };
  return { payload, replaced: observed(row, token, isReplaced) };
}

/**
 * Compiles a delete. Without a token, it deletes everything that this replica has. A register keeps a tombstone, which
 * competes with other writes by its stamp. There is one exception: if this replica has a write that is newer than
 * everything the client read, only what the client read is removed. The newer write wins on every replica, so no
 * tombstone is needed. Undefined if there is nothing to do.
 */
export function compileDelete(type: DataType, row: Row, token: ReadToken | undefined): Intent | undefined {
  const replaced = token === undefined ? row.live : observed(row, token);
  if (type !== DataType.register) return replaced.length === 0 ? undefined : { payload: undefined, replaced };
  const isNewer = (dot: LiveDot): boolean =>
    token !== undefined && !token.context.covers(dot.actor, dot.counter) && dot.payload.hlc > token.hlc;
  return { payload: row.live.some(isNewer) ? undefined : TOMBSTONE, replaced };
}

const TOMBSTONE = { isTombstone: true, encoding: 0, expiresAtMs: 0, data: Buffer.alloc(0) } as const;

function observed(row: Row, token: ReadToken, isReplaced: (dot: LiveDot) => boolean = () => false): Dot[] {
  const seen = (dot: LiveDot): boolean => token.context.covers(dot.actor, dot.counter) || isReplaced(dot);
  const listed = new Set(token.live.map((dot) => `${dot.actor}:${dot.counter}`));
  return [
    ...token.live,
    ...row.live.filter((dot) => seen(dot) && !listed.has(`${dot.actor}:${dot.counter}`)),
  ];
}
