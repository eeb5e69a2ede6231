/**
 * Expiry of values. A dot shows its value until the time in its payload. This time is the same on all replicas,
 * whenever the dot arrives. Each reader compares it with its own clock.
 *
 * If the winner of a register has expired, the register shows nothing, and the values that lost to it do not come back.
 * The parts of a counter expire together with the last of them, because the sum of the remaining parts would be a
 * number that the counter never had. In all other types, each dot expires by itself.
 */
import { DataType } from "./data-type.js";
import { type LiveDot, type Row, wins } from "./row.js";
import type { RowChange } from "./row-merge.js";

/** The dots of a row that a reader sees at this time. A register has at most one. */
export function shownDots(type: DataType, live: readonly LiveDot[], nowMs: number): readonly LiveDot[] {
  switch (type) {
    case DataType.register:
      return unexpired(winnerOf(live), nowMs);
    case DataType.counter:
      return isExpired(live, nowMs) ? [] : live;
    default:
      return unexpired(live, nowMs);
  }
}

/** The dots that still show their values. Mostly all do, which needs no new list. */
export function unexpired(dots: readonly LiveDot[], nowMs: number): readonly LiveDot[] {
  for (const dot of dots) if (!isThere(dot, nowMs)) return dots.filter((each) => isThere(each, nowMs));
  return dots;
}

/** The time at which the last of the dots expires; 0 if one never does, or if there is none. */
export function lastExpiryMs(live: readonly LiveDot[]): number {
  let lastMs = 0;
  for (const { payload } of live) {
    if (payload.expiresAtMs === 0) return 0;
    if (payload.expiresAtMs > lastMs) lastMs = payload.expiresAtMs;
  }
  return lastMs;
}

/**
 * The time from which a row shows nothing until something is written again; 0 if never, or if the row is empty. A
 * register inside a map expires with its winner, and then does not show the values that lost either.
 *
 * @param type by which the row is read
 */
export function expiryOfRow(type: DataType, live: readonly LiveDot[]): number {
  return lastExpiryMs(type === DataType.register ? winnerOf(live) : live);
}

/** The later of two expiry times, where 0 stands for never. */
export function laterExpiryMs(aMs: number, bMs: number): number {
  return aMs === 0 || bMs === 0 ? 0 : Math.max(aMs, bMs);
}

/** Whether all dots of a row have expired. */
export function isExpired(live: readonly LiveDot[], nowMs: number): boolean {
  const lastMs = lastExpiryMs(live);
  return lastMs > 0 && lastMs <= nowMs;
}

export function hasExpired({ payload: { expiresAtMs } }: LiveDot, nowMs: number): boolean {
  return expiresAtMs > 0 && expiresAtMs <= nowMs;
}

/**
 * Removes a row that has expired. This is an ordinary removal of exactly the dots that this replica has, and merges
 * like any other. A concurrent write that this replica has not seen has another dot, and stays.
 *
 * In a register, a tombstone takes the place of the expired value, with the same stamp. Some replicas have dropped the
 * values that lost to it, and others may not have received them yet. The tombstone still wins over these values, so all
 * replicas agree. Undefined if some dot has not expired.
 *
 * @param type the type of the row's address; a register inside a map needs no tombstone, because it keeps the values
 *   that lost
 * @param readType the type by which the row is read
 */
export function compileReclaim(
  type: DataType,
  readType: DataType,
  row: Row,
  nowMs: number,
): Pick<RowChange, "payload" | "replaced"> | undefined {
  const [first] = row.live;
  if (first === undefined || row.damagedAt !== undefined) return undefined;
  const endMs = expiryOfRow(readType, row.live);
  if (endMs === 0 || endMs > nowMs) return undefined;
  if (type !== DataType.register) return { payload: undefined, replaced: row.live };
  return { payload: tombstoneOf(first), replaced: row.live };
}

function tombstoneOf({ actor, counter, payload: { hlc } }: LiveDot): RowChange["payload"] {
  const inPlaceOf = { actor, counter };
  return { hlc, isTombstone: true, encoding: 0, expiresAtMs: 0, data: Buffer.alloc(0), inPlaceOf };
}

function isThere(dot: LiveDot, nowMs: number): boolean {
  return !dot.payload.isTombstone && !hasExpired(dot, nowMs);
}

/**
 * A register inside a map keeps all concurrent values, so that the removal of one leaves the others. Only the winner is
 * shown.
 */
function winnerOf(live: readonly LiveDot[]): readonly LiveDot[] {
  if (live.length < 2) return live;
  return [live.reduce((best, dot) => (wins(dot, best) ? dot : best))];
}
