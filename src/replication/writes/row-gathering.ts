/**
 * Finds the rows that a write clears, page by page, so that clearing a set of a million members takes no more memory
 * than one of a hundred.
 */

import { afterRowKey, type RowKey, type RowKeyRange } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";

/** The most rows that are cleared in one batch. */
export function clearedAtOnce(): number {
  return knob("clear-page-rows", PAGE_ROWS);
}

const PAGE_ROWS = 1_000;

/**
 * Passes full pages to `page`, one after the other, and the rest to `done`. The rest is a page at most, and empty only if there
 * is nothing at all: the last batch of a write is the one that its request id stands for.
 *
 * @param page calls `next` to get the next page
 */
export function gatherRows(
  replica: PartitionReplica,
  ranges: readonly RowKeyRange[],
  page: (rowKeys: readonly RowKey[], next: () => void) => void,
  done: (error: Error | undefined, rest: readonly RowKey[]) => void,
): void {
  const pageRows = clearedAtOnce();
  const left = [...ranges];
  const gathered: RowKey[] = [];
  // A row that was emptied keeps a record while it is ahead of the clock.
  const hasAny = (rowKey: RowKey): boolean => {
    const { damagedAt, live } = replica.rows.readPending(rowKey);
    return live.length > 0 || damagedAt !== undefined;
  };
  const gatherOn = (): void => {
    const range = left[0];
    if (range === undefined) return done(undefined, gathered);
    const limit = pageRows + 1 - gathered.length;
    replica.rows.scanWithin(range, limit, "pending", (error, rowKeys) => {
      if (error !== undefined) return done(error, []);
      gathered.push(...(replica.rows.mayBeAhead ? rowKeys.filter(hasAny) : rowKeys));
      const last = rowKeys.at(-1);
      if (rowKeys.length < limit || last === undefined) left.shift();
      else left[0] = afterRowKey(range, last);
      if (gathered.length <= pageRows) return gatherOn();
      const full = gathered.splice(0, pageRows);
      page(full, gatherOn);
    });
  };
  gatherOn();
}
