/** What the real and the simulated snapshot have in common. */
import type { KeyRange, Page } from "./store.js";

export const NO_PAGE: Page = { entries: [], isLast: true };

/** The range of a snapshot that has all these keys, its end included. Throws `RangeError` if there is none, which is a fault of the caller. */
export function rangeWith<Range extends KeyRange>(
  ranges: readonly Range[],
  keys: readonly Uint8Array[],
): Range {
  const found = ranges.find(({ from, to }) =>
    keys.every((key) => Buffer.compare(key, from) >= 0 && Buffer.compare(key, to) <= 0),
  );
  if (found === undefined) throw new RangeError("the snapshot was not taken of these keys");
  return found;
}
