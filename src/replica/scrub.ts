/**
 * Reads every record of a partition from the disk, past the cache, and rebuilds its sketch. Reading checks the records,
 * which finds the damaged ones; the difference between the old and the new sketch shows lost ones. Missing entries of
 * the index of expirations are written again.
 */

import type { VersionVector } from "../causality/index.js";
import type { RowKey } from "../codec/index.js";
import type { LiveDot } from "../crdt/index.js";
import { knob } from "../runtime/index.js";
import { rowExpiryMs } from "./expirations.js";
import { areMostlyFresh } from "./fresh-rows.js";
import type { PartitionReplica } from "./partition-replica.js";
import { rowBytes } from "./row-bytes.js";

/** How many rows, and about how many bytes, are read at a time. That takes a few milliseconds, and live requests wait. */
const PAGE_ROWS = 128;
const PAGE_BYTES = 256 * 1024;

interface ScrubHooks {
  /**
   * Calls back when the next page may be read.
   * @param isChasing whether the scrub has to be faster than a writer to reach the last row (`areMostlyFresh`)
   */
  pause(next: () => void, isChasing: boolean): void;
  /**
   * Called at the end. It is not called if the disk cannot be read, because the node ends then.
   * @param wasWrong whether the old sketch differed from what is on the disk
   */
  done(wasWrong: boolean): void;
}

export function scrub(replica: PartitionReplica, hooks: ScrubHooks): void {
  replica.sketch.beginScan();
  scanOn(replica, replica.clock.copy(), undefined, hooks);
}

function scanOn(
  replica: PartitionReplica,
  begin: VersionVector,
  after: RowKey | undefined,
  hooks: ScrubHooks,
): void {
  const limit = replica.listing.limit(knob("scrub-page-rows", PAGE_ROWS), PAGE_BYTES);
  replica.rows.scan(after, limit, "pending", (error, rowKeys) => {
    if (error !== undefined) return;
    // The next copy checks the leftovers, and adds those that stay to the sketch.
    if (replica.copy.leftovers !== undefined) return hooks.done(false);
    const read: (readonly LiveDot[])[] = [];
    if (!replica.sketch.addScanned(readPage(replica, rowKeys, read)))
      return hooks.pause(() => scrub(replica, hooks), false);
    if (read.length === rowKeys.length && rowKeys.length < limit) return hooks.done(replica.sketch.endScan());
    hooks.pause(() => scanOn(replica, begin, rowKeys[read.length - 1], hooks), areMostlyFresh(read, begin));
  });
}

/**
 * Reads rows one by one, because a damaged record is stored as damaged before the next one is read.
 * @param read gets the dots of the rows that were read before the page was full
 */
function* readPage(
  replica: PartitionReplica,
  rowKeys: readonly RowKey[],
  read: (readonly LiveDot[])[],
): Iterable<readonly [RowKey, readonly LiveDot[]]> {
  let bytes = 0;
  for (const rowKey of rowKeys) {
    if (bytes >= knob("page-bytes", PAGE_BYTES)) break;
    const { live } = replica.rows.readStored(rowKey);
    read.push(live);
    bytes += rowBytes({ live });
    replica.rows.expirations.ensure(rowKey, rowExpiryMs(rowKey, live));
    yield [rowKey, live];
  }
  replica.listing.notePage(read.length, bytes);
}
