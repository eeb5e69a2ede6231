/**
 * Counters. A dot's payload has the totals that its actor has added and subtracted, as two unsigned 64-bit numbers. The
 * value is the sum over all dots (a PN-counter: Shapiro et al., "A comprehensive study of CRDTs", 2011, section 3.1.3,
 * as a map of dots). Each total stays below 2^53, so that clients in every language can read it exactly.
 */
import type { LiveDot } from "./row.js";

interface CounterTotals {
  readonly added: number;
  readonly subtracted: number;
}

export const COUNTER_ZERO: CounterTotals = { added: 0, subtracted: 0 };
const TOTALS_BYTES = 16;

/** @param amount a whole number. Returns undefined if a total would exceed 2^53 - 1. */
export function addedTo({ added, subtracted }: CounterTotals, amount: number): CounterTotals | undefined {
  const totals =
    amount < 0 ? { added, subtracted: subtracted - amount } : { added: added + amount, subtracted };
  const isExact = Number.isSafeInteger(totals.added) && Number.isSafeInteger(totals.subtracted);
  return isExact ? totals : undefined;
}

export function encodeTotals({ added, subtracted }: CounterTotals): Buffer {
  const data = Buffer.alloc(TOTALS_BYTES);
  data.writeBigUInt64BE(BigInt(added), 0);
  data.writeBigUInt64BE(BigInt(subtracted), 8);
  return data;
}

/** Returns zero for bytes that `encodeTotals` did not make. Only a defective peer sends such bytes. */
export function totalsOf(data: Buffer): CounterTotals {
  if (data.length !== TOTALS_BYTES) return COUNTER_ZERO;
  return { added: Number(data.readBigUInt64BE(0)), subtracted: Number(data.readBigUInt64BE(8)) };
}

/**
 * The value of a counter. It is exact, even if the sum exceeds 2^53. Of each actor, only the last dot counts, because
 * it includes the totals of those before it. Usually there is only one. A replica may show earlier ones, too, if it forgot its clock
 * through damage, or still lacks the reset that removed them.
 *
 * @param live ordered by actor and counter
 */
export function counterValue(live: readonly LiveDot[]): bigint {
  let value = 0n;
  live.forEach(({ actor, payload }, at) => {
    if (live[at + 1]?.actor === actor) return;
    const { added, subtracted } = totalsOf(payload.data);
    value += BigInt(added) - BigInt(subtracted);
  });
  return value;
}
